/* Whole elections on PostgreSQL, each member a process, under the faults that a server, its
 * operator and the way to it can have. The members' role has the few rights that the pages name.
 * Under takeover safe never two believe to lead at one instant; whatever ends a leadership has its
 * reason; whatever is wrong with the server is told with its code; and in the end somebody leads.
 * What befalls the server is in postgres_servers.c, the table in postgres_tables.c, and the members'
 * sessions in postgres_sessions.c. */
#include "interrex.h"
#include "postgres.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

static postgres_server *shared; /* by all tests that need none of their own */
postgres_server *server;
troop *members;

const char *const SAFE[] = {"takeover", "safe", "heartbeat_ms", "100", "timeout_ms", "500", NULL};
const char *const FAST[] = {"heartbeat_ms", "100", "timeout_ms", "500", NULL};
const char *const LONGER[] = {"takeover", "safe", "heartbeat_ms", "100", "timeout_ms",
                              "2500",     NULL};
const char *const STEADY[] = {"takeover", "safe", "heartbeat_ms", "100", "timeout_ms",
                              "20000",    NULL};
const char *const PATIENT[] = {"heartbeat_ms", "1000", "timeout_ms", "120000", NULL};

void give_table(postgres_server *to)
{
    char text[8192];
    assert_in_range(irx_schema(NULL, NULL, text, sizeof text), 1, sizeof text - 1);
    said(to, "", "DROP TABLE IF EXISTS interrex_ledger");
    assert_int_not_equal(postgres_server_say(to, "%s", text)[0], '-');
    said(to, "",
         "GRANT SELECT, INSERT, UPDATE ON interrex_ledger TO worker;"
         "GRANT USAGE ON SCHEMA app TO public; REVOKE CREATE ON SCHEMA app FROM worker");
}

void said(postgres_server *by, const char *expected, const char *sql)
{
    const char *reply = postgres_server_say(by, "%s", sql);
    if (strcmp(reply, expected) != 0) {
        fail_msg("%s: \"%s\", not \"%s\"", sql, reply, expected);
    }
}

static int open_server(void **state)
{
    (void)state;
    shared = postgres_server_start(NULL);
    said(shared, "", "CREATE ROLE worker LOGIN");
    return 0;
}

static int close_server(void **state)
{
    (void)state;
    postgres_server_stop(shared);
    return 0;
}

static int start(void **state)
{
    (void)state;
    server = shared;
    members = troop_new();
    /* What a test that failed may have left. */
    postgres_server_say(server, "SET default_transaction_read_only = off;"
                                "ALTER ROLE worker RESET ALL");
    postgres_server_say(server, "SET default_transaction_read_only = off;"
                                "ALTER DATABASE postgres RESET ALL");
    give_table(server);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    if (members) {
        troop_end(members);
    }
    if (server != shared) {
        postgres_server_stop(server);
    }
    return 0;
}

void take_server(const postgres_options *options)
{
    server = postgres_server_start(options);
    said(server, "", "CREATE ROLE worker LOGIN");
    give_table(server);
}

/* A member whose sessions are called by its number: m0, m1, ... */
unsigned add_by(int port, const char *const options[])
{
    char url[128];
    snprintf(url, sizeof url, "postgres://worker@127.0.0.1:%d/postgres?application_name=m%u", port,
             members->count);
    return troop_add(members, url, options);
}

/* The first one leads, and the others find its presence noted: one that leads before it is present
 * is not watched until their next reading. */
unsigned gather(unsigned count, const char *const options[])
{
    unsigned before = members->count;
    add_by(postgres_server_port(server), options);
    troop_await(&members->members[before].started, "a start");
    troop_await_leader(members, TROOP_MAX);
    postgres_server_await(server, "t", "SELECT bool_and(presence_seen) FROM interrex_ledger");
    for (unsigned i = 1; i < count; i++) {
        add_by(postgres_server_port(server), options);
    }
    for (unsigned i = before; i < members->count; i++) {
        troop_await(&members->members[i].started, "a start");
    }
    return troop_await_leader(members, TROOP_MAX);
}

