/* What goes wrong with a Redis server and the way to it, and what the medium says then: what surely
 * was not applied is FAILED, what may have been is UNKNOWN, each with a code and a story. Against
 * real servers. */
#include "medium/registry.h"
#include "os/clock.h"
#include "proxy.h"
#include "redis_lone.h"

#include <signal.h>
#include <stdio.h>

/* ---- the way to the server ------------------------------------------------------------------- */

static void a_server_that_is_down_is_unreachable_until_it_is_up(void **state)
{
    (void)state;
    redis_server_kill(server);
    assert_false(rig_up(r, IRX_CHANNEL_COMMAND));
    assert_down(IRX_CHANNEL_COMMAND, IRX_EUNREACHABLE, "Connection refused");
    assert_false(rig_up(r, IRX_CHANNEL_PRESENCE));
    assert_down(IRX_CHANNEL_PRESENCE, IRX_EUNREACHABLE, "Connection refused");
    redis_server_restart(server, true);
    lead();
}

static void killed_connections_are_told_each_by_itself(void **state)
{
    (void)state;
    irx_record held = *lead();
    irx_id process = r->id[IRX_CHANNEL_PRESENCE];
    irx_id epoch = r->id[IRX_CHANNEL_COMMAND];

    redis_server_say(server, "CLIENT KILL TYPE normal");
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_COMMAND], 1));
    assert_down(IRX_CHANNEL_COMMAND, IRX_EUNREACHABLE, "closed the connection");
    assert_true(r->up[IRX_CHANNEL_PRESENCE]);
    assert_true(rig_up(r, IRX_CHANNEL_COMMAND));
    assert_true(irx_id_equal(r->id[IRX_CHANNEL_COMMAND], epoch));
    assert_int_equal(renew(&held, 1), IRX_RESULT_OK); /* losing it cost nothing */
    assert_true(seat->result.record.presence_seen);

    redis_server_say(server, "CLIENT KILL TYPE pubsub");
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_PRESENCE], 1));
    assert_true(r->up[IRX_CHANNEL_COMMAND]);
    assert_int_equal(renew(&held, 2), IRX_RESULT_OK);
    assert_true(seat->result.record.presence_seen); /* it was, and its end must show */
    assert_true(rig_up(r, IRX_CHANNEL_PRESENCE));
    assert_false(irx_id_equal(r->id[IRX_CHANNEL_PRESENCE], process));
    assert_int_equal(renew(&held, 3), IRX_RESULT_OK);
    assert_true(seat->result.record.presence_seen);

    redis_server_say(server, "CLIENT KILL SKIPME yes");
    redis_server_say(server, "CLIENT KILL TYPE pubsub");
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_COMMAND], 2));
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_PRESENCE], 2));
    rig_up_both(r);
    assert_int_equal(renew(&held, 4), IRX_RESULT_OK);
}

/* In flight when the connection goes: the loss is told, and nothing one by one. */
static void operations_under_way_end_with_their_connection(void **state)
{
    (void)state;
    irx_record held = *lead();
    unsigned results = seat->results;
    redis_server_signal(server, SIGSTOP);
    irx_op op = rig_renew(r, &held, held.beat + 1);
    rig_submit(r, seat, &op);
    rig_say(r, seat, 1, "hello");
    rig_run_ms(r, 20);
    redis_server_kill(server);
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_COMMAND], 1));
    rig_say(r, seat, 2, "still here?");
    rig_run_ms(r, 50);
    assert_int_equal(seat->results, results);
    assert_int_equal(seat->sents, 0);
}

static void a_server_that_is_silent_leaves_the_outcome_unknown(void **state)
{
    (void)state;
    irx_record held = *lead();
    unsigned results = seat->results;
    redis_server_signal(server, SIGSTOP);
    irx_op op = rig_renew(r, &held, held.beat + 1);
    op.deadline_ns = irx__clock_boot_ns() + 100 * (int64_t)RIG_MS;
    rig_do(r, seat, &op);
    assert_true(irx__clock_boot_ns() >= op.deadline_ns);
    assert_told(IRX_RESULT_UNKNOWN, IRX_ETIMEOUT, "did not answer in time");
    redis_server_signal(server, SIGCONT);
    assert_int_equal(read_record(), IRX_RESULT_OK); /* it did land */
    assert_int_equal(seat->result.record.beat, held.beat + 1);
    assert_int_equal(seat->results, results + 2); /* the late answer was not told */
}

