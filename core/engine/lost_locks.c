/* Decides how long a member leaves absent locks to their holders after the store has changed. It may delay
 * a claim, but must never allow one. */
#include "engine/lost_locks.h"

#include "engine/engine.h"

#define MILLION INT64_C(1000000)
/* Another election makes the check, and tells nobody when it is done. */
#define ASK_AGAIN_NS (20 * IRX__MILLISECOND_NS)

void irx__engine_share_row_check(irx_engine *e, irx__row_check *check)
{
    e->row_check = check;
}

irx_id irx__engine_held_into(const irx_engine *e)
{
    return e->held_into;
}

/* ---- the application's election -------------------------------------------------------------- */

void irx__row_check_begin(irx_engine *e)
{
    if (e->row_check && !e->is_lock && e->join != 0 && !e->options.kernel) {
        e->row_check->is_due = true;
        e->row_check->began_ns = irx__epoch_start(e);
        e->row_check->drift_ppm = e->options.drift_ppm;
    }
}

bool irx__row_check_is_due(const irx_engine *e)
{
    return e->row_check && !e->is_lock && e->row_check->is_due;
}

/* A later restart that loses nothing leaves the wait for an earlier loss as it is. */
void irx__row_check_end(irx_engine *e)
{
    irx__row_check *check = e->row_check;
    check->is_due = false;
    if (!irx__members_find(e, e->session) || IRX__LEFT_OUT(LOCK_ROW_KEPT)) {
        irx__trace(e, "the store has lost this member's row; absent locks wait for one lease");
        check->has_loss = true;
        check->lost_ns = check->began_ns;
    } else if (IRX__LEFT_OUT(LOCK_LOSS_LASTS)) {
        check->has_loss = false;
    }
}

/* ---- its locks ------------------------------------------------------------------------------- */

static int64_t hold_of(const irx__row_check *check, int64_t lease_ns)
{
    return lease_ns + (lease_ns / MILLION + 1) * check->drift_ppm;
}

int64_t irx__lost_locks_end(const irx__row_check *check, int64_t lease_ns)
{
    return check->has_loss ? check->lost_ns + hold_of(check, lease_ns) : 0;
}

int64_t irx__holders_first_until(const irx__absent_lock *lock)
{
    if (irx__takes_back(lock->held_into, lock->epoch) || IRX__LEFT_OUT(LOCK_HOLDERS_FIRST)) {
        return 0;
    }
    const irx__row_check *check = lock->check;
    int64_t until_ns = check ? irx__lost_locks_end(check, lock->lease_ns) : 0;
    if (check && check->is_due && until_ns <= lock->now_ns &&
        lock->now_ns < check->began_ns + hold_of(check, lock->lease_ns) &&
        IRX__RULE(LOCK_AWAITS_CHECK)) {
        until_ns = lock->now_ns + ASK_AGAIN_NS;
    }
    return until_ns > lock->pause_until_ns ? until_ns : lock->pause_until_ns;
}

int64_t irx__claims_absent_from(const irx_engine *e)
{
    const irx__absent_lock lock = {.check = e->is_lock ? e->row_check : NULL,
                                   .now_ns = e->now_ns,
                                   .lease_ns = e->options.timeout_ns,
                                   .epoch = e->epoch,
                                   .held_into = e->held_into};
    return irx__holders_first_until(&lock);
}
