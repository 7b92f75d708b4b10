/* One step of the rules. takeover.c has those of a standby, and handover.c those of a leader. */
#include "placement/rules.h"

bool irx__placement_awaits(irx__placement_plan *plan, const irx__placement_facts *facts,
                           int64_t at_ms)
{
    if (facts->now_ms < at_ms && at_ms < plan->wake_ms) {
        plan->wake_ms = at_ms;
    }
    return facts->now_ms < at_ms;
}

const irx_member *irx__placement_row(const irx__placement_facts *facts, irx_id session)
{
    return irx__member_find(facts->members, facts->member_count, session);
}

irx__preference irx__placement_rank(irx__preference given, bool is_idle, bool preempts)
{
    if (preempts) {
        return (irx__preference){IRX_PRIORITY_MAX, true, given.is_newest_first};
    }
    return is_idle && IRX__RULE(PLACEMENT_IDLE) ? irx__preference_idle(given) : given;
}

irx__placement_plan irx__placement_advance(irx__placement *placement,
                                           const irx__placement_facts *facts)
{
    irx__placement_plan plan = {.wake_ms = INT64_MAX};
    irx__placement_watch_failures(placement, facts);
    irx__placement_stand_by(placement, facts, &plan);
    if (facts->leads) {
        irx__placement_lead(placement, facts, &plan);
    }
    plan.preempts =
        plan.insists || (facts->leads && irx__placement_would_hand_back(placement, facts));
    return plan;
}