static void a_half_open_connection_leaves_the_outcome_unknown(void **state)
{
    (void)state;
    char url[64];
    proxy *way = proxy_start(redis_server_port(server));
    snprintf(url, sizeof url, "redis://127.0.0.1:%d", proxy_port(way));
    rig *far = rig_open(url, "interrex");
    rig_seat *place = rig_attach(far, "billing", "host:2");
    rig_up_both(far);
    irx_record held = rig_take(far, place, A, IRX_TAKEOVER_SAFE)->record;

    proxy_silence(way, true);
    irx_op op = rig_renew(far, &held, held.beat + 1);
    op.deadline_ns = irx__clock_boot_ns() + 100 * (int64_t)RIG_MS;
    rig_do(far, place, &op);
    assert_int_equal(place->result.status, IRX_RESULT_UNKNOWN);
    assert_int_equal(place->result.error_code, IRX_ETIMEOUT);
    assert_true(
        far->up[IRX_CHANNEL_COMMAND]); /* whether to give it up is not the medium's decision */

    irx__medium_redis.disconnect(far->medium, IRX_CHANNEL_COMMAND);
    assert_false(rig_up(far, IRX_CHANNEL_COMMAND));
    assert_int_equal(far->why[IRX_CHANNEL_COMMAND].code, IRX_EUNREACHABLE);
    assert_non_null(strstr(far->why[IRX_CHANNEL_COMMAND].text, "did not answer within 2 s"));

    proxy_silence(way, false);
    assert_true(rig_up(far, IRX_CHANNEL_COMMAND));
    irx_op read = rig_op(far, IRX_OP_READ, A);
    assert_int_equal(rig_do(far, place, &read)->record.beat, held.beat);
    rig_detach(far, place);
    rig_close(far);
    proxy_stop(way);
}

/* ---- the store is another one ---------------------------------------------------------------- */

static void a_server_that_is_back_empty_has_a_new_epoch(void **state)
{
    (void)state;
    irx_record held = *lead();
    irx_id epoch = r->id[IRX_CHANNEL_COMMAND];
    redis_server_kill(server);
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_COMMAND], 1));
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_PRESENCE], 1));
    redis_server_restart(server, true);
    rig_up_both(r);
    assert_false(irx_id_equal(r->id[IRX_CHANNEL_COMMAND], epoch));
    assert_int_equal(read_record(), IRX_RESULT_ABSENT);
    irx_op op = rig_renew(r, &held, held.beat + 1);
    assert_int_equal(rig_do(r, seat, &op)->status, IRX_RESULT_ABSENT);
    op.epoch = epoch;
    assert_int_equal(rig_do(r, seat, &op)->status, IRX_RESULT_EPOCH);
}

static void older_data_come_back_under_a_new_epoch(void **state)
{
    (void)state;
    irx_record held = *lead();
    irx_id epoch = r->id[IRX_CHANNEL_COMMAND];
    redis_server_say(server, "SAVE");
    assert_int_equal(renew(&held, 5), IRX_RESULT_OK);
    redis_server_kill(server);
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_COMMAND], 1));
    redis_server_restart(server, true);
    rig_up_both(r);
    assert_false(irx_id_equal(r->id[IRX_CHANNEL_COMMAND], epoch));
    assert_int_equal(read_record(), IRX_RESULT_OK);
    assert_int_equal(seat->result.record.beat, held.beat);
    assert_true(irx_id_equal(seat->result.record.epoch, epoch)); /* so that it can be told apart */
}

static void a_flush_is_another_epoch(void **state)
{
    (void)state;
    irx_record held = *lead();
    redis_server_say(server, "FLUSHALL");
    assert_int_equal(renew(&held, 1), IRX_RESULT_EPOCH);
    assert_false(seat->result.has_record);
    assert_false(irx_id_none(seat->result.epoch));
    assert_false(irx_id_equal(seat->result.epoch, held.epoch));
    irx_id fresh = seat->result.epoch;
    assert_int_equal(read_record(), IRX_RESULT_EPOCH);
    assert_true(irx_id_equal(seat->result.epoch, fresh)); /* it stays */
    irx_op create = rig_op(r, IRX_OP_CREATE, A);
    create.epoch = fresh;
    create.incarnation = rig_id(9);
    assert_int_equal(rig_do(r, seat, &create)->status, IRX_RESULT_OK);
}

