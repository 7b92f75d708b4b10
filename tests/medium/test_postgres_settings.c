/* The PostgreSQL medium under what administrators do to its sessions and set for them, and what it
 * promises by that. */
#include "handles.h"
#include "postgres_session.h"
#include "postgres_worker.h"

#include <stdlib.h>

/* ---- sessions -------------------------------------------------------------------------------- */

/* A line of the watch that is cut tells nobody gone; the end that comes later is told. */
static void a_watch_outlives_its_lines(void **state)
{
    static const char lines[] = "SELECT count(*) FROM pg_stat_activity WHERE state = 'active'"
                                " AND query LIKE '%PERFORM pg_advisory_xact_lock_shared(%'"
                                " AND pid <> pg_backend_pid()";
    static const char cut[] = "SELECT count(pg_terminate_backend(pid, 10000)) FROM pg_stat_activity"
                              " WHERE query LIKE '%PERFORM pg_advisory_xact_lock_shared(%'"
                              " AND pid <> pg_backend_pid()";
    enum { WATCHED = 6 };
    (void)state;
    peer *watcher = new_worker("");
    assert_true(peer_up(watcher, IRX_CHANNEL_COMMAND));
    peer_seat *at[WATCHED];
    peer_seat *leaders[WATCHED];
    for (int i = 0; i < WATCHED; i++) {
        char name[16];
        snprintf(name, sizeof name, "w%d", i);
        peer *p = new_worker("");
        assert_true(peer_up(p, IRX_CHANNEL_PRESENCE));
        at[i] = peer_sit(watcher, name, "watcher");
        leaders[i] = peer_sit(p, name, "leader");
        peer_watch(at[i], peer_presence(leaders[i]));
    }
    for (int round = 0; round < 2; round++) {
        assert_true(await_said("4", lines));
        must_say(cut);
    }
    assert_true(await_said("1", "SELECT count(pg_terminate_backend(pid, 10000))"
                                " FROM pg_stat_activity" /* who asks for the others */
                                " WHERE query LIKE '%unnest($1::text[]) AS p (process)%'"
                                " AND pid <> pg_backend_pid()"));
    assert_true(await_said("4", lines));
    for (int i = 0; i < WATCHED; i++) {
        assert_int_equal(at[i]->gones, 0);
    }
    for (int i = 0; i < WATCHED; i++) {
        peer_end(leaders[i]);
        assert_true(peer_wait(loop, &at[i]->gones, 1));
        peer_free(at[i]);
    }
    peer_close(watcher);
}

/* How often the server has written ERROR to its log. */
static int count_errors(void)
{
    char path[256];
    char line[4096];
    int count = 0;
    snprintf(path, sizeof path, "%s/log", postgres_server_directory(server));
    FILE *log = fopen(path, "r");
    assert_non_null(log);
    while (fgets(line, sizeof line, log)) {
        count += strstr(line, "ERROR:") ? 1 : 0;
    }
    fclose(log);
    return count;
}

/* Two lines for each round of each watch would fill an operator's disk, and hide what matters. */
static void an_idle_pair_leaves_nothing_in_the_log(void **state)
{
    irx_election *e[2];
    (void)state;
    for (int i = 0; i < 2; i++) {
        char more[32];
        snprintf(more, sizeof more, "?application_name=m%d", i);
        e[i] = open_election(worker_url(more), "idle", NULL);
        assert_int_equal(irx_election_start(e[i]), 0);
        if (i == 0) {
            await_leading(e[0]);
        }
    }
    await_following(e[1]);
    assert_true(await_said("1", "SELECT count(*) FROM pg_stat_activity WHERE state = 'active'"
                                " AND query LIKE '%advisory_xact_lock_shared(%'"
                                " AND pid <> pg_backend_pid()"));
    int before = count_errors();
    sleep_ms(3000);
    assert_int_equal(count_errors() - before, 0);
    for (int i = 2; i-- > 0;) {
        irx_election_close(e[i]);
    }
}

