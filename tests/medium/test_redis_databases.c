/* Elections of one name in two databases of a server hear nothing of each other. */
#include "cmocka_all.h"
#include "redis_rig.h"
#include "redis_server.h"

#include <stdio.h>
#include <string.h>

enum { SIDES = 3 };

static redis_server *server;
static rig *rigs[SIDES]; /* by database */
static rig_seat *seats[SIDES];

static int start(void **state)
{
    (void)state;
    server = redis_server_start(NULL);
    for (int side = 0; side < SIDES; side++) {
        char url[80];
        snprintf(url, sizeof url, "%s/%d", redis_server_url(server), side);
        rigs[side] = rig_open(url, "interrex");
        seats[side] = rig_attach(rigs[side], "billing", "host:1");
        rig_up_both(rigs[side]);
        assert_true(rig_wait(rigs[side], &seats[side]->hints, 1));
    }
    return 0;
}

static int stop(void **state)
{
    (void)state;
    for (int side = 0; side < SIDES; side++) {
        rig_detach(rigs[side], seats[side]);
        rig_close(rigs[side]);
    }
    redis_server_stop(server);
    return 0;
}

/* Pushes keep their order, so whatever was published before has arrived with this one. */
static void catch_up(int side)
{
    rig *r = rigs[side];
    unsigned before = r->messages;
    rig_say_to(r, seats[side], r->id[IRX_CHANNEL_PRESENCE], 0, "end", 3);
    assert_true(rig_wait(r, &r->messages, before + 1));
}

/* One hint, one heartbeat and one broadcast. */
static void make_noise(int side)
{
    rig *r = rigs[side];
    irx_op create = rig_op(r, IRX_OP_CREATE, rig_id(1));
    create.incarnation = rig_id(2);
    irx_op claim = rig_claim(r, IRX_OP_CLAIM, rig_id(1), &rig_do(r, seats[side], &create)->record);
    claim.protocol = IRX_PROTOCOL_QUORUM;
    irx_record held = rig_do(r, seats[side], &claim)->record;
    irx_op renew = rig_renew(r, &held, held.beat + 1);
    renew.protocol = IRX_PROTOCOL_QUORUM;
    renew.list = held.list;
    assert_int_equal(rig_do(r, seats[side], &renew)->status, IRX_RESULT_OK);
    rig_say(r, seats[side], 0, "hello");
    catch_up(side);
}

static void assert_each_hears_only_itself(void)
{
    for (int side = 0; side < SIDES; side++) {
        make_noise(side);
    }
    for (int side = 0; side < SIDES; side++) {
        catch_up(side);
        assert_int_equal(seats[side]->hints, 2); /* the first came with the subscription */
        assert_int_equal(seats[side]->messages, 2);
    }
}

static void nothing_crosses_and_each_broadcast_is_published_once(void **state)
{
    (void)state;
    redis_server_say(server, "CONFIG RESETSTAT");
    assert_each_hears_only_itself();
    /* Each side has published three times, and twice to catch up. */
    assert_non_null(strstr(redis_server_say(server, "INFO commandstats"), "publish:calls=15,"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(nothing_crosses_and_each_broadcast_is_published_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
