/* In a large election on Redis, a member that has not asked for the list receives only its front.
 * Each member here has a connection and a table of its own, as a process would. */
#include "cmocka_all.h"
#include "handles.h"
#include "redis_own.h"
#include "runtime/election.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY "interrex:{crowd}"

enum { MEMBERS = 40, FILLERS = 600, ROW_BYTES = 60, LAST = MEMBERS - 1 };

static irx_election *member[MEMBERS];
static unsigned opened;

/* Elections share a connection only if they have the same maxMembers. */
static irx_election *start_at(const char *url, const char *heartbeat_ms, const char *timeout_ms)
{
    char most[12];
    snprintf(most, sizeof most, "%u", 1000 + opened++);
    irx_election *election = open_election(url, "crowd", "heartbeat_ms", heartbeat_ms, "timeout_ms",
                                           timeout_ms, "max_members", most, "links", "off", NULL);
    assert_int_equal(irx_election_start(election), 0);
    expect_event(election, IRX_STARTED);
    return election;
}

static irx_election *start_member(void)
{
    return start_at(redis_server_url(server), "60000", "300000");
}

static long stat_of(const char *section, const char *name)
{
    const char *found = strstr(redis_server_say(server, "INFO %s", section), name);
    return found ? strtol(found + strlen(name), NULL, 10) : 0;
}

static long scans(void)
{
    return stat_of("commandstats", "cmdstat_hgetall:calls=");
}

static size_t count_of(irx_election *election)
{
    irx_member_info *members;
    size_t count;
    assert_int_equal(irx_election_members(election, &members, &count), 0);
    irx_members_free(members);
    return count;
}

/* The rows that a member holds once it knows that there are so many, without asking for the list. */
static size_t rows_held(irx_election *election, size_t total)
{
    for (const int64_t until_ms = now_ms() + PATIENCE_MS;; sleep_ms(1)) {
        assert_true(now_ms() < until_ms);
        pthread_mutex_lock(&election->lock);
        const irx__roster roster = election->roster;
        pthread_mutex_unlock(&election->lock);
        if (roster.count + roster.omitted == total) {
            return roster.count;
        }
    }
}

static uint64_t operations_of(irx_election *election)
{
    irx_metrics metrics;
    assert_int_equal(irx_election_metrics(election, &metrics), 0);
    return metrics.operations;
}

static irx_id id_of(irx_election *election)
{
    irx_status status;
    assert_int_equal(irx_election_status(election, &status), 0);
    return status.session;
}

static int gather(void **state)
{
    (void)state;
    redis_server_say(server, "FLUSHALL");
    for (int i = 0; i < MEMBERS; i++) {
        member[i] = start_member();
        await_leading(member[0]);
    }
    return 0;
}

static int part(void **state)
{
    (void)state;
    for (int i = LAST; i >= 0; i--) {
        irx_election_close(member[i]);
    }
    return 0;
}

static void a_join_receives_no_table(void **state)
{
    (void)state;
    for (int i = 0; i < FILLERS; i++) {
        redis_server_say(server, "HSET " KEY ":members %032d %s", i + 1, "35 - 0 an observer");
    }
    const long before = stat_of("stats", "total_net_output_bytes:");
    irx_election *newcomer = start_member();
    assert_in_range(stat_of("stats", "total_net_output_bytes:") - before, 1,
                    FILLERS * ROW_BYTES / 3);
    irx_election_close(newcomer);
}

static void the_first_call_of_members_lists_everybody(void **state)
{
    (void)state;
    assert_int_equal(rows_held(member[LAST], MEMBERS), 9);
    const long scanned = scans();
    assert_int_equal(count_of(member[LAST]), MEMBERS);
    assert_int_equal(scans() - scanned, 1);
    irx_election *newcomer = start_member();
    const long with_handshake = scans();
    uint64_t ticket;
    assert_int_equal(irx_election_refresh_members(member[LAST], &ticket), 0);
    expect_event(member[LAST], IRX_SETTLED);
    assert_int_equal(count_of(member[LAST]), MEMBERS + 1);
    assert_int_equal(scans(), with_handshake); /* from now on it receives changes */
    irx_election_close(newcomer);
}

static void two_distant_members_exchange_messages(void **state)
{
    (void)state;
    irx_election *asking = member[LAST], *answering = member[LAST - 1];
    assert_int_equal(irx_election_send(asking, IRX_TO_MEMBER, id_of(answering), "?", 1, NULL), 0);
    irx_event *question = await_event(answering, IRX_MESSAGE);
    assert_int_equal(irx_election_send(answering, IRX_TO_MEMBER, question->from, "!", 1, NULL), 0);
    irx_event_free(question);
    expect_event(asking, IRX_MESSAGE);
}

static void a_broadcast_fetches_no_table(void **state)
{
    (void)state;
    const uint64_t before = operations_of(member[LAST - 1]);
    assert_int_equal(irx_election_send(member[20], IRX_TO_ALL, (irx_id){0, 0}, "!", 1, NULL), 0);
    expect_event(member[LAST - 1], IRX_MESSAGE);
    assert_int_equal(operations_of(member[LAST - 1]), before);
    expect_event(member[LAST], IRX_MESSAGE);
    assert_int_equal(rows_held(member[LAST], MEMBERS), 9);
}

