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

static uint32_t share_of(const irx__claimant *member, bool skips_busy)
{
    return skips_busy && member->is_busy ? 0 : member->weight;
}

/* A quota is the exact share, rounded down or up. Members that already hold more are rounded up first.
 * The others share what busy members do not hold. */
static void set_quotas(irx__claimant *members, size_t member_count, size_t count)
{
    bool skips_busy = false;
    for (size_t m = 0; m < member_count; m++) {
        skips_busy = skips_busy || (members[m].weight > 0 && !members[m].is_busy);
    }
    uint64_t total = 0;
    for (size_t m = 0; m < member_count; m++) {
        total += share_of(&members[m], skips_busy);
        count -= share_of(&members[m], skips_busy) == 0 ? members[m].held : 0;
    }
    size_t left = count;
    for (size_t m = 0; m < member_count; m++) {
        const uint64_t share = share_of(&members[m], skips_busy);
        members[m].quota = share > 0 ? (size_t)(share * count / total) : members[m].held;
        left -= share > 0 ? members[m].quota : 0;
    }
    for (int pass = 0; pass < 2; pass++) {
        for (size_t m = 0; m < member_count && left > 0; m++) {
            irx__claimant *member = &members[m];
            const bool is_below =
                member->quota * total < (uint64_t)share_of(member, skips_busy) * count;
            if (is_below && (pass == 1 || member->held > member->quota)) {
                member->quota++;
                left--;
            }
        }
    }
}

/* Successive newcomers are served from opposite ends, or the same few partitions would move each time. */
static void shed_surplus(irx__claimant *members, size_t member_count, uint32_t *owners,
                         size_t count)
{
    uint64_t newest = 0;
    for (size_t m = 0; m < member_count; m++) {
        if (members[m].weight > 0 && members[m].waits) {
            return;
        }
        newest = members[m].weight > 0 && !members[m].is_busy ? members[m].join : newest;
    }
    for (size_t i = 0; i < count; i++) {
        const size_t p = newest % 2 == 0 ? count - 1 - i : i;
        if (owners[p] != IRX__NOBODY && members[owners[p]].held > members[owners[p]].quota) {
            members[owners[p]].held--;
            owners[p] = IRX__NOBODY;
        }
    }
}

/* In the first pass a member takes only what it still leads, which then need not move. The newest
 * members come first, since a deploy stops them last. */
static void fill_quotas(irx__claimant *members, size_t member_count, uint32_t *owners, size_t count)
{
    for (int pass = IRX__RULE(SHARE_STICKS) ? 0 : 1; pass < 2; pass++) {
        for (uint32_t m = (uint32_t)member_count; m-- > 0;) {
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
    bool has_weight = false;
    for (size_t m = 0; m < member_count; m++) {
        members[m].quota = members[m].held = 0;
        has_weight = has_weight || members[m].weight > 0;
    }
    for (size_t p = 0; p < count; p++) {
        owners[p] = IRX__NOBODY;
    }
    if (!has_weight) {
        return;
    }
    honour_claims(members, member_count, owners, count);
    set_quotas(members, member_count, count);
    shed_surplus(members, member_count, owners, count);
    fill_quotas(members, member_count, owners, count);
}

static bool declines(const irx__claimant *member, size_t partition)
{
    return member->declines && irx__set_has(member->declines, partition) &&
           IRX__RULE(SHARE_OFFERED);
}

static bool may_stand_in(const irx__claimant *member, size_t partition)
{
    return member->weight > 0 && !member->is_busy && !declines(member, partition);
}

/* A partition that all have declined stays with the member that leads it. */
uint32_t irx__worker(const irx__claimant *members, size_t member_count, uint32_t owner,
                     size_t partition)
{
    if (owner == IRX__NOBODY || !declines(&members[owner], partition)) {
        return owner;
    }
    uint32_t leader = owner;
    size_t willing = 0;
    for (uint32_t m = 0; m < member_count; m++) {
        const bool leads = members[m].weight > 0 && irx__set_has(members[m].leads, partition);
        if (leads && !declines(&members[m], partition)) {
            return m;
        }
        leader = leads ? m : leader;
        willing += may_stand_in(&members[m], partition);
    }
    size_t skipped = willing > 0 ? partition % willing : 0;
    for (uint32_t m = 0; m < member_count; m++) {
        if (may_stand_in(&members[m], partition) && skipped-- == 0) {
            return m;
        }
    }
    return leader;
}
