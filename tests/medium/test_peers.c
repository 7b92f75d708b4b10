/* peers://: members that have no server, and keep their elections among themselves. Each handle here is what
 * a process would be: its medium, its store and its port are its own. */
#include "cmocka_all.h"
#include "handles.h"
#include "unprivileged.h"

#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PEERS = 3 };

static int ports[PEERS];
static const char *takeover;
static char directory[64]; /* of the saved states; empty: there are none */
static bool is_patient; /* who joins only observes, and polls too seldom to find anything out so */

static int draw_ports(void **state)
{
    (void)state;
    takeover = "fast";
    is_patient = false;
    directory[0] = '\0';
    for (int i = 0; i < PEERS; i++) {
        ports[i] = unprivileged_free_port();
    }
    return 0;
}

static int draw_ports_and_directory(void **state)
{
    char unused[80];
    draw_ports(state);
    make_directory(directory, unused);
    return 0;
}

static int drop_directory(void **state)
{
    (void)state;
    remove_directory(directory);
    return 0;
}

/* `self` of PEERS is none of them; `secret` may be null. */
static irx_election *join_with(int self, const char *secret)
{
    char url[256];
    int length = snprintf(url, sizeof url, "peers://127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d?",
                          ports[0], ports[1], ports[2]);
    if (self < PEERS) {
        length +=
            snprintf(url + length, sizeof url - (size_t)length, "&self=127.0.0.1:%d", ports[self]);
    }
    if (directory[0]) { /* a new one for each start, as after the loss of a disk */
        static int starts;
        length +=
            snprintf(url + length, sizeof url - (size_t)length, "&dir=%s/%d", directory, ++starts);
    }
    if (secret) {
        snprintf(url + length, sizeof url - (size_t)length, "&secret=%s", secret);
    }
    irx_election *e = open_election(url, "billing", "heartbeat_ms", is_patient ? "60000" : "100",
                                    "timeout_ms", is_patient ? "600000" : "1000", "candidate",
                                    is_patient ? "false" : "true", "takeover", takeover, NULL);
    assert_int_equal(irx_election_start(e), 0);
    return e;
}

static irx_election *join(int self)
{
    return join_with(self, NULL);
}

static void begin(irx_election *members[PEERS])
{
    for (int i = 0; i < PEERS; i++) {
        members[i] = join(i);
    }
}

static int find_leader(irx_election *members[PEERS])
{
    for (int64_t since_ms = now_ms(); now_ms() - since_ms < PATIENCE_MS; sleep_ms(5)) {
        for (int i = 0; i < PEERS; i++) {
            if (members[i] && irx_election_is_leader(members[i])) {
                return i;
            }
        }
    }
    fail_msg("nobody leads");
    return -1;
}

static irx_status status_of(irx_election *e)
{
    irx_status status;
    assert_int_equal(irx_election_status(e, &status), 0);
    return status;
}

static void await_agreement(irx_election *observer, irx_election *members[PEERS])
{
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    while (!irx_id_equal(status_of(observer).leader.session,
                         status_of(members[find_leader(members)]).session)) {
        assert_true(now_ms() < until_ms);
        sleep_ms(5);
    }
}

/* A store that was empty counts after a hold. */
static void settle(void)
{
    sleep_ms(1500);
}

static void end(irx_election *members[PEERS])
{
    for (int i = 0; i < PEERS; i++) {
        irx_election_close(members[i]);
    }
}

static void three_processes_need_no_server(void **state)
{
    (void)state;
    irx_election *members[PEERS];
    begin(members);
    int leader = find_leader(members);
    assert_int_equal(irx_election_guarantee(members[leader]), IRX_GUARANTEE_TERM);
    irx_token first, second;
    assert_true(irx_election_check(members[leader], 0, &first));
    for (int i = 0; i < PEERS; i++) {
        if (i != leader) {
            await_following(members[i]);
        }
    }
    settle();
    is_patient = true;
    irx_election *observer = join(PEERS);
    for (int i = 0; i < 4; i++) {
        await_agreement(observer, members);
        assert_int_equal(irx_election_resign(members[leader]), 0);
        leader = find_leader(members);
    }
    await_agreement(observer, members);
    irx_election_close(observer);
    assert_true(irx_election_check(members[leader], 0, &first));
    irx_election_close(members[leader]);
    members[leader] = NULL;
    int next = find_leader(members);
    expect_claim(members[next], "vacant"); /* it waited for no hold */
    assert_true(irx_election_check(members[next], 0, &second));
    assert_true(second.term > first.term);
    end(members);
}

/* What a peer kept is gone with it. The others make up for that, and it takes part again. */
static void a_peer_may_come_back_empty(void **state)
{
    (void)state;
    irx_election *members[PEERS];
    begin(members);
    int leader = find_leader(members), other = (leader + 1) % PEERS;
    irx_token before, after;
    assert_true(irx_election_check(members[leader], 0, &before));
    settle();
    for (int round = 0; round < 2; round++) {
        irx_election_close(members[other]);
        members[other] = join(other);
        await_following(members[other]);
        settle();
        other = 3 - leader - other;
    }
    assert_true(irx_election_check(members[leader], 0, &after));
    assert_int_equal(before.term, after.term);
    end(members);
}

