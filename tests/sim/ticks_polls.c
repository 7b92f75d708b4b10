/* A poll's record, pause and alarm. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

enum { SECOND = 1000, MINUTE = 60000, HOUR = 3600000, PROGRESS_TIMEOUT = 300000 };

#define COMMAND(verb, name) ASK(.job = (name), .mode = IRX_ONCE_##verb)
#define FAILED_UNDER(term)                                                                         \
    "{'poll:p':{'outcome':'failed','tick':1799999950000,'by':0,'poll':{'by':" #term                \
    ",'every':1000,'owed':1799999950000,'on':[7]}}}"

static irx__tick_record seen;
static char seen_names[100];

static void declare(int64_t interval_ms)
{
    assert_true(irx__ticks_declare_poll(f.ticks, "p", interval_ms, PROGRESS_TIMEOUT));
    advance();
}

/* As the feature does, it advances only if the ledger asks for that. */
static void note(irx_pass_event event)
{
    const irx__failure failure = {.name = "Error", .message = "no table"};
    if (irx__ticks_note_pass(f.ticks, "p", event, &failure, &f.facts)) {
        advance();
    }
}

static void pass(int64_t ms, irx_pass_event end)
{
    note(IRX_PASS_BEGAN);
    pass_time(ms);
    note(end);
}

static void keep_passing(int seconds, irx_pass_event end)
{
    for (int i = 0; i < seconds; i++) {
        pass(0, end);
        pass_time(SECOND);
    }
}

static irx_poll_hold hold(void)
{
    return irx__ticks_poll_hold(f.ticks, "p", &f.facts);
}

static bool is_failing(void)
{
    return page_has("'failing':true");
}

static void see(void *argument, const char *job, const irx__tick_record *record)
{
    (void)argument;
    const size_t used = strlen(seen_names);
    snprintf(seen_names + used, sizeof seen_names - used, "%s ", job);
    seen = record->poll_name ? *record : seen;
}

static const char *visit(void)
{
    seen_names[0] = '\0';
    irx__ticks_each(f.ticks, see, nullptr);
    return seen_names;
}

/* ---- the record ------------------------------------------------------------------------------ */

static void a_healthy_poll_is_written_once_a_minute(void **state)
{
    (void)state;
    declare(SECOND);
    keep_passing(10, IRX_PASS_DONE);
    assert_true(page_has("'poll:p':{'poll':{'by':5,") && page_has("'outcome':'done'"));
    assert_true(page_has("'by':0") && !page_has("'rule'") && !page_has("'dueMs'"));
    const int writes = f.writes;
    keep_passing(600, IRX_PASS_DONE);
    assert_int_equal(f.writes - writes, 10);
    assert_false(is_failing());
}

static void changes_are_written_five_seconds_apart(void **state)
{
    (void)state;
    declare(SECOND);
    for (int i = 0; i < 30; i++) {
        keep_passing(1, IRX_PASS_FAILED);
        keep_passing(1, IRX_PASS_DONE);
    }
    assert_in_range(f.writes, 6, 13);
    assert_true(page_has("'text':'no table'") && !is_failing());
}

static void a_rare_pass_is_written_at_once_and_so_is_a_requested_one(void **state)
{
    (void)state;
    declare(HOUR);
    pass(0, IRX_PASS_DONE);
    pass_time(HOUR);
    pass(0, IRX_PASS_DONE);
    assert_true(page_has("'tick':1800003600000"));
    pass_time(10 * (int64_t)SECOND);
    pass(0, IRX_PASS_DONE);
    pass_time(SECOND);
    assert_true(page_has("'tick':1800003610000") && !is_failing());
}

static void a_pass_that_is_requested_during_a_pause_is_written_at_once(void **state)
{
    (void)state;
    declare(SECOND);
    keep_passing(1, IRX_PASS_DONE);
    assert_true(is_declined(COMMAND(PAUSE, "p")));
    pass_time(19 * (int64_t)SECOND);
    pass(0, IRX_PASS_DONE);
    pass_time(SECOND);
    assert_true(page_has("'tick':1800000020000"));
}

static void a_record_that_an_older_release_has_rewritten_is_repaired(void **state)
{
    (void)state;
    declare(SECOND);
    keep_passing(1, IRX_PASS_DONE);
    set_page("{'poll:p':{'outcome':'done','tick':1800000000000,'term':5,'by':0}}");
    keep_passing(6, IRX_PASS_DONE);
    assert_true(page_has("'every':1000"));
}

