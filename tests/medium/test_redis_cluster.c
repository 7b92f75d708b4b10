/* The way to the node that holds an election's slot. Against real clusters, which are resharded and
 * fail over. */
#include "cmocka_all.h"
#include "medium/redis/cluster.h"
#include "medium/registry.h"
#include "redis_cluster.h"
#include "redis_rig.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const irx_id A = {1, 1};
static const char RECORD[] = "interrex:{0}:{billing}"; /* a rig's elections are of part 0 */

/* ---- three primaries, three replicas --------------------------------------------------------- */

static sharded_redis *all;
static rig *r;
static rig_seat *seat;

static int start_all(void **state)
{
    (void)state;
    all = sharded_redis_start();
    r = rig_open(all->url, "interrex");
    seat = rig_attach(r, "billing", "host:1");
    return 0;
}

static int stop_all(void **state)
{
    (void)state;
    rig_detach(r, seat);
    rig_close(r);
    sharded_redis_stop(all);
    return 0;
}

static void assert_at(rig *near, int node)
{
    char digits[33], here[96];
    irx_id_print(near->id[IRX_CHANNEL_PRESENCE], digits);
    snprintf(here, sizeof here, "interrex:{0}:presence:%s 1", digits);
    assert_string_equal(
        redis_server_say(all->nodes[node], "PUBSUB NUMSUB interrex:{0}:presence:%s", digits), here);
}

/* Attempts, as an engine makes them, until both connections are up. */
static void come_to(int node)
{
    for (int channel = 0; channel < 2; channel++) {
        for (int i = 0; !rig_up(r, (irx_channel)channel); i++) {
            assert_true(i < 300);
            rig_run_ms(r, 20);
        }
    }
    assert_int_equal(rig_take(r, seat, A, IRX_TAKEOVER_FAST)->status, IRX_RESULT_OK);
    assert_true(seat->result.record.presence_seen);
    assert_int_equal(sharded_redis_owner(all, RECORD), node);
    assert_string_equal(redis_server_say(all->nodes[node], "EXISTS %s", RECORD), "1");
    assert_at(r, node);
}

static void operations_may_have_to_reach_a_replica(void **state)
{
    (void)state;
    char url[160];
    snprintf(url, sizeof url, "%s?replicas=1", all->url);
    rig *near = rig_open(url, "interrex");
    rig_up_both(near);
    rig_seat *theirs = rig_attach(near, "billing", "host:2");
    assert_int_equal(rig_take(near, theirs, A, IRX_TAKEOVER_FAST)->status, IRX_RESULT_OK);
    rig_detach(near, theirs);
    rig_close(near);
}

/* By one attempt, which the application hears nothing of. */
static void every_node_leads_to_the_one_that_holds_the_slot(void **state)
{
    (void)state;
    int owner = sharded_redis_owner(all, RECORD);
    for (int i = 0; i < SHARDED_NODES; i++) {
        char url[80];
        snprintf(url, sizeof url, "redis+cluster://127.0.0.1:%d", redis_server_port(all->nodes[i]));
        rig *near = rig_open(url, "interrex");
        rig_up_both(near);
        assert_at(near, owner);
        assert_int_equal(near->downs[IRX_CHANNEL_COMMAND] + near->downs[IRX_CHANNEL_PRESENCE], 0);
        assert_int_equal(near->warnings, 0);
        rig_close(near);
    }
}

static void a_slot_that_moves_is_waited_for_and_followed(void **state)
{
    (void)state;
    int before = sharded_redis_owner(all, RECORD);
    int after = (before + 1) % SHARDED_PRIMARIES;
    come_to(before);
    irx_id epoch = r->id[IRX_CHANNEL_COMMAND];
    sharded_redis_move_keys(all, RECORD, before, after);
    irx_op read = rig_op(r, IRX_OP_READ, A);
    assert_int_equal(rig_do(r, seat, &read)->status, IRX_RESULT_FAILED);
    rig_assert_says(&seat->why, IRX_EUNAVAILABLE, "is moving this election");
    assert_int_equal(r->downs[IRX_CHANNEL_COMMAND] + r->downs[IRX_CHANNEL_PRESENCE], 0);

    sharded_redis_move_slot(all, RECORD, after);
    assert_int_equal(rig_do(r, seat, &read)->status, IRX_RESULT_FAILED);
    for (int channel = 0; channel < 2; channel++) {
        assert_true(rig_wait(r, &r->downs[channel], 1));
        rig_assert_says(&r->why[channel], IRX_EUNAVAILABLE,
                        "the cluster moved this election to 127.0.0.1:");
    }
    come_to(after);
    assert_false(irx_id_equal(r->id[IRX_CHANNEL_COMMAND], epoch));
}

