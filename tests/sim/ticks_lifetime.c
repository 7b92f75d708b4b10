/* Jobs whose schedules differ, that are renamed, or that nobody schedules any more, rule by rule. */
#include "placement/missing_work.h"
#include "ticks_fixture.h"
#include "ticks_groups.h"

#define HOURLY "{'a':{'rule':'5 * * * *','dueMs':1800000300000,'outcome':'none','by':9}}"

static void different_schedules_are_one_warning_and_no_lost_tick(void **state)
{
    (void)state;
    follow(9);
    ASK(.mode = IRX_ONCE_ANNOUNCE, .schedule = "0 * * * *");
    set_page(HOURLY);
    pass_time(2 * PATIENCE_MS);
    assert_true(was_reported(1, "\"0 * * * *\" here, \"5 * * * *\" on the leader"));
    const request *own = ASK(.tick = NOW, .schedule = "0 * * * *");
    pass_time(IRX_GRACE_DEFAULT_MS);
    assert_true(is_declined(own) && f.reports == 1 && irx__ticks_missed(f.ticks) == 0);
}

static void a_leader_that_misses_its_own_schedule_is_still_reported(void **state)
{
    (void)state;
    follow(9);
    set_page(HOURLY);
    pass_time(300000);
    const request *own = ASK(.tick = f.facts.wall_ms, .schedule = "other");
    pass_time(IRX_GRACE_DEFAULT_MS);
    assert_true(has_failed(own, IRX_ETIMEOUT, "was not run"));
}

static void a_schedule_that_changes_everywhere_is_no_warning(void **state)
{
    (void)state;
    follow(10);
    set_page(HOURLY);
    ASK(.mode = IRX_ONCE_ANNOUNCE, .schedule = "new");
    pass_time(2 * PATIENCE_MS);
    set_page("{'a':{'rule':'old','outcome':'none','by':10}}");
    pass_time(PATIENCE_MS - 1);
    set_page("{'a':{'rule':'new','outcome':'none','by':10}}");
    pass_time(2 * PATIENCE_MS);
    assert_int_equal(f.reports, 0);
}

static void long_schedules_are_shown_where_they_differ(void **state)
{
    (void)state;
    char own[512], page[1024];
    snprintf(own, sizeof own, "%0200d minute=1 %0200d", 0, 0);
    snprintf(page, sizeof page, "{'a':{'rule':'%0200d minute=2 %0200d','outcome':'none','by':9}}",
             0, 0);
    follow(9);
    set_page(page);
    ASK(.mode = IRX_ONCE_ANNOUNCE, .schedule = own);
    pass_time(2 * PATIENCE_MS);
    assert_true(was_reported(1, "minute=1") && was_reported(1, "minute=2") &&
                was_reported(1, "jitter"));
}

#define FORMER "'old':{'rule':'r','dueMs':30,'outcome':'done','tick':20,'term':9}"

static void a_renamed_job_begins_after_the_last_tick_of_its_former_name(void **state)
{
    (void)state;
    follow(9);
    set_page("{" FORMER "}");
    const request *first = ASK(.tick = 10, .next = 20, .schedule = "r");
    const request *second = ASK(.tick = 20, .next = 30, .schedule = "r");
    const request *third = ASK(.tick = 30, .next = 40, .schedule = "r");
    lead(10);
    assert_true(is_declined(first) && is_declined(second) && has_started(third, 1));
    assert_true(was_reported(1, "\"old\"") && page_has("'skipped':20"));
}

static void a_renamed_job_skips_a_backlog_that_is_asked_for_tick_by_tick(void **state)
{
    (void)state;
    follow(9);
    set_page("{" FORMER "}");
    const request *first = ASK(.tick = 10, .next = 20, .schedule = "r");
    lead(10);
    assert_true(is_declined(first));
    assert_true(is_declined(ASK(.tick = 20, .next = 30, .schedule = "r")));
    assert_true(has_started(ASK(.tick = 30, .next = 40, .schedule = "r"), 1));
}

static void a_renamed_job_is_recognized_with_another_offset(void **state)
{
    (void)state;
    const char *schedules[] = {"r", "r +4 ms", "r +8 ms"};
    for (int64_t i = 0; i < 3; i++) {
        replace_member();
        follow(9);
        set_page("{'old':{'rule':'r +5 ms','outcome':'done','tick':25,'term':9}}");
        const request *first = ASK(.tick = 20 + 4 * i, .schedule = schedules[i]);
        const request *second = ASK(.tick = 30 + 4 * i, .schedule = schedules[i]);
        lead(10);
        assert_true(is_declined(first) && has_started(second, 1));
    }
}

