/* Times a member's notes, and stores them in its list of work.
 * Each word has three bytes and IRX__WORK_NOTE_MARK. A note is its kind, six bytes of
 * time, its name and a zero, padded to whole words. This file reads no clock and does no I/O. */
#include "features/work/row_notes.h"

#include "base/digits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WORD_BYTES = 3, HEAD_BYTES = 7 };

struct irx__waiting_note {
    irx__waiting_note *next;
    irx__row_note note;
};

/* ---- timing ---------------------------------------------------------------------------------- */

static void set_name(irx__row_note *note, const char *name)
{
    size_t length = strnlen(name, IRX__NOTE_NAME_MAX);
    while (length > 0 && ((unsigned char)name[length] & 0xc0) == 0x80) {
        length--;
    }
    memcpy(note->name, name, length);
    note->name[length] = '\0';
}

const irx__row_note *irx__row_notes_find(const irx__row_notes *notes, uint8_t kind,
                                         const char *name)
{
    irx__row_note wanted;
    set_name(&wanted, name);
    for (const irx__row_note *note = notes->items; note < notes->items + notes->count; note++) {
        if (note->kind == kind && strcmp(note->name, wanted.name) == 0) {
            return note;
        }
    }
    return NULL;
}

void irx__row_notes_add(irx__row_notes *notes, uint8_t kind, const char *name, int64_t since_ms)
{
    if (notes->count < IRX__NOTES_MAX && !irx__row_notes_find(notes, kind, name)) {
        irx__row_note *note = &notes->items[notes->count++];
        *note = (irx__row_note){.kind = kind, .since_ms = since_ms};
        set_name(note, name);
    }
}

const char *irx__row_note_queue(const irx__row_note *note)
{
    static const char prefix[] = IRX__WORK_QUEUE_NAME " ";
    const bool is_failing =
        note->kind == IRX__NOTE_FAILING || note->kind == IRX__NOTE_GROUP_FAILING;
    return is_failing && strncmp(note->name, prefix, sizeof prefix - 1) == 0
               ? note->name + sizeof prefix - 1
               : NULL;
}

static irx__row_note fresh_note(uint8_t kind, const char *name, const irx__note_facts *facts)
{
    irx__row_note note = {.kind = kind, .since_ms = facts->wall_ms, .began_ms = facts->now_ms};
    set_name(&note, name);
    return note;
}

static void count_cause(irx__row_note *note, bool begins, const irx__note_facts *facts)
{
    if (begins) {
        note->has_recurred |= note->causes == 0 && note->ended_ms > 0;
        note->causes++;
        note->term = facts->term;
    } else if (note->causes > 0) {
        note->causes--;
        note->ended_ms = facts->now_ms;
    }
}

void irx__row_notes_set(irx__row_notes *notes, uint8_t kind, const char *name, bool begins,
                        const irx__note_facts *facts)
{
    const irx__row_note fresh = fresh_note(kind, name, facts);
    irx__row_note *note = notes->items, *end = note + notes->count;
    while (note < end && (note->kind != kind || strcmp(note->name, fresh.name) != 0)) {
        note++;
    }
    if (note == end) {
        if (!begins || notes->count == IRX__NOTES_MAX) {
            return;
        }
        notes->items[notes->count++] = fresh;
    }
    count_cause(note, begins, facts);
}

static void remove_waiting(irx__waiting_note **link)
{
    irx__waiting_note *removed = *link;
    *link = removed->next;
    free(removed);
}

bool irx__row_notes_keep(irx__row_notes *notes, irx__waiting_note **waiting, uint8_t kind,
                         const char *name, bool begins, const irx__note_facts *facts)
{
    const irx__row_note fresh = fresh_note(kind, name, facts);
    irx__waiting_note **link = waiting;
    while (*link && ((*link)->note.kind != kind || strcmp((*link)->note.name, fresh.name) != 0)) {
        link = &(*link)->next;
    }
    if (!*link) {
        if (!begins || notes->count < IRX__NOTES_MAX || irx__row_notes_find(notes, kind, name)) {
            irx__row_notes_set(notes, kind, name, begins, facts);
            return true;
        }
        *link = calloc(1, sizeof **link);
        if (!*link) {
            return false;
        }
        (*link)->note = fresh;
    }
    count_cause(&(*link)->note, begins, facts);
    if ((*link)->note.causes == 0) {
        remove_waiting(link);
    }
    return true;
}

bool irx__row_notes_admit(irx__row_notes *notes, irx__waiting_note **waiting)
{
    const size_t count = notes->count;
    while (*waiting && notes->count < IRX__NOTES_MAX) {
        notes->items[notes->count++] = (*waiting)->note;
        remove_waiting(waiting);
    }
    return notes->count > count;
}

void irx__waiting_notes_free(irx__waiting_note *waiting)
{
    while (waiting) {
        remove_waiting(&waiting);
    }
}

static bool is_conflict(const irx__row_note *note)
{
    return note->kind == IRX__NOTE_LACKING || note->kind == IRX__NOTE_CONFLICT;
}

