/* The overlap policies and the job's lock, rule by rule. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

static void a_run_without_a_policy_takes_no_lock(void **state)
{
    (void)state;
    assert_true(has_started(ASK(.tick = 1), 1) && has_started(ASK(.tick = 2), 1));
    assert_int_equal(f.lock_requests, 0);
}

static void a_run_starts_under_the_lock_and_frees_it_at_its_end(void **state)
{
    (void)state;
    f.lock = IRX__LOCK_PENDING;
    const request *r = ASK_AS(SKIP, .tick = 1);
    assert_true(r->is_open && f.writes == 0);
    set_lock(IRX__LOCK_HELD);
    assert_true(has_started(r, 1) && f.lock_cookie && f.lock_requests == 1);
    assert_int_equal(end_request(r, IRX_JOB_DONE), 0);
    assert_null(f.lock_cookie);
}

static void a_run_keeps_its_lock_after_its_leadership(void **state)
{
    (void)state;
    const request *r = ASK(.tick = 1, .retry = true);
    follow(TERM + 1);
    assert_non_null(f.lock_cookie);
    assert_int_equal(end_request(r, IRX_JOB_DONE), IRX_ENOTLEADER);
    assert_null(f.lock_cookie);
}

static void a_run_that_loses_its_lock_ends_only_its_own_leadership(void **state)
{
    (void)state;
    ASK(.job = "b", .tick = 1);
    ASK_AS(SKIP, .tick = 1);
    assert_false(f.needs.has_lost_lock);
    set_lock(IRX__LOCK_PENDING);
    set_lock(IRX__LOCK_HELD);
    assert_true(f.needs.has_lost_lock);
    lead(TERM + 1);
    set_lock(IRX__LOCK_BUSY);
    assert_false(f.needs.has_lost_lock);
}

static void a_standby_gives_up_its_request_for_the_lock(void **state)
{
    (void)state;
    f.lock = IRX__LOCK_PENDING;
    ASK_AS(WAIT, .tick = 1);
    follow(TERM + 1);
    assert_null(f.lock_cookie);
}

static void a_run_does_not_start_if_its_lock_lapsed_during_the_write(void **state)
{
    (void)state;
    f.delays_writes = true;
    const request *r = ASK_AS(SKIP, .tick = 1);
    set_lock(IRX__LOCK_PENDING);
    f.delays_writes = false;
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(r->is_open);
    set_lock(IRX__LOCK_HELD);
    assert_true(has_started(r, 1));
}

static void a_lock_that_could_not_be_requested_is_requested_again(void **state)
{
    (void)state;
    f.drops_lock_requests = true;
    const request *r = ASK_AS(WAIT, .tick = 1);
    f.drops_lock_requests = false;
    pass_time(100);
    assert_true(has_started(r, 1));
}

static void a_lock_that_never_comes_is_named_in_the_timeout(void **state)
{
    (void)state;
    f.lock = IRX__LOCK_PENDING;
    const request *r = ASK_AS(WAIT, .tick = 1, .grace_ms = 500);
    pass_time(500);
    assert_true(has_failed(r, IRX_ETIMEOUT, "the job's lock could not be taken in time") &&
                !f.lock_cookie);
}

/* A new request would begin the wait for a silent holder anew, and ticks may expire faster than that. */
static void the_request_for_the_lock_outlasts_the_tick_that_made_it(void **state)
{
    (void)state;
    f.lock = IRX__LOCK_PENDING;
    const request *first = ASK_AS(SKIP, .tick = 1, .grace_ms = 500);
    const request *second = ASK_AS(SKIP, .tick = 2, .grace_ms = 1000);
    pass_time(500);
    assert_true(!first->is_open && f.lock_cookie && f.lock_requests == 1);
    set_lock(IRX__LOCK_HELD);
    assert_true(has_started(second, 1) && f.lock_requests == 1);
}

static void a_refused_lock_fails_skip_and_wait(void **state)
{
    (void)state;
    f.lock = IRX__LOCK_REFUSED;
    assert_true(has_started(ASK_AS(PREFER_SKIP, .job = "b", .tick = 1), 1));
    assert_true(has_failed(ASK_AS(SKIP, .tick = 1), IRX_EAUTH, "no permission"));
    assert_true(has_failed(ASK_AS(WAIT, .tick = 1), IRX_EAUTH, "no permission"));
    assert_true(!f.lock_cookie && !page_has("'a'"));
}

