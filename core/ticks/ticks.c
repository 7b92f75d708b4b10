/* One step of the job ledger: take in the pages as the store shows them, advance the jobs that
 * something happened to, and write the pages that changed. */
#include "ticks/calls/calls.h"

#include <stdlib.h>

enum { PAUSE_LEAST_MS = 10, PAUSE_DOUBLINGS = 6 };

static void wake_page(irx__ticks *ticks, const irx__page *page)
{
    irx__jobs_wake(ticks, &page->jobs);
    irx__jobs_wake(ticks, &ticks->unplaced);
}

/* ---- writes ---------------------------------------------------------------------------------- */

static void end_write(irx__ticks *ticks, size_t index)
{
    irx__page *page = &ticks->pages[index];
    const irx__write_outcome outcome = page->outcome;
    page->is_writing = page->is_answered = false;
    irx__jobs_written(ticks, &page->jobs,
                      outcome == IRX__WRITE_CONFIRMED || IRX__LEFT_OUT(TICK_CONFIRMED));
    wake_page(ticks, page);
    if (outcome == IRX__WRITE_CONFIRMED) {
        const int64_t ms = ticks->facts.now_ms - page->write_began_ms;
        page->usual_write_ms = ms < page->last_write_ms ? ms : page->last_write_ms;
        page->last_write_ms = ms;
        page->refusals = page->losses = 0;
        irx__memory_written(ticks, page);
        return;
    }
    page->is_loaded = false;
    page->paused_until_ms = ticks->facts.now_ms + ((int64_t)PAUSE_LEAST_MS << page->refusals);
    page->refusals += page->refusals < PAUSE_DOUBLINGS;
    /* It could land after a later write and undo it. A new term keeps it out, or shows it. */
    if (outcome == IRX__WRITE_UNKNOWN && IRX__RULE(TICK_NEW_TERM)) {
        page->spoiled_term = page->term;
        ticks->port.release(ticks->port.owner, index);
    }
}

void irx__ticks_written(irx__ticks *ticks, size_t index, irx__write_outcome outcome,
                        irx_version version)
{
    irx__page *page = &ticks->pages[index];
    page->is_answered = page->is_writing;
    page->outcome = outcome;
    page->version = version;
}

static void write_page(irx__ticks *ticks, size_t index)
{
    irx__page *page = &ticks->pages[index];
    size_t length;
    char *text = irx__page_print(ticks, page, &length);
    page->is_dirty = false;
    page->is_writing = true;
    page->write_began_ms = ticks->facts.now_ms;
    if (text) {
        ticks->port.write(ticks->port.owner, index, text, length);
    } else {
        irx__ticks_written(ticks, index, IRX__WRITE_REFUSED, page->version);
    }
    free(text);
}

/* ---- pages ----------------------------------------------------------------------------------- */

static void look_at(irx__ticks *ticks, size_t index)
{
    irx__page *page = &ticks->pages[index];
    if (page->is_answered) {
        end_write(ticks, index);
    }
    if (page->is_writing) {
        return;
    }
    const irx__page_view view = ticks->port.look(ticks->port.owner, index);
    const uint64_t term = view.term == page->spoiled_term ? 0 : view.term;
    const bool is_other = !page->is_loaded || view.version.term != page->version.term ||
                          view.version.index != page->version.index;
    /* The leader would take a borrowed page back before a long pause ends. */
    const bool is_borrowed = !ticks->facts.holds && term > 0 && term != page->term;
    const bool resumes =
        page->paused_until_ms > 0 && (ticks->facts.now_ms >= page->paused_until_ms || is_borrowed);
    const bool may_load = irx__memory_admits(ticks, page, &view, is_other);
    if (is_other) {
        page->is_loaded = may_load && irx__page_load(ticks, page, view.text, view.length);
        page->version = view.version;
    }
    if (is_other || resumes || term != page->term || view.is_read != page->is_read ||
        view.is_later != page->is_later) {
        wake_page(ticks, page);
    }
    if (page->term > 0 && term != page->term) {
        irx__contention_note_loss(ticks, page);
    }
    page->paused_until_ms = resumes ? 0 : page->paused_until_ms;
    page->term = term;
    page->is_read = view.is_read;
    page->is_later = view.is_later;
    page->is_unreleased = view.is_unreleased;
    page->was_read =
        view.is_read || (page->was_read && !ticks->facts.is_idle && !ticks->facts.is_stopping);
    /* Only a stored link counts: nobody else would find a page behind a tentative one. */
    if (page->has_more && index + 1 == ticks->page_count && index + 1 < IRX__PAGES_MAX) {
        ticks->page_count++;
        ticks->grown_ms = ticks->facts.now_ms;
    }
}

