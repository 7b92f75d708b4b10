/* Accepts connections on a libev loop. When descriptors or memory run out, it rests for a moment
 * and tries again, while the connections wait in the backlog. */
#ifndef IRX_OS_LISTENER_H
#define IRX_OS_LISTENER_H

#include <ev.h>
#include <stdbool.h>

typedef struct irx__listener_hooks {
    /* Takes over a socket of os/socket.h. It may close and free the listener. */
    void (*accepted)(void *owner, int fd);
    /* Optional; called before each accept. False pauses the listener until irx__listener_resume. */
    bool (*make_room)(void *owner);
} irx__listener_hooks;

/* All zero is a closed listener. */
typedef struct irx__listener {
    struct ev_loop *loop; /* null: closed */
    const irx__listener_hooks *hooks;
    void *owner;
    struct ev_io ready;
    struct ev_timer rest;
} irx__listener;

/* Takes over `fd`, which comes from irx__socket_listen. `hooks` outlives the listener. */
void irx__listener_open(irx__listener *listener, struct ev_loop *loop, int fd,
                        const irx__listener_hooks *hooks, void *owner);

/* Its socket, or -1 if it is closed. */
int irx__listener_socket(const irx__listener *listener);

/* These three do nothing to a closed listener. */

/* Ends a pause or a rest. */
void irx__listener_resume(irx__listener *listener);
void irx__listener_close(irx__listener *listener);
/* In a forked child: closes the socket and leaves the loop alone. */
void irx__listener_forked(irx__listener *listener);

#endif
