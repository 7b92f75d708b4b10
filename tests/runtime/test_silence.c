/* An application that falls silent under a live background thread gives its leadership up, and any
 * sign of life is heard at once. */
#include "cmocka_all.h"
#include "handles.h"
#include "os/clock.h"
#include "runtime/election.h"

#include <stdlib.h>
#include <string.h>

static void a_silent_host_is_deposed_and_comes_back(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:silence", "x", "heartbeat_ms", "100", "timeout_ms",
                                    "60000", "stall_limit_ms", "300", NULL);
    irx_election_start(e);
    await_leading(e);
    int64_t longest_ms = 0, last_ms = now_ms();
    for (int i = 0; i < 50; i++) { /* a sign of life now and then is enough */
        sleep_ms(20);
        irx_election_pulse(e);
        longest_ms = now_ms() - last_ms > longest_ms ? now_ms() - last_ms : longest_ms;
        last_ms = now_ms();
    }
    irx_metrics metrics;
    irx_election_metrics(e, &metrics);
    assert_true(metrics.defeated == 0 || longest_ms >= 300);
    sleep_ms(1500);
    irx_event *event = await_event(e, IRX_DEFEATED);
    assert_int_equal(event->reason, IRX_REASON_HOST_STALLED);
    irx_event_free(event);
    await_leading(
        e); /* asking is a sign of life, and heard at once: the next poll is a minute away */
    irx_election_close(e);
}

/* An application whose own loop is to be watched: whoever else asks says nothing of that. */
static void with_pulses_of_its_own_no_other_call_is_a_sign_of_life(void **state)
{
    (void)state;
    irx_election *e =
        open_election("memory:silence", "x", "heartbeat_ms", "100", "timeout_ms", "60000",
                      "stall_limit_ms", "300", "pulse_on_call", "false", NULL);
    sleep_ms(400);
    irx_election_start(e); /* which begins the reckoning */
    await_leading(e);
    irx_status status;
    int64_t until_ms = now_ms() + PATIENCE_MS;
    irx_metrics metrics;
    do {
        irx_election_is_leader(e);
        irx_election_check(e, 0, NULL);
        irx_election_status(e, &status);
        irx_election_metrics(e, &metrics);
        sleep_ms(1);
        assert_true(now_ms() < until_ms);
    } while (metrics.defeated == 0);
    irx_event *event = await_event(e, IRX_DEFEATED);
    assert_int_equal(event->reason, IRX_REASON_HOST_STALLED);
    irx_event_free(event);
    for (int i = 0; i < 200; i++) {
        assert_false(irx_election_is_leader(e));
        sleep_ms(2);
    }
    until_ms = now_ms() + PATIENCE_MS;
    while (!irx_election_is_leader(e)) {
        irx_election_pulse(e);
        sleep_ms(1);
        assert_true(now_ms() < until_ms);
    }
    irx_election_close(e);
}

static bool history_tells(irx_election *e, const char *what)
{
    char *text = irx__recorder_text(&e->recorder); /* not by a call, which may be a sign of life */
    assert_non_null(text);
    bool told = strstr(text, what);
    free(text);
    return told;
}

static void await_history(irx_election *e, const char *what)
{
    for (int64_t until_ms = now_ms() + PATIENCE_MS; !history_tells(e, what); sleep_ms(1)) {
        assert_true(now_ms() < until_ms);
    }
}

/* The sign of life comes after the engine has looked for one, and before anybody can see that it
 * missed it: who gives it does not know that there is somebody to wake. */
static void a_sign_of_life_is_heard_while_the_host_is_found_silent(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:silence", "pulse", "heartbeat_ms", "60000",
                                    "timeout_ms", "600000", "stall_limit_ms", "3600000",
                                    "candidate", "false", NULL); /* which has nothing to do */
    irx_election_start(e);
    expect_event(e, IRX_STARTED);
    pthread_mutex_lock(&e->snapshot.lock); /* so that it can't be published */
    atomic_store(&e->pulse_ns, irx__clock_boot_ns() - INT64_C(7200) * 1000000000);
    atomic_store(&e->wake_asked, true);
    irx__loop_poke(e->loop, e);
    await_history(e, "the application is stalled");
    assert_false(atomic_load(&e->snapshot.stalled));
    irx__pulse(e, irx__clock_boot_ns());
    pthread_mutex_unlock(&e->snapshot.lock);
    await_history(e, "the application is responsive again");
    irx_election_close(e);
}

/* Without a limit to its silence nothing is noted of an application: to ask costs it no write. */
static void without_a_limit_no_sign_of_life_is_kept(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:silence", "x", NULL);
    irx_election_start(e);
    int64_t before_ns = atomic_load(&e->pulse_ns);
    sleep_ms(5);
    irx_election_is_leader(e);
    irx_election_pulse(e);
    assert_int_equal(atomic_load(&e->pulse_ns), before_ns);
    irx_election_close(e);
}

/* A backlog of ticks compares the pulse with a run's start in whole milliseconds. */
static void a_sign_of_life_in_a_new_millisecond_is_kept(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:silence", "x", "stall_limit_ms", "300", NULL);
    atomic_store(&e->pulse_ns, 10900000);
    irx__pulse(e, 11100000);
    assert_int_equal(atomic_load(&e->pulse_ns), 11100000);
    irx__pulse(e, 11900000);
    assert_int_equal(atomic_load(&e->pulse_ns), 11100000);
    irx_election_close(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_silent_host_is_deposed_and_comes_back),
        cmocka_unit_test(with_pulses_of_its_own_no_other_call_is_a_sign_of_life),
        cmocka_unit_test(a_sign_of_life_is_heard_while_the_host_is_found_silent),
        cmocka_unit_test(without_a_limit_no_sign_of_life_is_kept),
        cmocka_unit_test(a_sign_of_life_in_a_new_millisecond_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
