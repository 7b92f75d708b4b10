/* The job ledger through the public calls: closes, forks, threads and what is told of it. */
#include "cmocka_all.h"
#include "handles.h"

#include <math.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { JOBS = 500 }; /* three pages */

static char directory[64], url[80];

static irx_election *join(const char *label)
{
    irx_election *e = open_election(url, "billing", "label", label, NULL);
    assert_int_equal(irx_election_start(e), 0);
    return e;
}

static uint64_t ask(irx_election *e, irx_once once)
{
    uint64_t ticket;
    assert_int_equal(irx_election_once_begin(e, &once, &ticket, NULL), 0);
    return ticket;
}

/* Takes the next answer, which has to be to this ticket; returns its attempt. */
static uint32_t answer(irx_election *e, uint64_t ticket)
{
    irx_event *event = await_event(e, IRX_SETTLED);
    const uint32_t attempt = event->attempt;
    assert_int_equal(event->ticket, ticket);
    assert_int_equal(event->error.code, 0);
    irx_event_free(event);
    return attempt;
}

static void expect_jobs(irx_election *e, const char *part)
{
    char *json;
    answer(e, ask(e, (irx_once){.mode = IRX_ONCE_READ}));
    assert_int_equal(irx_election_jobs(e, &json), 0);
    if (!strstr(json, part)) {
        fail_msg("%s is not in %s", part, json);
    }
    irx_text_free(json);
}

static void a_close_records_what_has_ended_and_what_has_not(void **state)
{
    (void)state;
    irx_election *e = join("one");
    const uint64_t ended = ask(e, (irx_once){.job = "ended", .tick = 1});
    assert_int_equal(answer(e, ended), 1);
    assert_int_equal(answer(e, ask(e, (irx_once){.job = "open", .tick = 1})), 1);
    assert_int_equal(irx_election_once_end(e, ended, IRX_JOB_RUNNING), IRX_ECONFIG);
    assert_int_equal(irx_election_once_end(e, ended, IRX_JOB_DONE), 0);
    assert_int_equal(irx_election_once_end(e, ended, IRX_JOB_DONE), IRX_ESTATE);
    irx_election_close(e);
    e = open_election(url, "billing", "candidate", "false", NULL);
    assert_int_equal(irx_election_start(e), 0);
    expect_jobs(e, "{\"job\":\"ended\",\"kind\":\"job\",\"tick\":1,\"outcome\":\"done\","
                   "\"attempt\":1,\"runner\":\"one\"");
    expect_jobs(e, "{\"job\":\"open\",\"kind\":\"job\",\"tick\":1,\"outcome\":\"interrupted\"");
    ask(e, (irx_once){.job = "waits", .tick = 1}); /* and is freed with the handle */
    irx_election_close(e);
}

static void a_run_that_ends_as_it_is_abandoned_loses_its_lock(void **state)
{
    (void)state;
    irx_election *e = open_election(url, "billing", "drain_limit_ms", "50", NULL);
    assert_int_equal(irx_election_start(e), 0);
    const irx_once_request request = {.size = sizeof request,
                                      .overlap = IRX_OVERLAP_WAIT,
                                      .once = {.job = "report", .tick = 1, .retry = true},
                                      .time_limit_ms = 2000};
    uint64_t run;
    assert_int_equal(irx_election_once_request(e, &request, &run, NULL), 0);
    assert_int_equal(answer(e, run), 1);
    const irx_lock_request own = {.size = sizeof own, .key = "report", .run = (int64_t)run};
    irx_lock lock;
    assert_int_equal(irx_election_lock_request(e, &own, &lock, NULL), 0);
    assert_int_equal(await_settled(e, lock.taken, NULL), 0);
    assert_true(irx_election_lock_remaining_ms(e, lock) > 0);
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    while (irx_election_once_aborted(e, run, NULL) != IRX_ABORT_ABANDONED) {
        assert_true(now_ms() < until_ms);
        sched_yield();
    }
    (void)irx_election_once_end(e, run, IRX_JOB_FAILED);
    assert_int_equal(await_settled(e, lock.ended, NULL), IRX_ENOTLEADER);
    assert_int_equal(irx_election_lock_remaining_ms(e, lock), 0);
    irx_election_close(e);
}

static void bad_requests_are_refused(void **state)
{
    (void)state;
    irx_election *e = open_election(url, "billing", NULL);
    irx_error error;
    uint64_t ticket;
    const irx_once good = {.job = "job", .tick = 1};
    assert_int_equal(irx_election_once_begin(e, &good, &ticket, &error), IRX_ESTOPPED);
    assert_int_equal(irx_election_once_begin(e, &good, NULL, &error), IRX_ECONFIG);
    assert_int_equal(irx_election_once_begin(e, NULL, &ticket, &error), IRX_ECONFIG);
    assert_int_equal(irx_election_once_begin(e, &(irx_once){.job = "\xff"}, &ticket, &error),
                     IRX_ECONFIG);
    assert_int_equal(
        irx_election_once_begin(e, &(irx_once){.job = "job", .tick = -5}, &ticket, &error),
        IRX_ECONFIG);
    assert_string_equal(error.text, "the tick is -5: it must be from 0 to 2^53 - 1");
    assert_int_equal(irx_election_once_end(e, 1, IRX_JOB_DONE), IRX_ESTATE);
    irx_election_close(e);
}

