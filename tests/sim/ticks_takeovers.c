/* Takeover, conflicts and the leader's marks, rule by rule. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

static void a_standby_asks_for_the_leadership_after_two_timeouts(void **state)
{
    (void)state;
    follow(9);
    ASK(.tick = 1);
    pass_time(PATIENCE_MS - 1);
    assert_false(f.plan.insists);
    pass_time(1);
    assert_true(f.plan.insists && !f.conflict.code);
}

static void each_leader_has_two_timeouts(void **state)
{
    (void)state;
    follow(9);
    ASK(.tick = 1);
    pass_time(PATIENCE_MS);
    follow(10);
    pass_time(PATIENCE_MS - 1);
    assert_false(f.plan.insists);
    pass_time(1);
    assert_true(f.plan.insists);
}

static void a_leader_has_two_timeouts_for_each_page_of_new_jobs(void **state)
{
    (void)state;
    follow(9);
    ASK(.tick = 1);
    pass_time(PATIENCE_MS - 1);
    set_page("{'':{'more':true}}");
    pass_time(PATIENCE_MS - 1);
    assert_false(f.plan.insists);
    pass_time(1);
    assert_true(f.plan.insists);
}

static void a_younger_standby_lets_the_oldest_ask_first(void **state)
{
    (void)state;
    follow(9);
    f.facts.has_elder = true;
    ASK(.tick = 1);
    pass_time(PATIENCE_MS);
    assert_false(f.plan.insists);
    pass_time(PATIENCE_MS / 8);
    assert_true(f.plan.insists);
}

static void a_member_that_cannot_lead_does_not_ask(void **state)
{
    (void)state;
    follow(9);
    f.facts.may_take_over = false;
    ASK(.tick = 1);
    pass_time(PATIENCE_MS);
    assert_false(f.plan.insists);
}

static void a_leader_that_has_the_job_is_not_asked(void **state)
{
    (void)state;
    follow(9);
    set_page(
        "{'a':{'outcome':'done','term':8,'by':9},'b':{'outcome':'done','term':9},'c':{'dueMs':1}}");
    ASK(.tick = 1);
    ASK(.job = "b", .tick = 1);
    ASK(.job = "c", .tick = 1);
    pass_time(PATIENCE_MS);
    assert_false(f.plan.insists);
}

/* On a standby whose tick 10 has waited for `waited_ms` when the leader of term 9 stores this page. */
static bool still_takes_over(int64_t waited_ms, const char *page)
{
    replace_member();
    follow(9);
    set_page("{}");
    ASK(.tick = 10, .next = 20, .schedule = "r");
    pass_time(waited_ms);
    set_page(page);
    pass_time(PATIENCE_MS - waited_ms);
    assert_int_equal(f.conflict.code, 0);
    return f.plan.insists;
}

static void a_leader_that_adds_the_job_after_a_waiting_tick_is_still_asked(void **state)
{
    (void)state;
    const char *later = "{'a':{'rule':'r','dueMs':20,'outcome':'none','by':9}}";
    assert_false(still_takes_over(1, "{'a':{'rule':'r','dueMs':10,'outcome':'none','by':9}}"));
    assert_false(still_takes_over(1, "{'a':{'rule':'s','dueMs':20,'outcome':'none','by':9}}"));
    assert_false(still_takes_over(1, "{'a':{'rule':'r','dueMs':20,'outcome':'none','by':9},"
                                     "'b':{'rule':'r','outcome':'none','by':9}}"));
    assert_true(still_takes_over(1, later));
    assert_true(still_takes_over(PATIENCE_MS, later));
    const request *waiting = &f.requests[f.request_count - 1];
    lead(10);
    assert_true(has_started(waiting, 1) && f.reports == 0);

    replace_member();
    follow(9);
    set_page(later);
    ASK(.tick = 10, .next = 20, .schedule = "r"); /* this leader was never seen to lack the job */
    pass_time(PATIENCE_MS);
    assert_false(f.plan.insists);
}

/* APScheduler's interval tick 10 is due at any time before 20, depending on when the member started. */
static void a_leader_that_has_recorded_an_earlier_tick_is_not_asked(void **state)
{
    (void)state;
    assert_false(
        still_takes_over(1, "{'a':{'rule':'r','dueMs':13,'outcome':'running','tick':0,'term':9}}"));
    assert_false(
        still_takes_over(1, "{'a':{'rule':'r','dueMs':13,'outcome':'none','skipped':0,'by':9}}"));
    /* This run is the former leader's, and the standby has only now read of it. */
    assert_true(still_takes_over(
        1, "{'a':{'rule':'r','dueMs':20,'outcome':'done','tick':0,'term':8,'by':9}}"));
}

