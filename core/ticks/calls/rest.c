/* A backlog takes several steps for each of its ticks, and its far end is not concerned by any. So on a leader, the ticks
 * that only wait behind others rest outside the queue. The last one in the queue stands for them: once anything
 * happens to it, or a call joins or leaves them, they all return. */
#include "ticks/calls/calls.h"

/* A step starts one tick at most, so at least one more is left to stand for the others. */
enum { AWAKE = 3 };

static bool only_waits(irx__call *call)
{
    const irx__run *run = irx__as_run(call);
    return run && run->state == IRX__RUN_WAITING && irx__run_is_due(run) &&
           irx__ticks_queue_up(&run->options) && run->grace.is_suspended &&
           !run->overlap.is_skipped && !call->is_written && !call->needs_pages &&
           run->due.tick > call->job->record.tick;
}

/* The first of the calls at the queue's end that only wait. *count is their number. */
static irx__call *first_idle(const irx__job *job, size_t *count)
{
    irx__call *first = nullptr;
    *count = 0;
    for (irx__call *call = job->calls.last; only_waits(call); call = call->previous) {
        first = call;
        ++*count;
    }
    return first;
}

static bool may_rest(const irx__ticks *ticks, const irx__job *job)
{
    return ticks->facts.leads && !ticks->facts.is_stopping && !job->crowd.calls.first &&
           only_waits(job->calls.last) && IRX__RULE(TICK_REST);
}

void irx__rest_begin_step(const irx__ticks *ticks, irx__job *job)
{
    if (job->resting.first && !may_rest(ticks, job) && IRX__RULE(TICK_REST_ENDS)) {
        irx__calls_rouse(job);
    }
}

void irx__rest_end_step(irx__ticks *ticks, irx__job *job)
{
    if (!may_rest(ticks, job)) {
        if (job->resting.first && IRX__RULE(TICK_REST_ENDS)) {
            irx__calls_rouse(job);
            irx__job_wake(ticks, job);
        }
        return;
    }
    size_t count;
    irx__call *call = first_idle(job, &count);
    for (; count < AWAKE && job->resting.first; count++) {
        irx__call *next = job->resting.first;
        IRX__QUEUE_REMOVE(&job->resting, next);
        IRX__QUEUE_APPEND(&job->calls, next);
    }
    if (count > AWAKE && !job->resting.first) {
        for (int passed = 1; passed < AWAKE; passed++) {
            call = call->next;
        }
        job->resting = (irx__call_list){call->next, job->calls.last};
        job->calls.last = call;
        call->next = job->resting.first->previous = nullptr;
    }
}
