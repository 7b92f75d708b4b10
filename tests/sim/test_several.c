/* Several independent servers as one store (majority.h): elections hold while less than half of them fail, and
 * each of its rules is needed.
 *
 * INTERREX_SEEDS=N multiplies the share of seeds by N hundredths. */
#include "cmocka_all.h"
#include "medium/majority/majority.h"
#include "sim.h"

#include <stdlib.h>
#include <string.h>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
enum { SHARE = 10 };
#else
enum { SHARE = 100 };
#endif

/* The first of so many seeds that fails, with what failed in *report; 0: none does. */
static uint64_t find_failure_after(uint64_t skipped, sim_wish wish, uint64_t seeds,
                                   sim_report *report)
{
    assert_true(sim_kinds_parse("all", &wish.kinds));
    for (uint64_t seed = skipped + 1; seed <= skipped + seeds; seed++) {
        sim_plan plan;
        sim_plan_draw(&plan, seed, &wish);
        sim_run(&plan, report, NULL);
        if (report->failed != SIM_INV_NONE) {
            return seed;
        }
    }
    return 0;
}

static uint64_t find_failure_of(sim_wish wish, uint64_t seeds, sim_report *report)
{
    return find_failure_after(0, wish, seeds, report);
}

static uint64_t find_failure(int servers, irx_takeover takeover, uint32_t without, uint64_t seeds,
                             sim_report *report)
{
    sim_wish wish = {.servers = servers, .takeover = takeover, .without = without};
    return find_failure_of(wish, seeds, report);
}

static void less_than_half_may_fail(void **state)
{
    (void)state;
    const char *text = getenv("INTERREX_SEEDS");
    uint64_t seeds = 10 * (text ? strtoull(text, NULL, 10) : SHARE);
    for (int i = 0; i < 6; i++) {
        int servers = 3 + i / 2;
        irx_takeover takeover = i % 2 == 0 ? IRX_TAKEOVER_SAFE : IRX_TAKEOVER_FAST;
        sim_report report = {0};
        uint64_t seed = find_failure(servers, takeover, 0, seeds, &report);
        if (seed != 0) {
            fail_msg("%s: %s; interrex-sim --servers %d --takeover %s --seeds 1 --seed %llu",
                     sim_invariant_word(report.failed), report.failure, servers,
                     i % 2 == 0 ? "safe" : "fast", (unsigned long long)seed);
        }
        assert_true(report.elected > 0);
    }
}

static void the_published_value_lasts(void **state)
{
    (void)state;
    const char *text = getenv("INTERREX_SEEDS");
    uint64_t seeds = 2 * (text ? strtoull(text, NULL, 10) : SHARE);
    for (int i = 0; i < 6; i++) {
        sim_wish wish = {.servers = 3 + i / 2, .values = true};
        wish.takeover = i % 2 == 0 ? IRX_TAKEOVER_SAFE : IRX_TAKEOVER_FAST;
        sim_report report = {0};
        uint64_t seed = find_failure_of(wish, seeds, &report);
        if (seed != 0) {
            fail_msg(
                "%s: %s; interrex-sim --servers %d --values --takeover %s --seeds 1 --seed %llu",
                sim_invariant_word(report.failed), report.failure, wish.servers,
                i % 2 == 0 ? "safe" : "fast", (unsigned long long)seed);
        }
        assert_true(report.acknowledged_publishes > 0);
    }
}