static void a_former_leader_s_skip_does_not_prevent_a_takeover(void **state)
{
    (void)state;
    follow(9);
    set_page("{'a':{'rule':'r','dueMs':10,'outcome':'none','skipped':0,'by':8}}");
    ASK(.tick = 10, .next = 20, .schedule = "r");
    set_page("{'a':{'rule':'r','dueMs':20,'outcome':'none','skipped':0,'by':9}}");
    pass_time(PATIENCE_MS);
    assert_true(f.plan.insists);
}

static void a_standby_stops_asking_when_its_tick_has_timed_out(void **state)
{
    (void)state;
    follow(9);
    const request *r = ASK(.tick = 1, .grace_ms = 5000);
    pass_time(5000);
    assert_true(has_failed(r, IRX_ETIMEOUT, "the leader does not schedule this job"));
    assert_false(f.plan.insists);
    ASK(.tick = 2);
    assert_true(f.plan.insists);
}

static void a_new_leader_marks_the_jobs_that_it_has(void **state)
{
    (void)state;
    assert_int_equal(end_request(ASK(.tick = NOW, .next = NOW + 1), IRX_JOB_DONE), 0);
    lead(TERM + 1);
    assert_true(page_has("'by':6"));
    pass_time(1);
    lead(TERM + 2);
    assert_true(page_has("'by':6")); /* the tick that is due will mark it */
}

static void a_leader_marks_no_job_that_it_lacks(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'running','tick':1,'term':4}}");
    assert_true(page_has("'interrupted'") && !page_has("'by'"));
}

static void a_reelected_leader_marks_the_job_that_it_is_running(void **state)
{
    (void)state;
    ASK(.tick = 1, .next = 2, .retry = true);
    ASK(.tick = 2, .next = 3, .retry = true);
    follow(0);
    lead(TERM + 1);
    assert_true(page_has("'by':6"));
}

/* Otherwise each standby in turn would take over, and begin the wait for a silent holder anew. */
static void a_leader_marks_a_job_whose_lock_is_slow_to_come(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'done','tick':1,'term':4}}");
    f.lock = IRX__LOCK_PENDING;
    const request *r = ASK_AS(WAIT, .tick = 2, .grace_ms = 2 * PATIENCE_MS);
    pass_time(PATIENCE_MS / 2);
    assert_true(page_has("'by':5") && r->is_open && f.writes == 1);
    pass_time(2 * PATIENCE_MS);
    assert_true(has_failed(r, IRX_ETIMEOUT, "the job's lock could not be taken in time"));
    r = ASK_AS(SKIP, .job = "b", .tick = 1, .next = 2);
    pass_time(PATIENCE_MS / 2);
    assert_true(page_has("'b':{") && r->is_open && f.writes == 2);
    set_lock(IRX__LOCK_HELD);
    assert_true(has_started(r, 1) && irx__ticks_missed(f.ticks) == 1);
}

static void a_withdrawn_job_loses_its_schedule_and_mark_but_not_its_tick(void **state)
{
    (void)state;
    assert_int_equal(end_request(ASK(.tick = 1, .next = 2, .schedule = "r"), IRX_JOB_DONE), 0);
    assert_true(is_declined(ASK(.mode = IRX_ONCE_WITHDRAW)));
    assert_true(page_has("{'a':{'outcome':'done','tick':1,") && page_has("'by':0"));
    lead(TERM + 1);
    assert_true(page_has("'by':0") && is_declined(ASK(.tick = 1)));
}

static void a_standby_withdraws_a_job_without_a_write(void **state)
{
    (void)state;
    follow(9);
    set_page("{'a':{'rule':'r','dueMs':2,'outcome':'done','tick':1}}");
    assert_true(is_declined(ASK(.mode = IRX_ONCE_WITHDRAW)) && f.writes == 0);
}

/* On a standby with the job "a" alone, once its tick has waited for the leader of term 9. */
static bool finds_conflict(const char *page, const char *schedule)
{
    replace_member();
    f.facts.wall_ms = NOW;
    follow(9);
    set_page(page);
    ASK(.tick = 1, .schedule = schedule);
    pass_time(PATIENCE_MS);
    assert_true(f.plan.insists == !f.conflict.code);
    return f.conflict.code == IRX_ECONFLICT;
}