static bool seeks_leadership_after_replacing(int64_t gap_ms, uint64_t leader_term)
{
    replace_member();
    follow(9);
    set_page("{}");
    const request *first = ASK(.tick = 10, .schedule = "r");
    pass_time(PATIENCE_MS - 1);
    irx__ticks_end(f.ticks, first->ticket, IRX_JOB_INTERRUPTED, &f.facts);
    pass_time(gap_ms);
    follow(leader_term);
    ASK(.tick = 20, .schedule = "r");
    pass_time(1);
    return f.plan.insists;
}

static void a_coalesced_tick_continues_the_wait_for_a_takeover(void **state)
{
    (void)state;
    assert_true(seeks_leadership_after_replacing(1, 9));
    assert_false(seeks_leadership_after_replacing(1, 10));
    assert_false(seeks_leadership_after_replacing(60000, 9));
}

static bool runs_after_takeover(const char *page, const char *other_job)
{
    replace_member();
    follow(9);
    set_page(page);
    ASK(.job = other_job, .mode = IRX_ONCE_ANNOUNCE, .schedule = "r");
    const request *waiting = ASK(.tick = 20, .next = 30, .schedule = "r", .retry = true);
    lead(10);
    return has_started(waiting, 1);
}

static void a_job_that_was_only_missing_on_the_leader_loses_no_tick(void **state)
{
    (void)state;
    assert_false(runs_after_takeover("{" FORMER "}", "b"));
    assert_true(runs_after_takeover("{" FORMER "}", "old"));
    assert_true(runs_after_takeover("{" FORMER ",'a':{'outcome':'done','tick':10,'term':8}}", "b"));
    assert_true(runs_after_takeover("{'old':{'rule':'s','outcome':'done','tick':20}}", "b"));
    assert_true(runs_after_takeover("{'old':{'rule':'r','outcome':'running','tick':20}}", "b"));
}

static void add_unscheduled(void *argument, const char *job, const irx__tick_record *record)
{
    char *found = argument;
    if (record->is_unscheduled) {
        found[strlen(found)] = job[0];
    }
}

static void expect_unscheduled(const irx__job_set *listed, const char *expected)
{
    char found[8] = "";
    irx__ticks_note_listed(f.ticks, listed);
    irx__ticks_each(f.ticks, add_unscheduled, found);
    assert_string_equal(found, expected);
}

static void a_job_is_unscheduled_unless_a_member_may_have_it(void **state)
{
    (void)state;
    irx__job_set own = {0}, listed = {0};
    follow(9);
    set_page("{'a':{'rule':'r','outcome':'none','by':8},'b':{'rule':'r','outcome':'none','by':8},"
             "'c':{'rule':'r','outcome':'none','by':9},'d':{'outcome':'done','term':8},"
             "'e':{'outcome':'done','term':9,'by':0},'f':{'rule':'r','dueMs':1}}");
    ASK(.mode = IRX_ONCE_ANNOUNCE, .schedule = "r");
    expect_unscheduled(&listed, "be");
    ASK(.job = "c", .mode = IRX_ONCE_ANNOUNCE, .schedule = "r");
    irx__ticks_list_unmarked(f.ticks, &own);
    assert_true(own.count == 1 && own.digests[0] == irx__work_digest("a"));
    irx__job_set_add(&listed, irx__work_digest("b"));
    expect_unscheduled(&listed, "e");
    for (uint32_t digest = 0; digest < IRX__JOB_SET_MAX; digest++) {
        irx__job_set_add(&listed, digest);
    }
    expect_unscheduled(&listed, "");
    follow(0);
    expect_unscheduled(&own, "");
}

static void count_retired(void *argument, const char *job, const irx__tick_record *record)
{
    (void)job;
    *(int *)argument += record->is_retired;
}

static int retired_under(uint64_t term, const char *page)
{
    int count = 0;
    f.facts.latest_term = term;
    follow(term);
    set_page(page);
    advance();
    irx__ticks_note_listed(f.ticks, &(irx__job_set){0});
    irx__ticks_each(f.ticks, count_retired, &count);
    return count;
}

static void leaders_without_any_job_remove_none(void **state)
{
    (void)state;
    assert_int_equal(retired_under(10, "{" FORMER "}"), 0);
    assert_int_equal(retired_under(11, "{" FORMER "}"), 0);
    assert_int_equal(retired_under(11, "{" FORMER ",'':{'by':11}}"), 0);
    assert_int_equal(retired_under(12, "{" FORMER ",'b':{'rule':'r','outcome':'none','by':12}}"),
                     1);
    assert_int_equal(retired_under(13, "{" FORMER ",'b':{'rule':'r','outcome':'none','by':12}}"),
                     1);
}

