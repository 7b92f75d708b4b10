/* Successive changes of the voters (changes.h): safe however quickly they come, and each rule is needed.
 *
 * INTERREX_SEEDS=N multiplies the share of seeds by N hundredths. */
#include "cmocka_all.h"
#include "several_voters.h"

#include <stdlib.h>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
enum { SHARE = 10 };
#else
enum { SHARE = 100 };
#endif

/* The first of so many seeds that fails; 0: none does. */
static uint64_t find_failure(uint32_t without, uint64_t seeds, sim_report *report)
{
    sim_wish wish = {.servers = 3, .values = true, .changes = true, .without = without};
    assert_true(sim_kinds_parse("all", &wish.kinds));
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        sim_plan plan;
        sim_plan_draw(&plan, seed, &wish);
        sim_run(&plan, report, NULL);
        if (report->failed != SIM_INV_NONE) {
            return seed;
        }
    }
    return 0;
}

static void changes_complete_and_lose_nothing(void **state)
{
    (void)state;
    const char *text = getenv("INTERREX_SEEDS");
    sim_report report = {0};
    uint64_t seed = find_failure(0, 3 * (text ? strtoull(text, NULL, 10) : SHARE), &report);
    if (seed != 0) {
        fail_msg("%s: %s; interrex-sim --servers 3 --changes --seeds 1 --seed %llu",
                 sim_invariant_word(report.failed), report.failure, (unsigned long long)seed);
    }
    assert_true(report.acknowledged_publishes > 0 && report.faults[SIM_VOTERS] > 0);
}

static void a_process_must_wait_for_the_seal_and_follow_it(void **state)
{
    (void)state;
    static const irx__majority_rule RULES[] = {IRX_MAJORITY_NEWCOMER, IRX_MAJORITY_FOLLOW};
    for (size_t i = 0; i < sizeof RULES / sizeof RULES[0]; i++) {
        sim_report report = {0};
        assert_int_not_equal(find_failure(1U << RULES[i], 3000, &report), 0);
    }
}

/* ---- histories that need one rule each ------------------------------------------------------- */

/* Two members, of which the first leads; the voters are five and become three. */
static sim_invariant play(const char *const *faults, uint32_t without)
{
    sim_plan plan;
    sim_report report = {0};
    sim_plan_default(&plan);
    plan.members = 2;
    plan.start_ms[1] = 3000;
    plan.protocol = IRX_PROTOCOL_LEASE;
    plan.takeover = IRX_TAKEOVER_SAFE;
    plan.servers = 3;
    plan.course = 1;
    plan.length_ms = 30000;
    plan.without = without;
    for (; *faults; faults++) {
        assert_true(sim_fault_parse(*faults, &plan.faults[plan.fault_count++]));
    }
    sim_run(&plan, &report, NULL);
    return report.failed;
}

static void needs(irx__majority_rule rule, sim_invariant invariant, const char *const *faults)
{
    assert_string_equal(sim_invariant_word(play(faults, 0)), sim_invariant_word(SIM_INV_NONE));
    assert_string_equal(sim_invariant_word(play(faults, 1U << rule)),
                        sim_invariant_word(invariant));
}

/* The leader has the last three servers, and the other member the first two. */
static void two_removals_make_no_majority_of_a_minority(void **state)
{
    (void)state;
    needs(IRX_MAJORITY_ONE_CHANGE, SIM_INV_EXCLUSION,
          (const char *[]){"at 5000 cut 1 for 20000 by 3", "at 5000 cut 2 for 20000 by 28",
                           "at 10000 voters 2", "at 10050 voters 2", NULL});
}

static void a_process_that_was_not_told_cannot_lead_beside_the_others(void **state)
{
    (void)state;
    needs(IRX_MAJORITY_SEAL, SIM_INV_EXCLUSION,
          (const char *[]){"at 5000 voters 1", "at 5000 voters 1", "at 10000 cut 1 for 15000 by 28",
                           "at 10000 cut 2 for 15000 by 3", NULL});
}

