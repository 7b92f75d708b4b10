/* Notices processes that are configured against each other. Two with the same `self` are twins: they keep two
 * stores that count as one, so two majorities need not overlap. Twins are refused, and their stores abstain.
 *
 * A question from an earlier process proves nothing, because the network may deliver it after a restart. So
 * its sender has to connect again, which only a running process can do. */
#include "base/digits.h"
#include "base/error.h"
#include "medium/peers/keeper.h"
#include "os/clock.h"

#include <string.h>

enum { RECENT = sizeof((irx__bearers *)0)->recent / sizeof(irx__bearer) };

static const irx_error TWIN = {
    .code = IRX_ECONFIG,
    .text = "two processes have the same self, as on a copied machine: neither leads nor votes "
            "until one of them is stopped",
};

uint64_t irx__name_digest(const char *name, uint16_t port)
{
    const unsigned char end[] = {0, (unsigned char)(port >> 8), (unsigned char)port};
    return irx__fnv1a(irx__fnv1a(IRX__FNV1A, name, strlen(name)), end, sizeof end);
}

/* ---- lists of voters ------------------------------------------------------------------------- */

/* The order of the names makes no difference. */
static uint64_t list_digest(const irx__voters *voters)
{
    uint64_t digest = 0;
    for (size_t i = 0; i < voters->count; i++) {
        digest ^= voters->names[i];
    }
    return digest;
}

/* Lists differ for a moment during every change, so only a lasting difference is told. */
static void compare_lists(irx__keeper *keeper, uint64_t theirs, int64_t now_ns)
{
    static const irx_error differs = {
        .code = IRX_ECONFIG,
        .text = "another process has a different list of voters: give all processes the same list, "
                "or two of them may lead",
    };
    if (theirs == 0 || theirs == list_digest(&keeper->voters)) {
        return;
    }
    if (now_ns - keeper->differed_ns > keeper->silence_ns) {
        keeper->differs_since_ns = now_ns;
    }
    keeper->differed_ns = now_ns;
    if (now_ns - keeper->differs_since_ns > keeper->silence_ns) {
        irx__keeper_warn(keeper, IRX__CONCERN_VOTERS, &differs);
    }
}

/* ---- twins ----------------------------------------------------------------------------------- */

/* A process that keeps no store for the others is nobody's twin. */
void irx__keeper_sign(const irx__keeper *keeper, irx__ask *ask)
{
    ask->voters = list_digest(&keeper->voters);
    if (keeper->is_reachable && irx__voters_have(&keeper->voters, keeper->self)) {
        ask->voter = keeper->self;
        ask->store = keeper->store.epoch;
    }
}

/* A new name takes the place of the one that has been silent longest. */
static irx__bearers *find_bearers(irx__keeper *keeper, uint64_t name)
{
    irx__bearers *oldest = &keeper->bearers[0];
    for (size_t i = 0; i < IRX_MAJORITY_SERVERS_MAX; i++) {
        irx__bearers *one = &keeper->bearers[i];
        if (one->name == name) {
            return one;
        }
        oldest = one->heard_ns < oldest->heard_ns ? one : oldest;
    }
    *oldest = (irx__bearers){.name = name};
    return oldest;
}

/* Its place among the recent ones; their number if it is new. */
static size_t find_bearer(const irx__bearers *known, irx_id store)
{
    size_t at = 0;
    while (at < RECENT && !irx_id_equal(known->recent[at].store, store)) {
        at++;
    }
    return at;
}

bool irx__keeper_doubts(const irx__keeper *keeper, const irx__ask *ask)
{
    for (size_t i = 0; i < IRX_MAJORITY_SERVERS_MAX && !irx_id_none(ask->store); i++) {
        const irx__bearers *known = &keeper->bearers[i];
        if (known->name == ask->voter) {
            const size_t at = find_bearer(known, ask->store);
            return at > 0 && at < RECENT && ask->admitted_ns <= known->recent[0].first_heard_ns;
        }
    }
    return false;
}

/* Each was running after the other had started. */
static bool overlap(const irx__bearer *one, const irx__bearer *other)
{
    return one->admitted_ns > other->first_heard_ns && other->admitted_ns > one->first_heard_ns;
}

static bool has_twin(irx__keeper *keeper, const irx__ask *ask, int64_t now_ns)
{
    irx__bearers *known = find_bearers(keeper, ask->voter);
    known->heard_ns = now_ns;
    if (!ask->is_late) {
        const size_t at = find_bearer(known, ask->store);
        const irx__bearer asker = {
            .store = ask->store,
            .first_heard_ns = at < RECENT ? known->recent[at].first_heard_ns : now_ns,
            .admitted_ns = ask->admitted_ns,
        };
        if (at > 0 && overlap(&asker, &known->recent[0])) {
            known->refused_until_ns = now_ns + keeper->silence_ns;
        }
        memmove(known->recent + 1, known->recent, (at < RECENT ? at : RECENT - 1) * sizeof asker);
        known->recent[0] = asker;
    }
    return now_ns < known->refused_until_ns;
}

bool irx__keeper_admits(irx__keeper *keeper, const irx__ask *ask, irx__reply *reply)
{
    int64_t now_ns = irx__clock_boot_ns();
    compare_lists(keeper, ask->voters, now_ns);
    bool is_twin = !irx_id_none(ask->store) && has_twin(keeper, ask, now_ns);
    if (!is_twin && now_ns >= keeper->abstains_until_ns) {
        return true;
    }
    irx__reply_fail(reply, IRX_RESULT_FAILED, &TWIN);
    reply->is_twin = is_twin;
    return false;
}

void irx__keeper_abstain(irx__keeper *keeper)
{
    keeper->abstains_until_ns = irx__clock_boot_ns() + keeper->silence_ns;
    irx__keeper_warn(keeper, IRX__CONCERN_TWIN, &TWIN);
}