static void a_conflict_names_the_jobs_of_both_sides(void **state)
{
    (void)state;
    assert_true(
        finds_conflict("{'b':{'rule':'r','outcome':'none','by':9},'"
                       "xxxxxxxxxxxxxxxxxxxxxxxxxxx\xc3\xa9':{'rule':'r','outcome':'none','by':9},"
                       "'d':{'rule':'r','outcome':'none','by':9}}",
                       "r"));
    assert_non_null(
        strstr(f.conflict.text,
               "the leader lacks \"a\", which cannot run, and the standby me lacks \"b\", "
               "\"xxxxxxxxxxxxxxxxxxxxxxxxxxx...\" and 1 more. Move the work that differs"));
}

static bool takes_turn(const char *page, const char *schedule)
{
    replace_member();
    follow(9);
    set_page(page);
    ASK(.tick = 1, .schedule = schedule);
    pass_time(PATIENCE_MS);
    assert_true(f.plan.takes_turn == !f.conflict.code && !f.plan.insists);
    return f.plan.takes_turn;
}

static void jobs_take_turns_unless_one_may_be_another_s_new_name(void **state)
{
    (void)state;
    const char *page = "{'b':{'rule':'r +7 ms','outcome':'none','by':9}}";
    assert_true(takes_turn(page, "s"));
    assert_false(takes_turn(page, "r"));
    assert_false(takes_turn(page, "r +9 ms"));
    assert_false(takes_turn("{'b':{'outcome':'running','tick':1,'term':9}}", "s"));
    assert_false(takes_turn("{'b':{'rule':'r','outcome':'running','tick':1,'term':9}}", NULL));

    assert_true(takes_turn(page, "s"));
    ASK(.job = "c", .tick = 1, .schedule = "r");
    assert_true(!f.plan.takes_turn && f.conflict.code == IRX_ECONFLICT);
}

static void a_job_takes_no_turn_while_a_third_member_may_have_it_by_another_name(void **state)
{
    (void)state;
#define OTHERS                                                                                     \
    "{'b':{'rule':'s','outcome':'none','by':9},"                                                   \
    "'old':{'rule':'r','dueMs':%lld,'outcome':'none','by':7}%s}"
    char page[256];
    snprintf(page, sizeof page, OTHERS, (long long)f.facts.wall_ms, "");
    assert_false(takes_turn(page, "r"));
    pass_time(20000);
    assert_true(f.plan.takes_turn);
    snprintf(page, sizeof page, OTHERS, (long long)f.facts.wall_ms,
             ",'a':{'rule':'r','outcome':'none','by':8}");
    assert_true(takes_turn(page, "r"));
}

static void a_standby_without_jobs_finds_those_of_the_leader_on_request(void **state)
{
    (void)state;
    follow(9);
    set_page("{'b':{'rule':'r','outcome':'none','by':8}}");
    assert_false(f.needs.findings.is_compared);
    f.facts.compares_jobs = true;
    advance();
    assert_true(f.needs.findings.is_compared && !f.needs.findings.may_lack);
    set_page("{'b':{'rule':'r','outcome':'none','by':9}}");
    assert_true(f.needs.findings.may_lack);
}

static void a_conflict_needs_evidence_that_the_standby_lacks_a_job(void **state)
{
    (void)state;
    assert_false(finds_conflict("{'b':{'rule':'r','outcome':'none','by':8}}", "r"));
    assert_false(finds_conflict("{'b':{'rule':'r','outcome':'none','by':9}}", NULL));
    assert_true(finds_conflict("{'b':{'outcome':'running','tick':1,'term':9}}", NULL));
    assert_true(
        finds_conflict("{'b':{'outcome':'done','tick':1,'term':9,'at':1799999999500}}", NULL));
    assert_false(
        finds_conflict("{'b':{'outcome':'done','tick':1,'term':9,'at':1799999999499}}", NULL));
}

static void a_conflict_ends_when_either_side_has_the_other_s_jobs(void **state)
{
    (void)state;
    const char *page = "{'b':{'rule':'r','outcome':'none','by':9}}";
    assert_true(finds_conflict(page, "r"));
    ASK(.job = "b", .mode = IRX_ONCE_ANNOUNCE, .schedule = "r");
    assert_true(f.plan.insists && !f.conflict.code);
    assert_true(finds_conflict(page, "r"));
    set_page("{'a':{'outcome':'none','by':9},'b':{'rule':'r','outcome':'none','by':9}}");
    assert_true(!f.plan.insists && !f.conflict.code);
}

