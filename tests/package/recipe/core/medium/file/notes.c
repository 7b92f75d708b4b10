/* Decides which notes of the ring are meant for this process: messages to its presence or to an
 * election where it has a seat, and changes that another seat made. It must never take a note for
 * more than a reason to look. */
#include "medium/file/internal.h"

#include <stdlib.h>
#include <string.h>

static void take_note(irx_medium *medium, const irx__file_note *note, const void *bytes)
{
    const bool present = medium->turn.channels[IRX_CHANNEL_PRESENCE].up;
    if (!irx_id_none(note->to)) {
        if (present && irx_id_equal(note->to, medium->store.process)) {
            irx__messages_put(&medium->turn.inbox, NULL, bytes, note->length);
        }
        return;
    }
    for (irx_seat *seat = medium->seats.first; seat; seat = seat->next) {
        irx__file_seat *mine = seat->data;
        if (memcmp(&mine->key, &note->election, sizeof mine->key) != 0) {
            continue;
        }
        if (note->length == 0) {
            mine->hinted = mine->hinted || !irx_id_equal(mine->id, note->from);
        } else if (present) {
            irx__messages_put(&medium->turn.inbox, seat, bytes, note->length);
        }
    }
}

void irx__file_gather(irx_medium *medium)
{
    unsigned char *notes;
    size_t length, at = 0;
    irx__file_note note;
    if (medium->store.fd < 0) {
        return;
    }
    if (irx__file_listen(&medium->store, &notes, &length) != 0) {
        for (irx_seat *seat = medium->seats.first; seat; seat = seat->next) {
            ((irx__file_seat *)seat->data)->hinted = true;
        }
    }
    while (length - at >= sizeof note) {
        memcpy(&note, notes + at, sizeof note);
        at += sizeof note;
        if (note.length > length - at) {
            break;
        }
        take_note(medium, &note, notes + at);
        at += note.length;
    }
    free(notes);
}

void irx__file_tell_hints(irx_medium *medium, const bool *closed)
{
    const irx_sink *sink = &medium->turn.config.sink;
    while (!*closed) {
        irx_seat *seat = medium->seats.first;
        while (seat && !((irx__file_seat *)seat->data)->hinted) {
            seat = seat->next;
        }
        if (!seat) {
            return;
        }
        ((irx__file_seat *)seat->data)->hinted = false;
        if (medium->turn.channels[IRX_CHANNEL_COMMAND].up) {
            sink->hint(sink->owner, seat);
        }
    }
}
