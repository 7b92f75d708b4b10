/* A standby asks for the leadership when the leader lacks its work, and the move stops no other work.
 *
 * If it has all of the leader's work, it takes over for good. If the two differ only in jobs, they take turns.
 * Anything else is a conflict, because the leadership would move back and forth, or strand the other's work. */
#include "placement/rules.h"

enum { LASTING_MS = 30000, VACANT_MS = 5000, INSISTS_AFTER_MS = 3000 };

typedef struct verdict {
    bool takes_over;
    bool takes_turn;
    irx__conflict conflict;
} verdict;

static bool prefers(irx__preference own, irx__preference other)
{
    return other.priority > own.priority && (other.preempts || own.preempts);
}

/* A candidate of yet higher priority gets its turn. */
bool irx__placement_would_hand_back(const irx__placement *placement,
                                    const irx__placement_facts *facts)
{
    const irx_member *asked =
        irx_id_none(placement->asked) ? nullptr : irx__placement_row(facts, placement->asked);
    if (!asked || !asked->candidate || IRX__LEFT_OUT(PLACEMENT_KEEPS)) {
        return false;
    }
    const irx__preference own = facts->preference;
    const irx__preference other = irx__preference_of(asked, facts->metas);
    for (size_t i = 0; i < facts->member_count; i++) {
        const irx_member *row = &facts->members[i];
        const irx__preference third = irx__preference_of(row, facts->metas);
        if (row->candidate && !irx_id_equal(row->session, facts->self) &&
            third.priority > other.priority && (third.preempts || own.preempts)) {
            return false;
        }
    }
    return prefers(own, other);
}

/* ---- what the leader lacks ------------------------------------------------------------------- */

/* A leader that is idle, or no candidate any more, is handing over. */
static bool is_staying(const irx_member *leader, const char *metas)
{
    return leader->candidate && !irx__preference_is_idle(irx__preference_of(leader, metas));
}

/* Standbys list their work only where it matters, which is never while all have the same. The leader then knows
 * that this member cannot have its failed work, or that it can again. */
static bool must_list(const irx__placement_facts *facts, const irx__work_list *leaders,
                      irx__work_difference difference)
{
    const irx_member *row = irx__placement_row(facts, facts->self);
    if (difference.other_has_more || !row || leaders->count == 0) {
        return difference.other_has_more && IRX__RULE(PLACEMENT_LISTS);
    }
    const irx__work_list listed = irx__work_list_of(row, facts->metas);
    return irx__work_list_has_status(&listed, IRX__WORK_IS_CURRENT) &&
           irx__work_compare(&facts->work, &listed).other_lacks && IRX__RULE(PLACEMENT_RELISTS);
}

/* Others that take turns may each lead too briefly for a confirmation. */
static bool has_lacked_for_long(irx__lack_state *lack, const irx__placement_facts *facts,
                                irx__placement_plan *plan)
{
    lack->vacant_ms = facts->term > 0 ? 0 : lack->vacant_ms > 0 ? lack->vacant_ms : facts->now_ms;
    if (lack->since_ms > 0 && lack->vacant_ms > 0 &&
        irx__placement_awaits(plan, facts, lack->vacant_ms + VACANT_MS)) {
        plan->difference = lack->difference;
    } else if (plan->difference.other_lacks) {
        lack->since_ms = lack->since_ms > 0 ? lack->since_ms : facts->now_ms;
        lack->difference = plan->difference;
    } else {
        *lack = (irx__lack_state){};
    }
    return lack->since_ms > 0 && IRX__RULE(PLACEMENT_LASTING) &&
           !irx__placement_awaits(plan, facts, lack->since_ms + LASTING_MS);
}

static void compare_work(irx__placement *placement, const irx__placement_facts *facts,
                         const irx_member *leader, irx__placement_plan *plan)
{
    if (leader) {
        const irx__work_list list = irx__work_list_of(leader, facts->metas);
        plan->difference = irx__work_compare(&facts->work, &list);
        plan->lists_work = must_list(facts, &list, plan->difference);
    }
    const bool lacks = leader && plan->difference.other_lacks && is_staying(leader, facts->metas);
    const irx__missing_facts missing = {facts->now_ms, lacks ? facts->term : 0, facts->renewed_ms,
                                        facts->read_ms};
    plan->reads_rows = irx__missing_work_advance(&placement->missing, &missing);
    (void)irx__placement_awaits(plan, facts, placement->missing.wake_ms);
}

