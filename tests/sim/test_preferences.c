/* Preferences in the simulator: every invariant under every fault, and how often leadership moves. */
#include "cmocka_all.h"
#include "sim.h"

#include <stdlib.h>
#include <string.h>

static sim_report run(const sim_plan *plan)
{
    sim_report report = {0};
    sim_run(plan, &report, NULL);
    if (report.failed != SIM_INV_NONE) {
        sim_plan_print(plan, stderr);
        fail_msg("%s: %s", sim_invariant_word(report.failed), report.failure);
    }
    return report;
}

static void every_invariant_holds_under_all_faults(void **state)
{
    (void)state;
    const char *tests = getenv("INTERREX_TESTS");
    const uint64_t seeds = tests && strcmp(tests, "all") == 0 ? 10000 : 600;
    sim_wish wish = {0};
    assert_true(sim_kinds_parse("all,prefer", &wish.kinds));
    uint64_t preemptions = 0, priorities = 0, withdrawals = 0, uses = 0;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        sim_plan plan;
        sim_plan_draw(&plan, seed, &wish);
        const sim_report report = run(&plan);
        preemptions += report.preemptions;
        priorities += report.faults[SIM_PRIORITY];
        withdrawals += report.faults[SIM_ELIGIBLE];
        uses += report.faults[SIM_USE];
    }
    assert_true(preemptions > 100 && priorities > 100 && withdrawals > 100 && uses > 100);
}

/* Four members that start in turn; the last is the favourite. */
static sim_plan with_favourite(uint64_t seed, int64_t length_ms)
{
    sim_plan plan;
    sim_plan_default(&plan);
    plan.seed = seed;
    plan.members = 4;
    plan.length_ms = length_ms;
    plan.protocol = seed % 2 == 0 ? IRX_PROTOCOL_LEASE : IRX_PROTOCOL_QUORUM;
    for (int i = 0; i < plan.members; i++) {
        plan.start_ms[i] = (int64_t)i * 100;
    }
    plan.priority[3] = 2;
    plan.preempts[3] = 1;
    return plan;
}

static void add_crash_loop(sim_plan *plan, int64_t period_ms, int64_t away_ms)
{
    for (int64_t at_ms = period_ms; at_ms < plan->length_ms; at_ms += period_ms) {
        sim_plan_add(plan, (sim_fault){at_ms, SIM_CRASH, 3, away_ms, 0});
    }
}

static void a_crash_loop_causes_at_most_two_handovers(void **state)
{
    (void)state;
    static const int64_t PERIODS_MS[] = {1000, 3000, 5000, 6500, 9000, 20000, 100000, 500000};
    for (size_t i = 0; i < sizeof PERIODS_MS / sizeof PERIODS_MS[0]; i++) {
        for (uint64_t seed = 0; seed < 4; seed++) {
            sim_plan plan = with_favourite(seed, 12 * PERIODS_MS[i]);
            add_crash_loop(&plan, PERIODS_MS[i], seed < 2 ? 100 : 900);
            const sim_report report = run(&plan);
            assert_in_range(report.preemptions, PERIODS_MS[i] >= 9000,
                            PERIODS_MS[i] < 4500 ? 0 : 2);
            assert_in_range(report.elected, 1, 1 + 2 * report.preemptions);
        }
    }
}

static void a_crash_loop_does_not_keep_a_stable_candidate_waiting(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 4; seed++) {
        sim_plan plan = with_favourite(seed, 30000);
        plan.priority[2] = plan.preempts[2] = 1;
        add_crash_loop(&plan, 2000, 100);
        const sim_report report = run(&plan);
        assert_int_equal(report.preemptions, 1);
        assert_int_equal(report.elected, 2);
    }
}

/* A frozen process keeps its presence. The tries become rarer, and none costs a takeover delay. */
static void a_hung_favourite_costs_its_head_start(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 8; seed++) {
        sim_plan plan = with_favourite(seed, 120000);
        plan.members = seed < 4 ? 4 : 2;
        plan.priority[1] = plan.preempts[1] = seed >= 4;
        sim_plan_add(&plan, (sim_fault){2000, SIM_PAUSE, plan.members - 1, plan.length_ms, 0});
        const sim_report report = run(&plan);
        assert_in_range(report.preemptions, 1, 8);
        assert_int_equal(report.elected, report.preemptions + 1);
        assert_in_range(report.longest_handover_ns, 1, 550 * SIM_MS);
    }
}

/* Otherwise the leader's own release would elect a near standby, again and again. */
static void a_distant_favourite_leads_after_one_preemption(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 8; seed++) {
        sim_plan plan = with_favourite(seed, 30000);
        sim_plan_add(&plan, (sim_fault){2000, SIM_SLOW, 3, plan.length_ms, 50});
        const sim_report report = run(&plan);
        assert_int_equal(report.preemptions, 1);
        assert_int_equal(report.elected, 2);
    }
}

