/* Set arithmetic on lists of voters. */
#include "medium/majority/voters.h"

bool irx__voters_have(const irx__voters *voters, uint64_t name)
{
    for (size_t i = 0; i < voters->count; i++) {
        if (voters->names[i] == name) {
            return true;
        }
    }
    return false;
}

size_t irx__voters_shared(const irx__voters *a, const irx__voters *b)
{
    size_t count = 0;
    for (size_t i = 0; i < a->count; i++) {
        count += irx__voters_have(b, a->names[i]) ? 1 : 0;
    }
    return count;
}

bool irx__voters_equal(const irx__voters *a, const irx__voters *b)
{
    return a->count == b->count && irx__voters_shared(a, b) == a->count;
}

/* How many of the shared voters a majority includes at least. */
static size_t count_needed(const irx__voters *voters, size_t shared)
{
    size_t majority = voters->count / 2 + 1, others = voters->count - shared;
    return majority > others ? majority - others : 0;
}

bool irx__voters_overlap(const irx__voters *a, const irx__voters *b)
{
    size_t shared = irx__voters_shared(a, b);
    return count_needed(a, shared) + count_needed(b, shared) > shared;
}

/* The index of the least name that `others` lacks; voters->count: it has all. */
static size_t find_lacking(const irx__voters *voters, const irx__voters *others)
{
    size_t found = voters->count;
    for (size_t i = 0; i < voters->count; i++) {
        if (!irx__voters_have(others, voters->names[i]) &&
            (found == voters->count || voters->names[i] < voters->names[found])) {
            found = i;
        }
    }
    return found;
}

/* Additions come first, so that no list on the way survives fewer failures than need be. */
irx__voters irx__voters_step(const irx__voters *from, const irx__voters *to)
{
    irx__voters next = *from;
    size_t comes = find_lacking(to, from), goes = find_lacking(from, to);
    if (comes < to->count && next.count < IRX_MAJORITY_SERVERS_MAX) {
        next.names[next.count++] = to->names[comes];
    } else if (goes < from->count) {
        next.names[goes] = next.names[--next.count];
    }
    return next;
}
