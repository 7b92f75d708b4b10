/* The limits on a tick's attempts and on a run's time, and aborts on request. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

enum { DRAIN_MS = 500 };

static void fail_over(void)
{
    replace_member();
    lead(f.facts.token.term + 1);
}

static irx_abort_state abort_of(const request *r)
{
    return irx__ticks_aborted(f.ticks, r->ticket, NULL);
}

static void assert_starts_after(const request *r, int64_t ms, uint32_t attempt)
{
    pass_time(ms - 1);
    assert_true(r->is_open);
    pass_time(1);
    assert_true(has_started(r, attempt));
}

static void a_tick_fails_when_five_runners_have_died(void **state)
{
    (void)state;
    for (uint32_t attempt = 1; attempt <= 5; attempt++) {
        assert_true(has_started(ASK(.tick = 1, .retry = true), attempt));
        f.facts.is_exiting = f.facts.is_stopping = attempt % 2; /* an exit, or a kill */
        f.facts.is_closing = attempt == 1;                      /* the other exits drain first */
        f.facts.leads = attempt % 2 == 0 || attempt == 1;
        advance();
        f.facts.is_exiting = f.facts.is_closing = f.facts.is_stopping = false;
        fail_over();
    }
    assert_true(is_declined(ASK(.tick = 1, .retry = true)));
    assert_true(page_has("'outcome':'failed'") && page_has("no attempt is left after 5"));
    assert_non_null(strstr(f.report.text, "tick 1 has failed: its runner died"));
    assert_true(has_started(ASK(.tick = 2, .retry = true), 1) && !page_has("'spent'"));
}

static void a_handover_does_not_count_even_if_the_run_outlasts_it(void **state)
{
    (void)state;
    f.limits.attempts = 1;
    for (uint32_t attempt = 1; attempt <= 8; attempt++) {
        const request *r = ASK(.tick = 1);
        assert_true(has_started(r, attempt));
        f.facts.leads = false;
        advance();
        if (attempt % 2) {
            assert_int_equal(end_request(r, IRX_JOB_FAILED), IRX_ENOTLEADER);
        }
        fail_over();
    }
}

static void the_last_attempt_is_not_given_up_while_it_holds_its_lock(void **state)
{
    (void)state;
    f.limits.attempts = 1;
    ASK(.tick = 1);
    f.lock = IRX__LOCK_BUSY;
    fail_over();
    assert_true(ASK(.tick = 1)->is_open && page_has("'outcome':'interrupted'"));
}

static void a_failure_is_repeated_after_a_growing_delay_and_through_a_failover(void **state)
{
    (void)state;
    f.limits = (irx_once_request){.attempts = 3, .retry_delay_ms = 10000};
    assert_int_equal(end_request(ASK(.tick = 1), IRX_JOB_FAILED), IRX_EMISSED);
    assert_true(was_reported(1, "failed in attempt 1, and is repeated in 10000 ms"));
    const request *r = ASK(.tick = 1, .grace_ms = 100);
    assert_starts_after(r, 10000, 2);
    assert_int_equal(end_request(r, IRX_JOB_FAILED), IRX_EMISSED);
    pass_time(5000);
    fail_over();
    r = ASK(.tick = 1);
    assert_starts_after(r, 15000, 3);
    assert_int_equal(end_request(r, IRX_JOB_FAILED), 0);
    assert_true(is_declined(ASK(.tick = 1)) && has_started(ASK(.tick = 2), 1));
}

static void a_clock_that_is_behind_does_not_extend_the_delay(void **state)
{
    (void)state;
    f.limits.attempts = 2;
    end_request(ASK(.tick = 1), IRX_JOB_FAILED);
    f.facts.wall_ms -= 86400000;
    assert_starts_after(ASK(.tick = 1), 1000, 2);
}

static void later_ticks_treat_the_delay_as_part_of_the_run(void **state)
{
    (void)state;
    f.limits.attempts = 2;
    end_request(ASK_AS(SKIP, .tick = 1), IRX_JOB_FAILED);
    const request *again = ASK_AS(SKIP, .tick = 1);
    assert_true(is_declined(ASK_AS(SKIP, .tick = 2)));
    const request *later = ASK_AS(WAIT, .tick = 3, .grace_ms = 100);
    assert_starts_after(again, 1000, 2);
    end_request(again, IRX_JOB_DONE);
    assert_true(has_started(later, 1));
}

static void a_leader_that_inherits_a_delay_is_not_taken_to_lack_the_job(void **state)
{
    (void)state;
    f.limits = (irx_once_request){.attempts = 2, .retry_delay_ms = 10 * PATIENCE_MS};
    end_request(ASK_AS(WAIT, .tick = 1), IRX_JOB_FAILED);
    fail_over();
    ASK_AS(WAIT, .tick = 1);
    replace_member();
    follow(TERM + 1);
    ASK_AS(WAIT, .tick = 1);
    ASK_AS(WAIT, .tick = 2);
    for (int i = 0; i < 10; i++) {
        pass_time(PATIENCE_MS);
        assert_false(f.plan.insists);
    }
}

