/* The life of a request, rule by rule: its start, its end, its cancellation and its timeout. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

static void a_run_starts_only_once_its_record_is_confirmed(void **state)
{
    (void)state;
    f.delays_writes = true;
    const request *r = ASK(.tick = 1);
    assert_true(r->is_open && f.needs.is_busy);
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(has_started(r, 1) && r->event.token.term == TERM && f.needs.is_busy);
}

static void a_run_is_recorded_with_its_outcome_and_duration(void **state)
{
    (void)state;
    const request *r = ASK(.tick = 1);
    pass_time(70);
    assert_int_equal(end_request(r, IRX_JOB_FAILED), 0);
    assert_true(
        page_has("{'a':{'outcome':'failed','tick':1,'at':1800000000000,'ms':70,'term':5,'"
                 "attempt':1,'steps':[2,1],'runner':'me','error':{'tick':1,'at':1800000000070,"
                 "'runner':'me'}}}"));
    assert_false(f.needs.is_busy);
    assert_int_equal(end_request(r, IRX_JOB_DONE), IRX_ESTATE);
    assert_true(is_declined(ASK(.tick = 1, .retry = true)));
}

static void a_run_ends_only_once(void **state)
{
    (void)state;
    const request *r = ASK(.tick = 1);
    f.delays_writes = true;
    assert_int_equal(end_request(r, IRX_JOB_DONE), 0);
    assert_int_equal(end_request(r, IRX_JOB_FAILED), IRX_ESTATE);
}

static void an_end_has_a_grace_period_of_its_own(void **state)
{
    (void)state;
    const request *r = ASK(.tick = 1, .grace_ms = 500);
    pass_time(2000);
    f.page_term = 0;
    assert_int_equal(end_request(r, IRX_JOB_DONE), 0);
    pass_time(499);
    assert_true(f.needs.is_busy);
    lead(TERM);
    assert_true(page_has("'outcome':'done'"));
}

static void an_end_that_cannot_be_recorded_stops_delaying_a_handover(void **state)
{
    (void)state;
    const request *r = ASK(.tick = 1, .grace_ms = 500);
    f.page_term = 0;
    assert_int_equal(end_request(r, IRX_JOB_DONE), 0);
    pass_time(500);
    assert_false(f.needs.is_busy);
    follow(0);
    pass_time(600000);
    lead(TERM + 1);
    assert_true(page_has("'outcome':'done'") && f.reports == 0);
}

static void a_request_cancelled_while_its_start_is_written_is_recorded_as_interrupted(void **state)
{
    (void)state;
    f.delays_writes = true;
    const request *r = ASK(.tick = 1);
    assert_int_equal(end_request(r, IRX_JOB_INTERRUPTED), IRX_ENOTLEADER);
    f.facts.leads = false; /* a draining leader does not look for stray runs */
    f.delays_writes = false;
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(is_declined(r) && page_has("'outcome':'interrupted'") && !page_has("'ms'"));
    assert_true(
        was_reported(1, "tick 1 was interrupted: me stopped or lost leadership before attempt 1"));
}

static void a_cancelled_request_leaves_no_record(void **state)
{
    (void)state;
    follow(TERM + 1);
    const request *r = ASK(.tick = 1, .retry = true);
    assert_int_equal(end_request(r, IRX_JOB_DONE), IRX_ENOTLEADER);
    assert_true(is_declined(r));
    lead(TERM + 2);
    assert_int_equal(f.writes, 0);
    assert_true(has_started(ASK(.tick = 2, .retry = true), 1));
}

static void a_start_that_is_confirmed_after_a_loss_waits_for_the_next_leadership(void **state)
{
    (void)state;
    f.delays_writes = true;
    const request *r = ASK(.tick = 1);
    follow(0);
    f.delays_writes = false;
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(r->is_open);
    lead(TERM + 1);
    assert_true(has_started(r, 1) && r->event.token.term == TERM + 1 && f.reports == 0);
}

static void refused_writes_are_repeated_with_backoff(void **state)
{
    (void)state;
    f.delays_writes = true;
    const request *r = ASK(.tick = 1);
    for (int refusals = 0; refusals < 9; refusals++) {
        answer_write(IRX__WRITE_REFUSED);
        pass_time((10 << (refusals < 6 ? refusals : 6)) - 1);
        assert_int_equal(f.writes, refusals + 1);
        pass_time(1);
        assert_int_equal(f.writes, refusals + 2);
    }
    answer_write(IRX__WRITE_CONFIRMED);
    assert_int_equal(end_request(r, IRX_JOB_DONE), 0);
    answer_write(IRX__WRITE_REFUSED);
    assert_int_equal(f.needs.wake_ms, f.facts.now_ms + 10);
}

