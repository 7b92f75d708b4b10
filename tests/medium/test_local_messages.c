/* local: messages over the lines between processes: what a receiver that does not read, dies, or
 * runs out of descriptors costs. */
#include "cmocka_all.h"
#include "local_child.h"
#include "local_place.h"
#include "medium/inprocess/messages.h"
#include "os/platform.h"

#include <ev.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { QUIET_MS = 100 };

static peer_seat *joined(place *where, const char *name)
{
    peer_seat *s = place_member(where, name);
    assert_int_equal(peer_say(s, IRX_OP_JOIN).status, IRX_RESULT_OK);
    return s;
}

static int count_descriptors(void)
{
    return place_count("/proc/self/fd", "");
}

/* What became of the nth send. */
static int outcome(peer_seat *s, unsigned n)
{
    assert_true(peer_wait(s->peer->loop, &s->sents, n));
    return s->sent[n % PEER_LOG_MAX].code;
}

static void post(peer_seat *s, irx_id to, const char *text, uint64_t ticket)
{
    irx_message message = peer_data(s, to, text, strlen(text));
    peer_post(s, &message, to, ticket); /* presence is a session's */
}

static const irx_id EVERYBODY = {0, 0};

/* ---- what it costs --------------------------------------------------------------------------- */

/* Two processes need one connection each way, however many elections they share. */
static void elections_share_their_lines(void **state)
{
    enum { ELECTIONS = 20 };
    place *where = *state;
    peer_seat *a[ELECTIONS], *b[ELECTIONS];
    char name[16];
    for (int i = 0; i < ELECTIONS; i++) {
        snprintf(name, sizeof name, "election-%d", i);
        a[i] = i == 0 ? place_member(where, name) : peer_sit(a[0]->peer, name, "a");
        b[i] = i == 0 ? place_member(where, name) : peer_sit(b[0]->peer, name, "b");
        assert_int_equal(peer_say(a[i], IRX_OP_JOIN).status, IRX_RESULT_OK);
        assert_int_equal(peer_say(b[i], IRX_OP_JOIN).status, IRX_RESULT_OK);
    }
    int before = count_descriptors();
    for (int i = 0; i < ELECTIONS; i++) {
        peer_tell(a[i], b[i], "there");
        assert_true(peer_heard(b[i], 1, a[i], "there"));
        peer_tell_all(b[i], "and back");
        assert_true(peer_heard(a[i], 1, b[i], "and back"));
    }
    /* Two connections, each with two ends in this process. Where hints go over them, joining
     * has made them already. */
#ifdef IRX_OS_LINUX
    assert_int_equal(count_descriptors(), before + 4);
#else
    assert_int_equal(count_descriptors(), before);
#endif
    for (int i = ELECTIONS - 1; i > 0; i--) {
        peer_free(a[i]);
        peer_free(b[i]);
    }
    peer_end(a[0]);
    peer_end(b[0]);
}

/* To one who does not read, as much waits as is bounded, the newest; and nobody waits for it. */
static void who_does_not_read_stops_nobody(void **state)
{
    enum { COUNT = 400 };
    place *where = *state;
    place elsewhere = *where;
    elsewhere.loop = ev_loop_new(EVFLAG_NOENV);
    peer_seat *stopped = joined(&elsewhere, "billing");
    peer_seat *reader = joined(where, "billing");
    peer_seat *sender = joined(where, "billing");
    static unsigned char data[IRX_MESSAGE_MAX];
    for (unsigned i = 1; i <= COUNT; i++) {
        memset(data, (int)(i % 251), sizeof data);
        irx_message message = peer_data(sender, EVERYBODY, data, sizeof data);
        peer_post(sender, &message, EVERYBODY, i);
        assert_int_equal(outcome(sender, i), 0);
        const irx_message *read = &peer_message_at(reader, i)->read;
        assert_int_equal(read->length, sizeof data);
        assert_memory_equal(read->data, data, sizeof data);
    }
    assert_int_equal(peer_say(sender, IRX_OP_READ).status, IRX_RESULT_ABSENT);
    /* It goes on: what was not dropped is in order, up to the last. */
    unsigned heard = UINT32_MAX;
    while (heard != stopped->messages) {
        heard = stopped->messages;
        for (int i = 0; i < 20; i++) {
            peer_run_ms(elsewhere.loop, 2);
            peer_run_ms(where->loop, 2);
        }
    }
    unsigned most = IRX__MESSAGES_BYTES_MAX / sizeof data;
    assert_in_range(stopped->messages, most - 1, most + 16);
    for (unsigned i = 0; i < PEER_LOG_MAX; i++) {
        const irx_message *read = &peer_message_at(stopped, stopped->messages - i)->read;
        assert_int_equal(((const unsigned char *)read->data)[0], (COUNT - i) % 251);
        assert_int_equal(read->length, sizeof data);
    }
    peer_end(sender);
    peer_end(reader);
    peer_end(stopped);
    ev_loop_destroy(elsewhere.loop);
}

