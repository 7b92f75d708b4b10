/* Reads the member table: how many other candidates there are, and how many of them come before
 * this member. That is its rank, by preference and then by the order of joining.
 *
 * The table belongs to the caller and comes with every input; the engine keeps only what the rules
 * need. It never judges whether a member is alive: the medium strikes the rows of those whose
 * presence ended. */
#include "engine/engine.h"
#include "engine/member.h"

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

/* Where presence exists, a row without it comes before nobody: its member may have died before it had
 * any, and then no STRIKE removes the row. */
static bool has_place(const irx_engine *e, const irx_member *member)
{
    return !e->options.has_presence || !irx_id_none(member->process) || IRX__LEFT_OUT(RANK_PRESENT);
}

static bool may_preempt(const irx_engine *e, const place *other)
{
    return other->preference.priority > e->preference.priority &&
           (other->preference.preempts || e->preference.preempts);
}

/* A JOIN that was given up may land after the one that followed it, and write an old presence into
 * the row. */
static bool row_is_ours(const irx_engine *e, const irx_member *row)
{
    return e->options.kernel || irx_id_none(e->process) || irx_id_equal(row->process, e->process) ||
           IRX__LEFT_OUT(LATE_JOIN);
}

const irx_member *irx__members_look(irx_engine *e)
{
    const irx_input *input = e->input;
    irx_id holder = irx__held_by_other(e) ? e->record.session : (irx_id){0};
    irx_id successor = e->knowledge == IRX__PRESENT ? e->record.successor : (irx_id){0};
    const place own = {e->preference, e->join, e->session};
    place best = own;
    const irx_member *favourite = NULL;
    bool listed = false;
    e->rank = 0;
    e->others = 0;
    e->successor_known = false;
    for (size_t i = 0; i < input->member_count; i++) {
        const irx_member *member = &input->members[i];
        if (irx_id_equal(member->session, e->session)) {
            listed = row_is_ours(e, member);
            continue;
        }
        if (!member->candidate) {
            continue;
        }
        e->others++;
        if (irx_id_equal(member->session, successor)) {
            e->successor_known = true;
        }
        const place other = {irx__preference_of(member, e->metas), member->join, member->session};
        if (e->is_sentry || !has_place(e, member) || !precedes(&other, &own)) {
            continue;
        }
        e->rank += !irx_id_equal(member->session, holder);
        if (may_preempt(e, &other) && precedes(&other, &best)) {
            best = other;
            favourite = member;
        }
    }
    /* The row was struck while this member was away, or the store was wiped. It is not merely late:
     * the table of a result is never older than our JOIN. */
    if (e->joined && !e->options.hidden && !listed && input->kind == IRX_IN_RESULT &&
        e->flight.kind == IRX__OP_NONE) {
        irx__trace(e, "missing or outdated in the member table; rejoining");
        e->joined = false;
    }
    return favourite;
}

const irx_member *irx__members_find(const irx_engine *e, irx_id session)
{
    return irx__member_find(e->input->members, e->input->member_count, session);
}