/* A wait needs PL/pgSQL, which a database can do without: then ends are asked for. */
static void a_watch_without_a_language_to_wait_in(void **state)
{
    static const char *const lacks_it[][2] = {
        {"DROP EXTENSION plpgsql", "CREATE EXTENSION plpgsql"},
        {"REVOKE USAGE ON LANGUAGE plpgsql FROM public",
         "GRANT USAGE ON LANGUAGE plpgsql TO public"},
    };
    (void)state;
    for (int i = 0; i < 2; i++) {
        must_say(lacks_it[i][0]);
        peer *watcher = new_worker("");
        peer_seat *at = peer_sit(watcher, "spoken", "watcher");
        assert_true(peer_up(watcher, IRX_CHANNEL_COMMAND));
        for (int round = 0; round < 2; round++) {
            peer *p = new_worker("");
            assert_true(peer_up(p, IRX_CHANNEL_PRESENCE));
            peer_seat *leader = peer_sit(p, "spoken", "leader");
            int before = count_errors();
            peer_watch(at, peer_presence(leader));
            peer_run_ms(loop, 1200);
            assert_int_equal(count_errors() - before, round == 0 ? 1 : 0); /* asked once */
            assert_int_equal(at->gones, round);
            peer_end(leader);
            assert_true(peer_wait(loop, &at->gones, (unsigned)round + 1));
        }
        must_say(lacks_it[i][1]);
        peer_end(at);
    }
}

/* What is asked of a session that is then ended is not known to have failed; the connection says
 * why, and a new one has all that the old one had. */
static void an_administrator_ends_all_sessions(void **state)
{
    (void)state;
    peer *p = new_worker("");
    assert_true(peer_up(p, IRX_CHANNEL_PRESENCE) && peer_up(p, IRX_CHANNEL_COMMAND));
    peer_seat *s = peer_sit(p, "ended", "host:1");
    irx_record held = peer_lead(s);
    for (int round = 0; round < 3; round++) {
        irx_id process = p->id[IRX_CHANNEL_PRESENCE];
        must_say("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'worker'");
        for (int channel = 0; channel < 2; channel++) {
            assert_true(peer_wait(loop, &p->downs[channel], (unsigned)round + 1));
            assert_int_equal(p->why.code, IRX_EUNREACHABLE);
            assert_non_null(strstr(p->why.text, "administrator"));
        }
        assert_true(peer_up(p, IRX_CHANNEL_PRESENCE) && peer_up(p, IRX_CHANNEL_COMMAND));
        assert_false(irx_id_equal(process, p->id[IRX_CHANNEL_PRESENCE]));
        irx_op op = peer_renew(s, &held, held.beat + 1 + (uint64_t)round);
        assert_int_equal(peer_do(s, &op).status, IRX_RESULT_OK);
        assert_true(s->log[s->results % PEER_LOG_MAX].record.presence_seen);
        op = peer_op(s, IRX_OP_JOIN); /* a broadcast goes to those with a row */
        assert_int_equal(peer_do(s, &op).status, IRX_RESULT_OK);
        peer_tell_all(s, "again");
        assert_true(peer_heard(s, (unsigned)round + 1, s, "again"));
        assert_true(await_said("1", "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"));
    }
    peer_end(s);
    assert_true(await_said("0", "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"));
}

/* ---- settings -------------------------------------------------------------------------------- */

/* An answer must mean that the server's disk has it. Told to be in no hurry, the server flushes
 * what nobody waits for after ten seconds. */
static void a_renewal_is_on_disk_whatever_is_set(void **state)
{
    (void)state;
    must_say("ALTER ROLE worker SET synchronous_commit = off");
    must_say("ALTER SYSTEM SET wal_writer_delay = '10s'");
    must_say("SELECT pg_reload_conf()");
    peer *p = new_worker("");
    assert_true(peer_up(p, IRX_CHANNEL_PRESENCE) && peer_up(p, IRX_CHANNEL_COMMAND));
    peer_seat *s = peer_sit(p, "durable", "host:1");
    irx_record held = peer_lead(s);
    postgres_session *lazy = postgres_session_open(postgres_server_port(server), "worker");
    bool lags = false;
    for (uint64_t i = 1; i <= 20; i++) {
        irx_op op = peer_renew(s, &held, held.beat + i);
        char *before = strdup(postgres_server_say(server, "SELECT pg_current_wal_insert_lsn()"));
        assert_int_equal(peer_do(s, &op).status, IRX_RESULT_OK);
        assert_string_equal(
            postgres_server_say(server, "SELECT pg_current_wal_flush_lsn() > '%s'", before), "t");
        /* Whoever does not see to it lags: else this would show nothing. */
        snprintf(before, strlen(before) + 1, "%s",
                 postgres_server_say(server, "SELECT pg_current_wal_insert_lsn()"));
        postgres_session_say(lazy, "UPDATE interrex_ledger SET label = label");
        lags = lags || postgres_server_say(server, "SELECT pg_current_wal_flush_lsn() > '%s'",
                                           before)[0] == 'f';
        free(before);
    }
    assert_true(lags);
    postgres_session_close(lazy);
    peer_end(s);
    must_say("ALTER SYSTEM RESET wal_writer_delay");
    must_say("SELECT pg_reload_conf()");
}