static void every_rule_is_needed(void **state)
{
    (void)state;
    static const struct {
        irx__majority_rule rule;
        const char *invariants; /* whichever fails first */
        int servers;            /* of which it is noticed soonest */
    } NOTICED[] = {
        {IRX_MAJORITY_HALF, "late,tokens", 3},       {IRX_MAJORITY_HOLD, "exclusion", 3},
        {IRX_MAJORITY_EMPTY, "tokens,exclusion", 3}, {IRX_MAJORITY_RESTART, "tokens", 3},
        {IRX_MAJORITY_EXACT, "tokens", 3},           {IRX_MAJORITY_CONFIRMED, "exclusion", 5},
        {IRX_MAJORITY_HIGHEST, "tokens", 3},         {IRX_MAJORITY_FLOOR, "tokens", 3},
        {IRX_MAJORITY_REGAIN, "liveness", 3},        {IRX_MAJORITY_GIVE_BACK, "liveness", 4},
    };
    static const struct {
        irx__majority_rule rule;
        const char *invariant;
    } WITH_VALUES[] = {
        {IRX_MAJORITY_CHOSEN, "register"},   {IRX_MAJORITY_INHERIT, "register"},
        {IRX_MAJORITY_ANNOUNCE, "register"}, {IRX_MAJORITY_UNSURE, "register"},
        {IRX_MAJORITY_WITNESS, "register"},  {IRX_MAJORITY_OUTRANKED, "tokens"},
    };
    const size_t with_values = sizeof WITH_VALUES / sizeof WITH_VALUES[0];
    for (size_t i = 0; i < with_values; i++) {
        sim_wish wish = {.servers = 3, .values = true, .without = 1U << WITH_VALUES[i].rule};
        sim_report report = {0};
        uint64_t seed = find_failure_of(wish, 8000, &report);
        print_message("left out: %s: %s (seed %llu)\n", sim_invariant_word(report.failed),
                      report.failure, (unsigned long long)seed);
        assert_string_equal(sim_invariant_word(report.failed), WITH_VALUES[i].invariant);
    }
    const size_t with_changes = 5; /* test_changes.c */
    assert_int_equal(sizeof NOTICED / sizeof NOTICED[0] + with_values + with_changes,
                     IRX_MAJORITY_RULES);
    for (size_t i = 0; i < sizeof NOTICED / sizeof NOTICED[0]; i++) {
        sim_report report = {0};
        const sim_wish wish = {.servers = NOTICED[i].servers,
                               .takeover = IRX_TAKEOVER_SAFE,
                               .without = UINT32_C(1) << NOTICED[i].rule};
        /* Only one run in thousands needs these two rules, so the search begins near one. */
        const uint64_t skipped = NOTICED[i].rule == IRX_MAJORITY_CONFIRMED   ? 84500
                                 : NOTICED[i].rule == IRX_MAJORITY_GIVE_BACK ? 3650
                                                                             : 0;
        uint64_t seed = find_failure_after(skipped, wish, 8000, &report);
        print_message("left out: %s: %s (seed %llu)\n", sim_invariant_word(report.failed),
                      report.failure, (unsigned long long)seed);
        assert_int_not_equal(seed, 0);
        assert_non_null(strstr(NOTICED[i].invariants, sim_invariant_word(report.failed)));
    }
}

/* What the engine is shown once two of three servers have answered, the first one last. */
static irx_result look(irx__majority *m, irx_op *op, irx_record first, irx_record second)
{
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    irx_result result;
    op->id++;
    irx__majority_ask(m, op, 0, asks);
    const irx_result answers[] = {
        {.id = op->id, .has_record = true, .record = first},
        {.id = op->id, .has_record = true, .record = second},
    };
    assert_int_equal(irx__majority_answer(m, 1, &answers[1], 0, &result), IRX_VERDICT_NONE);
    assert_int_equal(irx__majority_answer(m, 0, &answers[0], 1, &result), IRX_VERDICT_RESULT);
    assert_true(result.has_record);
    return result;
}

/* One server missed the release, and still has the successor of an earlier one. */
static void the_newest_release_names_the_successor(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op op = {.kind = IRX_OP_READ, .session = {0, 9}};
    irx_result shown = look(&m, &op, (irx_record){.term = 7, .successor = {0, 1}},
                            (irx_record){.term = 6, .successor = {0, 4}});
    assert_int_equal(shown.record.successor.lo, 1);
}

/* Two servers are vacant, but one of them lags, and the third was never held. */
static void a_server_that_catches_up_ends_the_wait(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op op = {.kind = IRX_OP_READ, .session = {0, 9}, .epoch = {0, 1}, .hold_ns = 1000};
    const irx_record vacant = {.term = 7}, blank = {0};
    look(&m, &op, vacant, blank);
    irx_result late = {.id = op.id, .has_record = true, .record = vacant}, result;
    irx__majority_answer(&m, 2, &late, 2, &result);
    look(&m, &op, vacant, blank);
    look(&m, &op, vacant, blank);
    op.kind = IRX_OP_CLAIM;
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    late.id = ++op.id;
    irx__majority_ask(&m, &op, 3, asks);
    assert_int_equal(asks[0].kind, IRX_OP_READ);
    irx__majority_answer(&m, 0, &late, 4, &result);
    irx__majority_answer(&m, 1, &(irx_result){.id = op.id, .has_record = true}, 4, &result);
    assert_true(irx_id_none(result.record.epoch)); /* the engine would wait for a hold */
    assert_int_equal(irx__majority_answer(&m, 2, &late, 5, &result), IRX_VERDICT_NEWS);
    assert_true(irx_id_equal(result.record.epoch, op.epoch));
}

