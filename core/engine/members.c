/* Reads the member table: how many other candidates there are, and how many of them come before
 * this member. That is its rank, by preference and then by the order of joining.
 *
 * The table belongs to the caller and comes with every input; the engine keeps only what the rules
 * need. It never judges whether a member is alive: the rows of the dead and the silent are
 * removed. */
#include "engine/engine.h"
#include "engine/member.h"
#include "engine/rank.h"

typedef struct place {
    irx__preference preference;
    uint64_t join;
    irx_id session;
} place;

/* One order for all members, whatever their own options. Two may have the same number if the table
 * was lost and made anew. */
static bool precedes(const place *a, const place *b)
{
    if (a->preference.priority != b->preference.priority && IRX__RULE(PRIORITY_FIRST)) {
        return a->preference.priority > b->preference.priority;
    }
    const bool is_newest_first = a->preference.is_newest_first && IRX__RULE(NEWEST_FIRST);
    if (a->preference.is_newest_first != b->preference.is_newest_first) {
        return a->preference.is_newest_first;
    }
    if (a->join != b->join || IRX__LEFT_OUT(RANK_UNIQUE)) {
        return is_newest_first ? a->join > b->join : a->join < b->join;
    }
    return a->session.hi != b->session.hi ? a->session.hi < b->session.hi
                                          : a->session.lo < b->session.lo;
}

static place place_of(const irx_member *row, const char *metas)
{
    return (place){irx__preference_of(row, metas), row->join, row->session};
}

bool irx__ranks_before(const irx_member *a, const irx_member *b, const char *metas)
{
    const place first = place_of(a, metas), second = place_of(b, metas);
    return precedes(&first, &second);
}

/* Where presence exists, a row without it comes before nobody: its member may have died before it had
 * any, and then no STRIKE removes the row. */
static bool has_place(const irx_engine *e, const irx_member *member)
{
    return !e->options.has_presence || !irx_id_none(member->process) || IRX__LEFT_OUT(RANK_PRESENT);
}

/* Of a candidate that precedes this member. The one that has just resigned will not claim. */
static bool is_preferred(const irx_engine *e, const place *other)
{
    return !irx_id_none(e->released_by) && !irx_id_equal(other->session, e->released_by) &&
           (other->preference.priority > e->preference.priority ||
            other->preference.is_newest_first);
}

/* Is this member idle, and the other one not? */
static bool relieves(const irx_engine *e, const place *other)
{
    return irx__is_idle(e) && !irx__preference_is_idle(other->preference) && IRX__RULE(IDLE_YIELDS);
}

static bool may_preempt(const irx_engine *e, const place *other)
{
    return other->preference.priority > e->preference.priority &&
           (other->preference.preempts || e->preference.preempts || relieves(e, other));
}

/* Where all are idle, idleness ranks nobody. */
static bool has_preference(const irx_engine *e, irx__preference preference)
{
    return !irx__preference_is_default(irx__preference_given(preference)) ||
           irx__preference_is_idle(preference) != irx__is_idle(e);
}

/* A JOIN that was given up may land after the one that followed it, and write an old presence into
 * the row. */
static bool row_is_ours(const irx_engine *e, const irx_member *row)
{
    return e->options.kernel || irx_id_none(e->process) || irx_id_equal(row->process, e->process) ||
           IRX__LEFT_OUT(LATE_JOIN);
}

/* It may also write an old standing. The answer to a JOIN is not judged, which keeps this to one write
 * per poll whatever the store does with it. */
static void check_standing(irx_engine *e, const irx_member *row)
{
    const bool is_fresh = e->input->kind == IRX_IN_RESULT && irx__op_idle(e) &&
                          e->flight.op.kind != IRX_OP_JOIN && e->meta_told == e->meta;
    if (e->has_new_standing && is_fresh && IRX__RULE(LATE_STANDING) &&
        (row->candidate != e->options.candidate ||
         !irx__preference_equals(irx__preference_of(row, e->metas), e->preference))) {
        e->meta++;
    }
}

irx__favourites irx__members_look(irx_engine *e)
{
    const irx_input *input = e->input;
    irx_id holder = irx__held_by_other(e) ? e->record.session : (irx_id){0};
    irx_id successor = e->knowledge == IRX__PRESENT ? e->record.successor : (irx_id){0};
    const place own = {e->preference, e->join, e->session};
    place best = own;
    irx__favourites favourites = {0};
    bool listed = false;
    e->rank = 0;
    e->others = 0;
    e->sees_preference = has_preference(e, e->preference);
    e->successor_known = false;
    e->awaits_preferred = false;
    e->awaits_unplaced = false;
    for (size_t i = 0; i < input->member_count; i++) {
        const irx_member *member = &input->members[i];
        if (irx_id_equal(member->session, e->session)) {
            listed = row_is_ours(e, member);
            check_standing(e, member);
            continue;
        }
        if (!member->candidate) {
            continue;
        }
        e->others++;
        if (irx_id_equal(member->session, successor)) {
            e->successor_known = true;
        }
        const place other = place_of(member, e->metas);
        e->sees_preference = e->sees_preference || has_preference(e, other.preference);
        /* Behind a pooler nobody has a presence, and a handover to the dead costs no work. */
        const bool is_placed = has_place(e, member);
        const bool counts = is_placed || (relieves(e, &other) && IRX__RULE(IDLE_UNPLACED));
        if (!counts || !precedes(&other, &own)) {
            continue;
        }
        const bool holds = irx_id_equal(member->session, holder);
        e->rank += is_placed && !holds;
        /* Where this member has a presence, a row without one is more likely a dead member's. */
        const bool is_awaited = irx_id_none(e->process) || irx_id_equal(member->session, successor);
        e->awaits_unplaced = e->awaits_unplaced || (!is_placed && is_awaited);
        e->awaits_preferred = e->awaits_preferred || (is_placed && is_preferred(e, &other));
        if (!may_preempt(e, &other)) {
            continue;
        }
        favourites.digest += member->session.hi + member->session.lo + member->process.lo + holds;
        if (precedes(&other, &best)) {
            best = other;
            favourites.best = member;
        }
        if (!favourites.oldest || member->join < favourites.oldest->join) {
            favourites.oldest = member;
        }
    }
    /* The row was struck while this member was away, or the store was wiped. It is not merely late:
     * the table of a result is never older than our JOIN. */
    if (e->joined && !e->options.hidden && !listed && input->kind == IRX_IN_RESULT &&
        e->flight.kind == IRX__OP_NONE) {
        irx__trace(e, "missing or outdated in the member table; rejoining");
        e->joined = false;
    }
    return favourites;
}

const irx_member *irx__members_find(const irx_engine *e, irx_id session)
{
    return irx__member_find(e->input->members, e->input->member_count, session);
}
