/* Which member should own each partition: a pure function of the member table. */
#ifndef IRX_PARTITIONS_ASSIGN_H
#define IRX_PARTITIONS_ASSIGN_H

#include "partitions/set.h"

#define IRX__NOBODY UINT32_MAX

typedef struct irx__claimant {
    uint32_t weight;        /* 0: it gets nothing, and its claims do not count */
    const irx__set *claims; /* what the last assignment that it made gave it */
    const irx__set *leads;
    size_t quota; /* these two are results */
    size_t held;
} irx__claimant;

/* `members` are in the order of joining. Fills `owners` with an index into them for each of `count`
 * partitions, or with IRX__NOBODY if no member has weight. */
void irx__assign(irx__claimant *members, size_t member_count, uint32_t *owners, size_t count);

#endif