static const request *ask_in_turn(int64_t tick)
{
    return ASK_AS(WAIT, .tick = tick, .next = tick + 1000, .schedule = "every 1000 ms");
}

static void take_queued_tick(void *tick, const char *job, const irx__tick_record *record)
{
    (void)job;
    *(int64_t *)tick = record->queued;
}

static int64_t queued_tick(void)
{
    int64_t tick = -1;
    advance();
    irx__ticks_each(f.ticks, take_queued_tick, &tick);
    return tick;
}

static void ticks_that_wait_long_behind_a_run_are_recorded_until_they_start(void **state)
{
    (void)state;
    const request *hung = ask_in_turn(NOW - 1000);
    const request *next = ask_in_turn(NOW);
    ask_in_turn(NOW + 1000);
    pass_time(IRX_GRACE_DEFAULT_MS / 2 - 1);
    assert_int_equal(f.writes, 1);
    pass_time(1);
    assert_int_equal(f.writes, 2);
    assert_int_equal(queued_tick(), NOW);
    pass_time(IRX_GRACE_DEFAULT_MS);
    assert_int_equal(f.writes, 6);
    end_request(hung, IRX_JOB_DONE);
    assert_int_equal(queued_tick(), NOW + 1000);
    end_request(next, IRX_JOB_DONE);
    assert_false(page_has("queued"));
}

static void a_newcomer_learns_of_the_ticks_behind_a_delay_unless_all_were_down(void **state)
{
    (void)state;
    f.limits = (irx_once_request){.attempts = 2, .retry_delay_ms = 3600000};
    end_request(ask_in_turn(NOW - 1000), IRX_JOB_FAILED);
    ask_in_turn(NOW - 1000);
    ask_in_turn(NOW);
    pass_time(600000);
    replace_member();
    follow(TERM);
    assert_int_equal(queued_tick(), NOW);
    pass_time(IRX_GRACE_DEFAULT_MS);
    assert_int_equal(queued_tick(), 0);
    fail_over();
    ask_in_turn(NOW - 1000);
    ask_in_turn(NOW + 660000);
    pass_time(IRX_GRACE_DEFAULT_MS);
    assert_int_equal(queued_tick(), NOW + 660000);
}

static void a_tick_that_is_asked_for_twice_counts_once_toward_the_backlog(void **state)
{
    (void)state;
    ASK_AS(WAIT, .tick = 0);
    const request *oldest = ASK_AS(WAIT, .tick = 1);
    for (int i = 0; i < 2 * IRX_BACKLOG_MAX; i++) {
        ASK_AS(WAIT, .tick = 1 + i % IRX_BACKLOG_MAX);
    }
    assert_true(oldest->is_open && f.reports == 0);
    ASK_AS(WAIT, .tick = IRX_BACKLOG_MAX + 1);
    assert_true(is_declined(oldest) && page_has("'skipped':1,'skips':1"));
}

static void a_full_backlog_still_runs_if_a_write_outlasts_the_period(void **state)
{
    (void)state;
    const request *running = ASK_AS(WAIT, .tick = 0);
    uint64_t last_started = running->ticket;
    int tick = 0, starts = 0;
    while (tick < IRX_BACKLOG_MAX) {
        ASK_AS(WAIT, .tick = ++tick);
    }
    f.delays_writes = true;
    for (int writes = 0; writes < 40; writes++) {
        for (int i = 0; i < 3; i++) {
            ASK_AS(WAIT, .tick = ++tick);
        }
        if (running) {
            end_request(running, IRX_JOB_DONE);
        }
        answer_write(IRX__WRITE_CONFIRMED);
        running = nullptr;
        for (const request *r = f.requests; r < f.requests + f.request_count; r++) {
            running = r->ticket > last_started && has_started(r, 1) ? r : running;
        }
        starts += running != nullptr;
        last_started = running ? running->ticket : last_started;
    }
    assert_in_range(starts, 10, 40);
}

static void limits_cost_a_healthy_run_no_write_and_repeat_no_manual_run(void **state)
{
    (void)state;
    f.limits = (irx_once_request){.attempts = 3, .time_limit_ms = 1000};
    assert_int_equal(end_request(ASK(.tick = 1), IRX_JOB_DONE), 0);
    pass_time(5000);
    assert_true(f.writes == 2 && f.reports == 0);
    assert_int_equal(end_request(ASK(.mode = IRX_ONCE_MANUAL), IRX_JOB_FAILED), 0);
}