/* The third server had the leader still, as far as was known, when the others had answered. */
static void an_answer_that_comes_late_is_news(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op op = {.kind = IRX_OP_READ, .session = {0, 9}};
    const irx_record held = {.term = 7, .session = {0, 1}, .beat = 1}, vacant = {.term = 7};
    look(&m, &op, vacant, held);
    irx_result late = {.id = op.id, .has_record = true, .record = held}, result;
    assert_int_equal(irx__majority_answer(&m, 2, &late, 2, &result), IRX_VERDICT_NONE);
    look(&m, &op, vacant, held);
    late = (irx_result){.id = op.id, .has_record = true, .record = vacant};
    assert_int_equal(irx__majority_answer(&m, 2, &late, 3, &result), IRX_VERDICT_NEWS);
    assert_int_equal(irx__majority_answer(&m, 2, &late, 3, &result), IRX_VERDICT_NONE);

    /* So is one to the operation before: else the engine would see it a poll later, and wait anew. */
    m = (irx__majority){.count = 3};
    look(&m, &op, vacant, held);
    late.id = op.id;
    look(&m, &op, vacant, held);
    assert_int_equal(irx__majority_answer(&m, 2, &late, 2, &result), IRX_VERDICT_NEWS);
}

/* The engine's hold must not begin before that of the servers that it will claim. */
static void a_glance_amid_a_renewal_leaves_it_to_the_next(void **state)
{
    (void)state;
    const irx_record old = {.term = 7, .session = {0, 1}, .beat = 4};
    const irx_record renewed = {.term = 7, .session = {0, 1}, .beat = 5};
    for (int completes = 0; completes < 2; completes++) {
        irx__majority m = {.count = 3};
        irx_op op = {.kind = IRX_OP_READ, .session = {0, 9}, .glance = true};
        assert_int_equal(look(&m, &op, old, old).record.beat, 4);
        assert_int_equal(look(&m, &op, renewed, old).record.beat, 4);
        assert_int_equal(look(&m, &op, renewed, completes ? renewed : old).record.beat, 5);
    }
}

/* The leader's own server showed the last renewal and fell silent. The third answered at `late_ns`. */
static bool waits_another_hold(int64_t late_ns)
{
    irx__majority m = {.count = 3};
    irx_op op = {.kind = IRX_OP_READ, .session = {0, 9}, .epoch = {0, 1}, .hold_ns = 1000};
    const irx_record held = {.term = 7, .session = {0, 1}, .beat = 4};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    look(&m, &op, held, held);
    irx_result answer = {.id = op.id, .has_record = true, .record = held}, result;
    irx__majority_answer(&m, 2, &answer, late_ns, &result);
    op.id++;
    irx__majority_ask(&m, &op, 500, asks);
    irx__majority_answer(&m, 0, &(irx_result){.id = op.id, .status = IRX_RESULT_FAILED}, 500,
                         &result);
    op.kind = IRX_OP_CLAIM;
    answer.id = ++op.id;
    irx__majority_ask(&m, &op, 1001, asks);
    assert_int_equal(asks[1].kind, IRX_OP_READ);
    assert_int_equal(asks[2].kind, IRX_OP_READ);
    irx__majority_answer(&m, 1, &answer, 1002, &result);
    assert_int_equal(irx__majority_answer(&m, 2, &answer, 1002, &result), IRX_VERDICT_LOST);
    return !irx_id_equal(result.record.epoch, op.epoch);
}

static void a_claim_that_is_slightly_early_costs_no_second_hold(void **state)
{
    (void)state;
    assert_false(waits_another_hold(200));
    assert_true(waits_another_hold(400));
}

static void a_repeated_join_keeps_its_number(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op op = {.kind = IRX_OP_JOIN, .session = {0, 9}, .join = 100};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    const irx_record vacant = {.term = 7};
    irx__majority_ask(&m, &op, 0, asks);
    op.join = 200;
    irx__majority_ask(&m, &op, 0, asks);
    assert_int_equal(asks[2].join, 100);
    assert_int_equal(look(&m, &op, vacant, vacant).join, 100);
    op.session.lo++;
    assert_int_equal(look(&m, &op, vacant, vacant).join, 200);
}

