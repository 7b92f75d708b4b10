/* Runs a job's waiting ticks oldest first where different members have them. A started tick covers all earlier
 * ones, so a leader without a plan lets an older candidate take over. Where each tick is in a process of its own, as
 * with the command, it hands over to that process. */
#include "ticks/rules/rules.h"

/* Would this tick cover earlier ones, recent enough for a standby to be waiting with them? */
static bool leaves_gap(const irx__run *run, int64_t wall_ms)
{
    const irx__occurrence *due = &run->due;
    const irx__tick_record *record = &run->call.job->record;
    if (run->purpose == IRX__FOR_ANNOUNCE) { /* it gives up its own tick too */
        return irx__tick_same_schedule(due, record) && wall_ms - due->tick <= run->call.grace_ms;
    }
    if (record->next > 0) {
        return irx__tick_same_schedule(due, record) && record->next < due->tick - due->window &&
               due->next - due->tick <= run->call.grace_ms;
    }
    const int64_t step = record->steps[0].count > 0 ? record->steps[0].length : IRX_TICK_MAX;
    return irx__tick_is_time(due->tick) && step <= run->call.grace_ms &&
           due->tick - irx__tick_last(record) > step + step / 2;
}

bool irx__order_holds_back(irx__ticks *ticks, irx__run *run)
{
    const irx__tick_facts *facts = &ticks->facts;
    const irx__job *job = run->call.job;
    if (!facts->has_elder || facts->asks_once || !job->page || job->plan.schedule ||
        irx__scheduled_by(&job->record, facts->token.term) || !leaves_gap(run, facts->wall_ms) ||
        IRX__LEFT_OUT(TICK_HOLD_BACK)) {
        return false;
    }
    /* The older candidate has had its chance. It may be frozen, or lack the job. */
    if (run->order.held_back_term > 0 && run->order.held_back_term != facts->token.term) {
        return false;
    }
    run->order.held_back_term = facts->token.term;
    /* The oldest standby asks for the leadership by `patient_until_ms` at the latest. */
    const int64_t asked_ms = run->leader.patient_until_ms + facts->patience_ms / 4;
    const int64_t latest_ms = run->call.deadline_ms - run->call.grace_ms / 2;
    return irx__ticks_await(ticks, asked_ms < latest_ms ? asked_ms : latest_ms);
}

/* The last tick that needs no further start. */
static int64_t last_settled(const irx__run *run)
{
    const irx__tick_record *record = &run->call.job->record;
    if (run->options.retry && record->outcome == IRX_JOB_INTERRUPTED) {
        return record->tick - 1;
    }
    return irx__tick_last(record);
}

bool irx__order_defers(irx__ticks *ticks, irx__run *run)
{
    const irx__tick_facts *facts = &ticks->facts;
    /* If nobody accepts, this member needs time to be elected again. */
    const bool has_time = facts->now_ms + facts->patience_ms < run->call.deadline_ms;
    if (!facts->asks_once || run->due.window > 0 || !has_time || IRX__LEFT_OUT(TICK_DEFER)) {
        return false;
    }
    for (int64_t tick = last_settled(run);;) {
        tick = ticks->port.next_waiting(ticks->port.owner, run->call.job->name, tick);
        if (tick == IRX__NO_TICK || tick >= run->due.tick) {
            return false;
        }
        if (run->order.defers_until_ms == 0 || tick > run->order.defers_to) {
            run->order.defers_to = tick;
            run->order.defers_until_ms = facts->now_ms + facts->patience_ms;
        }
        /* A member that has not started its tick by then is probably frozen. */
        const bool is_due =
            tick == run->order.defers_to && facts->now_ms < run->order.defers_until_ms;
        if (is_due || IRX__LEFT_OUT(TICK_DEFER_LIMIT)) {
            ticks->port.hand_over(ticks->port.owner, run->call.job->name, tick);
            irx__ticks_wake_by(ticks, run->order.defers_until_ms);
            return true;
        }
    }
}
