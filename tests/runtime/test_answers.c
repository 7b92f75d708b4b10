/* What an election makes of answers that no real medium gives on demand. */
#include "bent.h"
#include "cmocka_all.h"
#include "handles.h"

static const irx_id stranger = {11, 12};

static const irx_medium_class *real;
static _Atomic bool swallowed;
static irx_op renewal;

static void swallow_a_renewal(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    if (op->kind != IRX_OP_RENEW) {
        real->submit(medium, seat, op);
        return;
    }
    renewal = *op;
    atomic_store(&swallowed, true);
}

static void answer_that_another_leads(irx_election *e)
{
    irx_result result = {
        .id = renewal.id,
        .generation = renewal.generation,
        .status = IRX_RESULT_STALE,
        .epoch = renewal.epoch,
        .has_record = true,
        .record = {.format = IRX_FORMAT,
                   .protocol = renewal.protocol,
                   .takeover = renewal.takeover,
                   .incarnation = renewal.incarnation,
                   .term = renewal.term + 1,
                   .session = stranger,
                   .epoch = renewal.epoch,
                   .label = "the next"},
    };
    irx__hub_sink(e->hub).result(e->hub, &e->seat, &result, NULL);
}

static void who_is_superseded_hears_by_whom(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:answers", "x", "heartbeat_ms", "50", NULL);
    irx_election_start(e);
    await_leading(e);
    real = e->class;
    irx_medium_class silent = *real;
    silent.submit = swallow_a_renewal;
    bend(e, &silent);
    for (int64_t until_ms = now_ms() + PATIENCE_MS; !atomic_load(&swallowed); sleep_ms(1)) {
        assert_true(now_ms() < until_ms);
    }
    on_loop(e, answer_that_another_leads);
    irx_event *event = await_event(e, IRX_DEFEATED);
    assert_int_equal(event->reason, IRX_REASON_SUPERSEDED);
    assert_true(irx_id_equal(event->leader.session, stranger));
    assert_int_equal(event->leader.term, event->token.term + 1);
    assert_string_equal(event->leader.label, "the next");
    irx_event_free(event);
    bend(e, real);
    irx_election_close(e);
}

static uint32_t attempts;

static void count_attempts(irx_election *e)
{
    attempts = e->hub->channels[IRX_CHANNEL_COMMAND].attempts;
}

/* Engines wait the longer before they try again. */
static void failures_in_a_row_are_counted(void **state)
{
    (void)state;
    irx_election *e = open_election("redis://127.0.0.1:1", "x", NULL);
    irx_election_start(e);
    irx_metrics metrics;
    int64_t until_ms = now_ms() + PATIENCE_MS;
    do {
        assert_true(now_ms() < until_ms);
        sleep_ms(1);
        irx_election_metrics(e, &metrics);
        on_loop(e, count_attempts);
        /* Both connections count, and their delays are random: the other may make nearly all. */
    } while (metrics.reconnects < 5 || attempts < 2);
    irx_election_metrics(e, &metrics);
    assert_in_range(attempts, 2, metrics.reconnects);
    irx_election_close(e);
}

static void give_up(irx_election *e)
{
    const irx__hub_channel *at = &e->hub->channels[IRX_CHANNEL_COMMAND];
    irx__hub_disconnect(e->hub, IRX_CHANNEL_COMMAND, at->generation);
    count_attempts(e);
}

static void a_connection_that_was_given_up_is_a_failure_until_the_next(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:answers", "x", NULL);
    irx_election_start(e);
    await_leading(e);
    on_loop(e, give_up);
    assert_int_equal(attempts, 1);
    irx_status status;
    int64_t until_ms = now_ms() + PATIENCE_MS;
    do {
        assert_true(now_ms() < until_ms);
        sleep_ms(1);
        irx_election_status(e, &status);
    } while (!status.connected);
    on_loop(e, count_attempts);
    assert_int_equal(attempts, 0);
    irx_election_close(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_is_superseded_hears_by_whom),
        cmocka_unit_test(failures_in_a_row_are_counted),
        cmocka_unit_test(a_connection_that_was_given_up_is_a_failure_until_the_next),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