/* Rows that leave the front are replaced from the table, until too few are left before the member. */
static void a_distant_member_that_nears_the_front_fetches_the_table(void **state)
{
    (void)state;
    for (int i = 0; i < MEMBERS; i++) {
        redis_server_say(server, "HSET " KEY ":members %032d %s", i + 1, "35 - 0 an observer");
    }
    for (int i = 1; i < LAST - 8; i++) {
        irx_election_stop(member[i]);
        expect_event(member[i], IRX_STOPPED);
    }
    redis_server_say(server, "PUBLISH " KEY ":changed:0 %s", "");
    assert_int_equal(rows_held(member[LAST - 1], MEMBERS + 10), 9); /* behind eight candidates */
    assert_int_equal(rows_held(member[LAST - 2], MEMBERS + 10), MEMBERS + 10);
}

static void rejoin_with(int index, const char *priority)
{
    char most[12];
    snprintf(most, sizeof most, "%u", 1000 + opened++);
    irx_election_close(member[index]);
    member[index] =
        open_election(redis_server_url(server), "crowd", "heartbeat_ms", "60000", "timeout_ms",
                      "300000", "max_members", most, "links", "off", "priority", priority, NULL);
    assert_int_equal(irx_election_start(member[index]), 0);
    expect_event(member[index], IRX_STARTED);
}

static void await_whole_table(irx_election *election)
{
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; rows_held(election, MEMBERS) < MEMBERS;
         sleep_ms(1)) {
        assert_true(now_ms() < until_ms);
    }
}

/* On a busy machine it may lose a race of a few milliseconds; by age it would lose them all. */
static void a_distant_member_of_higher_priority_succeeds_the_leader(void **state)
{
    (void)state;
    rejoin_with(LAST, "1");
    await_whole_table(member[LAST]);
    for (int leader = 0, round = 0; leader != LAST; round++) {
        assert_true(round < 3);
        assert_int_equal(irx_election_resign(member[leader]), 0);
        for (const int64_t until_ms = now_ms() + PATIENCE_MS;
             !irx_election_is_leader(member[leader]); sleep_ms(1)) {
            assert_true(now_ms() < until_ms);
            leader = (leader + 1) % MEMBERS;
        }
    }
}

static void a_front_of_lower_priority_makes_a_member_fetch_the_table(void **state)
{
    (void)state;
    rejoin_with(1, "-1");
    for (int i = 2; i < MEMBERS; i++) {
        rejoin_with(i, "0");
    }
    await_whole_table(member[LAST]);
}

static void a_distant_member_can_be_given_the_lead_and_pass_it_on(void **state)
{
    (void)state;
    uint64_t ticket;
    assert_int_equal(irx_election_refresh_members(member[0], &ticket), 0);
    expect_event(member[0], IRX_SETTLED);
    assert_int_equal(irx_election_transfer(member[0], id_of(member[LAST])), 0);
    await_leading(member[LAST]);
    irx_member_info *leader;
    for (const int64_t until_ms = now_ms() + PATIENCE_MS;
         irx_election_member(member[LAST - 2], id_of(member[LAST]), &leader) != 0; sleep_ms(1)) {
        assert_true(now_ms() < until_ms);
    }
    irx_members_free(leader);
    assert_int_equal(rows_held(member[LAST - 2], MEMBERS), 10);
    assert_int_equal(irx_election_transfer(member[LAST], id_of(member[LAST - 1])), 0);
    await_leading(member[LAST - 1]);
}

static void a_silent_server_leaves_the_front_until_it_answers(void **state)
{
    (void)state;
    irx_election *newcomer = start_at(redis_server_url(server), "100", "900");
    redis_server_signal(server, SIGSTOP);
    const size_t meanwhile = count_of(newcomer);
    redis_server_signal(server, SIGCONT);
    assert_int_equal(meanwhile, 9);
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; count_of(newcomer) != MEMBERS + 1;) {
        assert_true(now_ms() < until_ms);
        sleep_ms(1);
    }
    irx_election_close(newcomer);
}

static void an_acl_without_the_log_still_admits_a_member(void **state)
{
    (void)state;
    char url[96];
    redis_server_say(server, "ACL SETUSER narrow on >secret &* +@all ~interrex:store ~" KEY " ~" KEY
                             ":members");
    snprintf(url, sizeof url, "redis://narrow:secret@127.0.0.1:%d", redis_server_port(server));
    irx_election *narrow = start_at(url, "60000", "300000");
    assert_int_equal(count_of(narrow), MEMBERS + 1);
    uint64_t ticket;
    assert_int_equal(irx_election_refresh_members(member[0], &ticket), 0);
    expect_event(member[0], IRX_SETTLED);
    assert_int_equal(irx_election_transfer(member[0], id_of(narrow)), 0);
    await_leading(narrow);
    assert_true(no_event_waits(narrow, IRX_ERROR));
    irx_election_close(narrow);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, gather, part)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_join_receives_no_table),
        TEST(the_first_call_of_members_lists_everybody),
        TEST(two_distant_members_exchange_messages),
        TEST(a_broadcast_fetches_no_table),
        TEST(a_distant_member_can_be_given_the_lead_and_pass_it_on),
        TEST(a_distant_member_that_nears_the_front_fetches_the_table),
        TEST(a_distant_member_of_higher_priority_succeeds_the_leader),
        TEST(a_front_of_lower_priority_makes_a_member_fetch_the_table),
        TEST(a_silent_server_leaves_the_front_until_it_answers),
        TEST(an_acl_without_the_log_still_admits_a_member),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
