/* From a list of addresses to an open socket: one address after the other, the last one's error
 * told. It must never block, look a name up, say a word to the
 * server, or know how long all of it may take. */
#include "medium/server/dial.h"

#include "os/socket.h"

#include <errno.h>

/* Makes a socket for the present address and begins to connect; 0 or an errno. */
static int begin_address(irx__dial *dial)
{
    const irx__address *address = &dial->addresses.list[dial->address];
    const int family = address->address.ss_family;
    if (dial->family != AF_UNSPEC && family != dial->family && family != AF_UNIX) {
        return EAFNOSUPPORT;
    }
    dial->fd = irx__socket_connect(address, dial->user_timeout_ms);
    return dial->fd < 0 ? errno : 0;
}

/* Tries the addresses from the present one on; `status` is told if there is none. */
static int try_addresses(irx__dial *dial, int status)
{
    for (; dial->address < dial->addresses.count; dial->address++) {
        status = begin_address(dial);
        if (status == 0) {
            return 0;
        }
    }
    return status;
}

int irx__dial_begin(irx__dial *dial, const irx__addresses *addresses)
{
    dial->addresses = *addresses;
    dial->address = 0;
    return try_addresses(dial, EADDRNOTAVAIL);
}

int irx__dial_go_on(irx__dial *dial)
{
    int status = irx__socket_error(dial->fd);
    if (status == 0) {
        return 0;
    }
    irx__dial_end(dial);
    dial->address++;
    status = try_addresses(dial, status);
    return status == 0 ? EINPROGRESS : status;
}

void irx__dial_end(irx__dial *dial)
{
    if (dial->fd >= 0) {
        irx__socket_close(dial->fd);
        dial->fd = -1;
    }
}