static void other_policies_warn_once_and_ask_again_after_ten_minutes(void **state)
{
    (void)state;
    f.lock = IRX__LOCK_REFUSED;
    const request *first = ASK_AS(PREFER_WAIT, .tick = 1), *second = ASK_AS(PREFER_WAIT, .tick = 2);
    assert_true(has_started(first, 1) && second->is_open && !f.lock_cookie);
    pass_time(599999);
    assert_int_equal(end_request(first, IRX_JOB_DONE), 0);
    assert_true(has_started(second, 1) && f.lock_requests == 1);
    pass_time(1);
    assert_true(has_started(ASK(.job = "b", .tick = 1, .retry = true), 1) && f.lock_requests == 2);
    assert_true(was_reported(1, "run without a lock") && f.report.code == IRX_EAUTH);
}

static void ticks_during_a_run_are_recorded_as_skipped_with_one_warning_per_run(void **state)
{
    (void)state;
    const request *run = ASK_AS(SKIP, .tick = 1, .next = 2);
    assert_true(is_declined(ASK_AS(SKIP, .tick = 2, .next = 3)) &&
                is_declined(ASK_AS(SKIP, .tick = 3, .next = 4)));
    assert_true(page_has("'dueMs':4,'outcome':'running','tick':1") &&
                page_has("'skipped':3,'skips':2"));
    assert_true(was_reported(1, "tick 2 was skipped, because the job is still running"));
    assert_int_equal(end_request(run, IRX_JOB_DONE), 0);
    assert_true(has_started(ASK_AS(SKIP, .tick = 4, .next = 5), 1));
    assert_true(is_declined(ASK_AS(SKIP, .tick = 5, .next = 6)) &&
                was_reported(2, "tick 5 was skipped"));
    assert_true(f.report.code == IRX_ESKIPPED && irx__ticks_missed(f.ticks) == 0);
}

static void a_tick_is_skipped_while_another_member_has_the_lock(void **state)
{
    (void)state;
    f.lock = IRX__LOCK_BUSY;
    assert_true(is_declined(ASK_AS(SKIP, .tick = 1)) && page_has("'skipped':1") && !f.lock_cookie);
    follow(TERM + 1);
    lead(TERM + 2);
    assert_true(is_declined(ASK_AS(SKIP, .tick = 2)) && was_reported(2, "tick 2 was skipped"));
}

static void a_draining_leader_records_skips(void **state)
{
    (void)state;
    ASK_AS(SKIP, .tick = 1);
    f.facts.leads = false;
    assert_true(is_declined(ASK_AS(SKIP, .tick = 2)) && page_has("'skipped':2"));
}

static void a_skipped_tick_is_neither_started_nor_reported_later(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'done','tick':400,'prev':100,'skipped':300}}");
    assert_true(is_declined(ASK(.tick = 300)) && f.reports == 0);
    set_page("{'a':{'outcome':'done','tick':100,'skipped':300}}");
    assert_true(is_declined(ASK(.tick = 200)) && is_declined(ASK(.tick = 300)));
    assert_true(is_declined(ASK(.tick = 310, .window = 10)));
    assert_true(has_started(ASK(.tick = 311, .window = 10), 1));
}

static void a_tick_skipped_by_a_clock_that_was_ahead_covers_nothing(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'done','tick':1,'skipped':1800000400000}}");
    assert_true(has_started(ASK(.tick = NOW), 1));
    pass_time(200000);
    assert_true(has_started(ASK(.tick = NOW + 200000), 1));
}

static void another_attempt_does_not_make_skipped_ticks_due(void **state)
{
    (void)state;
    set_page("{'a':{'dueMs':4,'outcome':'interrupted','tick':1,'attempt':1,'skipped':3}}");
    const request *again = ASK_AS(SKIP, .tick = 1, .next = 2, .retry = true);
    assert_true(has_started(again, 2));
    assert_int_equal(end_request(again, IRX_JOB_DONE), 0);
    assert_true(has_started(ASK_AS(SKIP, .tick = 4, .next = 5, .retry = true), 1));
    assert_int_equal(f.reports, 0);
}

static void another_attempt_waits_for_a_live_holder_of_the_lock(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'running','tick':1,'term':4,'attempt':1}}");
    f.lock = IRX__LOCK_BUSY;
    const request *again = ASK_AS(SKIP, .tick = 1, .grace_ms = 500, .retry = true);
    assert_true(is_declined(ASK_AS(SKIP, .tick = 2, .retry = true)));
    pass_time(5000);
    set_lock(IRX__LOCK_HELD);
    assert_true(has_started(again, 2));
}

static void of_the_ticks_that_piled_up_the_newest_runs(void **state)
{
    (void)state;
    follow(0);
    const request *third = ASK_AS(SKIP, .tick = 3), *first = ASK_AS(SKIP, .tick = 1);
    const request *second = ASK_AS(SKIP, .tick = 2);
    lead(TERM + 1);
    assert_true(is_declined(first) && is_declined(second) && has_started(third, 1));
    assert_true(was_reported(1, "tick 1 was skipped, as are all waiting ticks but the newest"));
    assert_true(is_declined(ASK_AS(SKIP, .tick = 4)) && page_has("'skips':3"));
}