static void without_a_majority_nobody_leads(void **state)
{
    (void)state;
    irx_election *alone = join(0);
    sleep_ms(1500);
    assert_false(irx_election_is_leader(alone));
    irx_election *other = join(1);
    irx_election *members[PEERS] = {alone, other, NULL};
    find_leader(members);
    irx_election *guest = join(PEERS); /* who has no store may lead, too */
    await_following(guest);
    irx_election_close(guest);
    end(members);
}

static void publish(irx_election *leader, const char *text, irx_version *version)
{
    uint64_t ticket;
    assert_int_equal(irx_election_publish(leader, text, strlen(text), &ticket), 0);
    assert_int_equal(await_settled(leader, ticket, version), 0);
}

static void await_value(irx_election *e, const char *text)
{
    irx_value *value = NULL;
    for (int64_t since_ms = now_ms(); now_ms() - since_ms < PATIENCE_MS; sleep_ms(5)) {
        assert_int_equal(irx_election_value(e, &value), 0);
        bool same = value->length == strlen(text) && memcmp(value->data, text, value->length) == 0;
        irx_value_free(value);
        if (same) {
            return;
        }
    }
    fail_msg("%s was never seen", text);
}

/* Every peer is replaced here by an empty one. */
static void a_value_outlives_all_who_saw_its_publishing(void **state)
{
    (void)state;
    irx_election *members[PEERS];
    irx_version first, second;
    begin(members);
    int leader = find_leader(members);
    publish(members[leader], "early", &first);
    publish(members[leader], "late", &first);
    assert_int_equal(first.index, 2);
    for (int i = 0; i < PEERS; i++) {
        await_value(members[i], "late");
    }
    settle();
    for (int i = 0; i < PEERS; i++) {
        irx_election_close(members[i]);
        members[i] = join(i);
        await_value(members[i], "late");
        find_leader(members);
        settle();
    }
    leader = find_leader(members);
    publish(members[leader], "", &second);
    assert_true(second.term > first.term && second.index == 1);
    for (int i = 0; i < PEERS; i++) {
        await_value(members[i], "");
    }
    end(members);
}

/* What one of three keeps alone is no answer yet. */
static void without_a_majority_nothing_is_published(void **state)
{
    (void)state;
    irx_election *members[PEERS] = {join(0), join(1), NULL};
    int leader = find_leader(members);
    irx_version version;
    uint64_t ticket;
    publish(members[leader], "one", &version);
    irx_election_close(members[1 - leader]);
    members[1 - leader] = NULL;
    int failed = irx_election_publish(members[leader], "two", 3, &ticket);
    assert_true(failed || await_settled(members[leader], ticket, &version));
    end(members);
}

/* Each message comes once, though every member is connected to every peer. */
static void members_talk(void **state)
{
    (void)state;
    irx_election *members[PEERS];
    uint64_t ticket;
    begin(members);
    irx_election *leader = members[find_leader(members)];
    irx_election *guest = join(PEERS); /* not earlier: it may be elected, too */
    await_following(guest);
    settle();
    assert_int_equal(irx_election_send(guest, IRX_TO_LEADER, (irx_id){0, 0}, "to you", 6, &ticket),
                     0);
    assert_int_equal(await_settled(guest, ticket, NULL), 0);
    irx_event_free(await_message(leader, "to you"));
    assert_int_equal(irx_election_send(leader, IRX_TO_ALL, (irx_id){0, 0}, "to all", 6, &ticket),
                     0);
    assert_int_equal(await_settled(leader, ticket, NULL), 0);
    irx_event_free(await_message(guest, "to all"));
    for (int i = 0; i < PEERS; i++) {
        if (members[i] != leader) {
            irx_event_free(await_message(members[i], "to all"));
            assert_true(no_event_waits(members[i], IRX_MESSAGE));
        }
    }
    assert_int_equal(irx_election_ask_to_yield(guest, (irx_id){0, 0}, &ticket), 0);
    assert_int_equal(await_settled(guest, ticket, NULL), 0);
    expect_event(leader, IRX_DEFEATED);
    irx_election_close(guest);
    end(members);
}

static void peers_have_one_secret(void **state)
{
    (void)state;
    irx_election *members[PEERS] = {join_with(0, "sesame"), join_with(1, "sesame")};
    int leader = find_leader(members);
    static const char *const wrong[] = {NULL, "open"};
    for (int i = 0; i < 2; i++) {
        irx_election *stranger = join_with(PEERS, wrong[i]);
        irx_event *event = await_event(stranger, IRX_ERROR);
        assert_int_equal(event->error.code, IRX_EAUTH);
        assert_non_null(strstr(event->error.text, "secret"));
        irx_event_free(event);
        irx_election_close(stranger);
    }
    assert_true(irx_election_is_leader(members[leader]));
    end(members);
}

