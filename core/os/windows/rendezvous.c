/* Windows has no named sockets here: libev cannot watch a named pipe, and a TCP port cannot be found
 * by a name. */
#include "os/rendezvous.h"

#include "os/platform.h"

#ifdef IRX_OS_WINDOWS

int irx__rendezvous_listen(const char *name)
{
    (void)name;
    return -1;
}

void irx__rendezvous_release(const char *name)
{
    (void)name;
}

int irx__rendezvous_connect(const char *name)
{
    (void)name;
    return -1;
}

#endif
