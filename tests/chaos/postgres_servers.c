/* Elections whose server restarts, hangs, goes silent, is followed by another one, or is full. */
#include "os/clock.h"
#include "postgres.h"
#include "proxy.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Nothing that was confirmed after `since_ns` can have carried a belief beyond this. */
static void assert_over_by(const troop_reign *reign, int64_t since_ns, int64_t timeout_ms)
{
    if (reign->last_ns > since_ns + timeout_ms * 1000000) {
        fail_msg("it believed %.3f ms too long",
                 (double)(reign->last_ns - since_ns) / 1e6 - (double)timeout_ms);
    }
}

/* ---- the server goes and comes --------------------------------------------------------------- */

/* A restart that kept its epoch would let renewals go on over a ledger of before; one that killed
 * a member, or handed a token out twice, shows here. */
void a_server_that_restarts(void **state)
{
    (void)state;
    unsigned leader = gather(3, SAFE);
    for (int how = 0; how < 3; how++) {
        unsigned reigns = members->members[leader].reigns;
        if (how == 2) {
            postgres_server_kill(server);
        } else {
            postgres_server_shutdown(server, how == 1);
        }
        postgres_server_restart(server);
        troop_assert_reason_or_deadline(troop_await_end(members, leader, reigns),
                                        IRX_REASON_STORE_CHANGED);
        leader = troop_await_leader(members, TROOP_MAX);
        troop_assert_no_overlap(members);
    }
}

/* With a lease that outlasts the restart it is the epoch, and nothing else, that ends the term. */
void a_restart_within_the_lease_is_another_store(void **state)
{
    (void)state;
    unsigned leader = gather(2, LONGER);
    int64_t began_ns = irx__clock_boot_ns();
    postgres_server_kill(server);
    postgres_server_restart(server);
    const troop_reign *ended = troop_await_end(members, leader, 1);
    if (irx__clock_boot_ns() - began_ns < 1500 * INT64_C(1000000)) {
        assert_int_equal(ended->reason, IRX_REASON_STORE_CHANGED);
    }
    troop_await_leader(members, TROOP_MAX);
    troop_assert_no_overlap(members);
}

/* Members that start before their server does, and one that hangs at a stopped server's door. */
void a_server_that_is_down_at_start(void **state)
{
    (void)state;
    postgres_server_shutdown(server, false);
    unsigned first = add_by(postgres_server_port(server), SAFE);
    troop_await_error(members, first, IRX_EUNREACHABLE);
    assert_false(members->members[first].started);
    postgres_server_restart(server);
    troop_await(&members->members[first].started, "a start");
    troop_await_leader(members, TROOP_MAX);
}

/* A leader that waits for its server's answer must not believe longer than its lease. */
void a_server_that_hangs(void **state)
{
    (void)state;
    unsigned leader = gather(2, SAFE);
    for (int whole = 0; whole < 2; whole++) {
        unsigned reigns = members->members[leader].reigns;
        postgres_server_signal_all(server, SIGSTOP);
        int64_t stopped_ns = irx__clock_boot_ns();
        const troop_reign *ended = troop_await_end(members, leader, reigns);
        assert_over_by(ended, stopped_ns, 500);
        troop_assert_reason(ended, IRX_REASON_EXPIRED, IRX_REASON_CUT_OFF);
        postgres_server_signal_all(server, SIGCONT);
        leader = troop_await_leader(members, TROOP_MAX);
        troop_assert_no_overlap(members);
    }
}

void a_leader_behind_a_silent_network_says_no_first(void **state)
{
    (void)state;
    proxy *ways[3];
    for (int i = 0; i < 3; i++) {
        ways[i] = proxy_start(postgres_server_port(server));
        add_by(proxy_port(ways[i]), SAFE);
    }
    unsigned leader = troop_await_leader(members, TROOP_MAX);
    proxy_silence(ways[leader], true);
    int64_t silent_ns = irx__clock_boot_ns();
    unsigned next = troop_await_leader(members, leader);
    const troop_reign *ended = troop_await_end(members, leader, 1);
    assert_true(ended->last_ns < members->members[next].list[0].first_ns);
    assert_over_by(ended, silent_ns, 500);
    troop_assert_reason(ended, IRX_REASON_CUT_OFF, IRX_REASON_EXPIRED);
    troop_await_error(members, leader, IRX_EUNREACHABLE);
    proxy_silence(ways[leader], false);
    troop_signal(members, next, SIGSTOP); /* so that it can lead only by coming back */
    for (int i = 0; i < 3; i++) {
        if (i != (int)leader && i != (int)next) {
            troop_signal(members, (unsigned)i, SIGSTOP);
        }
    }
    members->members[next].leads = false;
    troop_await(&members->members[leader].leads, "its second leadership");
    for (int i = 0; i < 3; i++) {
        troop_signal(members, (unsigned)i, SIGCONT);
    }
    troop_assert_no_overlap(members);
    troop_end(members);
    members = NULL;
    for (int i = 0; i < 3; i++) {
        proxy_stop(ways[i]);
    }
}

/* Who stops must not wait for a server that says nothing. */
void a_stop_ends_though_the_server_is_silent(void **state)
{
    (void)state;
    proxy *way = proxy_start(postgres_server_port(server));
    for (int i = 0; i < 2; i++) {
        add_by(proxy_port(way), SAFE);
    }
    troop_await_leader(members, TROOP_MAX);
    proxy_silence(way, true);
    troop_end(members); /* which waits for each to end well */
    members = NULL;
    proxy_stop(way);
}

