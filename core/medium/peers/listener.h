/* A peer's own store, which all peers reach by TCP, itself among them. Whoever comes in may be one that was
 * missing, and is called at once. */
#ifndef IRX_PEERS_LISTENER_H
#define IRX_PEERS_LISTENER_H

#include "medium/peers/target.h"

#include <ev.h>

typedef struct irx__peers_listener irx__peers_listener;

/* Listens from now on, or as soon as the port is free. `whole`, which it serves, outlives it, and so does
 * `target`. Null without memory. */
irx__peers_listener *irx__peers_listener_begin(irx_medium *whole, const irx__peers_target *target);
void irx__peers_listener_end(irx__peers_listener *listener); /* null is fine */
/* In a forked child: closes its descriptors, and only that. */
void irx__peers_listener_forked(irx__peers_listener *listener);

/* port.c: a socket that listens there, or -1 with errno. */
int irx__peers_listen(const irx__url_server *self);

#endif