static void a_conflict_lasts_until_a_scheduled_job_is_withdrawn(void **state)
{
    (void)state;
    assert_true(finds_conflict("{'b':{'rule':'r','outcome':'none','by':9}}", "r"));
    pass_time(3600000);
    advance();
    assert_int_equal(f.conflict.code, IRX_ECONFLICT);
    ASK(.mode = IRX_ONCE_WITHDRAW);
    assert_int_equal(f.conflict.code, 0);
}

static void a_job_without_a_schedule_is_expected_again_for_ten_minutes(void **state)
{
    (void)state;
    assert_true(finds_conflict("{'b':{'outcome':'running','tick':1,'term':9}}", NULL));
    pass_time(IRX_GRACE_DEFAULT_MS - PATIENCE_MS + 599999);
    assert_int_equal(f.conflict.code, IRX_ECONFLICT);
    pass_time(1);
    assert_int_equal(f.conflict.code, 0);
}

static void a_leader_s_job_counts_while_it_is_expected_again(void **state)
{
    (void)state;
    follow(9);
    ASK(.mode = IRX_ONCE_ANNOUNCE);
    set_page("{'b':{'outcome':'done','prev':1000000,'tick':1400000,'term':9,'at':1800000000000}}");
    ASK(.tick = 1, .grace_ms = 3600000);
    pass_time(799999);
    advance();
    assert_int_equal(f.conflict.code, IRX_ECONFLICT);
    pass_time(1);
    advance();
    assert_true(f.plan.insists);
}

/* How long a new leader with an older candidate beside it delays its first request. */
static int64_t hold_back_ms(const char *page, irx_once once)
{
    replace_member();
    f.facts.wall_ms = NOW;
    set_page(page);
    const int64_t began_ms = f.facts.now_ms;
    for (const request *r = submit(once, IRX_OVERLAP_ALLOW); r->is_open;) {
        pass_time(250);
    }
    return f.facts.now_ms - began_ms;
}

enum { HOLD_BACK_MS = PATIENCE_MS + PATIENCE_MS / 4 };

static void a_first_tick_leaves_an_older_candidate_time_for_earlier_ones(void **state)
{
    (void)state;
    const char *page = "{'a':{'dueMs':1799999999000,'outcome':'done','tick':1,'term':4}}";
    assert_int_equal(hold_back_ms(page, (irx_once){.tick = NOW, .next = NOW + 1000}), 0);
    f.facts.has_elder = true;
    assert_int_equal(hold_back_ms(page, (irx_once){.tick = NOW, .next = NOW + 1000}), HOLD_BACK_MS);
    assert_int_equal(
        hold_back_ms(page, (irx_once){.tick = NOW, .next = NOW + 1000, .grace_ms = 1000}), 500);
    assert_int_equal(
        hold_back_ms(page, (irx_once){.tick = NOW, .next = NOW + 1001, .grace_ms = 1000}), 0);
    assert_int_equal(
        hold_back_ms(page, (irx_once){.tick = NOW, .next = NOW + 2000, .window = 1000}), 0);
    assert_int_equal(
        hold_back_ms(page, (irx_once){.tick = NOW, .next = NOW + 1000, .schedule = "new"}), 0);
    page = "{'a':{'dueMs':1799999999000,'outcome':'done','tick':1,'term':5}}";
    assert_int_equal(hold_back_ms(page, (irx_once){.tick = NOW, .next = NOW + 1000}), 0);
}

/* The older candidate may be frozen, or lack the job. The others would then hold back in turn. */
static void a_tick_is_held_back_in_one_leadership_only(void **state)
{
    (void)state;
    set_page("{'a':{'dueMs':1799999999000,'outcome':'done','tick':1,'term':4}}");
    f.facts.has_elder = true;
    const request *r = ASK(.tick = NOW, .next = NOW + 1000);
    pass_time(PATIENCE_MS);
    assert_true(r->is_open);
    follow(TERM + 1);
    lead(TERM + 2);
    assert_true(has_started(r, 1));
}

static void without_a_next_tick_the_gap_is_measured_by_the_last_interval(void **state)
{
    (void)state;
    const char *page = "{'a':{'outcome':'done','tick':1800000000000,'steps':[1000,3]}}";
    f.facts.has_elder = true;
    assert_int_equal(hold_back_ms(page, (irx_once){.tick = NOW + 1500}), 0);
    assert_int_equal(hold_back_ms(page, (irx_once){.tick = NOW + 1501}), HOLD_BACK_MS);
    assert_int_equal(hold_back_ms(page, (irx_once){.tick = NOW + 2000, .grace_ms = 999}), 0);
    page = "{'a':{'outcome':'done','tick':1800000000000,'skipped':1800000001000,'steps':[1000,3]}}";
    assert_int_equal(hold_back_ms(page, (irx_once){.tick = NOW + 2000}), 0);
    assert_int_equal(
        hold_back_ms("{'a':{'outcome':'done','tick':3,'steps':[1,3]}}", (irx_once){.tick = 9}), 0);
}

