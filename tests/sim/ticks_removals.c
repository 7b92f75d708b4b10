/* A job that is removed and added again. It is due every hour, has catchUp, and a grace period of five minutes. */
#include "placement/missing_work.h"
#include "ticks_fixture.h"
#include "ticks_groups.h"

#define MINUTE_MS INT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)
#define GRACE_MS (5 * MINUTE_MS)
#define DUE (NOW + HOUR_MS)

static int64_t latest(void)
{
    return f.facts.wall_ms / HOUR_MS * HOUR_MS;
}

static const request *ask(irx_once_mode mode, int64_t tick)
{
    return ASK(.mode = mode, .tick = tick, .next = tick + HOUR_MS, .schedule = "r",
               .grace_ms = GRACE_MS);
}

/* Returns the first tick that is owed, or 0. */
static int64_t add(void)
{
    irx_owed owed = {0};
    const request *plan = ask(IRX_ONCE_SCHEDULE, latest());
    assert_true(plan->is_open || irx__ticks_owed(f.ticks, plan->ticket, &owed));
    return owed.again > 0 ? owed.again : owed.from;
}

static void list_on_standby(bool has_job, bool is_partial)
{
    irx__job_set listed = {0};
    if (has_job) {
        irx__job_set_add(&listed, irx__work_digest("a"));
    }
    listed.is_partial = is_partial;
    if (irx__ticks_note_listed(f.ticks, &listed)) {
        advance();
    }
}

static void pass_time_until(int64_t wall_ms)
{
    pass_time(wall_ms - f.facts.wall_ms);
}

/* No timer asks for a tick meanwhile. */
static void remove_at(int64_t wall_ms)
{
    f.limits.catch_up = 1;
    assert_int_equal(add(), 0);
    pass_time_until(wall_ms);
    ASK(.mode = IRX_ONCE_UNSCHEDULE);
}

static void restart_after(int64_t ms)
{
    replace_member();
    f.facts.now_ms += ms;
    f.facts.wall_ms += ms;
    lead(f.facts.token.term + 1);
}

static bool is_without_misses(void)
{
    return !page_has("'misses'") && f.reports == 0;
}

static void it_continues_within_its_grace(void **state)
{
    (void)state;
    remove_at(DUE - 1);
    pass_time(GRACE_MS - 1);
    assert_int_equal(add(), DUE);
}

static void it_begins_anew_after_its_grace(void **state)
{
    (void)state;
    remove_at(DUE - 1);
    pass_time(GRACE_MS);
    assert_false(page_has("'rule'") || page_has("'removed'"));
    pass_time(48 * HOUR_MS);
    assert_int_equal(add(), 0);
    assert_true(page_has("'rule'") && is_without_misses());
}

static void withdraw_while_the_start_is_written(void)
{
    assert_int_equal(add(), 0);
    pass_time_until(DUE);
    f.delays_writes = true;
    end_request(ask(IRX_ONCE_RUN, DUE), IRX_JOB_INTERRUPTED);
    ASK(.mode = IRX_ONCE_UNSCHEDULE);
    f.delays_writes = false;
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(was_reported(1, "before its function was called"));
}

static void a_tick_whose_start_was_being_written_still_starts_once(void **state)
{
    (void)state;
    withdraw_while_the_start_is_written();
    assert_int_equal(add(), DUE);
    const request *run = ask(IRX_ONCE_RUN, DUE);
    assert_true(add() == 0 && has_started(run, 2));
    end_request(run, IRX_JOB_INTERRUPTED);
    assert_true(is_declined(ask(IRX_ONCE_RUN, DUE)));
}

static void so_does_one_whose_grant_has_crossed_the_withdrawal(void **state)
{
    (void)state;
    assert_int_equal(add(), 0);
    pass_time_until(DUE);
    const request *run = ask(IRX_ONCE_RUN, DUE);
    assert_true(has_started(run, 1));
    end_request(run, IRX_JOB_NONE);
    ASK(.mode = IRX_ONCE_UNSCHEDULE);
    assert_int_equal(add(), DUE);
}

static void but_not_after_its_grace(void **state)
{
    (void)state;
    withdraw_while_the_start_is_written();
    restart_after(GRACE_MS + 1);
    assert_int_equal(add(), 0);
}

static void a_downtime_does_not_count(void **state)
{
    (void)state;
    remove_at(DUE - MINUTE_MS);
    restart_after(30 * MINUTE_MS);
    pass_time(GRACE_MS - 1);
    assert_int_equal(add(), DUE);
}

static void the_next_leader_gives_it_up(void **state)
{
    (void)state;
    remove_at(DUE - MINUTE_MS);
    restart_after(30 * MINUTE_MS);
    pass_time(GRACE_MS);
    assert_int_equal(add(), 0);
    assert_true(is_without_misses());
}

static void a_removal_by_version_0_7_has_the_default_grace(void **state)
{
    (void)state;
    set_page("{'a':{'rule':'r','dueMs':1799996400000,'outcome':'none','by':0}}");
    pass_time(IRX_GRACE_DEFAULT_MS - 1);
    assert_true(page_has("'rule'"));
    pass_time(1);
    assert_true(!page_has("'rule'") && is_without_misses());
}

