/* Ticks that have piled up. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

#define AT(second)                                                                                 \
    .tick = NOW + INT64_C(1000) * (second), .next = NOW + INT64_C(1000) * ((second) + 1),          \
    .schedule = "every 1000 ms"

static void overdue_ticks_run_one_after_another_beyond_their_grace(void **state)
{
    (void)state;
    for (int i = -5; i <= 0; i++) {
        ASK(AT(i), .grace_ms = 100);
    }
    for (int i = 0; i < 5; i++) {
        pass_time(800);
        assert_true(has_started(&f.requests[i], 1) && f.requests[i + 1].is_open);
        end_request(&f.requests[i], IRX_JOB_DONE);
    }
    assert_true(has_started(&f.requests[5], 1) && f.reports == 0);
}

static void a_run_whose_write_outlasted_an_outage_is_late_too(void **state)
{
    (void)state;
    f.delays_writes = true;
    const request *first = ASK(AT(0));
    pass_time(1500);
    const request *second = ASK(AT(1));
    f.delays_writes = false;
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(has_started(first, 1) && second->is_open);
}

static void a_run_of_another_schedule_holds_nothing_up(void **state)
{
    (void)state;
    ASK(.tick = NOW - 60000, .next = NOW + 60000, .schedule = "old");
    assert_true(has_started(ASK(AT(0)), 1));
}

static void a_slow_job_catches_up(void **state)
{
    (void)state;
    for (int i = -5; i <= 0; i++) {
        ASK(AT(i));
    }
    pass_time(999);
    assert_true(f.requests[1].is_open);
    pass_time(1);
    assert_true(has_started(&f.requests[1], 1) && f.requests[2].is_open);
    for (int i = 1; i < 10; i++) {
        ASK(AT(i));
        pass_time(1000);
    }
    assert_true(has_started(ASK(AT(10)), 1));
}

static void a_run_that_began_on_time_holds_nothing_up(void **state)
{
    (void)state;
    pass_time(20);
    ASK(AT(0));
    pass_time(980);
    assert_true(has_started(ASK(AT(1)), 1));
}

static void with_skip_an_overdue_tick_waits_a_moment_for_newer_ones(void **state)
{
    (void)state;
    const request *older = ASK_AS(SKIP, AT(-1));
    assert_true(has_started(ASK_AS(SKIP, AT(0)), 1) && is_declined(older));
    const request *only = ASK_AS(SKIP, AT(-1), .job = "b", .grace_ms = 10);
    pass_time(250);
    assert_true(has_started(only, 1));
}

static void ticks_that_come_faster_than_writes_do_not_starve_a_job(void **state)
{
    (void)state;
    follow(0);
    ASK_AS(SKIP, .tick = 1);
    const request *chosen = ASK_AS(SKIP, .tick = 2);
    f.delays_writes = true;
    lead(TERM + 1);
    ASK_AS(SKIP, .tick = 3);
    f.delays_writes = false;
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(has_started(chosen, 1));
}

/* Asks for a tick every second, and returns how many still wait at the end. No run ever ends. */
static int waiting_after(int seconds, int write_ms, int64_t grace_ms)
{
    f.delays_writes = true;
    for (int ms = 0, writing_ms = 0; ms < 1000 * seconds; ms += 100) {
        if (ms % 1000 == 0) {
            ASK(AT(ms / 1000), .grace_ms = grace_ms);
        }
        writing_ms += f.pages[0].is_writing ? 100 : 0;
        pass_time(100);
        if (writing_ms == write_ms) {
            writing_ms = 0;
            answer_write(IRX__WRITE_CONFIRMED);
        }
    }
    int count = 0;
    for (size_t i = 0; i < f.request_count; i++) {
        count += f.requests[i].is_open;
    }
    return count;
}

static void a_job_keeps_up_with_a_distant_store(void **state)
{
    (void)state;
    assert_int_equal(waiting_after(60, 700, 60000), 0);
    assert_int_equal(f.reports, 0);
}

static void grace_limits_a_backlog_that_can_only_grow(void **state)
{
    (void)state;
    assert_in_range(waiting_after(200, 2000, 3000), 1, 12);
}

static void ticks_that_rest_are_not_asked_for_again(void **state)
{
    (void)state;
    const request *plan = ASK_AS(WAIT, AT(0), .mode = IRX_ONCE_SCHEDULE);
    const request *first = ASK_AS(WAIT, AT(0));
    for (int second = 1; second < 20; second++) {
        pass_time(1000);
        ASK_AS(WAIT, AT(second));
    }
    const bool was_open = plan->is_open;
    end_request(first, IRX_JOB_DONE);
    assert_true(was_open && plan->is_open && has_started(first + 1, 1));
}

static void with_skip_a_backlog_of_any_length_costs_one_write(void **state)
{
    (void)state;
    follow(0);
    for (int i = -50; i <= 0; i++) {
        ASK_AS(SKIP, AT(i));
    }
    lead(TERM + 1);
    assert_true(has_started(&f.requests[50], 1) && page_has("'skips':50") && !page_has("'misses'"));
    assert_int_equal(f.writes, 2);
}

static void a_blocked_application_is_given_no_further_tick(void **state)
{
    (void)state;
    f.facts.pulse_ms = f.facts.now_ms - 1;
    ASK(AT(-1));
    const request *next = ASK(AT(0));
    pass_time(30000);
    assert_true(next->is_open);
    f.facts.pulse_ms = f.facts.now_ms;
    pass_time(1000);
    assert_true(has_started(next, 1));
}

int run_backlog_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(overdue_ticks_run_one_after_another_beyond_their_grace),
        CASE(a_run_whose_write_outlasted_an_outage_is_late_too),
        CASE(a_run_of_another_schedule_holds_nothing_up),
        CASE(a_slow_job_catches_up),
        CASE(a_run_that_began_on_time_holds_nothing_up),
        CASE(with_skip_an_overdue_tick_waits_a_moment_for_newer_ones),
        CASE(ticks_that_come_faster_than_writes_do_not_starve_a_job),
        CASE(a_blocked_application_is_given_no_further_tick),
        CASE(a_job_keeps_up_with_a_distant_store),
        CASE(grace_limits_a_backlog_that_can_only_grow),
        CASE(ticks_that_rest_are_not_asked_for_again),
        CASE(with_skip_a_backlog_of_any_length_costs_one_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
