/* Each member keeps its claims up to its quota, and what is left fills the others' quotas.
 *
 * Members adopt the result one by one, and those that come later see the claims of the earlier ones.
 * Every step here is therefore chosen so that adopting the result does not change it. */
#include "partitions/assign.h"

#include "engine/rules.h"

/* Of two that claim a partition, it stays with the one that leads it, or else with the earlier one. */
static void honour_claims(irx__claimant *members, size_t member_count, uint32_t *owners,
                          size_t count)
{
    for (uint32_t m = 0; m < member_count && IRX__RULE(SHARE_STICKS); m++) {
        irx__claimant *member = &members[m];
        for (size_t p = irx__set_next(member->claims, 0, count); p < count && member->weight > 0;
             p = irx__set_next(member->claims, p + 1, count)) {
            irx__claimant *rival = owners[p] == IRX__NOBODY ? NULL : &members[owners[p]];
            if (rival && (irx__set_has(rival->leads, p) || !irx__set_has(member->leads, p))) {
                continue;
            }
            if (rival) {
                rival->held--;
            }
            owners[p] = m;
            member->held++;
        }
    }
}

/* A quota is the exact share, rounded down or up. Members that already hold more are rounded up first. */
static void set_quotas(irx__claimant *members, size_t member_count, size_t count, uint64_t total)
{
    size_t left = count;
    for (size_t m = 0; m < member_count; m++) {
        members[m].quota = (size_t)((uint64_t)members[m].weight * count / total);
        left -= members[m].quota;
    }
    for (int pass = 0; pass < 2; pass++) {
        for (size_t m = 0; m < member_count && left > 0; m++) {
            irx__claimant *member = &members[m];
            const bool is_below = member->quota * total < (uint64_t)member->weight * count;
            if (is_below && (pass == 1 || member->held > member->quota)) {
                member->quota++;
                left--;
            }
        }
    }
}

static void shed_surplus(irx__claimant *members, uint32_t *owners, size_t count)
{
    for (size_t p = count; p-- > 0;) {
        if (owners[p] != IRX__NOBODY && members[owners[p]].held > members[owners[p]].quota) {
            members[owners[p]].held--;
            owners[p] = IRX__NOBODY;
        }
    }
}

/* In the first pass a member takes only what it still leads, which then need not move. */
static void fill_quotas(irx__claimant *members, size_t member_count, uint32_t *owners, size_t count)
{
    for (int pass = IRX__RULE(SHARE_STICKS) ? 0 : 1; pass < 2; pass++) {
        for (uint32_t m = 0; m < member_count; m++) {
            irx__claimant *member = &members[m];
            for (size_t p = 0; p < count && member->held < member->quota; p++) {
                if (owners[p] == IRX__NOBODY && (pass == 1 || irx__set_has(member->leads, p))) {
                    owners[p] = m;
                    member->held++;
                }
            }
        }
    }
}

void irx__assign(irx__claimant *members, size_t member_count, uint32_t *owners, size_t count)
{
    uint64_t total = 0;
    for (size_t m = 0; m < member_count; m++) {
        members[m].quota = members[m].held = 0;
        total += members[m].weight;
    }
    for (size_t p = 0; p < count; p++) {
        owners[p] = IRX__NOBODY;
    }
    if (total == 0) {
        return;
    }
    honour_claims(members, member_count, owners, count);
    set_quotas(members, member_count, count, total);
    shed_surplus(members, owners, count);
    fill_quotas(members, member_count, owners, count);
}
