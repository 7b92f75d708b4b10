/* Holds new runs back on a leader that is to hand over between two runs. */
#include "ticks/rules/rules.h"

int64_t irx__move_spared_ms(const irx__run *run)
{
    const int64_t grace_ms = run->call.grace_ms;
    return (grace_ms < IRX_GRACE_DEFAULT_MS ? grace_ms : IRX_GRACE_DEFAULT_MS) / 2;
}

static bool is_running_here(const irx__ticks *ticks, uint64_t ticket)
{
    const irx__run *run = irx__as_run(irx__call_find(ticks, ticket));
    return run && run->state == IRX__RUN_RUNNING;
}

/* 0: none. */
static uint64_t oldest_running(const irx__ticks *ticks)
{
    const irx__run *oldest = nullptr;
    for (size_t i = 0; i < IRX__TICK_BUCKETS; i++) {
        for (irx__call *call = ticks->calls[i]; call; call = call->next_in_bucket) {
            const irx__run *run = irx__as_run(call);
            if (run && run->state == IRX__RUN_RUNNING &&
                run->start.token.term == ticks->facts.token.term &&
                (!oldest || run->start.began_ms < oldest->start.began_ms)) {
                oldest = run;
            }
        }
    }
    return oldest ? oldest->call.ticket : 0;
}

/* Runs that follow each other at once, or overlap, would never leave a moment for the move. One that lasts for hours
 * must not delay all others for that long, so it is waited for only once. */
bool irx__move_holds_back(irx__ticks *ticks, const irx__run *run)
{
    if (!ticks->facts.holds_runs || run->grace.is_suspended || IRX__LEFT_OUT(TICK_MOVE_HOLDS) ||
        (is_running_here(ticks, ticks->outlasting_ticket) && IRX__RULE(TICK_MOVE_SPENT))) {
        return false;
    }
    const int64_t until_ms = run->call.deadline_ms - run->call.grace_ms + irx__move_spared_ms(run);
    if (irx__ticks_await(ticks, until_ms) || IRX__LEFT_OUT(TICK_MOVE_GRACE)) {
        return true;
    }
    ticks->outlasting_ticket = oldest_running(ticks);
    irx__ticks_wake_by(ticks, ticks->facts.now_ms + 1); /* for the others that are held back */
    return ticks->outlasting_ticket == 0;
}