static double sample(const char *metric, const char *job)
{
    irx_sample *samples;
    size_t count;
    double value = NAN;
    assert_int_equal(irx_samples_take(&samples, &count), 0);
    for (const irx_sample *at = samples; at < samples + count; at++) {
        if (strcmp(at->metric->name, metric) == 0 && (!job || strcmp(at->label_value, job) == 0)) {
            assert_true(isnan(value));
            value = at->value;
        }
    }
    irx_samples_free(samples);
    return value;
}

static void metrics_tell_of_each_job_once(void **state)
{
    (void)state;
    irx_election *one = join("one");
    const uint64_t ticket = ask(one, (irx_once){.job = "job", .tick = 1000, .next = 2000});
    answer(one, ticket);
    irx_election *two = join("two");
    expect_jobs(two, "running");
    assert_true(sample("interrex_job_last_outcome", "job") == IRX_JOB_RUNNING);
    assert_true(isnan(sample("interrex_job_last_duration_seconds", "job")));
    irx_election_once_end(one, ticket, IRX_JOB_FAILED);
    answer(one, ask(one, (irx_once){.job = "job", .tick = 1000}));
    assert_true(sample("interrex_job_last_outcome", "job") == IRX_JOB_FAILED);
    assert_true(sample("interrex_job_last_duration_seconds", "job") >= 0);
    assert_true(sample("interrex_job_last_tick", "job") == 1000);
    assert_true(sample("interrex_job_last_runner", "job") == 1);
    assert_true(sample("interrex_job_overdue_seconds", "job") > 1e9);
    assert_true(isnan(sample("interrex_job_paused", "job")));
    answer(two, ask(two, (irx_once){.job = "job", .mode = IRX_ONCE_PAUSE}));
    answer(one, ask(one, (irx_once){.job = "job", .mode = IRX_ONCE_PAUSE}));
    assert_true(sample("interrex_job_paused", "job") == 1);
    assert_true(sample("interrex_job_overdue_seconds", "job") == 0);
    answer(one, ask(one, (irx_once){.job = "job", .mode = IRX_ONCE_RESUME}));
    assert_true(sample("interrex_job_paused", "job") == 0);
    assert_true(sample("interrex_job_overdue_seconds", "job") < 1e6); /* from the pause's end */
    assert_true(sample("interrex_job_ticks_missed_total", NULL) == 0);
    answer(one, ask(one, (irx_once){.job = "job", .tick = 5000}));
    assert_true(sample("interrex_job_ticks_missed_total", NULL) == 1);
    assert_true(sample("interrex_members", NULL) <= 2); /* and no page is told as an election */
    irx_election_close(two);
    irx_election_close(one);
}

static void *ask_for_all(void *argument)
{
    for (int i = 0; i < JOBS; i++) {
        char job[32], *json;
        uint64_t ticket;
        snprintf(job, sizeof job, "job %d", i);
        if (irx_election_once_begin(argument, &(irx_once){.job = job, .tick = 1}, &ticket, NULL) ||
            (i % 100 == 0 && irx_election_state(argument, &json) != 0)) {
            abort();
        }
        irx_text_free(i % 100 == 0 ? json : NULL);
    }
    return NULL;
}

static void threads_that_ask_for_the_same_ticks_get_each_once(void **state)
{
    (void)state;
    irx_election *e = join("one");
    pthread_t threads[2];
    int runs = 0;
    for (int i = 0; i < 2; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, ask_for_all, e), 0);
    }
    for (int i = 0; i < 2 * JOBS; i++) {
        irx_event *event = await_event(e, IRX_SETTLED);
        runs += event->attempt > 0 && irx_election_once_end(e, event->ticket, IRX_JOB_DONE) == 0;
        irx_event_free(event);
    }
    for (int i = 0; i < 2; i++) {
        pthread_join(threads[i], NULL);
    }
    assert_int_equal(runs, JOBS);
    irx_election_close(e);
}

static void a_forked_child_runs_and_ends_nothing(void **state)
{
    (void)state;
    irx_election *e = join("one");
    uint64_t ticket = ask(e, (irx_once){.job = "job", .tick = 1});
    answer(e, ticket);
    const pid_t child = fork();
    if (child == 0) {
        const bool is_refused = irx_election_once_end(e, ticket, IRX_JOB_FAILED) == IRX_EFORKED &&
                                irx_election_once_begin(e, &(irx_once){.job = "job", .tick = 2},
                                                        &ticket, NULL) == IRX_EFORKED;
        irx_election_close(e);
        _exit(!is_refused);
    }
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_int_equal(irx_election_once_end(e, ticket, IRX_JOB_DONE), 0);
    assert_int_equal(answer(e, ask(e, (irx_once){.job = "job", .tick = 2})), 1);
    irx_election_close(e);
}

static int set_up(void **state)
{
    (void)state;
    make_directory(directory, url);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    remove_directory(directory);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(a_close_records_what_has_ended_and_what_has_not),
        TEST(a_run_that_ends_as_it_is_abandoned_loses_its_lock),
        TEST(bad_requests_are_refused),
        TEST(metrics_tell_of_each_job_once),
        TEST(threads_that_ask_for_the_same_ticks_get_each_once),
        TEST(a_forked_child_runs_and_ends_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
