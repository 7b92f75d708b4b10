/* Requests of IRX_ONCE_KEEP, which wait while a partition is elsewhere and its election is stopped here.
 * They have that mode only meanwhile. After a start they are ordinary requests, in the order of their
 * ticks, so the ledger drops those that the last owner has run. */
#include "ticks/internal.h"

enum {
    CROWD = 200,          /* requests, beyond which changes are handled in batches */
    SWEEP_MS = 1000,      /* expired requests are dropped in batches */
    EARLIER_MAX = 64,     /* superseded ticks that stay, shared among the jobs with `retry` */
    SUPERSEDED_MS = 10000 /* how long one with `retry` outlasts its grace, at least */
};

/* The grace period begins again, or a tick that has long run could time out while the ledger opens. */
static void resume(irx__ticks *ticks, irx__call *call)
{
    call->is_late = ticks->facts.now_ms >= call->kept_until_ms;
    call->once.mode = IRX_ONCE_RUN;
    call->once.grace_ms = call->is_late ? IRX_GRACE_DEFAULT_MS : call->once.grace_ms;
    if (IRX__RULE(TICK_KEPT_GRACE)) {
        call->deadline_ms = ticks->facts.now_ms + call->once.grace_ms;
    }
    irx__overlap_admit(ticks, call);
    irx__scheduled_admit(ticks, call);
}

/* The expired requests with `retry` that a walk from a job's latest one has passed. */
typedef struct expired {
    size_t count; /* of their ticks */
    int64_t tick; /* the earliest */
    size_t most;  /* how many ticks stay */
} expired;

/* A run may outlast its grace period and then be interrupted, which a stopped member cannot see. */
static int64_t expires_at(const irx__call *call, int64_t now_ms, expired *later)
{
    if (now_ms < call->kept_until_ms || !call->once.retry || IRX__LEFT_OUT(TICK_KEPT_RETRY)) {
        return call->kept_until_ms;
    }
    const bool is_repeated = later->count > 0 && later->tick == call->once.tick;
    later->count += !is_repeated;
    later->tick = call->once.tick;
    const bool is_superseded =
        (is_repeated || later->count > later->most) && IRX__RULE(TICK_KEPT_LATEST);
    return is_superseded ? call->kept_until_ms + SUPERSEDED_MS : INT64_MAX;
}

/* A job's step visits all of its requests, so one step for each change would take quadratic time. */
void irx__call_stir(irx__ticks *ticks, const irx__call *call, int64_t now_ms)
{
    const bool is_stopped = ticks->facts.is_stopping && !ticks->facts.holds;
    if (is_stopped && call->once.mode == IRX_ONCE_KEEP && ticks->call_count > CROWD) {
        irx__ticks_wake_by(ticks, now_ms + SWEEP_MS / 4);
    } else {
        irx__job_stir(ticks, call->job);
    }
}

void irx__kept_advance(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    ticks->retrying_jobs -= job->keeps_retries;
    const size_t share =
        IRX__RULE(TICK_KEPT_EARLIER) ? EARLIER_MAX / (ticks->retrying_jobs + 1) : 0;
    expired later = {.most = 1 + share};
    for (irx__call *call = job->calls.last, *previous; call; call = previous) {
        previous = call->previous;
        if (call->kept_until_ms == 0 || call->state != IRX__CALL_WAITING || call->is_written) {
            continue;
        }
        if (facts->is_stopping && IRX__RULE(TICK_KEPT_AGAIN)) {
            call->once.mode = IRX_ONCE_KEEP;
        }
        if (call->once.mode != IRX_ONCE_KEEP) {
            continue;
        }
        const int64_t until_ms = expires_at(call, facts->now_ms, &later);
        if (facts->now_ms >= until_ms || facts->is_closing) {
            irx__call_finish(ticks, call, NULL);
        } else if (!facts->is_stopping) {
            resume(ticks, call);
        } else if (until_ms != INT64_MAX) {
            irx__ticks_wake_by(ticks, (until_ms / SWEEP_MS + 1) * SWEEP_MS);
        }
    }
    job->keeps_retries = later.count > 0 && facts->is_stopping;
    ticks->retrying_jobs += job->keeps_retries;
}