static void a_standby_with_other_jobs_shows_a_removal(void **state)
{
    (void)state;
    int count = retired_under(10, "{" FORMER ",'b':{'rule':'r','outcome':'none','by':9}}");
    assert_int_equal(count, 0);
    irx__job_set listed = {0};
    irx__job_set_add(&listed, irx__work_digest("b"));
    irx__ticks_note_listed(f.ticks, &listed);
    irx__ticks_each(f.ticks, count_retired, &count);
    assert_int_equal(count, 1);
    count = retired_under(11, "{" FORMER ",'b':{'rule':'r','outcome':'none','by':9,'crashed':9}}");
    assert_int_equal(count, 1);
}

static void a_standby_writes_once_to_a_page_without_room_for_its_mark(void **state)
{
    (void)state;
    const char *page = "{'a':{'rule':'r','outcome':'none','by':8}}";
    follow(9);
    set_page(page);
    ASK(.mode = IRX_ONCE_ANNOUNCE, .schedule = "r");
    f.ticks->page_bytes = strlen(page);
    f.facts.keeps_jobs = true;
    f.page_term = 20;
    f.writes = 0;
    for (int reads = 0; reads < 3; reads++) {
        set_page(page);
        advance();
        assert_false(page_has("'crashed'") || f.needs.claims_pages);
        assert_int_equal(f.writes, 1);
    }
}

static void keep_job_as_standby(void)
{
    follow(9);
    set_page("{'a':{'rule':'r','outcome':'none','by':8}}");
    ASK(.mode = IRX_ONCE_ANNOUNCE, .schedule = "r");
    assert_false(f.needs.claims_pages || f.needs.delays_stop);
    f.facts.keeps_jobs = true;
    advance();
    assert_true(f.needs.claims_pages);
    f.page_term = 20;
    for (int stopped_siblings = 0; stopped_siblings < 30; stopped_siblings++) {
        set_page("{'a':{'rule':'r','outcome':'none','by':8}}");
        advance();
        assert_true(page_has("'crashed':8") && !f.needs.claims_pages && f.needs.delays_stop);
    }
    f.facts.keeps_jobs = false;
    f.facts.is_stopping = true;
}

static void a_standby_that_stops_cleanly_takes_its_mark_back(void **state)
{
    (void)state;
    keep_job_as_standby();
    advance();
    assert_false(page_has("'crashed'") || f.needs.claims_pages || f.needs.delays_stop);
}

static void a_standby_that_crashes_leaves_its_mark(void **state)
{
    (void)state;
    keep_job_as_standby();
    f.facts.ends_abruptly = true;
    advance();
    assert_true(page_has("'crashed':8") && !f.needs.delays_stop);
}

static void an_outage_delays_the_stop_of_a_standby_only_briefly(void **state)
{
    (void)state;
    keep_job_as_standby();
    f.page_term = 0;
    advance();
    assert_true(f.needs.delays_stop);
    pass_time(IRX__UNMARK_LIMIT_MS);
    assert_false(f.needs.claims_pages || f.needs.delays_stop);
}

static void a_leader_marks_an_overdue_job_once_no_standby_has_taken_over(void **state)
{
    (void)state;
    set_page("{'a':{'rule':'r','dueMs':10,'outcome':'none','by':4}}");
    ASK(.mode = IRX_ONCE_ANNOUNCE, .schedule = "r");
    pass_time(5 * PATIENCE_MS);
    assert_true(page_has("'by':4"));
    pass_time(2 * PATIENCE_MS);
    assert_true(page_has("'by':5") && page_has("'dueMs':10"));
}

int run_lifetime_cases(void)
{
    const struct CMUnitTest tests[] = {
        CASE(different_schedules_are_one_warning_and_no_lost_tick),
        CASE(a_leader_that_misses_its_own_schedule_is_still_reported),
        CASE(a_schedule_that_changes_everywhere_is_no_warning),
        CASE(long_schedules_are_shown_where_they_differ),
        CASE(a_renamed_job_begins_after_the_last_tick_of_its_former_name),
        CASE(a_renamed_job_skips_a_backlog_that_is_asked_for_tick_by_tick),
        CASE(a_renamed_job_is_recognized_with_another_offset),
        CASE(a_coalesced_tick_continues_the_wait_for_a_takeover),
        CASE(a_job_that_was_only_missing_on_the_leader_loses_no_tick),
        CASE(a_job_is_unscheduled_unless_a_member_may_have_it),
        CASE(leaders_without_any_job_remove_none),
        CASE(a_standby_with_other_jobs_shows_a_removal),
        CASE(a_standby_writes_once_to_a_page_without_room_for_its_mark),
        CASE(a_standby_that_stops_cleanly_takes_its_mark_back),
        CASE(a_standby_that_crashes_leaves_its_mark),
        CASE(an_outage_delays_the_stop_of_a_standby_only_briefly),
        CASE(a_leader_marks_an_overdue_job_once_no_standby_has_taken_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
