/* Ticks that wait while their partition is elsewhere, and its election is stopped. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

#define KEEP(...) ASK(.mode = IRX_ONCE_KEEP, __VA_ARGS__)

static void move_away(void)
{
    f.facts.is_stopping = true;
    follow(0);
}

/* The election starts, and has no leader yet. */
static void move_here(void)
{
    f.facts.is_stopping = false;
    follow(0);
}

static void only_the_ticks_that_the_last_owner_left_run(void **state)
{
    (void)state;
    end_request(ASK(.tick = 1), IRX_JOB_DONE);
    replace_member();
    move_away();
    const request *third = KEEP(.tick = 3), *first = KEEP(.tick = 1), *second = KEEP(.tick = 2);
    move_here();
    const request *fourth = ASK(.tick = 4);
    lead(TERM + 1);
    assert_true(is_declined(first) && has_started(second, 1) && has_started(third, 1));
    assert_true(has_started(fourth, 1) && f.reports == 0);
}

static void a_tick_outlasts_an_assignment_that_ends_before_it_leads(void **state)
{
    (void)state;
    move_away();
    const request *kept = KEEP(.tick = 1);
    move_here();
    move_away();
    move_here();
    lead(TERM + 1);
    assert_true(has_started(kept, 1));
}

static void a_handover_gets_a_whole_grace_period(void **state)
{
    (void)state;
    move_away();
    const request *kept = KEEP(.tick = 1, .grace_ms = 1000);
    pass_time(999);
    move_here();
    pass_time(999);
    lead(TERM + 1);
    assert_true(has_started(kept, 1));
}

static void expired_repeated_and_withdrawn_requests_do_not_pile_up(void **state)
{
    (void)state;
    move_away();
    const request *plain = KEEP(.tick = 1), *older = KEEP(.tick = 2, .retry = true);
    const request *repeated = KEEP(.tick = 3, .retry = true);
    const request *latest = KEEP(.tick = 3, .retry = true), *withdrawn = KEEP(.tick = 1);
    for (int tick = 4; tick < 4 + 64; tick++) {
        KEEP(.tick = tick, .retry = true);
    }
    end_request(withdrawn, IRX_JOB_INTERRUPTED);
    assert_true(repeated->is_open && is_declined(withdrawn) && plain->is_open);
    pass_time(INT64_C(2) * IRX_GRACE_DEFAULT_MS);
    assert_true(is_declined(plain) && is_declined(older) && is_declined(repeated) &&
                latest->is_open);
    assert_true(f.needs.wake_ms == INT64_MAX && !f.needs.is_busy && f.writes + f.reports == 0);
    f.facts.is_closing = true;
    advance();
    assert_true(is_declined(latest));
}

static void many_requests_are_handled_in_batches(void **state)
{
    (void)state;
    move_away();
    for (int tick = 1; tick < REQUESTS - 1; tick++) {
        KEEP(.tick = tick);
    }
    end_request(&f.requests[0], IRX_JOB_INTERRUPTED);
    assert_true(f.requests[0].is_open);
    pass_time(1000);
    assert_true(is_declined(&f.requests[0]));
    const request *last = KEEP(.tick = REQUESTS);
    move_here();
    lead(TERM + 1);
    assert_true(has_started(last, 1));
}

/* Each state in which an owner can leave a tick, with and without retry, within and after its grace. */
static void after_its_grace_a_tick_is_only_retried(void **state)
{
    for (int i = 0; i < 4 * (IRX_JOB_INTERRUPTED + 1); i++) {
        const bool retry = i & 1, is_late = i & 2;
        const irx_job_outcome left = (irx_job_outcome)(i / 4);
        end_case(state);
        begin_case(state);
        const request *run = left == IRX_JOB_NONE ? NULL : ASK(.tick = 1, .retry = retry);
        if (left >= IRX_JOB_DONE) {
            end_request(run, left);
        }
        replace_member();
        move_away();
        const request *kept = KEEP(.tick = 1, .retry = retry, .grace_ms = 1000);
        pass_time(is_late ? 3600000 : 500);
        move_here();
        pass_time(is_late ? 5000 : 0);
        lead(TERM + 1);
        const bool is_unfinished = left == IRX_JOB_RUNNING || left == IRX_JOB_INTERRUPTED;
        assert_true(has_started(kept, retry && is_unfinished ? 2 : !run && !is_late));
    }
}

static void a_run_that_outlasted_later_ticks_is_retried(void **state)
{
    (void)state;
    ASK(.tick = 1, .retry = true);
    replace_member();
    move_away();
    const request *running = KEEP(.tick = 1, .retry = true);
    const request *later = KEEP(.tick = 2, .retry = true);
    pass_time(3600000);
    move_here();
    lead(TERM + 1);
    assert_true(has_started(running, 2) && is_declined(later));
}

int run_kept_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(only_the_ticks_that_the_last_owner_left_run),
        CASE(a_tick_outlasts_an_assignment_that_ends_before_it_leads),
        CASE(a_handover_gets_a_whole_grace_period),
        CASE(expired_repeated_and_withdrawn_requests_do_not_pile_up),
        CASE(many_requests_are_handled_in_batches),
        CASE(a_run_that_outlasted_later_ticks_is_retried),
        CASE(after_its_grace_a_tick_is_only_retried),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
