/* Starts on a medium that does not answer, and connections that nobody needs any more. */
#include "cmocka_all.h"
#include "handles.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static void an_unreachable_medium_is_told_and_tried_again(void **state)
{
    (void)state;
    irx_election *e = open_election("redis://127.0.0.1:1", "x", NULL);
    assert_int_equal(irx_election_start(e), 0);
    irx_event *event = await_event(e, IRX_ERROR);
    assert_int_equal(event->error.code, IRX_EUNREACHABLE);
    assert_non_null(
        strstr(event->error.text, "127.0.0.1")); /* the story, not the code's sentence */
    irx_event_free(event);
    irx_metrics metrics;
    int64_t until_ms = now_ms() + PATIENCE_MS;
    do {
        sleep_ms(5);
        irx_election_metrics(e, &metrics);
    } while (metrics.reconnects < 4 && now_ms() < until_ms);
    assert_true(metrics.reconnects >= 4);
    assert_true(no_event_waits(e, IRX_ERROR)); /* once per kind of trouble */
    irx_election_stop(e);
    expect_event(e, IRX_STOPPED);
    irx_election_close(e);
}

static void a_start_that_takes_too_long_is_ended(void **state)
{
    (void)state;
    irx_election *e = open_election("redis://127.0.0.1:1", "x", "start_timeout_ms", "60", NULL);
    for (int i = 0; i < 2; i++) { /* and may be tried again */
        irx_election_start(e);
        irx_event *event = await_event(e, IRX_ERROR);
        while (event->error.code != IRX_ETIMEOUT) {
            irx_event_free(event);
            event = await_event(e, IRX_ERROR);
        }
        assert_non_null(strstr(event->error.text,
                               "could not join the election within the start timeout of 60 ms"));
        irx_event_free(event);
        expect_event(e, IRX_STOPPED);
    }
    irx_election_close(e);
    e = open_election("memory:life", "x", "start_timeout_ms", "5000", NULL);
    irx_election_start(e);
    await_leading(e);
    assert_true(no_event_waits(e, IRX_ERROR));
    irx_election_close(e);
}

/* A server that takes the connection and says nothing: no trouble to tell, and still the start ends
 * in time. */
static void a_silent_medium_does_not_hold_a_start(void **state)
{
    (void)state;
    int listening = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in address = {.sin_family = AF_INET};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t length = sizeof address;
    assert_int_equal(bind(listening, (struct sockaddr *)&address, length), 0);
    assert_int_equal(listen(listening, 8), 0);
    assert_int_equal(getsockname(listening, (struct sockaddr *)&address, &length), 0);
    char url[64];
    snprintf(url, sizeof url, "redis://127.0.0.1:%d", ntohs(address.sin_port));
    irx_election *e = open_election(url, "x", "start_timeout_ms", "100", NULL);
    irx_election_start(e);
    irx_event *event =
        await_event(e, IRX_ERROR); /* the first: an attempt to connect takes longer */
    assert_int_equal(event->error.code, IRX_ETIMEOUT);
    irx_event_free(event);
    expect_event(e, IRX_STOPPED);
    irx_election_close(e);
    close(listening);
}

/* Who has stopped keeps no connection; who is left keeps theirs. */
static void a_stopped_election_needs_no_connection(void **state)
{
    (void)state;
    irx_election *a = open_election("memory:life", "a", NULL);
    irx_election *b = open_election("memory:life", "b", NULL);
    irx_election_start(a);
    irx_election_start(b);
    await_leading(a);
    await_leading(b);
    irx_election_stop(a);
    expect_event(a, IRX_STOPPED);
    sleep_ms(20);
    irx_status status;
    irx_election_status(b, &status);
    assert_true(status.connected && irx_election_is_leader(b));
    irx_election_stop(b);
    int64_t until_ms = now_ms() + PATIENCE_MS;
    do {
        sleep_ms(1);
        irx_election_status(b, &status);
    } while (status.connected && now_ms() < until_ms);
    assert_false(status.connected);
    irx_election_start(a); /* and connects again */
    await_leading(a);
    irx_election_close(a);
    irx_election_close(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unreachable_medium_is_told_and_tried_again),
        cmocka_unit_test(a_start_that_takes_too_long_is_ended),
        cmocka_unit_test(a_silent_medium_does_not_hold_a_start),
        cmocka_unit_test(a_stopped_election_needs_no_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
