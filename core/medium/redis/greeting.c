/* What is said first on a new connection, all in one piece: who we are, which database, and then,
 * for commands, the scripts and the comparison of the store's identity, which gives the epoch; for
 * presence, the subscription. Decides when a channel is up, and which servers are refused: those
 * that are too old, that lack a right a claim will need, or that are replicas. Where scripts may
 * not call INFO, the greeting takes two more round trips to hand them its text. */
#include "base/error.h"
#include "medium/redis/cluster.h"
#include "medium/redis/error.h"
#include "medium/redis/target.h"
#include "medium/redis/value.h"
#include "os/clock.h"

#include <interrex_embedded.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const scripts[IRX_REDIS_SCRIPTS] = {
    [IRX_OP_READ] = irx__lua_read,
    [IRX_OP_CREATE] = irx__lua_create,
    [IRX_OP_JOIN] = irx__lua_join,
    [IRX_OP_LEAVE] = irx__lua_leave,
    [IRX_OP_CLAIM] = irx__lua_claim,
    [IRX_OP_CLAIM_IF_GONE] = irx__lua_claim_if_gone,
    [IRX_OP_RENEW] = irx__lua_renew,
    [IRX_OP_RELEASE] = irx__lua_release,
    [IRX_OP_STRIKE] = irx__lua_strike,
    [IRX_OP_PUBLISH] = irx__lua_publish,
    [IRX_OP_FORGET] = irx__lua_forget,
    [IRX_REDIS_GONE] = irx__lua_gone,
    [IRX_REDIS_LOCKS] = irx__lua_lock_take,
    irx__lua_lock_free,
    irx__lua_lock_sweep,
    irx__lua_lock_renew,
};

static void fail(irx_medium *medium, irx_channel channel, int code, const char *what)
{
    irx_error error;
    irx__error_set(&error, code, "%.160s: %.200s", medium->server.config.url->shown, what);
    irx__stream_fail(&medium->connections[channel].stream, &error);
}

void irx__redis_refused(irx_medium *medium, irx_channel channel, const redisReply *reply)
{
    irx_error error;
    irx__redis_meaning meaning;
    if (!irx__cluster_sends_on(medium, channel, reply)) {
        irx__redis_explain(reply, medium->server.config.url->shown, &meaning, &error);
        irx__stream_fail(&medium->connections[channel].stream, &error);
    }
}

void irx__redis_ask(irx_medium *medium, irx_channel channel, const char *const words[],
                    bool (*answered)(void *, irx__redis_request *, const redisReply *),
                    unsigned script)
{
    irx__redis_question *request = calloc(1, sizeof *request);

    if (!request) {
        fail(medium, channel, IRX_ENOMEM, "out of memory");
        return;
    }
    request->base.reply = answered;
    request->channel = channel;
    request->script = script;
    irx__redis_say(&medium->connections[channel], &request->base, words);
}

static bool must_succeed(void *owner, irx__redis_request *request, const redisReply *reply)
{
    if (reply->type == REDIS_REPLY_ERROR) {
        irx__redis_refused(owner, ((irx__redis_question *)request)->channel, reply);
    }
    return false;
}

/* A call of a script that nobody has: the right to call one is needed in every operation. */
static bool must_have_no_script(void *owner, irx__redis_request *request, const redisReply *reply)
{
    return irx__redis_is_noscript(reply) ? false : must_succeed(owner, request, reply);
}

bool irx__redis_may_fail(void *owner, irx__redis_request *request, const redisReply *reply)
{
    (void)owner;
    (void)request;
    (void)reply;
    return false;
}

static bool loaded(void *owner, irx__redis_request *request, const redisReply *reply)
{
    irx_medium *medium = owner;
    unsigned script = ((irx__redis_question *)request)->script;

    medium->loading[script] = false;
    if (reply->type == REDIS_REPLY_ERROR) {
        irx__redis_refused(medium, IRX_CHANNEL_COMMAND, reply);
    } else if (reply->type != REDIS_REPLY_STRING || reply->len != IRX_REDIS_SHA_MAX - 1) {
        fail(medium, IRX_CHANNEL_COMMAND, IRX_EPROTOCOL, "a script was loaded without a digest");
    } else {
        memcpy(medium->shas[script], reply->str, IRX_REDIS_SHA_MAX);
    }
    return false;
}

void irx__redis_load(irx_medium *medium, unsigned script)
{
    if (!medium->loading[script]) {
        medium->loading[script] = true;
        irx__redis_ask(medium, IRX_CHANNEL_COMMAND,
                       (const char *const[]){"SCRIPT", "LOAD", scripts[script], NULL}, loaded,
                       script);
    }
}

static void warn(irx_medium *medium, bool *warned, const irx_error *what)
{
    if (!*warned) {
        *warned = true;
        medium->server.config.sink.warning(medium->server.config.sink.owner, what);
    }
}