/* ---- the step -------------------------------------------------------------------------------- */

static bool is_alike(const irx__tick_facts *a, const irx__tick_facts *b)
{
    return a->leads == b->leads && a->holds == b->holds && a->token.term == b->token.term &&
           a->leader_term == b->leader_term && a->is_stopping == b->is_stopping &&
           a->is_closing == b->is_closing && a->may_take_over == b->may_take_over &&
           a->leader_declares == b->leader_declares && a->leader_lives == b->leader_lives &&
           a->holds_runs == b->holds_runs && a->leader_is_unheard == b->leader_is_unheard &&
           !a->refusal == !b->refusal &&
           (a->lease_wait_ends_ms > 0) == (b->lease_wait_ends_ms > 0) &&
           (a->lock_wait_ends_ms > 0) == (b->lock_wait_ends_ms > 0);
}

irx__tick_needs irx__ticks_advance(irx__ticks *ticks, const irx__tick_facts *facts)
{
    bool wakes_all = !is_alike(facts, &ticks->facts) || facts->now_ms >= ticks->deadline_ms;
    const bool is_elected = facts->leads && facts->token.term != ticks->facts.token.term;
    ticks->facts = *facts;
    ticks->reads_leader = ticks->reads_rows = ticks->room.is_judged = false;
    for (size_t i = 0; i < ticks->page_count; i++) {
        look_at(ticks, i);
        if (is_elected && IRX__RULE(TICK_NO_OLD_BACKOFF)) { /* the store has just taken a claim */
            ticks->pages[i].paused_until_ms = 0;
            ticks->pages[i].refusals = 0;
        }
        if (i == 0) {
            wakes_all = wakes_all || ticks->sees_drain != irx__drain_is_on(ticks);
            ticks->sees_drain = irx__drain_is_on(ticks);
        }
        if (wakes_all) {
            irx__jobs_wake(ticks, &ticks->pages[i].jobs);
        }
    }
    if (wakes_all) {
        irx__jobs_wake(ticks, &ticks->unplaced);
        ticks->deadline_ms = INT64_MAX;
    }
    irx__plans_note_time(ticks, is_elected);
    const bool restores = irx__memory_advance(ticks);
    for (irx__job *job; (job = irx__job_take_woken(ticks));) {
        irx__job_advance(ticks, job);
        irx__job_tidy(ticks, job);
    }
    const int64_t polls_wake_ms = irx__apply_polls(ticks);
    for (size_t i = 0; i < ticks->page_count; i++) {
        irx__apply_declaration(ticks, &ticks->pages[i]);
    }
    const bool marks = irx__apply_standby_marks(ticks);
    const bool notes_drain = irx__apply_drain_note(ticks);
    irx__tick_needs needs = {
        .pages = ticks->page_count,
        .is_busy = ticks->busy > 0 || notes_drain,
        .reads_leader = ticks->reads_leader,
        .reads_rows = ticks->reads_rows,
        .claims_pages = irx__contention_claims(ticks, ticks->claims > 0 || restores || marks),
        .delays_stop = ticks->has_standby_marks,
        .has_abandoned = facts->leads && ticks->abandoned_term == facts->token.term,
        .has_lost_lock = facts->holds && ticks->lost_lock_term == facts->token.term,
    };
    irx__takeover_survey(ticks, &needs.findings);
    needs.wake_ms = polls_wake_ms < ticks->deadline_ms ? polls_wake_ms : ticks->deadline_ms;
    for (size_t i = 0; i < ticks->page_count; i++) {
        const irx__page *page = &ticks->pages[i];
        if (page->is_dirty) {
            write_page(ticks, i);
        }
        const int64_t at_ms = page->is_answered ? facts->now_ms : page->paused_until_ms;
        if ((page->is_answered || at_ms > facts->now_ms) && at_ms < needs.wake_ms) {
            needs.wake_ms = at_ms;
        }
        needs.is_busy = needs.is_busy || page->is_writing;
    }
    return needs;
}
