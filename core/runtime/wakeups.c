/* How the application wakes the loop thread, and the loop thread the application. Everything here only
 * queues, so it is safe within a step of the engine. */
#include "runtime/drive.h"
#include "runtime/election.h"

#undef NDEBUG
#include <assert.h>

void irx__loop_poke(irx__loop *loop, irx_election *election)
{
    if (atomic_exchange(&election->marked, true)) {
        return; /* in the inbox already */
    }
    irx_election *head = atomic_load(&loop->inbox);
    do {
        election->next_marked = head;
    } while (!atomic_compare_exchange_weak(&loop->inbox, &head, election));
    irx__wakeup_signal(&loop->wakeup);
}

int irx__loop_call(irx__loop *loop, int (*work)(void *argument), void *argument)
{
    irx__loop_work call = {.work = work, .argument = argument};
    pthread_mutex_lock(&loop->calls_lock);
    IRX__QUEUE_APPEND(&loop->calls, &call);
    irx__wakeup_signal(&loop->wakeup);
    while (!call.done) {
        pthread_cond_wait(&loop->called, &loop->calls_lock);
    }
    pthread_mutex_unlock(&loop->calls_lock);
    return call.result;
}

void irx__hub_touch(irx_election *e)
{
    assert(e->hub->batches > 0); /* else its application would hear only after the next batch */
    if (!e->touched) {
        e->touched = true;
        e->next_touched = e->hub->touched;
        e->hub->touched = e;
    }
}

void irx__drive_notify(irx_election *e)
{
    e->notify = true;
    irx__hub_touch(e);
}

void irx__drive_tell(irx_election *e, const irx_event *event)
{
    irx__hub_touch(e); /* it may have caught up, or fallen behind */
    const bool is_unread = e->unread_kinds & (1U << event->kind);
    if (is_unread || irx__events_push(&e->events, event)) {
        irx__drive_notify(e);
    }
}

void irx__drive_hand(irx_election *e, irx__event_slot *slot)
{
    if (irx__events_push_slot(&e->events, slot)) {
        irx__drive_notify(e);
    }
}