static void a_removed_poll_is_unscheduled(void **state)
{
    (void)state;
    declare(SECOND);
    keep_passing(1, IRX_PASS_DONE);
    declare(0);
    pass_time(2 * (int64_t)MINUTE);
    assert_string_equal(visit(), "p ");
    assert_true(seen.is_unscheduled && !is_failing() && !irx__ticks_has_polls(f.ticks));
}

/* ---- operators ------------------------------------------------------------------------------- */

static void a_pause_holds_passes_back_and_raises_no_alarm(void **state)
{
    (void)state;
    declare(SECOND);
    keep_passing(70, IRX_PASS_FAILED);
    assert_true(is_failing() && hold() == IRX_POLL_FREE);
    assert_true(is_declined(COMMAND(PAUSE, "p")) && hold() == IRX_POLL_PAUSED);
    pass_time(HOUR);
    assert_true(!is_failing() && f.noted_polls == 0);
    set_page("not a ledger");
    assert_int_equal(hold(), IRX_POLL_PAUSED);
}

static void the_clock_starts_anew_at_the_end_of_a_pause(void **state)
{
    (void)state;
    declare(SECOND);
    assert_true(is_declined(ASK(.job = "poll:p", .mode = IRX_ONCE_PAUSE, .tick = NOW + HOUR)));
    pass_time(HOUR + (59 * SECOND));
    assert_true(hold() == IRX_POLL_FREE && !is_failing());
    pass_time(2 * (int64_t)SECOND);
    assert_true(is_failing());
}

static void only_an_unread_ledger_is_awaited_and_only_for_two_seconds(void **state)
{
    (void)state;
    f.is_unread = true;
    replace_member();
    declare(SECOND);
    pass_time(1999);
    assert_int_equal(hold(), IRX_POLL_UNREAD);
    pass_time(1);
    assert_int_equal(hold(), IRX_POLL_FREE);
    f.is_unread = false;
    follow(TERM + 1);
    f.is_unread = true;
    lead(TERM + 2);
    assert_int_equal(hold(), IRX_POLL_FREE);
}

static void a_job_of_the_same_name_keeps_that_name_until_it_is_left_behind(void **state)
{
    (void)state;
    set_page("{'p':{'rule':'r','dueMs':1800009000000,'outcome':'done','tick':1,'term':5}}");
    declare(SECOND);
    keep_passing(1, IRX_PASS_DONE);
    assert_string_equal(visit(), "p poll:p ");
    assert_true(is_declined(COMMAND(PAUSE, "p")) && hold() == IRX_POLL_FREE);
    lead(TERM + 1);
    keep_passing(6, IRX_PASS_DONE);
    assert_true(is_declined(COMMAND(PAUSE, "p")) && hold() == IRX_POLL_PAUSED);
    assert_true(is_declined(COMMAND(RESET, "p")) && hold() == IRX_POLL_PAUSED);
    assert_string_equal(visit(), "p ");
}

static void an_abort_reaches_only_the_pass_that_is_running(void **state)
{
    (void)state;
    f.is_unread = true;
    replace_member();
    declare(SECOND);
    note(IRX_PASS_BEGAN);
    f.is_unread = false;
    set_page("{'poll:p':{'outcome':'none','by':0,'abort':1799999999999}}");
    assert_false(irx__ticks_pass_is_aborted(f.ticks, "p"));
    assert_true(is_declined(COMMAND(ABORT, "p")) && irx__ticks_pass_is_aborted(f.ticks, "p"));
    note(IRX_PASS_FAILED);
    note(IRX_PASS_BEGAN);
    advance();
    assert_false(irx__ticks_pass_is_aborted(f.ticks, "p"));
}

/* ---- the alarm ------------------------------------------------------------------------------- */

