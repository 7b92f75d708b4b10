/* Callers that close in the middle of an answer, and a Redis server that is none. */
#include "cmocka_all.h"
#include "medium/registry.h"
#include "medium/seat.h"
#include "redis_own.h"
#include "redis_rig.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static const irx_id A = {1, 1};

/* ---- closing in the middle ------------------------------------------------------------------- */

static void disconnect_now(rig *r)
{
    irx__medium_redis.disconnect(r->medium, IRX_CHANNEL_COMMAND);
    irx__medium_redis.disconnect(r->medium, IRX_CHANNEL_PRESENCE);
}

static void reconnect_now(rig *r)
{
    rig_connect(r, IRX_CHANNEL_COMMAND);
    rig_connect(r, IRX_CHANNEL_PRESENCE);
}

static void close_now(rig *r)
{
    if (r->medium) {
        irx__medium_redis.close(r->medium);
        r->medium = NULL;
    }
}

static void submit_ten(rig *r, rig_seat *seat)
{
    for (int i = 0; i < 10; i++) {
        irx_op op = rig_op(r, IRX_OP_READ, A);
        rig_submit(r, seat, &op);
    }
}

static void nothing_is_told_after_a_disconnect_from_within(void **state)
{
    (void)state;
    rig *r = rig_open(redis_server_url(server), "interrex");
    rig_seat *seat = rig_attach(r, "billing", "host:1");
    rig_up_both(r);
    r->on_result = disconnect_now;
    submit_ten(r, seat);
    assert_true(rig_wait(r, &seat->results, 1));
    rig_run_ms(r, 50);
    assert_int_equal(seat->results, 1);
    assert_int_equal(r->downs[IRX_CHANNEL_COMMAND], 0);
    r->on_result = NULL;
    rig_up_both(r);
    r->on_result = reconnect_now;
    submit_ten(r, seat);
    assert_true(rig_wait(r, &r->ups[IRX_CHANNEL_COMMAND], 3));
    assert_int_equal(seat->results, 2);
    rig_detach(r, seat);
    rig_close(r);
}

static void a_seat_that_left_is_told_nothing(void **state)
{
    (void)state;
    rig *r = rig_open(redis_server_url(server), "interrex");
    rig_seat *stays = rig_attach(r, "billing", "host:1");
    rig_seat *leaves = rig_attach(r, "billing", "host:2");
    rig_up_both(r);
    submit_ten(r, leaves);
    rig_say(r, leaves, 7, "and a word");
    submit_ten(r, stays);
    rig_detach(r, leaves);
    assert_true(rig_wait(r, &stays->results, 10));
    unsigned hints = stays->hints; /* still subscribed: they shared the channel */
    redis_server_say(server, "PUBLISH interrex:{billing}:changed:0 %s", "");
    assert_true(rig_wait(r, &stays->hints, hints + 1));
    rig_detach(r, stays);
    rig_close(r);
}

static void a_medium_may_be_closed_from_within(void **state)
{
    (void)state;
    rig *r = rig_open(redis_server_url(server), "interrex");
    rig_seat *seat = rig_attach(r, "billing", "host:1");
    rig_up_both(r);
    submit_ten(r, seat);
    irx__medium_redis.detach(r->medium, &seat->seat);
    free(seat);
    seat = rig_attach(r, "other", "host:1");
    irx_op op = rig_op(r, IRX_OP_READ, A);
    rig_submit(r, seat, &op);
    r->on_result = close_now;
    assert_true(rig_wait(r, &seat->results, 1));
    rig_run_ms(r, 20);
    irx__seat_drop_members(&seat->seat);
    free(seat->seat.data);
    free(seat);
    rig_close(r);
}

/* ---- something that is no Redis -------------------------------------------------------------- */

typedef struct impostor {
    pthread_t thread;
    int listener;
    int port;
    const char *says;
    size_t length;
} impostor;

static void *impersonate(void *argument)
{
    impostor *i = argument;
    for (;;) {
        int client = accept(i->listener, NULL, NULL);
        if (client < 0) {
            return NULL;
        }
        char heard[65536];
        ssize_t heard_length = recv(client, heard, sizeof heard, 0);
        ssize_t said = send(client, i->says, i->length, MSG_NOSIGNAL);
        while (heard_length > 0 && said >= 0) {
            heard_length = recv(client, heard, sizeof heard, 0);
        }
        close(client);
    }
}

static void start_impostor(impostor *i, const char *says, size_t length)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t size = sizeof address;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    i->says = says;
    i->length = length;
    i->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(i->listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(i->listener, 8), 0);
    assert_int_equal(getsockname(i->listener, (struct sockaddr *)&address, &size), 0);
    i->port = ntohs(address.sin_port);
    assert_int_equal(pthread_create(&i->thread, NULL, impersonate, i), 0);
}

static void stop_impostor(impostor *i)
{
    shutdown(i->listener, SHUT_RDWR);
    pthread_join(i->thread, NULL);
    close(i->listener);
}

static void what_is_no_redis_is_told_and_does_no_harm(void **state)
{
    static const char *const nonsense[] = {
        "HTTP/1.1 400 Bad Request\r\n\r\n",
        "+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+"
        "OK\r\n",
        "*1000000000\r\n",
        "$99999999999999999999\r\n",
        "*-1\r\n*-1\r\n*-1\r\n",
        "$-1\r\n$-1\r\n$-1\r\n",
        ":1\r\n:2\r\n:3\r\n",
        "*3\r\n:1\r\n:2\r\n:3\r\n*3\r\n:1\r\n:2\r\n:3\r\n*3\r\n:1\r\n:2\r\n:3\r\n",
        "*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n:1\r\n",
        ">3\r\n+message\r\n+a\r\n+b\r\n",
        "%2\r\n+a\r\n:1\r\n+b\r\n:2\r\n%2\r\n+a\r\n:1\r\n+b\r\n:2\r\n",
        "-\r\n-\r\n-\r\n",
        "",
    };
    (void)state;
    for (size_t i = 0; i < sizeof nonsense / sizeof nonsense[0]; i++) {
        for (int channel = 0; channel < 2; channel++) {
            impostor pretender;
            char where[64];
            /* An empty answer is the end of the connection. */
            start_impostor(&pretender, nonsense[i], strlen(nonsense[i]));
            snprintf(where, sizeof where, "redis://127.0.0.1:%d", pretender.port);
            rig *r = rig_open(where, "interrex");
            if (rig_up(r, (irx_channel)channel)) {
                fail_msg("\"%s\" was taken for Redis", nonsense[i]);
            }
            assert_true(r->why[channel].code == IRX_EPROTOCOL ||
                        r->why[channel].code == IRX_EUNREACHABLE);
            rig_close(r);
            stop_impostor(&pretender);
        }
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start_server, stop_server)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(nothing_is_told_after_a_disconnect_from_within),
        TEST(a_seat_that_left_is_told_nothing),
        TEST(a_medium_may_be_closed_from_within),
        TEST(what_is_no_redis_is_told_and_does_no_harm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
