/* A Redis that became a replica while connections to it survive. It refuses whatever it is asked,
 * readings too, and that costs both connections, since only another server can do what is asked.
 * What passes while the server stays what it is costs none. Against real servers. */
#include "cmocka_all.h"
#include "medium/registry.h"
#include "proxy.h"
#include "redis_rig.h"
#include "redis_server.h"

#include <stdio.h>
#include <string.h>

static redis_server *server;
static rig *r;
static rig_seat *seat;

static const irx_id A = {1, 1};
static const irx_id B = {2, 2};

static int start(void **state)
{
    (void)state;
    server = redis_server_start(NULL);
    r = rig_open(redis_server_url(server), "interrex");
    seat = rig_attach(r, "billing", "host:1");
    return 0;
}

static int stop(void **state)
{
    (void)state;
    rig_detach(r, seat);
    rig_close(r);
    redis_server_stop(server);
    return 0;
}

static irx_record lead(void)
{
    rig_up_both(r);
    assert_int_equal(rig_take(r, seat, A, IRX_TAKEOVER_FAST)->status, IRX_RESULT_OK);
    return seat->result.record;
}

static irx_outcome read_record(void)
{
    irx_op op = rig_op(r, IRX_OP_READ, A);
    return rig_do(r, seat, &op)->status;
}

/* The operation was surely not applied, and both connections are gone, which say why. */
static void assert_costs_both(const irx_op *op)
{
    unsigned downs[2] = {r->downs[IRX_CHANNEL_COMMAND], r->downs[IRX_CHANNEL_PRESENCE]};
    rig_do(r, seat, op);
    assert_int_equal(seat->result.status, IRX_RESULT_FAILED);
    for (int channel = 0; channel < 2; channel++) {
        assert_true(rig_wait(r, &r->downs[channel], downs[channel] + 1));
        assert_int_equal(r->downs[channel], downs[channel] + 1);
        rig_assert_says(&r->why[channel], IRX_EUNAVAILABLE, "replica");
        rig_assert_says(&r->why[channel], IRX_EUNAVAILABLE, "primary");
    }
    rig_assert_says(&seat->why, IRX_EUNAVAILABLE, "primary");
}

static void demote(void)
{
    redis_server_say(server, "REPLICAOF 127.0.0.1 1");
}

static void promote(void)
{
    redis_server_say(server, "REPLICAOF NO ONE");
}

/* ---- what is refused for what the server is -------------------------------------------------- */

static void whatever_is_asked_costs_both_connections(void **state)
{
    static const irx_op_kind kinds[] = {IRX_OP_READ,    IRX_OP_CREATE,  IRX_OP_JOIN,
                                        IRX_OP_LEAVE,   IRX_OP_CLAIM,   IRX_OP_CLAIM_IF_GONE,
                                        IRX_OP_RENEW,   IRX_OP_RELEASE, IRX_OP_STRIKE,
                                        IRX_OP_PUBLISH, IRX_OP_FORGET};
    (void)state;
    irx_record held = lead();
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        irx_op op = rig_renew(r, &held, held.beat + 1);
        if (kinds[i] == IRX_OP_CLAIM || kinds[i] == IRX_OP_CLAIM_IF_GONE) {
            op = rig_claim(r, kinds[i], B, &held);
        }
        op.kind = kinds[i];
        op.data = "new";
        op.length = 3;
        op.epoch = r->id[IRX_CHANNEL_COMMAND];
        demote();
        assert_costs_both(&op);
        promote();
        rig_up_both(r);
    }
    assert_int_equal(read_record(), IRX_RESULT_OK);
    assert_int_equal(seat->result.record.beat, held.beat);
    assert_int_equal(seat->result.record.value.term, 0);
}

/* The short answer to who has read before, the refusals of what is old, and the epoch of another
 * store: none of them is a replica's to give. */