/* The store's key alone is lost: nobody may go on as if nothing had happened, nor ask for ever. */
static void a_lost_identity_is_another_epoch(void **state)
{
    (void)state;
    irx_record held = *lead();
    redis_server_say(server, "DEL interrex:store");
    assert_int_equal(renew(&held, 1), IRX_RESULT_EPOCH);
    assert_true(seat->result.has_record);
    assert_false(irx_id_equal(seat->result.epoch, held.epoch));
    irx_op join = rig_op(r, IRX_OP_JOIN, A);
    join.epoch = seat->result.epoch;
    assert_int_equal(rig_do(r, seat, &join)->status, IRX_RESULT_OK);
}

static void an_evicted_record_is_absent(void **state)
{
    (void)state;
    irx_record held = *lead();
    redis_server_say(server, "DEL interrex:{billing}");
    assert_int_equal(renew(&held, 1), IRX_RESULT_ABSENT);
    assert_int_equal(read_record(), IRX_RESULT_ABSENT);
    irx_op claim = rig_claim(r, IRX_OP_CLAIM, A, &held);
    assert_int_equal(rig_do(r, seat, &claim)->status, IRX_RESULT_ABSENT);
    assert_string_equal(redis_server_say(server, "EXISTS interrex:{billing}"), "0");
}

static void forgotten_scripts_are_loaded_again(void **state)
{
    (void)state;
    irx_record held = *lead();
    redis_server_say(server, "SCRIPT FLUSH");
    assert_int_equal(renew(&held, 1), IRX_RESULT_OK);
    /* Several at once: each is done, and each script loaded once (that of READ too). */
    redis_server_say(server, "SCRIPT FLUSH");
    redis_server_say(server, "CONFIG RESETSTAT");
    unsigned results = seat->results;
    for (uint64_t i = 0; i < 10; i++) {
        irx_op op = rig_renew(r, &held, held.beat + 2 + i);
        rig_submit(r, seat, &op);
    }
    assert_true(rig_wait(r, &seat->results, results + 10));
    assert_int_equal(seat->result.status, IRX_RESULT_OK);
    assert_int_equal(read_record(), IRX_RESULT_OK);
    assert_int_equal(seat->result.record.beat, held.beat + 11);
    assert_non_null(strstr(redis_server_say(server, "INFO commandstats"), "script|load:calls=2,"));
}

static void a_watch_goes_on_when_its_script_was_forgotten(void **state)
{
    (void)state;
    lead();
    irx__medium_redis.watch(r->medium, &seat->seat, r->id[IRX_CHANNEL_PRESENCE], 5 * RIG_MS);
    rig_run_ms(r, 30);
    redis_server_say(server, "SCRIPT FLUSH");
    rig_run_ms(r, 30);
    assert_int_equal(seat->gones, 0);
    irx__medium_redis.disconnect(r->medium, IRX_CHANNEL_PRESENCE);
    assert_true(rig_wait(r, &seat->gones, 1));
    assert_int_equal(r->warnings, 0);
}

/* The value is sent again with its script, whole, and is written once. */
static void a_forgotten_script_publishes_all_the_same(void **state)
{
    (void)state;
    irx_record held = *lead();
    redis_server_say(server, "SCRIPT FLUSH");
    assert_int_equal(publish(&held, "first"), IRX_RESULT_OK);
    assert_int_equal(publish(&held, "second"), IRX_RESULT_OK);
    assert_int_equal(seat->result.record.value.index, 2);
    assert_int_equal(seat->seat.value_length, 6);
    assert_memory_equal(seat->seat.value, "second", 6);
    assert_string_equal(redis_server_say(server, "HGET interrex:{billing} value"), "second");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_server_that_is_down_is_unreachable_until_it_is_up),
        TEST(killed_connections_are_told_each_by_itself),
        TEST(operations_under_way_end_with_their_connection),
        TEST(a_server_that_is_silent_leaves_the_outcome_unknown),
        TEST(a_half_open_connection_leaves_the_outcome_unknown),
        TEST(a_server_that_is_back_empty_has_a_new_epoch),
        TEST(older_data_come_back_under_a_new_epoch),
        TEST(a_flush_is_another_epoch),
        TEST(a_lost_identity_is_another_epoch),
        TEST(an_evicted_record_is_absent),
        TEST(forgotten_scripts_are_loaded_again),
        TEST(a_watch_goes_on_when_its_script_was_forgotten),
        TEST(a_forgotten_script_publishes_all_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