/* ---- another server -------------------------------------------------------------------------- */

/* After a fail-over the record that was streamed is of another epoch: who took it for the present
 * one would lead beside, or with the token of, whoever led when the old primary died. */
static void fail_over(bool losing)
{
    take_server(&(postgres_options){.no_fsync = true});
    postgres_server *standby = postgres_server_standby(server, false);
    char url[160];
    snprintf(url, sizeof url,
             "postgres://worker@127.0.0.1:%d,127.0.0.1:%d/postgres"
             "?target_session_attrs=read-write",
             postgres_server_port(server), postgres_server_port(standby));
    for (int i = 0; i < 3; i++) {
        troop_add(members, url, SAFE);
    }
    unsigned leader = troop_await_leader(members, TROOP_MAX);
    postgres_server_catch_up(standby);
    char *incarnation = strdup(postgres_server_say(standby, "SELECT incarnation FROM "
                                                            "interrex_ledger"));
    assert_int_equal(strlen(incarnation), 32);
    if (losing) {
        said(standby, "", "ALTER SYSTEM SET primary_conninfo = ''");
        said(standby, "t", "SELECT pg_reload_conf()");
        postgres_server_await(standby, "0", "SELECT count(*) FROM pg_stat_wal_receiver");
        troop_kill(members, leader); /* so that a term is lost, not beats alone */
        leader = troop_await_leader(members, leader);
    }
    unsigned reigns = members->members[leader].reigns;
    postgres_server_kill(server);
    postgres_server_promote(standby);
    troop_assert_reason_or_deadline(troop_await_end(members, leader, reigns),
                                    IRX_REASON_STORE_CHANGED);
    unsigned next = troop_await_leader(members, TROOP_MAX);
    troop_assert_no_overlap(members);
    const char *now =
        postgres_server_say(standby, "SELECT incarnation FROM interrex_ledger WHERE name <> ''");
    assert_int_equal(strlen(now), 32);
    assert_string_not_equal(now, incarnation);
    assert_true(members->members[next].reigns >= 1);
    free(incarnation);
    troop_end(members);
    members = NULL;
    postgres_server_stop(standby);
}

void a_fail_over_that_lost_nothing(void **state)
{
    (void)state;
    fail_over(false);
}

void a_fail_over_that_lost_a_term(void **state)
{
    (void)state;
    fail_over(true);
}

/* An old primary that somebody cut off goes on: its leader must not outlive what it may renew. */
void a_promotion_beside_a_primary_that_hangs(void **state)
{
    (void)state;
    take_server(&(postgres_options){.no_fsync = true});
    postgres_server *standby = postgres_server_standby(server, false);
    proxy *way = proxy_start(postgres_server_port(server));
    char url[160];
    snprintf(url, sizeof url,
             "postgres://worker@127.0.0.1:%d,127.0.0.1:%d/postgres"
             "?target_session_attrs=read-write&connect_timeout=2",
             proxy_port(way), postgres_server_port(standby));
    for (int i = 0; i < 2; i++) {
        troop_add(members, url, SAFE);
    }
    troop_await_leader(members, TROOP_MAX);
    postgres_server_catch_up(standby);
    proxy_silence(way, true);
    postgres_server_promote(standby);
    char sql[160]; /* what was streamed before has a time that is earlier */
    snprintf(sql, sizeof sql,
             "SELECT bool_or(session <> '') FROM interrex_ledger WHERE renewed_at > '%s'",
             postgres_server_say(standby, "SELECT clock_timestamp()"));
    postgres_server_await(standby, "t", sql);
    troop_await_leader(members, TROOP_MAX);
    troop_assert_no_overlap(members);
    troop_end(members);
    members = NULL;
    proxy_stop(way);
    postgres_server_stop(standby);
}

/* Who is given a standby alone hears so, and leads as soon as it is none. */
void a_url_that_names_a_standby(void **state)
{
    (void)state;
    take_server(&(postgres_options){.no_fsync = true});
    postgres_server *standby = postgres_server_standby(server, false);
    unsigned first = add_by(postgres_server_port(standby), SAFE);
    troop_await_error(members, first, IRX_EUNAVAILABLE);
    assert_non_null(strstr(members->members[first].error.text, "standby"));
    assert_false(members->members[first].started);
    postgres_server_promote(standby);
    troop_await_leader(members, TROOP_MAX);
    troop_end(members);
    members = NULL;
    postgres_server_stop(standby);
}

/* ---- the server is full ---------------------------------------------------------------------- */

/* A server without a connection to spare keeps whoever is connected, tells the others, and lets
 * them in as soon as there is room. */
void a_full_connection_table(void **state)
{
    (void)state;
    take_server(&(postgres_options){.max_connections = 8, .no_fsync = true});
    unsigned leader = gather(2, PATIENT); /* two connections each, and a line: of five */
    postgres_server_await(server, "5",
                          "SELECT count(*) FROM pg_stat_activity WHERE usename = 'worker'");
    unsigned third = add_by(postgres_server_port(server), PATIENT);
    troop_await_error(members, third, IRX_EUNAVAILABLE);
    assert_non_null(strstr(members->members[third].error.text, "max_connections"));
    assert_false(members->members[third].started);
    assert_true(members->members[leader].leads);
    assert_int_equal(members->members[leader].reigns, 1);
    troop_kill(members, 1 - leader);
    troop_await(&members->members[third].started, "a start");
    assert_true(members->members[leader].leads);
    assert_int_equal(members->members[leader].reigns, 1);
}
