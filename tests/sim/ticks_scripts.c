/* Scripted worlds: the test makes the calls, and passes the leadership on. */
#include "ticks_groups.h"
#include "ticks_world.h"

static int begin_script(void **state)
{
    (void)state;
    begin_world(1, 0);
    w.is_scripted = true;
    return 0;
}

static const call *outcome(int who, irx_once once)
{
    const call *c = ask(&w.members[who], 0, once);
    run_for(500);
    return c;
}

static void hand_to(int who)
{
    depose(0);
    elect(who);
}

static void a_tick_that_a_later_one_overtook_is_reported(void **state)
{
    (void)state;
    assert_int_equal(outcome(0, (irx_once){.tick = 1})->attempt, 1);
    const call *waiting = outcome(1, (irx_once){.tick = 2});
    assert_true(waiting->is_open);
    assert_int_equal(outcome(0, (irx_once){.tick = 3})->attempt, 1);
    assert_false(waiting->is_open);
    assert_string_equal(w.report,
                        "job \"first\": tick 2 was missed: a later tick was started first");
    assert_int_equal(outcome(1, (irx_once){.tick = 1})->attempt, 0);
    assert_int_equal(w.reports, 1);
}

static void a_member_that_saw_none_of_the_runs_reports_the_gaps(void **state)
{
    (void)state;
    w.members[1].is_idle = true;
    for (int64_t tick = 20; tick <= 400; tick += 10) {
        if (tick != 50 && tick != 80 && tick != 90) {
            assert_int_equal(outcome(0, (irx_once){.tick = tick})->attempt, 1);
        }
    }
    w.members[1].is_idle = false;
    for (int64_t tick = 10; tick <= 400; tick += 10) {
        const int before = w.reports;
        assert_false(outcome(1, (irx_once){.tick = tick})->is_open);
        assert_int_equal(w.reports - before, tick == 10 || tick == 50 || tick == 80 || tick == 90);
    }
}

static void a_tick_before_the_first_record_is_reported(void **state)
{
    (void)state;
    assert_true(outcome(1, (irx_once){.tick = 1, .next = 2})->is_open);
    assert_int_equal(outcome(0, (irx_once){.tick = 2, .next = 3})->attempt, 1);
    assert_non_null(strstr(w.report, "tick 1 was missed"));
}

static void a_tick_is_left_to_a_silent_leader_only_after_a_wait(void **state)
{
    (void)state;
    w.members[2].is_idle = true;
    hand_to(2);
    const call *left = outcome(1, (irx_once){.tick = 2, .trust_leader = true});
    assert_true(left->is_open);
    run_for(w.patience_ms);
    assert_true(!left->is_open && left->code == 0);
    assert_non_null(strstr(w.report, "tick 2 was not recorded: the leader does not use the job"));

    const call *kept = outcome(1, (irx_once){.tick = 3, .trust_leader = true});
    hand_to(1);
    run_for(500);
    assert_int_equal(kept->attempt, 1);
}

static void a_future_tick_is_ignored_but_earlier_ones_stay_covered(void **state)
{
    (void)state;
    assert_int_equal(outcome(0, (irx_once){.tick = EPOCH_MS - 2000})->attempt, 1);
    assert_int_equal(outcome(0, (irx_once){.tick = EPOCH_MS + DAY_MS})->attempt, 1);
    assert_int_equal(outcome(0, (irx_once){.tick = EPOCH_MS + DAY_MS + 1000})->attempt, 1);
    assert_int_equal(outcome(0, (irx_once){.tick = EPOCH_MS - 2000})->attempt, 0);
    assert_int_equal(outcome(0, (irx_once){.tick = EPOCH_MS - 1000})->attempt, 1);
    assert_non_null(strstr(w.report, "2027-01-16T08:00:01Z is recorded, but lies in the future"));
}

static void a_job_on_a_later_page_is_not_placed_again(void **state)
{
    (void)state;
    static const char *const jobs[] = {"a", "b", "c"};
    for (int i = 0; i < 3; i++) {
        assert_int_equal(outcome(0, (irx_once){.job = jobs[i], .tick = 7})->attempt, 1);
    }
    assert_non_null(strstr(w.pages[1].text, "\"c\""));
    assert_false(outcome(2, (irx_once){.job = "a", .mode = IRX_ONCE_RESET})->is_open);
    assert_null(strstr(w.pages[0].text, "\"a\""));
    restart(&w.members[1]);
    hand_to(1);
    assert_int_equal(outcome(1, (irx_once){.job = "c", .tick = 7})->attempt, 0);
    assert_int_equal(outcome(1, (irx_once){.job = "a", .tick = 7})->attempt, 1);
}

