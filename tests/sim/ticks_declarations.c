/* What a leader declares of its jobs, and what a standby concludes from that. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

#define HOUR_MS INT64_C(3600000)

static const request *declare(int64_t tick)
{
    f.facts.declares = f.facts.leader_declares = true;
    return ASK(.mode = IRX_ONCE_SCHEDULE, .tick = tick, .next = tick + HOUR_MS, .schedule = "r");
}

static const request *wait_as_standby(const char *page)
{
    follow(9);
    set_page(page);
    const request *plan = declare(NOW - HOUR_MS);
    ASK(.tick = NOW, .next = NOW + HOUR_MS, .schedule = "r");
    return plan;
}

static void a_leader_declares_its_jobs_while_its_application_is_blocked(void **state)
{
    (void)state;
    follow(4);
    set_page("{'a':{'rule':'r','dueMs':1800000000000,'outcome':'none','by':4}}");
    declare(NOW);
    lead(9);
    pass_time(PATIENCE_MS / 2);
    assert_true(page_has("'':{'by':9}") && !page_has("'by':4"));
}

static void a_slow_leader_is_neither_asked_nor_in_conflict(void **state)
{
    (void)state;
    wait_as_standby("{'':{'by':8}}");
    pass_time(10 * PATIENCE_MS);
    assert_false(f.plan.insists || f.conflict.code);
    set_page("{'':{'by':9}}");
    pass_time(PATIENCE_MS);
    assert_true(f.plan.insists);
}

static void a_takeover_waits_half_of_the_grace_for_a_run(void **state)
{
    (void)state;
    follow(9);
    ASK(.job = "b", .mode = IRX_ONCE_ANNOUNCE, .schedule = "s");
    const request *plan =
        wait_as_standby("{'b':{'rule':'s','outcome':'running','tick':1,'term':9},'':{'by':9}}");
    pass_time(IRX_GRACE_DEFAULT_MS / 2 - 1);
    assert_false(f.plan.insists);
    end_request(plan, IRX_JOB_INTERRUPTED);
    assert_false(f.plan.insists);
    pass_time(1);
    assert_true(f.plan.insists);
}

static void a_leader_that_adds_the_job_later_owes_the_standbys_tick(void **state)
{
    (void)state;
    wait_as_standby("{'':{'by':9}}");
    set_page("{'a':{'rule':'r','dueMs':1800003600000,'outcome':'none','by':9},'':{'by':9}}");
    assert_true(f.needs.claims_pages);
    f.page_term = 1000;
    advance();
    assert_true(page_has("'dueMs':1800000000000"));
    pass_time(2 * PATIENCE_MS);
    assert_false(f.plan.insists || f.needs.claims_pages);
}

static void an_idle_job_costs_no_request(void **state)
{
    (void)state;
    const request *plan = declare(NOW);
    pass_time(PATIENCE_MS);
    const int writes = f.writes;
    pass_time(HOUR_MS / 2);
    assert_true(plan->is_open && f.writes == writes && f.lock_requests == 0);
}

#define OTHER_JOB(rule)                                                                            \
    "{'b':{'rule':'" rule "','dueMs':1800000000000,'outcome':'none','by':9},'':{'by':9}}"

static void a_standby_records_the_missed_first_tick_of_a_job_that_its_leader_lacks(void **state)
{
    (void)state;
    f.limits.catch_up = 1;
    wait_as_standby(OTHER_JOB("s"));
    pass_time(IRX_GRACE_DEFAULT_MS - 1);
    assert_false(f.needs.claims_pages);
    pass_time(1);
    assert_true(f.needs.claims_pages);
    f.is_unread = true; /* while it claims the page */
    advance();
    assert_true(f.needs.claims_pages);
    f.is_unread = false;
    f.page_term = 1000;
    advance();
    assert_true(page_has("'misses':1,'gaps':[[1800000000000,") && !f.needs.claims_pages);
    replace_member(); /* the next leader is another instance */
    lead(10);
    assert_true(declare(NOW)->is_open && page_has("'misses':1"));
}

static void so_does_a_leader_whose_store_was_down(void **state)
{
    (void)state;
    f.limits.catch_up = 1;
    f.page_term = 0;
    const request *plan = declare(NOW - HOUR_MS);
    ASK(.tick = NOW, .next = NOW + HOUR_MS, .schedule = "r");
    pass_time(INT64_C(2) * IRX_GRACE_DEFAULT_MS);
    lead(TERM);
    assert_true(page_has("'dueMs':1800003600000") && page_has("'misses':1") && plan->is_open);
}

static void so_does_a_standby_whose_new_leader_has_recorded_a_later_tick(void **state)
{
    (void)state;
    wait_as_standby(OTHER_JOB("s"));
    pass_time(IRX_GRACE_DEFAULT_MS);
    follow(10);
    set_page("{'a':{'rule':'r','dueMs':1800003600000,'outcome':'none','by':10},'':{'by':10}}");
    f.page_term = 1000;
    advance();
    assert_true(page_has("'by':10,'misses':1"));
}

