/* Stops a tick's grace period while it waits only for a lease, a quarantine or a drain to end.
 * An outage counts, and so does any time beyond the end that was foreseen, so that a frozen process gains nothing. */
#include "ticks/rules/rules.h"

enum { DRAIN_STEP_MS = 500 }; /* the end of a drain is not foreseen, so it is added in steps */

static int64_t own_wait_ends(const irx__run *run, const irx__tick_facts *facts)
{
    if (facts->leads && run->call.job->lock && !irx__job_runs_here(run->call.job)) {
        return IRX__RULE(TICK_GRACE_LOCK) ? facts->lock_wait_ends_ms : 0;
    }
    return IRX__RULE(TICK_GRACE_LEASE) ? facts->lease_wait_ends_ms : 0;
}

/* A drain can last an hour, so it keeps a bounded number of ticks. If their runs may overlap, that is one. */
static bool outlasts_drain(const irx__run *run)
{
    size_t later = 0;
    const size_t kept = irx__is_exclusive(&run->options) ? IRX_BACKLOG_MAX : 1;
    for (const irx__call *at = &run->call; at->next && later < kept; at = at->next) {
        const irx__run *next = irx__as_run(at->next);
        later += next && next->due.tick > at->position && irx__run_wants_tick(next);
    }
    return later < kept || IRX__LEFT_OUT(TICK_DRAIN_BOUND);
}

static void excuse_drain(irx__ticks *ticks, irx__run *run)
{
    const irx__tick_facts *facts = &ticks->facts;
    /* A drain that this member saw before it was frozen has gone on meanwhile. */
    const bool was_on = run->grace.drained_ms > 0;
    const bool is_on = irx__drain_is_on(ticks) && !facts->trouble && !facts->asks_once &&
                       (was_on || facts->now_ms < run->call.deadline_ms) &&
                       IRX__RULE(TICK_GRACE_DRAIN);
    if ((is_on || was_on) && !outlasts_drain(run)) {
        run->call.deadline_ms -= run->grace.drained_ms;
        run->grace.drained_ms = 0;
    } else if (is_on && run->grace.excused_until_ms <= facts->now_ms) {
        const int64_t from_ms = was_on ? run->grace.drained_until_ms : facts->now_ms;
        run->grace.drained_until_ms = (facts->now_ms / DRAIN_STEP_MS + 2) * DRAIN_STEP_MS;
        run->grace.drained_ms += run->grace.drained_until_ms - from_ms;
        run->call.deadline_ms += run->grace.drained_until_ms - from_ms;
        irx__ticks_wake_by(ticks, run->grace.drained_until_ms - DRAIN_STEP_MS);
    }
}

void irx__grace_advance(irx__ticks *ticks, irx__run *run)
{
    const irx__tick_facts *facts = &ticks->facts;
    if (run->state != IRX__RUN_WAITING || !irx__run_wants_tick(run) || run->grace.is_suspended) {
        run->grace.excused_until_ms = 0;
        return;
    }
    /* A wait is added in advance, so what is left of the last one is taken back. */
    if (run->grace.excused_until_ms > facts->now_ms && IRX__RULE(TICK_GRACE_RESUMES)) {
        run->call.deadline_ms -= run->grace.excused_until_ms - facts->now_ms;
    }
    run->grace.excused_until_ms =
        facts->now_ms < run->call.deadline_ms ? own_wait_ends(run, facts) : 0;
    if (run->grace.excused_until_ms > facts->now_ms) {
        run->call.deadline_ms += run->grace.excused_until_ms - facts->now_ms;
        irx__ticks_wake_by(ticks, run->grace.excused_until_ms);
    }
    excuse_drain(ticks, run);
    /* Few standbys read often enough by themselves to tell a silent leader from a live one. */
    if (facts->holds || facts->read_every_ms == 0) {
        return;
    }
    if (run->leader.reads_at_ms == 0) {
        run->leader.reads_at_ms = facts->now_ms + facts->read_every_ms;
    } else if (facts->now_ms >= run->leader.reads_at_ms) {
        run->leader.reads_at_ms = (facts->now_ms / facts->read_every_ms + 1) * facts->read_every_ms;
        ticks->reads_leader = IRX__RULE(TICK_READS_LEADER);
    }
    /* Ticks share their wake-ups, each of which visits every job. */
    const int64_t step_ms = (facts->read_every_ms + 3) / 4;
    irx__ticks_wake_by(ticks, (run->leader.reads_at_ms + step_ms - 1) / step_ms * step_ms);
}

void irx__grace_restart(irx__run *run, int64_t at_ms)
{
    run->call.deadline_ms = at_ms + run->call.grace_ms;
    run->grace.excused_until_ms = run->grace.drained_ms = 0;
}

void irx__grace_suspend(const irx__ticks *ticks, irx__run *run, bool is_suspended)
{
    if (is_suspended || run->grace.is_suspended) {
        irx__grace_restart(run, ticks->facts.now_ms);
    }
    run->grace.is_suspended = is_suspended;
}

bool irx__grace_is_obsolete(const irx__run *run)
{
    return run->kept.is_late && run->call.job->record.tick != run->due.tick &&
           IRX__RULE(TICK_KEPT_LATE);
}
