/* Several processes at one PostgreSQL server: whose ends are told, what is let in of what anybody
 * may say on our channels, and what a fork leaves alone. */
#include "handles.h"
#include "postgres_peers.h"

#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

/* ---- several media --------------------------------------------------------------------------- */

/* Namespaces and schemas are worlds of their own: a record, a member, a hint or a message of one is
 * nothing in the other. */
static void namespaces_and_schemas_never_meet(void **state)
{
    (void)state;
    postgres_server_say(server, "DROP SCHEMA IF EXISTS apart CASCADE");
    char url[160];
    snprintf(url, sizeof url, "%s?schema=apart", postgres_server_url(server));
    peer *peers[3] = {open_peer(""),
                      peer_open(&irx__medium_postgres, loop, postgres_server_url(server), "other"),
                      peer_open(&irx__medium_postgres, loop, url, "interrex")};
    peer_seat *seats[3];
    for (int i = 0; i < 3; i++) {
        seats[i] = peer_sit(peers[i], "same", "host:1");
    }
    for (int i = 0; i < 3; i++) {
        assert_true(peer_wait(loop, &seats[i]->hints, 1)); /* it listens */
    }
    assert_true(await_said("3", "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"));
    unsigned hints[3];
    for (int i = 0; i < 3; i++) {
        for (int j = 0; j < 3; j++) {
            hints[j] = seats[j]->hints;
        }
        assert_int_equal(peer_say(seats[i], IRX_OP_READ).status, IRX_RESULT_ABSENT);
        peer_say(seats[i], IRX_OP_JOIN);
        peer_lead(seats[i]);
        assert_int_equal(seats[i]->seat.member_count, 1);
        peer_tell_all(seats[i], "mine");
        assert_true(peer_heard(seats[i], 1, seats[i], "mine"));
        for (int j = 0; j < 3; j++) {
            if (j != i) {
                assert_int_equal(seats[j]->messages, j < i ? 1 : 0);
            }
            if (j > i) {
                assert_int_equal(seats[j]->hints, hints[j]);
            }
        }
    }
    for (int i = 0; i < 3; i++) {
        peer_end(seats[i]);
    }
    postgres_server_say(server, "DROP SCHEMA apart CASCADE");
}

/* Processes beyond the fourth are asked for by one connection: their ends are told, too. */
static void more_ends_are_told_than_there_are_lines(void **state)
{
    enum { WATCHED = 7 };
    (void)state;
    peer *watcher = open_peer("");
    peer_seat *at[WATCHED];
    peer_seat *leaders[WATCHED];
    for (int i = 0; i < WATCHED; i++) {
        char name[16];
        snprintf(name, sizeof name, "w%d", i);
        at[i] = peer_sit(watcher, name, "watcher");
        leaders[i] = peer_sit(open_peer(""), name, "leader");
        peer_watch(at[i], peer_presence(leaders[i]));
    }
    assert_true(await_said("4", "SELECT count(*) FROM pg_stat_activity WHERE state = 'active'"
                                " AND query LIKE '%PERFORM pg_advisory_xact_lock_shared(%'"
                                " AND pid <> pg_backend_pid()"));
    for (int i = WATCHED; i-- > 0;) {
        irx_id process = peer_presence(leaders[i]);
        assert_int_equal(at[i]->gones, 0);
        peer_end(leaders[i]);
        assert_true(peer_wait(loop, &at[i]->gones, 1));
        assert_true(irx_id_equal(at[i]->gone, process));
    }
    /* Its own presence alone: what a watch could lock it does not keep. */
    assert_string_equal(
        postgres_server_say(server, "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"),
        "1");
    for (int i = 0; i < WATCHED; i++) {
        assert_int_equal(at[i]->gones, 1);
        peer_free(at[i]);
    }
    peer_close(watcher);
}

/* Two seats at one election, and one each at two: one end, told to each that watches. */
static void one_end_is_told_to_all_who_watch(void **state)
{
    (void)state;
    peer *watcher = open_peer("");
    peer_seat *leader = peer_sit(open_peer(""), "a", "leader");
    peer_seat *at[3] = {peer_sit(watcher, "a", "1"), peer_sit(watcher, "b", "2"),
                        peer_sit(watcher, "c", "3")};
    for (int i = 0; i < 3; i++) {
        peer_watch(at[i], peer_presence(leader));
    }
    peer_unwatch(at[2]);
    peer_end(leader);
    for (int i = 0; i < 2; i++) {
        assert_true(peer_wait(loop, &at[i]->gones, 1));
    }
    assert_int_equal(at[2]->gones, 0);
    for (int i = 0; i < 3; i++) {
        peer_free(at[i]);
    }
    peer_close(watcher);
}

/* ---- what is said on our channels ------------------------------------------------------------ */

/* Whoever may connect may NOTIFY: what is not of our form does nothing, and what follows it is
 * heard. */
