/* See http_client.h. */
#include "http_client.h"

#include "cmocka_all.h"
#include "handles.h"
#include "os/clock.h"

#include <arpa/inet.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct http_question {
    irx__http_request head;
    int id;
} http_question;

static int id_of(const irx__http_request *request)
{
    return ((const http_question *)request)->id;
}

/* ---- what it tells --------------------------------------------------------------------------- */

static void add(http_client *c, const char *text, size_t length)
{
    c->told = realloc(c->told, c->told_length + length + 1);
    assert_non_null(c->told);
    memcpy(c->told + c->told_length, text, length);
    c->told_length += length;
    c->told[c->told_length] = '\0';
}

static void end_it(http_client *c)
{
    irx__http_close(c->http);
    assert_false(irx__http_is_open(c->http));
    assert_int_equal(irx__http_socket(c->http), -1);
    if (c->end == HTTP_OPEN_ANEW) {
        http_client_open(c, c->port, 0);
    }
}

/* Ends the connection first where the case wants it, and looks at what it was given after. */
static void tell(http_client *c, const char *word, const char *text, size_t length)
{
    assert_int_equal(c->depth, 1);
    if (c->word && strncmp(word, c->word, strlen(c->word)) == 0) {
        c->word = NULL;
        if (c->end == HTTP_ASK_ANEW) {
            http_client_get(c, 9, "/", false, 0);
        } else {
            end_it(c);
        }
    }
    assert_int_equal(text[length], '\0');
    add(c, word, strlen(word));
    add(c, text, length);
    add(c, ".", 1);
}
static void on_answer(void *owner, irx__http_request *request, unsigned status, const char *body,
                      size_t length)
{
    char word[32];
    snprintf(word, sizeof word, "%d %u ", id_of(request), status);
    tell(owner, word, body, length);
    assert_true(id_of(request) > 0); /* it is there still */
}

static void on_line(void *owner, irx__http_request *request, const char *line, size_t length)
{
    char word[32];
    snprintf(word, sizeof word, "%d: ", id_of(request));
    tell(owner, word, line, length);
    assert_true(id_of(request) > 0);
}

static void on_expire(void *owner, irx__http_request *request)
{
    char word[32];
    snprintf(word, sizeof word, "%d expired", id_of(request));
    tell(owner, word, "", 0);
    assert_true(id_of(request) > 0);
}

static void on_opened(void *owner, irx__http *http)
{
    http_client *c = owner;
    assert_ptr_equal(http, c->http);
    assert_true(irx__http_is_open(http));
    assert_true(irx__http_socket(http) >= 0);
    tell(c, "opened", "", 0);
}

static void on_failed(void *owner, irx__http *http, const irx_error *why)
{
    http_client *c = owner;
    assert_ptr_equal(http, c->http);
    assert_false(irx__http_is_open(http));
    c->why = *why;
    tell(c, "failed", "", 0);
}

static void on_enter(void *owner)
{
    http_client *c = owner;
    assert_int_equal(c->depth++, 0);
}

static void on_leave(void *owner)
{
    http_client *c = owner;
    assert_int_equal(--c->depth, 0);
    if (c->end == HTTP_FREE && !c->word) {
        irx__http_free(c->http);
        c->http = NULL;
        c->end = HTTP_STAY;
    }
}

static const irx__http_hooks hooks = {on_opened, on_failed, on_enter, on_leave};

/* ---- what it is told ------------------------------------------------------------------------- */

http_client *http_client_new(irx__tls_client *tls_client)
{
    http_client *c = calloc(1, sizeof *c);
    assert_non_null(c);
    c->loop = ev_loop_new(EVFLAG_NOENV);
    c->http = irx__http_new(c->loop, &hooks, c, "http://test", 1500, tls_client);
    assert_non_null(c->http);
    add(c, "", 0);
    return c;
}

void http_client_free(http_client *c)
{
    irx__http_free(c->http);
    ev_loop_destroy(c->loop);
    free(c->told);
    free(c);
}

static void add_address(irx__addresses *addresses, int port)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    memcpy(&addresses->list[addresses->count].address, &to, sizeof to);
    addresses->list[addresses->count++].length = sizeof to;
}

void http_client_open(http_client *c, int port, int before)
{
    irx__addresses addresses = {0};
    c->port = port;
    if (before > 0) {
        add_address(&addresses, before);
    }
    add_address(&addresses, port);
    irx__http_open(c->http, "test:80");
    irx__http_connect(c->http, &addresses);
}

static irx__http_request *question(int id, bool by_line, int64_t ms)
{
    http_question *q = malloc(sizeof *q); /* as it says: only the fields up to the line are set */
    assert_non_null(q);
    q->id = id;
    q->head.answer = on_answer;
    q->head.line = by_line ? on_line : NULL;
    q->head.expire = ms > 0 ? on_expire : NULL;
    q->head.deadline_ns = irx__clock_boot_ns() + ms * 1000000;
    return &q->head;
}

void http_client_get(http_client *c, int id, const char *path, bool by_line, int64_t ms)
{
    irx__http_send(c->http, question(id, by_line, ms), "GET", path, "", NULL, 0);
}

void http_client_post(http_client *c, int id, const char *path, const char *body, size_t length)
{
    irx__http_send(c->http, question(id, false, 0), "POST", path,
                   "Content-Type: application/json\r\n", body, length);
}

void http_client_run(http_client *c)
{
    for (int i = 0; i < 3; i++) {
        ev_run(c->loop, EVRUN_NOWAIT);
    }
}

void http_client_expect(http_client *c, const char *told)
{
    size_t length = strlen(told);
    for (int64_t since_ms = now_ms();
         c->told_length < length && now_ms() - since_ms < PATIENCE_MS;) {
        ev_run(c->loop, EVRUN_NOWAIT);
        if (c->told_length < length) {
            sleep_ms(1);
        }
    }
    http_client_run(c);
    assert_string_equal(c->told, told);
    c->told_length = 0;
    c->told[0] = '\0';
}

void http_client_expect_failure(http_client *c, const char *told, int code, const char *text)
{
    http_client_expect(c, told);
    assert_string_equal(c->why.text, text);
    assert_int_equal(c->why.code, code);
}