/* Claimants have one server each. */
static void the_last_change_is_waited_for(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op op = {.kind = IRX_OP_READ, .session = {0, 9}};
    irx_result shown = look(&m, &op, (irx_record){.term = 7, .session = {0, 1}},
                            (irx_record){.term = 7, .session = {0, 2}});
    assert_int_equal(shown.record.session.lo, 1);
    assert_true(shown.record.contested);
    shown = look(&m, &op, (irx_record){.term = 7, .session = {0, 1}, .beat = 1},
                 (irx_record){.term = 7, .session = {0, 1}, .beat = 1});
    assert_false(shown.record.contested);
}

/* A leader with a longer time-out than ours is still waited for. */
static void a_claim_waits_the_longest_hold(void **state)
{
    (void)state;
    enum { SHORT_NS = 1000, LONG_NS = 3000 };
    irx__majority m = {.count = 3};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    irx_op op = {.kind = IRX_OP_READ, .session = {0, 9}, .hold_ns = SHORT_NS};
    const irx_record held = {.term = 7, .session = {0, 4}, .hold_ns = LONG_NS};
    look(&m, &op, held, held);
    op.kind = IRX_OP_CLAIM;
    irx__majority_ask(&m, &op, LONG_NS - 1, asks);
    assert_int_equal(asks[0].kind, IRX_OP_READ);
    irx__majority_ask(&m, &op, LONG_NS + 1, asks);
    assert_int_equal(asks[0].kind, IRX_OP_CLAIM);
}

/* A leader does not lose time to a server that is slow. */
static void a_majority_confirms_a_renewal(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op op = {.kind = IRX_OP_READ, .session = {0, 9}, .term = 7};
    irx_record own = {.term = 7, .session = {0, 9}};
    look(&m, &op, own, own);
    op.kind = IRX_OP_RENEW;
    own.beat = op.beat = 1;
    irx_result shown = look(&m, &op, own, own);
    assert_int_equal(shown.record.beat, 1);
    irx_record ahead = own;
    ahead.beat = 2;
    op.kind = IRX_OP_READ;
    shown = look(&m, &op, ahead, own);
    assert_int_equal(shown.record.beat, 1); /* one server of three has the second */
}

static irx__verdict refuse(irx__majority *m, int server, irx_outcome status, irx_result *result)
{
    const irx_result no = {.id = m->op.id, .status = status, .error_code = IRX_EFULL};
    return irx__majority_answer(m, server, &no, 0, result);
}

/* At once, and with the reason: nobody waits for a deadline. */
static void what_a_majority_refuses_is_refused(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX], op = {.kind = IRX_OP_JOIN, .id = 1, .join = 1};
    irx_result result;
    irx__majority_ask(&m, &op, 0, asks);
    assert_int_equal(refuse(&m, 0, IRX_RESULT_FAILED, &result), IRX_VERDICT_NONE);
    assert_int_equal(refuse(&m, 1, IRX_RESULT_FAILED, &result), IRX_VERDICT_RESULT);
    assert_int_equal(result.status, IRX_RESULT_FAILED);
    assert_int_equal(result.error_code, IRX_EFULL);
    op.id++;
    irx__majority_ask(&m, &op, 0, asks);
    assert_int_equal(refuse(&m, 0, IRX_RESULT_UNKNOWN, &result), IRX_VERDICT_NONE);
    assert_int_equal(refuse(&m, 1, IRX_RESULT_FAILED, &result), IRX_VERDICT_RESULT);
    assert_int_equal(result.status, IRX_RESULT_UNKNOWN); /* one of them may have done it */
}

/* A renewal that too few have is over when the last one has refused. */
static void who_refuses_is_not_waited_for(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    irx_op op = {.kind = IRX_OP_RENEW, .id = 1, .session = {0, 9}, .term = 7, .beat = 2};
    irx_result result, own = {.id = 1, .has_record = true}, other = own;
    own.record = (irx_record){.term = 7, .session = {0, 9}, .beat = 2};
    other.record = (irx_record){.term = 6, .session = {0, 1}, .beat = 1};
    irx__majority_ask(&m, &op, 0, asks);
    assert_int_equal(irx__majority_answer(&m, 0, &own, 0, &result), IRX_VERDICT_NONE);
    assert_int_equal(irx__majority_answer(&m, 1, &other, 0, &result), IRX_VERDICT_NONE);
    assert_int_equal(refuse(&m, 2, IRX_RESULT_FAILED, &result), IRX_VERDICT_RESULT);
}

