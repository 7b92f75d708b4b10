/* What monitoring reads of a process, while its elections come, lead and go. What the samples say is
 * tested where they are exported, in Node and Python. */
#include "cmocka_all.h"
#include "handles.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

/* The sample of this metric and election, with its label if that is not null; -1: there is none. */
static double sample_of(const char *metric, const char *election, const char *label)
{
    irx_sample *samples;
    size_t count;
    double value = -1;
    assert_int_equal(irx_samples_take(&samples, &count), 0);
    for (size_t i = 0; i < count; i++) {
        const irx_sample *sample = &samples[i];
        bool same = strcmp(sample->metric->name, metric) == 0 &&
                    strcmp(sample->election, election) == 0 &&
                    (!label || strcmp(sample->label_value, label) == 0);
        value = same ? sample->value : value;
    }
    irx_samples_free(samples);
    return value;
}

/* A scraper asks from a thread of its own, and a hung application must not lead on by that. */
static void a_reading_is_no_sign_of_life(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:samples", "silent", "heartbeat_ms", "100", "timeout_ms",
                                    "60000", "stall_limit_ms", "300", NULL);
    assert_true(sample_of("interrex_is_leader", "silent", NULL) < 0);
    irx_election_start(e);
    await_leading(e);
    int64_t until_ms = now_ms() + PATIENCE_MS;
    while (sample_of("interrex_defeated_total", "silent", "host-stalled") < 1) {
        assert_true(now_ms() < until_ms);
        sleep_ms(1);
    }
    assert_true(sample_of("interrex_is_leader", "silent", NULL) == 0);
    irx_election_close(e);
    assert_true(sample_of("interrex_is_leader", "silent", NULL) < 0);
}

static void failed_work_is_counted_and_keeps_the_leadership(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:samples", "failing", "timeout_ms", "60000", NULL);
    irx_election_start(e);
    irx_event_free(await_event(e, IRX_ELECTED)); /* it leads a moment before that is counted */
    assert_true(sample_of("interrex_work_failures_total", "failing", NULL) == 0);
    irx_election_work_failed(e);
    irx_election_work_failed(e);
    irx_election_work_failed(NULL);
    assert_true(sample_of("interrex_work_failures_total", "failing", NULL) == 2);
    assert_true(sample_of("interrex_elected_total", "failing", NULL) == 1);
    assert_true(irx_election_is_leader(e));
    irx_election_close(e);
}

static size_t count_problems(int (*take)(irx_sample **, size_t *))
{
    irx_sample *samples;
    size_t count, problems = 0;
    assert_int_equal(take(&samples, &count), 0);
    for (size_t i = 0; i < count; i++) {
        problems += strcmp(samples[i].metric->name, "interrex_problem") == 0;
    }
    irx_samples_free(samples);
    return problems;
}

static void an_exporter_that_knows_one_label_gets_no_series_twice(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:samples", "problems", "timeout_ms", "60000", NULL);
    irx_election_start(e);
    await_leading(e);
    assert_int_equal(irx_election_work_failing(e, "first", true), 0);
    assert_int_equal(irx_election_work_failing(e, "second", true), 0);
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    while (count_problems(irx_samples_take_all) != 2) {
        assert_true(now_ms() < until_ms);
        sleep_ms(1);
    }
    assert_int_equal(count_problems(irx_samples_take), 1);
    irx_election_close(e);
}

static void *come_and_go(void *argument)
{
    atomic_bool *over = argument;
    for (int i = 0; i < 40; i++) {
        irx_election *e = open_election("memory:samples", "brief", NULL);
        irx_election_start(e);
        if (i % 4 == 0) {
            await_leading(e);
        }
        irx_election_close(e);
    }
    atomic_store(over, true);
    return NULL;
}

static void handles_come_and_go_meanwhile(void **state)
{
    (void)state;
    atomic_bool over = false;
    pthread_t thread;
    irx_election *e = open_election("memory:samples", "lasting", "timeout_ms", "60000", NULL);
    irx_election_start(e);
    await_leading(e);
    assert_int_equal(pthread_create(&thread, NULL, come_and_go, &over), 0);
    do {
        double brief = sample_of("interrex_is_leader", "brief", NULL);
        assert_true(brief == -1 || brief == 0 || brief == 1);
        assert_true(sample_of("interrex_is_leader", "lasting", NULL) == 1);
    } while (!atomic_load(&over));
    pthread_join(thread, NULL);
    irx_election_close(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_reading_is_no_sign_of_life),
        cmocka_unit_test(failed_work_is_counted_and_keeps_the_leadership),
        cmocka_unit_test(an_exporter_that_knows_one_label_gets_no_series_twice),
        cmocka_unit_test(handles_come_and_go_meanwhile),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
