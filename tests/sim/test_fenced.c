/* Elections whose writes are all fenced, as a feed's are, at the default pace. */
#include "cmocka_all.h"
#include "sim.h"

enum { LEADER, FIRST, HEARTBEAT_MS = 1000, LEASE_MS = 15000, SEEDS = 30, NOBODY = -2 };

static void make_fenced(sim_plan *plan)
{
    plan->heartbeat_ms = HEARTBEAT_MS;
    plan->takeover = IRX_TAKEOVER_FAST;
    plan->has_clocks = plan->glances = plan->is_fenced = true;
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        plan->timeout_ms[i] = LEASE_MS;
        plan->steady[i] = 1;
    }
}

static void expect_invariants(const sim_plan *plan, sim_report *report)
{
    sim_run(plan, report, nullptr);
    if (report->failed != SIM_INV_NONE) {
        sim_plan_print(plan, stderr);
        fail_msg("%s", report->failure);
    }
}

/* A resignation counts only from a leader. */
static void expect_leader_after(sim_fault fault, int leader, int64_t after_ms)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        sim_plan plan;
        sim_plan_default(&plan);
        make_fenced(&plan);
        plan.seed = seed;
        plan.members = 3;
        plan.length_ms = 90000;
        for (int i = 0; i < plan.members; i++) {
            plan.start_ms[i] = (int64_t)i * 100;
        }
        fault.at_ms = 20000 + (int64_t)seed * 570;
        sim_plan_add(&plan, fault);
        sim_plan_add(&plan, (sim_fault){fault.at_ms + after_ms, SIM_RESIGN, leader, 0, 0});
        sim_report report = {};
        expect_invariants(&plan, &report);
        if (report.faults[SIM_RESIGN] != 1) {
            sim_plan_print(&plan, stderr);
            fail_msg("member %d does not lead", leader + 1);
        }
    }
}

static void a_silent_owner_is_replaced_within_three_seconds(void **state)
{
    (void)state;
    static const sim_kind KINDS[] = {SIM_VANISH, SIM_PAUSE, SIM_CUT};
    for (size_t i = 0; i < sizeof KINDS / sizeof *KINDS; i++) {
        expect_leader_after((sim_fault){0, KINDS[i], LEADER, 30000, 0}, FIRST, 3000);
    }
}

static void an_owner_outlasts_an_outage_of_ten_seconds(void **state)
{
    (void)state;
    expect_leader_after((sim_fault){0, SIM_DOWN, NOBODY, 10000, 0}, LEADER, 20000);
}

static void no_fault_lets_a_former_owner_past_the_fence(void **state)
{
    (void)state;
    sim_wish wish = {.protocol = IRX_PROTOCOL_LEASE, .takeover = IRX_TAKEOVER_FAST};
    assert_true(sim_kinds_parse("members,network,store,ask,steady,clocks", &wish.kinds));
    sim_report report = {};
    for (uint64_t seed = 1; seed <= UINT64_C(10) * SEEDS; seed++) {
        sim_plan plan;
        sim_plan_draw(&plan, seed, &wish);
        make_fenced(&plan);
        plan.drills = false;
        expect_invariants(&plan, &report);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_silent_owner_is_replaced_within_three_seconds),
        cmocka_unit_test(an_owner_outlasts_an_outage_of_ten_seconds),
        cmocka_unit_test(no_fault_lets_a_former_owner_past_the_fence),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
