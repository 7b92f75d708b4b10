/* Finds the page for a job's record, and marks pages for writing. A new job goes on the first page with room, so
 * that two simultaneous leaders choose the same one, and one of their writes fails. Only a reset
 * that frees room on an earlier page at that moment can make them differ. */
#include "base/error.h"
#include "ticks/changes/changes.h"

void irx__page_stage(irx__page *page)
{
    page->is_dirty = true;
}

/* The page's `reset` tells the members that remember the record, of any release, not to restore it. */
void irx__reset_stage(const irx__ticks *ticks, irx__job *job)
{
    irx__page *page = job->page;
    job->is_reset = true;
    page->reset_ms =
        ticks->facts.wall_ms > page->reset_ms ? ticks->facts.wall_ms : page->reset_ms + 1;
    irx__page_stage(page);
}

/* False: the ledger stays full. Otherwise there is room once a write is confirmed. */
static bool make_room(irx__ticks *ticks)
{
    if (ticks->room.is_judged) {
        return ticks->room.is_coming;
    }
    const irx__room_verdict verdict = irx__room_judge(ticks);
    ticks->room.is_judged = true;
    ticks->room.is_coming = verdict.is_coming;
    for (size_t i = 0; i < verdict.count; i++) {
        if (irx__page_is_writable(ticks, verdict.drops[i]->page)) {
            irx__report_dropped(ticks, verdict.drops[i]);
            irx__reset_stage(ticks, verdict.drops[i]);
        }
    }
    return verdict.is_coming;
}

/* The first page with room. Null: not yet, or with *is_full never. */
static irx__page *page_for(irx__ticks *ticks, size_t bytes, bool *is_full)
{
    *is_full = ticks->placed >= IRX_JOBS_MAX;
    for (size_t i = 0; i < ticks->page_count && !*is_full; i++) {
        irx__page *page = &ticks->pages[i];
        if (page->reserved + bytes <= ticks->page_bytes) {
            return page;
        }
    }
    *is_full = *is_full || ticks->page_count == IRX__PAGES_MAX;
    irx__page *last = &ticks->pages[ticks->page_count - 1];
    if (!*is_full && irx__page_is_writable(ticks, last)) {
        last->has_more = true;
        irx__page_stage(last);
    }
    return NULL;
}

irx__change irx__record_stage(irx__ticks *ticks, irx__job *job, const char *schedule,
                              int64_t since_ms, irx_error *error)
{
    bool is_full = false;
    irx__page *page =
        job->page ? job->page : page_for(ticks, irx__record_bytes(job->name, schedule), &is_full);
    if (is_full && !make_room(ticks)) {
        irx__error_set(error, IRX_EFULL,
                       "no room for another job: an election records up to %d jobs, and fewer with "
                       "very long names; reset unused jobs, or use another election",
                       IRX_JOBS_MAX);
        return IRX__CHANGE_FAILED;
    }
    if (!page || !irx__page_is_writable(ticks, page)) {
        return IRX__CHANGE_DEFERRED;
    }
    if (!job->page) {
        job->record.at_ms = since_ms;
        irx__job_place(ticks, job, page);
    }
    irx__page_stage(page);
    return IRX__CHANGE_STAGED;
}
