/* The last success, the last failure and the recent runs of a job. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

#include <stdlib.h>

static const irx__tick_record *stored(const char *job)
{
    replace_member();
    advance();
    return &irx__job_get(f.ticks, job)->record;
}

/* Returns the last success that the run was given. */
static int64_t run(int64_t tick, irx_job_outcome outcome)
{
    const request *r = ASK(.tick = tick);
    assert_true(has_started(r, 1));
    const int64_t success = irx__ticks_last_success(f.ticks, r->ticket);
    end_request(r, outcome);
    return success;
}

static void fail_with(const request *r, const char *message)
{
    irx__ticks_explain(f.ticks, r->ticket, "Error", message);
    end_request(r, IRX_JOB_FAILED);
}

static void the_last_success_outlasts_failures_and_its_runner(void **state)
{
    (void)state;
    assert_true(run(0, IRX_JOB_DONE) == IRX__NO_TICK);
    for (int64_t tick = 1; tick < 30; tick++) {
        assert_int_equal(run(tick, tick % 2 ? IRX_JOB_FAILED : IRX_JOB_INTERRUPTED), 0);
        replace_member();
    }
    assert_int_equal(run(30, IRX_JOB_DONE), 0);
    assert_int_equal(run(31, IRX_JOB_DONE), 30);
    assert_int_equal(f.writes, 2 * 32);
    irx__past_run runs[IRX__RUNS_KEPT];
    assert_int_equal(irx__recent_runs(stored("a"), runs), 20);
    assert_true(runs[19].tick == 12 && runs[19].outcome == IRX_JOB_INTERRUPTED);
    assert_int_equal(stored("a")->failure->tick, 29);
}

static void a_success_of_a_clock_that_was_ahead_is_disregarded(void **state)
{
    (void)state;
    run(NOW - 1000, IRX_JOB_DONE);
    run(NOW + 86400000, IRX_JOB_DONE);
    replace_member();
    assert_int_equal(run(NOW, IRX_JOB_DONE), NOW - 1000);
    assert_int_equal(stored("a")->past[0].tick, NOW + 86400000);
}

static void overlapping_runs_each_keep_their_outcome(void **state)
{
    (void)state;
    const request *runs[5];
    for (int i = 0; i < 5; i++) {
        runs[i] = ASK(.tick = i);
    }
    end_request(runs[3], IRX_JOB_DONE);
    fail_with(runs[2], "late");
    end_request(runs[1], IRX_JOB_DONE);
    replace_member();
    lead(TERM + 1);
    assert_int_equal(run(5, IRX_JOB_DONE), 3);
    assert_true(page_has("'runs':'i@1d0f0d0i'") && page_has("'text':'late'"));
}

static void runs_that_have_left_the_history_are_summed_up(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'done','tick':1,'ms':7}}");
    const request *runs[30];
    for (int i = 2; i < 30; i++) {
        runs[i] = ASK(.tick = i);
    }
    assert_true(page_has("'okMs':7,'undone':2"));
    pass_time(9);
    fail_with(runs[5], "late");
    end_request(runs[3], IRX_JOB_DONE);
    fail_with(runs[6], "late");
    replace_member();
    run(30, IRX_JOB_FAILED);
    assert_true(page_has("'ok':3,") && page_has("'okMs':9,'undone':5,'failed':6"));
    run(31, IRX_JOB_DONE);
    assert_false(page_has("'undone'"));
}

static void a_crash_counts_once_until_a_run_is_done(void **state)
{
    (void)state;
    for (int64_t crashes = 0; crashes < 3; crashes++) {
        ASK(.tick = 2 * crashes);
        ASK(.tick = 2 * crashes + 1);
        assert_int_equal(stored("a")->interruptions, crashes);
        replace_member();
    }
    run(6, IRX_JOB_DONE);
    ASK(.tick = 7);
    assert_int_equal(stored("a")->interruptions, 0);
}

static void a_refused_write_neither_loses_nor_repeats_a_run(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'done','tick':1,'ms':7}}");
    const request *r = ASK(.tick = 2);
    f.delays_writes = true;
    fail_with(r, "quota");
    f.delays_writes = false;
    answer_write(IRX__WRITE_REFUSED);
    pass_time(100);
    assert_true(page_has("'ok':1,'runs':'d7@1'") && page_has("'text':'quota'"));
}

static void a_message_is_masked_and_printable(void **state)
{
    (void)state;
    fail_with(ASK(.tick = 1), "redis://u:hunter2@db\n\x1b[0m \xff");
    assert_string_equal(stored("a")->failure->message, "redis://***@db ?[0m ?");
}