/* ---- who is gone ----------------------------------------------------------------------------- */

/* Its files are still there: nobody has cleared them away. */
static void killed_receiver_is_nobody(void **state)
{
    place *where = *state;
    peer_seat *s = joined(where, "billing");
    peer_seat *other = joined(where, "billing");
    child dead = child_start(where->directory, PLACE_NAMESPACE, "billing", CHILD_JOINS);
    post(s, dead.session, "to one who lives", 1);
    assert_int_equal(outcome(s, 1), 0);
    child_kill(&dead);
    child_reap(&dead);
    assert_int_equal(access(place_session_file(where, "billing", dead.session), F_OK), 0);
    peer_run_ms(where->loop, QUIET_MS);
    post(s, dead.session, "to one who is dead", 2);
    assert_int_equal(outcome(s, 2), IRX_ENOMEMBER);
    post(s, EVERYBODY, "to who is left", 3);
    assert_int_equal(outcome(s, 3), 0);
    assert_true(peer_heard(other, 1, s, "to who is left"));
    peer_end(other);
    peer_end(s);
}

/* The process lives, and listens for other sessions. */
static void session_that_left_is_nobody(void **state)
{
    place *where = *state;
    peer_seat *s = joined(where, "billing");
    peer_seat *other = joined(where, "billing");
    peer_seat *near = peer_sit(s->peer, "billing", "near");
    assert_int_equal(peer_say(near, IRX_OP_JOIN).status, IRX_RESULT_OK);
    peer_tell(s, other, "while you are here");
    assert_true(peer_heard(other, 1, s, "while you are here"));
    assert_int_equal(peer_say(other, IRX_OP_LEAVE).status, IRX_RESULT_OK);
    assert_int_equal(peer_say(near, IRX_OP_LEAVE).status, IRX_RESULT_OK);
    post(s, other->session, "too late", 1);
    post(s, near->session, "too late", 2);
    assert_int_equal(outcome(s, 1), IRX_ENOMEMBER);
    assert_int_equal(outcome(s, 2), IRX_ENOMEMBER);
    peer_run_ms(where->loop, QUIET_MS);
    assert_int_equal(other->messages, 1);
    peer_free(near);
    peer_end(other);
    peer_end(s);
}

static void removed_socket_is_nobody(void **state)
{
    place *where = *state;
    peer_seat *s = joined(where, "billing");
    peer_seat *other = joined(where, "billing");
    temp_shell("find '%s/" PLACE_NAMESPACE "' -type s -delete", where->directory);
    post(s, other->session, "is anybody there", 1);
    assert_int_equal(outcome(s, 1), IRX_ENOMEMBER);
    post(s, EVERYBODY, "to all", 2);
    assert_int_equal(outcome(s, 2), 0);
    peer_run_ms(where->loop, QUIET_MS);
    assert_int_equal(other->messages, 0);
    peer_end(other);
    peer_end(s);
}