static void a_refused_write_repeats_no_report(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'done','tick':1,'dueMs':2}}");
    f.delays_writes = true;
    ASK(.tick = 3, .next = 4);
    answer_write(IRX__WRITE_REFUSED);
    pass_time(10);
    assert_true(f.writes == 2 && was_reported(1, "tick 2 was missed, as were any others before 3"));
    assert_int_equal(irx__ticks_missed(f.ticks), 1);
}

static void a_request_times_out_after_its_grace_period(void **state)
{
    (void)state;
    follow(0);
    const request *r = ASK(.tick = 1, .grace_ms = 500), *by_default = ASK(.tick = 2);
    pass_time(499);
    assert_true(r->is_open);
    pass_time(1);
    assert_true(has_failed(r, IRX_ETIMEOUT, "was not run within 500 ms: there is no leader"));
    f.facts.trouble = "the store is down";
    pass_time(IRX_GRACE_DEFAULT_MS - 500);
    assert_true(has_failed(by_default, IRX_ETIMEOUT, "within 60000 ms: the store is down"));
    assert_int_equal(irx__ticks_missed(f.ticks), 2);
}

static void a_later_format_fails_every_request_at_once(void **state)
{
    (void)state;
    irx_error why;
    assert_int_equal(end_request(ASK(.tick = 1), IRX_JOB_DONE), 0);
    f.page_term = 0;
    const request *waiting = ASK(.tick = 2);
    assert_true(waiting->is_open);
    f.pages[0].is_later = true;
    advance();
    assert_true(has_failed(waiting, IRX_EFOREIGN, "a later format"));
    assert_true(has_failed(ASK(.job = "new", .tick = 2), IRX_EFOREIGN, "a later format"));
    assert_true(has_failed(ASK(.mode = IRX_ONCE_READ), IRX_EFOREIGN, "a later format"));
    assert_int_equal(irx__ticks_check(f.ticks, &why), IRX_EFOREIGN);
    f.pages[0].is_later = false;
    f.page_term = TERM;
    advance();
    assert_true(has_started(ASK(.tick = 2), 1));
    assert_int_equal(irx__ticks_check(f.ticks, &why), 0);
}

static void a_refusal_fails_a_command_at_once_and_costs_no_tick(void **state)
{
    (void)state;
    static const irx_error refusal = {.code = IRX_EAUTH, .text = "no permission"};
    f.page_term = 0;
    const request *tick = ASK(.tick = 1), *reading = ASK(.mode = IRX_ONCE_READ);
    assert_true(reading->is_open);
    f.facts.refusal = &refusal;
    advance();
    assert_true(has_failed(reading, IRX_EAUTH, "the job ledger cannot be used: no permission"));
    pass_time(IRX_GRACE_DEFAULT_MS - 1);
    assert_true(tick->is_open);
    f.facts.refusal = NULL;
    f.page_term = TERM;
    advance();
    assert_true(has_started(tick, 1));
}

static void a_stop_fails_the_waiting_requests_and_records_the_running_ones(void **state)
{
    (void)state;
    const request *run = ASK(.tick = 1);
    f.facts.is_stopping = true;
    assert_true(has_failed(ASK(.tick = 2), IRX_ESTOPPED, "stopped"));
    assert_int_equal(end_request(run, IRX_JOB_DONE), 0);
    assert_true(page_has("'outcome':'done','tick':1"));
}

static void a_close_interrupts_a_run_and_frees_its_lock(void **state)
{
    (void)state;
    ASK_AS(SKIP, .tick = 1);
    f.facts.is_closing = f.facts.is_stopping = true;
    advance();
    assert_true(page_has("'outcome':'interrupted'") && !f.lock_cookie && !f.needs.is_busy);
}

static void a_failure_during_a_handover_counts_as_an_interruption(void **state)
{
    (void)state;
    const request *fails = ASK(.tick = 1), *succeeds = ASK(.job = "b", .tick = 1);
    f.facts.leads = false;
    assert_int_equal(end_request(fails, IRX_JOB_FAILED), IRX_ENOTLEADER);
    assert_int_equal(end_request(succeeds, IRX_JOB_DONE), 0);
    assert_true(page_has("'a':{'outcome':'interrupted'") && page_has("'b':{'outcome':'done'"));
}

/* A run that keeps its lock has finished in any case. */
static void lose_lock_for_a_moment(void)
{
    set_lock(IRX__LOCK_PENDING);
    set_lock(IRX__LOCK_HELD);
}