static void malformed_runs_are_left_out(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'done','tick':9,'runs':'d1@1f@-99999999999999999999d','error':3},"
             "'b':{'outcome':'done','tick':9,'runs':'d@5dx'}}");
    assert_int_equal(stored("a")->past_count, 1);
    assert_int_equal(stored("b")->past_count, 1);
}

static void a_full_page_gives_up_runs_before_failures(void **state)
{
    (void)state;
    for (int64_t tick = 1; tick <= 20; tick++) {
        run(tick * tick, IRX_JOB_DONE);
    }
    fail_with(ASK(.tick = 441), "quota");
    static const char *const lost[] = {"@31",       "\"runs\"",   "\"error\"",
                                       "\"steps\"", "\"runner\"", "\"ok\""};
    size_t length = strlen(f.pages[0].text);
    for (size_t i = 0; i < sizeof lost / sizeof *lost; i++) {
        f.ticks->page_bytes = length - 1;
        char *text = irx__page_print(f.ticks, &f.ticks->pages[0], &length);
        for (size_t j = 0; j < sizeof lost / sizeof *lost; j++) {
            assert_true((!strstr(text, lost[j])) == (j <= i));
        }
        free(text);
    }
}

static int64_t success_after_rerun(int64_t tick, irx_job_outcome outcome)
{
    end_request(ASK(.mode = IRX_ONCE_MANUAL, .tick = tick), outcome);
    replace_member();
    advance();
    return irx__last_success(&irx__job_get(f.ticks, "a")->record);
}

static void a_successful_rerun_is_the_success_of_its_tick(void **state)
{
    (void)state;
    run(1, IRX_JOB_DONE);
    run(2, IRX_JOB_FAILED);
    run(3, IRX_JOB_INTERRUPTED);
    run(4, IRX_JOB_FAILED);
    assert_int_equal(success_after_rerun(5, IRX_JOB_DONE), 1);
    assert_int_equal(success_after_rerun(4, IRX_JOB_FAILED), 1);
    assert_int_equal(success_after_rerun(3, IRX_JOB_DONE), 3);
    assert_int_equal(success_after_rerun(2, IRX_JOB_DONE), 3);
    assert_int_equal(success_after_rerun(4, IRX_JOB_DONE), 4);
}

static void a_rerun_does_not_pass_for_the_last_attempt(void **state)
{
    (void)state;
    set_page("{'a':{'outcome':'failed','tick':1,'at':5,'attempt':3,'runner':'former'}}");
    success_after_rerun(1, IRX_JOB_DONE);
    const irx__tick_record *record = stored("a");
    assert_true(record->attempts.is_made_up && record->at_ms == record->manual.at_ms);
    assert_string_equal(record->runner, record->manual.runner);
    run(2, IRX_JOB_DONE);
    assert_false(page_has("madeUp"));
}

static void old_failures_give_way_to_current_ones_and_to_runs(void **state)
{
    (void)state;
    static const char *const jobs[] = {"oldest", "c", "d", "e", "f", "newest"};
    for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++) {
        fail_with(ASK(.job = jobs[i], .tick = 1), jobs[i]);
        end_request(ASK(.job = jobs[i], .tick = 2), IRX_JOB_DONE);
        pass_time(1);
    }
    for (int64_t tick = 1; tick <= 20; tick++) {
        run(tick * tick, IRX_JOB_DONE);
    }
    fail_with(ASK(.tick = 441), "a message that is much longer than forty bytes, to its end");
    static const char *const lost[] = {":\"oldest\"", ":\"newest\"", "@31", "\"runs\"", "its end"};
    size_t length = strlen(f.pages[0].text);
    for (size_t i = 0; i < sizeof lost / sizeof *lost; i++) {
        f.ticks->page_bytes = length - 1;
        char *text = irx__page_print(f.ticks, &f.ticks->pages[0], &length);
        for (size_t j = 0; j < sizeof lost / sizeof *lost; j++) {
            assert_true((!strstr(text, lost[j])) == (j <= i));
        }
        free(text);
    }
}

int run_history_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(the_last_success_outlasts_failures_and_its_runner),
        CASE(a_success_of_a_clock_that_was_ahead_is_disregarded),
        CASE(a_successful_rerun_is_the_success_of_its_tick),
        CASE(a_rerun_does_not_pass_for_the_last_attempt),
        CASE(old_failures_give_way_to_current_ones_and_to_runs),
        CASE(overlapping_runs_each_keep_their_outcome),
        CASE(runs_that_have_left_the_history_are_summed_up),
        CASE(a_crash_counts_once_until_a_run_is_done),
        CASE(a_refused_write_neither_loses_nor_repeats_a_run),
        CASE(a_message_is_masked_and_printable),
        CASE(malformed_runs_are_left_out),
        CASE(a_full_page_gives_up_runs_before_failures),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