static int64_t end_of(const irx__row_note *note, uint64_t term)
{
    if (note->causes > 0) {
        return INT64_MAX;
    }
    /* Restarted work may fail again, but a queue has recovered once an add has succeeded. */
    if (note->kind == IRX__NOTE_FAILING && !irx__row_note_queue(note)) {
        const bool has_moved = term == 0 || term != note->term;
        return note->ended_ms + (has_moved ? IRX__MOVED_NOTED_MS : IRX__RECOVERED_NOTED_MS);
    }
    if (is_conflict(note) && term == 0) {
        return note->ended_ms + IRX__CONFLICT_KEPT_MS;
    }
    return note->kind == IRX__NOTE_LOSS ? note->ended_ms + IRX__LOSS_NOTED_MS : 0;
}

static int64_t start_of(const irx__row_note *note)
{
    if (!is_conflict(note)) {
        return 0;
    }
    /* One that has ended is shown only if it keeps coming back, as while others take turns. */
    const bool is_over = note->causes == 0 && !note->has_recurred;
    return is_over ? INT64_MAX : note->began_ms + IRX__CONFLICT_NOTED_AFTER_MS;
}

int64_t irx__row_notes_advance(irx__row_notes *notes, const irx__note_facts *facts,
                               irx__row_notes *due)
{
    int64_t wake_ms = INT64_MAX;
    const size_t count = notes->count;
    notes->count = due->count = 0;
    for (size_t i = 0; i < count; i++) {
        const irx__row_note note = notes->items[i];
        int64_t change_ms = end_of(&note, facts->term);
        if (facts->now_ms >= change_ms) {
            continue;
        }
        notes->items[notes->count++] = note;
        if (facts->now_ms >= start_of(&note)) {
            due->items[due->count++] = note;
        } else if (start_of(&note) < change_ms) {
            change_ms = start_of(&note);
        }
        wake_ms = change_ms < wake_ms ? change_ms : wake_ms;
    }
    return wake_ms;
}

int64_t irx__stall_advance(irx__stall *stall, bool is_stalled, const irx__note_facts *facts,
                           irx__row_notes *due)
{
    if (!is_stalled) {
        *stall = (irx__stall){0};
        return INT64_MAX;
    }
    if (stall->since_ms == 0) {
        stall->since_ms = facts->wall_ms;
        stall->write_ms = facts->now_ms + IRX__STALL_NOTED_AFTER_MS;
    }
    if (facts->now_ms >= stall->write_ms) {
        stall->until_ms = facts->wall_ms + IRX__STALL_NOTED_MS;
        stall->write_ms = facts->now_ms + IRX__STALL_RENEWED_MS;
    }
    if (stall->until_ms > 0) {
        char until[IRX__NOTE_NAME_MAX];
        snprintf(until, sizeof until, "%" PRId64, stall->until_ms / 1000);
        irx__row_notes_add(due, IRX__NOTE_STALLED, until, stall->since_ms);
    }
    return stall->write_ms;
}

bool irx__stall_has_expired(const irx__row_note *note, int64_t wall_ms)
{
    uint64_t until;
    return !irx__read_number((irx__span){note->name, strlen(note->name)}, INT64_MAX, &until) ||
           (int64_t)until <= wall_ms / 1000;
}

/* ---- the stored form ------------------------------------------------------------------------- */

static size_t words_for(const char *name)
{
    return (HEAD_BYTES + strlen(name) + WORD_BYTES) / WORD_BYTES;
}

void irx__row_notes_append(const irx__row_notes *notes, irx__work_list *list, size_t room)
{
    for (const irx__row_note *note = notes->items; note < notes->items + notes->count; note++) {
        const size_t words = words_for(note->name);
        if (list->count + words > room) {
            continue;
        }
        uint8_t bytes[HEAD_BYTES + IRX__NOTE_NAME_MAX + WORD_BYTES] = {note->kind};
        for (int i = 1; i < HEAD_BYTES; i++) {
            bytes[i] = (uint8_t)(note->since_ms >> 8 * (HEAD_BYTES - 1 - i));
        }
        memcpy(bytes + HEAD_BYTES, note->name, strlen(note->name) + 1);
        for (const uint8_t *at = bytes; at < bytes + words * WORD_BYTES; at += WORD_BYTES) {
            list->digests[list->count++] = (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 |
                                           (uint32_t)at[2] << 8 | IRX__WORK_NOTE_MARK;
        }
    }
}

void irx__row_notes_read(irx__row_notes *notes, const irx__work_list *list)
{
    uint8_t bytes[IRX__WORK_LISTED_MAX * WORD_BYTES + 1] = {0};
    size_t length = 0;
    for (size_t i = 0; list->count <= IRX__WORK_LISTED_MAX && i < list->count; i++) {
        for (int shift = 24; shift > 0 && irx__work_is_note(list->digests[i]); shift -= 8) {
            bytes[length++] = (uint8_t)(list->digests[i] >> shift);
        }
    }
    notes->count = 0;
    for (size_t at = 0; at + HEAD_BYTES < length && notes->count < IRX__NOTES_MAX;) {
        const char *name = (const char *)bytes + at + HEAD_BYTES;
        irx__row_note *note = &notes->items[notes->count++];
        *note = (irx__row_note){.kind = bytes[at]};
        for (size_t i = 1; i < HEAD_BYTES; i++) {
            note->since_ms = note->since_ms << 8 | bytes[at + i];
        }
        set_name(note, name);
        at += words_for(name) * WORD_BYTES;
    }
}
