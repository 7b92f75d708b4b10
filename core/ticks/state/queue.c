/* The ledger's calls in memory: found by ticket, and queued by job. All kinds share one queue, because a reset or
 * a removal must take effect before the ticks behind it. */
#include "ticks/state/state.h"

#include <stdlib.h>

void irx__call_add(irx__ticks *ticks, irx__call *call)
{
    irx__call **bucket = &ticks->calls[call->ticket % IRX__TICK_BUCKETS];
    call->next_in_bucket = *bucket;
    *bucket = call;
    ticks->call_count++;
}

irx__call *irx__call_find(const irx__ticks *ticks, uint64_t ticket)
{
    irx__call *call = ticks->calls[ticket % IRX__TICK_BUCKETS];
    while (call && call->ticket != ticket) {
        call = call->next_in_bucket;
    }
    return call;
}

void irx__call_insert(irx__call_list *list, irx__call *before, irx__call *call)
{
    call->previous = before;
    call->next = before ? before->next : list->first;
    *(before ? &before->next : &list->first) = call;
    *(call->next ? &call->next->previous : &list->last) = call;
}

void irx__calls_rouse(irx__job *job)
{
    if (job->resting.first) {
        job->resting.first->previous = job->calls.last;
        *(job->calls.last ? &job->calls.last->next : &job->calls.first) = job->resting.first;
        job->calls.last = job->resting.last;
        job->resting = (irx__call_list){};
    }
}

/* Ticks that pile up during a failover have to run oldest first: a later one would cover them. */
void irx__call_enqueue(irx__call *call, int64_t position)
{
    irx__job *job = call->job;
    irx__calls_rouse(job);
    irx__call *before = job->calls.last;
    while (before && before->position > position && IRX__RULE(TICK_ORDER)) {
        before = before->previous;
    }
    call->position = position;
    irx__call_insert(&job->calls, before, call);
}

void irx__call_needs_pages(irx__ticks *ticks, irx__call *call, bool needs)
{
    ticks->claims = ticks->claims - call->needs_pages + needs;
    call->needs_pages = needs;
}

void irx__call_set_busy(irx__ticks *ticks, irx__call *call, bool is_busy)
{
    ticks->busy = ticks->busy - call->is_busy + is_busy;
    call->is_busy = is_busy;
}

void irx__call_free(irx__ticks *ticks, irx__call *call)
{
    irx__call **link = &ticks->calls[call->ticket % IRX__TICK_BUCKETS];
    while (*link != call) {
        link = &(*link)->next_in_bucket;
    }
    *link = call->next_in_bucket;
    IRX__QUEUE_REMOVE(&call->job->calls, call);
    ticks->call_count--;
    irx__call_needs_pages(ticks, call, false);
    irx__call_set_busy(ticks, call, false);
    free(call);
}