static void a_waiting_tick_shows_in_the_record_and_stays_the_next_one(void **state)
{
    (void)state;
    set_page("{'a':{'dueMs':2,'outcome':'done','tick':1}}");
    f.lock = IRX__LOCK_BUSY;
    const request *r = ASK_AS(WAIT, .tick = 2, .next = 3, .grace_ms = 500);
    ASK_AS(WAIT, .job = "b", .tick = 2, .next = 3);
    pass_time(5000);
    assert_true(page_has("'a':{'dueMs':2,'outcome':'done','tick':1,'by':5,'blocked':true}"));
    assert_true(page_has("'b':{'dueMs':2,") && f.writes == 2);
    f.lock = IRX__LOCK_HELD;
    lead(TERM + 1);
    assert_true(has_started(r, 1) && !page_has("'blocked'"));
}

static void a_cancelled_tick_no_longer_shows_as_waiting(void **state)
{
    (void)state;
    f.lock = IRX__LOCK_BUSY;
    const request *r = ASK_AS(WAIT, .tick = 1);
    assert_true(page_has("'blocked':true"));
    assert_int_equal(end_request(r, IRX_JOB_INTERRUPTED), IRX_ENOTLEADER);
    assert_false(page_has("'blocked'"));
}

static void a_standby_waits_without_limit_only_while_the_leader_keeps_the_tick(void **state)
{
    (void)state;
    follow(9);
    set_page("{'a':{'outcome':'running','tick':1,'term':9}}");
    const request *r = ASK_AS(WAIT, .tick = 2, .grace_ms = 500);
    pass_time(5000);
    set_page("{'a':{'outcome':'done','tick':1,'term':8,'by':9,'blocked':true}}");
    pass_time(5000);
    set_page("{'a':{'outcome':'running','tick':1,'term':8,'by':9}}");
    pass_time(5000);
    follow(10);
    pass_time(499);
    assert_true(r->is_open);
    pass_time(1);
    assert_true(has_failed(r, IRX_ETIMEOUT, "an earlier run has not finished"));
}

static void a_full_backlog_skips_its_oldest_ticks_in_whatever_order_they_came(void **state)
{
    (void)state;
    ASK_AS(WAIT, .tick = 1);
    const request *oldest = ASK_AS(WAIT, .tick = 2);
    for (int64_t tick = 2 + IRX_BACKLOG_MAX; tick > 3; tick--) {
        ASK_AS(WAIT, .tick = tick);
    }
    assert_true(oldest->is_open);
    assert_true(ASK_AS(WAIT, .tick = 3)->is_open && is_declined(oldest));
    assert_true(was_reported(1, "tick 2 was skipped, because too many ticks wait"));
}

static void a_tick_that_arrives_behind_a_full_backlog_is_counted_as_skipped(void **state)
{
    (void)state;
    ASK_AS(WAIT, .tick = 1);
    f.page_term = 0;
    for (int64_t tick = 3 + IRX_BACKLOG_MAX; tick > 1; tick--) {
        ASK_AS(WAIT, .tick = tick);
    }
    lead(TERM);
    assert_true(page_has("'skipped':3,'skips':2"));
}

static void the_command_records_its_own_skip_beside_a_live_leader(void **state)
{
    (void)state;
    f.facts.asks_once = true;
    follow(9);
    set_page("{'a':{'outcome':'running','tick':1,'term':9}}");
    const request *r = ASK_AS(SKIP, .tick = 2);
    assert_false(f.needs.claims_pages);
    f.facts.leader_lives = true;
    advance();
    assert_true(r->is_open && f.needs.claims_pages);
    f.page_term = 1;
    advance();
    assert_true(is_declined(r) && !f.needs.claims_pages && f.reports == 0);
    assert_true(page_has("'outcome':'running','tick':1,'term':9,'skipped':2"));
}

static void the_command_gives_each_earlier_tick_a_limited_turn(void **state)
{
    (void)state;
    f.facts.asks_once = true;
    f.waiting = (const int64_t[]){1, 2, 3, 4, 5, 6, IRX__NO_TICK};
    set_page("{'a':{'outcome':'done','tick':1,'skipped':2}}");
    const request *r = ASK(.tick = 5);
    assert_true(r->is_open && f.handed_to == 3);
    f.facts.now_ms += f.facts.patience_ms;
    irx__ticks_advance(f.ticks, &f.facts);
    assert_true(r->is_open && f.handed_to == 4);
    pass_time(f.facts.patience_ms);
    assert_true(has_started(r, 1));
}

