/* Records what other members need to know: who has which jobs, which ticks are queued, and that the leader is
 * draining. No call waits for these changes. */
#include "ticks/changes/changes.h"

void irx__apply_mark(irx__ticks *ticks, irx__job *job)
{
    if (irx__mark_is_due(ticks, job)) {
        job->record.by = (int64_t)ticks->facts.token.term;
        job->record.is_blocked = false;
        irx__page_stage(job->page);
    }
}

void irx__apply_queued_note(irx__ticks *ticks, irx__job *job)
{
    const irx__queued_note note = irx__queued_judge(ticks, job);
    if (note.until_ms > 0) {
        job->record.queued = note.tick;
        job->record.queued_until_ms = note.until_ms;
        irx__page_stage(job->page);
    }
}

/* The page's next write takes this along, at the latest that of the leader's declaration. */
static void note_crashes(const irx__ticks *ticks, const irx__page *page)
{
    for (irx__job *job = page->jobs.first; job; job = job->next) {
        if (irx__job_was_left_by_crash(ticks, job)) {
            job->record.crashed = irx__last_owner(&job->record);
        }
    }
}

void irx__apply_declaration(irx__ticks *ticks, irx__page *page)
{
    const irx__declaration_verdict verdict = irx__declaration_judge(ticks, page);
    if (verdict != IRX__DECLARATION_NONE) {
        note_crashes(ticks, page);
    }
    if (verdict == IRX__DECLARATION_INCOMPLETE) {
        page->declared_term = 0;
    } else if (verdict == IRX__DECLARATION_COMPLETE) {
        page->declared_term = ticks->facts.token.term;
        irx__page_stage(page);
    }
}

bool irx__apply_standby_marks(irx__ticks *ticks)
{
    if (!irx__standby_marks_begin(ticks)) {
        return false;
    }
    bool needs_pages = false;
    ticks->has_standby_marks = false;
    for (irx__page *page = ticks->pages; page < ticks->pages + ticks->page_count; page++) {
        for (irx__job *job = page->jobs.first; job; job = job->next) {
            const irx__standby_verdict verdict = irx__standby_mark_judge(ticks, job);
            if (verdict.changes_mark) {
                job->record.crashed = verdict.crashed;
                irx__page_stage(page);
            }
            needs_pages = needs_pages || verdict.needs_page;
            ticks->has_standby_marks = ticks->has_standby_marks || job->has_standby_mark;
        }
        /* Releasing the page erases the evidence of its last owner's crash. */
        if (page->is_dirty && !ticks->facts.is_stopping) {
            note_crashes(ticks, page);
        }
    }
    return needs_pages;
}

bool irx__apply_drain_note(irx__ticks *ticks)
{
    const irx__drain_verdict verdict = irx__drain_judge(ticks);
    if (verdict.note.term > 0) {
        ticks->pages[0].drain = verdict.note;
        irx__page_stage(&ticks->pages[0]);
    }
    return verdict.needs_page;
}
