/* local: what only macOS or Windows needs, tried here: restricted names, and a line with a secret. */
#include "cmocka_all.h"
#include "local_place.h"
#include "medium/local/escape.h"
#include "medium/local/internal.h"
#include "medium/registry.h"
#include "os/socket.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define SECRET "0123456789abcdef"

static void restricted_names_stay_apart_on_any_file_system(void **state)
{
    static const char *const cases[][2] = {
        {"send-mail_2", "send-mail_2"},
        {"Billing", "%42illing"},
        {"a:b\\c", "a%3Ab%5Cc"},
        {"a.b ", "a%2Eb%20"},
        {"é", "%C3%A9"},
        {"con", "%63on"},
        {"lpt1", "%6Cpt1"},
        {"console", "console"},
        {"%42", "%2542"},
        {"~1/", "%7E1%2F"},
    };
    char path[IRX__LOCAL_NAME_MAX], name[IRX_NAME_MAX + 1];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        irx__local_restricted_name(cases[i][0], path);
        assert_string_equal(path, cases[i][1]);
        assert_true(irx__unescape_text(path, strlen(path), name, sizeof name));
        assert_string_equal(name, cases[i][0]);
    }
    /* 200 bytes when escaped, and then a device's name. */
    memset(name, 'A', 66);
    snprintf(name + 66, sizeof name - 66, "xxnul");
    irx__local_restricted_name(name, path);
    assert_string_equal(strchr(path, '~'), "~/41xxnul");
}

static void a_namespace_may_need_two_directories(void **state)
{
    place *where = *state;
    char name[101] = "";
    memset(name, '.', sizeof name - 1);
    peer_seat *s =
        peer_sit(peer_open(&irx__medium_local, where->loop, where->url, name), "billing", "here");
    assert_int_equal(peer_say(s, IRX_OP_JOIN).status, IRX_RESULT_OK);
    peer_end(s);
}

static peer_seat *member_with_secret(place *where)
{
    peer_seat *s = place_member(where, "billing");
    assert_int_equal(peer_say(s, IRX_OP_JOIN).status, IRX_RESULT_OK);
    irx__endpoint *endpoint = &s->peer->medium->endpoint;
    endpoint->secret_length = sizeof endpoint->secret;
    memcpy(endpoint->secret, SECRET, sizeof endpoint->secret);
    return s;
}

static int call(const peer_seat *s, const char *greeting)
{
    const int fd = irx__local_line_call(&s->peer->medium->root, s->peer->medium->line);
    assert_int_equal(irx__socket_send(fd, greeting, strlen(greeting)), strlen(greeting));
    return fd;
}

/* Ends the greeting and sends a message behind it. */
static void say(peer_seat *s, int fd, const char *greeting, const char *text)
{
    unsigned char bytes[256], frame[512];
    const irx_message message = peer_data(s, (irx_id){0, 0}, text, strlen(text));
    const size_t length = irx_message_encode(&message, bytes, sizeof bytes);
    const size_t size = irx__frame_write("billing", bytes, length, frame);
    assert_int_equal(irx__socket_send(fd, greeting, strlen(greeting)), strlen(greeting));
    assert_int_equal(irx__socket_send(fd, frame, size), size);
}

static void await_hang_up(const place *where, int fd)
{
    char byte;
    for (int turns = 0; irx__socket_receive(fd, &byte, 1) < 0 && errno == EAGAIN; turns++) {
        assert_true(turns < 10000);
        peer_run_ms(where->loop, 1);
    }
    irx__socket_close(fd);
}

static void only_a_caller_with_the_secret_is_heard(void **state)
{
    const place *where = *state;
    peer_seat *s = member_with_secret(*state);
    const int stranger = call(s, "0123456789"), friend = call(s, "0123456789");
    peer_run_ms(where->loop, 10);
    say(s, stranger, "abcdeX", "wrong");
    await_hang_up(where, stranger);
    say(s, friend, "abcdef", "right");
    assert_true(peer_heard(s, 1, s, "right"));
    assert_int_equal(s->messages, 1);
    irx__socket_close(friend);
    peer_end(s);
}

static void silent_strangers_are_limited(void **state)
{
    enum { MOST = 64 };
    peer_seat *s = member_with_secret(*state);
    int strangers[MOST + 1];
    const int friend = call(s, SECRET);
    say(s, friend, "", "before");
    assert_true(peer_heard(s, 1, s, "before"));
    for (int i = 0; i <= MOST; i++) {
        strangers[i] = call(s, "0");
    }
    await_hang_up(*state, strangers[0]);
    say(s, friend, "", "after");
    assert_true(peer_heard(s, 2, s, "after"));
    for (int i = 1; i <= MOST; i++) {
        irx__socket_close(strangers[i]);
    }
    irx__socket_close(friend);
    peer_end(s);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, place_make, place_remove)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(restricted_names_stay_apart_on_any_file_system),
        TEST(a_namespace_may_need_two_directories),
        TEST(only_a_caller_with_the_secret_is_heard),
        TEST(silent_strangers_are_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
