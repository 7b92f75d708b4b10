/* Joins the saved states of an election and its pages. Without pages the state is the voter's own, as
 * its backend writes it. With them it is a bundle: the mark below, one byte for the last page's index, then each part behind its length in
 * four bytes, big-endian. Every part carries its own checksum. */
#include "runtime/saved.h"

#include "base/error.h"
#include "runtime/drive.h"
#include "runtime/election.h"

#include <stdlib.h>
#include <string.h>

static const char mark[] = "interrex bundle 1\n";
enum { MARK_BYTES = sizeof mark - 1, LENGTH_BYTES = 4, PARTS_MAX = UINT8_MAX + 2 };

typedef struct part {
    void *state;
    size_t length;
    bool is_new;    /* not handed to the application yet */
    bool is_saving; /* handed to it, and not answered */
} part;

struct irx__saved {
    part parts[PARTS_MAX];
    size_t count;
    bool is_saving;
};

static bool keep(irx__saved *saved, size_t index, const void *state, size_t length)
{
    void *copy = malloc(length + 1);
    if (!copy) {
        return false;
    }
    part *kept = &saved->parts[index];
    free(kept->state);
    kept->state = length > 0 ? memcpy(copy, state, length) : copy;
    kept->length = length;
    saved->count = index < saved->count ? saved->count : index + 1;
    return true;
}

static void free_saved(irx__saved *saved)
{
    for (size_t i = 0; saved && i < saved->count; i++) {
        free(saved->parts[i].state);
    }
    free(saved);
}

void irx__saved_free(irx_election *e)
{
    free_saved(e->saved);
    e->saved = NULL;
}

/* ---- restoring ------------------------------------------------------------------------------- */

static int split(irx__saved *saved, const unsigned char *state, size_t length)
{
    if (length < MARK_BYTES || memcmp(state, mark, MARK_BYTES) != 0) {
        return keep(saved, 0, state, length) ? 0 : IRX_ENOMEM;
    }
    size_t at = MARK_BYTES;
    const size_t count = at < length ? state[at++] + 2u : PARTS_MAX + 1;
    for (size_t index = 0; index < count; index++) {
        if (count > PARTS_MAX || length - at < LENGTH_BYTES) {
            return IRX_EFOREIGN;
        }
        size_t bytes = 0;
        for (int i = 0; i < LENGTH_BYTES; i++) {
            bytes = bytes << 8 | state[at++];
        }
        if (bytes > length - at) {
            return IRX_EFOREIGN;
        }
        if (!keep(saved, index, state + at, bytes)) {
            return IRX_ENOMEM;
        }
        at += bytes;
    }
    return at == length ? 0 : IRX_EFOREIGN;
}

int irx__saved_restore(irx_election *e, const void *state, size_t length, irx_error *error)
{
    irx__saved *saved = calloc(1, sizeof *saved);
    int code = saved ? split(saved, state, length) : IRX_ENOMEM;
    if (code != 0) {
        irx__error_set(error, code, "the restored state %s",
                       code == IRX_ENOMEM ? "does not fit in memory" : "is damaged");
    } else {
        code =
            e->class->restore(e->hub->medium, saved->parts[0].state, saved->parts[0].length, error);
    }
    if (code != 0) {
        free_saved(saved);
        return code;
    }
    atomic_store(&e->is_restored, true);
    irx__saved_free(e);
    e->saved = saved;
    return 0;
}

int irx__saved_restore_page(irx_election *page, irx_error *error)
{
    const irx__saved *saved = page->owner->saved;
    if (!saved) {
        return 0;
    }
    const part *kept = &saved->parts[page->part];
    irx__hub_begin(page->hub);
    const int code = page->class->restore(page->hub->medium, kept->state, kept->length, error);
    irx__hub_end(page->hub);
    return code;
}

/* ---- saving ---------------------------------------------------------------------------------- */

static irx__event_slot *bundle(const irx__saved *saved)
{
    if (saved->count == 1) {
        return irx__event_new(IRX_PERSIST, saved->parts[0].state, saved->parts[0].length);
    }
    size_t length = MARK_BYTES + 1;
    for (size_t i = 0; i < saved->count; i++) {
        length += LENGTH_BYTES + saved->parts[i].length;
    }
    irx__event_slot *slot = irx__event_new(IRX_PERSIST, NULL, length);
    if (!slot) {
        return NULL;
    }
    unsigned char *at = (unsigned char *)memcpy(slot + 1, mark, MARK_BYTES) + MARK_BYTES;
    *at++ = (unsigned char)(saved->count - 2);
    for (size_t i = 0; i < saved->count; i++) {
        const part *each = &saved->parts[i];
        for (int shift = 8 * (LENGTH_BYTES - 1); shift >= 0; shift -= 8) {
            *at++ = (unsigned char)(each->length >> shift);
        }
        if (each->length > 0) {
            at = (unsigned char *)memcpy(at, each->state, each->length) + each->length;
        }
    }
    return slot;
}

/* Without memory the parts stay new, and go with the next one. */
static void hand_over(irx_election *e)
{
    irx__saved *saved = e->saved;
    bool has_news = false;
    for (size_t i = 0; i < saved->count; i++) {
        has_news = has_news || saved->parts[i].is_new;
    }
    irx__event_slot *slot = has_news && !saved->is_saving ? bundle(saved) : NULL;
    if (!slot) {
        return;
    }
    for (size_t i = 0; i < saved->count; i++) {
        saved->parts[i].is_saving = saved->parts[i].is_new;
        saved->parts[i].is_new = false;
    }
    saved->is_saving = true;
    irx__drive_hand(e, slot);
}

bool irx__saved_put(irx_election *e, size_t index, const void *state, size_t length)
{
    if (!e->saved || !keep(e->saved, index, state, length)) {
        return false;
    }
    e->saved->parts[index].is_new = true;
    hand_over(e);
    return true;
}

void irx__saved_answer(irx_election *e, const irx_error *failure)
{
    irx__saved *saved = e->saved;
    if (!saved || !saved->is_saving) {
        return;
    }
    for (size_t i = 0; i < saved->count; i++) {
        const irx_election *saver = i == 0 ? e : irx__election_part(e, i);
        if (saved->parts[i].is_saving && saver) {
            saved->parts[i].is_saving = false;
            irx__hub_begin(saver->hub);
            saver->class->persisted(saver->hub->medium, failure);
            irx__hub_end(saver->hub);
        }
    }
    saved->is_saving = false;
    hand_over(e);
}