/* Else what it took keeps the others waiting. */
static void a_lost_claim_makes_the_engine_look(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX], op = {.kind = IRX_OP_READ, .session = {0, 9}};
    const irx_record vacant = {.term = 7}, lost = {.term = 8, .session = {0, 2}, .beat = 1};
    irx_result result;
    look(&m, &op, vacant, vacant);
    op.kind = IRX_OP_CLAIM;
    op.id++;
    irx__majority_ask(&m, &op, 2, asks);
    assert_int_equal(asks[0].kind, IRX_OP_CLAIM);
    irx_result refused = {.id = op.id, .status = IRX_RESULT_CONFLICT, .has_record = true};
    refused.record = lost;
    assert_int_equal(irx__majority_answer(&m, 0, &refused, 3, &result), IRX_VERDICT_NONE);
    assert_int_equal(irx__majority_answer(&m, 1, &refused, 3, &result), IRX_VERDICT_LOST);
    assert_int_equal(result.status, IRX_RESULT_CONFLICT);
}

/* The stopping leader's store grants its successor's claim, and is gone before the value is written. */
static void a_claim_does_not_wait_for_a_server_that_granted_it_and_left(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX], op = {.kind = IRX_OP_READ, .session = {0, 9}};
    const irx_record vacant = {.term = 7, .value = {7, 1}};
    irx_result result;
    look(&m, &op, vacant, vacant);
    op.kind = IRX_OP_CLAIM;
    op.id++;
    irx__majority_ask(&m, &op, 2, asks);
    irx_result granted = {.id = op.id, .has_record = true};
    granted.record = (irx_record){.term = 8, .session = op.session, .beat = 1, .value = {7, 1}};
    const irx_result gone = {.id = op.id, .status = IRX_RESULT_UNKNOWN};
    assert_int_equal(irx__majority_answer(&m, 0, &granted, 3, &result), IRX_VERDICT_NONE);
    assert_int_equal(irx__majority_written(&m, 0, &gone, &result), IRX_VERDICT_NONE);
    assert_int_equal(irx__majority_answer(&m, 1, &granted, 3, &result), IRX_VERDICT_LOST);
}

/* What is left of a claim that failed goes back, and nothing of a leadership that the engine has. */
static void only_a_lost_claim_is_given_back(void **state)
{
    (void)state;
    irx__majority m = {.count = 3};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    irx_op op = {.kind = IRX_OP_READ, .session = {0, 9}};
    look(&m, &op, (irx_record){.term = 7, .session = {0, 9}},
         (irx_record){.term = 7, .session = {0, 2}});
    irx__majority_ask(&m, &op, 2, asks);
    assert_int_equal(asks[0].kind, IRX_OP_RELEASE);
    assert_int_equal(asks[1].kind, IRX_OP_READ);
    m.led.term = 7;
    irx__majority_ask(&m, &op, 3, asks);
    assert_int_equal(asks[0].kind, IRX_OP_READ);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(less_than_half_may_fail),
        cmocka_unit_test(the_published_value_lasts),
        cmocka_unit_test(every_rule_is_needed),
        cmocka_unit_test(the_newest_release_names_the_successor),
        cmocka_unit_test(a_server_that_catches_up_ends_the_wait),
        cmocka_unit_test(an_answer_that_comes_late_is_news),
        cmocka_unit_test(a_glance_amid_a_renewal_leaves_it_to_the_next),
        cmocka_unit_test(a_claim_that_is_slightly_early_costs_no_second_hold),
        cmocka_unit_test(a_repeated_join_keeps_its_number),
        cmocka_unit_test(the_last_change_is_waited_for),
        cmocka_unit_test(a_claim_waits_the_longest_hold),
        cmocka_unit_test(a_majority_confirms_a_renewal),
        cmocka_unit_test(what_a_majority_refuses_is_refused),
        cmocka_unit_test(who_refuses_is_not_waited_for),
        cmocka_unit_test(a_lost_claim_makes_the_engine_look),
        cmocka_unit_test(a_claim_does_not_wait_for_a_server_that_granted_it_and_left),
        cmocka_unit_test(only_a_lost_claim_is_given_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