static int call(int port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&at, sizeof at), 0);
    return fd;
}

/* Whoever says nothing, or no sense, is hung up on soon, and costs nobody a leadership, nor a newcomer its
 * greeting. */
static void strangers_are_seen_off(void **state)
{
    (void)state;
    enum { STRANGERS = 200 };
    static const char *const said[] = {"", "GET / HTTP/1.1\r\n\r\n", "\xff\xff\xff\xff",
                                       "\0\0\0\x08interrex", "\0\0\0\x02"};
    static const size_t lengths[] = {0, 18, 4, 12, 4};
    irx_election *members[PEERS];
    int fds[STRANGERS];
    begin(members);
    int leader = find_leader(members);
    for (int at = 0; at < 2 * STRANGERS; at++) { /* those of the second half find the first gone */
        int i = at % STRANGERS;
        fds[i] = call(ports[leader]);
        ssize_t sent = send(fds[i], said[i % 5], lengths[i % 5], MSG_NOSIGNAL);
        (void)sent; /* it may have hung up already */
        for (int k = 0; i == STRANGERS - 1 && k < STRANGERS; k++) {
            char answer[256]; /* who sent something may lose what was answered */
            assert_true(recv(fds[k], answer, sizeof answer, 0) > 0 || k % 5 != 0);
            while (recv(fds[k], answer, sizeof answer, 0) > 0) {
            }
            close(fds[k]);
        }
    }
    assert_true(irx_election_is_leader(members[leader]));
    end(members);
}

/* Both know the same leader, and it is neither of them. */
static bool follow_a_third(irx_election *one, irx_election *other)
{
    const irx_status a = status_of(one), b = status_of(other);
    const irx_id leader = a.leader.session;
    return !irx_id_none(leader) && irx_id_equal(leader, b.leader.session) &&
           !irx_id_equal(leader, a.session) && !irx_id_equal(leader, b.session);
}

/* Kills a process that leads; what the next one went through until it led. */
static char *follow_the_dead(void)
{
    char *history;
    irx_election *members[PEERS] = {0};
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        join(0);
        pause();
        _exit(0);
    }
    members[1] = join(1);
    members[2] = join(2);
    settle();
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    while (!follow_a_third(members[1], members[2])) {
        assert_true(now_ms() < until_ms);
        for (int i = 1; i < PEERS; i++) {
            if (irx_election_is_leader(members[i])) {
                irx_election_resign(members[i]);
            }
        }
        sleep_ms(200);
    }
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    assert_int_equal(irx_election_history(members[find_leader(members)], &history), 0);
    end(members);
    return history;
}

/* Each peer's store sees its connection end, and gives the record away in its place. */
static void who_dies_is_followed_at_once(void **state)
{
    (void)state;
    char *history = follow_the_dead(), *last = NULL;
    for (char *at = history; (at = strstr(at, "claims: ")); at++) {
        last = at;
    }
    assert_non_null(last);
    assert_int_equal(strncmp(last, "claims: vacant", strlen("claims: vacant")), 0);
    free(history);
}

/* A connection may end without the leader: then only time tells that it leads no more. */
static void under_safe_a_hold_is_waited_for(void **state)
{
    (void)state;
    takeover = "safe";
    char *history = follow_the_dead();
    assert_non_null(strstr(history, "claims: unchanged for the takeover delay"));
    free(history);
}

/* Else the port would stay taken for as long as a child lives. */
static void a_child_keeps_no_port(void **state)
{
    (void)state;
    irx_election *members[PEERS];
    begin(members);
    find_leader(members);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        pause();
        _exit(0);
    }
    end(members);
    begin(members);
    find_leader(members);
    end(members);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(three_processes_need_no_server, draw_ports),
        cmocka_unit_test_setup(a_peer_may_come_back_empty, draw_ports),
        cmocka_unit_test_setup(without_a_majority_nobody_leads, draw_ports),
        cmocka_unit_test_setup_teardown(a_value_outlives_all_who_saw_its_publishing,
                                        draw_ports_and_directory, drop_directory),
        cmocka_unit_test_setup_teardown(without_a_majority_nothing_is_published,
                                        draw_ports_and_directory, drop_directory),
        cmocka_unit_test_setup(members_talk, draw_ports),
        cmocka_unit_test_setup(peers_have_one_secret, draw_ports),
        cmocka_unit_test_setup(strangers_are_seen_off, draw_ports),
        cmocka_unit_test_setup(who_dies_is_followed_at_once, draw_ports),
        cmocka_unit_test_setup(under_safe_a_hold_is_waited_for, draw_ports),
        cmocka_unit_test_setup(a_child_keeps_no_port, draw_ports),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
