/* Names in the abstract socket namespace, which end with their owner, leave no file, and are seen
 * by the processes that share our network namespace. */
#include "os/rendezvous.h"

#include "os/socket.h"

#ifdef IRX_OS_LINUX

#include <stdio.h>
#include <sys/un.h>
#include <unistd.h>

static irx__address address_of(const char *name)
{
    irx__address address = {.address.ss_family = AF_UNIX};
    struct sockaddr_un *at = (struct sockaddr_un *)&address.address;
    int used = snprintf(at->sun_path + 1, sizeof at->sun_path - 1, "interrex/%s", name);
    address.length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)used);
    return address;
}

int irx__rendezvous_listen(const char *name)
{
    const irx__address address = address_of(name);
    return irx__socket_listen(irx__socket_bind(&address));
}

void irx__rendezvous_release(const char *name)
{
    (void)name;
}

int irx__rendezvous_connect(const char *name)
{
    const irx__address address = address_of(name);
    return irx__socket_connect(&address, 0);
}

bool irx__rendezvous_is_trusted(const char *name, int fd, irx__rendezvous_owner *owner)
{
    (void)name;
    (void)owner;
    struct ucred peer;
    socklen_t size = sizeof peer;
    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == geteuid();
}

bool irx__rendezvous_has_exited(irx__rendezvous_owner owner, bool is_end_of_file)
{
    (void)owner;
    return is_end_of_file;
}

#endif
