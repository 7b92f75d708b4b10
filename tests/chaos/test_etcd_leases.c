/* Members whose lease runs out, or nearly does, at one etcd. Each is a process of its own. */
#include "cmocka_all.h"
#include "etcd_server.h"
#include "handles.h"
#include "proxy.h"
#include "troop.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static etcd_server *server;
static const char *url;
static troop *members;

static const char *const DEFAULTS[] = {NULL};
/* Nothing that a test waits for can come from this timeout. */
static const char *const PATIENT[] = {"timeout_ms", "60000", NULL};

static long skew_s;

/* In the place of the C library's: a member's wall clock is off by SKEW_S of its environment. */
int clock_gettime(clockid_t clock, struct timespec *at)
{
    const int failed = (int)syscall(SYS_clock_gettime, clock, at);
    at->tv_sec += clock == CLOCK_REALTIME ? skew_s : 0;
    return failed;
}

static int start(void **state)
{
    (void)state;
    server = etcd_server_start(NULL);
    url = etcd_server_url(server);
    members = troop_new();
    return 0;
}

static int stop(void **state)
{
    (void)state;
    troop_end(members);
    etcd_server_stop(server);
    return 0;
}

static void await_leases(int count)
{
    char wanted[32];
    snprintf(wanted, sizeof wanted, "found %d leases", count);
    for (int waited = 0; !strstr(etcd_server_say(server, "lease list"), wanted); waited += 200) {
        assert_true(waited < TROOP_WAIT_MS);
        troop_pause_ms(200);
    }
}

static proxy *proxy_to_server(char through[64])
{
    proxy *made = proxy_start(atoi(strrchr(url, ':') + 1));
    snprintf(through, 64, "etcd://127.0.0.1:%d", proxy_port(made));
    return made;
}

/* Long before the others' timeout: the end of its lease is what tells. */
static void a_killed_leader_is_followed_when_its_lease_ends(void **state)
{
    (void)state;
    unsigned leader = troop_gather(members, url, DEFAULTS, 1);
    troop_gather(members, url, PATIENT, 2);
    uint64_t term = troop_term(members, leader);
    troop_kill(members, leader);
    assert_true(troop_term(members, troop_await_leader(members, leader)) > term);
    troop_assert_no_overlap(members);
}

/* Waits until the presence of the only process hangs on a lease with this TTL. */
static void await_presence_ttl(int seconds)
{
    static const char field[] = "\"Lease\" : ";
    char wanted[32];
    snprintf(wanted, sizeof wanted, "with TTL(%ds)", seconds);
    for (int waited = 0;; waited += 50) {
        const char *said =
            strstr(etcd_server_say(server, "get -w fields --prefix interrex/news/process/"), field);
        assert_non_null(said);
        const unsigned long long lease = strtoull(said + strlen(field), NULL, 10);
        if (strstr(etcd_server_say(server, "lease timetolive %llx", lease), wanted)) {
            return;
        }
        assert_true(waited < TROOP_WAIT_MS);
        troop_pause_ms(50);
    }
}

static void only_a_holder_has_the_short_presence(void **state)
{
    (void)state;
    irx_election *observer = open_election(url, "chaos", "profile", "fast", "timeout_ms", "1500",
                                           "candidate", "false", NULL);
    assert_int_equal(irx_election_start(observer), 0);
    await_members(observer, 1);
    await_presence_ttl(4);
    irx_election *holder =
        open_election(url, "chaos", "profile", "fast", "timeout_ms", "1500", NULL);
    assert_int_equal(irx_election_start(holder), 0);
    await_leading(holder);
    await_presence_ttl(2);
    assert_true(irx_election_is_leader(holder));
    irx_election_close(holder);
    irx_election_close(observer);
}

/* A large database stands still for so long while it is defragmented. */
static void a_pause_within_the_timeout_and_maintenance_depose_nobody(void **state)
{
    (void)state;
    unsigned leader = troop_gather(members, url, PATIENT, 2);
    etcd_server_signal(server, SIGSTOP);
    troop_signal(members, leader, SIGSTOP);
    troop_pause_ms(3000);
    etcd_server_signal(server, SIGCONT);
    const char *said = strstr(etcd_server_say(server, "get none -w json"), "\"revision\":");
    assert_non_null(said);
    long revision = atol(said + strlen("\"revision\":"));
    assert_non_null(strstr(etcd_server_say(server, "compact %ld", revision), "compacted"));
    troop_signal(members, leader, SIGCONT);
    assert_non_null(strstr(etcd_server_say(server, "defrag"), "Finished"));
    troop_pause_ms(500);
    assert_true(members->members[leader].leads);
    assert_int_equal(members->members[0].reigns + members->members[1].reigns, 1);

    members->members[leader].stop = true; /* which only the watch can tell in time */
    troop_await_leader(members, leader);
    troop_assert_no_overlap(members);
}