static void a_tick_that_may_run_under_a_former_name_is_not_missed(void **state)
{
    (void)state;
    wait_as_standby(OTHER_JOB("r +120000 ms"));
    pass_time(IRX_GRACE_DEFAULT_MS);
    assert_false(f.needs.claims_pages);
    lead(10);
    declare(NOW);
    assert_true(page_has("'a':") && !page_has("'misses'"));
}

static void nor_is_one_that_the_leader_ran_while_the_standby_was_cut_off(void **state)
{
    (void)state;
    wait_as_standby("");
    pass_time(IRX_GRACE_DEFAULT_MS);
    set_page("{'a':{'rule':'r','dueMs':1800003600000,'outcome':'done','tick':1800000000000,'term':"
             "9},'':{'by':9}}");
    assert_false(f.needs.claims_pages);
    lead(10);
    assert_false(page_has("'misses'"));
}

/* Returns what a leader owes that adds the job a moment after its election. */
static irx_owed owed_after_downtime(bool follows_crash)
{
    irx_owed owed;
    f.facts.follows_crash = follows_crash;
    set_page("{'a':{'rule':'r','dueMs':1799999998000,'outcome':'none','by':4}}");
    pass_time(100);
    const request *plan =
        ASK(.mode = IRX_ONCE_SCHEDULE, .tick = NOW, .next = NOW + 1000, .schedule = "r");
    assert_true(irx__ticks_owed(f.ticks, plan->ticket, &owed));
    return owed;
}

static void a_crash_counts_as_a_failover_whenever_the_job_is_added(void **state)
{
    (void)state;
    assert_int_equal(owed_after_downtime(true).from, NOW - 2000);
}

static void the_ticks_of_a_downtime_are_missed_for_lack_of_a_leader(void **state)
{
    (void)state;
    assert_int_equal(owed_after_downtime(false).from, NOW);
    ASK(.tick = NOW, .next = NOW + 1000, .schedule = "r");
    ASK(.mode = IRX_ONCE_SCHEDULE, .tick = NOW, .next = NOW + 1000, .schedule = "r");
    const irx__gap *gap = irx__job_get(f.ticks, "a")->record.misses.gaps;
    assert_true(gap->count == 2 && gap->cause == IRX__GAP_NO_LEADER);
}

static void waiting_ticks_of_a_replaced_schedule_are_missed(void **state)
{
    (void)state;
    ASK_AS(WAIT, .tick = NOW, .next = NOW + 1000, .schedule = "old");
    pass_time(3500);
    ASK_AS(WAIT, .mode = IRX_ONCE_SCHEDULE, .tick = NOW, .next = NOW + HOUR_MS, .schedule = "r");
    assert_true(page_has("'rule':'r'") && page_has("'misses':3"));
}

static void the_report_of_missed_ticks_names_a_change_of_schedule(void **state)
{
    (void)state;
    set_page("{'a':{'rule':'old','dueMs':1799999998000,'outcome':'none','by':4}}");
    ASK(.tick = NOW, .next = NOW + 1000, .schedule = "r");
    assert_true(was_reported(1, "no leader had run them when the job's schedule changed"));
}

static void a_removed_job_can_still_be_withdrawn(void **state)
{
    (void)state;
    declare(NOW);
    ASK(.mode = IRX_ONCE_UNSCHEDULE);
    assert_true(page_has("'rule'"));
    assert_true(is_declined(ASK(.mode = IRX_ONCE_WITHDRAW)) && !page_has("'rule'"));
}

static void take_outcome(void *outcome, const char *job, const irx__tick_record *record)
{
    (void)job;
    *(irx_job_outcome *)outcome = record->outcome;
}

static void a_run_is_interrupted_under_a_leader_without_jobs(void **state)
{
    (void)state;
    irx_job_outcome outcome = IRX_JOB_DONE;
    follow(9);
    set_page("{'a':{'outcome':'running','tick':1,'term':8}}");
    irx__ticks_each(f.ticks, take_outcome, &outcome);
    assert_int_equal(outcome, IRX_JOB_INTERRUPTED);
}

int run_declaration_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_leader_declares_its_jobs_while_its_application_is_blocked),
        CASE(a_slow_leader_is_neither_asked_nor_in_conflict),
        CASE(a_takeover_waits_half_of_the_grace_for_a_run),
        CASE(a_leader_that_adds_the_job_later_owes_the_standbys_tick),
        CASE(an_idle_job_costs_no_request),
        CASE(a_standby_records_the_missed_first_tick_of_a_job_that_its_leader_lacks),
        CASE(so_does_a_leader_whose_store_was_down),
        CASE(so_does_a_standby_whose_new_leader_has_recorded_a_later_tick),
        CASE(a_tick_that_may_run_under_a_former_name_is_not_missed),
        CASE(nor_is_one_that_the_leader_ran_while_the_standby_was_cut_off),
        CASE(a_crash_counts_as_a_failover_whenever_the_job_is_added),
        CASE(the_ticks_of_a_downtime_are_missed_for_lack_of_a_leader),
        CASE(waiting_ticks_of_a_replaced_schedule_are_missed),
        CASE(the_report_of_missed_ticks_names_a_change_of_schedule),
        CASE(a_removed_job_can_still_be_withdrawn),
        CASE(a_run_is_interrupted_under_a_leader_without_jobs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
