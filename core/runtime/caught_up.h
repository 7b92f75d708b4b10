/* Whether an election has caught up, and the application's wait for that. */
#ifndef IRX_CAUGHT_UP_H
#define IRX_CAUGHT_UP_H

#include "interrex.h"
#include "runtime/events.h"

typedef struct irx__caught_up {
    /* Written under the election's lock. */
    _Atomic bool is_so;
    _Atomic(irx__event_slot *) wait; /* its IRX_SETTLED event; null: nobody waits */

    /* The loop thread's own. */
    uint64_t after_op; /* answers up to this operation are out of date */
} irx__caught_up;

/* On the loop thread, within a batch. */

/* Decides anew, and settles the wait if it is over. */
void irx__caught_up_look(irx_election *election);
/* The voters have changed: only answers to later requests count. */
void irx__caught_up_reset(irx_election *election);

/* When no other thread can reach the election any more. */
void irx__caught_up_free(irx_election *election);

#endif
