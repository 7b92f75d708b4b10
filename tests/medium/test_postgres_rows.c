/* A row of one election that is held or refused at a PostgreSQL server, and what becomes of the
 * elections that ask at the same time. */
#include "postgres_peers.h"
#include "postgres_session.h"

/* ---- rows that are held ---------------------------------------------------------------------- */

/* Somebody looks at one row, and keeps it: the others' beats go on, and this one's goes on
 * afterwards. */
static void a_held_row_holds_nobody_else_up(void **state)
{
    (void)state;
    crowd c = lead_many(MANY);
    postgres_session *other = postgres_session_open(postgres_server_port(server), NULL);
    postgres_session_say(other, "BEGIN");
    postgres_session_say(other, "SELECT name FROM interrex_ledger WHERE name = 'e5' FOR UPDATE");
    for (uint64_t beat = 40; beat < 43; beat++) {
        renew_all(&c, MANY, beat);
        for (int i = 0; i < MANY; i++) {
            irx_result result = await_result(c.seats[i]);
            assert_int_equal(result.status, i == 5 ? IRX_RESULT_FAILED : IRX_RESULT_OK);
            if (i == 5) {
                assert_int_equal(result.error_code, IRX_EUNAVAILABLE);
            }
        }
    }
    assert_true(c.p->up[IRX_CHANNEL_COMMAND]);
    postgres_session_say(other, "COMMIT");
    postgres_session_close(other);
    irx_op op = peer_renew(c.seats[5], &c.held[5], 44);
    assert_int_equal(peer_do(c.seats[5], &op).status, IRX_RESULT_OK);
    disperse(&c, MANY);
}

static void a_held_row_is_an_error_only_if_it_stays_held(void **state)
{
    (void)state;
    crowd c = lead_many(1);
    peer_seat *s = c.seats[0];
    s->seat.timeout_ns = INT64_C(2000000000);
    postgres_session *other = postgres_session_open(postgres_server_port(server), NULL);
    for (uint64_t beat = 40; beat < 42; beat++) {
        postgres_session_say(other, "BEGIN; SELECT name FROM interrex_ledger FOR UPDATE");
        irx_op op = peer_renew(s, &c.held[0], beat);
        irx_result result = peer_do(s, &op);
        assert_int_equal(result.status, IRX_RESULT_FAILED);
        assert_true(result.is_contended);
        peer_run_ms(loop, 600);
        op = peer_renew(s, &c.held[0], beat);
        result = peer_do(s, &op);
        assert_int_equal(result.error_code, IRX_EUNAVAILABLE);
        assert_false(result.is_contended);
        postgres_session_say(other, "COMMIT");
        op = peer_renew(s, &c.held[0], beat);
        assert_int_equal(peer_do(s, &op).status, IRX_RESULT_OK);
    }
    postgres_session_close(other);
    disperse(&c, 1);
}

/* Each of many held rows is waited for by itself. Whatever other elections ask meanwhile must come
 * between two such waits, not after all of them: their leases would end. */
static void many_held_rows_hold_nobody_up(void **state)
{
    (void)state;
    crowd c = lead_many(MANY);
    postgres_session *other = postgres_session_open(postgres_server_port(server), NULL);
    postgres_session_say(other, "BEGIN");
    postgres_session_say(other, "SELECT name FROM interrex_ledger WHERE name <> 'e0' FOR UPDATE");
    renew_all(&c, MANY, 50);
    assert_int_equal(await_result(c.seats[0]).status, IRX_RESULT_OK);
    for (uint64_t beat = 51; beat < 54; beat++) {
        irx_op op = peer_renew(c.seats[0], &c.held[0], beat);
        assert_int_equal(peer_do(c.seats[0], &op).status, IRX_RESULT_OK);
    }
    /* Not even a tenth of the waits has passed by then. */
    int refused = 0;
    for (int i = 1; i < MANY; i++) {
        refused += c.seats[i]->results == c.seats[i]->submitted;
    }
    if (refused > MANY / 4) {
        fail_msg("%d waits came before three renewals", refused);
    }
    postgres_session_say(other, "COMMIT");
    postgres_session_close(other);
    for (int i = 1; i < MANY; i++) {
        await_result(c.seats[i]);
    }
    disperse(&c, MANY);
}

/* ---- rows that are refused ------------------------------------------------------------------- */

