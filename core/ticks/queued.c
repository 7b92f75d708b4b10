/* Tells members that start later which ticks wait behind a run. From `next` alone, they could not tell
 * those from the ticks of a time when no member was running, which must not start. */
#include "ticks/internal.h"

enum { VALID_LEAST_MS = 4000, RENEWALS = 4 /* within the time for which a note is valid */ };

static bool is_queued(const irx__call *call)
{
    return call->state == IRX__CALL_WAITING && call->is_watching &&
           call->overlap == IRX_OVERLAP_WAIT && call->once.mode <= IRX_ONCE_CATCH_UP &&
           call->once.schedule && call->once.tick > irx__tick_last(&call->job->record);
}

void irx__queued_note(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    const irx__call *oldest = facts->holds && job->page ? job->calls.first : NULL;
    while (oldest && !is_queued(oldest)) {
        oldest = oldest->next;
    }
    if (!oldest || IRX__LEFT_OUT(TICK_QUEUE_NOTED)) {
        return;
    }
    /* A new member asks for the ticks within the grace period anyway. */
    const int64_t grace_ms = oldest->once.grace_ms;
    const int64_t early_ms = oldest->once.tick + grace_ms / 2 - facts->wall_ms;
    if (early_ms > 0) {
        irx__ticks_wake_by(ticks, facts->now_ms + (early_ms < INT32_MAX ? early_ms : INT32_MAX));
        return;
    }
    /* The record cannot time the renewals, because a full page drops the note. */
    if (facts->now_ms >= job->notes_queue_at_ms && irx__page_is_writable(ticks, job->page)) {
        const int64_t valid_ms = grace_ms > VALID_LEAST_MS ? grace_ms : VALID_LEAST_MS;
        const int64_t step_ms = valid_ms / RENEWALS;
        job->notes_queue_at_ms = (facts->now_ms / step_ms + 1) * step_ms; /* jobs share a write */
        job->record.queued = oldest->once.tick;
        job->record.queued_until_ms = facts->wall_ms + valid_ms;
        job->page->is_dirty = true;
    }
    if (facts->now_ms < job->notes_queue_at_ms) {
        irx__ticks_wake_by(ticks, job->notes_queue_at_ms);
    }
}

void irx__queued_note_start(const irx__call *call)
{
    irx__job *job = call->job;
    if (!call->next && call->once.tick != job->record.tick) {
        job->record.queued = job->record.queued_until_ms = job->notes_queue_at_ms = 0;
    }
}

int64_t irx__queued_tick(const irx__tick_record *record, int64_t wall_ms)
{
    const int64_t tick = record->queued > record->next ? record->queued : record->next;
    const bool has_expired = wall_ms >= record->queued_until_ms && IRX__RULE(TICK_QUEUE_EXPIRES);
    return record->queued > 0 && record->next > 0 && !has_expired ? tick : 0;
}