static void store(const char *text)
{
    w.pages[0].version.index++;
    snprintf(w.pages[0].text, sizeof w.pages[0].text, "%s", text);
}

static void records_of_504ac8a_are_read_and_written(void **state)
{
    (void)state;
    store("{\"first\":{\"rule\":\"r\",\"dueMs\":200},\"other\":{\"rule\":\"s\",\"dueMs\":9}}");
    assert_int_equal(outcome(0, (irx_once){.tick = 100, .next = 200, .schedule = "r"})->attempt, 0);
    const irx_once late = {.tick = 300, .next = 400, .schedule = "r", .mode = IRX_ONCE_CATCH_UP};
    assert_int_equal(outcome(0, late)->attempt, 1);
    assert_non_null(strstr(w.report, "tick 200 was missed, as were any others before 300"));
    assert_non_null(strstr(w.pages[0].text, "{\"first\":{\"rule\":\"r\",\"dueMs\":400,"));
    assert_non_null(strstr(w.pages[0].text, "\"other\":{\"rule\":\"s\",\"dueMs\":9}"));
}

static void a_page_that_504ac8a_filled_still_takes_ticks(void **state)
{
    (void)state;
    char text[PAGE_BYTES];
    snprintf(text, sizeof text,
             "{\"first\":{\"rule\":\"r\",\"dueMs\":200},\"%0680d\":{\"dueMs\":9}}", 0);
    store(text);
    const irx_once once = {.tick = 200, .next = 300, .schedule = "r"};
    assert_int_equal(outcome(0, once)->attempt, 1);
    hand_to(1);
    assert_int_equal(outcome(1, once)->attempt, 0);
}

static void a_full_page_loses_its_steps_before_its_runners(void **state)
{
    (void)state;
    char text[PAGE_BYTES];
    snprintf(text, sizeof text, "{\"first\":{\"outcome\":\"done\"},\"%0610d\":{\"dueMs\":9}}", 0);
    store(text);
    for (int64_t tick = 1; tick < 1000; tick *= 2) {
        assert_int_equal(outcome(0, (irx_once){.tick = tick})->attempt, 1);
    }
    assert_null(strstr(w.pages[0].text, "steps"));
    assert_non_null(strstr(w.pages[0].text, "\"runner\":\"member\""));
}

static void nothing_is_made_up_for_a_new_or_changed_schedule(void **state)
{
    (void)state;
    irx_once once = {.tick = 100, .next = 200, .schedule = "r", .mode = IRX_ONCE_CATCH_UP};
    assert_int_equal(outcome(0, once)->attempt, 0);
    assert_int_equal(outcome(0, once)->attempt, 0);
    once = (irx_once){.tick = 99, .next = 600, .schedule = "s", .mode = IRX_ONCE_CATCH_UP};
    assert_int_equal(outcome(0, once)->attempt, 0);
    assert_int_equal(w.reports, 0);
    once = (irx_once){.tick = 700, .next = 800, .schedule = "s", .mode = IRX_ONCE_ANNOUNCE};
    assert_int_equal(outcome(0, once)->attempt, 0);
    assert_non_null(strstr(w.report, "tick 600 was missed, as were any others up to 700"));
}

static void a_tick_that_a_schedule_has_moved_into_the_past_is_reported(void **state)
{
    (void)state;
    assert_int_equal(outcome(0, (irx_once){.tick = 100, .next = 200, .schedule = "r"})->attempt, 1);
    const irx_once moved = {.tick = 180, .next = 280, .schedule = "s", .mode = IRX_ONCE_ANNOUNCE};
    assert_int_equal(outcome(0, moved)->attempt, 0);
    assert_non_null(strstr(w.report, "tick 180 was missed"));
}

static void a_changed_schedule_makes_up_for_a_tick_that_the_former_one_missed(void **state)
{
    (void)state;
    irx_once once = {.tick = 100, .next = 200, .schedule = "r", .mode = IRX_ONCE_CATCH_UP};
    assert_int_equal(outcome(0, once)->attempt, 0);
    once = (irx_once){.tick = 500, .next = 600, .schedule = "s", .mode = IRX_ONCE_CATCH_UP};
    assert_int_equal(outcome(0, once)->attempt, 1);
    assert_non_null(strstr(w.report, "tick 200 was missed, as were any others before 500"));
}

static void a_value_that_is_no_ledger_is_left_alone(void **state)
{
    (void)state;
    store("{\"mine\":1}");
    assert_int_equal(outcome(0, (irx_once){.tick = 1})->code, IRX_EFOREIGN);
    assert_string_equal(w.pages[0].text, "{\"mine\":1}");
}

