/* A job's step visits all calls in its queue, and each tick takes a step, so a backfill would take quadratic time.
 * Only the oldest waiting ticks therefore stay in the queue. The others stand in the job's crowd, in order, where
 * no step visits them. A scheduler's ticks never do, because its plan has to see them. */
#include "ticks/calls/calls.h"

/* More than a backlog, so that the ticks beyond one are skipped before any of them starts. */
enum { QUEUED_MAX = IRX_BACKLOG_MAX + 8 };

static bool waits(irx__call *call)
{
    const irx__run *run = irx__as_run(call);
    return run && run->state == IRX__RUN_WAITING;
}

/* A tick counts once, as it does toward a backlog. */
static bool adds_tick(irx__call *call)
{
    return waits(call) && !(waits(call->previous) && call->previous->position == call->position);
}

static size_t count_waiting(const irx__job *job)
{
    size_t count = 0;
    for (irx__call *call = job->calls.first; call; call = call->next) {
        count += adds_tick(call);
    }
    return count;
}

/* ---- joining the crowd ----------------------------------------------------------------------- */

static bool may_join(irx__call *call)
{
    const irx__run *run = irx__as_run(call);
    return waits(call) && irx__run_is_due(run) && !run->due.schedule && !call->is_written &&
           !call->needs_pages && run->start.token.term == 0;
}

/* The first of the calls at the queue's end that are to join. Null: none. */
static irx__call *first_surplus(const irx__job *job)
{
    const irx__call *oldest = job->crowd.calls.first;
    size_t count = count_waiting(job);
    irx__call *first = NULL;
    for (irx__call *call = job->calls.last; call && may_join(call); call = call->previous) {
        if (count <= QUEUED_MAX && !(oldest && oldest->position < call->position)) {
            break;
        }
        count -= adds_tick(call);
        first = call;
    }
    return first;
}

/* Ticks come in rising or in falling order, so the search is short. */
static void join_from(irx__job *job, irx__call *first)
{
    irx__call_list *crowd = &job->crowd.calls;
    irx__call *before =
        crowd->first && crowd->first->position <= first->position ? crowd->last : NULL;
    while (before && before->position > first->position) {
        before = before->previous;
    }
    for (irx__call *call = first, *next; call; before = call, call = next) {
        next = call->next;
        for (irx__call *at = before ? before->next : crowd->first;
             at && at->position <= call->position; at = at->next) {
            before = at;
        }
        IRX__QUEUE_REMOVE(&job->calls, call);
        irx__call_insert(crowd, before, call);
        ((irx__run *)call)->is_in_crowd = true;
    }
}

/* ---- leaving it ------------------------------------------------------------------------------ */

void irx__crowd_leave(irx__run *run)
{
    if (run->is_in_crowd) {
        run->is_in_crowd = false;
        IRX__QUEUE_REMOVE(&run->call.job->crowd.calls, &run->call);
        irx__call_enqueue(&run->call, run->call.position);
    }
}

/* It has been through the same waits as the tick before it. */
static void move_up(irx__ticks *ticks, irx__job *job)
{
    irx__run *run = (irx__run *)job->crowd.calls.first;
    const int64_t deadline_ms = job->crowd.grace_from_ms + run->call.grace_ms;
    if (deadline_ms > run->call.deadline_ms && IRX__RULE(TICK_CROWD_GRACE)) {
        run->call.deadline_ms = deadline_ms;
    }
    run->leader = job->crowd.leader;
    irx__crowd_leave(run);
    irx__overlap_admit(ticks, run);
}

/* A later call that could not join would cover the crowd's ticks, or take effect before them. */
static int64_t last_position(const irx__job *job)
{
    irx__call *call = job->calls.last;
    while (call && irx__as_run(call) && !waits(call)) {
        call = call->previous;
    }
    return call && IRX__RULE(TICK_CROWD_ORDER) ? call->position : 0;
}

/* ---- the step -------------------------------------------------------------------------------- */

void irx__crowd_disperse(irx__ticks *ticks, irx__job *job)
{
    while (job->crowd.calls.first && ticks->facts.is_stopping) {
        move_up(ticks, job);
    }
}

void irx__crowd_advance(irx__ticks *ticks, irx__job *job)
{
    irx__call *surplus =
        !ticks->facts.is_stopping && IRX__RULE(TICK_CROWD) ? first_surplus(job) : NULL;
    if (surplus) {
        join_from(job, surplus);
    }
    const irx__call_list *crowd = &job->crowd.calls;
    if (!crowd->first) {
        return;
    }
    const int64_t last = last_position(job);
    size_t count = count_waiting(job);
    while (crowd->first && (count < QUEUED_MAX || crowd->first->position < last)) {
        irx__call *call = crowd->first;
        move_up(ticks, job);
        count += adds_tick(call);
    }
}

void irx__crowd_note_waits(irx__job *job)
{
    const irx__run *last = job->crowd.calls.first ? irx__last_run(job) : NULL;
    if (last && last->state == IRX__RUN_WAITING) {
        job->crowd.grace_from_ms = last->call.deadline_ms - last->call.grace_ms;
        job->crowd.leader = last->leader;
    }
}

bool irx__crowd_can_move(const irx__job *job)
{
    return job->crowd.calls.first && count_waiting(job) < QUEUED_MAX;
}