static void an_announcement_does_not_give_up_a_tick_that_a_standby_may_have(void **state)
{
    (void)state;
    const char *page = "{'a':{'rule':'r','dueMs':1799999000000,'outcome':'done','tick':1}}";
    irx_once once = {
        .tick = NOW - 1000, .next = NOW + 3600000, .schedule = "r", .mode = IRX_ONCE_ANNOUNCE};
    f.facts.has_elder = true;
    assert_int_equal(hold_back_ms(page, once), HOLD_BACK_MS);
    once.tick = NOW - IRX_GRACE_DEFAULT_MS - 1;
    assert_int_equal(hold_back_ms(page, once), 0);
}

static void a_job_without_a_record_is_forgotten_with_the_leader_that_lacked_it(void **state)
{
    (void)state;
    follow(9);
    ASK(.tick = 1);
    pass_time(IRX_GRACE_DEFAULT_MS);
    assert_non_null(f.ticks->unplaced.first);
    follow(10);
    assert_null(f.ticks->unplaced.first);
}

static void a_leader_s_job_that_ran_once_counts_for_ten_minutes(void **state)
{
    (void)state;
    follow(9);
    set_page("{'b':{'outcome':'done','tick':1,'term':9,'at':1800000000000}}");
    ASK(.tick = 1, .grace_ms = 3600000);
    pass_time(599999);
    advance();
    assert_int_equal(f.conflict.code, IRX_ECONFLICT);
    pass_time(1);
    advance();
    assert_true(f.plan.insists);
}

int run_takeover_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_standby_asks_for_the_leadership_after_two_timeouts),
        CASE(each_leader_has_two_timeouts),
        CASE(a_leader_has_two_timeouts_for_each_page_of_new_jobs),
        CASE(a_younger_standby_lets_the_oldest_ask_first),
        CASE(a_member_that_cannot_lead_does_not_ask),
        CASE(a_leader_that_has_the_job_is_not_asked),
        CASE(a_leader_that_adds_the_job_after_a_waiting_tick_is_still_asked),
        CASE(a_leader_that_has_recorded_an_earlier_tick_is_not_asked),
        CASE(a_former_leader_s_skip_does_not_prevent_a_takeover),
        CASE(a_standby_stops_asking_when_its_tick_has_timed_out),
        CASE(a_new_leader_marks_the_jobs_that_it_has),
        CASE(a_leader_marks_no_job_that_it_lacks),
        CASE(a_reelected_leader_marks_the_job_that_it_is_running),
        CASE(a_leader_marks_a_job_whose_lock_is_slow_to_come),
        CASE(a_withdrawn_job_loses_its_schedule_and_mark_but_not_its_tick),
        CASE(a_standby_withdraws_a_job_without_a_write),
        CASE(a_conflict_names_the_jobs_of_both_sides),
        CASE(jobs_take_turns_unless_one_may_be_another_s_new_name),
        CASE(a_job_takes_no_turn_while_a_third_member_may_have_it_by_another_name),
        CASE(a_standby_without_jobs_finds_those_of_the_leader_on_request),
        CASE(a_conflict_needs_evidence_that_the_standby_lacks_a_job),
        CASE(a_conflict_ends_when_either_side_has_the_other_s_jobs),
        CASE(a_conflict_lasts_until_a_scheduled_job_is_withdrawn),
        CASE(a_job_without_a_schedule_is_expected_again_for_ten_minutes),
        CASE(a_leader_s_job_counts_while_it_is_expected_again),
        CASE(a_first_tick_leaves_an_older_candidate_time_for_earlier_ones),
        CASE(a_tick_is_held_back_in_one_leadership_only),
        CASE(without_a_next_tick_the_gap_is_measured_by_the_last_interval),
        CASE(an_announcement_does_not_give_up_a_tick_that_a_standby_may_have),
        CASE(a_job_without_a_record_is_forgotten_with_the_leader_that_lacked_it),
        CASE(a_leader_s_job_that_ran_once_counts_for_ten_minutes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
