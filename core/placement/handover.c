/* A leader hands over between two runs, to a standby that asks or because its own work has failed.
 *
 * Each move interrupts all other work, and work may fail everywhere, as on a bad row or while a database is down. So a
 * member that has handed over for failures waits before it does so again, whichever of its work fails. */
#include "engine/rank.h"
#include "placement/rules.h"

enum {
    HOLD_RUNS_AFTER_MS = 30000, /* most runs end by themselves, and delay no other */
    SETTLES_MS = 10000,         /* an idle member that is elected has handed on by then */
    WAIT_LEAST_MS = 60000,
    WAIT_MOST_MS = 3600000,
    WAIT_SHARE = 4,       /* of the time for which work has failed everywhere */
    RECOVERED_MS = 180000 /* longer than slow failures take to show */
};

/* ---- the successor --------------------------------------------------------------------------- */

typedef struct wanted {
    bool has_asked;
    uint64_t newer_than;
} wanted;

static bool has_use(const irx_member *row, const irx__placement_facts *facts)
{
    return !irx__preference_is_idle(irx__preference_of(row, facts->metas));
}

static bool is_other_candidate(const irx_member *row, const irx__placement_facts *facts)
{
    return row->candidate && !irx_id_equal(row->session, facts->self);
}

/* A standby without a current list has the same work, or is of version 0.10. */
static bool is_rival(const irx_member *row, const irx__placement_facts *facts, wanted who)
{
    if (!is_other_candidate(row, facts) || (who.newer_than > 0 && row->join <= who.newer_than)) {
        return false;
    }
    const irx__work_list list = irx__work_list_of(row, facts->metas);
    if (who.has_asked && !irx__work_list_requests(&list, facts->term)) {
        return false;
    }
    const irx__work_difference difference = irx__work_compare(&facts->work, &list);
    /* One that asks has compared the names itself, which a summary does not allow here. */
    const bool lacks_work = irx__work_list_has_status(&list, IRX__WORK_IS_CURRENT) &&
                            difference.other_lacks && (difference.is_certain || !who.has_asked);
    return (!lacks_work || IRX__LEFT_OUT(PLACEMENT_RIVAL_HAS_WORK)) &&
           (has_use(row, facts) || IRX__LEFT_OUT(PLACEMENT_RIVAL_NOT_IDLE));
}

/* The one that ranks behind this member, or else the first. If that were always the first, two members would take
 * turns and a third would never lead. */
static const irx_member *next_rival(const irx__placement_facts *facts, wanted who)
{
    const irx_member *own = irx__placement_row(facts, facts->self);
    const irx_member *first = nullptr;
    const irx_member *next = nullptr;
    for (size_t i = 0; i < facts->member_count; i++) {
        const irx_member *row = &facts->members[i];
        if (!is_rival(row, facts, who)) {
            continue;
        }
        const bool is_ahead =
            !own || irx__ranks_before(row, own, facts->metas) || IRX__LEFT_OUT(PLACEMENT_IN_ORDER);
        const irx_member **best = is_ahead ? &first : &next;
        if (!*best || irx__ranks_before(row, *best, facts->metas)) {
            *best = row;
        }
    }
    return next ? next : first;
}

static size_t count_others(const irx__placement_facts *facts, bool counts_idle)
{
    size_t count = 0;
    for (size_t i = 0; facts->members && i < facts->member_count; i++) {
        const irx_member *row = &facts->members[i];
        count += is_other_candidate(row, facts) && (counts_idle || has_use(row, facts));
    }
    return count;
}

/* The only other member with work needs no naming, so the change shows as a plain resignation. */
static irx_id successor_for_failure(const irx__placement *placement,
                                    const irx__placement_facts *facts)
{
    const irx__failure_state *failures = &placement->failures;
    const wanted newcomer = {.newer_than =
                                 failures->term == facts->term ? failures->newer_than : 0};
    const irx_member *rival = next_rival(facts, newcomer);
    rival = rival ? rival : next_rival(facts, (wanted){});
    return rival && count_others(facts, false) > 1 ? rival->session : (irx_id){};
}

/* ---- failed work ----------------------------------------------------------------------------- */

static void note_failing(irx__failure_state *failures, int64_t now_ms, bool is_failing)
{
    if (!failures->leader_failed && now_ms - failures->seen_ms > RECOVERED_MS &&
        IRX__RULE(PLACEMENT_RECOVERS)) {
        failures->since_ms = 0;
    }
    if (is_failing || failures->leader_failed) {
        failures->seen_ms = now_ms;
    }
}

void irx__placement_watch_failures(irx__placement *placement, const irx__placement_facts *facts)
{
    irx__failure_state *failures = &placement->failures;
    const bool leader_fails = facts->leader_fails && IRX__RULE(PLACEMENT_SEES_FAILING);
    note_failing(failures, facts->now_ms, leader_fails);
    failures->leader_failed = leader_fails;
    if (facts->leads && failures->term == facts->term) {
        failures->moved_ms = facts->now_ms;
    }
}