/* Told to begin every transaction read-only, the table must still be made where it is missing. */
static void a_table_is_made_where_sessions_begin_read_only(void **state)
{
    (void)state;
    must_say("DROP TABLE interrex_ledger");
    must_say("GRANT CREATE ON SCHEMA app TO worker");
    must_say("ALTER ROLE worker SET default_transaction_read_only = on");
    must_say("ALTER ROLE worker SET default_transaction_isolation = 'serializable'");
    peer *p = new_worker("");
    bool up = peer_up(p, IRX_CHANNEL_COMMAND);
    if (!up) {
        fail_msg("%s", p->why.text);
    }
    peer_seat *s = peer_sit(p, "made", "host:1");
    peer_lead(s);
    peer_end(s);
}

/* ---- what it promises ------------------------------------------------------------------------ */

static void await_guarantee(const char *url, irx_guarantee expected)
{
    irx_election *e = open_election(url, "promise", "takeover", "safe", NULL);
    assert_int_equal(irx_election_start(e), 0);
    await_leading(e);
    if (irx_election_guarantee(e) != expected) {
        fail_msg("%s: guarantee %d", url, (int)irx_election_guarantee(e));
    }
    irx_election_close(e);
}

/* libpq alone reads a service that the URL names: it may stand for several hosts. */
static void a_service_may_be_several_hosts(void **state)
{
    char path[256];
    char url[160];
    (void)state;
    snprintf(path, sizeof path, "%s/services", postgres_server_directory(server));
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fprintf(file, "[two]\nhost=127.0.0.1,127.0.0.1\nport=%d,%d\n", postgres_server_port(server),
            postgres_server_port(server));
    fclose(file);
    assert_int_equal(setenv("PGSERVICEFILE", path, 1), 0);
    await_guarantee("postgres://worker@/postgres?service=two", IRX_GUARANTEE_TERM);
    /* What the URL itself says comes before the service. */
    snprintf(url, sizeof url, "postgres://worker@127.0.0.1:%d/postgres?service=two",
             postgres_server_port(server));
    await_guarantee(url, IRX_GUARANTEE_EXCLUSIVE);
    assert_int_equal(setenv("PGSERVICE", "two", 1), 0); /* which we see */
    await_guarantee("postgres://worker@/postgres", IRX_GUARANTEE_TERM);
    unsetenv("PGSERVICE");
    unsetenv("PGSERVICEFILE");
}

/* Whoever builds on exclusive leadership must not be told of it by a server that forgets, nor where
 * several may answer. */
static void the_guarantee_is_no_more_than_the_server_keeps(void **state)
{
    char several[160];
    (void)state;
    await_guarantee(worker_url(""), IRX_GUARANTEE_EXCLUSIVE);
    snprintf(several, sizeof several,
             "postgres://worker@127.0.0.1:%d,127.0.0.1:%d/postgres?target_session_attrs=read-write",
             postgres_server_port(server), postgres_server_port(server));
    await_guarantee(several, IRX_GUARANTEE_TERM);
    must_say("ALTER SYSTEM SET fsync = off");
    must_say("SELECT pg_reload_conf()");
    assert_true(await_said("off", "SHOW fsync"));
    await_guarantee(worker_url(""), IRX_GUARANTEE_TERM);
    must_say("ALTER SYSTEM RESET fsync");
    must_say("SELECT pg_reload_conf()");
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    const struct CMUnitTest tests[] = {
        TEST(a_watch_outlives_its_lines),
        TEST(an_idle_pair_leaves_nothing_in_the_log),
        TEST(a_watch_without_a_language_to_wait_in),
        TEST(an_administrator_ends_all_sessions),
        TEST(a_renewal_is_on_disk_whatever_is_set),
        TEST(a_table_is_made_where_sessions_begin_read_only),
        TEST(a_service_may_be_several_hosts),
        TEST(the_guarantee_is_no_more_than_the_server_keeps),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