/* What works, but not as well as its operator may think. Any warning may close the connection. */
static void warn_of_server(irx_medium *medium, const irx__redis_greeting *greeting)
{
    const char *shown = medium->server.config.url->shown;
    uint64_t serial = irx__redis_command(medium)->stream.serial;
    irx_error error;

    if (greeting->evicts) {
        irx__error_set(&error, IRX_EFULL,
                       "%.160s may evict election keys: its maxmemory-policy is %s; set "
                       "noeviction, or a volatile- policy (a lost record ends a leadership)",
                       shown, greeting->policy);
        warn(medium, &medium->warned_eviction, &error);
    }
    if (irx__redis_command(medium)->stream.serial == serial && greeting->lacks_info) {
        irx__error_set(&error, IRX_EUNSUPPORTED,
                       "%.160s does not let scripts identify the server (INFO), so a failover can "
                       "go unnoticed: the guarantee is term, also with takeover=safe; use fencing "
                       "tokens where two leaders must not overlap",
                       shown);
        warn(medium, &medium->warned_blind, &error);
    }
    if (irx__redis_command(medium)->stream.serial == serial && medium->tls &&
        !medium->server.config.access->tls_verify) {
        irx__error_set(&error, IRX_ETLS,
                       "%.160s: the server's certificate is not verified, so the connection can be "
                       "intercepted; give its CA (tls ca) instead",
                       shown);
        warn(medium, &medium->warned_unchecked, &error);
    }
}

/* Elections have other keys on a cluster, so who takes the one for the other would lead beside those
 * who don't. */
static bool is_as_called(irx_medium *medium, irx_channel channel, bool cluster)
{
    if (cluster && !medium->cluster) {
        fail(medium, channel, IRX_EUNSUPPORTED,
             "the server is a node of a Redis Cluster: write redis+cluster:// in place of redis://"
             ", in the election's URL only. A queue cannot use that URL: it needs its own "
             "connection settings, and a hash tag such as prefix: '{bull}'");
    } else if (!cluster && medium->cluster) {
        fail(medium, channel, IRX_EUNSUPPORTED,
             "the server is not a Redis Cluster: write redis:// in place of redis+cluster://");
    }
    return cluster == !!medium->cluster;
}

/* Without INFO in scripts, a proxy can replace the server behind an open connection by a replica
 * that lacks the last writes, and the epoch stays the same. False: the server is refused. */
static bool adapt(irx_medium *medium, const irx__redis_greeting *greeting)
{
    const irx_sink *sink = &medium->server.config.sink;
    snprintf(medium->traits, sizeof medium->traits, "%s%s%s", medium->database,
             greeting->lacks_info ? " INFO" : "", greeting->lacks_time ? " TIME" : "");
    if (!greeting->lacks_info) {
        return true;
    }
    if (irx__redis_target_of(medium->server.config.url)->votes) {
        fail(medium, IRX_CHANNEL_COMMAND, IRX_EUNSUPPORTED,
             "the server does not let scripts identify it (INFO), which redis+quorum:// needs to "
             "notice lost writes");
        return false;
    }
    if (sink->promise) {
        sink->promise(sink->owner, IRX_GUARANTEE_TERM);
    }
    if (sink->may_roll_back) {
        sink->may_roll_back(sink->owner);
    }
    return true;
}

/* connect.lua cannot write a sighting, because our time must be read after the epoch is known. Any
 * sighting is true of the epoch that it names, so it does not matter whose write comes last. */
static void share_sighting(irx_medium *medium, const irx__redis_greeting *greeting)
{
    const irx_sink *sink = &medium->server.config.sink;
    if (!sink->sighted || greeting->lacks_info || greeting->now_ms == 0) {
        return;
    }
    if (!irx_id_none(greeting->sighting.epoch)) {
        sink->sighted(sink->owner, &greeting->sighting);
        return;
    }
    char epoch[33], text[80];
    irx_id_print(greeting->epoch, epoch);
    snprintf(text, sizeof text, "%s %lld %lld", epoch, (long long)(irx__clock_wall_ns() / 1000000),
             (long long)greeting->now_ms);
    irx__redis_ask(medium, IRX_CHANNEL_COMMAND,
                   (const char *const[]){"HSET", medium->store_key, "sighting", text, NULL},
                   irx__redis_may_fail, 0);
}

static bool identified(void *owner, irx__redis_request *request, const redisReply *reply);

/* Runs connect.lua, with the text of INFO if that is not null. */
static void identify(irx_medium *medium, const char *info)
{
    char fresh[33];
    irx_id_print(irx__random_id(), fresh);
    irx__redis_ask(medium, IRX_CHANNEL_COMMAND,
                   (const char *const[]){"EVAL", irx__lua_connect, "1", medium->store_key,
                                         medium->space, fresh, info ? info : "", medium->database,
                                         NULL},
                   identified, 0);
}

/* False, and the connection ends, unless this is the text of INFO. */
static bool is_info(irx_medium *medium, irx_channel channel, const redisReply *reply)
{
    if (reply->type == REDIS_REPLY_ERROR) {
        irx__redis_refused(medium, channel, reply);
    } else if (reply->type != REDIS_REPLY_STRING) {
        fail(medium, channel, IRX_EPROTOCOL, "the reply to INFO is not a string");
    }
    return reply->type == REDIS_REPLY_STRING;
}

