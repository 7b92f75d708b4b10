/* Encodes the version of an inherited value in the version that its new leader writes. A store
 * only compares versions, so it keeps and saves a stamp like any other.
 *
 * The stamp of term T is {T - 1, index}. From the top, the 53 bits of the index are: a flag, which no
 * count of publishes reaches; six bits for the width of the original index; and the distance of the
 * original term from T - 1, followed by the original index. A width of 63 stands for no value. */
#include "medium/majority/heritage.h"

enum { PAYLOAD_BITS = 46, NO_VALUE = 63 };
#define FLAG (UINT64_C(1) << 52)

static uint64_t low_bits(uint64_t number, uint64_t count)
{
    return number & ((UINT64_C(1) << count) - 1);
}

uint64_t irx__version_ballot(irx_version stored)
{
    return stored.term + ((stored.index & FLAG) != 0 ? 1 : 0);
}

irx_version irx__version_origin(irx_version stored)
{
    if ((stored.index & FLAG) == 0) {
        return stored;
    }
    uint64_t width = low_bits(stored.index >> PAYLOAD_BITS, 6);
    uint64_t payload = low_bits(stored.index, PAYLOAD_BITS);
    if (width > PAYLOAD_BITS || payload >> width >= stored.term) {
        return (irx_version){0, 0};
    }
    return (irx_version){stored.term - (payload >> width), low_bits(payload, width)};
}

/* A version that does not fit gives way to {term, 0}, which applications see as a new one. */
irx_version irx__version_stamp(irx_version of, uint64_t term)
{
    irx_version origin = irx__version_origin(of);
    if (origin.term == 0) {
        return (irx_version){term - 1, FLAG | (uint64_t)NO_VALUE << PAYLOAD_BITS};
    }
    uint64_t distance = term - 1 - origin.term, width = 0;
    while (origin.index >> width != 0) {
        width++;
    }
    if (width > PAYLOAD_BITS || distance >> (PAYLOAD_BITS - width) != 0) {
        return (irx_version){term, 0};
    }
    return (irx_version){term - 1, FLAG | width << PAYLOAD_BITS | distance << width | origin.index};
}
