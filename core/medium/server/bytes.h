/* Bytes that wait to be sent, or to be understood: put behind, and taken off the front. */
#ifndef IRX_SERVER_BYTES_H
#define IRX_SERVER_BYTES_H

#include <stdbool.h>
#include <stddef.h>

/* All zero is an empty one. */
typedef struct irx__bytes {
    char *all;
    size_t begin; /* of those that wait */
    size_t end;
    size_t room;
} irx__bytes;

/* Puts them behind the others, and a zero that does not count; false without memory. */
bool irx__bytes_add(irx__bytes *bytes, const void *more, size_t length);
void irx__bytes_take(irx__bytes *bytes, size_t length);
/* Empties it, and gives back the memory of what was unusually large. */
void irx__bytes_clear(irx__bytes *bytes);
/* Empties it, and gives back all memory. */
void irx__bytes_free(irx__bytes *bytes);

static inline size_t irx__bytes_left(const irx__bytes *bytes)
{
    return bytes->end - bytes->begin;
}

#endif