/* A little of everything, in an order that a seed gives. */
static void a_bad_day(void **state)
{
    (void)state;
    uint64_t random = 20261121;
    gather(3, SAFE);
    for (int i = 0; i < 12; i++) {
        random = random * 6364136223846793005u + 1442695040888963407u;
        unsigned member = (unsigned)(random >> 40) % 3;
        switch ((random >> 50) % 6) {
        case 0:
        case 1:
            postgres_server_say(server,
                                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
                                " WHERE usename = 'worker' AND pid %% 3 = %u",
                                member);
            break;
        case 2: postgres_server_say(server, "DELETE FROM interrex_ledger"); break;
        case 3: give_table(server); break;
        case 4:
            troop_signal(members, member, SIGSTOP);
            troop_pause_ms((int)(random >> 33) % 900);
            troop_signal(members, member, SIGCONT);
            break;
        default: postgres_server_kill(server); postgres_server_restart(server);
        }
        troop_pause_ms((int)(random >> 35) % 700);
        troop_assert_no_overlap(members);
    }
    troop_await_leader(members, TROOP_MAX);
    troop_assert_no_overlap(members);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)

int main(int argc, char **argv)
{
    troop_main(argc, argv);
    const char *part = argc > 1 ? argv[1] : ""; /* or all; and of that what a pattern names */
    if (argc > 2) {
        cmocka_set_test_filter(argv[2]);
    }
    const struct CMUnitTest servers[] = {
        TEST(a_server_that_restarts),
        TEST(a_restart_within_the_lease_is_another_store),
        TEST(a_server_that_is_down_at_start),
        TEST(a_server_that_hangs),
        TEST(a_leader_behind_a_silent_network_says_no_first),
        TEST(a_stop_ends_though_the_server_is_silent),
        TEST(a_fail_over_that_lost_nothing),
        TEST(a_fail_over_that_lost_a_term),
        TEST(a_promotion_beside_a_primary_that_hangs),
        TEST(a_url_that_names_a_standby),
        TEST(a_table_that_is_made_anew),
        TEST(a_table_full_of_the_dead_takes_newcomers),
        TEST(a_table_that_is_emptied),
        TEST(a_row_that_is_deleted),
        TEST(a_newcomer_after_a_wipe_waits_for_a_leader_it_can_not_know),
        TEST(rights_that_are_withdrawn),
        TEST(a_schema_that_is_closed),
        TEST(a_column_that_is_gone),
        TEST(a_table_that_is_dropped),
        TEST(a_table_that_is_not_to_be_created),
        TEST(a_foreign_table_is_left_alone),
        TEST(a_full_connection_table),
        TEST(a_bad_day),
    };
    const struct CMUnitTest sessions[] = {
        TEST(a_killed_leader_is_followed_by_the_waiting_line),
        TEST(under_fast_a_lost_presence_ends_the_term),
        TEST(a_lost_command_session_costs_nothing),
        TEST(a_lost_line_of_the_watch_is_drawn_anew),
        TEST(under_safe_all_sessions_may_end),
        TEST(a_forked_child_keeps_nothing_of_its_parent_alive),
        TEST(settings_of_others_do_not_reach_us),
        TEST(costly_plans_do_not_reach_us),
        TEST(locks_do_not_stack),
        TEST(a_watch_holds_nobody_back),
        TEST(a_row_that_is_locked),
        TEST(a_table_that_is_locked),
    };
    int failed = 0;
    if (strcmp(part, "sessions") != 0) {
        failed += cmocka_run_group_tests(servers, open_server, close_server);
    }
    if (strcmp(part, "servers") != 0) {
        failed += cmocka_run_group_tests(sessions, open_server, close_server);
    }
    return failed;
}
