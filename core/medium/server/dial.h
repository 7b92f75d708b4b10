/* From a list of addresses to an open socket, without waiting. */
#ifndef IRX_DIAL_H
#define IRX_DIAL_H

#include "medium/server/resolve.h"

/* Its owner sets the settings and `fd` to -1, once, and waits for the socket by a watcher of its own. */
typedef struct irx__dial {
    unsigned user_timeout_ms; /* see irx__user_timeout_ms */
    int family;               /* the only one whose addresses are tried; AF_UNSPEC: any */
    irx__addresses addresses;
    size_t address; /* the one tried now, or last */
    int fd;         /* from the first attempt on, until it is closed; else -1 */
} irx__dial;

/* Begins with the first address that can be tried: 0, and `fd` is to be waited for until it can be
 * written to. Else the last one's errno. */
int irx__dial_begin(irx__dial *dial, const irx__addresses *addresses);

/* `fd` can be written to. 0: it is connected. EINPROGRESS: it is another one, of the next address,
 * and to be waited for. Else the last address' errno. */
int irx__dial_go_on(irx__dial *dial);

/* Closes the socket, if there is one. May be called in a forked child. */
void irx__dial_end(irx__dial *dial);

#endif
