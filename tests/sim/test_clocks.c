/* A steady leader and its first standby vanish together, and a wall clock steps. */
#include "cmocka_all.h"
#include "sim.h"

enum { LEADER, FIRST, SECOND, HEARTBEAT_MS = 1000, LEASE_MS = 15000 };

/* A resignation counts only from a leader. */
static void expect_takeover_in_time(uint64_t seed, int stepped, int64_t after_ms, int64_t by_ms)
{
    sim_plan plan;
    sim_plan_default(&plan);
    plan.seed = seed;
    plan.members = 3;
    plan.length_ms = 70000;
    plan.heartbeat_ms = HEARTBEAT_MS;
    plan.takeover = IRX_TAKEOVER_FAST;
    plan.has_clocks = plan.glances = true;
    for (int i = 0; i < plan.members; i++) {
        plan.start_ms[i] = (int64_t)i * 100;
        plan.timeout_ms[i] = LEASE_MS;
        plan.steady[i] = 1;
    }
    const int64_t at_ms = 20000 + (int64_t)seed * 1130;
    sim_plan_add(&plan, (sim_fault){at_ms, SIM_VANISH, LEADER, 30000, 0});
    sim_plan_add(&plan, (sim_fault){at_ms, SIM_VANISH, FIRST, 30000, 0});
    sim_plan_add(&plan, (sim_fault){at_ms + after_ms, SIM_STEP, stepped, 0, by_ms});
    sim_plan_add(
        &plan, (sim_fault){at_ms + LEASE_MS + INT64_C(3) * HEARTBEAT_MS, SIM_RESIGN, SECOND, 0, 0});
    sim_report report = {0};
    sim_run(&plan, &report, NULL);
    if (report.failed != SIM_INV_NONE || report.faults[SIM_RESIGN] != 1) {
        sim_plan_print(&plan, stderr);
        fail_msg("%s", report.failed != SIM_INV_NONE ? report.failure : "the takeover is late");
    }
}

static void the_second_standby_takes_over_within_a_lease_and_three_heartbeats(void **state)
{
    (void)state;
    static const int64_t STEPS_MS[] = {-3600000, -3000, 1000, 6000, 3600000};
    for (size_t i = 0; i < sizeof STEPS_MS / sizeof *STEPS_MS; i++) {
        for (uint64_t seed = 0; seed < 15; seed++) {
            expect_takeover_in_time(seed, SECOND, 8000, STEPS_MS[i]);
            expect_takeover_in_time(seed, SECOND, -2500, STEPS_MS[i]);
        }
    }
}

static void so_it_does_after_a_step_of_the_leaders_clock(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 15; seed++) {
        expect_takeover_in_time(seed, LEADER, -2500, 6000);
        expect_takeover_in_time(seed, LEADER, -2500, -6000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_second_standby_takes_over_within_a_lease_and_three_heartbeats),
        cmocka_unit_test(so_it_does_after_a_step_of_the_leaders_clock),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