static void its_grace_begins_when_the_last_standby_has_removed_it(void **state)
{
    (void)state;
    remove_at(NOW);
    list_on_standby(true, false);
    pass_time(2 * GRACE_MS);
    list_on_standby(false, false);
    pass_time(GRACE_MS - 1);
    assert_true(page_has("'rule'"));
    pass_time(1);
    assert_false(page_has("'rule'"));
}

static void it_stays_while_a_standby_may_have_it(void **state)
{
    (void)state;
    list_on_standby(false, true);
    remove_at(NOW);
    pass_time(2 * GRACE_MS);
    assert_true(page_has("'rule'"));
    list_on_standby(false, false);
    assert_false(page_has("'rule'"));
}

static void a_lone_leader_needs_no_list(void **state)
{
    (void)state;
    f.facts.is_alone = true;
    list_on_standby(false, true);
    remove_at(NOW);
    pass_time(GRACE_MS);
    assert_false(page_has("'rule'"));
}

static void remove_with_old_rows(void)
{
    f.facts.rows_age_ms = HOUR_MS;
    remove_at(NOW);
    pass_time(GRACE_MS - 1);
    assert_false(f.needs.reads_rows);
    pass_time(1);
    assert_true(page_has("'rule'") && f.needs.reads_rows);
    f.facts.rows_age_ms = 0;
}

static void the_rows_are_read_before_it_is_given_up(void **state)
{
    (void)state;
    remove_with_old_rows();
    pass_time(100);
    assert_false(page_has("'rule'") || f.needs.reads_rows);
}

static void they_may_show_that_the_leader_is_not_alone(void **state)
{
    (void)state;
    f.facts.is_alone = true;
    list_on_standby(false, true);
    remove_with_old_rows();
    f.facts.is_alone = false;
    pass_time(GRACE_MS);
    assert_true(page_has("'rule'") && !f.needs.reads_rows);
}

static void a_short_grace_leaves_the_standbys_time_to_list_it(void **state)
{
    (void)state;
    ASK(.mode = IRX_ONCE_SCHEDULE, .tick = NOW, .next = DUE, .schedule = "r", .grace_ms = 500);
    ASK(.mode = IRX_ONCE_UNSCHEDULE);
    pass_time(4999);
    assert_true(page_has("'rule'"));
    pass_time(1);
    assert_false(page_has("'rule'"));
}

static void freeze_for(int64_t ms)
{
    f.facts.now_ms += ms;
    f.facts.wall_ms += ms;
    advance();
}

static void a_frozen_leader_does_not_run(void **state)
{
    (void)state;
    remove_at(NOW);
    pass_time(MINUTE_MS);
    freeze_for(MINUTE_MS);
    freeze_for(2 * GRACE_MS);
    pass_time(GRACE_MS - MINUTE_MS - 1000);
    assert_true(page_has("'rule'"));
    pass_time(2000);
    assert_false(page_has("'rule'"));
}

static void nor_does_it_pass_a_tick(void **state)
{
    (void)state;
    remove_at(DUE - MINUTE_MS);
    freeze_for(30 * MINUTE_MS);
    f.limits.catch_up = 0;
    assert_int_equal(add(), 0);
    assert_true(page_has("'misses':1"));
}

static void the_ticks_from_before_the_removal_are_missed(void **state)
{
    (void)state;
    remove_at(DUE + HOUR_MS + MINUTE_MS);
    assert_true(was_reported(1, "still open"));
    pass_time(3 * HOUR_MS);
    assert_true(was_reported(2, "tick 2027-01-15T09:00:00Z was missed, as were any others up to "
                                "2027-01-15T10:01:00Z, when the job was removed"));
    assert_int_equal(add(), 0);
    assert_true(page_has("'misses':2") && f.reports == 2);
}

static void a_failed_tick_gets_no_further_attempt(void **state)
{
    (void)state;
    f.limits.attempts = 3;
    assert_int_equal(add(), 0);
    pass_time_until(DUE);
    assert_int_equal(end_request(ask(IRX_ONCE_RUN, DUE), IRX_JOB_FAILED), IRX_EMISSED);
    ASK(.mode = IRX_ONCE_UNSCHEDULE);
    assert_true(was_reported(2, "still open"));
    pass_time(GRACE_MS);
    add();
    assert_int_equal(add(), 0);
    assert_true(page_has("'outcome':'failed'") && !page_has("'again'"));
}

static void a_tick_that_a_leader_has_passed_is_not_missed(void **state)
{
    (void)state;
    remove_at(DUE - MINUTE_MS);
    pass_time(2 * MINUTE_MS);
    restart_after(30 * MINUTE_MS);
    f.limits.catch_up = 0;
    assert_int_equal(add(), 0);
    assert_true(page_has("'dueMs':1800007200000") && !page_has("'removed'") && is_without_misses());
}

