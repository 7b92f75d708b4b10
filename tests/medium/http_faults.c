/* How a server of HTTP goes wrong, or away, and what the connection says of it. */
#include "cmocka_all.h"
#include "http_case.h"

#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>

void a_server_may_end_it(void **state)
{
    (void)state;
    connect_client();
    hang_up();
    http_client_expect_failure(client, "failed.", IRX_EUNREACHABLE, CLOSED);
    ask();
    say(OK "Content-Length: 4\r\n\r\nabc");
    hang_up();
    http_client_expect_failure(client, "failed.", IRX_EUNREACHABLE, CLOSED);
    ask();
    http_client_get(client, 2, "/", false, 0); /* is never answered */
    say(OK "Connection: close\r\nContent-Length: 1\r\n\r\na");
    http_client_expect_failure(client, "1 200 a.failed.", IRX_EUNREACHABLE, CLOSED);
    ask();
    say("HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n");
    hang_up();
    http_client_expect_failure(client,
                               "1 400 Client sent an HTTP request to an HTTPS server.\n.failed.",
                               IRX_EUNREACHABLE, CLOSED);
}

void nonsense_ends_it(void **state)
{
    (void)state;
    static const char alert[] = "\x15\x03\x01\x00\x02\x02\x16";
    ask();
    say_bytes(alert, sizeof alert - 1);
    PROTOCOL_FAILURE("the server does not speak HTTP (does it require TLS?)");
    ask();
    say("-ERR unknown command 'GET'\r\n");
    PROTOCOL_FAILURE("the server does not speak HTTP (does it require TLS?)");
    connect_client();
    say("SSH-2.0-OpenSSH_9.2\r\n");
    PROTOCOL_FAILURE("the server does not speak HTTP");
    ask();
    say(OK "Transfer-Encoding: chunked\r\n\r\nx\r\n");
    PROTOCOL_FAILURE("a response is not valid HTTP: Invalid character in chunk size");
    ask();
    say("HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: h2c\r\n\r\n");
    PROTOCOL_FAILURE("the server switched protocols (status 101)");
}

void lengths_have_to_be_right(void **state)
{
    (void)state;
    static const char *const wrong[] = {"Content-Length: x\r\n\r\n", "Content-Length: -1\r\n\r\n",
                                        "Content-Length: 99999999999999999999\r\n\r\n",
                                        "Content-Length: 1\r\nContent-Length: 2\r\n\r\n",
                                        "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n"};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ask();
        say(OK);
        say(wrong[i]);
        http_client_expect(client, "failed.");
        assert_int_equal(client->why.code, IRX_EPROTOCOL);
        assert_non_null(strstr(client->why.text, "http://test: a response is not valid HTTP: "));
    }
    ask(); /* the rest of the body is no answer */
    say(OK "Content-Length: 1\r\n\r\nabc");
    http_client_expect(client, "1 200 a.failed.");
    assert_int_equal(client->why.code, IRX_EPROTOCOL);
}

/* Would break: the second answer is taken for that of the next request. */
void answers_have_to_be_asked_for(void **state)
{
    (void)state;
    static const char one[] = OK "Content-Length: 1\r\n\r\na";
    ask();
    say(one);
    say(one);
    http_client_expect_failure(client, "1 200 a.failed.", IRX_EPROTOCOL,
                               "http://test: the server sent an unsolicited response (status 200)");
    connect_client();
    say("HTTP/1.1 408 Request Timeout\r\n");
    http_client_run(client);
    http_client_get(client, 1, "/", false, 0);
    http_client_run(client);
    say("Content-Length: 0\r\n\r\n");
    PROTOCOL_FAILURE("the server sent an unsolicited response (status 408)");
    ask();
    client->word = "1 200";
    client->end = HTTP_ASK_ANEW; /* which has not left when the second one is read */
    say(OK "Content-Length: 1\r\n\r\na" OK "Content-Length: 1\r\n\r\na");
    http_client_expect_failure(client, "1 200 a.failed.", IRX_EPROTOCOL,
                               "http://test: the server sent an unsolicited response (status 200)");
}

/* Says it until the client has had enough. */
static void say_without_end(const char *text)
{
    assert_int_equal(fcntl(far, F_SETFL, O_NONBLOCK), 0);
    for (size_t i = 0; client->told_length == 0; i++) {
        assert_true(i < 1 << 20);
        if (send(far, text, strlen(text), MSG_NOSIGNAL) < 0) {
            ev_run(client->loop, EVRUN_NOWAIT);
        }
    }
}

void nothing_is_endless(void **state)
{
    (void)state;
    static char many[60001];
    memset(many, 'x', sizeof many - 1);
    ask();
    say(OK);
    say_without_end("Header: value\r\n");
    PROTOCOL_FAILURE("a response has more than 65536 bytes of headers");
    ask();
    say(OK "Header:");
    say_without_end("                                                                ");
    PROTOCOL_FAILURE("a response has more than 65536 bytes of headers");
    ask();
    say(OK "Content-Length: 16777217\r\n\r\n");
    PROTOCOL_FAILURE("a response is larger than 16777216 bytes");
    ask();
    say(OK "\r\n");
    say_without_end(many);
    PROTOCOL_FAILURE("a response is larger than 16777216 bytes");
    connect_client();
    http_client_get(client, 1, "/", true, 0);
    http_client_run(client);
    say(OK "\r\n");
    say_without_end(many);
    PROTOCOL_FAILURE("a line of a response is larger than 16777216 bytes");
}

void who_takes_nothing_is_left(void **state)
{
    (void)state;
    static char body[1 << 20];
    memset(body, 'x', sizeof body);
    connect_client();
    for (int id = 1; client->told_length == 0; id++) {
        assert_true(id < 100);
        http_client_post(client, id, "/", body, sizeof body);
        ev_run(client->loop, EVRUN_NOWAIT);
    }
    http_client_expect_failure(client, "failed.", IRX_EUNAVAILABLE,
                               "http://test: the server is not reading or answering requests");
}
