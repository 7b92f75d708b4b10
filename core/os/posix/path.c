/* Well-known directories on POSIX systems. */
#include "os/path.h"

#ifdef IRX_OS_POSIX
#include <stdio.h>
#include <unistd.h>

char *irx__path_current(void)
{
    return getcwd(NULL, 0);
}

int irx__path_rendezvous(char *path, size_t room)
{
    snprintf(path, room, "/tmp/interrex-%u", (unsigned)geteuid());
    return 0;
}
#endif