/* The first two servers miss the value, and then are all that the successor reaches. */
static void the_value_outlasts_the_voters_that_held_it(void **state)
{
    (void)state;
    needs(IRX_MAJORITY_HAND_OVER, SIM_INV_REGISTER,
          (const char *[]){"at 4000 publish 1", "at 5000 cut 2 for 20000 by 28",
                           "at 5000 refuse 1 for 6000 by 1", "at 5000 refuse 2 for 6000 by 1",
                           "at 6000 publish 1", "at 7000 voters 1", "at 7000 voters 1",
                           "at 7000 voters 2", "at 7000 voters 2", "at 10500 crash 1 for 15000",
                           NULL});
}

/* ---- the parts by themselves ----------------------------------------------------------------- */

static irx__voters list_of(uint32_t set)
{
    irx__voters voters = {0};
    for (uint64_t i = 0; i < 32; i++) {
        if ((set >> i & 1) != 0) {
            voters.names[voters.count++] = i + 1;
        }
    }
    return voters;
}

static bool is_majority(uint32_t some, uint32_t of)
{
    return 2 * __builtin_popcount(some & of) > __builtin_popcount(of);
}

static void overlap_means_that_no_partition_has_two_majorities(void **state)
{
    (void)state;
    for (uint32_t pair = 0; pair < 127 * 127; pair++) {
        const uint32_t a = 1 + pair / 127, b = 1 + pair % 127;
        const irx__voters first = list_of(a), second = list_of(b);
        bool can_split = false;
        for (uint32_t side = 0; side < 128; side++) {
            can_split = can_split || (is_majority(side, a) && is_majority(~side, b));
        }
        assert_int_equal(irx__voters_overlap(&first, &second), !can_split);
    }
}

static bool want(irx__changes *c, uint32_t set, int64_t now_ns)
{
    const irx__voters voters = list_of(set);
    return irx__changes_want(c, &voters, now_ns);
}

#define PATIENCE_NS INT64_C(1000)

/* These voters answer with the seal of the first list. True: the process gives up on the others. */
static bool answer(irx__changes *c, uint32_t set, int64_t now_ns)
{
    static const irx__majority idle = {0};
    const irx__voters some = list_of(set);
    for (size_t i = 0; i < some.count; i++) {
        irx__changes_hear(c, &(irx__heard){some.names[i], {0, 1}, now_ns, {1, c->lists[0]}});
    }
    return irx__changes_advance(c, &idle, now_ns, PATIENCE_NS);
}

static irx__changes running(uint32_t set)
{
    irx__changes c;
    const irx__voters voters = list_of(set);
    irx__changes_init(&c, &voters);
    answer(&c, set, 0);
    return c;
}

static void survivors_go_on_only_when_all_answer_and_the_removed_are_silent(void **state)
{
    (void)state;
    irx__changes c = running(0x7f);
    assert_true(want(&c, 0x03, 0));
    assert_false(answer(&c, 0x03, 0));
    assert_false(answer(&c, 0x01, 2 * PATIENCE_NS));
    assert_false(
        answer(&c, 0x03 | 1U << (irx__changes_in_force(&c)->names[2] - 1), 3 * PATIENCE_NS));
    assert_false(answer(&c, 0x03, 4 * PATIENCE_NS - 1));
    assert_int_equal(irx__changes_in_force(&c)->count, 6);
    assert_true(answer(&c, 0x03, 4 * PATIENCE_NS));
    assert_int_equal(irx__changes_in_force(&c)->count, 2);
}

/* Three new voters were started with all six, and are cut off from the old ones. */
static void a_newcomer_removes_nobody_before_it_has_seen_its_list_complete(void **state)
{
    (void)state;
    static const irx__majority idle = {0};
    irx__changes c;
    const irx__voters all = list_of(0x3f);
    irx__changes_init(&c, &all);
    assert_true(want(&c, 0x38, 0));
    irx__changes_hear(&c, &(irx__heard){.name = 4});
    irx__changes_advance(&c, &idle, 0, PATIENCE_NS);
    assert_int_equal(irx__changes_in_force(&c)->count, 6);
    answer(&c, 0x3f, 0);
    assert_in_range(irx__changes_in_force(&c)->count, 4, 5);
}

