/* Merges a remembered page into the stored ledger. Either may have what the other lacks, because a leader
 * without a memory can write after a loss. A ledger that has lost nothing must stay unchanged. */
#include "ledger/ledger.h"
#include "ticks/changes/changes.h"

static int64_t progress(irx_job_outcome outcome)
{
    return outcome <= IRX_JOB_RUNNING ? 0 : outcome == IRX_JOB_INTERRUPTED ? 1 : 2;
}

/* Above 0 if the remembered record has the later run, and below 0 if the stored one has. */
static int64_t compare_runs(const irx__tick_record *known, const irx__tick_record *stored,
                            int64_t wall_ms)
{
    if (known->is_brief || stored->is_brief) {
        return known->next - stored->next;
    }
    if (irx__tick_is_ahead(&(irx__occurrence){.tick = stored->tick}, known, wall_ms)) {
        return -1;
    }
    if (known->tick != stored->tick) {
        return known->tick - stored->tick;
    }
    if (known->attempt != stored->attempt) {
        return (int64_t)known->attempt - stored->attempt;
    }
    return progress(known->outcome) - progress(stored->outcome);
}

static bool is_later_pause(const irx__pause *a, const irx__pause *b)
{
    return a->from_ms != b->from_ms ? a->from_ms > b->from_ms : a->is_resumed && !b->is_resumed;
}

/* Takes what the record with the earlier run knows better. False: there is nothing that matters. */
static bool complete(irx__tick_record *record, irx__tick_record *other, int64_t wall_ms)
{
    const int64_t success = irx__last_success(other);
    const bool takes_success = success > irx__last_success(record) && success < record->tick;
    const bool takes_pause =
        is_later_pause(&other->pause, &record->pause) && IRX__RULE(TICK_RESTORE_PAUSE);
    const bool takes_skip = !record->is_brief && other->skipped > irx__tick_last(record) &&
                            other->skipped <= wall_ms + IRX__AHEAD_MS;
    record->success = takes_success ? success : record->success;
    record->pause = takes_pause ? other->pause : record->pause;
    if (takes_skip) {
        record->skipped = other->skipped;
        record->next = record->next > 0 && other->next > record->next ? other->next : record->next;
    }
    record->skips = other->skips > record->skips ? other->skips : record->skips;
    record->manual = other->manual.at_ms > record->manual.at_ms ? other->manual : record->manual;
    if (!record->failure) {
        record->failure = other->failure;
        other->failure = NULL;
    }
    return takes_success || takes_pause || takes_skip;
}

/* Its former page, or else the first with room. */
static irx__page *page_for(irx__ticks *ticks, irx__page *former, const irx__job *known)
{
    for (size_t i = 0; i <= ticks->page_count; i++) {
        irx__page *page = i == 0 ? former : &ticks->pages[i - 1];
        if (!page->is_foreign && page->reserved + known->reserved <= ticks->page_bytes) {
            return page;
        }
    }
    return NULL;
}

static bool merge_job(irx__ticks *ticks, irx__page *former, irx__job *known)
{
    irx__job *job = irx__job_get(ticks, known->name);
    if (!job) {
        return false;
    }
    irx__job_wake(ticks, job);
    irx__page *page = job->page ? job->page : page_for(ticks, former, known);
    if (!page) {
        return true;
    }
    const int64_t wall_ms = ticks->facts.wall_ms;
    const int64_t order = job->page ? compare_runs(&known->record, &job->record, wall_ms) : 1;
    if (order > 0 ||
        (order == 0 && irx__version_is_newer(former->memory.version, former->version))) {
        const irx__tick_record stored = job->record;
        job->record = known->record;
        known->record = stored;
        irx__job_place(ticks, job, page);
        page->is_restored = true;
    }
    page->is_restored = complete(&job->record, &known->record, wall_ms) || page->is_restored;
    return true;
}

/* A stored record from before the lost reset was reset if the copy lacks it, or has begun anew. */
static bool repeat_resets(irx__ticks *ticks, irx__page *page, irx__ticks *copy)
{
    page->reset_ms = copy->pages[0].reset_ms;
    for (irx__job *job = page->jobs.first, *next; job; job = next) {
        next = job->next;
        const irx__job *known = irx__job_get(copy, job->name);
        if (!known) {
            return false;
        }
        const irx__tick_record *stored = &job->record;
        const bool lacks_pause = known->record.pause.from_ms < stored->pause.from_ms;
        if (stored->at_ms <= page->reset_ms && stored->pause.from_ms <= page->reset_ms &&
            (!known->page || known->record.tick < stored->tick || lacks_pause)) {
            irx__job_wake(ticks, job);
            irx__job_place(ticks, job, NULL);
            page->is_restored = true;
        }
    }
    return true;
}

bool irx__merge_page(irx__ticks *ticks, irx__page *page)
{
    if (!page->memory.text || page->is_foreign) {
        return true;
    }
    irx__ticks *copy = irx__ticks_new(&ticks->port, ticks->page_bytes);
    if (!copy) {
        return false;
    }
    irx__page *known = &copy->pages[0];
    bool ok = irx__page_load(copy, known, page->memory.text, page->memory.length);
    if (ok && known->reset_ms > page->reset_ms && IRX__RULE(TICK_RESTORE_REMOVES)) {
        ok = repeat_resets(ticks, page, copy);
    }
    /* The page does not say which job an unseen reset was for. */
    if (page->reset_ms <= known->reset_ms || page->reset_ms <= page->memory.reset_ms ||
        IRX__LEFT_OUT(TICK_RESTORE_RESET)) {
        for (irx__job *job = known->jobs.first; ok && job; job = job->next) {
            ok = merge_job(ticks, page, job);
        }
    }
    if (known->has_more && !page->has_more) {
        page->has_more = page->is_restored = true;
    }
    irx__ticks_free(copy, NULL);
    return ok;
}