/* Otherwise a switch from blue to green would be undone for work that green has removed. */
static bool is_preferred(const irx__placement_facts *facts, const irx_member *leader)
{
    return leader && prefers(facts->preference, irx__preference_of(leader, facts->metas)) &&
           IRX__RULE(PLACEMENT_PREFERRED);
}

static verdict judge_jobs(const irx__placement *placement, const irx__placement_facts *facts,
                          const irx_member *leader, irx__work_difference work)
{
    const irx__job_findings *jobs = facts->jobs;
    if (work.other_has_more && IRX__RULE(PLACEMENT_STOPS_NO_WORK)) {
        return (verdict){.conflict = jobs->leader_lacks ? IRX__CONFLICT_WORK : IRX__CONFLICT_NONE};
    }
    if (!jobs->member_lacks || IRX__LEFT_OUT(TICK_NO_BOUNCE)) {
        return (verdict){.takes_over = jobs->is_waiting && IRX__RULE(TICK_TAKE_OVER)};
    }
    if (!jobs->leader_lacks) {
        return (verdict){};
    }
    if (work.other_may_have_more && IRX__RULE(PLACEMENT_MAY_STOP_WORK)) {
        return (verdict){.conflict = IRX__CONFLICT_WORK};
    }
    if (is_preferred(facts, leader)) {
        return (verdict){.conflict = IRX__CONFLICT_PREFERRED};
    }
    /* The other could never have its turn. A new leader may only be late with its list. */
    if (work.other_lacks && IRX__RULE(PLACEMENT_TURN_RETURNS)) {
        return (verdict){.conflict = placement->missing.is_confirmed ? IRX__CONFLICT_JOBS
                                                                     : IRX__CONFLICT_NONE};
    }
    if (!jobs->can_alternate || IRX__LEFT_OUT(PLACEMENT_TURNS)) {
        return (verdict){.conflict = IRX__CONFLICT_ALIKE};
    }
    /* After a tick was missed for it, the next one is to find this member leading. */
    return (verdict){.takes_turn = jobs->is_waiting || placement->request.is_unanswered};
}

static verdict judge_work(const irx__placement_facts *facts, const irx_member *leader,
                          irx__placement_plan *plan)
{
    if ((plan->difference.other_has_more && IRX__RULE(PLACEMENT_STOPS_NO_WORK)) ||
        (plan->difference.other_may_have_more && IRX__RULE(PLACEMENT_MAY_STOP_WORK))) {
        return (verdict){.conflict = IRX__CONFLICT_WORK};
    }
    if (is_preferred(facts, leader)) {
        return (verdict){.conflict = IRX__CONFLICT_PREFERRED};
    }
    plan->compares_jobs = true;
    if (facts->jobs->may_lack && IRX__RULE(PLACEMENT_STOPS_NO_JOB)) {
        return (verdict){.conflict = IRX__CONFLICT_JOBS};
    }
    /* Something that is not listed feeds that queue, and this member may not have it. */
    if (plan->difference.has_lone_queue && facts->jobs->is_compared &&
        !facts->jobs->leader_has_jobs && IRX__RULE(PLACEMENT_LONE_QUEUE)) {
        return (verdict){.conflict = IRX__CONFLICT_WORK};
    }
    return (verdict){.takes_over = IRX__RULE(PLACEMENT_TAKES_OVER)};
}

/* The work that ran before a handover goes before that of a member which has only happened to be next. */
static void reclaim(verdict *found)
{
    if (found->conflict == IRX__CONFLICT_WORK || found->conflict == IRX__CONFLICT_JOBS) {
        *found = (verdict){.takes_over = true};
    }
}

/* ---- the request ----------------------------------------------------------------------------- */

/* A tick can wait for the leader's runs. Supervised work is not being done meanwhile. */
static void time_request(irx__request_state *request, const irx__placement_facts *facts,
                         bool is_excused, irx__placement_plan *plan)
{
    if (request->term != facts->term) {
        *request = (irx__request_state){
            .term = facts->term, .since_ms = facts->now_ms, .is_excused = true};
    }
    if (is_excused || request->is_excused) {
        request->counts_from_ms = facts->now_ms;
    }
    request->is_excused = is_excused;
    const int64_t limit_ms = request->counts_from_ms + facts->timeout_ms + 2 * facts->patience_ms;
    if (!is_excused && !irx__placement_awaits(plan, facts, limit_ms)) {
        request->is_unanswered = IRX__RULE(PLACEMENT_UNANSWERED);
    }
}

