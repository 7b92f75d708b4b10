/* Proof that another process of this host has exited. All on the loop thread. */
#ifndef IRX_EXIT_WATCH_H
#define IRX_EXIT_WATCH_H

#include "interrex_types.h"

#include <ev.h>

typedef struct irx__exit_watch irx__exit_watch;

/* `exited` is called after each exit of a watched process, and may free the watch. Null without memory. */
irx__exit_watch *irx__exit_watch_new(struct ev_loop *loop, void (*exited)(void *owner),
                                     void *owner);
/* Lets others find out afterwards that this process has exited, under the id of its newest presence. */
void irx__exit_watch_register(irx__exit_watch *watch, irx_id process);
/* Lets others watch this process under the id of its presence, instead of the earlier one. */
void irx__exit_watch_offer(irx__exit_watch *watch, irx_id process);
/* Watches a process, if it is on this host and there is room. An earlier exit is noted without a call. */
void irx__exit_watch_add(irx__exit_watch *watch, irx_id process);

/* These three accept null. */
bool irx__exit_watch_has_exited(const irx__exit_watch *watch, irx_id process);
void irx__exit_watch_free(irx__exit_watch *watch);
/* In a forked child: closes the copies of the descriptors. */
void irx__exit_watch_forked(irx__exit_watch *watch);

#endif
