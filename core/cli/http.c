/* Serves HTTP in a thread of its own, so that no client holds up the command or the election. Whoever
 * connects is foreign: a connection carries one request, and each of its phases has an end that the
 * client can't move. Where all places are taken, the oldest connection makes room for the newest. */
#include "cli/http.h"

#include "cli/cli.h"
#include "os/listener.h"
#include "os/socket.h"

#include <errno.h>
#include <ev.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

enum { PLACES = 64 };

/* The browser asks again: a stream need not last. */
enum { EVENTS_A_STREAM = 10 };
#define EVENT_EVERY_S 0.5

#define REQUEST_WITHIN_S 5.0
#define ANSWER_WITHIN_S 5.0
#define CLOSE_WITHIN_S 1.0

typedef enum phase { FREE, ASKED, ANSWERING, PAUSING, CLOSING } phase;

typedef struct connection {
    cli_http *http;
    phase phase;
    uint64_t number; /* in the order of coming */
    struct ev_io ready;
    struct ev_timer limit;
    cli_request asked;
    cli_exposure exposure;
    cli_answer answer;
    size_t sent;
    int events;  /* that were told */
    size_t used; /* of the request */
    char request[CLI_REQUEST_MAX];
} connection;

struct cli_http {
    struct ev_loop *loop;
    pthread_t thread;
    irx_election *election;
    cli_monitor *monitor;
    const char *hosts; /* allowed besides localhost and addresses; null: any */
    bool details;
    irx__listener listener;
    struct ev_async end;
    uint64_t came;
    connection places[PLACES];
};

/* ---- a connection ---------------------------------------------------------------------------- */

static void release(connection *c)
{
    ev_io_stop(c->http->loop, &c->ready);
    ev_timer_stop(c->http->loop, &c->limit);
    irx__socket_close(c->ready.fd);
    free(c->answer.bytes);
    c->answer = (cli_answer){0};
    c->phase = FREE;
}

/* `events` of the socket: those that this phase waits for. */
static void enter(connection *c, phase next, int events, double within_s)
{
    struct ev_loop *loop = c->http->loop;
    c->phase = next;
    ev_io_stop(loop, &c->ready);
    ev_io_set(&c->ready, c->ready.fd, events);
    if (events) {
        ev_io_start(loop, &c->ready);
    }
    ev_timer_stop(loop, &c->limit);
    ev_timer_set(&c->limit, within_s, 0);
    ev_timer_start(loop, &c->limit);
}

static void send_answer(connection *c, cli_answer answer)
{
    free(c->answer.bytes);
    c->answer = answer;
    c->sent = 0;
    if (answer.shows_work) {
        cli_monitor_ask(c->http->monitor, answer.shows_locks);
    }
    if (answer.bytes) {
        enter(c, ANSWERING, EV_WRITE, ANSWER_WITHIN_S);
    } else {
        release(c);
    }
}

static void refuse(connection *c, int status)
{
    send_answer(c, cli_answer_to(&c->exposure, &(cli_request){0}, status));
}

static void read_request(connection *c)
{
    ssize_t got =
        irx__socket_receive(c->ready.fd, c->request + c->used, sizeof c->request - c->used);
    if (got <= 0) {
        if (got == 0 || errno != EAGAIN) {
            release(c);
        }
        return;
    }
    c->used += (size_t)got;
    int status = cli_request_read(c->request, c->used, &c->asked);
    if (status == 200 && c->http->hosts && !cli_http_host_allowed(c->asked.host, c->http->hosts)) {
        status = 403;
    }
    if (status != 0) {
        send_answer(c, cli_answer_to(&c->exposure, &c->asked, status));
    } else if (c->used == sizeof c->request) {
        refuse(c, 431);
    }
}

static void send_rest(connection *c)
{
    const cli_answer *answer = &c->answer;
    ssize_t sent = irx__socket_send(c->ready.fd, answer->bytes + c->sent, answer->length - c->sent);
    if (sent < 0) {
        if (errno != EAGAIN) {
            release(c);
        }
        return;
    }
    c->sent += (size_t)sent;
    if (c->sent < answer->length) {
        return;
    }
    if (answer->live && ++c->events < EVENTS_A_STREAM) {
        enter(c, PAUSING, 0, EVENT_EVERY_S);
    } else {
        irx__socket_shutdown(c->ready.fd, false);
        enter(c, CLOSING, EV_READ, CLOSE_WITHIN_S);
    }
}