static void the_command_lets_another_attempt_go_first_unless_its_own_time_is_short(void **state)
{
    (void)state;
    f.facts.asks_once = true;
    f.waiting = (const int64_t[]){1, IRX__NO_TICK};
    set_page("{'a':{'outcome':'interrupted','tick':1}}");
    assert_true(ASK(.tick = 2, .retry = true)->is_open && f.handed_to == 1);
    replace_member();
    assert_true(has_started(ASK(.tick = 2, .retry = true, .grace_ms = f.facts.patience_ms), 1));
}

static void a_tick_that_is_caught_up_waits_like_any_other(void **state)
{
    (void)state;
    set_page("{'a':{'dueMs':2,'outcome':'done','tick':1}}");
    f.lock = IRX__LOCK_BUSY;
    const request *r = ASK_AS(WAIT, .tick = 2, .next = 3, .mode = IRX_ONCE_CATCH_UP);
    assert_true(page_has("'blocked':true"));
    set_lock(IRX__LOCK_HELD);
    assert_true(has_started(r, 1));
}

static void without_a_leader_no_tick_waits_without_limit(void **state)
{
    (void)state;
    follow(0);
    set_page("{'a':{'outcome':'running','tick':1,'term':4,'by':0}}");
    const request *r = ASK_AS(WAIT, .tick = 2, .grace_ms = 500);
    pass_time(500);
    assert_true(has_failed(r, IRX_ETIMEOUT, "there is no leader"));
}

static void a_skipped_tick_is_ahead_by_the_same_five_minutes_as_a_started_one(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'none','skipped':1800000300000},'b':{'outcome':'none','skipped':"
             "1800000300001}}");
    assert_true(is_declined(ASK(.tick = NOW)) &&
                is_declined(ASK(.job = "b", .tick = NOW + 300001)));
    assert_true(has_started(ASK(.job = "b", .tick = NOW + 300000), 1));
}

static void with_retry_the_lock_is_kept_until_the_end_is_stored(void **state)
{
    (void)state;
    set_lock(IRX__LOCK_HELD);
    const request *r = ASK(.tick = 1, .retry = true);
    assert_true(has_started(r, 1));
    follow(TERM + 1);
    assert_int_equal(complete_request(r), 0);
    assert_true(page_has("'running'") && f.lock_cookie && f.needs.claims_pages);
    f.delays_writes = true;
    f.page_term = 100;
    advance();
    assert_true(f.pages[0].is_writing && f.lock_cookie);
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(page_has("'done'") && !f.lock_cookie);
}

int run_overlap_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_run_without_a_policy_takes_no_lock),
        CASE(a_run_starts_under_the_lock_and_frees_it_at_its_end),
        CASE(a_run_keeps_its_lock_after_its_leadership),
        CASE(a_run_that_loses_its_lock_ends_only_its_own_leadership),
        CASE(a_standby_gives_up_its_request_for_the_lock),
        CASE(a_run_does_not_start_if_its_lock_lapsed_during_the_write),
        CASE(a_lock_that_could_not_be_requested_is_requested_again),
        CASE(a_lock_that_never_comes_is_named_in_the_timeout),
        CASE(the_request_for_the_lock_outlasts_the_tick_that_made_it),
        CASE(a_refused_lock_fails_skip_and_wait),
        CASE(other_policies_warn_once_and_ask_again_after_ten_minutes),
        CASE(ticks_during_a_run_are_recorded_as_skipped_with_one_warning_per_run),
        CASE(a_tick_is_skipped_while_another_member_has_the_lock),
        CASE(a_draining_leader_records_skips),
        CASE(a_skipped_tick_is_neither_started_nor_reported_later),
        CASE(a_tick_skipped_by_a_clock_that_was_ahead_covers_nothing),
        CASE(another_attempt_does_not_make_skipped_ticks_due),
        CASE(another_attempt_waits_for_a_live_holder_of_the_lock),
        CASE(of_the_ticks_that_piled_up_the_newest_runs),
        CASE(a_waiting_tick_shows_in_the_record_and_stays_the_next_one),
        CASE(a_cancelled_tick_no_longer_shows_as_waiting),
        CASE(a_standby_waits_without_limit_only_while_the_leader_keeps_the_tick),
        CASE(a_full_backlog_skips_its_oldest_ticks_in_whatever_order_they_came),
        CASE(a_tick_that_arrives_behind_a_full_backlog_is_counted_as_skipped),
        CASE(the_command_gives_each_earlier_tick_a_limited_turn),
        CASE(the_command_lets_another_attempt_go_first_unless_its_own_time_is_short),
        CASE(the_command_records_its_own_skip_beside_a_live_leader),
        CASE(a_tick_that_is_caught_up_waits_like_any_other),
        CASE(without_a_leader_no_tick_waits_without_limit),
        CASE(a_skipped_tick_is_ahead_by_the_same_five_minutes_as_a_started_one),
        CASE(with_retry_the_lock_is_kept_until_the_end_is_stored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
