/* redis+quorum: several independent servers, which an election uses as one. Against real ones. */
#include "cmocka_all.h"
#include "engine/member.h"
#include "handles.h"
#include "medium/registry.h"
#include "peer.h"
#include "redis_several.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>

static int start(void **state)
{
    (void)state;
    start_servers();
    return 0;
}

static int stop(void **state)
{
    (void)state;
    stop_servers();
    return 0;
}

static irx_election *join(void)
{
    irx_election *e =
        open_election(servers_url, "billing", "heartbeat_ms", "100", "timeout_ms", "1000", NULL);
    assert_int_equal(irx_election_start(e), 0);
    return e;
}

/* Leads, and has every server: one that was empty counts again after a hold. */
static void await_all(irx_election *e)
{
    irx_token token;
    char term[24];
    await_leading(e);
    assert_true(irx_election_check(e, 0, &token));
    snprintf(term, sizeof term, "%" PRIu64, token.term);
    for (int i = 0; i < SERVERS; i++) {
        int64_t since_ms = now_ms();
        while (strcmp(redis_server_say(servers[i], "HGET interrex:{billing} term"), term) != 0) {
            assert_true(now_ms() - since_ms < PATIENCE_MS);
            sleep_ms(10);
        }
    }
}

static void one_leads_and_hands_over(void **state)
{
    (void)state;
    irx_election *a = join();
    assert_int_equal(irx_election_guarantee(a), IRX_GUARANTEE_MAJORITY);
    await_all(a); /* then any two servers that b reaches first are released */
    irx_election *b = join();
    await_following(b);
    irx_election_close(a);
    await_leading(b);
    expect_claim(b, "vacant"); /* it waited for no hold */
    irx_election_close(b);
}

static void one_server_may_be_missing(void **state)
{
    (void)state;
    irx_election *a = join();
    await_all(a);
    redis_server_kill(servers[0]);
    irx_event *event = await_event(a, IRX_WARNING);
    assert_non_null(strstr(event->error.text, redis_server_url(servers[0])));
    assert_non_null(strstr(event->error.text, "continues with the others"));
    irx_event_free(event);
    irx_election *b = join();
    await_following(b);
    sleep_ms(1500); /* longer than a lease */
    assert_true(irx_election_is_leader(a));
    assert_true(no_event_waits(a, IRX_DEFEATED));
    irx_election_close(a);
    await_leading(b);
    irx_election_close(b);
    redis_server_restart(servers[0], true);
}

/* As one behind a network that swallows everything. */
static void one_server_may_stand_still(void **state)
{
    (void)state;
    irx_election *a = join();
    await_all(a);
    redis_server_signal(servers[1], SIGSTOP);
    expect_event(a, IRX_WARNING); /* that connection was given up, and nothing piles up there */
    sleep_ms(1500);
    assert_true(irx_election_is_leader(a));
    assert_true(no_event_waits(a, IRX_DEFEATED));
    redis_server_signal(servers[1], SIGCONT);
    irx_election_close(a);
}

static void with_two_missing_nobody_leads(void **state)
{
    (void)state;
    irx_election *a = join();
    await_all(a);
    redis_server_kill(servers[0]);
    redis_server_kill(servers[2]);
    expect_event(a, IRX_DEFEATED);
    assert_false(irx_election_is_leader(a));
    redis_server_restart(servers[2], true);
    await_leading(a);
    redis_server_restart(servers[0], true);
    irx_election_close(a);
}

static void one_server_counts_once(void **state)
{
    (void)state;
    char url[120];
    int port = redis_server_port(servers[0]);
    snprintf(url, sizeof url, "redis+quorum://127.0.0.1:%d,localhost:%d,[::1]:1", port, port);
    irx_election *a = open_election(url, "billing", NULL);
    assert_int_equal(irx_election_start(a), 0);
    irx_event *event = await_event(a, IRX_ERROR);
    while (!strstr(event->error.text, "are the same server")) {
        irx_event_free(event);
        event = await_event(a, IRX_ERROR);
    }
    irx_event_free(event);
    assert_false(irx_election_is_leader(a));
    irx_election_close(a);
}

/* Each is reached as one of its kind alone would be. */
static void all_are_reached_by_tls(void **state)
{
    (void)state;
    redis_server *sealed[SERVERS];
    char url[160];
    for (int i = 0; i < SERVERS; i++) {
        sealed[i] = redis_server_start_tls(NULL);
    }
    snprintf(url, sizeof url, "rediss+quorum://%s,%s,%s?ssl_cert_reqs=none",
             redis_server_tls_url(sealed[0]) + strlen("rediss://"),
             redis_server_tls_url(sealed[1]) + strlen("rediss://"),
             redis_server_tls_url(sealed[2]) + strlen("rediss://"));
    irx_election *a = open_election(url, "billing", NULL);
    assert_int_equal(irx_election_start(a), 0);
    await_leading(a);
    irx_election_close(a);
    for (int i = 0; i < SERVERS; i++) {
        redis_server_stop(sealed[i]);
    }
}