/* The first member transfers to the last, which has `fault`. A resignation counts only from a leader. */
static bool leads_after_a_transfer(uint64_t seed, sim_fault fault, int member)
{
    sim_plan plan = with_favourite(seed, 10000);
    plan.priority[3] = plan.preempts[3] = 0;
    sim_plan_add(&plan, fault);
    sim_plan_add(&plan, (sim_fault){3000, SIM_TRANSFER, 0, 0, 3});
    sim_plan_add(&plan, (sim_fault){3600, SIM_RESIGN, member, 0, 0});
    return run(&plan).faults[SIM_RESIGN] == 1;
}

static void a_transfer_waits_for_a_slow_successor_but_not_for_a_frozen_one(void **state)
{
    (void)state;
    const int anyone = -1;
    for (uint64_t seed = 0; seed < 8; seed++) {
        assert_true(leads_after_a_transfer(seed, (sim_fault){2900, SIM_SLOW, 3, 1000, 80}, 3));
        assert_true(leads_after_a_transfer(seed, (sim_fault){2900, SIM_PAUSE, 3, 400, 0}, 3));
        assert_true(leads_after_a_transfer(seed, (sim_fault){2900, SIM_PAUSE, 3, 5000, 0}, anyone));
    }
}

/* The first member stops or resigns while the last, which a preference ranks first, has `fault`. */
static bool leads_after_a_release(uint64_t seed, sim_fault fault, int member)
{
    sim_plan plan = with_favourite(seed, 10000);
    plan.preempts[3] = 0;
    for (int i = 0; seed & 2 && i < plan.members; i++) {
        plan.priority[i] = 0;
        plan.newest[i] = 1;
    }
    sim_plan_add(&plan, fault);
    sim_plan_add(&plan, (sim_fault){3000, seed & 4 ? SIM_STOP : SIM_RESIGN, 0, 0, 0});
    sim_plan_add(&plan, (sim_fault){3600, SIM_RESIGN, member, 0, 0});
    return run(&plan).faults[SIM_RESIGN] == (seed & 4 ? 1 : 2);
}

static void a_release_waits_for_a_slow_preferred_candidate_but_not_for_a_frozen_one(void **state)
{
    (void)state;
    const int anyone = -1;
    for (uint64_t seed = 0; seed < 16; seed++) {
        assert_true(leads_after_a_release(seed, (sim_fault){2900, SIM_SLOW, 3, 1000, 80}, 3));
        assert_true(leads_after_a_release(seed, (sim_fault){2900, SIM_PAUSE, 3, 400, 0}, 3));
        assert_true(leads_after_a_release(seed, (sim_fault){2900, SIM_PAUSE, 3, 5000, 0}, anyone));
    }
}

/* The preemption begins after about 5 s, and its drain limit is 1 s. The invariant `drain` checks when the
 * leadership ends, with short and endless work, and with each fault during the wait. */
static void a_preemption_waits_for_overdue_work(void **state)
{
    (void)state;
    static const sim_kind FAULTS[] = {SIM_PUBLISH, SIM_STOP,  SIM_ELIGIBLE, SIM_CUT,
                                      SIM_PAUSE,   SIM_CRASH, SIM_SILENCE,  SIM_DROP};
    for (size_t i = 0; i < sizeof FAULTS / sizeof *FAULTS; i++) {
        for (uint64_t seed = 0; seed < 4; seed++) {
            sim_plan plan = with_favourite(seed, 60000);
            plan.stall_limit_ms = 2000;
            sim_plan_add(&plan, (sim_fault){3000, SIM_WORK, 0, seed < 2 ? 12000 : 50000, 0});
            sim_plan_add(&plan, (sim_fault){10000, FAULTS[i], 0, 4000, 0});
            const sim_report report = run(&plan);
            assert_int_equal(report.faults[SIM_WORK], 1);
            assert_true(report.preemptions >= 1 && report.elected >= 2);
        }
    }
}

/* Four old members are replaced one by one, the leader first, each after its replacement is up. */
static void newest_first_makes_a_rolling_deploy_one_handover(void **state)
{
    (void)state;
    for (int64_t is_newest = 0; is_newest <= 1; is_newest++) {
        sim_plan plan;
        sim_plan_default(&plan);
        plan.members = 8;
        for (int i = 0; i < 4; i++) {
            plan.newest[i] = plan.newest[4 + i] = is_newest;
            plan.start_ms[i] = (int64_t)i * 100;
            plan.start_ms[4 + i] = 3000 + (int64_t)i * 1000;
            sim_plan_add(&plan, (sim_fault){plan.start_ms[4 + i] + 200, SIM_STOP, i, 0, 0});
        }
        assert_int_equal(run(&plan).elected, is_newest ? 2 : 5);
    }
}