static void a_hang_is_failing_after_a_minute_and_is_noted_soon_after(void **state)
{
    (void)state;
    declare(SECOND);
    keep_passing(100, IRX_PASS_DONE);
    note(IRX_PASS_BEGAN);
    pass_time(59 * (int64_t)SECOND);
    assert_false(is_failing());
    pass_time(6 * (int64_t)SECOND);
    assert_true(is_failing() && f.noted_polls == 0 && page_has("'began':1800000100000"));
    pass_time(2 * (int64_t)SECOND);
    assert_int_equal(f.noted_polls, 1);
    note(IRX_PASS_DONE);
    keep_passing(6, IRX_PASS_DONE);
    assert_true(!is_failing() && f.noted_polls == 0);
}

static void one_failure_of_a_rare_poll_is_enough(void **state)
{
    (void)state;
    declare(HOUR);
    pass(0, IRX_PASS_DONE);
    pass_time(HOUR);
    assert_false(is_failing());
    pass(0, IRX_PASS_FAILED);
    pass_time(MINUTE + SECOND);
    assert_true(is_failing() && !page_has("'blocked'"));
}

static void a_leader_that_begins_no_pass_is_failing(void **state)
{
    (void)state;
    declare(HOUR);
    pass_time(MINUTE + SECOND);
    assert_true(is_failing() && page_has("'blocked':true"));
}

static void the_limit_grows_with_the_progress_timeout(void **state)
{
    (void)state;
    assert_true(irx__ticks_declare_poll(f.ticks, "p", SECOND, HOUR));
    advance();
    note(IRX_PASS_BEGAN);
    pass_time((12 * MINUTE) - 1);
    assert_false(is_failing());
    pass_time(6 * (int64_t)SECOND);
    assert_true(is_failing());
}

static void a_long_pass_with_progress_is_healthy(void **state)
{
    (void)state;
    declare(SECOND);
    note(IRX_PASS_BEGAN);
    for (int i = 0; i < 20; i++) {
        pass_time(50 * (int64_t)SECOND);
        assert_false(is_failing());
        note(IRX_PASS_PROGRESSED);
    }
}

static void progress_before_each_failure_does_not_hide_them(void **state)
{
    (void)state;
    declare(SECOND);
    for (int i = 0; i < 7; i++) {
        pass(10 * (int64_t)SECOND, IRX_PASS_PROGRESSED);
        note(IRX_PASS_FAILED);
    }
    pass_time(SECOND);
    assert_true(is_failing());
    pass(30 * (int64_t)SECOND, IRX_PASS_PROGRESSED);
    pass_time(5 * (int64_t)SECOND);
    assert_false(is_failing());
}

static void a_silent_pass_may_last_twice_as_long_as_usual_also_on_the_next_leader(void **state)
{
    (void)state;
    declare(SECOND);
    pass(90 * (int64_t)SECOND, IRX_PASS_DONE);
    pass_time(5 * (int64_t)SECOND);
    replace_member();
    lead(TERM + 1);
    declare(SECOND);
    note(IRX_PASS_BEGAN);
    pass_time(179 * (int64_t)SECOND);
    assert_false(is_failing());
    pass_time(6 * (int64_t)SECOND);
    assert_true(is_failing());
}

static void a_new_leader_inherits_its_predecessors_failure(void **state)
{
    (void)state;
    f.facts.short_id = 9;
    set_page(FAILED_UNDER(4));
    declare(SECOND);
    pass(11 * (int64_t)SECOND, IRX_PASS_FAILED);
    pass_time(5 * (int64_t)SECOND);
    assert_true(is_failing() && page_has("'owed':1799999950000") && page_has("'on':[7,9]"));
}

static void an_older_failure_is_not_inherited(void **state)
{
    (void)state;
    set_page(FAILED_UNDER(3));
    declare(SECOND);
    note(IRX_PASS_BEGAN);
    pass_time(50 * (int64_t)SECOND);
    assert_true(!is_failing() && !page_has("'owed':1799999950000"));
}

static void a_failure_is_inherited_across_a_jump_of_the_term(void **state)
{
    (void)state;
    f.facts.leader_term = TERM;
    declare(SECOND);
    keep_passing(70, IRX_PASS_FAILED);
    f.facts.leader_term = f.facts.token.term = TERM + 40000;
    advance();
    keep_passing(6, IRX_PASS_FAILED);
    assert_true(is_failing() && page_has("'by':40005,'at'"));
}

