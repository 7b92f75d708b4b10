/* The PostgreSQL medium where something is missing or locked at a server: what is told, with which
 * code, and that it comes back by itself. Whole elections under the faults of servers are in
 * tests/chaos/test_postgres.c. */
#include "handles.h"
#include "postgres_session.h"
#include "postgres_worker.h"

#include <signal.h>
#include <stdlib.h>

/* ---- what is missing ------------------------------------------------------------------------- */

typedef struct lack {
    const char *sql; /* brings it about */
    int code;
    const char *names; /* in the error */
} lack;

static const lack lacks[] = {
    {"REVOKE SELECT ON interrex_ledger FROM worker", IRX_EAUTH, "SELECT"},
    {"REVOKE INSERT ON interrex_ledger FROM worker", IRX_EAUTH, "INSERT"},
    {"REVOKE UPDATE ON interrex_ledger FROM worker", IRX_EAUTH, "UPDATE"},
    {"REVOKE ALL ON interrex_ledger FROM worker", IRX_EAUTH, "SELECT"},
    {"ALTER TABLE interrex_ledger DROP COLUMN hold_ns", IRX_EFOREIGN, "hold_ns"},
    {"ALTER TABLE interrex_ledger RENAME members TO m", IRX_EFOREIGN, "members"},
    {"ALTER TABLE interrex_ledger ALTER COLUMN renewed_at TYPE bool USING true", IRX_EFOREIGN,
     "renewed_at"},
    {"DROP TABLE interrex_ledger; CREATE VIEW interrex_ledger AS SELECT 'x'::text AS name;"
     "GRANT SELECT, INSERT, UPDATE ON interrex_ledger TO worker",
     IRX_EFOREIGN, "interrex_ledger"},
    {"DROP TABLE interrex_ledger", IRX_EAUTH, "may not create it: run GRANT CREATE ON SCHEMA"},
};

static void mend(void)
{
    postgres_server_say(server, "DROP VIEW IF EXISTS interrex_ledger");
    postgres_server_say(server, "DROP VIEW interrex_ledger");
    give_table(NULL);
}

/* A medium that would come up over such a table would have every claim fail, or worse; and one that
 * had to be made anew after the mending would need its process restarted. */
static void what_is_missing_is_told_at_once_and_may_be_mended(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof lacks / sizeof lacks[0]; i++) {
        peer *p = new_worker("");
        must_say(lacks[i].sql);
        for (int channel = 0; channel < 2; channel++) {
            if (peer_up(p, (irx_channel)channel)) {
                fail_msg("it came up after %s", lacks[i].sql);
            }
            if (p->why.code != lacks[i].code || !strstr(p->why.text, lacks[i].names)) {
                fail_msg("%s: %s", lacks[i].sql, p->why.text);
            }
        }
        mend();
        assert_true(peer_up(p, IRX_CHANNEL_PRESENCE));
        assert_true(peer_up(p, IRX_CHANNEL_COMMAND));
        peer_seat *s = peer_sit(p, "mended", "host:1");
        peer_lead(s);
        peer_end(s);
    }
}

/* Asks where something is missing; true if that was refused. */
static bool ask_bent(peer_seat *s, const irx_op *op, const char *why)
{
    const unsigned *downs = &s->peer->downs[IRX_CHANNEL_COMMAND];
    unsigned told = s->results + *downs;
    peer_submit(s, op);
    for (int waited = 0; s->results + *downs == told; waited++) {
        assert_true(waited < PEER_WAIT_MS);
        peer_run_ms(s->peer->loop, 1);
    }
    if (s->why.code != 0 && s->log[s->results % PEER_LOG_MAX].status != IRX_RESULT_FAILED) {
        fail_msg("%s: it is not sure that nothing was applied: %s", why, s->why.text);
    }
    return s->why.code != 0;
}

/* Under way: the operation that was refused says why, and what was learned in the greeting is
 * learned again. */