static void a_timeout_names_its_cause(void **state)
{
    (void)state;
    assert_int_equal(outcome(1, (irx_once){.tick = 1, .grace_ms = 300})->code, IRX_ETIMEOUT);
    assert_non_null(
        strstr(w.report, "tick 1 was not run within 300 ms: the leader did not start it"));
    depose(0);
    assert_int_equal(outcome(1, (irx_once){.tick = 2, .grace_ms = 300})->code, IRX_ETIMEOUT);
    assert_non_null(strstr(w.report, "there is no leader"));
}

static void a_standby_outwaits_its_grace_period_beside_a_live_runner(void **state)
{
    (void)state;
    const irx_once once = {.tick = 1, .grace_ms = 300, .retry = true};
    call *first = ask(&w.members[0], 0, once);
    while (first->is_open) {
        run_for(STEP_MS);
    }
    first->ends_ms = INT64_MAX;
    const call *second = outcome(1, once);
    assert_true(second->is_open);
    hand_to(1);
    run_for(2000);
    assert_true(second->is_open); /* the runner lives on, and has the lock */
    restart(&w.members[0]);
    run_for(2 * TIMEOUT_MS);
    assert_int_equal(second->attempt, 2);
}

static void a_run_that_outlasts_a_stop_is_reported_by_the_successor(void **state)
{
    (void)state;
    member *m = &w.members[0];
    call *run = ask(m, 0, (irx_once){.tick = 1});
    while (run->is_open) {
        run_for(STEP_MS);
    }
    m->stops = true;
    m->holds_until_ms = run->ends_ms = w.now_ms; /* its pages are still its own */
    w.leader = -1;
    run_for(100);
    elect(1);
    assert_int_equal(outcome(1, (irx_once){.tick = 1})->attempt, 0);
    assert_non_null(strstr(w.report, "tick 1 was interrupted"));
}

static void a_backlog_keeps_its_order_and_bound_across_a_handover(void **state)
{
    (void)state;
    enum { LAST = IRX_BACKLOG_MAX + 20 };
    call *run = ask_with(&w.members[0], 0, (irx_once){.tick = 0}, IRX_OVERLAP_WAIT);
    while (run->is_open) {
        run_for(STEP_MS);
    }
    run->ends_ms = INT64_MAX;
    const call *calls[LAST + 1];
    for (int tick = 1; tick <= LAST; tick++) {
        const irx_once once = {.tick = tick, .next = tick + 1, .grace_ms = 1000};
        ask_with(&w.members[0], 0, once, IRX_OVERLAP_WAIT);
        calls[tick] = ask_with(&w.members[1], 0, once, IRX_OVERLAP_WAIT);
        run_for(50);
        if (tick == LAST - 10) {
            hand_to(1);
        }
    }
    run_for(3000);
    assert_non_null(strstr(w.pages[0].text, "\"skipped\":20,\"skips\":20,"));
    run->ends_ms = w.now_ms;
    for (int tick = 1; tick <= LAST; tick++) {
        for (int i = 0; calls[tick]->is_open && i < 200; i++) {
            assert_true(tick == LAST || calls[tick + 1]->is_open);
            run_for(STEP_MS);
        }
        assert_int_equal(calls[tick]->code, 0);
        assert_int_equal(calls[tick]->attempt, tick > 20);
    }
}

#define SCRIPT(name) cmocka_unit_test_setup_teardown(name, begin_script, end_world)

int run_scripted_worlds(void)
{
    static const struct CMUnitTest tests[] = {
        SCRIPT(a_tick_that_a_later_one_overtook_is_reported),
        SCRIPT(a_member_that_saw_none_of_the_runs_reports_the_gaps),
        SCRIPT(a_tick_before_the_first_record_is_reported),
        SCRIPT(a_tick_is_left_to_a_silent_leader_only_after_a_wait),
        SCRIPT(a_future_tick_is_ignored_but_earlier_ones_stay_covered),
        SCRIPT(a_job_on_a_later_page_is_not_placed_again),
        SCRIPT(records_of_504ac8a_are_read_and_written),
        SCRIPT(a_page_that_504ac8a_filled_still_takes_ticks),
        SCRIPT(a_full_page_loses_its_steps_before_its_runners),
        SCRIPT(nothing_is_made_up_for_a_new_or_changed_schedule),
        SCRIPT(a_tick_that_a_schedule_has_moved_into_the_past_is_reported),
        SCRIPT(a_changed_schedule_makes_up_for_a_tick_that_the_former_one_missed),
        SCRIPT(a_value_that_is_no_ledger_is_left_alone),
        SCRIPT(a_timeout_names_its_cause),
        SCRIPT(a_run_that_outlasts_a_stop_is_reported_by_the_successor),
        SCRIPT(a_standby_outwaits_its_grace_period_beside_a_live_runner),
        SCRIPT(a_backlog_keeps_its_order_and_bound_across_a_handover),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