/* The presence connection comes back under the same name, which the session's file still has. */
static void line_keeps_its_name(void **state)
{
    place *where = *state;
    peer_seat *s = joined(where, "billing");
    peer_seat *other = joined(where, "billing");
    peer_tell(s, other, "first");
    assert_true(peer_heard(other, 1, s, "first"));
    peer_disconnect(other->peer, IRX_CHANNEL_PRESENCE);
    peer_run_ms(where->loop, QUIET_MS);
    post(s, other->session, "meanwhile", 1);
    assert_int_equal(outcome(s, 1), IRX_ENOMEMBER);
    assert_true(peer_up(other->peer, IRX_CHANNEL_PRESENCE));
    peer_tell(s, other, "second");
    assert_true(peer_heard(other, 2, s, "second"));
    peer_end(other);
    peer_end(s);
}

/* ---- descriptors ----------------------------------------------------------------------------- */

/* One who could not accept hears what was said meanwhile. */
static void said_to_one_without_descriptors_arrives(void **state)
{
    place *where = *state;
    place elsewhere = *where;
    struct rlimit limit, none;
    elsewhere.loop = ev_loop_new(EVFLAG_NOENV);
    peer_seat *poor = joined(&elsewhere, "billing");
    peer_seat *s = joined(where, "billing");
    post(s, poor->session, "have you any", 1);
    assert_int_equal(outcome(s, 1), 0);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    int free_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    close(free_fd);
    none = limit;
    none.rlim_cur = (rlim_t)free_fd;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    peer_run_ms(elsewhere.loop, QUIET_MS);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(poor->messages, 0);
    assert_int_equal(peer_say(poor, IRX_OP_READ).status, IRX_RESULT_ABSENT);
    assert_true(peer_heard(poor, 1, s, "have you any"));
    peer_end(s);
    peer_end(poor);
    ev_loop_destroy(elsewhere.loop);
}

/* Nobody was asked: that is not to say that nobody is there. */
static void sender_without_descriptors_is_told(void **state)
{
    place *where = *state;
    struct rlimit limit, none;
    peer_seat *s = joined(where, "billing");
    peer_seat *other = joined(where, "billing");
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    none = limit;
    none.rlim_cur = 3;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    post(s, other->session, "now", 1);
    bool told = peer_wait(where->loop, &s->sents, 1);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_true(told);
    assert_int_not_equal(outcome(s, 1), 0);
    assert_int_not_equal(outcome(s, 1), IRX_ENOMEMBER);
    post(s, other->session, "later", 2);
    assert_int_equal(outcome(s, 2), 0);
    assert_true(peer_heard(other, 1, s, "later"));
    assert_int_equal(other->messages, 1);
    peer_end(other);
    peer_end(s);
}

/* A forked child holds no end of any conversation. */
static void fork_keeps_no_line(void **state)
{
    place *where = *state;
    peer_end(joined(where, "billing")); /* the loop's own descriptors */
    int before = count_descriptors();
    peer_seat *a = joined(where, "billing");
    peer_seat *b = joined(where, "billing");
    peer_tell(a, b, "there");
    peer_tell(b, a, "and back");
    assert_true(peer_heard(b, 1, a, "there"));
    assert_true(peer_heard(a, 1, b, "and back"));
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        a->peer->class->forked(a->peer->medium);
        b->peer->class->forked(b->peer->medium);
        _exit(count_descriptors() - before);
    }
    int status;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
    peer_tell(a, b, "still there");
    assert_true(peer_heard(b, 2, a, "still there"));
    peer_end(b);
    peer_end(a);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, place_make, place_remove)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(elections_share_their_lines),
        TEST(who_does_not_read_stops_nobody),
        TEST(killed_receiver_is_nobody),
        TEST(session_that_left_is_nobody),
        TEST(removed_socket_is_nobody),
        TEST(line_keeps_its_name),
        TEST(said_to_one_without_descriptors_arrives),
        TEST(sender_without_descriptors_is_told),
        TEST(fork_keeps_no_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