static void a_leader_that_is_cut_off_ends_before_its_lease_does(void **state)
{
    (void)state;
    char through[64];
    proxy *way = proxy_to_server(through);
    unsigned leader =
        troop_gather(members, through, (const char *[]){"timeout_ms", "3000", NULL}, 1);
    troop_gather(members, url, PATIENT, 1);
    proxy_silence(way, true);
    troop_await_leader(members, leader);
    troop_await_end(members, leader, 1);
    troop_assert_no_overlap(members);
    troop_kill(members, leader);
    proxy_stop(way);
}

/* In etcd's own recipe all of these would lead once the leader's key is gone (etcd-io/etcd#11007). */
static void candidates_that_outlive_their_leases_elect_one(void **state)
{
    (void)state;
    unsigned leader = troop_gather(members, url, PATIENT, 1);
    troop_gather(members, url, DEFAULTS, 2);
    troop_signal(members, 1, SIGSTOP);
    troop_signal(members, 2, SIGSTOP);
    await_leases(1);
    members->members[leader].stop = true;
    troop_await_end(members, leader, 1);
    troop_signal(members, 1, SIGCONT);
    troop_signal(members, 2, SIGCONT);
    troop_await_leader(members, leader);
    troop_pause_ms(500);
    troop_assert_no_overlap(members);
}

/* That recipe forgets a resignation that did not arrive, and its key stays (etcd-io/etcd#22123). */
static void a_resignation_that_was_lost_is_sent_again(void **state)
{
    (void)state;
    char through[64];
    proxy *way = proxy_to_server(through);
    irx_election *first = open_election(through, "chaos", "takeover", "safe", NULL);
    assert_int_equal(irx_election_start(first), 0);
    await_leading(first);
    unsigned next =
        troop_add(members, url, (const char *[]){"takeover", "safe", "timeout_ms", "60000", NULL});
    troop_await(&members->members[next].started, "a start");
    const unsigned connections = proxy_connections(way);
    proxy_silence(way, true);
    irx_election_resign(first);
    assert_false(irx_election_is_leader(first));
    for (int waited = 0; proxy_connections(way) == connections; waited++) {
        assert_true(waited < TROOP_WAIT_MS);
        troop_pause_ms(1);
    }
    proxy_silence(way, false);
    troop_await_leader(members, TROOP_MAX);
    irx_election_close(first);
    proxy_stop(way);
}

static void a_restored_snapshot_hands_out_no_used_term(void **state)
{
    (void)state;
    unsigned first = troop_gather(members, url, DEFAULTS, 3);
    etcd_server_save(server);
    members->members[first].stop = true;
    unsigned second = troop_await_leader(members, first);
    unsigned reigns = members->members[second].reigns;
    uint64_t term = troop_term(members, second);
    etcd_server_restore(server);
    troop_await_end(members, second, reigns);
    assert_true(troop_term(members, troop_await_leader(members, first)) > term);
    troop_assert_no_overlap(members);
}

static void members_whose_clocks_are_days_apart_take_turns(void **state)
{
    (void)state;
    static const char *const skews[] = {"86400", "-86400", "864000"};
    for (int i = 0; i < 3; i++) {
        setenv("SKEW_S", skews[i], 1);
        assert_int_equal(troop_gather(members, url, PATIENT, 1), 0);
    }
    unsetenv("SKEW_S");
    assert_true(troop_term(members, 0) / 1000 > (uint64_t)time(NULL) + 3600); /* it is off */
    troop_pause_ms(500);
    assert_int_equal(members->members[1].reigns + members->members[2].reigns, 0);
    for (unsigned leader = 0, round = 0; round < 2; round++) {
        members->members[leader].stop = true;
        troop_await_end(members, leader, 1);
        leader = troop_await_leader(members, leader);
    }
    troop_assert_no_overlap(members);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, start, stop)

int main(int argc, char **argv)
{
    const char *skew = getenv("SKEW_S");
    skew_s = skew ? atol(skew) : 0;
    troop_main(argc, argv);
    const struct CMUnitTest tests[] = {
        TEST(a_killed_leader_is_followed_when_its_lease_ends),
        TEST(only_a_holder_has_the_short_presence),
        TEST(a_pause_within_the_timeout_and_maintenance_depose_nobody),
        TEST(a_leader_that_is_cut_off_ends_before_its_lease_does),
        TEST(candidates_that_outlive_their_leases_elect_one),
        TEST(a_resignation_that_was_lost_is_sent_again),
        TEST(a_restored_snapshot_hands_out_no_used_term),
        TEST(members_whose_clocks_are_days_apart_take_turns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
