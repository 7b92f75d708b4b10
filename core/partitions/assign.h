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
    const irx__set *declines; /* partitions whose work fails there; null: none */
    bool is_busy;             /* it keeps its claims, and gets more only if all are busy */
    bool waits;               /* for a member to leave: until then nothing is moved for balance */
    uint64_t join;
} irx__claimant;

/* `members` are in the order of joining. Fills `owners` with an index into them for each of `count`
 * partitions, or with IRX__NOBODY if no member has weight. */
void irx__assign(irx__claimant *members, size_t member_count, uint32_t *owners, size_t count);

/* Who is to do the work of a partition that was assigned to `owner`: another member if that one has
 * declined it. It still counts towards the owner's quota, or a broken member would be given every
 * partition in turn. */
uint32_t irx__worker(const irx__claimant *members, size_t member_count, uint32_t owner,
                     size_t partition);

#endif