/* The URL names one node alone, and the election outlives that. */
static void a_dead_node_is_followed_by_its_replica_without_the_urls_nodes(void **state)
{
    (void)state;
    int before = sharded_redis_owner(all, RECORD);
    come_to(before);
    assert_int_not_equal(before, 0);
    sharded_redis_kill(all, 0);
    sharded_redis_await_owner(all, "{3}", 0);
    sharded_redis_kill(all, before);
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_COMMAND], 1));
    assert_false(rig_up(r, IRX_CHANNEL_COMMAND));
    rig_assert_says(&r->why[IRX_CHANNEL_COMMAND], IRX_EUNREACHABLE, "the node for this election");
    come_to(sharded_redis_await_owner(all, RECORD, before));
}

/* Each takes the other one for the owner. */
static void an_attempt_is_not_sent_around_for_ever(void **state)
{
    (void)state;
    int owner = sharded_redis_owner(all, RECORD), other = (owner + 1) % SHARDED_PRIMARIES;
    int slot = atoi(redis_server_say(all->nodes[owner], "CLUSTER KEYSLOT %s", RECORD));
    char id[64];
    snprintf(id, sizeof id, "%s", redis_server_say(all->nodes[other], "CLUSTER MYID"));
    redis_server_say(all->nodes[owner], "CLUSTER SETSLOT %d NODE %s", slot, id);
    for (int channel = 0; channel < 2; channel++) {
        assert_false(rig_up(r, (irx_channel)channel));
        rig_assert_says(&r->why[channel], IRX_EUNAVAILABLE, "too many cluster redirections");
    }
    sharded_redis_move_slot(all, RECORD, owner);
    come_to(owner);
}

/* ---- one node -------------------------------------------------------------------------------- */

static redis_server *server;

static int start_one(void **state)
{
    static const char *const as_node[] = {"--cluster-enabled", "yes", NULL};
    (void)state;
    server = redis_server_start(as_node);
    redis_server_say(server, "CLUSTER ADDSLOTSRANGE 0 16383");
    while (!strstr(redis_server_say(server, "CLUSTER INFO"), "state:ok")) {
    }
    return 0;
}

static int stop_one(void **state)
{
    (void)state;
    redis_server_stop(server);
    return 0;
}

static void assert_refused(const char *scheme, int code, const char *words)
{
    char url[80];
    snprintf(url, sizeof url, "%s://127.0.0.1:%d", scheme, redis_server_port(server));
    rig *near = rig_open(url, "interrex");
    for (int channel = 0; channel < 2; channel++) {
        assert_false(rig_up(near, (irx_channel)channel));
        assert_int_equal(near->ups[channel], 0); /* not for a moment */
        rig_assert_says(&near->why[channel], code, words);
    }
    rig_close(near);
}

/* Either would lead beside those who have the right URL. */
static void a_cluster_and_a_single_server_are_not_taken_for_one_another(void **state)
{
    (void)state;
    assert_refused("redis", IRX_EUNSUPPORTED, "write redis+cluster:// in place of redis://");
    redis_server_stop(server);
    server = redis_server_start(NULL);
    assert_refused("redis+cluster", IRX_EUNSUPPORTED,
                   "write redis:// in place of redis+cluster://");
}

static void a_slot_without_an_owner_is_told(void **state)
{
    (void)state;
    redis_server_say(server, "CLUSTER DELSLOTSRANGE 0 16383");
    assert_refused("redis+cluster", IRX_EUNAVAILABLE, "the cluster is down");
}

static void the_documented_rights_suffice(void **state)
{
    char url[96];
    (void)state;
    rig_grant(server, "");
    for (int i = 0; i < 2; i++) {
        snprintf(url, sizeof url, "redis+cluster://interrex:password@127.0.0.1:%d",
                 redis_server_port(server));
        rig *near = rig_open(url, "interrex");
        rig_seat *place = rig_attach(near, "billing", "host:1");
        rig_up_both(near);
        assert_int_equal(rig_take(near, place, A, IRX_TAKEOVER_FAST)->status, IRX_RESULT_OK);
        assert_true(place->result.record.presence_seen);
        rig_detach(near, place);
        rig_close(near);
        redis_server_say(server, "ACL SETUSER interrex +cluster|slots");
        redis_server_say(server, "DEL %s", RECORD);
    }
}

