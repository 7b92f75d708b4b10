/* Operations of many elections at one PostgreSQL server: what goes together in one statement, and
 * in which order. */
#include "base/error.h"
#include "os/clock.h"
#include "postgres_peers.h"
#include "postgres_session.h"

/* ---- together -------------------------------------------------------------------------------- */

/* If each election asked by itself, a thousand of them would cost a thousand round trips, and as
 * many waits for the disk, per heartbeat. */
static void what_waits_goes_in_one_statement(void **state)
{
    (void)state;
    crowd c = lead_many(MANY);
    renew_all(&c, MANY, 10);
    for (int i = 0; i < MANY; i++) {
        assert_int_equal(await_result(c.seats[i]).status, IRX_RESULT_OK);
    }
    assert_string_equal(postgres_server_say(server, "SELECT count(DISTINCT xmin::text), min(beat),"
                                                    " max(beat) FROM interrex_ledger"),
                        "1|10|10");
    disperse(&c, MANY);
}

/* The looks for dead members as well: they are one for each election and time-out. */
static void strikes_go_in_one_statement(void **state)
{
    (void)state;
    crowd c = lead_many(MANY);
    peer *mortal = open_peer("");
    peer_seat *dead[MANY];
    for (int i = 0; i < MANY; i += 2) {
        char name[16];
        snprintf(name, sizeof name, "e%d", i);
        dead[i] = peer_sit(mortal, name, "host:2");
        assert_int_equal(peer_say(dead[i], IRX_OP_JOIN).status, IRX_RESULT_OK);
    }
    for (int i = 0; i < MANY; i++) {
        assert_int_equal(peer_say(c.seats[i], IRX_OP_JOIN).status, IRX_RESULT_OK);
    }
    postgres_session *other = postgres_session_open(postgres_server_port(server), NULL);
    postgres_session_say(other, "BEGIN");
    postgres_session_say(other, "SELECT name FROM interrex_ledger WHERE name = 'e2' FOR UPDATE");
    for (int i = 0; i < MANY; i += 2) {
        peer_free(dead[i]);
    }
    peer_close(mortal);
    assert_true(await_said("1", "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"));
    for (int i = 0; i < MANY; i++) {
        irx_op strike = peer_op(c.seats[i], IRX_OP_STRIKE);
        peer_submit(c.seats[i], &strike);
    }
    for (int i = 0; i < MANY; i++) {
        assert_int_equal(await_result(c.seats[i]).status, IRX_RESULT_OK);
        assert_int_equal(c.seats[i]->seat.member_count, i == 2 ? 2 : 1); /* that row is held */
    }
    assert_string_equal(postgres_server_say(server,
                                            "SELECT count(DISTINCT xmin::text)"
                                            " FROM interrex_ledger"
                                            " WHERE right(name, 1) IN ('0', '4', '6', '8')"),
                        "1");
    postgres_session_say(other, "COMMIT");
    postgres_session_close(other);
    assert_int_equal(peer_say(c.seats[2], IRX_OP_STRIKE).status, IRX_RESULT_OK);
    assert_int_equal(c.seats[2]->seat.member_count, 1);
    disperse(&c, MANY);
}

/* A process that takes part in many elections reads all their values when it begins. */
static void values_of_many_are_not_too_much_at_once(void **state)
{
    enum { COUNT = 300 };
    static peer_seat *seats[COUNT];
    (void)state;
    peer *p = open_peer("");
    for (int i = 0; i < COUNT; i++) {
        char name[16];
        snprintf(name, sizeof name, "v%d", i);
        seats[i] = peer_sit(p, name, "host:1");
        irx_op create = peer_op(seats[i], IRX_OP_CREATE);
        create.incarnation = irx__random_id();
        peer_submit(seats[i], &create);
    }
    for (int i = 0; i < COUNT; i++) {
        assert_int_equal(await_result(seats[i]).status, IRX_RESULT_OK);
    }
    postgres_server_say(server, "UPDATE interrex_ledger SET value_term = 1, value_index = 1,"
                                " value = decode(repeat('ab', 65536), 'hex')");
    for (int i = 0; i < COUNT; i++) {
        irx_op read = peer_op(seats[i], IRX_OP_READ);
        peer_submit(seats[i], &read);
    }
    for (int i = 0; i < COUNT; i++) {
        assert_int_equal(await_result(seats[i]).status, IRX_RESULT_OK);
        assert_int_equal(seats[i]->seat.value_length, 65536);
        peer_free(seats[i]);
    }
    peer_close(p);
}