static void refuse_row(const char *name)
{
    const char *reply = postgres_server_say(
        server,
        "CREATE OR REPLACE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS"
        " $$BEGIN RAISE EXCEPTION 'not this one'; END$$;"
        "CREATE TRIGGER refuses BEFORE UPDATE ON interrex_ledger FOR EACH ROW"
        " WHEN (old.name = '%s') EXECUTE FUNCTION refuse()",
        name);
    assert_int_not_equal(reply[0], '-');
}

/* Somebody's trigger refuses one row: with it the renewals of all others would fail, for ever. */
static void a_refused_row_takes_no_other_with_it(void **state)
{
    (void)state;
    crowd c = lead_many(MANY);
    refuse_row("e5");
    for (uint64_t beat = 60; beat < 63; beat++) {
        renew_all(&c, MANY, beat);
        for (int i = 0; i < MANY; i++) {
            irx_result result = await_result(c.seats[i]);
            assert_int_equal(result.status, i == 5 ? IRX_RESULT_FAILED : IRX_RESULT_OK);
            if (i == 5) {
                assert_int_equal(result.error_code, IRX_EFOREIGN);
            }
        }
    }
    assert_string_equal(postgres_server_say(server,
                                            "SELECT min(beat), max(beat) FROM interrex_ledger"
                                            " WHERE name <> 'e5'"),
                        "62|62");
    disperse(&c, MANY);
}

/* The dead of other elections are struck all the same. */
static void a_refused_strike_takes_no_other_with_it(void **state)
{
    (void)state;
    crowd c = lead_many(MANY);
    postgres_server_say(server,
                        "UPDATE interrex_ledger SET members_version = 1, members ="
                        " jsonb_build_object(md5('dead'), '1 ' || md5('gone') || ' 1 - x')");
    refuse_row("e7");
    for (int i = 0; i < MANY; i++) {
        irx_op strike = peer_op(c.seats[i], IRX_OP_STRIKE);
        peer_submit(c.seats[i], &strike);
    }
    for (int i = 0; i < MANY; i++) {
        assert_int_equal(await_result(c.seats[i]).status,
                         i == 7 ? IRX_RESULT_FAILED : IRX_RESULT_OK);
    }
    assert_string_equal(postgres_server_say(server, "SELECT string_agg(name, ',')"
                                                    " FROM interrex_ledger WHERE members <> '{}'"),
                        "e7");
    disperse(&c, MANY);
}

/* A name that the database has no letters for is refused before anything is looked up. */
static void a_name_without_letters_takes_no_other_with_it(void **state)
{
    (void)state;
    postgres_server_say(server, "DROP DATABASE IF EXISTS latin");
    assert_string_equal(postgres_server_say(server, "CREATE DATABASE latin ENCODING 'LATIN1'"
                                                    " LOCALE 'C' TEMPLATE template0"),
                        "");
    char url[128];
    snprintf(url, sizeof url, "postgres://postgres@127.0.0.1:%d/latin?schema=public",
             postgres_server_port(server));
    peer *p = peer_open(&irx__medium_postgres, loop, url, "interrex");
    peer_seat *seats[MANY];
    for (int i = 0; i < MANY; i++) {
        char name[16];
        snprintf(name, sizeof name, i == 9 ? "\xe2\x98\x83" : "e%d", i);
        seats[i] = peer_sit(p, name, "host:1");
        irx_op read = peer_op(seats[i], IRX_OP_READ);
        peer_submit(seats[i], &read);
    }
    for (int i = 0; i < MANY; i++) {
        irx_result result = await_result(seats[i]);
        assert_int_equal(result.status, i == 9 ? IRX_RESULT_FAILED : IRX_RESULT_ABSENT);
        if (i == 9) {
            assert_int_equal(result.error_code, IRX_ECONFIG);
        }
        peer_free(seats[i]);
    }
    peer_close(p);
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    const struct CMUnitTest tests[] = {
        TEST(a_held_row_holds_nobody_else_up),
        TEST(a_held_row_is_an_error_only_if_it_stays_held),
        TEST(many_held_rows_hold_nobody_up),
        TEST(a_refused_row_takes_no_other_with_it),
        TEST(a_refused_strike_takes_no_other_with_it),
        TEST(a_name_without_letters_takes_no_other_with_it),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
