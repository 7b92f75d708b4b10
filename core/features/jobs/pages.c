/* Runs the elections that hold the job ledger's pages. It decides nothing about ticks. */
#include "features/jobs/pages.h"

#include "base/digits.h"
#include "base/error.h"
#include "features/features.h"
#include "os/clock.h"
#include "runtime/drive.h"
#include "runtime/saved.h"
#include "runtime/state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Whoever takes a page from this member gets this long to write it. Two members that both took it back
 * at once would never write at all. */
#define YIELD_NS INT64_C(100000000)

/* A lock of the kernel can't be taken from a live holder, and voters keep to their own waits. */
static bool can_overtake(const irx_election *page)
{
    return !irx__view_of(page)->class->kernel && !irx__view_of(page)->class->has_voters;
}

/* A name that leaves no room for the suffix is cut, and told from its likes by a hash. */
static void name_page(const char *owner, size_t index, char name[IRX_NAME_MAX + 1])
{
    char suffix[48] = ".cron";
    if (index > 0) {
        snprintf(suffix, sizeof suffix, ".cron.%zu", index);
    }
    size_t kept = strlen(owner);
    if (kept + strlen(suffix) > IRX_NAME_MAX) {
        snprintf(suffix, sizeof suffix, ".%016" PRIx64 ".cron.%zu",
                 irx__fnv1a(IRX__FNV1A, owner, kept), index);
        for (kept = IRX_NAME_MAX - sizeof suffix; (owner[kept] & 0xc0) == 0x80; kept--) {
            continue;
        }
    }
    for (size_t i = 0; i < kept; i++) {
        name[i] = owner[i];
    }
    memcpy(name + kept, suffix, strlen(suffix) + 1);
}

static void wake_owner(void *argument)
{
    irx_election *owner = argument;
    irx__election_wake(owner);
}

static bool open_page(irx_election *owner, irx__pages *pages)
{
    const irx__election_view *v = irx__view_of(owner);
    char name[IRX_NAME_MAX + 1];
    name_page(v->settings.name, pages->count, name);
    const irx__lease lease = {v->options.timeout_ns, v->is_steady};
    irx_election *page =
        irx__election_beside(owner, name, pages->count + 1, lease, &pages->trouble);
    if (!page) {
        return false;
    }
    irx__child_on_ready(page, wake_owner, owner);
    pages->elections[pages->count++] = page;
    if (irx__saved_restore_page(page, &pages->trouble) != 0) {
        pages->opens_at_ns = irx__clock_boot_ns() + YIELD_NS; /* retiring causes a turn */
        irx__election_retire(pages->elections[--pages->count]);
        return false;
    }
    return true;
}

/* The page's row names the session that it acts for, as a JSON string. */
static size_t print_meta(irx_id session, char meta[35])
{
    irx_id_print(session, meta + 1);
    meta[0] = meta[33] = '"';
    return 34;
}

/* No answer would end them: an idle page asks nothing, and a watched one does not claim. */
static void forget_obstacles(irx_election *page, irx__page_role role)
{
    if (role == IRX__PAGE_IDLE || irx__view_of(page)->obstacles.is_of_write) {
        irx__child_forget_obstacles(page);
    }
}

static void steer(const irx_election *owner, irx__pages *pages, size_t index, irx__page_role role)
{
    irx_election *page = pages->elections[index];
    const bool reports = role == IRX__PAGE_WATCH && index == 0 && pages->report;
    char session[35];
    const char *meta = reports ? pages->report : session;
    const size_t length =
        reports ? strlen(meta) : print_meta(irx__view_of(owner)->session, session);
    const bool has_row = role == IRX__PAGE_OWN || reports;
    const irx__election_view *v = irx__view_of(page);
    const bool is_stale =
        has_row ? v->options.hidden || memcmp(v->meta, meta, length) != 0 : !v->options.hidden;
    if (!irx__election_is_at_rest(page)) {
        if (pages->roles[index] != role || is_stale) {
            irx_election_stop(page);
        }
        return;
    }
    if (pages->roles[index] != role) {
        forget_obstacles(page, role);
    }
    pages->roles[index] = role;
    if (role == IRX__PAGE_IDLE) {
        return;
    }
    irx__child_recast(page, (irx__child_role){.is_candidate = role == IRX__PAGE_OWN,
                                              .overtakes = can_overtake(page),
                                              .is_shown = reports,
                                              .meta = meta,
                                              .meta_length = length});
    irx_election_start(page);
}

bool irx__pages_steer(irx_election *owner, irx__pages *pages, size_t count, irx__page_role role)
{
    const bool yields = role == IRX__PAGE_OWN && irx__clock_boot_ns() < pages->yields_until_ns;
    bool is_open = true;
    while (is_open && pages->count < count && role != IRX__PAGE_IDLE) {
        is_open = irx__clock_boot_ns() >= pages->opens_at_ns && open_page(owner, pages);
    }
    for (size_t i = 0; i < pages->count; i++) {
        steer(owner, pages, i, yields ? IRX__PAGE_IDLE : role);
    }
    return is_open && !yields;
}

void irx__pages_read_rarely(irx__pages *pages, bool is_rare)
{
    for (size_t i = 0; i < pages->count; i++) {
        irx__child_read_rarely(pages->elections[i], is_rare);
        if (pages->are_read_rarely && !is_rare && irx__view_of(pages->elections[i])->started) {
            irx__state_look_again(pages->elections[i]);
        }
    }
    pages->are_read_rarely = is_rare;
}

