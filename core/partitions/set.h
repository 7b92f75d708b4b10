/* A set of partitions, by index. */
#ifndef IRX_PARTITIONS_SET_H
#define IRX_PARTITIONS_SET_H

#include "interrex_types.h"

#include <string.h>

typedef struct irx__set {
    uint8_t bytes[IRX_PARTITIONS_MAX / 8];
} irx__set;

static inline bool irx__set_has(const irx__set *set, size_t index)
{
    return set->bytes[index / 8] >> index % 8 & 1;
}

static inline void irx__set_put(irx__set *set, size_t index, bool is_in)
{
    const unsigned bit = 1U << index % 8, byte = set->bytes[index / 8];
    set->bytes[index / 8] = (uint8_t)(is_in ? byte | bit : byte & ~bit);
}

/* The first index from `from` on that is in the set; `count` if none below that is. */
static inline size_t irx__set_next(const irx__set *set, size_t from, size_t count)
{
    while (from < count && !irx__set_has(set, from)) {
        from += set->bytes[from / 8] == 0 ? 8 - from % 8 : 1;
    }
    return from < count ? from : count;
}

static inline void irx__set_add(irx__set *set, const irx__set *more)
{
    for (size_t i = 0; i < sizeof set->bytes; i++) {
        set->bytes[i] |= more->bytes[i];
    }
}

static inline size_t irx__set_size(const irx__set *set, size_t count)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        size += irx__set_has(set, i);
    }
    return size;
}

static inline bool irx__set_equals(const irx__set *one, const irx__set *other)
{
    return memcmp(one, other, sizeof *one) == 0;
}

#endif