static void what_goes_missing_under_way(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof lacks / sizeof lacks[0]; i++) {
        peer *p = new_worker("");
        assert_true(peer_up(p, IRX_CHANNEL_PRESENCE) && peer_up(p, IRX_CHANNEL_COMMAND));
        peer_seat *s = peer_sit(p, "bent", "host:1");
        irx_record held = peer_lead(s);
        must_say(lacks[i].sql);
        const irx_op ops[] = {peer_op(s, IRX_OP_READ), peer_op(s, IRX_OP_JOIN),
                              peer_renew(s, &held, held.beat + 1)};
        bool refused = false;
        for (int j = 0; p->up[IRX_CHANNEL_COMMAND] && j < 3; j++) {
            refused = ask_bent(s, &ops[j], lacks[i].sql) || refused;
        }
        peer_run_ms(loop, 10);
        if (!refused && p->up[IRX_CHANNEL_COMMAND]) {
            fail_msg("nothing was refused after %s", lacks[i].sql);
        }
        mend();
        for (int attempts = 0; !p->up[IRX_CHANNEL_COMMAND]; attempts++) {
            assert_true(attempts < 10);
            peer_up(p, IRX_CHANNEL_COMMAND);
        }
        /* The table is another one: whoever still greets the old one is told so once. */
        if (peer_say(s, IRX_OP_READ).status != IRX_RESULT_ABSENT) {
            peer_run_ms(loop, 50);
            if (!p->up[IRX_CHANNEL_COMMAND]) {
                assert_true(peer_up(p, IRX_CHANNEL_COMMAND));
            }
            assert_int_equal(peer_say(s, IRX_OP_READ).status, IRX_RESULT_ABSENT);
        }
        peer_end(s);
    }
}

#define CLOSED_IN_PUBLIC                                                                           \
    "ALTER TABLE interrex_ledger SET SCHEMA public; REVOKE USAGE ON SCHEMA app, public FROM "      \
    "public"

