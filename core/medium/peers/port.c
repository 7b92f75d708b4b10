/* Decides at which addresses a peer listens. It must never remove a file that is no abandoned socket. */
#include "medium/peers/listener.h"
#include "os/socket.h"

#include <stdio.h>

/* At its own address alone where that is a loopback address, as another peer may have the same port at the
 * next one. Else on every address of this machine: a name may lead to one that only a router knows. */
static int bind_port(const irx__url_server *self)
{
    irx__address at = {0};
    if (!irx__peers_is_loopback(self->host)) {
        return irx__socket_bind_any(self->port);
    }
    if (!irx__address_parse(self->host, self->port, &at)) { /* a name */
        irx__address_parse("127.0.0.1", self->port, &at);
    }
    return irx__socket_bind(&at);
}

static int bind_path(const char *path)
{
    irx__address at;
    if (!irx__address_of_path(path, &at)) {
        return -1;
    }
    if (irx__socket_is_abandoned(&at)) { /* a socket's file outlives its process */
        remove(path);
    }
    return irx__socket_bind(&at);
}

int irx__peers_listen(const irx__url_server *self)
{
    return irx__socket_listen(irx__peers_is_path(self) ? bind_path(self->host) : bind_port(self));
}