static bool informed(void *owner, irx__redis_request *request, const redisReply *reply)
{
    (void)request;
    if (is_info(owner, IRX_CHANNEL_COMMAND, reply)) {
        identify(owner, reply->str);
    }
    return false;
}

/* The answer of connect.lua, the last one of a greeting. */
static bool identified(void *owner, irx__redis_request *request, const redisReply *reply)
{
    irx_medium *medium = owner;
    irx__redis_connection *connection = irx__redis_command(medium);
    const char *shown = medium->server.config.url->shown;
    uint64_t serial = connection->stream.serial;
    irx__redis_greeting greeting;
    irx_error error;
    (void)request;

    if (connection->stream.has_failed) {
        return false;
    }
    if (reply->type == REDIS_REPLY_ERROR) {
        irx__redis_refused(medium, IRX_CHANNEL_COMMAND, reply);
        return false;
    }
    if (irx__redis_text_is(reply, "INFO")) {
        irx__redis_ask(medium, IRX_CHANNEL_COMMAND, (const char *const[]){"INFO", NULL}, informed,
                       0);
        return false;
    }
    if (irx__redis_read_greeting(reply, medium->store_key, &greeting, &error) != 0) {
        irx__stream_fail(&connection->stream, &error);
        return false;
    }
    if (greeting.major < 6) {
        irx__error_set(&error, IRX_EUNSUPPORTED,
                       "%.160s is Redis %u.%u; 6.0 or newer, or Valkey, is needed", shown,
                       greeting.major, greeting.minor);
        irx__stream_fail(&connection->stream, &error);
        return false;
    }
    if (!is_as_called(medium, IRX_CHANNEL_COMMAND, greeting.cluster) || !adapt(medium, &greeting)) {
        return false;
    }
    irx__stream_ready(&connection->stream);
    irx__cluster_arrived(medium, IRX_CHANNEL_COMMAND);
    irx__redis_arrived(medium, greeting.server);
    irx__redis_log_in(medium);
    share_sighting(medium, &greeting);
    irx__server_up(medium, IRX_CHANNEL_COMMAND, greeting.epoch);
    if (connection->stream.serial == serial) {
        warn_of_server(medium, &greeting);
    }
    return false;
}

static void note_server(irx_medium *medium, const char *info)
{
    char *server = medium->run_ids[IRX_CHANNEL_PRESENCE];
    const char *at = strstr(info, "\nrun_id:");
    size_t length = 0;
    if (at) {
        at += strlen("\nrun_id:");
        length = strcspn(at, "\r\n");
        length = length < IRX_REDIS_RUN_MAX ? length : IRX_REDIS_RUN_MAX - 1;
        memcpy(server, at, length);
    }
    server[length] = '\0';
}

/* Presence is vouched for by one server only: a replica would vouch for nothing. */
static bool presence_checked(void *owner, irx__redis_request *request, const redisReply *reply)
{
    irx_medium *medium = owner;
    (void)request;

    if (!is_info(medium, IRX_CHANNEL_PRESENCE, reply) ||
        !is_as_called(medium, IRX_CHANNEL_PRESENCE, strstr(reply->str, "cluster_enabled:1"))) {
        return false;
    }
    if (strstr(reply->str, "\nrole:") && !strstr(reply->str, "\nrole:master")) {
        fail(medium, IRX_CHANNEL_PRESENCE, IRX_EUNAVAILABLE,
             "the server is a replica, which cannot track presence: use the primary's address");
    } else {
        note_server(medium, reply->str);
    }
    return false;
}

void irx__redis_greet(irx_medium *medium, irx_channel channel)
{
    const irx__redis_target *target = irx__redis_target_of(medium->server.config.url);

    irx__redis_say_who(medium, channel);
    irx__redis_ask(medium, channel, (const char *const[]){"CLIENT", "SETNAME", "interrex", NULL},
                   irx__redis_may_fail, 0);
    if (channel == IRX_CHANNEL_PRESENCE) {
        if (medium->cluster) { /* a subscription is taken by any node, a key by its own alone */
            irx__redis_ask(medium, channel,
                           (const char *const[]){"EXISTS", medium->store_key, NULL}, must_succeed,
                           0);
        }
        irx__redis_ask(medium, channel, (const char *const[]){"INFO", NULL}, presence_checked, 0);
        irx__redis_expect_logins(medium);
        irx__redis_subscribe_all(medium);
        return;
    }
    if (target->database != 0) {
        irx__redis_ask(medium, channel, (const char *const[]){"SELECT", medium->database, NULL},
                       must_succeed, 0);
    }
    irx__redis_ask(medium, channel,
                   (const char *const[]){"EVALSHA", "0000000000000000000000000000000000000000", "1",
                                         medium->store_key, NULL},
                   must_have_no_script, 0);
    if (target->replicas > 0) { /* the right to ask, for none and a millisecond */
        irx__redis_ask(medium, channel, (const char *const[]){"WAIT", "0", "1", NULL}, must_succeed,
                       0);
    }
    for (unsigned script = 0; script < IRX_REDIS_SCRIPTS; script++) {
        medium->loading[script] = false;
        irx__redis_load(medium, script);
    }
    identify(medium, NULL);
}