bool irx__pages_act_as(const irx__pages *pages, irx__page_role role)
{
    for (size_t i = 0; i < pages->count; i++) {
        if (pages->roles[i] == role && !irx__election_is_at_rest(pages->elections[i])) {
            return true;
        }
    }
    return false;
}

bool irx__pages_precede_release(const irx__pages *pages)
{
    for (size_t i = 0; i < pages->count; i++) {
        irx_election *page = pages->elections[i];
        const bool is_sent = irx__view_of(page)->class->has_queue &&
                             !irx__view_of(page)->wanted_told && !irx__holds(page, NULL);
        if (pages->roles[i] == IRX__PAGE_OWN && !irx__election_is_at_rest(page) && !is_sent) {
            return true;
        }
    }
    return false;
}

bool irx__pages_are_read(const irx__pages *pages)
{
    for (size_t i = 0; i < pages->count; i++) {
        if (!irx__view_of(pages->elections[i])->started) {
            return false;
        }
    }
    return true;
}

void irx__pages_ask(const irx__pages *pages)
{
    for (size_t i = 0; i < pages->count; i++) {
        irx_election *page = pages->elections[i];
        if (pages->roles[i] == IRX__PAGE_OWN && irx__view_of(page)->started &&
            !can_overtake(page)) {
            irx_election_ask_to_yield(page, irx__view_of(page)->session, NULL);
        }
    }
}

/* ---- reading and writing --------------------------------------------------------------------- */

irx__page_view irx__pages_look(const irx__pages *pages, size_t index)
{
    if (index >= pages->count) {
        return (irx__page_view){0};
    }
    irx_election *page = pages->elections[index];
    const irx__election_view *v = irx__view_of(page);
    irx__page_view view = {.is_read = v->started,
                           .is_unreleased = v->successions.is_unreleased,
                           .is_later = v->obstacles.is_later_format,
                           .breaks = v->lineage.breaks,
                           .repairs = v->lineage.repairs};
    irx_token token;
    /* A value that could not be copied yet would be overwritten unseen. */
    if (irx_election_leads(page, 0, &token) && !irx__election_has_newer_value(page)) {
        view.term = token.term;
    }
    if (v->value) {
        view.version = v->value->version;
        view.text = v->value->data;
        view.length = v->value->length;
    }
    return view;
}

const irx_error *irx__pages_refusal(const irx__pages *pages)
{
    for (size_t i = 0; i < pages->count; i++) {
        if (irx__view_of(pages->elections[i])->obstacles.refusal.code) {
            return &irx__view_of(pages->elections[i])->obstacles.refusal;
        }
    }
    return NULL;
}

void irx__pages_write(irx__pages *pages, irx__ticks *ticks, size_t index, const char *text,
                      size_t length)
{
    uint64_t ticket;
    const int code = irx_election_publish(pages->elections[index], text, length, &ticket);
    if (code != 0) {
        irx__error_set(&pages->trouble, code, "the job ledger was not written: %s",
                       irx_error_text(code));
        irx__ticks_written(ticks, index, IRX__WRITE_REFUSED, (irx_version){0, 0});
    }
}

static irx__write_outcome outcome_of(int code)
{
    switch (code) {
    case 0: return IRX__WRITE_CONFIRMED;
    case IRX_EUNAVAILABLE:
    case IRX_EFULL:
    case IRX_EAUTH: return IRX__WRITE_REFUSED;
    default: return IRX__WRITE_UNKNOWN;
    }
}

/* ---- events ---------------------------------------------------------------------------------- */

static void take(irx_election *owner, irx__pages *pages, irx__ticks *ticks, size_t index,
                 const irx_event *event)
{
    switch (event->kind) {
    case IRX_SETTLED:
        irx__ticks_written(ticks, index, outcome_of(event->error.code), event->version);
        pages->trouble = event->error;
        break;
    case IRX_DEFEATED:
        if (can_overtake(pages->elections[index])) {
            irx_election_stop(pages->elections[index]); /* it overtakes once per start */
        }
        if (event->reason == IRX_REASON_SUPERSEDED && irx__holds(owner, NULL)) {
            pages->yields_until_ns = irx__clock_boot_ns() + YIELD_NS;
        }
        break;
    case IRX_ERROR: pages->trouble = event->error; break;
    case IRX_VALUE: pages->trouble.code = 0; break;
    case IRX_CONNECTED: /* a page that has not changed meanwhile gives no value */
        if (event->connected) {
            pages->trouble.code = 0;
        }
        break;
    case IRX_LOGIN: irx__drive_tell(owner, event); break;
    case IRX_PACKET: irx__packets_carry_part(pages->elections[index], event); break;
    case IRX_PERSIST: irx__saved_put(owner, index + 1, event->data, event->length); break;
    default: break; /* the owner hears of the same store itself */
    }
}

static void note_writer(const irx_election *owner, irx__pages *pages)
{
    const irx__rows rows = irx__election_rows(pages->elections[0]);
    char meta[35];
    const size_t length = print_meta(irx__view_of(owner)->leader.session, meta);
    for (size_t i = 0; i < rows.member_count; i++) {
        const irx_member *row = &rows.members[i];
        if (row->meta_length == length && memcmp(rows.metas + row->meta_at, meta, length) == 0) {
            pages->writer = irx__view_of(owner)->leader.session;
        }
    }
}

void irx__pages_listen(irx_election *owner, irx__pages *pages, irx__ticks *ticks)
{
    for (size_t i = 0; i < pages->count; i++) {
        irx_event *event;
        while (irx_election_next_event(pages->elections[i], &event, 0) == 0) {
            take(owner, pages, ticks, i, event);
            irx_event_free(event);
        }
    }
    if (pages->count > 0) {
        note_writer(owner, pages);
    }
}