/* What an error tells to run helps, as it stands, step by step; or there is a table in the end. */
static void what_is_told_to_run_helps(void **state)
{
    static const struct {
        const char *lack;
        const char *url;
    } cases[] = {
        {CLOSED_IN_PUBLIC, ""},
        {"REVOKE USAGE ON SCHEMA app FROM public", "?schema=app"},
        {"REVOKE INSERT ON interrex_ledger FROM worker", ""},
        {CLOSED_IN_PUBLIC "; REVOKE ALL ON interrex_ledger FROM worker", ""},
        {"DROP TABLE interrex_ledger", ""},
        {"DROP TABLE interrex_ledger; REVOKE USAGE ON SCHEMA app FROM public", "?schema=app"},
        {"CREATE SCHEMA \"The Jobs\"", "?schema=The%20Jobs"},
        {"DROP SCHEMA IF EXISTS \"The Jobs\" CASCADE", "?schema=The%20Jobs"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        must_say("SET client_min_messages = warning; DROP SCHEMA IF EXISTS \"The Jobs\" CASCADE");
        must_say(cases[i].lack);
        peer *p = new_worker(cases[i].url);
        int steps = 0;
        for (; !peer_up(p, IRX_CHANNEL_COMMAND); steps++) {
            const char *told = strstr(p->why.text, "run GRANT ");
            if (steps == 3 || !told || p->why.code != IRX_EAUTH) {
                fail_msg("%s, step %d: %s", cases[i].lack, steps, p->why.text);
            }
            char *statement = strdup(told + 4);
            char *rest = strstr(statement, ", or have");
            if (rest) {
                *rest = '\0';
            }
            must_say(statement);
            free(statement);
        }
        assert_int_not_equal(steps, 0);
        peer_close(p);
        must_say("GRANT USAGE ON SCHEMA public TO public");
        must_say(
            "REVOKE ALL ON SCHEMA app, public FROM worker; REVOKE CREATE ON DATABASE postgres FROM "
            "worker");
        give_table(NULL);
    }
}

/* The first start: both connections of every member make the table, and the disk is slow. */
static void who_makes_the_table_just_now_is_waited_for(void **state)
{
    (void)state;
    must_say("DROP TABLE interrex_ledger");
    must_say("GRANT CREATE ON SCHEMA app TO worker");
    postgres_session *other = postgres_session_open(postgres_server_port(server), NULL);
    postgres_session_say(other, "BEGIN");
    postgres_session_say(other, "SELECT pg_advisory_xact_lock(1769109624, 1)");
    peer *p = new_worker("");
    peer_connect(p, IRX_CHANNEL_COMMAND);
    peer_connect(p, IRX_CHANNEL_PRESENCE);
    peer_run_ms(loop, 400);
    postgres_session_say(other, "COMMIT");
    postgres_session_close(other);
    for (int channel = 0; channel < 2; channel++) {
        assert_true(peer_wait(loop, &p->ups[channel], 1));
        assert_int_equal(p->downs[channel], 0);
    }
    peer_close(p);
}

/* ---- locks ----------------------------------------------------------------------------------- */

/* A process leads many elections; somebody holds all rows but one, for longer than any lease. That
 * one's leadership must not end for it, and all others' must. */
static void one_lease_goes_on_among_rows_that_are_held(void **state)
{
    enum { COUNT = 16 };
    irx_election *e[COUNT];
    (void)state;
    for (int i = 0; i < COUNT; i++) {
        char name[16];
        snprintf(name, sizeof name, "e%d", i);
        e[i] = open_election(worker_url(""), name, "takeover", "safe", "timeout_ms", "4000", NULL);
        assert_int_equal(irx_election_start(e[i]), 0);
    }
    for (int i = 0; i < COUNT; i++) {
        await_leading(e[i]);
    }
    postgres_session *other = postgres_session_open(postgres_server_port(server), NULL);
    postgres_session_say(other, "BEGIN");
    postgres_session_say(other, "SELECT name FROM interrex_ledger WHERE name <> 'e0' FOR UPDATE");
    for (int i = 1; i < COUNT; i++) {
        expect_event(e[i], IRX_DEFEATED);
    }
    sleep_ms(4200); /* a lease more */
    assert_true(irx_election_is_leader(e[0]));
    assert_true(no_event_waits(e[0], IRX_DEFEATED));
    for (int i = 1; i < COUNT; i++) {
        assert_false(irx_election_is_leader(e[i]));
    }
    postgres_session_say(other, "COMMIT");
    postgres_session_close(other);
    for (int i = 1; i < COUNT; i++) {
        await_leading(e[i]);
    }
    for (int i = 0; i < COUNT; i++) {
        irx_election_close(e[i]);
    }
}

/* A session tells something, and its commit waits for a standby that is stopped. */
static void hold_notifications(postgres_server *standby, postgres_session *by)
{
    postgres_server_signal_all(standby, SIGSTOP);
    postgres_session_begin(by, "SELECT pg_logical_emit_message(true, '', ''); NOTIFY somebody");
    assert_true(await_said("1", "SELECT count(*) FROM pg_stat_activity"
                                " WHERE wait_event = 'SyncRep'"));
}

/* Whoever tells something holds a lock of the whole database until its commit is on a standby's
 * disk. That is no row which somebody keeps: it is waited for longer than for one, and what waits
 * in vain says nothing about rows. */
static void a_commit_waits_for_the_notification_of_another(void **state)
{
    (void)state;
    must_say("ALTER ROLE worker SET synchronous_commit = local");
    postgres_server *standby = postgres_server_standby(server, true);
    peer *p = new_worker("");
    assert_true(peer_up(p, IRX_CHANNEL_COMMAND));
    peer_seat *s = peer_sit(p, "told", "host:1");
    irx_record held = peer_lead(s);
    postgres_session *slow = postgres_session_open(postgres_server_port(server), NULL);
    irx_op op = peer_publish(s, &held, "v", 1);
    bool waited = false;
    /* On a busy machine the standby may be back too late, or we too late to see that it waits. */
    for (int attempt = 0; !waited; attempt++) {
        assert_true(attempt < 20);
        hold_notifications(standby, slow);
        peer_submit(s, &op);
        peer_run_ms(loop, 120); /* a row is waited for for 50 ms */
        waited = s->results < s->submitted;
        postgres_server_signal_all(standby, SIGCONT);
        postgres_session_receive(slow);
        assert_true(peer_wait(loop, &s->results, s->submitted));
        waited = waited && s->log[s->results % PEER_LOG_MAX].status == IRX_RESULT_OK;
    }
    hold_notifications(standby, slow);
    assert_int_equal(peer_do(s, &op).status, IRX_RESULT_FAILED);
    assert_int_equal(s->why.code, IRX_EUNAVAILABLE);
    assert_non_null(strstr(s->why.text, "NOTIFY"));
    postgres_server_signal_all(standby, SIGCONT);
    postgres_session_receive(slow);
    waited = false;
    op = peer_renew(s, &held, held.beat + 1);
    for (int attempt = 0; !waited; attempt++) {
        assert_true(attempt < 20);
        postgres_session_say(slow, "BEGIN; SELECT name FROM interrex_ledger FOR UPDATE");
        peer_submit(s, &op);
        peer_run_ms(loop, 20);
        postgres_session_say(slow, "ROLLBACK");
        assert_true(peer_wait(loop, &s->results, s->submitted));
        waited = s->log[s->results % PEER_LOG_MAX].status == IRX_RESULT_OK;
    }
    postgres_session_close(slow);
    peer_end(s);
    postgres_server_stop(standby);
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    const struct CMUnitTest tests[] = {
        TEST(what_is_missing_is_told_at_once_and_may_be_mended),
        TEST(what_goes_missing_under_way),
        TEST(what_is_told_to_run_helps),
        TEST(who_makes_the_table_just_now_is_waited_for),
        TEST(one_lease_goes_on_among_rows_that_are_held),
        TEST(a_commit_waits_for_the_notification_of_another),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
