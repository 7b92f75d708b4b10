/* Pauses and manual runs, rule by rule. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

#define PAUSE(until) ASK(.mode = IRX_ONCE_PAUSE, .tick = (until))
#define RESUME() ASK(.mode = IRX_ONCE_RESUME)
#define MANUAL(policy) ASK_AS(policy, .mode = IRX_ONCE_MANUAL)
/* Of a job that is due every second. */
#define TICK(ms, ...)                                                                              \
    ASK(.tick = NOW + (ms), .next = NOW + (ms) + 1000, .schedule = "r", __VA_ARGS__)
#define RUN .mode = IRX_ONCE_RUN

static void run_and_pause(int64_t until_ms)
{
    assert_int_equal(end_request(TICK(0, RUN), IRX_JOB_DONE), 0);
    pass_time(500);
    assert_true(is_declined(PAUSE(until_ms)));
}

static void a_paused_tick_is_recorded_and_never_run(void **state)
{
    (void)state;
    run_and_pause(0);
    replace_member();
    lead(TERM + 1);
    assert_true(is_declined(TICK(1000, RUN)));
    assert_true(page_has("'dueMs':1800000002000,'paused':1800000000500,") && !page_has("'skips'"));
    pass_time(1000);
    assert_true(is_declined(RESUME()) && is_declined(TICK(1000, RUN)));
    assert_true(has_started(TICK(2000, RUN), 1) && f.reports == 0);
}

static void a_pause_ends_at_its_time_for_counters_too(void **state)
{
    (void)state;
    assert_int_equal(end_request(ASK(.tick = 1), IRX_JOB_DONE), 0);
    PAUSE(NOW + 100);
    assert_true(is_declined(ASK(.tick = 2)));
    pass_time(100);
    assert_true(is_declined(ASK(.tick = 2)) && has_started(ASK(.tick = 3), 1) && f.reports == 0);
}

static void a_tick_at_the_end_of_a_pause_runs_by_a_clock_that_is_behind(void **state)
{
    (void)state;
    run_and_pause(NOW + 1000);
    assert_true(has_started(TICK(1000, RUN), 1));
}

static void ticks_that_no_leader_saw_are_neither_caught_up_nor_reported(void **state)
{
    (void)state;
    run_and_pause(NOW + 5500);
    pass_time(5200);
    assert_true(is_declined(TICK(3000, RUN)));
    assert_true(is_declined(TICK(5000, .mode = IRX_ONCE_CATCH_UP)));
    assert_true(has_started(TICK(6000, RUN), 1) && f.reports == 0);
}

static void ticks_missed_before_a_pause_are_reported(void **state)
{
    (void)state;
    assert_int_equal(end_request(TICK(0, RUN), IRX_JOB_DONE), 0);
    pass_time(62500);
    PAUSE(0);
    assert_true(is_declined(TICK(69000, RUN)));
    assert_true(was_reported(
        1, "08:00:01Z was missed, as were any others before 2027-01-15T08:01:02.500Z"));
}

static void ticks_missed_after_a_pause_are_reported(void **state)
{
    (void)state;
    run_and_pause(NOW + 2500);
    pass_time(4000);
    assert_true(has_started(TICK(4000, RUN), 1));
    assert_true(was_reported(1, "since a pause ended at 2027-01-15T08:00:02.500Z"));
}

static void a_second_pause_does_not_make_the_ticks_of_the_first_missed(void **state)
{
    (void)state;
    run_and_pause(NOW + 1500);
    pass_time(1200);
    PAUSE(0);
    assert_true(is_declined(TICK(2000, RUN)) && f.reports == 0);
}

static void an_interval_that_began_in_a_pause_runs_if_it_is_due_after_it(void **state)
{
    (void)state;
    run_and_pause(0);
    assert_true(is_declined(ASK(.tick = NOW + 1000, .next = NOW + 2800, .schedule = "r")));
    pass_time(2000);
    RESUME();
    assert_true(has_started(ASK(.tick = NOW + 2000, .next = NOW + 3800, .schedule = "r"), 1));
}

static void a_resume_by_a_clock_that_is_far_ahead_takes_effect_at_once(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'done','tick':1,'paused':1700000000000,'resumed':1900000000000}}");
    assert_true(has_started(ASK(.tick = NOW), 1));
}

