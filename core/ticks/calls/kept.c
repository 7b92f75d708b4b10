/* Runs that are kept while a partition is elsewhere and its election is stopped here. After a start they are
 * ordinary runs, in the order of their ticks, so the ledger drops those that the last owner has run. */
#include "ticks/calls/calls.h"

enum {
    CROWD = 200,          /* requests, beyond which changes are handled in batches */
    SWEEP_MS = 1000,      /* expired requests are dropped in batches */
    EARLIER_MAX = 64,     /* superseded ticks that stay, shared among the jobs with `retry` */
    SUPERSEDED_MS = 10000 /* how long one with `retry` outlasts its grace, at least */
};

/* The grace period begins again, or a tick that has long run could time out while the ledger opens. */
static void resume(irx__ticks *ticks, irx__run *run)
{
    run->kept.is_late = ticks->facts.now_ms >= run->kept.until_ms;
    run->kept.is_on = false;
    run->call.grace_ms = run->kept.is_late ? IRX_GRACE_DEFAULT_MS : run->call.grace_ms;
    if (IRX__RULE(TICK_KEPT_GRACE)) {
        run->call.deadline_ms = ticks->facts.now_ms + run->call.grace_ms;
    }
    irx__overlap_admit(ticks, run);
    irx__job_set_scheduled(ticks, run->call.job, run->due.schedule);
}

/* The expired requests with `retry` that a walk from a job's latest one has passed. */
typedef struct expired {
    size_t count; /* of their ticks */
    int64_t tick; /* the earliest */
    size_t most;  /* how many ticks stay */
} expired;

/* A run may outlast its grace period and then be interrupted, which a stopped member cannot see. */
static int64_t expires_at(const irx__run *run, int64_t now_ms, expired *later)
{
    if (now_ms < run->kept.until_ms || !run->options.retry || IRX__LEFT_OUT(TICK_KEPT_RETRY)) {
        return run->kept.until_ms;
    }
    const bool is_repeated = later->count > 0 && later->tick == run->due.tick;
    later->count += !is_repeated;
    later->tick = run->due.tick;
    const bool is_superseded =
        (is_repeated || later->count > later->most) && IRX__RULE(TICK_KEPT_LATEST);
    return is_superseded ? run->kept.until_ms + SUPERSEDED_MS : INT64_MAX;
}

/* A job's step visits all of its requests, so one step for each change would take quadratic time. */
void irx__run_wake(irx__ticks *ticks, const irx__run *run, int64_t now_ms)
{
    const bool is_stopped = ticks->facts.is_stopping && !ticks->facts.holds;
    if (is_stopped && run->kept.is_on && ticks->call_count > CROWD) {
        irx__ticks_wake_by(ticks, now_ms + SWEEP_MS / 4);
    } else {
        irx__job_wake(ticks, run->call.job);
    }
}

void irx__kept_advance(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    ticks->retrying_jobs -= job->keeps_retries;
    const size_t share =
        IRX__RULE(TICK_KEPT_EARLIER) ? EARLIER_MAX / (ticks->retrying_jobs + 1) : 0;
    expired later = {.most = 1 + share};
    for (irx__run *run = irx__last_run(job), *previous; run; run = previous) {
        previous = irx__previous_run(run);
        if (run->kept.until_ms == 0 || run->state != IRX__RUN_WAITING || run->call.is_written) {
            continue;
        }
        if (facts->is_stopping && IRX__RULE(TICK_KEPT_AGAIN)) {
            run->kept.is_on = true;
        }
        if (!run->kept.is_on) {
            continue;
        }
        const int64_t until_ms = expires_at(run, facts->now_ms, &later);
        if (facts->now_ms >= until_ms || facts->is_closing) {
            irx__call_finish(ticks, &run->call, NULL);
        } else if (!facts->is_stopping) {
            resume(ticks, run);
        } else if (until_ms != INT64_MAX) {
            irx__ticks_wake_by(ticks, (until_ms / SWEEP_MS + 1) * SWEEP_MS);
        }
    }
    job->keeps_retries = later.count > 0 && facts->is_stopping;
    ticks->retrying_jobs += job->keeps_retries;
}
