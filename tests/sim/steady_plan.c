/* Turns a drawn plan into one with steady members. It draws from numbers of its own, so that other plans
 * of the same seed stay as they are. */
#include "sim.h"

enum { LEADER = -1, NOBODY = -2, LEASE_MS = 15000, HEARTBEAT_MS = 1000, OUTAGES = 6 };

static int64_t below(uint64_t *random, int64_t bound)
{
    return (int64_t)sim_draw(random, (uint64_t)bound);
}

/* A stale replica takes over within the lease, and the leader meets another fault at about that time. */
static void add_double_fault(sim_plan *plan, uint64_t *random, sim_kinds kinds)
{
    static const sim_kind SECOND[] = {SIM_EXIT, SIM_STOP,  SIM_RESIGN,
                                      SIM_CUT,  SIM_PAUSE, SIM_PUBLISH};
    const int64_t at_ms = 1000 + below(random, plan->length_ms - 3000);
    const int64_t down_ms = 1 + below(random, 600), lag_ms = below(random, 3000);
    const int64_t second_ms = at_ms - 200 + below(random, down_ms + 400);
    const int64_t for_ms = 1 + below(random, 3000);
    const sim_kind second = SECOND[sim_draw(random, sizeof SECOND / sizeof *SECOND)];
    const sim_fault faults[] = {
        {at_ms, SIM_BACK, NOBODY, down_ms, lag_ms},
        {second_ms, second, LEADER, for_ms, 0},
        {second_ms - 1, SIM_DEAFEN, LEADER, 100, 100},
        {at_ms + down_ms + 200, SIM_BACK, NOBODY, down_ms, lag_ms},
    };
    const size_t count = 2 + sim_draw(random, 3);
    for (size_t i = 0; i < count; i++) {
        if (kinds & SIM_BIT(faults[i].kind)) {
            sim_plan_add(plan, faults[i]);
        }
    }
}

static void draw_sidecars(sim_plan *plan, uint64_t *random)
{
    for (size_t i = 0; i < plan->fault_count; i++) {
        if (plan->faults[i].kind == SIM_EXIT) {
            plan->faults[i].by = below(random, SIM_EXIT_WAYS);
        }
    }
}

void sim_plan_make_steady(sim_plan *plan, sim_kinds kinds)
{
    uint64_t random = plan->seed ^ UINT64_C(0x6a09e667f3bcc909);
    const bool is_mixed = sim_draw(&random, 2) == 0;
    bool has_one_timeout = true; /* or else no data may be lost: see draw_timeouts */
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        plan->steady[i] = !is_mixed || sim_draw(&random, 2) == 0;
        has_one_timeout &= plan->timeout_ms[i] == plan->timeout_ms[0];
    }
    for (size_t i = 0; i < plan->fault_count; i++) {
        if (plan->faults[i].kind == SIM_CRASH && sim_draw(&random, 2) == 0) {
            plan->faults[i].kind = SIM_EXIT;
        }
    }
    for (int64_t left = below(&random, 4); left > 0 && has_one_timeout; left--) {
        add_double_fault(plan, &random, kinds);
    }
    draw_sidecars(plan, &random);
}

/* Returns when it is over. */
static int64_t add_outage(sim_plan *plan, uint64_t *random, int64_t at_ms)
{
    static const sim_kind KINDS[] = {SIM_DOWN, SIM_BACK, SIM_REFUSE, SIM_CUT, SIM_RESET, SIM_EXIT};
    const sim_kind kind = KINDS[sim_draw(random, sizeof KINDS / sizeof *KINDS)];
    const int64_t longest_ms = (int64_t)LEASE_MS / 3 * 2 - 1;
    const int64_t for_ms = sim_draw(random, 2) == 0 ? longest_ms : 1 + below(random, longest_ms);
    const int64_t lag_ms = kind == SIM_BACK ? below(random, 3000) : 0;
    if (kind == SIM_CUT) {
        for (int i = 0; i < plan->members; i++) {
            sim_plan_add(plan, (sim_fault){at_ms, kind, i, for_ms, 0});
        }
        return at_ms + for_ms;
    }
    sim_plan_add(plan,
                 (sim_fault){at_ms, kind, kind == SIM_EXIT ? LEADER : NOBODY, for_ms, lag_ms});
    if (kind != SIM_EXIT && sim_draw(random, 2) == 0) {
        const sim_kind asked = sim_draw(random, 2) == 0 ? SIM_RESIGN : SIM_STOP;
        const int64_t after_ms = 10 + below(random, for_ms + HEARTBEAT_MS);
        sim_plan_add(plan, (sim_fault){at_ms + after_ms, asked, LEADER, LEASE_MS, 0});
    }
    return at_ms + for_ms;
}

/* With the profile's own figures, and time to recover between outages. */
void sim_plan_make_maintenance(sim_plan *plan)
{
    uint64_t random = plan->seed ^ UINT64_C(0xbb67ae8584caa73b);
    plan->is_maintenance = true;
    plan->drills = false;
    plan->members += plan->members == 1;
    plan->heartbeat_ms = HEARTBEAT_MS;
    plan->fault_count = 0;
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        plan->steady[i] = 1;
        plan->timeout_ms[i] = LEASE_MS;
        plan->start_ms[i] %= HEARTBEAT_MS;
        plan->observer[i] = false;
        plan->rate_ppm[i] = plan->rate_ppm[i] * 5000 / plan->drift_ppm;
    }
    plan->drift_ppm = 5000;
    const int64_t recovery_ms = (int64_t)LEASE_MS / 2 * 3;
    plan->length_ms = recovery_ms;
    for (int i = 0; i < OUTAGES; i++) {
        const int64_t at_ms = plan->length_ms + below(&random, LEASE_MS);
        plan->length_ms = add_outage(plan, &random, at_ms) + recovery_ms;
    }
    draw_sidecars(plan, &random);
}
