/* A connection to one sentinel: a question, its answer, and then a subscription to what it says of
 * fail-overs. It decides nothing, and opens no connection by itself. */
#include "medium/redis/sentinel.h"

#include "base/error.h"
#include "medium/redis/target.h"
#include "medium/redis/value.h"
#include "os/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Of the way to its answer: half of what the way to the primary may take in all. */
#define LIMIT_NS (IRX_CONNECT_LIMIT_NS / 2)

enum { DEFAULT_PORT = 26379 };

static const irx__redis_target *target_of(const irx__sentinel *one)
{
    return irx__redis_target_of(one->medium->server.config.url);
}

/* ---- what it says ---------------------------------------------------------------------------- */

static void senseless(irx__sentinel *one)
{
    irx_error why;
    irx__error_set(&why, IRX_EPROTOCOL, "%.280s does not respond like a sentinel", one->shown);
    irx__stream_fail(&one->link.stream, &why);
}

static void refused(irx__sentinel *one, const redisReply *reply)
{
    char said[IRX__SHOWN_MAX];
    irx__redis_meaning meaning;
    irx_error why;
    irx__redis_explain(reply, one->shown, &meaning, &why);
    if (why.code == IRX_EAUTH) {
        irx__show((irx__span){reply->str, reply->len}, said);
        irx__error_set(&why, IRX_EAUTH,
                       "%.120s rejected the login: a sentinel's credentials are sentinel_username "
                       "and sentinel_password (Redis: %s)",
                       one->shown, said);
    }
    irx__stream_fail(&one->link.stream, &why);
}

static bool authenticated(void *owner, irx__redis_request *request, const redisReply *reply)
{
    (void)request;
    if (reply->type == REDIS_REPLY_ERROR) {
        refused(owner, reply);
    }
    return false;
}

/* {name, value, name, value, …}. Why there is none the next reply says. */
static bool described(void *owner, irx__redis_request *request, const redisReply *reply)
{
    irx__sentinel *one = owner;
    size_t count = irx__redis_is_array(reply, 2) ? reply->elements - 1 : 0;
    (void)request;

    one->epoch = 0;
    for (size_t i = 0; i < count; i += 2) {
        if (irx__redis_text_is(reply->element[i], "config-epoch")) {
            irx__read_number(irx__redis_text(reply->element[i + 1]), UINT64_MAX, &one->epoch);
        }
    }
    return false;
}

/* {host, port}, or nothing. */
static bool located(void *owner, irx__redis_request *request, const redisReply *reply)
{
    irx__sentinel *one = owner;
    irx_error why;
    (void)request;

    if (one->link.stream.has_failed) {
        return false;
    }
    if (reply->type == REDIS_REPLY_ERROR) {
        refused(one, reply);
    } else if (reply->type == REDIS_REPLY_NIL) {
        irx__error_set(&why, IRX_ECONFIG, "%.120s monitors no primary named \"%.120s\"", one->shown,
                       target_of(one)->primary);
        irx__stream_fail(&one->link.stream, &why);
    } else if (!irx__redis_is_array(reply, 2) ||
               !irx__place_read(irx__redis_text(reply->element[0]),
                                irx__redis_text(reply->element[1]), &one->primary)) {
        senseless(one);
    } else {
        irx__sentinel_answered(one);
    }
    return false;
}

/* "name old-host old-port host port" */
static void read_failover(irx__sentinel *one, irx__span said)
{
    irx__span part[5];
    irx__place primary;
    for (size_t i = 0; i < 5; i++) {
        irx__span_cut(&said, ' ', &part[i]);
    }
    if (irx__span_is(part[0], target_of(one)->primary) &&
        irx__place_read(part[3], part[4], &primary)) {
        irx__sentinel_saw_failover(one, &primary);
    }
}

static void unasked(void *owner, irx__redis_connection *link, const redisReply *reply)
{
    irx__sentinel *one = owner;
    irx__redis_push push;

    if (link->stream.has_failed) {
        return;
    }
    if (reply->type == REDIS_REPLY_ERROR) {
        refused(one, reply);
    } else if (!irx__redis_read_push(reply, &push)) {
        senseless(one);
    } else if (push.said) {
        read_failover(one, (irx__span){push.bytes, push.length});
    } else if (push.subscribed) {
        one->subscribed_ns = irx__clock_boot_ns();
        irx__stream_ready(&link->stream);
    }
}