static void unless_a_standby_had_the_job_and_was_not_yet_listed(void **state)
{
    (void)state;
    follow(9);
    set_page("{'a':{'rule':'r','dueMs':1800003600000,'outcome':'none','by':0,"
             "'removed':{'at':1800003599900,'grace':300000,'passed':1800003600001}}}");
    assert_int_equal(add(), 0);
    pass_time_until(DUE);
    ask(IRX_ONCE_RUN, DUE);
    pass_time(2 * GRACE_MS);
    lead(10);
    assert_int_equal(add(), 0);
    assert_true(page_has("'misses':1"));
}

static void the_later_ticks_of_a_downtime_are_missed(void **state)
{
    (void)state;
    remove_at(DUE - MINUTE_MS);
    pass_time(2 * MINUTE_MS);
    restart_after(2 * HOUR_MS + 30 * MINUTE_MS);
    f.limits.catch_up = 0;
    assert_int_equal(add(), 0);
    assert_true(page_has("'misses':2,'gaps':[[1800007200000,"));
}

static void so_are_those_before_a_tick_that_is_made_up(void **state)
{
    (void)state;
    ASK(.mode = IRX_ONCE_SCHEDULE, .tick = NOW, .next = NOW + 1000, .schedule = "r");
    ASK(.mode = IRX_ONCE_UNSCHEDULE);
    pass_time(3000);
    assert_true(has_started(ASK(.tick = NOW + 3000, .next = NOW + 4000, .schedule = "r"), 1));
    assert_true(page_has("'misses':2") && was_reported(1, "the job was removed meanwhile"));
}

static void a_downtime_stays_one_if_the_next_leader_adds_the_job_late(void **state)
{
    (void)state;
    remove_at(DUE - MINUTE_MS);
    restart_after(30 * MINUTE_MS);
    pass_time(100);
    f.limits.catch_up = 0;
    assert_int_equal(add(), 0);
    assert_true(page_has("'misses':1") && was_reported(1, "no leader"));
}

static void remove_as_standby(void)
{
    follow(9);
    set_page("{'a':{'rule':'r','dueMs':1800003600000,'outcome':'none','by':9}}");
    remove_at(DUE - MINUTE_MS);
}

static void a_standby_that_has_removed_it_gives_it_up_as_the_leader(void **state)
{
    (void)state;
    remove_as_standby();
    pass_time(2 * MINUTE_MS);
    lead(10);
    pass_time(GRACE_MS);
    assert_int_equal(add(), 0);
    assert_true(is_without_misses());
}

static void unless_the_leader_has_gone_on_running_it(void **state)
{
    (void)state;
    remove_as_standby();
    pass_time(2 * HOUR_MS);
    set_page(
        "{'a':{'rule':'r','dueMs':1800010800000,'outcome':'done','tick':1800007200000,'term':9}}");
    lead(10);
    pass_time(2 * GRACE_MS);
    assert_true(page_has("'rule'") && !page_has("'by':0"));
}

static void one_more_tick_leaves_the_record_until_the_grace_has_passed(void **state)
{
    (void)state;
    follow(9);
    set_page("{'a':{'rule':'r','dueMs':1800003600000,'outcome':'none','by':9}}");
    remove_at(DUE - 1);
    set_page(
        "{'a':{'rule':'r','dueMs':1800007200000,'outcome':'done','tick':1800003600000,'term':9}}");
    lead(10);
    pass_time(GRACE_MS - 1);
    assert_true(page_has("'rule'") && !page_has("'by':0"));
    pass_time(1);
    assert_false(page_has("'rule'"));
}

int run_removal_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(it_continues_within_its_grace),
        CASE(it_begins_anew_after_its_grace),
        CASE(a_tick_whose_start_was_being_written_still_starts_once),
        CASE(so_does_one_whose_grant_has_crossed_the_withdrawal),
        CASE(but_not_after_its_grace),
        CASE(a_downtime_does_not_count),
        CASE(the_next_leader_gives_it_up),
        CASE(a_removal_by_version_0_7_has_the_default_grace),
        CASE(its_grace_begins_when_the_last_standby_has_removed_it),
        CASE(it_stays_while_a_standby_may_have_it),
        CASE(a_lone_leader_needs_no_list),
        CASE(the_rows_are_read_before_it_is_given_up),
        CASE(they_may_show_that_the_leader_is_not_alone),
        CASE(a_short_grace_leaves_the_standbys_time_to_list_it),
        CASE(a_frozen_leader_does_not_run),
        CASE(nor_does_it_pass_a_tick),
        CASE(the_ticks_from_before_the_removal_are_missed),
        CASE(a_failed_tick_gets_no_further_attempt),
        CASE(a_tick_that_a_leader_has_passed_is_not_missed),
        CASE(unless_a_standby_had_the_job_and_was_not_yet_listed),
        CASE(the_later_ticks_of_a_downtime_are_missed),
        CASE(so_are_those_before_a_tick_that_is_made_up),
        CASE(a_downtime_stays_one_if_the_next_leader_adds_the_job_late),
        CASE(a_standby_that_has_removed_it_gives_it_up_as_the_leader),
        CASE(unless_the_leader_has_gone_on_running_it),
        CASE(one_more_tick_leaves_the_record_until_the_grace_has_passed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