static void what_it_lacks_is_refused(void **state)
{
    (void)state;
    irx_election *a = join();
    irx_options *fast = options_of("billing", "takeover", "fast", NULL);
    irx_election *none;
    irx_error error;
    await_leading(a);
    assert_int_equal(irx_election_publish(a, "x", 1, NULL), IRX_EUNSUPPORTED);
    assert_int_equal(irx_election_send(a, IRX_TO_ALL, (irx_id){0}, "x", 1, NULL), IRX_EUNSUPPORTED);
    assert_int_equal(irx_election_open(&none, servers_url, fast, &error), IRX_ECONFIG);
    assert_string_equal(error.option, "takeover");
    irx_options_free(fast);
    irx_election_close(a);
}

static void a_member_that_joins_is_known(void **state)
{
    (void)state;
    struct ev_loop *loop = ev_loop_new(EVFLAG_NOENV);
    peer_seat *seats[PEER_MEMBERS_MAX];
    for (int i = 0; i < PEER_MEMBERS_MAX; i++) {
        peer *p = peer_open(&irx__medium_redis_quorum, loop, servers_url, "members");
        seats[i] = peer_sit(p, "billing", "x");
        assert_int_equal(peer_say(seats[i], IRX_OP_JOIN).status, IRX_RESULT_OK);
    }
    /* One that had no connection to the first server yet isn't in its table, and joins again. */
    while (seats[0]->seat.member_count < PEER_MEMBERS_MAX) {
        for (int i = 0; i < PEER_MEMBERS_MAX; i++) {
            peer_say(seats[i], IRX_OP_JOIN);
        }
        peer_say(seats[0], IRX_OP_READ);
    }
    irx_id gone = seats[1]->session, process = peer_presence(seats[1]);
    const irx_member *row =
        irx__member_find(seats[0]->seat.members, seats[0]->seat.member_count, gone);
    assert_true(row && irx_id_equal(row->process, process));
    peer_end(seats[1]);
    while (seats[0]->seat.member_count == PEER_MEMBERS_MAX) {
        peer_say(seats[0], IRX_OP_STRIKE);
    }
    assert_null(irx__member_find(seats[0]->seat.members, seats[0]->seat.member_count, gone));
    for (int i = 0; i < PEER_MEMBERS_MAX; i++) {
        if (i != 1) {
            peer_end(seats[i]);
        }
    }
    ev_loop_destroy(loop);
}

/* Somebody may wait for its end. */
static void an_operation_that_is_replaced_is_answered_too(void **state)
{
    (void)state;
    struct ev_loop *loop = ev_loop_new(EVFLAG_NOENV);
    peer_seat *s =
        peer_sit(peer_open(&irx__medium_redis_quorum, loop, servers_url, "words"), "billing", "x");
    irx_op join = peer_op(s, IRX_OP_JOIN), leave = peer_op(s, IRX_OP_LEAVE);
    peer_submit(s, &join);
    uint64_t last = peer_submit(s, &leave);
    assert_true(peer_wait(loop, &s->results, 2));
    assert_int_equal(s->log[1].status, IRX_RESULT_UNKNOWN);
    assert_int_equal(s->log[2].status, IRX_RESULT_OK);
    assert_int_equal(s->log[2].id, last);
    peer_submit(s, &join);
    peer_disconnect(s->peer, IRX_CHANNEL_COMMAND); /* whose end is the answer to all */
    assert_true(peer_up(s->peer, IRX_CHANNEL_COMMAND));
    leave = peer_op(s, IRX_OP_LEAVE);
    last = peer_submit(s, &leave);
    assert_true(peer_wait(loop, &s->results, 3));
    assert_int_equal(s->log[3].id, last);
    peer_end(s);
    ev_loop_destroy(loop);
}

/* Whoever is told something may leave, or close the medium, from within. */
static void any_word_may_be_the_last(void **state)
{
    (void)state;
    static const peer_word WORDS[] = {PEER_UP, PEER_RESULT, PEER_HINT};
    struct ev_loop *loop = ev_loop_new(EVFLAG_NOENV);
    for (int i = 0; i < 6; i++) {
        peer *p = peer_new(&irx__medium_redis_quorum, loop, servers_url, "words");
        peer_seat *s = peer_sit(p, "billing", "x");
        peer_word word = WORDS[i / 2];
        if (word != PEER_UP) {
            assert_true(peer_up(p, IRX_CHANNEL_PRESENCE));
            assert_true(peer_up(p, IRX_CHANNEL_COMMAND));
        }
        peer_end_at(p, word, i % 2 == 1);
        if (word == PEER_UP) {
            peer_connect(p, IRX_CHANNEL_COMMAND);
        } else {
            irx_op join = peer_op(s, IRX_OP_JOIN), leave = peer_op(s, IRX_OP_LEAVE);
            peer_submit(s, &join);
            peer_submit(s, &leave); /* takes the other one's place */
        }
        assert_true(peer_wait(loop, &p->ended, 1));
        peer_run_ms(loop, 20);
        peer_free(s);
        peer_close(p);
    }
    ev_loop_destroy(loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_leads_and_hands_over),
        cmocka_unit_test(one_server_may_be_missing),
        cmocka_unit_test(one_server_may_stand_still),
        cmocka_unit_test(with_two_missing_nobody_leads),
        cmocka_unit_test(one_server_counts_once),
        cmocka_unit_test(all_are_reached_by_tls),
        cmocka_unit_test(what_it_lacks_is_refused),
        cmocka_unit_test(a_member_that_joins_is_known),
        cmocka_unit_test(an_operation_that_is_replaced_is_answered_too),
        cmocka_unit_test(any_word_may_be_the_last),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