/* Nodes that speak TLS to one another name their ports for it. */
static void a_node_that_is_reached_by_tls_sends_on_by_tls(void **state)
{
    char pem[3][96], *const files[] = {"server.pem", "key.pem", "ca.pem"};
    const char *const first[] = {"--cluster-enabled", "yes", "--tls-cluster", "yes", NULL};
    const char *const second[] = {"--cluster-enabled",
                                  "yes",
                                  "--tls-cluster",
                                  "yes",
                                  "--tls-cert-file",
                                  pem[0],
                                  "--tls-key-file",
                                  pem[1],
                                  "--tls-ca-cert-file",
                                  pem[2],
                                  NULL};
    irx__access access = {.tls_verify = true};
    (void)state;
    redis_server *owner = redis_server_start_tls(first);
    for (int i = 0; i < 3; i++) {
        snprintf(pem[i], sizeof pem[i], "%s/%s", redis_server_directory(owner), files[i]);
    }
    redis_server *other = redis_server_start_tls(second);
    redis_server_say(owner, "CLUSTER ADDSLOTSRANGE 0 16383");
    redis_server_say(other, "CLUSTER MEET 127.0.0.1 %s",
                     strrchr(redis_server_tls_url(owner), ':') + 1);
    /* Each node decides for itself when the cluster is up. */
    while (strncmp(redis_server_say(other, "EXISTS a"), "-MOVED", 6) != 0 ||
           !strstr(redis_server_say(owner, "CLUSTER INFO"), "state:ok")) {
    }
    assert_true(irx__shared_text_set(&access.tls_ca, pem[2]));
    char url[80];
    snprintf(url, sizeof url, "rediss+cluster://%s", strstr(redis_server_tls_url(other), "127"));
    rig *near = rig_open_by(url, "interrex", &access);
    rig_up_both(near);
    assert_int_equal(near->downs[IRX_CHANNEL_COMMAND] + near->downs[IRX_CHANNEL_PRESENCE], 0);
    assert_non_null(strstr(redis_server_say(owner, "CLIENT LIST TYPE pubsub"), "name=interrex"));
    rig_close(near);
    irx__access_drop(&access);
    redis_server_stop(other);
    redis_server_stop(owner);
}

/* ---- what nodes say -------------------------------------------------------------------------- */

static redisReply *read_reply(const char *text)
{
    redisReader *reader = redisReaderCreate();
    void *reply = NULL;
    redisReaderFeed(reader, text, strlen(text));
    assert_int_equal(redisReaderGetReply(reader, &reply), REDIS_OK);
    redisReaderFree(reader);
    return reply;
}

static void a_node_sends_on_to_a_place_or_nowhere(void **state)
{
    static const struct {
        const char *text, *host;
        uint16_t port; /* 0: it doesn't */
    } answers[] = {
        {"-MOVED 3999 127.0.0.1:6381\r\n", "127.0.0.1", 6381},
        {"-MOVED 3999 2001:db8::1:6381\r\n", "2001:db8::1", 6381},
        {"-MOVED 3999 :6381\r\n", "same", 6381},
        {"-MOVED 3999 host\r\n", "", 0},
        {"-MOVED 3999 host:0\r\n", "", 0},
        {"-MOVED 3999 host:65536\r\n", "", 0},
        {"-MOVED 3999 ho st:6381\r\n", "", 0},
        {"-MOVED 3999 ho\x1b[1mst:6381\r\n", "", 0},
        {"-MOVED\r\n", "", 0},
        {"-ASK 3999 127.0.0.1:6381\r\n", "", 0},
        {"+MOVED 3999 127.0.0.1:6381\r\n", "", 0},
    };
    const irx__place by = {"same", 7000};
    (void)state;
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        irx__place to = {"", 0};
        redisReply *reply = read_reply(answers[i].text);
        assert_int_equal(irx__place_moved(reply, &by, &to), answers[i].port != 0);
        assert_string_equal(to.host, answers[i].host);
        assert_int_equal(to.port, answers[i].port);
        freeReplyObject(reply);
    }
}

/* ---- parts ----------------------------------------------------------------------------------- */

/* All versions must agree on them. */
static void elections_are_spread_over_a_few_slots(void **state)
{
    (void)state;
    irx_url url;
    irx_error error;
    unsigned counts[IRX_CLUSTER_PARTS] = {0};
    assert_int_equal(irx__medium_read_url("redis+cluster://h", &url, NULL, &error), 0);
    for (int i = 0; i < 800; i++) {
        char name[16];
        snprintf(name, sizeof name, "job-%d", i);
        counts[irx__cluster_part(&url, name)]++;
    }
    for (int i = 0; i < IRX_CLUSTER_PARTS; i++) {
        assert_in_range(counts[i], 50, 200);
    }
    assert_int_equal(irx__cluster_part(&url, "billing"), 4);
    assert_int_equal(irx__cluster_part(&url, "}x{"), 1);
    assert_int_equal(irx__medium_read_url("redis://h", &url, NULL, &error), 0);
    assert_int_equal(irx__cluster_part(&url, "job-1") + irx__cluster_part(&url, "job-2"), 0);
}

#define ALL(name) cmocka_unit_test_setup_teardown(name, start_all, stop_all)
#define ONE(name) cmocka_unit_test_setup_teardown(name, start_one, stop_one)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ALL(every_node_leads_to_the_one_that_holds_the_slot),
        ALL(operations_may_have_to_reach_a_replica),
        ALL(a_slot_that_moves_is_waited_for_and_followed),
        ALL(a_dead_node_is_followed_by_its_replica_without_the_urls_nodes),
        ALL(an_attempt_is_not_sent_around_for_ever),
        ONE(a_cluster_and_a_single_server_are_not_taken_for_one_another),
        ONE(a_slot_without_an_owner_is_told),
        ONE(the_documented_rights_suffice),
        cmocka_unit_test(a_node_that_is_reached_by_tls_sends_on_by_tls),
        cmocka_unit_test(a_node_sends_on_to_a_place_or_nowhere),
        cmocka_unit_test(elections_are_spread_over_a_few_slots),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