/* What members say of themselves may be more: then less is asked for at once. Fewer would never be
 * known to a process that takes part in all of these. */
static void members_of_many_are_not_too_much_for_long(void **state)
{
    (void)state;
    crowd c = lead_many(MANY);
    postgres_server_say(
        server, "UPDATE interrex_ledger SET members_version = 1, members = (SELECT"
                " jsonb_object_agg(md5(n::text), n || ' - 0 ' || repeat('ab', 4096) || ' host')"
                " FROM generate_series(1, 60) AS n)");
    peer *p = open_peer("");
    peer_seat *seats[MANY];
    for (int i = 0; i < MANY; i++) {
        seats[i] = peer_sit(p, c.seats[i]->seat.name, "host:2");
    }
    int left = MANY;
    for (int round = 0; left > 0; round++) {
        assert_true(round < 5);
        for (int i = 0; i < MANY; i++) {
            irx_op read = peer_op(seats[i], IRX_OP_READ);
            if (seats[i]->seat.member_count == 0) {
                peer_submit(seats[i], &read);
            }
        }
        unsigned downs = p->downs[IRX_CHANNEL_COMMAND];
        for (int i = 0; i < MANY && p->downs[IRX_CHANNEL_COMMAND] == downs; i++) {
            while (p->downs[IRX_CHANNEL_COMMAND] == downs && seats[i]->seat.member_count == 0) {
                peer_run_ms(loop, 1);
            }
        }
        if (p->downs[IRX_CHANNEL_COMMAND] != downs) {
            assert_int_equal(p->why.code, IRX_ETOOLARGE);
            assert_true(peer_up(p, IRX_CHANNEL_COMMAND));
        }
        for (int i = left = 0; i < MANY; i++) {
            left += seats[i]->seat.member_count == 0;
        }
    }
    assert_true(p->downs[IRX_CHANNEL_COMMAND] > 0);
    for (int i = 0; i < MANY; i++) {
        assert_int_equal(seats[i]->seat.member_count, 60);
        peer_free(seats[i]);
    }
    peer_close(p);
    disperse(&c, MANY);
}

/* Each answer goes to its question, also where some are refused, and whatever else is asked waits
 * its turn: a release behind a renewal of the same seat must not come before it. */
static void answers_find_their_questions(void **state)
{
    (void)state;
    crowd c = lead_many(MANY);
    postgres_server_say(server, "UPDATE interrex_ledger SET term = term + 1 WHERE name LIKE '%%3'");
    postgres_server_say(server, "DELETE FROM interrex_ledger WHERE name LIKE '%%7'");
    renew_all(&c, MANY, 20);
    for (int i = 0; i < MANY; i++) {
        irx_op release = peer_release(c.seats[i], &c.held[i]);
        peer_submit(c.seats[i], &release);
        irx_op read = peer_op(c.seats[i], IRX_OP_READ);
        peer_submit(c.seats[i], &read);
    }
    for (int i = 0; i < MANY; i++) {
        peer_seat *s = c.seats[i];
        irx_outcome expected = i % 10 == 3   ? IRX_RESULT_STALE
                               : i % 10 == 7 ? IRX_RESULT_ABSENT
                                             : IRX_RESULT_OK;
        await_result(s);
        const irx_result *renewed = &s->log[(s->results - 2) % PEER_LOG_MAX];
        const irx_result *released = &s->log[(s->results - 1) % PEER_LOG_MAX];
        const irx_result *seen = &s->log[s->results % PEER_LOG_MAX];
        assert_int_equal(renewed->status, expected);
        assert_int_equal(released->status, expected);
        assert_int_equal(seen->status, i % 10 == 7 ? IRX_RESULT_ABSENT : IRX_RESULT_OK);
        if (expected == IRX_RESULT_OK) {
            assert_int_equal(seen->record.beat, 20);
            assert_true(irx_id_none(seen->record.session));
            assert_true(irx_id_equal(seen->record.incarnation, c.held[i].incarnation));
        }
    }
    disperse(&c, MANY);
}