static void a_run_that_completes_after_a_reelection_is_done(void **state)
{
    (void)state;
    const request *r = ASK(.tick = 1, .retry = true);
    follow(0);
    lose_lock_for_a_moment();
    lead(TERM + 1);
    assert_int_equal(complete_request(r), 0);
    assert_true(page_has("'outcome':'done'") && f.reports == 0);
}

static void a_run_that_completes_before_a_reelection_is_not_run_again(void **state)
{
    (void)state;
    const request *r = ASK(.tick = 1, .retry = true);
    follow(0);
    lose_lock_for_a_moment();
    assert_int_equal(complete_request(r), 0);
    const request *again = ASK(.tick = 1, .retry = true);
    lead(TERM + 1);
    assert_true(is_declined(again) && page_has("'outcome':'done'") && f.reports == 0);
}

static void a_run_that_may_have_seen_its_loss_is_run_again(void **state)
{
    (void)state;
    const request *r = ASK(.tick = 1, .retry = true);
    follow(0);
    lead(TERM + 1);
    assert_int_equal(end_request(r, IRX_JOB_DONE), IRX_ENOTLEADER);
    assert_true(has_started(ASK(.tick = 1, .retry = true), 2));
}

static void an_overdue_run_is_done_only_if_it_cannot_have_seen_its_abort(void **state)
{
    (void)state;
    const request *aware = ASK(.tick = 1, .retry = true);
    const request *complete = ASK(.job = "b", .tick = 1);
    f.facts.leads = false;
    f.facts.is_overdue = true;
    advance();
    assert_int_equal(end_request(aware, IRX_JOB_DONE), IRX_ENOTLEADER);
    assert_true(page_has("'outcome':'interrupted'") && !page_has("'outcome':'done'"));
    assert_int_equal(complete_request(complete), 0);
    assert_true(page_has("'outcome':'done'"));
}

static void a_complete_run_is_done_although_another_leader_gave_it_up(void **state)
{
    (void)state;
    const request *r = ASK(.tick = 1, .retry = true);
    follow(TERM + 1);
    lose_lock_for_a_moment();
    set_page("{'a':{'outcome':'interrupted','tick':1,'term':5,'attempt':1}}");
    lead(TERM + 2);
    assert_int_equal(complete_request(r), 0);
    assert_true(is_declined(ASK(.tick = 1, .retry = true)) && page_has("'outcome':'done'"));
}

static void a_later_tick_waits_two_seconds_for_the_next_attempt(void **state)
{
    (void)state;
    assert_int_equal(end_request(ASK(.tick = 1, .retry = true), IRX_JOB_INTERRUPTED),
                     IRX_ENOTLEADER);
    const request *later = ASK(.tick = 2, .retry = true);
    pass_time(1999);
    assert_true(later->is_open);
    pass_time(1);
    assert_true(has_started(later, 1));
}

static void overlapping_runs_keep_the_oldest_open_tick_on_record(void **state)
{
    (void)state;
    const request *first = ASK(.tick = 1), *second = ASK(.tick = 2);
    ASK(.tick = 3);
    assert_true(page_has("'open':1"));
    assert_int_equal(end_request(first, IRX_JOB_DONE), 0);
    assert_true(page_has("'open':2"));
    assert_int_equal(end_request(second, IRX_JOB_INTERRUPTED), IRX_ENOTLEADER);
    assert_true(!page_has("'open'") && was_reported(1, "tick 2 was interrupted"));
}

static void a_reset_job_is_recorded_anew(void **state)
{
    (void)state;
    assert_int_equal(end_request(ASK(.tick = 7), IRX_JOB_DONE), 0);
    assert_true(is_declined(ASK(.mode = IRX_ONCE_RESET)));
    assert_true(page_has("{'':{'reset':1800000000000}}") && !f.needs.claims_pages);
    assert_true(has_started(ASK(.tick = 7), 1));
    assert_true(page_has("{'a':{'outcome':'running','tick':7"));
}

static void a_standby_asks_for_the_pages_to_reset_a_job(void **state)
{
    (void)state;
    follow(TERM + 1);
    const request *r = ASK(.mode = IRX_ONCE_RESET, .grace_ms = 500);
    assert_true(r->is_open && f.needs.claims_pages);
    pass_time(500);
    assert_true(has_failed(r, IRX_ETIMEOUT, "the job ledger was not written within 500 ms") &&
                !f.needs.claims_pages);
}

static void a_leader_reads_only_pages_that_it_owns(void **state)
{
    (void)state;
    f.page_term = 0;
    const request *r = ASK(.mode = IRX_ONCE_READ);
    assert_true(r->is_open);
    follow(TERM + 1);
    assert_true(is_declined(r) && f.writes == 0);
}

