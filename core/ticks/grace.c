/* Stops a tick's grace period while it waits only for a lease, a quarantine or its job's recovery to end. An
 * outage counts, and so does any time beyond the end that was foreseen, so that a frozen process gains nothing. */
#include "ticks/internal.h"

static int64_t own_wait_ends(const irx__call *call, const irx__tick_facts *facts)
{
    const int64_t recovery_ends_ms = irx__recovery_ends(call->job, facts);
    if (recovery_ends_ms > 0 && IRX__RULE(TICK_GRACE_RECOVERY)) {
        return recovery_ends_ms;
    }
    if (facts->leads && call->job->lock && !irx__job_runs_here(call->job)) {
        return IRX__RULE(TICK_GRACE_LOCK) ? facts->lock_wait_ends_ms : 0;
    }
    return IRX__RULE(TICK_GRACE_LEASE) ? facts->lease_wait_ends_ms : 0;
}

void irx__grace_advance(irx__ticks *ticks, irx__call *call)
{
    const irx__tick_facts *facts = &ticks->facts;
    if (call->state != IRX__CALL_WAITING || call->once.mode > IRX_ONCE_CATCH_UP ||
        call->is_watching) {
        call->excused_until_ms = 0;
        return;
    }
    /* A wait is added in advance, so what is left of the last one is taken back. */
    if (call->excused_until_ms > facts->now_ms && IRX__RULE(TICK_GRACE_RESUMES)) {
        call->deadline_ms -= call->excused_until_ms - facts->now_ms;
    }
    call->excused_until_ms = facts->now_ms < call->deadline_ms ? own_wait_ends(call, facts) : 0;
    if (call->excused_until_ms > facts->now_ms) {
        call->deadline_ms += call->excused_until_ms - facts->now_ms;
        irx__ticks_wake_by(ticks, call->excused_until_ms);
    }
    /* Few standbys read often enough by themselves to tell a silent leader from a live one. */
    if (facts->holds || facts->read_every_ms == 0) {
        return;
    }
    if (call->reads_at_ms == 0) {
        call->reads_at_ms = facts->now_ms + facts->read_every_ms;
    } else if (facts->now_ms >= call->reads_at_ms) {
        call->reads_at_ms = (facts->now_ms / facts->read_every_ms + 1) * facts->read_every_ms;
        ticks->reads_leader = IRX__RULE(TICK_READS_LEADER);
    }
    /* Ticks share their wake-ups, each of which visits every job. */
    const int64_t step_ms = (facts->read_every_ms + 3) / 4;
    irx__ticks_wake_by(ticks, (call->reads_at_ms + step_ms - 1) / step_ms * step_ms);
}