/* A seat that leaves while its question is under way must not get, nor shift, an answer. */
static void a_seat_may_leave_meanwhile(void **state)
{
    (void)state;
    crowd c = lead_many(MANY);
    renew_all(&c, MANY, 30);
    for (int i = 0; i < MANY; i += 2) {
        peer_leave(c.seats[i]);
    }
    for (int i = 1; i < MANY; i += 2) {
        assert_int_equal(await_result(c.seats[i]).record.term, c.held[i].term);
    }
    renew_all(&c, 0, 31);
    for (int i = 1; i < MANY; i += 2) {
        irx_op op = peer_renew(c.seats[i], &c.held[i], 31);
        assert_int_equal(peer_do(c.seats[i], &op).status, IRX_RESULT_OK);
    }
    disperse(&c, MANY);
}

/* ---- the line -------------------------------------------------------------------------------- */

enum { TALK = 5000 };

static void talk(peer_seat *s)
{
    irx_message message = peer_data(s, (irx_id){0, 0}, "on and on", 9);
    for (int i = 0; i < TALK; i++) {
        peer_post(s, &message, (irx_id){0, 0}, (uint64_t)i + 1);
    }
}

/* However much else a process has to say: its leases would run out behind it. */
static void renewals_go_first(void **state)
{
    (void)state;
    crowd c = lead_many(2);
    talk(c.seats[0]);
    irx_op op = peer_renew(c.seats[1], &c.held[1], 10);
    assert_int_equal(peer_do(c.seats[1], &op).status, IRX_RESULT_OK);
    assert_true(c.seats[0]->sents < TALK);
    disperse(&c, 2);
}

/* What does not come to its turn in time while others are answered is refused, and surely was not
 * asked. Counted as without an answer it would cost all elections a connection that is good. */
static void whose_turn_does_not_come_is_refused(void **state)
{
    (void)state;
    crowd c = lead_many(2);
    talk(c.seats[0]);
    irx_op op = peer_op(c.seats[1], IRX_OP_JOIN);
    op.deadline_ns = irx__clock_boot_ns() + 300 * INT64_C(1000000); /* a heartbeat */
    irx_result result = peer_do(c.seats[1], &op);
    assert_int_equal(result.status, IRX_RESULT_FAILED);
    assert_int_equal(result.error_code, IRX_EUNAVAILABLE);
    assert_non_null(strstr(c.seats[1]->why.text, "too many concurrent requests"));
    assert_true(c.p->up[IRX_CHANNEL_COMMAND]);
    /* All that was said goes out: a slow machine needs longer for it than a READ may wait. */
    const unsigned *sents = &c.seats[0]->sents;
    while (*sents < TALK) {
        assert_true(peer_wait(c.p->loop, sents, *sents + 1));
    }
    assert_int_equal(peer_say(c.seats[1], IRX_OP_READ).status, IRX_RESULT_OK);
    assert_string_equal(
        postgres_server_say(server, "SELECT members FROM interrex_ledger WHERE name = 'e1'"), "{}");
    disperse(&c, 2);
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    const struct CMUnitTest tests[] = {
        TEST(what_waits_goes_in_one_statement),
        TEST(strikes_go_in_one_statement),
        TEST(values_of_many_are_not_too_much_at_once),
        TEST(members_of_many_are_not_too_much_for_long),
        TEST(answers_find_their_questions),
        TEST(a_seat_may_leave_meanwhile),
        TEST(renewals_go_first),
        TEST(whose_turn_does_not_come_is_refused),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
