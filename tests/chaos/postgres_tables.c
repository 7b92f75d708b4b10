/* Elections whose table is emptied, made anew, dropped or somebody else's, or closed to the members. */
#include "postgres.h"
#include "proxy.h"

#include <string.h>

/* ---- the table is another one ---------------------------------------------------------------- */

/* Whatever happens to the table under a leader, it is told, and the next term is a later one. */
static void change(const char *how, irx_reason reason, irx_reason or_this)
{
    unsigned leader = gather(3, LONGER);
    assert_int_not_equal(postgres_server_say(server, "%s", how)[0], '-');
    troop_assert_reason(troop_await_end(members, leader, 1), reason, or_this);
    troop_await_leader(members, TROOP_MAX);
    troop_assert_no_overlap(members);
}

void a_table_that_is_made_anew(void **state)
{
    (void)state;
    change("BEGIN; CREATE TABLE twin (LIKE interrex_ledger INCLUDING ALL);"
           "DROP TABLE interrex_ledger; ALTER TABLE twin RENAME TO interrex_ledger;"
           "GRANT SELECT, INSERT, UPDATE ON interrex_ledger TO worker; COMMIT",
           IRX_REASON_STORE_CHANGED, IRX_REASON_CUT_OFF);
}

/* Nobody is left that leads and strikes the dead, whose rows fill the table. */
void a_table_full_of_the_dead_takes_newcomers(void **state)
{
    static const char *const crowded[] = {
        "takeover", "safe", "heartbeat_ms", "100", "timeout_ms", "500", "max_members", "3", NULL};
    (void)state;
    gather(3, crowded);
    for (unsigned i = 0; i < 3; i++) {
        troop_kill(members, i);
    }
    gather(3, crowded);
    troop_assert_no_overlap(members);
}

void a_table_that_is_emptied(void **state)
{
    (void)state;
    change("TRUNCATE interrex_ledger", IRX_REASON_RECORD_LOST, IRX_REASON_RECORD_LOST);
}

void a_row_that_is_deleted(void **state)
{
    (void)state;
    change("DELETE FROM interrex_ledger", IRX_REASON_RECORD_LOST, IRX_REASON_RECORD_LOST);
}

/* The leader does not hear that its row is gone; somebody who knows nothing starts just then. */
void a_newcomer_after_a_wipe_waits_for_a_leader_it_can_not_know(void **state)
{
    (void)state;
    for (int how = 0; how < 2; how++) {
        proxy *way = proxy_start(postgres_server_port(server));
        unsigned leader = add_by(proxy_port(way), SAFE);
        troop_await(&members->members[leader].leads, "the first leadership");
        proxy_silence(way, true);
        if (how == 0) {
            said(server, "", "DELETE FROM interrex_ledger");
        } else {
            give_table(server);
        }
        unsigned newcomer = add_by(postgres_server_port(server), SAFE);
        troop_await(&members->members[newcomer].leads, "the newcomer's leadership");
        troop_await_end(members, leader, 1);
        troop_assert_no_overlap(members);
        troop_end(members);
        members = troop_new();
        proxy_stop(way);
        said(server, "", "DELETE FROM interrex_ledger");
    }
}

/* ---- the server refuses ---------------------------------------------------------------------- */

/* What was refused is told by its code and names `what`; the leadership ends with its deadline, and
 * comes back when an operator has mended it, without anybody being started anew. */
static void refuse(const char *how, const char *back, int code, const char *what)
{
    unsigned leader = gather(2, SAFE);
    assert_int_not_equal(postgres_server_say(server, "%s", how)[0], '-');
    const troop_reign *ended = troop_await_end(members, leader, 1);
    troop_assert_reason(ended, IRX_REASON_EXPIRED, IRX_REASON_CUT_OFF);
    troop_await_error(members, leader, code);
    if (!strstr(members->members[leader].error.text, what)) {
        fail_msg("no \"%s\" in: %s", what, members->members[leader].error.text);
    }
    assert_int_not_equal(postgres_server_say(server, "%s", back)[0], '-');
    troop_await_leader(members, TROOP_MAX);
    troop_assert_no_overlap(members);
}

void rights_that_are_withdrawn(void **state)
{
    (void)state;
    refuse("REVOKE UPDATE ON interrex_ledger FROM worker",
           "GRANT UPDATE ON interrex_ledger TO worker", IRX_EAUTH, "UPDATE");
}

/* Under way the tables of such a schema look missing; who connects is told the right. */
void a_schema_that_is_closed(void **state)
{
    (void)state;
    said(server, "", "ALTER TABLE interrex_ledger SET SCHEMA public");
    refuse("REVOKE USAGE ON SCHEMA app, public FROM public",
           "GRANT USAGE ON SCHEMA app, public TO public", IRX_EAUTH,
           "run GRANT USAGE ON SCHEMA public TO worker");
}

void a_column_that_is_gone(void **state)
{
    (void)state;
    refuse("ALTER TABLE interrex_ledger RENAME beat TO heart",
           "ALTER TABLE interrex_ledger RENAME heart TO beat", IRX_EFOREIGN, "beat");
}

/* The role may not create one, and says what it needs. */
void a_table_that_is_dropped(void **state)
{
    (void)state;
    unsigned leader = gather(2, SAFE);
    said(server, "", "DROP TABLE interrex_ledger");
    troop_await_end(members, leader, 1);
    troop_await_error(members, leader, IRX_EAUTH);
    give_table(server);
    troop_await_leader(members, TROOP_MAX);
    troop_assert_no_overlap(members);
}

/* With create_table off nothing is created, even where that would be allowed. */
void a_table_that_is_not_to_be_created(void **state)
{
    static const char *const given[] = {
        "create_table", "false", "heartbeat_ms", "100", "timeout_ms", "500", NULL};
    (void)state;
    said(server, "", "DROP TABLE interrex_ledger; GRANT CREATE ON SCHEMA app TO worker");
    unsigned first = add_by(postgres_server_port(server), given);
    troop_await_error(members, first, IRX_EFOREIGN);
    assert_non_null(strstr(members->members[first].error.text, "table creation is turned off"));
    said(server, "t", "SELECT to_regclass('interrex_ledger') IS NULL");
    give_table(server);
    troop_await_leader(members, TROOP_MAX);
}

/* Somebody else's table of the same name is told and left alone. */
void a_foreign_table_is_left_alone(void **state)
{
    (void)state;
    said(server, "",
         "DROP TABLE interrex_ledger; CREATE TABLE interrex_ledger (name text PRIMARY KEY, n int);"
         "INSERT INTO interrex_ledger VALUES ('theirs', 7);"
         "GRANT SELECT, INSERT, UPDATE ON interrex_ledger TO worker");
    unsigned first = add_by(postgres_server_port(server), SAFE);
    troop_await_error(members, first, IRX_EFOREIGN);
    assert_non_null(strstr(members->members[first].error.text, "interrex_ledger"));
    assert_false(members->members[first].leads);
    said(server, "theirs|7", "SELECT * FROM interrex_ledger");
    give_table(server);
    troop_await_leader(members, TROOP_MAX);
}