/* A socket that is closed with something unread takes back what was answered. */
static void read_on(connection *c)
{
    ssize_t got = irx__socket_receive(c->ready.fd, c->request, sizeof c->request);
    if (got == 0 || (got < 0 && errno != EAGAIN)) {
        release(c);
    }
}

static void on_ready(struct ev_loop *loop, struct ev_io *watcher, int events)
{
    connection *c = watcher->data;
    (void)loop;
    (void)events;
    switch (c->phase) {
    case ASKED: read_request(c); break;
    case ANSWERING: send_rest(c); break;
    case CLOSING: read_on(c); break;
    case FREE:
    case PAUSING: break;
    }
}

static void on_limit(struct ev_loop *loop, struct ev_timer *watcher, int events)
{
    connection *c = watcher->data;
    (void)loop;
    (void)events;
    if (c->phase == PAUSING) {
        send_answer(c, cli_answer_event(&c->exposure, &c->asked));
    } else if (c->phase == ASKED) {
        refuse(c, 408);
    } else {
        release(c);
    }
}

/* ---- all of them ----------------------------------------------------------------------------- */

static connection *make_room(cli_http *http)
{
    connection *oldest = http->places;
    for (connection *c = http->places; c < http->places + PLACES; c++) {
        if (c->phase == FREE) {
            return c;
        }
        oldest = c->number < oldest->number ? c : oldest;
    }
    release(oldest);
    return oldest;
}

/* Only a client on this host can connect to a loopback address. */
static bool came_over_loopback(int fd)
{
    irx__address own;
    return irx__socket_address(fd, &own) && irx__address_is_loopback(&own);
}

static void on_client(void *owner, int fd)
{
    cli_http *http = owner;
    connection *c = make_room(http);
    c->http = http;
    c->exposure =
        (cli_exposure){http->election, http->details, http->details || came_over_loopback(fd)};
    c->number = ++http->came;
    c->events = 0;
    c->used = 0;
    ev_io_init(&c->ready, on_ready, fd, EV_READ);
    ev_init(&c->limit, on_limit);
    c->ready.data = c->limit.data = c;
    enter(c, ASKED, EV_READ, REQUEST_WITHIN_S);
}

static void on_end(struct ev_loop *loop, struct ev_async *watcher, int events)
{
    (void)watcher;
    (void)events;
    ev_break(loop, EVBREAK_ALL);
}

static void *serve(void *argument)
{
    cli_http *http = argument;
    ev_run(http->loop, 0);
    return NULL;
}

static void watch(cli_http *http, int fd)
{
    static const irx__listener_hooks hooks = {.accepted = on_client};
    irx__listener_open(&http->listener, http->loop, fd, &hooks, http);
    ev_async_init(&http->end, on_end);
    ev_async_start(http->loop, &http->end);
}

cli_http *cli_http_begin(const cli_arguments *arguments, irx_election *election,
                         cli_monitor *monitor, int *exit_status)
{
    bool is_loopback;
    const char *hosts = arguments->given[CLI_HTTP_HOST];
    int fd = cli_http_listen(arguments->given[CLI_HTTP], &is_loopback, exit_status);
    if (fd < 0) {
        return NULL;
    }
    cli_http *http = calloc(1, sizeof *http);
    struct ev_loop *loop = http ? ev_loop_new(EVFLAG_NOENV | EVFLAG_NOSIGMASK) : NULL;
    if (loop) {
        http->loop = loop;
        http->election = election;
        http->monitor = monitor;
        http->hosts = hosts || !is_loopback ? hosts : "";
        http->details = is_loopback || arguments->given[CLI_HTTP_DETAILS];
        watch(http, fd);
        errno = pthread_create(&http->thread, NULL, serve, http);
        if (errno == 0) {
            return http;
        }
    }
    cli_say("cannot start a thread for --http: %s", strerror(errno));
    *exit_status = CLI_INTERNAL;
    if (loop) {
        irx__listener_close(&http->listener);
        ev_loop_destroy(loop);
    } else {
        irx__socket_close(fd);
    }
    free(http);
    return NULL;
}

void cli_http_end(cli_http *http)
{
    if (!http) {
        return;
    }
    ev_async_send(http->loop, &http->end);
    pthread_join(http->thread, NULL);
    for (connection *c = http->places; c < http->places + PLACES; c++) {
        if (c->phase != FREE) {
            release(c);
        }
    }
    irx__listener_close(&http->listener);
    ev_loop_destroy(http->loop);
    free(http);
}