static void what_is_old_or_unchanged_is_refused_as_well(void **state)
{
    (void)state;
    irx_record held = lead();
    assert_int_equal(read_record(), IRX_RESULT_OK);
    irx_op read = rig_op(r, IRX_OP_READ, A);
    irx_op old = rig_renew(r, &held, held.beat);
    irx_op other = rig_op(r, IRX_OP_READ, A);
    other.epoch = rig_id(77);
    const irx_op *const list[] = {&read, &old, &other};
    for (size_t i = 0; i < 3; i++) {
        demote();
        assert_costs_both(list[i]);
        promote();
        rig_up_both(r);
    }
}

static void a_replica_that_takes_writes_is_one_too(void **state)
{
    (void)state;
    irx_record held = lead();
    redis_server_say(server, "CONFIG SET replica-read-only no");
    demote();
    irx_op renew = rig_renew(r, &held, held.beat + 1);
    assert_costs_both(&renew);
    char beat[16];
    snprintf(beat, sizeof beat, "%llu", (unsigned long long)held.beat);
    assert_string_equal(redis_server_say(server, "HGET interrex:{billing} beat"), beat);
}

static void a_replica_that_lost_its_primary_is_one_too(void **state)
{
    (void)state;
    lead();
    redis_server_say(server, "CONFIG SET replica-serve-stale-data no");
    demote();
    irx_op read = rig_op(r, IRX_OP_READ, A);
    assert_costs_both(&read);
    assert_non_null(strstr(r->why[IRX_CHANNEL_COMMAND].text, "MASTERDOWN"));
}

/* The watch asks on the same connection. */
static void a_watch_is_told_so_as_well(void **state)
{
    (void)state;
    lead();
    redis_server_say(server, "CONFIG SET replica-serve-stale-data no");
    demote();
    irx__medium_redis.watch(r->medium, &seat->seat, r->id[IRX_CHANNEL_PRESENCE], 5 * RIG_MS);
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_COMMAND], 1));
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_PRESENCE], 1));
    assert_int_equal(seat->gones, 0);
}

/* ---- coming back ----------------------------------------------------------------------------- */

static void neither_connection_is_made_to_a_replica(void **state)
{
    (void)state;
    demote();
    for (int channel = 0; channel < 2; channel++) {
        assert_false(rig_up(r, (irx_channel)channel));
        rig_assert_says(&r->why[channel], IRX_EUNAVAILABLE, "the server is a replica");
        rig_assert_says(&r->why[channel], IRX_EUNAVAILABLE, "primary");
    }
    promote();
    rig_up_both(r);
}

/* Demoted and promoted again while nothing was asked: a record may have been lost meanwhile. */
static void a_promotion_that_nobody_saw_is_another_epoch_to_a_claim(void **state)
{
    (void)state;
    irx_record held = lead();
    demote();
    promote();
    irx_op claim = rig_claim(r, IRX_OP_CLAIM, B, &held);
    assert_int_equal(rig_do(r, seat, &claim)->status, IRX_RESULT_EPOCH);
    assert_true(r->up[IRX_CHANNEL_COMMAND]);
}

/* The connection for commands alone was lost and leads to another server now. */
static void presence_does_not_stay_at_the_server_before(void **state)
{
    (void)state;
    char url[64];
    redis_server *other = redis_server_start(NULL);
    proxy *name = proxy_start(redis_server_port(server));
    snprintf(url, sizeof url, "redis://127.0.0.1:%d", proxy_port(name));
    rig *far = rig_open(url, "interrex");
    rig_up_both(far);
    redis_server_say(server, "CLIENT KILL TYPE normal");
    assert_true(rig_wait(far, &far->downs[IRX_CHANNEL_COMMAND], 1));
    assert_true(rig_up(far, IRX_CHANNEL_COMMAND));
    rig_run_ms(far, 50);
    assert_true(far->up[IRX_CHANNEL_PRESENCE]); /* it is the same server */

    proxy_redirect(name, redis_server_port(other));
    redis_server_say(server, "CLIENT KILL TYPE normal");
    assert_true(rig_wait(far, &far->downs[IRX_CHANNEL_COMMAND], 2));
    assert_true(rig_up(far, IRX_CHANNEL_COMMAND));
    assert_true(rig_wait(far, &far->downs[IRX_CHANNEL_PRESENCE], 1));
    rig_assert_says(&far->why[IRX_CHANNEL_PRESENCE], IRX_EUNAVAILABLE, "a different server");
    assert_true(rig_up(far, IRX_CHANNEL_PRESENCE));
    assert_string_not_equal(redis_server_say(other, "PUBSUB CHANNELS *"), "");
    rig_run_ms(far, 50);
    assert_int_equal(far->downs[IRX_CHANNEL_PRESENCE], 1);
    rig_close(far);
    proxy_stop(name);
    redis_server_stop(other);
}