/* An election without declared work is a feed's, in which a move interrupts nothing else. */
static bool has_moved_lately(const irx__failure_state *failures, const irx__placement_facts *facts)
{
    const int64_t share_ms = failures->since_ms > 0 && IRX__RULE(PLACEMENT_WAIT_GROWS)
                                 ? (failures->moved_ms - failures->since_ms) / WAIT_SHARE
                                 : 0;
    const int64_t wait_ms = share_ms < WAIT_LEAST_MS  ? WAIT_LEAST_MS
                            : share_ms > WAIT_MOST_MS ? WAIT_MOST_MS
                                                      : share_ms;
    /* Then the leadership has not come back because the work failed there. */
    const bool has_rival_left =
        !irx__placement_row(facts, failures->rival) && IRX__RULE(PLACEMENT_RIVAL_LEFT);
    return failures->term > 0 && facts->now_ms < failures->moved_ms + wait_ms && !has_rival_left &&
           facts->work.count > 0 && IRX__RULE(PLACEMENT_WAITS);
}

static void note_move(irx__failure_state *failures, const irx__placement_facts *facts,
                      uint64_t newer_than)
{
    const irx_member *rival = next_rival(facts, (wanted){.newer_than = newer_than});
    failures->rival = rival ? rival->session : (irx_id){};
    failures->term = facts->term;
    failures->moved_ms = facts->now_ms;
    failures->since_ms = failures->since_ms > 0 ? failures->since_ms : facts->now_ms;
    failures->newer_than = newer_than;
    failures->last_join = 0;
    for (size_t i = 0; i < facts->member_count; i++) {
        const uint64_t join = facts->members[i].join;
        failures->last_join = join > failures->last_join ? join : failures->last_join;
    }
}

irx_move irx__placement_judge_failure(irx__placement *placement, const irx__placement_facts *facts,
                                      bool is_hung)
{
    irx__failure_state *failures = &placement->failures;
    if (!facts->leads) {
        return IRX_MOVE_NOW;
    }
    note_failing(failures, facts->now_ms, true);
    if (failures->term != facts->term) {
        /* A hung call keeps its token, so even a lone member wants a new term. */
        if (!next_rival(facts, (wanted){}) && !(is_hung && count_others(facts, true) == 0)) {
            return IRX_MOVE_NO_RIVAL;
        }
        const bool waits = !is_hung && has_moved_lately(failures, facts);
        const wanted newcomer = {.newer_than = waits ? failures->last_join : 0};
        if (waits && !(next_rival(facts, newcomer) && IRX__RULE(PLACEMENT_NEWCOMER))) {
            return IRX_MOVE_TOO_SOON;
        }
        note_move(failures, facts, newcomer.newer_than);
    }
    return facts->has_run ? IRX_MOVE_AFTER_JOBS : IRX_MOVE_NOW;
}

/* ---- where it went --------------------------------------------------------------------------- */

bool irx__placement_has_strayed(irx__placement *placement, const irx__placement_facts *facts)
{
    irx__handover_state *handover = &placement->handover;
    if (handover->at_ms == 0 || !facts->may_take_over) {
        return false;
    }
    if (irx_id_equal(facts->leader, handover->asker) && IRX__RULE(PLACEMENT_ARRIVED)) {
        *handover = (irx__handover_state){};
    } else if (handover->term == 0 || facts->now_ms < handover->at_ms + SETTLES_MS) {
        handover->term = facts->term;
    }
    return handover->term == facts->term && IRX__RULE(PLACEMENT_RECLAIMS);
}

/* ---- the moment ------------------------------------------------------------------------------ */

static void move_between_runs(irx__placement *placement, const irx__placement_facts *facts,
                              int64_t holds_from_ms, irx__placement_plan *plan)
{
    plan->hands_over = !facts->has_run || IRX__LEFT_OUT(PLACEMENT_BETWEEN_RUNS);
    if (plan->hands_over) {
        placement->handover = (irx__handover_state){
            .at_ms = facts->now_ms, .asker = plan->is_requested ? plan->successor : (irx_id){}};
    }
    plan->holds_runs =
        !irx__placement_awaits(plan, facts, holds_from_ms) && IRX__RULE(PLACEMENT_HOLDS_RUNS);
}

void irx__placement_lead(irx__placement *placement, const irx__placement_facts *facts,
                         irx__placement_plan *plan)
{
    if (placement->led_term != facts->term) {
        placement->led_term = facts->term;
        placement->elected_ms = facts->now_ms;
        placement->requested_ms = 0;
        placement->handover = (irx__handover_state){};
    }
    if (placement->owed_term == facts->term) {
        plan->successor = successor_for_failure(placement, facts);
        move_between_runs(placement, facts, placement->owed_ms + HOLD_RUNS_AFTER_MS, plan);
        return;
    }
    const irx_member *asker = next_rival(facts, (wanted){.has_asked = true});
    /* By then all whose ticks were waiting have asked, so that none is passed over for a quicker one. */
    const int64_t heeds_ms = placement->elected_ms + facts->patience_ms * 3 / 2;
    if (!asker ||
        (IRX__RULE(PLACEMENT_HEARS_ALL) && irx__placement_awaits(plan, facts, heeds_ms))) {
        placement->requested_ms = 0;
        return;
    }
    placement->requested_ms = placement->requested_ms > 0 ? placement->requested_ms : facts->now_ms;
    plan->successor = asker->session;
    plan->is_requested = true;
    move_between_runs(placement, facts, placement->requested_ms + facts->patience_ms, plan);
}

irx__placement_plan irx__placement_owe(irx__placement *placement, const irx__placement_facts *facts)
{
    irx__placement_plan plan = {.wake_ms = INT64_MAX};
    if (!facts->leads) {
        return plan;
    }
    if (placement->owed_term != facts->term) {
        placement->owed_term = facts->term;
        placement->owed_ms = facts->now_ms;
    }
    irx__placement_lead(placement, facts, &plan);
    return plan;
}
