/* Frames as bytes. Numbers are unsigned, most significant byte first, with their sizes in brackets.
 *
 *     kind (1), then
 *     REQUEST   id (8), term (8), epoch (4), timeout (4), flags (1), name length (2), key length (2),
 *               name, key, data
 *     REPLY     id (8), reply (1), data
 *     CANCEL    id (8)
 *     PROBE     ids (8 each)
 *     CLOSE     term (8), is complete (1), entries: session (16) and id (8)
 *     BATCH     frames of the other kinds, each after its length (2)
 *
 * This file decides what a frame is, never what it means. */
#include "calls/frame.h"

#include "base/utf8.h"

#include <string.h>

enum { NESTED = 1, FROM_DRAIN = 2 }; /* other flags are for later releases */

enum { BATCH = 128, LENGTH_SIZE = 2 };

static const size_t HEADER_SIZES[] = {
    [IRX__FRAME_REQUEST] = 30, [IRX__FRAME_REPLY] = 10, [IRX__FRAME_CANCEL] = 9,
    [IRX__FRAME_PROBE] = 1,    [IRX__FRAME_CLOSE] = 10,
};

static uint8_t *put(uint8_t *at, uint64_t number, size_t size)
{
    while (size-- > 0) {
        *at++ = (uint8_t)(number >> (8 * size));
    }
    return at;
}

static uint8_t *put_bytes(uint8_t *at, const void *bytes, size_t length)
{
    if (length > 0) {
        memcpy(at, bytes, length);
    }
    return at + length;
}

static uint64_t take(const uint8_t **at, size_t size)
{
    uint64_t number = 0;
    while (size-- > 0) {
        number = number << 8 | *(*at)++;
    }
    return number;
}

size_t irx__frame_size(const irx__call_frame *f)
{
    return HEADER_SIZES[f->kind] + f->name_length + f->key_length + f->length;
}

void irx__frame_encode(const irx__call_frame *f, void *bytes)
{
    uint8_t *at = put(bytes, f->kind, 1);
    switch (f->kind) {
    case IRX__FRAME_REQUEST:
        at = put(put(at, f->id, 8), f->term, 8);
        at = put(put(at, f->epoch, 4), f->timeout_ms, 4);
        at = put(at, (f->is_nested ? NESTED : 0) | (f->is_from_drain ? FROM_DRAIN : 0), 1);
        at = put(put(at, f->name_length, 2), f->key_length, 2);
        at = put_bytes(put_bytes(at, f->name, f->name_length), f->key, f->key_length);
        break;
    case IRX__FRAME_REPLY: at = put(put(at, f->id, 8), f->reply, 1); break;
    case IRX__FRAME_CANCEL: at = put(at, f->id, 8); break;
    case IRX__FRAME_PROBE: break;
    case IRX__FRAME_CLOSE: at = put(put(at, f->term, 8), f->is_complete, 1); break;
    }
    put_bytes(at, f->data, f->length);
}

/* The texts are at the start of the frame's data so far. */
static bool take_request(const uint8_t *at, irx__call_frame *f)
{
    f->id = take(&at, 8);
    f->term = take(&at, 8);
    f->epoch = (uint32_t)take(&at, 4);
    f->timeout_ms = (uint32_t)take(&at, 4);
    const uint64_t flags = take(&at, 1);
    f->is_nested = flags & NESTED;
    f->is_from_drain = flags & FROM_DRAIN;
    f->name_length = (size_t)take(&at, 2);
    f->key_length = (size_t)take(&at, 2);
    if (f->name_length + f->key_length > f->length) {
        return false;
    }
    f->name = f->data;
    f->key = f->name + f->name_length;
    f->data = f->key + f->key_length;
    f->length -= f->name_length + f->key_length;
    return f->id != 0 && f->name_length > 0 && irx__is_printable(f->name, f->name_length) &&
           !memchr(f->key, '\0', f->key_length);
}

bool irx__frame_decode(const void *bytes, size_t length, irx__call_frame *f)
{
    const uint8_t *at = bytes;
    const uint64_t kind = length > 0 ? take(&at, 1) : 0;
    if (kind < IRX__FRAME_REQUEST || kind > IRX__FRAME_CLOSE || length < HEADER_SIZES[kind]) {
        return false;
    }
    *f = (irx__call_frame){.kind = (irx__frame_kind)kind,
                           .data = (const uint8_t *)bytes + HEADER_SIZES[kind],
                           .length = length - HEADER_SIZES[kind]};
    switch (f->kind) {
    case IRX__FRAME_REQUEST: return take_request(at, f);
    case IRX__FRAME_REPLY:
        f->id = take(&at, 8);
        f->reply = *at < IRX__REPLY_FORGOTTEN ? (irx__reply)*at : IRX__REPLY_FORGOTTEN;
        return f->id != 0;
    case IRX__FRAME_CANCEL: f->id = take(&at, 8); return f->id != 0 && f->length == 0;
    case IRX__FRAME_PROBE: return f->length % IRX__FRAME_ID_SIZE == 0;
    case IRX__FRAME_CLOSE:
        f->term = take(&at, 8);
        f->is_complete = *at == 1;
        return *at <= 1 && f->length % IRX__FRAME_ENTRY_SIZE == 0;
    }
    return false;
}

size_t irx__frame_batch_size(size_t used, size_t length)
{
    return (used > 0 ? used : 1) + LENGTH_SIZE + length;
}

size_t irx__frame_batch_add(void *batch, size_t used, const void *bytes, size_t length)
{
    uint8_t *at = used > 0 ? (uint8_t *)batch + used : put(batch, BATCH, 1);
    put_bytes(put(at, length, LENGTH_SIZE), bytes, length);
    return irx__frame_batch_size(used, length);
}

bool irx__frame_next(const void *bytes, size_t length, size_t *offset, irx__call_frame *f)
{
    const uint8_t *start = bytes;
    if (*offset == 0 && (length == 0 || *start != BATCH)) {
        *offset = length;
        return irx__frame_decode(bytes, length, f);
    }
    *offset = *offset > 0 ? *offset : 1;
    while (length - *offset >= LENGTH_SIZE) {
        const uint8_t *at = start + *offset;
        const size_t size = (size_t)take(&at, LENGTH_SIZE);
        if (size > length - *offset - LENGTH_SIZE) {
            return false;
        }
        *offset += LENGTH_SIZE + size;
        if (irx__frame_decode(at, size, f)) {
            return true;
        }
    }
    return false;
}

void irx__frame_put_id(void *list, size_t index, uint64_t id)
{
    put((uint8_t *)list + index * IRX__FRAME_ID_SIZE, id, 8);
}

uint64_t irx__frame_id_at(const void *list, size_t index)
{
    const uint8_t *at = (const uint8_t *)list + index * IRX__FRAME_ID_SIZE;
    return take(&at, 8);
}

void irx__frame_put_entry(void *list, size_t index, irx__frame_entry entry)
{
    uint8_t *at = (uint8_t *)list + index * IRX__FRAME_ENTRY_SIZE;
    put(put(put(at, entry.session.hi, 8), entry.session.lo, 8), entry.id, 8);
}

irx__frame_entry irx__frame_entry_at(const void *list, size_t index)
{
    const uint8_t *at = (const uint8_t *)list + index * IRX__FRAME_ENTRY_SIZE;
    irx__frame_entry entry;
    entry.session.hi = take(&at, 8);
    entry.session.lo = take(&at, 8);
    entry.id = take(&at, 8);
    return entry;
}
