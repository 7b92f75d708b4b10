/* Keeps the ledger from going back with its store. A member that schedules jobs remembers each page. After
 * a break in the store's history it merges that copy into what the store shows, and writes any difference,
 * whether it leads or not. Without a break the store is always right, so no release's reset is undone. */
#include "base/digits.h"
#include "base/error.h"
#include "ticks/changes/changes.h"

#include <stdlib.h>
#include <string.h>

enum {
    STAGGER_MS = 200, /* standbys that claimed the pages together would fail each other's writes */
    SAME_LOSS_MS = 10000 /* the pages show one loss at different moments */
};

static void report_loss(irx__ticks *ticks)
{
    if (ticks->restores_at_ms == 0 && ticks->facts.now_ms >= ticks->quiet_until_ms) {
        irx_error error;
        irx__error_set(&error, IRX_ESTATE,
                       "the store has lost data of the job ledger, which is being restored from "
                       "this member's memory: check the store's persistence and replication");
        ticks->port.report(ticks->port.owner, &error);
        ticks->losses++;
        ticks->quiet_until_ms = ticks->facts.now_ms + SAME_LOSS_MS;
    }
}

static bool is_remembered(const irx__memory *memory, irx_version version)
{
    return memory->text && memory->version.term == version.term &&
           memory->version.index == version.index;
}

static void remember(irx__memory *memory, const irx__page_view *view)
{
    if (is_remembered(memory, view->version)) {
        return;
    }
    free(memory->text);
    memory->text = view->length > 0 ? malloc(view->length) : NULL;
    memory->length = view->length;
    memory->version = view->version;
    if (memory->text) {
        memcpy(memory->text, view->text, view->length);
    }
}

static bool has_doubts(const irx__ticks *ticks)
{
    bool has = false;
    for (size_t i = 0; i < ticks->page_count; i++) {
        has = has || ticks->pages[i].memory.is_doubted;
    }
    return has;
}

bool irx__memory_admits(irx__ticks *ticks, irx__page *page, const irx__page_view *view,
                        bool is_other)
{
    irx__memory *memory = &page->memory;
    /* A stopped member misses resumptions and resets, so its copy could only do harm. */
    const bool is_stopped =
        ticks->facts.is_stopping && !ticks->facts.holds && IRX__RULE(TICK_RESTORE_RUNNING);
    const bool has_records = ticks->schedules || ticks->polls.first;
    if (is_stopped || !has_records || IRX__LEFT_OUT(TICK_RESTORE)) {
        ticks->must_merge = ticks->must_merge || page->is_restored;
        free(memory->text);
        *memory = (irx__memory){0};
    } else if (memory->text && (view->breaks != memory->breaks ||
                                (is_other && IRX__LEFT_OUT(TICK_RESTORE_BREAK)))) {
        memory->is_doubted = true;
    } else if (!memory->is_doubted && (view->is_read || memory->text)) {
        if (memory->text && view->repairs != memory->repairs) {
            report_loss(ticks);
        }
        if (page->is_loaded && page->reset_ms > memory->reset_ms && IRX__RULE(TICK_RESTORE_SEEN)) {
            memory->reset_ms = page->reset_ms;
        }
        remember(memory, view);
    }
    memory->breaks = view->breaks;
    memory->repairs = view->repairs;
    ticks->must_merge = ticks->must_merge || (is_other && has_doubts(ticks));
    return !ticks->must_merge;
}

/* Ends the doubts if the store lacks nothing. A page that still shows the remembered version has yet to
 * show what followed its break. */
static bool try_to_settle(irx__ticks *ticks)
{
    for (size_t i = 0; i < ticks->page_count; i++) {
        if (ticks->pages[i].is_restored) {
            return false;
        }
    }
    for (size_t i = 0; i < ticks->page_count; i++) {
        irx__memory *memory = &ticks->pages[i].memory;
        if (!memory->is_doubted) {
            continue;
        }
        const irx__page_view view = ticks->port.look(ticks->port.owner, i);
        const irx_version loaded = ticks->pages[i].version;
        if (view.breaks == memory->breaks && view.version.term == loaded.term &&
            view.version.index == loaded.index && !is_remembered(memory, loaded)) {
            memory->is_doubted = false;
            remember(memory, &view);
        }
    }
    ticks->restores_at_ms = 0;
    return true;
}

void irx__memory_written(irx__ticks *ticks, irx__page *page)
{
    page->is_restored = false;
    if (!ticks->must_merge) {
        try_to_settle(ticks);
    }
}

/* A leader without a memory may have put a job on another page, so all pages are loaded together. */
static void merge(irx__ticks *ticks)
{
    bool ok = true;
    for (size_t i = 0; i < ticks->page_count; i++) {
        const irx__page_view view = ticks->port.look(ticks->port.owner, i);
        ok = irx__page_load(ticks, &ticks->pages[i], view.text, view.length) && ok;
        ticks->pages[i].is_restored = false;
    }
    for (size_t i = 0; i < ticks->page_count; i++) {
        ok = ok && irx__merge_page(ticks, &ticks->pages[i]);
    }
    for (size_t i = 0; i < ticks->page_count; i++) {
        ticks->pages[i].is_loaded = ok;
        irx__jobs_wake(ticks, &ticks->pages[i].jobs);
    }
    irx__jobs_wake(ticks, &ticks->unplaced);
    if (ticks->pages[ticks->page_count - 1].has_more && ticks->page_count < IRX__PAGES_MAX) {
        ticks->page_count++;
    }
    ticks->must_merge = !ok;
    if (ok && !try_to_settle(ticks) && ticks->restores_at_ms == 0) {
        const char *label = ticks->facts.label;
        report_loss(ticks);
        ticks->restores_at_ms =
            ticks->facts.now_ms +
            (int64_t)(irx__fnv1a(IRX__FNV1A, label, strlen(label)) % STAGGER_MS);
    }
}

bool irx__memory_advance(irx__ticks *ticks)
{
    bool can_merge = ticks->must_merge;
    for (size_t i = 0; can_merge && i < ticks->page_count; i++) {
        can_merge = !ticks->pages[i].is_writing;
    }
    if (can_merge) {
        merge(ticks);
    }
    if (ticks->restores_at_ms == 0) {
        return false;
    }
    for (size_t i = 0; i < ticks->page_count; i++) {
        irx__page *page = &ticks->pages[i];
        if (page->is_restored && irx__page_is_writable(ticks, page)) {
            irx__page_stage(page);
        }
    }
    return !irx__ticks_await(ticks, ticks->restores_at_ms) && !ticks->facts.is_stopping &&
           IRX__RULE(TICK_RESTORE_STANDBY);
}
