/* Decides which partitions a member declines, because their work keeps failing there. It goes on
 * declining them after they have moved, so one that fails everywhere visits each member once. It tries
 * them again at growing intervals, since the fault may have passed. */
#include "engine/rules.h"
#include "partitions/group.h"

/* In paces. A short outage of something that all members use should move nothing. */
enum { PATIENCE = 2, FIRST_RETRY = 80, DOUBLINGS_MAX = 5 };

/* A supervisor counts a handler as working once it has lasted 5 s, even if it then fails again. */
#define PATIENCE_MAX_NS (3 * INT64_C(1000000000))

static int64_t retry_interval(const irx__failures *f, int64_t pace_ns)
{
    return (FIRST_RETRY * pace_ns) << (f->retries < DOUBLINGS_MAX ? f->retries : DOUBLINGS_MAX);
}

void irx__group_note_failures(irx__group *g, const irx__group_facts *facts)
{
    static const irx__set NONE = {{0}};
    irx__failures *f = &g->failures;
    irx__set declines = g->card.declines;
    const bool had_none = irx__set_equals(&declines, &NONE);
    const bool is_retry = !had_none && facts->now_ns >= f->retry_at_ns && IRX__RULE(SHARE_RETRIED);
    const int64_t waited_ns = facts->now_ns - f->suspected_ns;
    const bool is_round_over =
        waited_ns >= PATIENCE * irx__group_pace(facts) || waited_ns >= PATIENCE_MAX_NS;
    const bool is_clean = had_none && irx__set_equals(&f->suspects, &NONE); /* the usual case */
    bool has_suspects = false;
    for (size_t i = 0; !is_clean && i < sizeof declines.bytes; i++) {
        const unsigned failing = facts->failing->bytes[i];
        const unsigned works = g->share.bytes[i] & facts->leads->bytes[i] & ~failing;
        const bool forgets = is_retry || IRX__LEFT_OUT(SHARE_REMEMBERED);
        f->suspects.bytes[i] &= (uint8_t)failing;
        declines.bytes[i] &= (uint8_t)(forgets ? failing & facts->leads->bytes[i] : ~works);
        declines.bytes[i] |= is_round_over ? f->suspects.bytes[i] : 0;
        has_suspects |= (f->suspects.bytes[i] & ~declines.bytes[i]) != 0;
    }
    if (!has_suspects) {
        f->suspects = *facts->failing;
        f->suspected_ns = facts->now_ns;
    }
    if (is_retry || (had_none && !irx__set_equals(&declines, &NONE))) {
        const bool has_recovered =
            facts->now_ns - f->retry_at_ns > retry_interval(f, irx__group_pace(facts));
        f->retries = has_recovered ? 0 : f->retries + is_retry;
        f->retry_at_ns = facts->now_ns + retry_interval(f, irx__group_pace(facts));
    }
    g->is_planned = g->is_planned && irx__set_equals(&declines, &g->card.declines);
    g->card.declines = declines;
}
