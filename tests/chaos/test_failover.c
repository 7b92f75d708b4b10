/* The primary becomes the replica of another Redis, and the name leads there, yet connections that
 * exist survive. Nobody stays behind: all members, and whoever comes later, agree on one leader at
 * the new primary, and again when the roles are exchanged back. Each member is a process of its
 * own. */
#include "cmocka_all.h"
#include "proxy.h"
#include "redis_server.h"
#include "troop.h"

#include <stdio.h>
#include <string.h>

enum { MEMBERS = 3 };

static redis_server *servers[2];
static proxy *name;
static troop *members;

/* A lease that outlasts a machine that stands still for a second. */
static const char *const SAFE[] = {"takeover", "safe", "heartbeat_ms", "100", "timeout_ms",
                                   "2500",     NULL};
static const char *const FAST[] = {"heartbeat_ms", "100", "timeout_ms", "2500", NULL};

static int start(void **state)
{
    (void)state;
    servers[0] = redis_server_start(NULL);
    servers[1] = redis_server_start(NULL);
    name = proxy_start(redis_server_port(servers[0]));
    members = troop_new();
    return 0;
}

static int stop(void **state)
{
    (void)state;
    if (members) {
        troop_end(members);
    }
    proxy_stop(name);
    redis_server_stop(servers[1]);
    redis_server_stop(servers[0]);
    return 0;
}

/* Until the answer has these words in it, or `no` of them. */
static void await_answer(redis_server *server, const char *command, const char *words, bool no)
{
    const char *answer = redis_server_say(server, command);
    for (int waited = 0; (!strstr(answer, words)) != no; waited++) {
        if (waited > TROOP_WAIT_MS / 10) {
            fail_msg("%s: %s\"%s\" did not come: %s", command, no ? "the end of " : "", words,
                     answer);
        }
        troop_pause_ms(10);
        answer = redis_server_say(server, command);
    }
}

static void follow(redis_server *replica, const redis_server *primary)
{
    redis_server_say(replica, "REPLICAOF 127.0.0.1 %d", redis_server_port(primary));
    await_answer(replica, "INFO replication", "master_link_status:up", false);
}

static unsigned add(const char *const options[])
{
    char url[64];
    snprintf(url, sizeof url, "redis://127.0.0.1:%d", proxy_port(name));
    unsigned number = troop_add(members, url, options);
    troop_await(&members->members[number].started, "a start");
    return number;
}

/* How many processes are present there. */
static unsigned count_present(redis_server *server)
{
    const char *list = redis_server_say(server, "PUBSUB CHANNELS interrex:presence:*");
    unsigned count = 0;
    for (const char *at = strstr(list, "presence:"); at; at = strstr(at + 1, "presence:")) {
        count++;
    }
    return count;
}

static void await_all_present(redis_server *server)
{
    for (int waited = 0; count_present(server) != members->count; waited++) {
        if (waited > TROOP_WAIT_MS / 10) {
            fail_msg("%u of %u members are present", count_present(server), members->count);
        }
        troop_pause_ms(10);
    }
}

static void assert_one_leads(void)
{
    unsigned leaders = 0;
    for (unsigned i = 0; i < members->count; i++) {
        leaders += members->members[i].leads;
    }
    assert_int_equal(leaders, 1);
}

/* The name and the role of the primary go to the other one; connections stay as they are. */
static void fail_over(redis_server *from, redis_server *to)
{
    unsigned leader = troop_await_leader(members, TROOP_MAX);
    unsigned reigns = members->members[leader].reigns;
    proxy_redirect(name, redis_server_port(to));
    redis_server_say(to, "REPLICAOF NO ONE");
    follow(from, to);
    irx_reason reason = troop_await_end(members, leader, reigns)->reason;
    if (reason != IRX_REASON_STORE_CHANGED && reason != IRX_REASON_PRESENCE_LOST &&
        reason != IRX_REASON_CUT_OFF && reason != IRX_REASON_EXPIRED) {
        fail_msg("it ended with \"%s\"", irx_reason_text(reason));
    }
    troop_await_error(members, leader, IRX_EUNAVAILABLE);
    assert_non_null(strstr(members->members[leader].error.text, "the server is a replica"));
}

