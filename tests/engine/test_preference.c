/* Who claims first, when a leader hands over unasked, and what an ineligible member does. */
#include "cmocka_all.h"
#include "driver.h"
#include "engine/moves.h"
#include "engine/preference.h"

#include <string.h>

enum {
    TIMEOUT_MS = 1500,
    STABLE_MS = 3 * TIMEOUT_MS,
    IDLE_MS = 3000,
    META_BYTES = 64,
    OWN_JOIN = 50
};

static const irx__preference PLAIN = {0}, NEWEST = {.is_newest_first = true};
static const irx__preference HIGH = {.priority = 1}, EAGER = {.priority = 1, .preempts = true};

static driver *d;
static char metas[8 * META_BYTES];

static int setup(void **state)
{
    (void)state;
    const irx_engine_options options = driver_options();
    d = driver_new(&options);
    irx__engine_note_metas(d->engine, metas);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    driver_free(d);
    return 0;
}

static void write_preference(size_t index, irx__preference preference)
{
    irx_member *row = &d->members[index];
    row->meta_at = (uint32_t)(index * META_BYTES);
    row->meta_length = (uint32_t)irx__preference_append(preference, metas + row->meta_at, 0);
}

/* Its session and its process are id_of(join). */
static void add(uint64_t join, irx__preference preference)
{
    driver_add_member(d, id_of(join), join);
    write_preference(d->member_count - 1, preference);
    driver_do(d, IRX_IN_WAKE);
}

static void remove_last(void)
{
    d->member_count--;
    driver_do(d, IRX_IN_WAKE);
}

static void change(irx__preference preference, bool is_candidate)
{
    irx__engine_prefer(d->engine, preference, is_candidate);
    driver_do(d, IRX_IN_META);
}

/* Grants every request for so long, or until one of this kind. Returns the time that passed. */
static int64_t serve_until(irx_op_kind kind, int64_t ms)
{
    int64_t passed_ms = 0;
    while (passed_ms < ms && !driver_asks(d, kind)) {
        if (d->op.id != 0) {
            driver_ok(d);
        } else {
            driver_advance(d, 1);
            passed_ms++;
        }
    }
    return passed_ms;
}

static void expect_handover(uint64_t to, int64_t after_ms)
{
    assert_in_range(serve_until(IRX_OP_RELEASE, after_ms + 10), after_ms - 5, after_ms + 5);
    assert_true(irx_id_equal(d->op.successor, id_of(to)));
}

static void expect_no_handover(int64_t ms)
{
    assert_int_equal(serve_until(IRX_OP_RELEASE, ms), ms);
    assert_true(driver_leads(d));
}

static bool claims_at_once(irx__preference own, uint64_t join, irx__preference other)
{
    teardown(NULL);
    setup(NULL);
    irx__engine_prefer(d->engine, own, true);
    add(join, other);
    const irx_record record = vacant(7);
    driver_join(d, &record);
    const bool is_first = driver_asks(d, IRX_OP_CLAIM);
    assert_in_range(serve_until(IRX_OP_CLAIM, 100), 0, 11);
    return is_first;
}

static void a_higher_priority_claims_first(void **state)
{
    (void)state;
    assert_true(claims_at_once(HIGH, OWN_JOIN - 1, PLAIN));
    assert_false(claims_at_once(PLAIN, OWN_JOIN + 1, HIGH));
    assert_true(claims_at_once(PLAIN, OWN_JOIN - 1, (irx__preference){.priority = -1}));
    assert_true(claims_at_once(HIGH, OWN_JOIN + 1, NEWEST));
    assert_false(claims_at_once(HIGH, OWN_JOIN - 1, HIGH));
}

static void the_newest_claims_first_where_that_is_asked(void **state)
{
    (void)state;
    assert_true(claims_at_once(NEWEST, OWN_JOIN - 1, NEWEST));
    assert_false(claims_at_once(NEWEST, OWN_JOIN + 1, NEWEST));
    assert_true(claims_at_once(NEWEST, OWN_JOIN - 1, PLAIN));
    assert_false(claims_at_once(PLAIN, OWN_JOIN + 1, NEWEST));
}

