/* Bytes that wait to be sent, or to be understood. Decides how much memory they have; how many there
 * may be is for its users to say, who must never keep a pointer into them while more are added. */
#include "medium/server/bytes.h"

#include <stdlib.h>
#include <string.h>

enum { ROOM_MIN = 4 << 10, ROOM_KEPT = 64 << 10 };

bool irx__bytes_add(irx__bytes *bytes, const void *more, size_t length)
{
    size_t left = irx__bytes_left(bytes);
    /* Moves no more than was taken since the last time, however little that is at once. */
    if (bytes->end + length >= bytes->room && bytes->begin >= left) {
        if (left > 0) {
            memmove(bytes->all, bytes->all + bytes->begin, left);
        }
        bytes->begin = 0;
        bytes->end = left;
    }
    if (bytes->end + length >= bytes->room) {
        size_t room = bytes->room > 0 ? bytes->room : ROOM_MIN;
        while (room <= bytes->end + length) {
            room *= 2;
        }
        char *all = realloc(bytes->all, room);
        if (!all) {
            return false;
        }
        bytes->all = all;
        bytes->room = room;
    }
    if (length > 0) {
        memcpy(bytes->all + bytes->end, more, length);
    }
    bytes->end += length;
    bytes->all[bytes->end] = '\0';
    return true;
}

void irx__bytes_take(irx__bytes *bytes, size_t length)
{
    bytes->begin += length;
    if (bytes->begin == bytes->end) {
        bytes->begin = bytes->end = 0;
    }
}

void irx__bytes_clear(irx__bytes *bytes)
{
    if (bytes->room > ROOM_KEPT) {
        irx__bytes_free(bytes);
    }
    bytes->begin = bytes->end = 0;
}

void irx__bytes_free(irx__bytes *bytes)
{
    free(bytes->all);
    *bytes = (irx__bytes){0};
}