static void a_read_for_monitoring_does_not_wait_to_own_the_pages(void **state)
{
    (void)state;
    f.page_term = 0;
    f.limits.time_limit_ms = 1000;
    assert_true(is_declined(ASK(.mode = IRX_ONCE_READ)));
    f.is_unread = true;
    assert_true(is_declined(ASK(.mode = IRX_ONCE_READ)));
    f.facts.is_idle = true;
    advance();
    f.facts.is_idle = false;
    assert_true(ASK(.mode = IRX_ONCE_READ)->is_open);
}

static void a_tick_within_the_window_counts_as_the_recorded_one(void **state)
{
    (void)state;
    assert_true(has_started(ASK(.tick = 100), 1));
    assert_true(is_declined(ASK(.tick = 110, .window = 10)));
    assert_true(has_started(ASK(.tick = 111, .window = 10), 1));
}

static void a_request_that_waits_for_a_reset_is_recorded_after_it(void **state)
{
    (void)state;
    assert_int_equal(end_request(ASK(.tick = 7), IRX_JOB_DONE), 0);
    f.delays_writes = true;
    ASK(.mode = IRX_ONCE_RESET);
    const request *r = ASK(.tick = 7);
    f.delays_writes = false;
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(has_started(r, 1) && page_has("'outcome':'running','tick':7"));
}

static void a_new_run_does_not_show_the_last_one_s_duration(void **state)
{
    (void)state;
    assert_int_equal(end_request(ASK(.tick = 1), IRX_JOB_DONE), 0);
    assert_true(page_has("'ms':0") && has_started(ASK(.tick = 2), 1) && !page_has("'ms'"));
}

static void a_bad_request_is_refused_by_name(void **state)
{
    (void)state;
    static const struct {
        irx_once once;
        const char *text;
    } cases[] = {
        {{.job = ""}, "the job name is empty"},
        {{.job = "a", .schedule = ""}, "the schedule is empty"},
        {{.job = "a\n"}, "without control characters"},
        {{.job = "a", .tick = -1}, "the tick is -1"},
        {{.job = "a", .window = IRX_TICK_MAX + 1}, "the window is 9007199254740992"},
        {{.job = "a", .tick = 2, .next = 2}, "the next tick is 2"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        irx_error error;
        assert_int_equal(irx__once_check(&cases[i].once, &error), IRX_ECONFIG);
        assert_non_null(strstr(error.text, cases[i].text));
    }
}

int run_call_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_run_starts_only_once_its_record_is_confirmed),
        CASE(a_run_is_recorded_with_its_outcome_and_duration),
        CASE(a_run_ends_only_once),
        CASE(an_end_has_a_grace_period_of_its_own),
        CASE(an_end_that_cannot_be_recorded_stops_delaying_a_handover),
        CASE(a_request_cancelled_while_its_start_is_written_is_recorded_as_interrupted),
        CASE(a_cancelled_request_leaves_no_record),
        CASE(a_start_that_is_confirmed_after_a_loss_waits_for_the_next_leadership),
        CASE(refused_writes_are_repeated_with_backoff),
        CASE(a_refused_write_repeats_no_report),
        CASE(a_request_times_out_after_its_grace_period),
        CASE(a_later_format_fails_every_request_at_once),
        CASE(a_refusal_fails_a_command_at_once_and_costs_no_tick),
        CASE(a_stop_fails_the_waiting_requests_and_records_the_running_ones),
        CASE(a_close_interrupts_a_run_and_frees_its_lock),
        CASE(a_failure_during_a_handover_counts_as_an_interruption),
        CASE(a_run_that_completes_after_a_reelection_is_done),
        CASE(a_run_that_completes_before_a_reelection_is_not_run_again),
        CASE(a_run_that_may_have_seen_its_loss_is_run_again),
        CASE(an_overdue_run_is_done_only_if_it_cannot_have_seen_its_abort),
        CASE(a_complete_run_is_done_although_another_leader_gave_it_up),
        CASE(a_later_tick_waits_two_seconds_for_the_next_attempt),
        CASE(overlapping_runs_keep_the_oldest_open_tick_on_record),
        CASE(a_reset_job_is_recorded_anew),
        CASE(a_standby_asks_for_the_pages_to_reset_a_job),
        CASE(a_leader_reads_only_pages_that_it_owns),
        CASE(a_read_for_monitoring_does_not_wait_to_own_the_pages),
        CASE(a_tick_within_the_window_counts_as_the_recorded_one),
        CASE(a_request_that_waits_for_a_reset_is_recorded_after_it),
        CASE(a_new_run_does_not_show_the_last_one_s_duration),
        CASE(a_bad_request_is_refused_by_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
