/* A close without a stop, as at the exit of a process, while the store is slow or hangs. */
#include "cmocka_all.h"
#include "handles.h"
#include "proxy.h"
#include "redis_server.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* No test waits for this timeout. */
#define PATIENT "heartbeat_ms", "60000", "timeout_ms", "600000", "links", "off"

/* More than a standby's close waits for. */
enum { DISTANCE_MS = 80 };

static irx_election *join(redis_server *server, const char *name)
{
    irx_election *e = open_election(redis_server_url(server), name, PATIENT, NULL);
    assert_int_equal(irx_election_start(e), 0);
    return e;
}

/* Such a standby sends nothing between its heartbeats. */
static irx_election *join_steadily(const char *url)
{
    irx_election *e = open_election(url, "billing", PATIENT, "profile", "steady", NULL);
    assert_int_equal(irx_election_start(e), 0);
    return e;
}

static const char *url_of(const proxy *route)
{
    static char url[40];
    snprintf(url, sizeof url, "redis://127.0.0.1:%d", proxy_port(route));
    return url;
}

static void a_leader_waits_for_a_slow_store(void **state)
{
    (void)state;
    redis_server *server = redis_server_start(NULL);
    irx_election *leader = join(server, "billing");
    await_leading(leader);
    assert_string_equal(redis_server_say(server, "CLIENT PAUSE 150 WRITE"), "OK");
    irx_election_close(leader);
    assert_string_equal(redis_server_say(server, "HGET interrex:{billing} session"), "");
    redis_server_stop(server);
}

/* If each waited for as long as the first, the alarm would end the program. */
static void a_store_that_hangs_is_waited_for_once(void **state)
{
    (void)state;
    enum { LEADERS = 100, ALARM_S = 90 };
    irx_election *leaders[LEADERS];
    redis_server *server = redis_server_start(NULL);
    for (int i = 0; i < LEADERS; i++) {
        char name[16];
        snprintf(name, sizeof name, "job %d", i);
        leaders[i] = join(server, name);
        await_leading(leaders[i]);
    }
    redis_server_signal(server, SIGSTOP);
    alarm(ALARM_S);
    for (int i = 0; i < LEADERS; i++) {
        assert_true(irx_election_is_leader(leaders[i]));
        irx_election_close(leaders[i]);
    }
    alarm(0);
    redis_server_stop(server);
}

static void a_store_that_hangs_does_not_hurry_the_release_on_another(void **state)
{
    (void)state;
    redis_server *hung = redis_server_start(NULL), *slow = redis_server_start(NULL);
    irx_election *first = join(hung, "billing"), *second = join(slow, "billing");
    await_leading(first);
    await_leading(second);
    redis_server_signal(hung, SIGSTOP);
    irx_election_close(first);
    assert_string_equal(redis_server_say(slow, "CLIENT PAUSE 150 WRITE"), "OK");
    irx_election_close(second);
    assert_string_equal(redis_server_say(slow, "HGET interrex:{billing} session"), "");
    redis_server_stop(hung);
    redis_server_stop(slow);
}

static long long term_in(redis_server *server)
{
    return strtoll(redis_server_say(server, "HGET interrex:{billing} term"), NULL, 10);
}

static void a_close_waits_to_release_a_claim_that_is_under_way(void **state)
{
    (void)state;
    redis_server *server = redis_server_start(NULL);
    proxy *route = proxy_start(redis_server_port(server));
    irx_election *leader = join_steadily(redis_server_url(server));
    await_leading(leader);
    irx_election *heir = join_steadily(url_of(route));
    await_following(heir);
    unsigned pieces;
    do {
        pieces = proxy_pieces(route);
        sleep_ms(300);
    } while (proxy_pieces(route) != pieces);
    const long long term = term_in(server);
    proxy_delay(route, DISTANCE_MS);
    irx_election_close(leader);
    /* It reads the record, and then claims. */
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; proxy_pieces(route) < pieces + 2;) {
        assert_true(now_ms() < until_ms);
        sleep_ms(1);
    }
    irx_election_close(heir);
    assert_true(term_in(server) > term);
    assert_string_equal(redis_server_say(server, "HGET interrex:{billing} session"), "");
    proxy_stop(route);
    redis_server_stop(server);
}

static void a_group_releases_its_partitions_together(void **state)
{
    (void)state;
    enum { COUNT = 100 };
    static const char count_held[] =
        "local held = 0 for _, key in ipairs(redis.call('KEYS', '*')) do "
        "local session = redis.pcall('HGET', key, 'session') "
        "if type(session) == 'string' and session ~= '' then held = held + 1 end "
        "end return held";
    redis_server *server = redis_server_start(NULL);
    proxy *route = proxy_start(redis_server_port(server));
    irx_options *options = options_of("shards", PATIENT, NULL);
    irx_partitions *group;
    assert_int_equal(irx_partitions_open(&group, url_of(route), options, NULL, COUNT, 1, NULL), 0);
    irx_options_free(options);
    assert_int_equal(irx_partitions_start(group), 0);
    for (size_t p = 0; p < COUNT; p++) {
        await_leading(irx_partitions_election(group, p));
    }
    assert_true(strtol(redis_server_say(server, "EVAL %s 0", count_held), NULL, 10) >= COUNT);
    const unsigned pieces = proxy_pieces(route);
    proxy_delay(route, DISTANCE_MS);
    irx_partitions_close(group);
    assert_string_equal(redis_server_say(server, "EVAL %s 0", count_held), "0");
    assert_true(proxy_pieces(route) - pieces < COUNT / 2);
    proxy_stop(route);
    redis_server_stop(server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_waits_for_a_slow_store),
        cmocka_unit_test(a_store_that_hangs_is_waited_for_once),
        cmocka_unit_test(a_store_that_hangs_does_not_hurry_the_release_on_another),
        cmocka_unit_test(a_close_waits_to_release_a_claim_that_is_under_way),
        cmocka_unit_test(a_group_releases_its_partitions_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