static void a_leader_does_not_keep_the_number_of_another_list(void **state)
{
    (void)state;
    const irx_op renewal = {.kind = IRX_OP_RENEW, .id = 1, .session = {0, 9}, .term = 7};
    const irx__majority_server own = {
        .has_record = true, .record = {.term = 7, .session = {0, 9}}, .answered = 1};
    const irx__majority m = {.count = 3, .op = renewal, .servers = {own, own}};
    irx__changes c = running(0x07);
    irx__changes_stamp(&c, &renewal);
    irx__changes_hear(&c, &(irx__heard){.name = 2, .epoch = {0, 2}});
    irx__changes_hear(&c, &(irx__heard){3, {0, 2}, 0, {1, list_of(0x0f)}});
    irx__changes_advance(&c, &m, 0, PATIENCE_NS);
    assert_int_equal(irx__changes_stamp(&c, &renewal).edition.number, 2);
}

static void the_seal_from_before_an_undone_change_does_not_complete_it(void **state)
{
    (void)state;
    static const irx__majority idle = {0};
    irx__changes c = running(0x07);
    assert_true(want(&c, 0x0f, 0));
    assert_true(want(&c, 0x07, 0));
    answer(&c, 0x07, 0);
    answer(&c, 0x07, 0);
    assert_true(irx__changes_pending(&c));
    for (uint64_t name = 1; name <= 2; name++) {
        irx__changes_hear(&c, &(irx__heard){name, {0, 1}, 0, {3, list_of(0x07)}});
    }
    irx__changes_advance(&c, &idle, 0, PATIENCE_NS);
    assert_false(irx__changes_pending(&c));
}

static void a_store_seals_only_for_the_leader_that_holds_its_record(void **state)
{
    (void)state;
    const irx__stamp stamp = {.edition = {2, list_of(0x0f)}, .seals = true, .insists = true};
    const irx__ledger ledger = {.has_record = true, .record = {.term = 7, .session = {0, 9}}};
    irx__changes c = running(0x07);
    assert_false(irx__changes_seal(&c, &stamp, &(irx_op){.session = {0, 9}, .term = 6}, &ledger));
    assert_false(irx__changes_seal(&c, &stamp, &(irx_op){.session = {0, 8}, .term = 7}, &ledger));
    assert_int_equal(c.sealed.number, 0);
    assert_true(irx__changes_seal(&c, &stamp, &(irx_op){.session = {0, 9}, .term = 7}, &ledger));
    assert_int_equal(c.sealed.number, 2);
}

static void too_many_changes_are_refused_whole(void **state)
{
    (void)state;
    irx__changes c = running(0x7f);
    assert_true(want(&c, 0x7f << 7, 0));
    assert_true(want(&c, 0x7f << 14, 0));
    assert_false(want(&c, 0x7f << 21, 0));
    const irx__voters last = list_of(0x7f << 14);
    assert_true(irx__voters_equal(irx__changes_wanted(&c), &last));
    for (size_t i = 1; i < c.count; i++) {
        assert_true(irx__voters_overlap(&c.lists[i - 1], &c.lists[i]));
    }
}

/* The third voter is down, and the fourth was just added: its joining makes the leader look. */
static void read_before_the_new_voter_is_taken(irx_op_kind kind)
{
    const irx_record own = {.term = 7, .session = {0, 9}, .beat = 5};
    irx__majority m = {.count = 4, .led.term = 7, .known = own};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    irx_result shown;
    irx__majority_ask(&m, &(irx_op){.kind = kind, .id = 1, .session = own.session}, 0, asks);
    for (int i = 0; i < 2; i++) {
        irx__majority_answer(&m, i, &(irx_result){.id = 1, .has_record = true, .record = own}, 0,
                             &shown);
    }
    assert_int_equal(irx__majority_answer(&m, 3, &(irx_result){.id = 1}, 0, &shown),
                     IRX_VERDICT_RESULT);
    assert_true(shown.has_record && irx_id_equal(shown.record.session, own.session));
}