static void a_standby_neither_takes_over_nor_times_out_for_a_paused_tick(void **state)
{
    (void)state;
    run_and_pause(0);
    follow(TERM + 1);
    assert_true(is_declined(TICK(1000, RUN)));
    follow(0);
    const request *r = TICK(2000, RUN);
    pass_time(IRX_GRACE_DEFAULT_MS);
    assert_true(is_declined(r) && irx__ticks_missed(f.ticks) == 0);
}

static void a_pause_drops_the_backlog_and_further_attempts_but_not_the_run(void **state)
{
    (void)state;
    const request *run = ASK_AS(WAIT, .tick = 1, .retry = true);
    const request *waiting = ASK_AS(WAIT, .tick = 2, .retry = true);
    PAUSE(0);
    assert_true(is_declined(waiting) && page_has("'outcome':'running'"));
    assert_int_equal(end_request(run, IRX_JOB_INTERRUPTED), IRX_ENOTLEADER);
    assert_true(is_declined(ASK_AS(WAIT, .tick = 1, .retry = true)));
}

static void a_standby_asks_for_the_pages_to_pause_or_resume(void **state)
{
    (void)state;
    run_and_pause(NOW + 600);
    pass_time(100);
    follow(TERM + 1);
    const request *resume = RESUME(), *pause = PAUSE(0);
    assert_true(resume->is_open && pause->is_open && f.needs.claims_pages);
    f.page_term = 1000;
    advance();
    assert_true(is_declined(resume) && is_declined(pause) && !f.needs.claims_pages);
    assert_true(page_has("'paused':1800000000600,'outcome'"));
}

static void only_a_job_that_is_recorded_or_scheduled_here_can_be_paused(void **state)
{
    (void)state;
    assert_true(has_failed(PAUSE(0), IRX_ESTATE, "no job is named \"a\""));
    assert_true(has_failed(RESUME(), IRX_ESTATE, "no job is named \"a\"") && f.writes == 0);
    follow(0);
    TICK(0, .mode = IRX_ONCE_ANNOUNCE);
    lead(TERM + 1);
    assert_true(is_declined(PAUSE(0)) && is_declined(TICK(1000, RUN)));
}

static void a_brief_record_keeps_its_pause(void **state)
{
    (void)state;
    set_page("{'a':{'rule':'r','dueMs':1800000001000}}");
    PAUSE(0);
    assert_true(page_has("{'a':{'rule':'r','dueMs':1800000001000,'paused':1800000000000}}"));
    assert_true(is_declined(TICK(1000, RUN)));
}

static void a_tick_that_the_leader_omits_is_not_run_by_its_successor(void **state)
{
    (void)state;
    assert_true(is_declined(TICK(0, .mode = IRX_ONCE_OMIT)));
    follow(TERM + 1);
    assert_true(is_declined(TICK(1000, .mode = IRX_ONCE_OMIT)));
    lead(TERM + 2);
    assert_true(is_declined(TICK(0, RUN)) && has_started(TICK(1000, RUN), 1) && f.reports == 0);
}

static void a_manual_run_leaves_the_schedule_and_the_pause_alone(void **state)
{
    (void)state;
    run_and_pause(NOW + 600);
    const request *r = MANUAL(ALLOW);
    assert_true(has_started(r, 1) && f.needs.is_busy);
    assert_true(page_has("'dueMs':1800000001000,'paused':1800000000500,'until':1800000000600,"));
    assert_true(page_has("'outcome':'done','tick':1800000000000,"));
    pass_time(500);
    assert_true(has_started(TICK(1000, RUN), 1) && !page_has("'open'"));
    assert_int_equal(end_request(r, IRX_JOB_FAILED), 0);
    assert_true(page_has("'manual':{'outcome':'failed','at':1800000000500,'ms':500,'term':5,"
                         "'runner':'me'},'outcome':'running'"));
    assert_int_equal(f.reports, 0);
}