/* The holder of term 7 has the same preference as the other standby, and keeps its row. */
static int64_t wait_after_a_release(irx__preference others, bool has_standby, uint64_t term)
{
    teardown(NULL);
    setup(NULL);
    add(OWN_JOIN - 2, others);
    if (has_standby) {
        add(OWN_JOIN - 1, others);
    }
    const irx_record before = held(id_of(OWN_JOIN - 2), 7, 1), after = vacant(term);
    driver_join(d, &before);
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &after);
    return serve_until(IRX_OP_CLAIM, 1000);
}

static void only_a_preferred_standby_gets_a_head_start(void **state)
{
    (void)state;
    assert_in_range(wait_after_a_release(HIGH, true, 7), 500, 516);
    assert_in_range(wait_after_a_release(NEWEST, true, 7), 500, 516);
    assert_in_range(wait_after_a_release(PLAIN, true, 7), 1, 16);
    assert_in_range(wait_after_a_release(EAGER, true, 7), 500, 516);
    assert_in_range(wait_after_a_release(HIGH, false, 7), 0, 11);
    assert_in_range(wait_after_a_release(NEWEST, false, 7), 0, 11);
}

/* The preferred standby may itself have led and resigned meanwhile, and would then not claim. */
static void but_not_after_a_term_that_this_member_missed(void **state)
{
    (void)state;
    assert_in_range(wait_after_a_release(HIGH, true, 8), 1, 16);
}

static void preemption_needs_the_option_and_a_higher_candidate(void **state)
{
    (void)state;
    driver_lead(d);
    add(60, HIGH);
    add(61, (irx__preference){.preempts = true, .is_newest_first = true});
    add(62, EAGER);
    d->members[d->member_count - 1].candidate = false;
    expect_no_handover(INT64_C(3) * STABLE_MS);
    write_preference(0, (irx__preference){.preempts = true});
    change((irx__preference){.preempts = true}, true);
    expect_handover(60, STABLE_MS);
}

static void a_new_presence_begins_the_wait_anew(void **state)
{
    (void)state;
    driver_lead(d);
    add(60, EAGER);
    expect_no_handover(STABLE_MS - 100);
    d->members[1].process = id_of(99);
    expect_handover(60, STABLE_MS);
}

static void a_dead_favourite_is_struck_instead(void **state)
{
    (void)state;
    driver_lead(d);
    expect_no_handover(TIMEOUT_MS / 2); /* so that no periodic STRIKE coincides */
    add(60, EAGER);
    expect_no_handover(STABLE_MS);
    assert_true(driver_asks(d, IRX_OP_STRIKE));
    d->member_count--;
    expect_no_handover(STABLE_MS);
}

static void the_best_of_two_favourites_is_chosen(void **state)
{
    (void)state;
    driver_lead(d);
    add(60, EAGER);
    expect_no_handover(1000);
    add(61, (irx__preference){.priority = 2, .preempts = true});
    expect_handover(61, STABLE_MS);
}

static void a_restarting_favourite_does_not_block_a_stable_one(void **state)
{
    (void)state;
    const irx__preference highest = {.priority = 2, .preempts = true};
    driver_lead(d);
    add(60, EAGER);
    for (uint64_t join = 61; join < 69; join++) {
        add(join, highest);
        expect_no_handover(1000);
        d->member_count--;
    }
    add(69, highest);
    expect_handover(60, INT64_C(2) * STABLE_MS - 8000);
}

static void hand_over_in_vain(void)
{
    driver_lead(d);
    add(60, EAGER);
    expect_handover(60, STABLE_MS);
}

static void a_hung_favourite_costs_its_head_start(void **state)
{
    (void)state;
    hand_over_in_vain();
    assert_in_range(serve_until(IRX_OP_CLAIM, TIMEOUT_MS), 510, 511); /* before the next rank */
}

static void a_leadership_that_came_back_waits_twice_as_long(void **state)
{
    (void)state;
    hand_over_in_vain();
    const int64_t lasted_ms = STABLE_MS + serve_until(IRX_OP_CLAIM, STABLE_MS);
    remove_last();
    driver_ok(d);
    add(61, EAGER);
    expect_handover(61, 2 * lasted_ms);
}