static void a_run_that_reaches_its_time_limit_has_failed(void **state)
{
    (void)state;
    f.limits.time_limit_ms = 1000;
    f.facts.drain_limit_ms = DRAIN_MS;
    const request *r = ASK(.tick = 1, .retry = true);
    pass_time(999);
    assert_int_equal(abort_of(r), IRX_ABORT_NONE);
    pass_time(1);
    assert_int_equal(abort_of(r), IRX_ABORT_ASKED);
    assert_int_equal(complete_request(r), 0);
    assert_true(page_has("'outcome':'failed'") && page_has("its time limit of 1000 ms"));
    assert_true(!f.needs.has_abandoned && is_declined(ASK(.tick = 1, .retry = true)));
}

static void an_abandoned_run_loses_its_lock_and_its_term(void **state)
{
    (void)state;
    f.limits.time_limit_ms = 1000;
    f.facts.drain_limit_ms = DRAIN_MS;
    const request *r = ASK_AS(SKIP, .tick = 1);
    pass_time(1000 + DRAIN_MS - 1);
    assert_non_null(f.lock_cookie);
    assert_int_equal(f.abandoned_ticket, 0);
    pass_time(1);
    assert_int_equal(abort_of(r), IRX_ABORT_ABANDONED);
    assert_int_equal(f.abandoned_ticket, r->ticket);
    assert_true(!f.lock_cookie && !f.needs.is_busy && f.needs.has_abandoned);
    assert_int_equal(complete_request(r), 0);
    assert_true(page_has("'outcome':'failed'"));
    const request *next = ASK_AS(SKIP, .tick = 2);
    assert_true(next->is_open);
    lead(TERM + 1);
    assert_true(has_started(next, 1) && !f.needs.has_abandoned);
}

static void a_job_goes_on_while_another_delays_the_next_term(void **state)
{
    (void)state;
    const request *other = ASK(.job = "b", .tick = 1);
    ASK(.tick = 1);
    ASK(.mode = IRX_ONCE_ABORT);
    assert_starts_after(ASK(.tick = 2), PATIENCE_MS, 1);
    assert_int_equal(abort_of(other), IRX_ABORT_NONE);
}

static void an_abort_ends_the_attempts_and_spares_later_runs(void **state)
{
    (void)state;
    f.limits.attempts = 3;
    f.facts.drain_limit_ms = DRAIN_MS;
    for (int64_t tick = 1; tick <= 2; tick++) {
        const request *r = ASK(.tick = tick);
        assert_true(has_started(r, 1) && abort_of(r) == IRX_ABORT_NONE);
        assert_true(is_declined(ASK(.mode = IRX_ONCE_ABORT)) && abort_of(r) == IRX_ABORT_ASKED);
        assert_int_equal(end_request(r, IRX_JOB_INTERRUPTED), 0);
    }
    assert_int_equal(end_request(ASK(.tick = 3), IRX_JOB_FAILED), IRX_EMISSED);
    const request *again = ASK(.tick = 3);
    ASK(.mode = IRX_ONCE_ABORT);
    assert_true(is_declined(again));
}

static void an_abort_reaches_a_runner_that_no_longer_leads(void **state)
{
    (void)state;
    const request *r = ASK_AS(SKIP, .tick = 1);
    follow(TERM + 1);
    set_page("{'a':{'outcome':'interrupted','tick':1,'term':5,'attempt':1,'abort':7}}");
    assert_true(abort_of(r) == IRX_ABORT_ABANDONED && !f.lock_cookie && f.needs.claims_pages);
}

#define HOUR_MS INT64_C(3600000)
#define DAY_MS (24 * HOUR_MS)

static const request *ask_scheduled(irx_once_mode mode, irx_overlap overlap, int64_t period_ms)
{
    const int64_t tick = NOW + (f.facts.wall_ms - NOW) / period_ms * period_ms;
    return submit((irx_once){.mode = mode,
                             .tick = tick,
                             .next = tick + period_ms,
                             .schedule = "periodic",
                             .grace_ms = HOUR_MS},
                  overlap);
}

/* Declares a job, and starts its first run. */
static const request *start_scheduled(irx_overlap overlap, int64_t period_ms)
{
    ask_scheduled(IRX_ONCE_SCHEDULE, overlap, period_ms);
    pass_time(period_ms);
    const request *r = ask_scheduled(IRX_ONCE_RUN, overlap, period_ms);
    assert_true(has_started(r, 1));
    return r;
}