static void a_manual_run_and_a_tick_skip_each_other(void **state)
{
    (void)state;
    const request *tick = ASK_AS(SKIP, .tick = 1);
    assert_true(has_failed(MANUAL(SKIP), IRX_ESKIPPED, "still running"));
    assert_int_equal(end_request(tick, IRX_JOB_DONE), 0);
    f.lock = IRX__LOCK_BUSY;
    assert_true(has_failed(MANUAL(SKIP), IRX_ESKIPPED, "still running") && !f.lock_cookie);
    f.lock = IRX__LOCK_PENDING;
    const request *manual = MANUAL(SKIP);
    set_lock(IRX__LOCK_HELD);
    assert_true(has_started(manual, 1) && f.lock_cookie);
    assert_true(is_declined(ASK_AS(SKIP, .tick = 2)) && page_has("'skips':1"));
}

static void a_manual_run_waits_for_a_run_and_goes_before_the_backlog(void **state)
{
    (void)state;
    const request *first = ASK(.tick = 1, .retry = true), *second = ASK(.tick = 2, .retry = true);
    const request *manual = ASK(.mode = IRX_ONCE_MANUAL, .retry = true);
    const request *hurried = ASK(.mode = IRX_ONCE_MANUAL, .retry = true, .grace_ms = 10);
    pass_time(10);
    assert_true(has_failed(hurried, IRX_ETIMEOUT, "not started within 10 ms: an earlier run"));
    assert_int_equal(end_request(first, IRX_JOB_DONE), 0);
    assert_true(has_started(manual, 1) && second->is_open);
    assert_int_equal(end_request(manual, IRX_JOB_DONE), 0);
    assert_true(has_started(second, 1));
}

static void manual_runs_of_one_moment_are_told_apart(void **state)
{
    (void)state;
    const request *first = MANUAL(ALLOW);
    assert_true(has_started(MANUAL(ALLOW), 1));
    assert_int_equal(end_request(first, IRX_JOB_DONE), 0);
    assert_true(page_has("'manual':{'outcome':'running'") && f.reports == 0);
}

static void a_manual_run_starts_once_after_a_write_of_unknown_outcome(void **state)
{
    (void)state;
    f.delays_writes = true;
    const request *r = MANUAL(ALLOW);
    memcpy(f.pages[0].text, f.pages[0].written, sizeof f.pages[0].written);
    answer_write(IRX__WRITE_UNKNOWN);
    assert_true(r->is_open);
    f.delays_writes = false;
    pass_time(10);
    assert_true(has_started(r, 1) && f.reports == 0);
}

static void the_next_leader_reports_an_unfinished_manual_run(void **state)
{
    (void)state;
    MANUAL(ALLOW);
    replace_member();
    follow(0);
    assert_true(has_failed(MANUAL(ALLOW), IRX_ENOTLEADER, "not the leader"));
    lead(TERM + 1);
    assert_true(page_has("'manual':{'outcome':'interrupted'"));
    assert_true(was_reported(1, "me stopped or lost leadership before this manual run finished"));
}

int run_steering_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_paused_tick_is_recorded_and_never_run),
        CASE(a_pause_ends_at_its_time_for_counters_too),
        CASE(a_tick_at_the_end_of_a_pause_runs_by_a_clock_that_is_behind),
        CASE(ticks_that_no_leader_saw_are_neither_caught_up_nor_reported),
        CASE(ticks_missed_before_a_pause_are_reported),
        CASE(ticks_missed_after_a_pause_are_reported),
        CASE(a_second_pause_does_not_make_the_ticks_of_the_first_missed),
        CASE(an_interval_that_began_in_a_pause_runs_if_it_is_due_after_it),
        CASE(a_resume_by_a_clock_that_is_far_ahead_takes_effect_at_once),
        CASE(a_standby_neither_takes_over_nor_times_out_for_a_paused_tick),
        CASE(a_pause_drops_the_backlog_and_further_attempts_but_not_the_run),
        CASE(a_standby_asks_for_the_pages_to_pause_or_resume),
        CASE(only_a_job_that_is_recorded_or_scheduled_here_can_be_paused),
        CASE(a_brief_record_keeps_its_pause),
        CASE(a_tick_that_the_leader_omits_is_not_run_by_its_successor),
        CASE(a_manual_run_leaves_the_schedule_and_the_pause_alone),
        CASE(a_manual_run_and_a_tick_skip_each_other),
        CASE(a_manual_run_waits_for_a_run_and_goes_before_the_backlog),
        CASE(manual_runs_of_one_moment_are_told_apart),
        CASE(a_manual_run_starts_once_after_a_write_of_unknown_outcome),
        CASE(the_next_leader_reports_an_unfinished_manual_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