/* Behind a proxy that splits connections the two never were at one server: that is no news. */
static void presence_that_always_was_elsewhere_stays_there(void **state)
{
    (void)state;
    char url[64];
    redis_server *other = redis_server_start(NULL);
    proxy *name = proxy_start(redis_server_port(server));
    snprintf(url, sizeof url, "redis://127.0.0.1:%d", proxy_port(name));
    rig *far = rig_open(url, "interrex");
    assert_true(rig_up(far, IRX_CHANNEL_PRESENCE));
    proxy_redirect(name, redis_server_port(other));
    assert_true(rig_up(far, IRX_CHANNEL_COMMAND));
    redis_server_say(other, "CLIENT KILL TYPE normal");
    assert_true(rig_wait(far, &far->downs[IRX_CHANNEL_COMMAND], 1));
    assert_true(rig_up(far, IRX_CHANNEL_COMMAND));
    rig_run_ms(far, 50);
    assert_int_equal(far->downs[IRX_CHANNEL_PRESENCE], 0);
    rig_close(far);
    proxy_stop(name);
    redis_server_stop(other);
}

/* ---- what passes ----------------------------------------------------------------------------- */

static void what_passes_costs_no_connection(void **state)
{
    static const struct {
        const char *how;
        const char *back;
        int code;
    } states[] = {
        {"CONFIG SET min-replicas-to-write 1", "CONFIG SET min-replicas-to-write 0",
         IRX_EUNAVAILABLE},
        {"CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0", IRX_EFULL},
        {"ACL SETUSER default -hset", "ACL SETUSER default +hset", IRX_EAUTH},
    };
    (void)state;
    irx_record held = lead();
    for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
        redis_server_say(server, states[i].how);
        irx_op renew = rig_renew(r, &held, held.beat + 1 + i);
        assert_int_equal(rig_do(r, seat, &renew)->status, IRX_RESULT_FAILED);
        assert_int_equal(seat->why.code, states[i].code);
        if (i != 1) { /* a script begins with a check of the memory */
            assert_int_equal(read_record(), IRX_RESULT_OK);
        }
        redis_server_say(server, states[i].back);
        assert_int_equal(rig_do(r, seat, &renew)->status, IRX_RESULT_OK);
    }
    rig_run_ms(r, 20);
    assert_int_equal(r->downs[IRX_CHANNEL_COMMAND] + r->downs[IRX_CHANNEL_PRESENCE], 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(whatever_is_asked_costs_both_connections),
        TEST(what_is_old_or_unchanged_is_refused_as_well),
        TEST(a_replica_that_takes_writes_is_one_too),
        TEST(a_replica_that_lost_its_primary_is_one_too),
        TEST(a_watch_is_told_so_as_well),
        TEST(neither_connection_is_made_to_a_replica),
        TEST(a_promotion_that_nobody_saw_is_another_epoch_to_a_claim),
        TEST(presence_does_not_stay_at_the_server_before),
        TEST(presence_that_always_was_elsewhere_stays_there),
        TEST(what_passes_costs_no_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