/* True if it is time, which then comes again after `every_ms`. */
static bool repeats(int64_t *at_ms, int64_t every_ms, const irx__placement_facts *facts,
                    irx__placement_plan *plan)
{
    const bool is_due = facts->now_ms >= *at_ms;
    *at_ms = is_due ? facts->now_ms + every_ms : *at_ms;
    (void)irx__placement_awaits(plan, facts, *at_ms);
    return is_due;
}

static bool is_request_stored(const irx__placement_facts *facts)
{
    const irx_member *row = irx__placement_row(facts, facts->self);
    const irx__work_list list = row ? irx__work_list_of(row, facts->metas) : (irx__work_list){};
    return irx__work_list_requests(&list, facts->term);
}

static void ask(irx__request_state *request, const irx__placement_facts *facts, verdict jobs,
                verdict work, irx__placement_plan *plan)
{
    const irx__job_findings *found = facts->jobs;
    const bool for_work = work.takes_over && found->is_compared;
    time_request(request, facts, !work.takes_over && found->leader_runs && !found->is_urgent, plan);
    /* A standby that has all jobs goes first, because that ends the turns. */
    const int64_t turn_ms = request->since_ms + facts->patience_ms / 4;
    const bool for_turn = jobs.takes_turn && !(IRX__RULE(PLACEMENT_TURN_LAST) &&
                                               irx__placement_awaits(plan, facts, turn_ms));
    plan->requests = jobs.takes_over || for_turn || for_work;
    plan->takes_turn = jobs.takes_turn;
    plan->lists_work |= plan->requests;
    plan->notifies = plan->requests && is_request_stored(facts) && IRX__RULE(PLACEMENT_NOTIFIES) &&
                     repeats(&request->notifies_at_ms, facts->patience_ms, facts, plan);
    /* A run may begin just as the leader yields, so it first gets time to choose the moment itself. */
    plan->insists = (jobs.takes_over && (found->is_urgent || !found->leader_runs)) ||
                    (for_work && !found->leader_runs && IRX__RULE(PLACEMENT_INSISTS) &&
                     !irx__placement_awaits(plan, facts, request->since_ms + INSISTS_AFTER_MS));
    plan->asks =
        plan->insists && repeats(&request->asks_at_ms, facts->patience_ms / 4, facts, plan);
    if (request->is_unanswered && jobs.takes_turn) {
        plan->job_conflict = IRX__CONFLICT_UNANSWERED;
    }
    if (request->is_unanswered && work.takes_over) {
        plan->work_conflict = IRX__CONFLICT_UNANSWERED;
    }
}

void irx__placement_stand_by(irx__placement *placement, const irx__placement_facts *facts,
                             irx__placement_plan *plan)
{
    const irx_member *leader =
        facts->may_take_over ? irx__placement_row(facts, facts->leader) : nullptr;
    if (placement->request.term != facts->term) {
        placement->request = (irx__request_state){};
    }
    compare_work(placement, facts, leader, plan);
    verdict jobs = judge_jobs(placement, facts, leader, plan->difference);
    verdict work =
        leader && placement->missing.is_confirmed ? judge_work(facts, leader, plan) : (verdict){};
    if (irx__placement_has_strayed(placement, facts) && !is_preferred(facts, leader)) {
        reclaim(&jobs);
        reclaim(&work);
        plan->compares_jobs |= work.takes_over;
    }
    plan->job_conflict = jobs.conflict;
    plan->work_conflict = work.conflict;
    if (has_lacked_for_long(&placement->lack, facts, plan) && !placement->missing.is_confirmed) {
        plan->work_conflict =
            plan->difference.other_has_more ? IRX__CONFLICT_WORK : IRX__CONFLICT_JOBS;
    }
    if (work.takes_over) { /* its request is timed instead */
        placement->lack = (irx__lack_state){};
    }
    if (jobs.takes_over || jobs.takes_turn || work.takes_over) {
        placement->asked = facts->leader;
        ask(&placement->request, facts, jobs, work, plan);
    } else if (placement->request.term > 0) { /* that leader has the work after all */
        placement->asked = (irx_id){};
        placement->request = (irx__request_state){};
    }
}
