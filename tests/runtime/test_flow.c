/* An operation that times out closes the shared connection only if that has fallen silent. */
#include "bent.h"
#include "cmocka_all.h"
#include "handles.h"

#include <string.h>

static const irx_medium_class *real;
static irx_medium_class slow;

static void starve_one(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    if (strcmp(seat->name, "starved") != 0) {
        real->submit(medium, seat, op);
    }
}

/* Lets one election's JOIN time out while another renews, and counts the latter's reconnects. */
static uint64_t reconnects_after_a_timeout(bool is_batching)
{
    irx_election *busy =
        open_election("memory:flow", "busy", "heartbeat_ms", "50", "timeout_ms", "60000", NULL);
    irx_election *starved =
        open_election("memory:flow", "starved", "heartbeat_ms", "50", "timeout_ms", "6000", NULL);
    real = busy->class;
    slow = *real;
    slow.writes_messages = is_batching;
    slow.submit = starve_one;
    bend(busy, &slow);
    irx_election_start(busy);
    await_leading(busy);
    irx_election_start(starved);

    irx_metrics of_busy, of_starved;
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    do {
        sleep_ms(10);
        assert_true(now_ms() < until_ms);
        irx_election_metrics(starved, &of_starved);
    } while (of_starved.operations < 2);
    irx_election_metrics(busy, &of_busy);
    irx_election_close(starved);
    irx_election_close(busy);
    return of_busy.reconnects;
}

static void a_connection_that_answers_batches_is_kept(void **state)
{
    (void)state;
    assert_int_equal(reconnects_after_a_timeout(true), 0);
}

static void elsewhere_a_request_may_be_stuck(void **state)
{
    (void)state;
    assert_int_equal(reconnects_after_a_timeout(false), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_connection_that_answers_batches_is_kept),
        cmocka_unit_test(elsewhere_a_request_may_be_stuck),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