/* Four members that start in turn, with every mix of preferences. Those from `first_worker` on have work. */
static sim_plan with_idle(uint64_t seed, int first_worker, int64_t length_ms)
{
    sim_plan plan = with_favourite(seed, length_ms);
    for (int i = 0; i < plan.members; i++) {
        plan.idle[i] = i < first_worker;
        plan.priority[i] = seed & 2 ? 2 - i : 0;
        plan.preempts[i] = (seed & 4) != 0;
        plan.newest[i] = (seed & 8) != 0;
    }
    return plan;
}

static void an_idle_leader_hands_over_once_whatever_the_preferences(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 32; seed++) {
        const sim_plan plan = with_idle(seed, seed < 16 ? 3 : 1, 60000);
        const sim_report report = run(&plan);
        assert_int_equal(report.preemptions, 1);
        assert_int_equal(report.elected, 2);
    }
}

static void leadership_stays_where_no_candidate_has_work(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 32; seed++) {
        sim_plan plan = with_idle(seed, seed < 16 ? 4 : 3, 60000);
        plan.priority[0] = SIM_PRIORITY_LEAST;
        if (seed >= 16) {
            sim_plan_add(&plan, (sim_fault){1000, SIM_ELIGIBLE, 3, plan.length_ms - 1000, 0});
            sim_plan_add(&plan, (sim_fault){plan.length_ms - 100, SIM_RESIGN, 0, 0, 0});
        }
        const sim_report report = run(&plan);
        assert_int_equal(report.faults[SIM_RESIGN], seed >= 16); /* the first member still led */
        assert_in_range(report.elected, 1, seed < 16 ? 1 : 3);
    }
}

static void members_that_find_work_together_keep_their_leader(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 16; seed++) {
        sim_plan plan = with_idle(seed, 4, 30000);
        for (int i = 0; i < plan.members; i++) {
            sim_plan_add(&plan, (sim_fault){10000 - (int64_t)i * 900, SIM_USE, i, 0, 0});
        }
        assert_int_equal(run(&plan).elected, 1);
    }
}

/* The waits double from 3 s to a minute. Two idle members may each back off in turn. */
static void an_idle_leader_backs_off_from_a_worker_that_cannot_lead(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 16; seed++) {
        sim_plan plan = with_idle(seed, 3, 600000);
        plan.stall_limit_ms = 1000;
        sim_plan_add(&plan, (sim_fault){1000, seed % 3 ? SIM_PAUSE : SIM_SILENCE, 3,
                                        plan.length_ms - 1000, 0});
        const sim_report report = run(&plan);
        assert_in_range(report.preemptions, 12, 26);
        assert_int_equal(report.elected, report.preemptions + 1);
    }
}

static void a_dead_worker_gets_no_handover(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 16; seed++) {
        sim_plan plan = with_idle(seed, 3, 30000);
        sim_plan_add(&plan, (sim_fault){2500, SIM_CRASH, 3, 27000, 0});
        sim_plan_add(&plan, (sim_fault){29000, SIM_RESIGN, 0, 0, 0});
        const sim_report report = run(&plan);
        assert_int_equal(report.faults[SIM_RESIGN], 1); /* the first member still led */
        assert_in_range(report.preemptions, 0, 1);
    }
}

static void a_worker_that_keeps_restarting_leads_in_each_life(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 16; seed++) {
        sim_plan plan = with_idle(seed, 3, 120000);
        add_crash_loop(&plan, 10000, 900);
        const sim_report report = run(&plan);
        assert_int_equal(report.preemptions, 12);
        assert_int_equal(report.elected, 24);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_invariant_holds_under_all_faults),
        cmocka_unit_test(a_crash_loop_causes_at_most_two_handovers),
        cmocka_unit_test(a_crash_loop_does_not_keep_a_stable_candidate_waiting),
        cmocka_unit_test(a_hung_favourite_costs_its_head_start),
        cmocka_unit_test(a_distant_favourite_leads_after_one_preemption),
        cmocka_unit_test(a_transfer_waits_for_a_slow_successor_but_not_for_a_frozen_one),
        cmocka_unit_test(a_release_waits_for_a_slow_preferred_candidate_but_not_for_a_frozen_one),
        cmocka_unit_test(a_preemption_waits_for_overdue_work),
        cmocka_unit_test(newest_first_makes_a_rolling_deploy_one_handover),
        cmocka_unit_test(an_idle_leader_hands_over_once_whatever_the_preferences),
        cmocka_unit_test(leadership_stays_where_no_candidate_has_work),
        cmocka_unit_test(members_that_find_work_together_keep_their_leader),
        cmocka_unit_test(an_idle_leader_backs_off_from_a_worker_that_cannot_lead),
        cmocka_unit_test(a_dead_worker_gets_no_handover),
        cmocka_unit_test(a_worker_that_keeps_restarting_leads_in_each_life),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
