/* A scheduler reads the ledger when it first learns of a leader, and then asks for the ticks that former
 * members left open. A tick that was due before that is already waiting here, and its record would cover
 * them. It therefore waits until the scheduler declares the job, which follows those requests. */
#include "ticks/internal.h"

enum { ASKS_WITHIN_MS = 2000 };

void irx__early_note(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    if (facts->is_stopping || facts->leads || facts->leader_term > 0) {
        ticks->has_seen_leader = !facts->is_stopping;
    } else if (!ticks->has_seen_leader && !facts->asks_once) {
        for (irx__call *call = job->calls.first; call; call = call->next) {
            call->is_early = call->once.schedule && call->kept_until_ms == 0;
        }
    }
}

void irx__early_admit(const irx__call *call)
{
    const bool declares =
        call->once.mode == IRX_ONCE_CATCH_UP || call->once.mode == IRX_ONCE_ANNOUNCE;
    for (irx__call *each = call->job->calls.first; declares && each; each = each->next) {
        each->is_early = false;
    }
}

static bool covers_open_tick(const irx__call *call)
{
    const irx__tick_record *record = &call->job->record;
    const bool is_unfinished = record->outcome == IRX_JOB_RUNNING ||
                               record->outcome == IRX_JOB_INTERRUPTED ||
                               (record->outcome == IRX_JOB_FAILED && record->attempts.again_ms > 0);
    const bool leaves_gap = record->next > 0 && record->next < call->once.tick;
    return (call->once.retry && is_unfinished && record->tick < call->once.tick) ||
           (call->overlap == IRX_OVERLAP_WAIT && leaves_gap);
}

bool irx__early_waits(irx__ticks *ticks, const irx__call *call)
{
    const irx__tick_facts *facts = &ticks->facts;
    irx__job *job = call->job;
    if (!call->is_early || !job->page || !covers_open_tick(call) || IRX__LEFT_OUT(TICK_EARLY)) {
        return false;
    }
    if (job->early_term != facts->token.term) {
        const int64_t half_ms = call->once.grace_ms / 2;
        const int64_t wait_ms = half_ms < ASKS_WITHIN_MS ? half_ms : ASKS_WITHIN_MS;
        job->early_term = facts->token.term;
        job->early_until_ms = facts->now_ms + wait_ms;
        for (irx__call *each = job->calls.first; each; each = each->next) {
            each->deadline_ms += each->is_early ? wait_ms : 0;
        }
    }
    if (facts->now_ms < job->early_until_ms) {
        irx__ticks_wake_by(ticks, job->early_until_ms);
    }
    return facts->now_ms < job->early_until_ms;
}