static void fail_after_a_success_elsewhere(int64_t absent_ms)
{
    f.facts.leader_term = f.facts.token.term += 2;
    f.facts.now_ms += absent_ms;
    f.facts.wall_ms += absent_ms;
    set_page("{'poll:p':{'outcome':'done','tick':1800000000000,'by':0}}");
    advance();
    keep_passing(40, IRX_PASS_FAILED);
}

static void a_brief_success_elsewhere_does_not_hide_a_member_s_failures(void **state)
{
    (void)state;
    declare(SECOND);
    keep_passing(40, IRX_PASS_FAILED);
    fail_after_a_success_elsewhere(MINUTE);
    assert_false(is_failing());
    fail_after_a_success_elsewhere(4 * (int64_t)SECOND);
    assert_true(is_failing());
}

static void hang_under(uint64_t term, int64_t ms)
{
    f.facts.leader_term = f.facts.token.term = term;
    advance();
    note(IRX_PASS_BEGAN);
    pass_time(ms);
}

static void hangs_of_short_leaderships_add_up(void **state)
{
    (void)state;
    declare(SECOND);
    hang_under(TERM, 40 * (int64_t)SECOND);
    assert_false(is_failing());
    hang_under(TERM + 1, 26 * (int64_t)SECOND);
    assert_true(is_failing());
}

static void a_downtime_after_an_unfinished_pass_is_no_debt(void **state)
{
    (void)state;
    set_page("{'poll:p':{'outcome':'done','tick':1799990000000,'by':0,"
             "'poll':{'by':4,'at':1799999000000,'every':1000,'owed':1799999000000}}}");
    declare(SECOND);
    hang_under(TERM, 50 * (int64_t)SECOND);
    assert_false(is_failing());
}

static void a_draining_leader_records_a_failure_at_once(void **state)
{
    (void)state;
    declare(SECOND);
    keep_passing(1, IRX_PASS_DONE);
    pass(0, IRX_PASS_FAILED);
    assert_false(page_has("'owed'"));
    f.facts.leads = false;
    advance();
    assert_true(page_has("'owed':1800000001000"));
}

static void without_a_ledger_the_note_is_the_alarm(void **state)
{
    (void)state;
    f.facts.lacks_ledger = f.is_unread = true;
    replace_member();
    declare(SECOND);
    assert_int_equal(hold(), IRX_POLL_FREE);
    keep_passing(67, IRX_PASS_FAILED);
    assert_true(f.noted_polls == 1 && f.writes == 0);
    follow(TERM + 1);
    assert_int_equal(f.noted_polls, 0);
}

int run_poll_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_healthy_poll_is_written_once_a_minute),
        CASE(changes_are_written_five_seconds_apart),
        CASE(a_rare_pass_is_written_at_once_and_so_is_a_requested_one),
        CASE(a_pass_that_is_requested_during_a_pause_is_written_at_once),
        CASE(a_record_that_an_older_release_has_rewritten_is_repaired),
        CASE(a_removed_poll_is_unscheduled),
        CASE(a_pause_holds_passes_back_and_raises_no_alarm),
        CASE(the_clock_starts_anew_at_the_end_of_a_pause),
        CASE(only_an_unread_ledger_is_awaited_and_only_for_two_seconds),
        CASE(a_job_of_the_same_name_keeps_that_name_until_it_is_left_behind),
        CASE(an_abort_reaches_only_the_pass_that_is_running),
        CASE(a_hang_is_failing_after_a_minute_and_is_noted_soon_after),
        CASE(one_failure_of_a_rare_poll_is_enough),
        CASE(a_leader_that_begins_no_pass_is_failing),
        CASE(the_limit_grows_with_the_progress_timeout),
        CASE(a_long_pass_with_progress_is_healthy),
        CASE(progress_before_each_failure_does_not_hide_them),
        CASE(a_silent_pass_may_last_twice_as_long_as_usual_also_on_the_next_leader),
        CASE(a_new_leader_inherits_its_predecessors_failure),
        CASE(an_older_failure_is_not_inherited),
        CASE(a_failure_is_inherited_across_a_jump_of_the_term),
        CASE(a_brief_success_elsewhere_does_not_hide_a_member_s_failures),
        CASE(hangs_of_short_leaderships_add_up),
        CASE(a_downtime_after_an_unfinished_pass_is_no_debt),
        CASE(a_draining_leader_records_a_failure_at_once),
        CASE(without_a_ledger_the_note_is_the_alarm),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
