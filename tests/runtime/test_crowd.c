/* How the members of a large election on Redis join, and who reads when they leave. The timeout is
 * longer than the test, so nobody polls. */
#include "cmocka_all.h"
#include "handles.h"
#include "redis_own.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS = 48, LEAVING = 30 };

static irx_election *member[MEMBERS];

static uint64_t operations_of(irx_election *election)
{
    irx_metrics metrics;
    assert_int_equal(irx_election_metrics(election, &metrics), 0);
    return metrics.operations;
}

static void await_count(irx_election *election, size_t wanted)
{
    size_t count = 0;
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; count != wanted; sleep_ms(1)) {
        irx_member_info *members;
        assert_true(now_ms() < until_ms);
        assert_int_equal(irx_election_members(election, &members, &count), 0);
        irx_members_free(members);
    }
}

static irx_election *start_member(void)
{
    irx_election *election = open_election(redis_server_url(server), "crowd", "heartbeat_ms",
                                           "60000", "timeout_ms", "300000", NULL);
    assert_int_equal(irx_election_start(election), 0);
    return election;
}

static int gather(void **state)
{
    (void)state;
    redis_server_say(server, "FLUSHALL");
    for (int i = 0; i < MEMBERS; i++) {
        member[i] = start_member();
        expect_event(member[i], IRX_STARTED);
        await_leading(member[0]);
    }
    return 0;
}

static int part(void **state)
{
    (void)state;
    for (int i = MEMBERS - 1; i >= 0; i--) {
        irx_election_close(member[i]);
    }
    return 0;
}

static void expect_front_to_know(void)
{
    await_count(member[0], MEMBERS - LEAVING);
    await_count(member[LEAVING + 1], MEMBERS - LEAVING);
    await_count(member[LEAVING + 2], MEMBERS - LEAVING);
}

static void only_the_front_reads_when_members_leave_in_turn(void **state)
{
    (void)state;
    const uint64_t first = operations_of(member[LEAVING + 1]);
    const uint64_t last = operations_of(member[MEMBERS - 1]);
    for (int i = 1; i <= LEAVING; i++) {
        irx_election_stop(member[i]);
        expect_event(member[i], IRX_STOPPED);
    }
    expect_front_to_know();
    assert_in_range(operations_of(member[LEAVING + 1]) - first, 1, 4);
    assert_in_range(operations_of(member[MEMBERS - 1]) - last, 0, 1);

    irx_election_stop(member[0]); /* a release still reaches everybody */
    await_leading(member[LEAVING + 1]);
    await_count(member[MEMBERS - 1], MEMBERS - LEAVING - 1);
}

static void the_front_reads_when_members_leave_at_once(void **state)
{
    (void)state;
    for (int i = LEAVING; i >= 1; i--) {
        irx_election_stop(member[i]);
    }
    expect_front_to_know();
}

/* With four in flight, the server needs at least one read of its socket for every four. */
static void joins_and_departures_take_turns(void **state)
{
    enum { JOINING = 200 };
    static const char name[] = "total_reads_processed:";
    irx_election *joining[JOINING];
    (void)state;
    redis_server_say(server, "CONFIG RESETSTAT");
    redis_server_signal(server, SIGSTOP);
    for (int i = 0; i < JOINING; i++) {
        joining[i] = start_member();
    }
    redis_server_signal(server, SIGCONT);
    for (int i = 0; i < JOINING; i++) {
        expect_event(joining[i], IRX_STARTED);
    }
    const char *reads = strstr(redis_server_say(server, "INFO stats"), name);
    assert_non_null(reads);
    assert_true(strtol(reads + strlen(name), NULL, 10) >= JOINING / 4);

    redis_server_say(server, "CONFIG RESETSTAT");
    redis_server_signal(server, SIGSTOP);
    for (int i = JOINING - 1; i >= 0; i--) {
        irx_election_stop(joining[i]);
    }
    redis_server_signal(server, SIGCONT);
    for (int i = 0; i < JOINING; i++) {
        expect_event(joining[i], IRX_STOPPED);
    }
    reads = strstr(redis_server_say(server, "INFO stats"), name);
    assert_true(strtol(reads + strlen(name), NULL, 10) >= JOINING / 4);
    assert_string_equal(redis_server_say(server, "HLEN interrex:{crowd}:members"), "2");
    for (int i = 0; i < JOINING; i++) {
        irx_election_close(joining[i]);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, gather, part)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(joins_and_departures_take_turns),
        TEST(only_the_front_reads_when_members_leave_in_turn),
        TEST(the_front_reads_when_members_leave_at_once),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
