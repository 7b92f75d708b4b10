/* Tells members that start later which ticks wait behind a run. From `next` alone, they could not tell
 * those from the ticks of a time when no member was running, which must not start. */
#include "ticks/rules/rules.h"

enum { VALID_LEAST_MS = 4000, RENEWALS = 4 /* within the time for which a note is valid */ };

static bool is_queued(const irx__run *run)
{
    return run->state == IRX__RUN_WAITING && run->grace.is_suspended &&
           irx__ticks_queue_up(&run->options) && irx__run_wants_tick(run) && run->due.schedule &&
           run->due.tick > irx__tick_last(&run->call.job->record);
}

irx__queued_note irx__queued_judge(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    irx__queued_note note = {0};
    const irx__run *oldest = facts->holds && job->page ? irx__first_run(job) : NULL;
    while (oldest && !is_queued(oldest)) {
        oldest = irx__next_run(oldest);
    }
    if (!oldest || IRX__LEFT_OUT(TICK_QUEUE_NOTED)) {
        return note;
    }
    /* A new member asks for the ticks within the grace period anyway. */
    const int64_t grace_ms = oldest->call.grace_ms;
    const int64_t early_ms = oldest->due.tick + grace_ms / 2 - facts->wall_ms;
    if (early_ms > 0) {
        irx__ticks_wake_by(ticks, facts->now_ms + (early_ms < INT32_MAX ? early_ms : INT32_MAX));
        return note;
    }
    /* The record cannot time the renewals, because a full page drops the note. */
    if (facts->now_ms >= job->notes_queue_at_ms && irx__page_is_writable(ticks, job->page)) {
        const int64_t valid_ms = grace_ms > VALID_LEAST_MS ? grace_ms : VALID_LEAST_MS;
        const int64_t step_ms = valid_ms / RENEWALS;
        job->notes_queue_at_ms = (facts->now_ms / step_ms + 1) * step_ms; /* jobs share a write */
        note = (irx__queued_note){oldest->due.tick, facts->wall_ms + valid_ms};
    }
    irx__ticks_await(ticks, job->notes_queue_at_ms);
    return note;
}