static void
a_run_that_holds_up_a_tick_is_reported_after_an_hour_and_aborted_after_a_day(void **state)
{
    const irx_overlap overlaps[] = {IRX_OVERLAP_PREFER_WAIT, IRX_OVERLAP_SKIP};
    for (size_t i = 0; i < 2; i++) {
        end_case(state);
        begin_case(state);
        const request *hung = start_scheduled(overlaps[i], HOUR_MS);
        pass_time(HOUR_MS);
        const request *later = ask_scheduled(IRX_ONCE_RUN, overlaps[i], HOUR_MS);
        const int reports = f.reports;
        pass_time(HOUR_MS - 1);
        assert_int_equal(f.reports, reports);
        pass_time(1);
        assert_true(was_reported(reports + 1, "has held up later ticks for an hour"));
        pass_time(DAY_MS - 2 * HOUR_MS - 1);
        assert_true(abort_of(hung) == IRX_ABORT_NONE && f.reports == reports + 1);
        f.facts.drain_limit_ms = DRAIN_MS;
        pass_time(1);
        assert_int_equal(abort_of(hung), IRX_ABORT_ASKED);
        assert_true(was_reported(reports + 2, "aborted after a day, because it holds up"));
        end_request(hung, IRX_JOB_DONE);
        assert_true(i == 0 ? has_started(later, 1) : page_has("'outcome':'failed'"));
    }
}

static void a_long_run_goes_on_until_it_holds_up_a_tick(void **state)
{
    (void)state;
    const request *r = start_scheduled(IRX_OVERLAP_PREFER_WAIT, 7 * DAY_MS);
    pass_time(7 * DAY_MS);
    assert_true(abort_of(r) == IRX_ABORT_NONE && f.reports == 0);
    ask_scheduled(IRX_ONCE_RUN, IRX_OVERLAP_PREFER_WAIT, 7 * DAY_MS);
    assert_int_not_equal(abort_of(r), IRX_ABORT_NONE);
}

static void the_default_limit_spares_a_job_with_its_own_with_overlap_or_without_a_plan(void **state)
{
    for (int spared = 0; spared < 3; spared++) {
        end_case(state);
        begin_case(state);
        f.limits.time_limit_ms = spared == 0 ? IRX_TICK_MAX : 0;
        const irx_overlap overlap = spared == 1 ? IRX_OVERLAP_ALLOW : IRX_OVERLAP_WAIT;
        const request *r = spared == 2 ? ask_scheduled(IRX_ONCE_RUN, overlap, HOUR_MS)
                                       : start_scheduled(overlap, HOUR_MS);
        pass_time(HOUR_MS);
        ask_scheduled(IRX_ONCE_RUN, overlap, HOUR_MS);
        pass_time(2 * DAY_MS);
        assert_true(has_started(r, 1) && abort_of(r) == IRX_ABORT_NONE && f.reports == 0);
    }
}

static void a_job_whose_runs_keep_outlasting_the_period_is_reported_once(void **state)
{
    (void)state;
    const request *r = start_scheduled(IRX_OVERLAP_PREFER_WAIT, 1000);
    for (int run = 1; run <= 20; run++) {
        pass_time(run == 4 ? 1000 : 1010);
        const request *next = ask_scheduled(IRX_ONCE_RUN, IRX_OVERLAP_PREFER_WAIT, 1000);
        end_request(r, IRX_JOB_DONE);
        assert_int_equal(f.reports, run >= 9);
        r = next;
    }
    assert_true(was_reported(1, "falls ever further behind"));
}

int run_limit_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_tick_fails_when_five_runners_have_died),
        CASE(a_handover_does_not_count_even_if_the_run_outlasts_it),
        CASE(the_last_attempt_is_not_given_up_while_it_holds_its_lock),
        CASE(a_failure_is_repeated_after_a_growing_delay_and_through_a_failover),
        CASE(a_clock_that_is_behind_does_not_extend_the_delay),
        CASE(later_ticks_treat_the_delay_as_part_of_the_run),
        CASE(a_leader_that_inherits_a_delay_is_not_taken_to_lack_the_job),
        CASE(ticks_that_wait_long_behind_a_run_are_recorded_until_they_start),
        CASE(a_newcomer_learns_of_the_ticks_behind_a_delay_unless_all_were_down),
        CASE(a_tick_that_is_asked_for_twice_counts_once_toward_the_backlog),
        CASE(a_full_backlog_still_runs_if_a_write_outlasts_the_period),
        CASE(limits_cost_a_healthy_run_no_write_and_repeat_no_manual_run),
        CASE(a_run_that_reaches_its_time_limit_has_failed),
        CASE(a_run_that_holds_up_a_tick_is_reported_after_an_hour_and_aborted_after_a_day),
        CASE(a_long_run_goes_on_until_it_holds_up_a_tick),
        CASE(the_default_limit_spares_a_job_with_its_own_with_overlap_or_without_a_plan),
        CASE(a_job_whose_runs_keep_outlasting_the_period_is_reported_once),
        CASE(an_abandoned_run_loses_its_lock_and_its_term),
        CASE(a_job_goes_on_while_another_delays_the_next_term),
        CASE(an_abort_ends_the_attempts_and_spares_later_runs),
        CASE(an_abort_reaches_a_runner_that_no_longer_leads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