static void a_leader_that_reads_before_it_has_the_new_voter_leads_on(void **state)
{
    (void)state;
    read_before_the_new_voter_is_taken(IRX_OP_READ);
    read_before_the_new_voter_is_taken(IRX_OP_JOIN);
    read_before_the_new_voter_is_taken(IRX_OP_STRIKE);
}

/* The only voter has added a second, which misses one renewal and has no record at the next. */
static void a_failed_renewal_while_a_new_voter_connects_costs_no_leadership(void **state)
{
    (void)state;
    const irx_record own = {.term = 7, .session = {0, 9}, .beat = 5};
    irx__majority m = {.count = 2, .vacant = 1, .led.term = 7};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    irx_result shown;
    for (uint64_t id = 1; id <= 3; id++) {
        const irx_op op = {
            .kind = IRX_OP_RENEW, .id = id, .session = own.session, .term = 7, .beat = 5};
        const irx_result second = {.id = id, .status = id < 3 ? IRX_RESULT_FAILED : IRX_RESULT_OK};
        m.vacant = id == 1 ? 1 : 0;
        irx__majority_ask(&m, &op, 0, asks);
        irx__majority_answer(&m, 1, &second, 0, &shown);
        irx__majority_answer(&m, 0, &(irx_result){.id = id, .has_record = true, .record = own}, 0,
                             &shown);
        assert_true(m.decided);
    }
    assert_true(shown.has_record && irx_id_equal(shown.record.session, own.session));
    assert_int_equal(shown.record.beat, own.beat);
}

/* Of five voters, one shows the own leadership, one lost its data, and three show two others. */
static void a_leader_that_cannot_regain_a_majority_is_shown_the_loss(void **state)
{
    (void)state;
    const irx_record own = {.term = 7, .session = {0, 9}, .beat = 5};
    irx__majority m = {.count = 5, .led.term = 7, .known = own};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    irx_result shown = {0};
    irx__majority_ask(&m, &(irx_op){.kind = IRX_OP_READ, .id = 1, .session = own.session}, 0, asks);
    const irx_record records[] = {own,
                                  {0},
                                  {.term = 6, .session = {0, 3}, .beat = 1},
                                  {.term = 6, .session = {0, 3}, .beat = 1},
                                  {.term = 5, .session = {0, 4}, .beat = 1}};
    for (int i = 0; i < 5; i++) {
        const irx_result answer = {.id = 1, .has_record = i != 1, .record = records[i]};
        irx__majority_answer(&m, i, &answer, 0, &shown);
    }
    assert_true(m.decided);
    assert_true(shown.has_record && shown.record.contested);
    assert_false(irx_id_equal(shown.record.session, own.session));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(changes_complete_and_lose_nothing),
        cmocka_unit_test(a_process_must_wait_for_the_seal_and_follow_it),
        cmocka_unit_test(two_removals_make_no_majority_of_a_minority),
        cmocka_unit_test(a_process_that_was_not_told_cannot_lead_beside_the_others),
        cmocka_unit_test(the_value_outlasts_the_voters_that_held_it),
        cmocka_unit_test(overlap_means_that_no_partition_has_two_majorities),
        cmocka_unit_test(survivors_go_on_only_when_all_answer_and_the_removed_are_silent),
        cmocka_unit_test(a_newcomer_removes_nobody_before_it_has_seen_its_list_complete),
        cmocka_unit_test(a_leader_does_not_keep_the_number_of_another_list),
        cmocka_unit_test(the_seal_from_before_an_undone_change_does_not_complete_it),
        cmocka_unit_test(a_store_seals_only_for_the_leader_that_holds_its_record),
        cmocka_unit_test(too_many_changes_are_refused_whole),
        cmocka_unit_test(a_leader_that_reads_before_it_has_the_new_voter_leads_on),
        cmocka_unit_test(a_failed_renewal_while_a_new_voter_connects_costs_no_leadership),
        cmocka_unit_test(a_leader_that_cannot_regain_a_majority_is_shown_the_loss),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
