/* How an application takes its events: by waiting, by a descriptor, or by a poke. Decides nothing;
 * the queue is in events.c. */
#include "runtime/election.h"

int irx_election_next_event(irx_election *e, irx_event **event, int timeout_ms)
{
    *event = NULL;
    int failed = irx__enter(e);
    while (!failed && !*event) {
        failed = irx__events_take(&e->events, event, timeout_ms);
        const irx__event_slot *slot = (irx__event_slot *)*event;
        if (!failed && slot->claim && !slot->claim(e, slot->event.ticket)) {
            irx_event_free(*event);
            *event = NULL;
        }
    }
    return failed;
}

int irx_election_event_fd(irx_election *e)
{
    int failed = irx__enter(e);
    return failed ? failed : irx__events_fd(&e->events);
}

/* Events that wait already are told on the loop thread too, so that `ready` is called by one thread
 * only. */
int irx_election_on_ready(irx_election *e, void (*ready)(void *argument), void *argument)
{
    int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    irx__events_on_ready(&e->events, ready, argument);
    if (ready) {
        atomic_store(&e->ready_asked, true);
        irx__loop_poke(e->loop, e);
    }
    return 0;
}