static void an_ineligible_leader_drains_and_stays_out(void **state)
{
    (void)state;
    driver_lead(d);
    driver_events(d);
    d->work = 1;
    change(PLAIN, false);
    assert_string_equal(driver_events(d), "draining resigned, role draining");
    assert_in_range(serve_until(IRX_OP_JOIN, 1000), 0, 999);
    assert_false(d->op.candidate);
    d->members[0].candidate = false;
    assert_int_equal(serve_until(IRX_OP_RELEASE, 1000), 1000);
    d->work = 0;
    assert_in_range(serve_until(IRX_OP_RELEASE, 1000), 0, 1);
    assert_int_equal(serve_until(IRX_OP_CLAIM, STABLE_MS), STABLE_MS);
    d->members[0].candidate = true;
    change(PLAIN, true);
    assert_in_range(serve_until(IRX_OP_CLAIM, 100), 0, 1);
}

static void a_claim_that_lands_after_a_withdrawal_is_released(void **state)
{
    (void)state;
    const irx_record record = vacant(7);
    driver_join(d, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    change(PLAIN, false);
    driver_ok(d);
    assert_false(driver_leads(d));
    assert_true(driver_asks(d, IRX_OP_RELEASE));
}

static void a_row_with_an_old_standing_is_written_anew(void **state)
{
    (void)state;
    driver_lead(d);
    write_preference(0, HIGH);
    change(HIGH, true);
    serve_until(IRX_OP_JOIN, TIMEOUT_MS);
    driver_ok(d);
    assert_int_equal(serve_until(IRX_OP_JOIN, STABLE_MS), STABLE_MS);
    write_preference(0, PLAIN);
    assert_in_range(serve_until(IRX_OP_JOIN, STABLE_MS), 0, TIMEOUT_MS);
    driver_ok(d);
    assert_false(driver_asks(d, IRX_OP_JOIN));
    write_preference(0, HIGH);
    d->members[0].candidate = false;
    assert_in_range(serve_until(IRX_OP_JOIN, STABLE_MS), 0, TIMEOUT_MS);
}

/* How long this member, the first standby, lets the successor of a transfer claim alone. */
static int64_t wait_for_successor(int64_t timeout_ms, irx__preference own, irx__preference other)
{
    irx_engine_options options = driver_options();
    options.heartbeat_ns = 100 * MS;
    options.timeout_ns = timeout_ms * MS;
    driver_free(d);
    d = driver_new(&options);
    irx__engine_note_metas(d->engine, metas);
    irx__engine_prefer(d->engine, own, true);
    irx_record record = held(id_of(5), 7, 3);
    driver_join(d, &record);
    write_preference(0, own);
    add(90, other);
    record = vacant(7);
    record.successor = id_of(90);
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
    int64_t passed_ms = 0;
    for (; passed_ms < timeout_ms && !driver_asks(d, IRX_OP_CLAIM); passed_ms++) {
        if (d->op.id != 0) {
            driver_answer(d, IRX_RESULT_OK, &record);
        }
        driver_advance(d, 1);
    }
    return passed_ms;
}

static void a_successor_has_half_a_poll_interval_and_at_most_500_ms(void **state)
{
    (void)state;
    assert_in_range(wait_for_successor(400, PLAIN, PLAIN), 200, 210);
    assert_in_range(wait_for_successor(3000, PLAIN, PLAIN), 500, 510);
}

static void and_as_much_if_a_candidate_preempts(void **state)
{
    (void)state;
    const irx__preference preempts = {.preempts = true};
    assert_in_range(wait_for_successor(3000, preempts, PLAIN), 500, 510);
    assert_in_range(wait_for_successor(3000, PLAIN, preempts), 500, 510);
    assert_in_range(wait_for_successor(3000, irx__preference_idle(PLAIN), preempts), 500, 510);
}

static void lead_idle(void)
{
    irx__engine_prefer(d->engine, irx__preference_idle(EAGER), true);
    driver_lead(d);
}

static void an_idle_preference_is_the_lowest_and_keeps_the_order(void **state)
{
    (void)state;
    const irx__preference lowest = {.priority = -IRX_PRIORITY_MAX};
    const irx__preference highest = {.priority = IRX_PRIORITY_MAX};
    assert_false(claims_at_once(irx__preference_idle(highest), OWN_JOIN + 1, lowest));
    assert_true(
        claims_at_once(irx__preference_idle(PLAIN), OWN_JOIN - 1, irx__preference_idle(lowest)));
    assert_true(
        claims_at_once(irx__preference_idle(HIGH), OWN_JOIN - 1, irx__preference_idle(PLAIN)));
    assert_int_equal(irx__preference_given(irx__preference_idle(HIGH)).priority, 1);
}

static void an_idle_leader_hands_over_only_to_a_candidate_with_work(void **state)
{
    (void)state;
    lead_idle();
    add(60, irx__preference_idle((irx__preference){.priority = 9, .preempts = true}));
    expect_no_handover(INT64_C(3) * STABLE_MS);
    add(61, (irx__preference){.priority = -5});
    expect_handover(61, IDLE_MS);
}

static void a_first_use_keeps_the_leadership(void **state)
{
    (void)state;
    lead_idle();
    add(60, PLAIN);
    expect_no_handover(IDLE_MS - 100);
    change(PLAIN, true);
    expect_no_handover(INT64_C(3) * STABLE_MS);
}

static void an_idle_leader_with_a_long_lease_reads_often(void **state)
{
    (void)state;
    irx_engine_options options = driver_options();
    options.timeout_ns = 15000 * MS;
    driver_free(d);
    d = driver_new(&options);
    irx__engine_note_metas(d->engine, metas);
    lead_idle();
    for (int i = 0; i < 3; i++) {
        assert_in_range(serve_until(IRX_OP_READ, 15000), 0, IDLE_MS + 300);
        driver_ok(d);
    }
    change(PLAIN, true);
    assert_int_equal(serve_until(IRX_OP_READ, 15000), 15000);
}

/* Returns how long it had led, once it leads again. */
static int64_t offer_in_vain(void)
{
    const int64_t led_ms = serve_until(IRX_OP_RELEASE, 200000);
    serve_until(IRX_OP_CLAIM, STABLE_MS);
    driver_ok(d);
    assert_true(driver_leads(d));
    return led_ms;
}

static void an_idle_leader_backs_off_for_a_minute_at_most(void **state)
{
    (void)state;
    lead_idle();
    add(60, PLAIN);
    for (int i = 0; i < 5; i++) {
        assert_in_range(offer_in_vain(), (IDLE_MS - 5) << i, 60005);
    }
    expect_handover(60, 60000);
}

static void a_new_worker_ends_the_back_off(void **state)
{
    (void)state;
    lead_idle();
    add(60, PLAIN);
    offer_in_vain();
    offer_in_vain();
    remove_last();
    add(61, PLAIN);
    expect_handover(61, IDLE_MS);
}

static void an_idle_member_makes_way_for_a_worker_without_presence(void **state)
{
    (void)state;
    lead_idle();
    add(60, PLAIN);
    d->members[d->member_count - 1].process = (irx_id){0};
    expect_handover(60, IDLE_MS);
    driver_ok(d);
    assert_in_range(serve_until(IRX_OP_CLAIM, STABLE_MS), TIMEOUT_MS * 11 / 10, 2 * TIMEOUT_MS);
}

enum { DRAIN_MS = 5000 };

/* Up to just after the drain limit of a move, during which work runs. */
static void move_with_work(bool is_preemption)
{
    teardown(NULL);
    setup(NULL);
    driver_lead(d);
    d->work = 1;
    if (is_preemption) {
        add(60, EAGER);
        serve_until(IRX_OP_RELEASE, STABLE_MS);
    } else {
        irx__engine_note_moving(d->engine, true);
        driver_do(d, IRX_IN_STOP);
    }
    serve_until(IRX_OP_RELEASE, DRAIN_MS - 10);
    assert_false(d->snapshot.is_overdue);
    driver_events(d);
    assert_int_equal(serve_until(IRX_OP_RELEASE, 20), 20);
    assert_true(d->snapshot.is_overdue);
    assert_non_null(strstr(driver_events(d), "overdue"));
}

static void expect_release_at_once(void)
{
    driver_do(d, IRX_IN_WAKE);
    assert_int_equal(serve_until(IRX_OP_RELEASE, 10), 0);
    assert_false(d->snapshot.is_overdue);
    assert_null(strstr(driver_events(d), "warning"));
}

static void a_move_keeps_the_lease_until_overdue_work_ends(void **state)
{
    (void)state;
    for (int is_preemption = 0; is_preemption < 2; is_preemption++) {
        move_with_work(is_preemption);
        assert_int_equal(serve_until(IRX_OP_RELEASE, 20000), 20000);
        assert_true(d->snapshot.valid_until_ns > d->now_ns);
        d->work = 0;
        expect_release_at_once();
    }
}

static void a_move_gives_up_on_it_after_30_s_with_a_warning(void **state)
{
    (void)state;
    for (int is_preemption = 0; is_preemption < 2; is_preemption++) {
        move_with_work(is_preemption);
        assert_in_range(serve_until(IRX_OP_RELEASE, 40000), 29980, 30000);
        assert_non_null(strstr(driver_events(d), "warning"));
    }
}

static void expect_release_after_a_drain_limit(void)
{
    driver_do(d, IRX_IN_WAKE);
    assert_in_range(serve_until(IRX_OP_RELEASE, 40000), DRAIN_MS - 10, DRAIN_MS);
    assert_false(d->snapshot.is_overdue);
}

static void a_stop_or_a_withdrawal_cuts_that_wait_to_a_drain_limit(void **state)
{
    (void)state;
    move_with_work(true);
    driver_do(d, IRX_IN_STOP);
    expect_release_after_a_drain_limit();
    move_with_work(true);
    change(PLAIN, false);
    expect_release_after_a_drain_limit();
    move_with_work(false);
    irx__engine_note_moving(d->engine, false);
    expect_release_after_a_drain_limit();
}

static void the_end_of_the_lease_ends_that_wait(void **state)
{
    (void)state;
    move_with_work(true);
    driver_advance(d, TIMEOUT_MS);
    assert_non_null(strstr(driver_events(d), "defeated"));
    assert_true(d->snapshot.token.term == 0 && !d->snapshot.is_overdue);
}

static void a_takeover_for_a_job_waits_only_for_the_drain_limit(void **state)
{
    (void)state;
    driver_lead(d);
    d->work = 1;
    add(60, (irx__preference){.priority = IRX_PRIORITY_MAX, .preempts = true});
    expect_handover(60, STABLE_MS + DRAIN_MS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_move_keeps_the_lease_until_overdue_work_ends),
        TEST(a_move_gives_up_on_it_after_30_s_with_a_warning),
        TEST(a_stop_or_a_withdrawal_cuts_that_wait_to_a_drain_limit),
        TEST(the_end_of_the_lease_ends_that_wait),
        TEST(a_takeover_for_a_job_waits_only_for_the_drain_limit),
        TEST(a_higher_priority_claims_first),
        TEST(the_newest_claims_first_where_that_is_asked),
        TEST(only_a_preferred_standby_gets_a_head_start),
        TEST(but_not_after_a_term_that_this_member_missed),
        TEST(preemption_needs_the_option_and_a_higher_candidate),
        TEST(a_successor_has_half_a_poll_interval_and_at_most_500_ms),
        TEST(and_as_much_if_a_candidate_preempts),
        TEST(a_new_presence_begins_the_wait_anew),
        TEST(a_dead_favourite_is_struck_instead),
        TEST(the_best_of_two_favourites_is_chosen),
        TEST(a_restarting_favourite_does_not_block_a_stable_one),
        TEST(a_hung_favourite_costs_its_head_start),
        TEST(a_leadership_that_came_back_waits_twice_as_long),
        TEST(an_ineligible_leader_drains_and_stays_out),
        TEST(a_claim_that_lands_after_a_withdrawal_is_released),
        TEST(a_row_with_an_old_standing_is_written_anew),
        TEST(an_idle_preference_is_the_lowest_and_keeps_the_order),
        TEST(an_idle_leader_hands_over_only_to_a_candidate_with_work),
        TEST(a_first_use_keeps_the_leadership),
        TEST(an_idle_leader_with_a_long_lease_reads_often),
        TEST(an_idle_leader_backs_off_for_a_minute_at_most),
        TEST(a_new_worker_ends_the_back_off),
        TEST(an_idle_member_makes_way_for_a_worker_without_presence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
