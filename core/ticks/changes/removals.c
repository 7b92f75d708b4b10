/* Records that a job was removed, that a leader has run without it, and that it is given up or back. */
#include "ticks/changes/changes.h"

#include <stdlib.h>

enum { OPEN_AFTER_MS = 1000 }; /* a tick that has only just become due is not worth a warning */

static void report_open_tick(irx__ticks *ticks, irx__job *job, int64_t removed_ms)
{
    const irx__tick_record *record = &job->record;
    const bool awaits_attempt =
        record->outcome == IRX_JOB_FAILED && irx__attempts_are_open(IRX_ATTEMPTS_MAX, record);
    if (awaits_attempt || irx__overdue_ms(record, removed_ms) >= OPEN_AFTER_MS) {
        irx__report_tick(
            ticks, job, awaits_attempt ? record->tick : record->next, IRX_EMISSED,
            "was still open when the leader removed the job. It and any later ones run "
            "only if an instance has the job again in time");
    }
}

static void unmark(irx__ticks *ticks, irx__job *job, bool keeps_place)
{
    irx__tick_record *record = &job->record;
    if (!keeps_place) {
        free(record->schedule);
        record->schedule = NULL;
        record->next = 0;
        record->removal = (irx__removal){0};
    } else if (record->by != 0 && job->removed_ms > 0) {
        const int64_t at_ms = irx__wall_time(&ticks->facts, job->removed_ms);
        report_open_tick(ticks, job, at_ms);
        record->removal =
            (irx__removal){record->schedule ? at_ms : 0, irx__removal_grace_ms(job), 0};
    }
    record->by = 0;
    record->is_brief = record->is_blocked = false;
    irx__page_stage(job->page);
}

/* Without a leader's mark the job is not overdue, and a standby that still has it may take over. */
irx__change irx__apply_removal(irx__ticks *ticks, irx__job *job, bool keeps_place)
{
    if (!job->page) {
        return irx__pages_are_known(ticks, true) ? IRX__CHANGE_UNNEEDED : IRX__CHANGE_DEFERRED;
    }
    if (!irx__page_is_writable(ticks, job->page)) {
        return IRX__CHANGE_DEFERRED;
    }
    unmark(ticks, job, keeps_place);
    return IRX__CHANGE_STAGED;
}

static void miss_earlier_ticks(irx__ticks *ticks, irx__job *job)
{
    irx__tick_record *record = &job->record;
    const int64_t count = record->misses.count;
    if (record->next > 0 && IRX__RULE(TICK_REMOVAL_MISSED)) {
        irx__gaps_record_until(record, record->removal.at_ms, IRX__GAP_NOT_ASKED);
    }
    if (record->misses.count > count) {
        irx__report_removed(ticks, job);
    }
}

static void give_up(irx__ticks *ticks, irx__job *job)
{
    irx__tick_record *record = &job->record;
    miss_earlier_ticks(ticks, job);
    if (record->outcome != IRX_JOB_DONE && record->outcome != IRX_JOB_NONE &&
        IRX__RULE(TICK_REMOVAL_ATTEMPTS)) {
        record->attempts.is_last = true;
        record->attempts.again_ms = 0;
    }
    unmark(ticks, job, false);
}

void irx__apply_absence(irx__ticks *ticks, irx__job *job)
{
    if (irx__removal_is_unrecorded(ticks, job)) {
        unmark(ticks, job, true);
    }
    const irx__removal_verdict verdict = irx__removal_judge(ticks, job);
    /* One write is enough, because after any later tick the job is given up or makes one up. */
    if (verdict.passes_ticks && job->record.removal.passed_ms == 0) {
        irx__page_stage(job->page);
    }
    if (verdict.passes_ticks) {
        job->record.removal.passed_ms = ticks->facts.wall_ms;
    }
    if (verdict.gives_up) {
        give_up(ticks, job);
    }
}

/* If a later tick starts, those before it count as missed, as after a downtime. That raises no problem. */
void irx__apply_return(irx__ticks *ticks, irx__job *job, const irx__occurrence *due, bool gives_up)
{
    irx__tick_record *record = &job->record;
    const bool is_same = irx__tick_same_schedule(due, record);
    const int64_t next = is_same && gives_up ? irx__removal_resumes_at(ticks, job, due) : 0;
    if (next > 0) {
        miss_earlier_ticks(ticks, job);
        record->next = next;
    }
    if (!is_same || record->next > record->removal.passed_ms) {
        record->removal = (irx__removal){0};
    }
}