/* ---- the way to it --------------------------------------------------------------------------- */

static void say(irx__sentinel *one, const char *const words[],
                bool (*answered)(void *, irx__redis_request *, const redisReply *))
{
    irx__redis_request *request = calloc(1, sizeof *request);
    if (request) {
        request->reply = answered;
        irx__redis_say(&one->link, request, words);
    } else {
        irx_error why;
        irx__error_set(&why, IRX_ENOMEM, "%.280s: out of memory", one->shown);
        irx__stream_fail(&one->link.stream, &why);
    }
}

static void opened(void *owner, irx__redis_connection *link)
{
    irx__sentinel *one = owner;
    const irx__redis_target *target = target_of(one);
    const char *user = target->sentinel_user, *password = target->sentinel_password;

    if (user[0] != '\0') {
        say(one, (const char *const[]){"AUTH", user, password, NULL}, authenticated);
    } else if (password[0] != '\0') {
        say(one, (const char *const[]){"AUTH", password, NULL}, authenticated);
    }
    say(one, (const char *const[]){"SENTINEL", "MASTER", target->primary, NULL}, described);
    say(one, (const char *const[]){"SENTINEL", "GET-MASTER-ADDR-BY-NAME", target->primary, NULL},
        located);
    irx__redis_say(link, NULL, (const char *const[]){"SUBSCRIBE", "+switch-master", NULL});
}

static void failed(void *owner, irx__redis_connection *link, const irx_error *why)
{
    irx__sentinel *one = owner;
    int64_t since_ns = one->subscribed_ns;
    (void)link;
    one->subscribed_ns = 0;
    irx__sentinel_lost(one, since_ns != 0 && irx__clock_boot_ns() - since_ns > LIMIT_NS, why);
}

static void enter(void *owner)
{
    irx__server_enter(((irx__sentinel *)owner)->medium);
}

static void leave(void *owner)
{
    irx__server_leave(((irx__sentinel *)owner)->medium);
}

static const irx__redis_hooks hooks = {
    .opened = opened,
    .unasked = unasked,
    .failed = failed,
    .enter = enter,
    .leave = leave,
};

static void resolved(void *owner, const irx__addresses *addresses, const irx_error *why)
{
    irx__sentinel *one = owner;

    enter(one);
    if (one->link.stream.state == IRX_STREAM_RESOLVING && addresses) {
        irx__stream_connect(&one->link.stream, addresses);
    } else if (one->link.stream.state == IRX_STREAM_RESOLVING) {
        irx__stream_fail(&one->link.stream, why);
    }
    leave(one);
}

void irx__sentinel_ask(irx__sentinel *one)
{
    irx_error why;
    irx__redis_close(&one->link);
    one->subscribed_ns = 0;
    irx__stream_open(&one->link.stream);
    if (irx__resolver_ask(one->resolver, &why) != 0) {
        irx__stream_fail(&one->link.stream, &why);
    }
}

/* ---- life ------------------------------------------------------------------------------------ */

int irx__sentinel_begin(irx__sentinel *one, irx_medium *medium, const irx__url_server *server,
                        irx_error *error)
{
    const irx_medium_config *config = &medium->server.config;
    one->medium = medium;
    one->at.port = server->port != 0 ? server->port : DEFAULT_PORT;
    snprintf(one->at.host, sizeof one->at.host, "%s", server->host);
    snprintf(one->shown, sizeof one->shown, "sentinel %s:%u", server->host, (unsigned)one->at.port);
    irx__redis_connection_init(&one->link, config->loop, &hooks, one, one->shown,
                               irx__user_timeout_ms(config->heartbeat_ns), NULL);
    one->link.stream.limit_ns = LIMIT_NS;
    one->link.stream.dial.family = target_of(one)->family;
    if (medium->tls) {
        int failed = irx__tls_client_open(config->access, one->at.host, &one->tls, error);
        if (failed) {
            return failed;
        }
        one->link.stream.tls_client = one->tls;
    }
    one->resolver = irx__resolver_new(config->loop, one->at.host, one->at.port, resolved, one);
    return one->resolver ? 0 : irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
}

void irx__sentinel_end(irx__sentinel *one)
{
    irx__redis_close(&one->link);
    irx__tls_client_close(one->tls);
    irx__resolver_free(one->resolver);
}
