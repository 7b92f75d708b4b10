/* Elections in an etcd cluster whose members die, freeze and hand over. Each member of an election is a
 * process of its own. */
#include "cmocka_all.h"
#include "etcd_cluster.h"
#include "handles.h"
#include "troop.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

enum { MEMBERS = 3 };

static etcd_cluster *cluster;
static troop *members;

static const char *const SAFE[] = {"takeover", "safe", "heartbeat_ms", "100", "timeout_ms",
                                   "4000",     NULL};

static int start(void **state)
{
    (void)state;
    cluster = etcd_cluster_start();
    members = troop_new();
    return 0;
}

static int stop(void **state)
{
    (void)state;
    troop_end(members);
    etcd_cluster_stop(cluster);
    return 0;
}

/* As the last member of the cluster sees it. */
static void await_renewal(const char *name)
{
    char before[1024] = "";
    for (const int64_t end_ms = now_ms() + TROOP_WAIT_MS;; troop_pause_ms(50)) {
        const char *said =
            etcd_server_say(cluster->members[ETCD_MEMBERS - 1], "get interrex/record/%s", name);
        const char *beat = strstr(said, "\"beat\"");
        if (beat && before[0] && strcmp(beat, before) != 0) {
            return;
        }
        snprintf(before, sizeof before, "%s", beat ? beat : "");
        assert_true(now_ms() < end_ms);
    }
}

/* Three leaders renew 50 times a second each, and each of them at another server. */
static void moving_the_leader_of_the_cluster_deposes_nobody(void **state)
{
    (void)state;
    static const char *const names[ETCD_MEMBERS] = {"a", "b", "c"};
    irx_election *elections[ETCD_MEMBERS];
    for (int i = 0; i < ETCD_MEMBERS; i++) {
        elections[i] = open_election(etcd_server_url(cluster->members[i]), names[i], "heartbeat_ms",
                                     "20", "timeout_ms", "15000", NULL);
        assert_int_equal(irx_election_start(elections[i]), 0);
        await_leading(elections[i]);
    }
    for (int round = 0; round < ETCD_MEMBERS; round++) {
        int from = etcd_cluster_await_leader(cluster, -1);
        const etcd_server *to = cluster->members[(from + 1) % ETCD_MEMBERS];
        char id[17];
        assert_int_equal(sscanf(etcd_server_say(to, "endpoint status"), "%*s %16[0-9a-f]", id), 1);
        etcd_server_say(cluster->members[from], "move-leader %s", id);
        etcd_cluster_await_leader(cluster, from);
    }
    for (int i = 0; i < ETCD_MEMBERS; i++) {
        await_renewal(names[i]);
        assert_true(irx_election_is_leader(elections[i]));
        assert_true(no_event_waits(elections[i], IRX_DEFEATED));
        irx_election_close(elections[i]);
    }
}

static void the_election_outlives_the_leader_of_the_cluster(void **state)
{
    (void)state;
    troop_gather(members, cluster->url, SAFE, MEMBERS);
    for (int round = 0; round < ETCD_MEMBERS; round++) {
        int first = etcd_cluster_await_leader(cluster, -1);
        etcd_server_kill(cluster->members[first]);
        etcd_cluster_await_leader(cluster, first);
        troop_await_leader(members, TROOP_MAX);
        etcd_server_restart(cluster->members[first], true);
    }
    troop_assert_no_overlap(members);
}

/* All are connected to the first one of the URL, which says nothing any more. */
static void a_frozen_server_is_left(void **state)
{
    (void)state;
    troop_gather(members, cluster->url, SAFE, MEMBERS);
    etcd_server_signal(cluster->members[0], SIGSTOP);
    await_renewal("chaos");
    /* A newcomer begins with the frozen one, too. */
    troop_await(&members->members[troop_add(members, cluster->url, SAFE)].started, "a start");
    troop_await_leader(members, TROOP_MAX);
    etcd_server_signal(cluster->members[0], SIGCONT);
    troop_pause_ms(500); /* what it still has to do changes nothing */
    troop_await_leader(members, TROOP_MAX);
    troop_assert_no_overlap(members);
}

static void without_a_quorum_nobody_leads(void **state)
{
    (void)state;
    unsigned leader = troop_gather(members, cluster->url, SAFE, MEMBERS);
    unsigned reigns = members->members[leader].reigns;
    uint64_t term = troop_term(members, leader);
    etcd_server_kill(cluster->members[1]);
    etcd_server_kill(cluster->members[2]);
    troop_await_end(members, leader, reigns);
    unsigned newcomer = troop_add(members, etcd_server_url(cluster->members[0]), SAFE);
    troop_await_error(members, newcomer, IRX_EUNAVAILABLE); /* the one that is left says so */
    etcd_server_restart(cluster->members[1], false);
    etcd_server_restart(cluster->members[2], true);
    assert_true(troop_term(members, troop_await_leader(members, TROOP_MAX)) > term);
    troop_assert_no_overlap(members);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, start, stop)

int main(int argc, char **argv)
{
    troop_main(argc, argv);
    const struct CMUnitTest tests[] = {
        TEST(moving_the_leader_of_the_cluster_deposes_nobody),
        TEST(the_election_outlives_the_leader_of_the_cluster),
        TEST(a_frozen_server_is_left),
        TEST(without_a_quorum_nobody_leads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
