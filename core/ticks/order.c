/* Runs the waiting ticks of a job oldest first where each is in a process of its own, as with the
 * command. A started tick covers all earlier ones, so a leader first hands over to their members. */
#include "ticks/internal.h"

/* The last tick that needs no further start. */
static int64_t last_settled(const irx__call *call)
{
    const irx__tick_record *record = &call->job->record;
    if (call->once.retry && record->outcome == IRX_JOB_INTERRUPTED) {
        return record->tick - 1;
    }
    return irx__tick_last(record);
}

bool irx__order_defers(irx__ticks *ticks, irx__call *call)
{
    const irx__tick_facts *facts = &ticks->facts;
    /* If nobody accepts, this member needs time to be elected again. */
    const bool has_time = facts->now_ms + facts->patience_ms < call->deadline_ms;
    if (!facts->asks_once || call->once.window > 0 || !has_time || IRX__LEFT_OUT(TICK_DEFER)) {
        return false;
    }
    for (int64_t tick = last_settled(call);;) {
        tick = ticks->port.next_waiting(ticks->port.owner, call->job->name, tick);
        if (tick == IRX__NO_TICK || tick >= call->once.tick) {
            return false;
        }
        if (call->defers_until_ms == 0 || tick > call->defers_to) {
            call->defers_to = tick;
            call->defers_until_ms = facts->now_ms + facts->patience_ms;
        }
        /* A member that has not started its tick by then is probably frozen. */
        const bool is_due = tick == call->defers_to && facts->now_ms < call->defers_until_ms;
        if (is_due || IRX__LEFT_OUT(TICK_DEFER_LIMIT)) {
            ticks->port.hand_over(ticks->port.owner, call->job->name, tick);
            irx__ticks_wake_by(ticks, call->defers_until_ms);
            return true;
        }
    }
}