static void hostile_notifications_do_nothing(void **state)
{
    static const char *const payloads[] = {
        "x",
        "====",
        "not base64 at all",
        "AAAA",
        "%s%n",
        "\xc3\xa9",
        "/////////////////////////////////////////////w==",
    };
    (void)state;
    peer *p = open_peer("");
    peer_seat *s = peer_sit(p, "chat", "host:1");
    assert_true(peer_wait(loop, &s->hints, 1)); /* it listens */
    irx_op join = peer_op(s, IRX_OP_JOIN);      /* a broadcast goes to those with a row */
    assert_int_equal(peer_do(s, &join).status, IRX_RESULT_OK);
    peer_tell_all(s, "first");
    assert_true(peer_heard(s, 1, s, "first"));
    char *channels = strdup(
        postgres_server_say(server, "SELECT 'interrex:' || 'interrex_ledger'::regclass::oid"));
    char own[33];
    irx_id_print(peer_presence(s), own);
    unsigned strays = p->strays;
    for (size_t i = 0; i < sizeof payloads / sizeof payloads[0]; i++) {
        postgres_server_say(server, "SELECT pg_notify('interrex:%s', $x$%s$x$)", own, payloads[i]);
        postgres_server_say(server, "SELECT pg_notify('%s:x', $x$%s$x$)", channels, payloads[i]);
    }
    postgres_server_say(server, "SELECT pg_notify('interrex:%s', repeat('A', 7999))", own);
    postgres_server_say(server, "SELECT pg_notify('interrex:%s', repeat('!', 7999))", own);
    postgres_server_say(server, "SELECT pg_notify('interrex:%s', '')", own);
    peer_tell_all(s, "last");
    assert_true(peer_heard(s, 2, s, "last"));
    assert_int_equal(s->messages, 2);
    assert_true(p->up[IRX_CHANNEL_PRESENCE] && p->up[IRX_CHANNEL_COMMAND]);
    assert_in_range(p->strays - strays, 0, 5); /* what decodes is the runtime's to judge */
    free(channels);
    peer_end(s);
}

/* One byte beyond what NOTIFY carries would be refused by the server, too late to be told why. */
static void the_largest_message_arrives(void **state)
{
    enum { LARGEST = 5901 };
    static unsigned char data[LARGEST + 1];
    (void)state;
    for (size_t i = 0; i < sizeof data; i++) {
        data[i] = (unsigned char)(i * 7);
    }
    irx_election *e[2];
    for (int i = 0; i < 2; i++) {
        char url[160];
        snprintf(url, sizeof url, "%s?application_name=m%d", postgres_server_url(server), i);
        e[i] = open_election(url, "large", "timeout_ms", "20000", NULL);
        assert_int_equal(irx_election_message_max(e[i]), LARGEST);
        assert_int_equal(irx_election_start(e[i]), 0);
        if (i == 0) { /* whoever is first at the server leads */
            await_leading(e[0]);
        }
    }
    await_following(e[1]);
    uint64_t ticket;
    assert_int_equal(
        irx_election_send(e[1], IRX_TO_LEADER, (irx_id){0, 0}, data, LARGEST + 1, &ticket),
        IRX_ETOOLARGE);
    static const irx_audience audiences[] = {IRX_TO_LEADER, IRX_TO_ALL};
    for (int i = 0; i < 2; i++) {
        assert_int_equal(
            irx_election_send(e[1], audiences[i], (irx_id){0, 0}, data, LARGEST, &ticket), 0);
        assert_int_equal(await_settled(e[1], ticket, NULL), 0);
        irx_event *event = await_event(e[0], IRX_MESSAGE);
        assert_int_equal(event->length, LARGEST);
        assert_memory_equal(event->data, data, LARGEST);
        irx_event_free(event);
    }
    irx_election_close(e[1]);
    irx_election_close(e[0]);
}

/* ---- fork ------------------------------------------------------------------------------------ */

/* A child has copies of all sockets: a goodbye of its own would end its parent's sessions. */
static void a_forked_child_closes_without_a_word(void **state)
{
    (void)state;
    peer *p = open_peer("?application_name=parent");
    peer *other = open_peer("");
    peer_seat *s = peer_sit(p, "forked", "host:1");
    assert_true(peer_wait(loop, &s->hints, 1)); /* it listens */
    irx_op join = peer_op(s, IRX_OP_JOIN);      /* a broadcast goes to those with a row */
    assert_int_equal(peer_do(s, &join).status, IRX_RESULT_OK);
    irx_record held = peer_lead(s);
    peer_watch(s, other->id[IRX_CHANNEL_PRESENCE]);
    static const char sessions[] =
        "SELECT string_agg(pid || ' ' || backend_start, ',' ORDER BY pid)"
        " FROM pg_stat_activity WHERE application_name = 'parent'";
    assert_true(await_said("3", "SELECT count(*) FROM pg_stat_activity"
                                " WHERE application_name = 'parent' AND query <> ''"));
    char *before = strdup(postgres_server_say(server, sessions));
    pid_t pid = fork();
    if (pid == 0) {
        p->class->forked(p->medium);
        _exit(0);
    }
    int status = 1;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
    for (uint64_t beat = held.beat + 1; beat < held.beat + 4; beat++) {
        irx_op op = peer_renew(s, &held, beat);
        assert_int_equal(peer_do(s, &op).status, IRX_RESULT_OK);
    }
    peer_tell_all(s, "still here");
    assert_true(peer_heard(s, 1, s, "still here"));
    assert_string_equal(postgres_server_say(server, sessions), before);
    free(before);
    peer_close(other);
    assert_true(peer_wait(loop, &s->gones, 1));
    peer_end(s);
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    const struct CMUnitTest tests[] = {
        TEST(namespaces_and_schemas_never_meet), TEST(more_ends_are_told_than_there_are_lines),
        TEST(one_end_is_told_to_all_who_watch),  TEST(hostile_notifications_do_nothing),
        TEST(the_largest_message_arrives),       TEST(a_forked_child_closes_without_a_word),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
