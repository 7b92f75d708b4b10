/* hiredis hands a RESP3 attribute out as if it were a reply, or an element of one. Every later reply
 * would then answer the wrong request, so the connection has to end instead. */
#include "cmocka_all.h"
#include "medium/redis/connection.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

typedef struct exchange {
    int listener;
    int server;
    const char *answer;
    int replies;
    int error;
} exchange;

static bool on_reply(void *owner, irx__redis_request *request, const redisReply *reply)
{
    (void)request;
    (void)reply;
    ((exchange *)owner)->replies++;
    return false;
}

static void on_opened(void *owner, irx__redis_connection *connection)
{
    exchange *e = owner;
    irx__redis_request *request = calloc(1, sizeof *request);
    request->reply = on_reply;
    irx__stream_ready(&connection->stream);
    irx__redis_say(connection, request, (const char *const[]){"PING", NULL});
    e->server = accept(e->listener, NULL, NULL);
    assert_int_equal(write(e->server, e->answer, strlen(e->answer)), strlen(e->answer));
}

static void on_unasked(void *owner, irx__redis_connection *connection, const redisReply *reply)
{
    (void)connection;
    on_reply(owner, NULL, reply);
}

static void on_failed(void *owner, irx__redis_connection *connection, const irx_error *why)
{
    (void)connection;
    ((exchange *)owner)->error = why->code;
}

static void ignore(void *owner)
{
    (void)owner;
}

static exchange answered_with(const char *answer)
{
    static const irx__redis_hooks hooks = {on_opened, on_unasked, on_failed, ignore, ignore};
    exchange e = {.listener = socket(AF_INET, SOCK_STREAM, 0), .server = -1, .answer = answer};
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    irx__addresses bound = {.count = 1, .list[0].length = sizeof any};
    assert_int_equal(bind(e.listener, (struct sockaddr *)&any, sizeof any), 0);
    assert_int_equal(listen(e.listener, 1), 0);
    assert_int_equal(
        getsockname(e.listener, (struct sockaddr *)&bound.list[0].address, &bound.list[0].length),
        0);

    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    irx__redis_connection connection;
    irx__redis_connection_init(&connection, loop, &hooks, &e, "redis://test", 0, NULL);
    connection.stream.limit_ns = INT64_C(60000000000);
    irx__stream_open(&connection.stream);
    irx__stream_connect(&connection.stream, &bound);
    while (e.replies == 0 && e.error == 0) {
        ev_run(loop, EVRUN_ONCE);
    }
    irx__redis_close(&connection);
    ev_loop_destroy(loop);
    close(e.server);
    close(e.listener);
    return e;
}

static void a_map_is_a_reply(void **state)
{
    (void)state;
    exchange e = answered_with("%1\r\n+key\r\n*1\r\n:1\r\n");
    assert_int_equal(e.replies, 1);
    assert_int_equal(e.error, 0);
}

static void an_attribute_before_a_reply_ends_the_connection(void **state)
{
    (void)state;
    exchange e = answered_with("|1\r\n+key\r\n:1\r\n+PONG\r\n");
    assert_int_equal(e.replies, 0);
    assert_int_equal(e.error, IRX_EPROTOCOL);
}

static void an_attribute_inside_a_reply_ends_the_connection(void **state)
{
    (void)state;
    exchange e = answered_with("*2\r\n:1\r\n|1\r\n+key\r\n:1\r\n:2\r\n");
    assert_int_equal(e.replies, 0);
    assert_int_equal(e.error, IRX_EPROTOCOL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_map_is_a_reply),
        cmocka_unit_test(an_attribute_before_a_reply_ends_the_connection),
        cmocka_unit_test(an_attribute_inside_a_reply_ends_the_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