/* Everybody is at this primary, and nobody at the other server. */
static void agree(redis_server *primary, redis_server *replica, const char *const options[])
{
    await_answer(replica, "CLIENT LIST", "name=interrex", true);
    await_all_present(primary);
    unsigned leader = troop_await_leader(members, TROOP_MAX);
    unsigned reigns = members->members[leader].reigns;
    add(options);
    await_all_present(primary);
    assert_one_leads();
    assert_true(members->members[leader].leads);
    assert_int_equal(members->members[leader].reigns, reigns);
    assert_int_equal(count_present(replica), 0);
    troop_assert_no_overlap(members);
}

static void there_and_back(const char *const options[])
{
    follow(servers[1], servers[0]);
    for (int i = 0; i < MEMBERS; i++) {
        add(options);
    }
    troop_await_leader(members, TROOP_MAX);
    await_all_present(servers[0]);
    fail_over(servers[0], servers[1]);
    agree(servers[1], servers[0], options);
    fail_over(servers[1], servers[0]);
    agree(servers[0], servers[1], options);
}

static void under_safe_nobody_stays_at_a_demoted_server(void **state)
{
    (void)state;
    there_and_back(SAFE);
}

static void under_fast_nobody_stays_at_a_demoted_server(void **state)
{
    (void)state;
    there_and_back(FAST);
}

/* Nobody writes there who would be refused: followers alone are left, and they only read. */
static void who_only_reads_does_not_stay_either(void **state)
{
    static const char *const observing[] = {
        "candidate", "false", "heartbeat_ms", "100", "timeout_ms", "2500", NULL};
    (void)state;
    follow(servers[1], servers[0]);
    for (int i = 0; i < MEMBERS; i++) {
        add(observing);
    }
    await_all_present(servers[0]);
    proxy_redirect(name, redis_server_port(servers[1]));
    redis_server_say(servers[1], "REPLICAOF NO ONE");
    follow(servers[0], servers[1]);
    await_answer(servers[0], "CLIENT LIST", "name=interrex", true);
    await_all_present(servers[1]);
    unsigned newcomer = add(FAST);
    assert_int_equal(troop_await_leader(members, TROOP_MAX), newcomer);
}

/* The name leads to the replica for a while: nobody is present there, and all come back. */
static void while_the_name_leads_to_the_replica_nobody_is_there(void **state)
{
    (void)state;
    for (int i = 0; i < MEMBERS; i++) {
        add(SAFE);
    }
    unsigned leader = troop_await_leader(members, TROOP_MAX);
    unsigned reigns = members->members[leader].reigns;
    follow(servers[0], servers[1]);
    troop_await_end(members, leader, reigns);
    for (unsigned i = 0; i < members->count; i++) {
        troop_await_error(members, i, IRX_EUNAVAILABLE);
    }
    await_answer(servers[0], "PUBSUB CHANNELS interrex:presence:*", "presence:", true);
    troop_pause_ms(500); /* time to come back, if one would */
    /* An attempt is subscribed until it has read the server's role. One that came back would stay. */
    await_answer(servers[0], "PUBSUB CHANNELS interrex:presence:*", "presence:", true);
    redis_server_say(servers[0], "REPLICAOF NO ONE");
    await_all_present(servers[0]);
    troop_await_leader(members, TROOP_MAX);
    troop_assert_no_overlap(members);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, start, stop)

int main(int argc, char **argv)
{
    troop_main(argc, argv);
    const struct CMUnitTest tests[] = {
        TEST(under_safe_nobody_stays_at_a_demoted_server),
        TEST(under_fast_nobody_stays_at_a_demoted_server),
        TEST(who_only_reads_does_not_stay_either),
        TEST(while_the_name_leads_to_the_replica_nobody_is_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
