/* What a lock's contender owes to the other waiters. It may delay a claim, but must never allow one. */
#include "engine/engine.h"

/* A stagger would let a caller near the store overtake a distant waiter for ever. One that hangs gets
 * its head start once per lease, and not at each handover. */
bool irx__yields_to_waiter(const irx_engine *e)
{
    const bool was_passed = irx_id_equal(e->ahead, e->recalled.passed) &&
                            e->now_ns < e->recalled.passed_ns + irx__hold(e) &&
                            IRX__RULE(LOCK_PASSES);
    return e->is_lock && e->options.has_presence && !e->options.kernel && e->rank > 0 &&
           irx_id_none(e->record.session) && !was_passed && IRX__RULE(LOCK_HEAD_START);
}

static int64_t head_start(const irx_engine *e)
{
    const int64_t most_ns = e->options.timeout_ns / 4;
    return irx__head_start(e) < most_ns ? irx__head_start(e) : most_ns;
}

/* Did the first waiter miss its turn at an earlier vacancy, within the last lease? */
static bool first_was_idle(const irx_engine *e)
{
    return irx_id_equal(e->first_waiter, e->idle_waiter) && e->idle_ns <= e->sight_ns &&
           e->sight_ns < e->idle_ns + irx__hold(e) && IRX__RULE(LOCK_PASSED_BY_OTHER);
}

/* Another member may pass the first waiter, and its release must not begin that wait anew. */
void irx__note_idle_waiter(irx_engine *e)
{
    if (!irx__yields_to_waiter(e) || !irx__same_epoch(e) || first_was_idle(e)) {
        return;
    }
    const int64_t end_ns = e->sight_ns + head_start(e);
    if (e->now_ns < end_ns) {
        irx__want(e, end_ns);
    } else if (e->idle_ns != end_ns) { /* one that moves up later has not had that time */
        e->idle_waiter = e->first_waiter;
        e->idle_ns = end_ns;
    }
}

/* When a member that yields may claim. The second waiter gets a head start too, in case the first hangs. */
int64_t irx__waiter_turn(const irx_engine *e)
{
    return e->sight_ns + head_start(e) * (!first_was_idle(e) + (e->rank > 1));
}

/* A lock's election may be newer than the restart from which its waiters are still reconnecting. Without
 * their rows the record would be deleted, which they would take for a loss of data. */
bool irx__spares_waiters(const irx_engine *e)
{
    const irx__observations *seen = e->observations;
    return e->is_lock && e->is_steady && seen && seen->saw_restart &&
           e->now_ns < seen->epoch_ns + 3 * e->options.heartbeat_ns && IRX__RULE(LOCK_SPARES);
}
