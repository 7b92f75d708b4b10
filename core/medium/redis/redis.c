/* The Redis medium: `redis://`, `rediss://`, `redis+socket:`, `redis+sentinel://` and
 * `redis+cluster://`. This file holds the object, its seats and its two connections; what is said on
 * them is in the files beside it, and what the store decides in scripts/ *.lua. It decides nothing: it
 * never retries, and a time-out it reports as UNKNOWN. */
#include "base/error.h"
#include "medium/redis/cluster.h"
#include "medium/redis/internal.h"
#include "medium/redis/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DEFAULT_PORT = 6379 };

static void release(irx_medium *medium)
{
    irx__sentinels_close(medium);
    irx__redis_free_tables(medium);
    free(medium->cluster);
    irx__tls_client_close(medium->tls);
    irx__access_drop(&medium->access);
    irx__resolver_free(medium->resolver);
    free(medium);
}

/* ---- connections ----------------------------------------------------------------------------- */

static irx_channel channel_of(const irx_medium *medium, const irx__redis_connection *connection)
{
    return (irx_channel)(connection - medium->connections);
}

static void opened(void *owner, irx__redis_connection *connection)
{
    irx__redis_greet(owner, channel_of(owner, connection));
}

static void unasked(void *owner, irx__redis_connection *connection, const redisReply *reply)
{
    irx_medium *medium = owner;
    irx_error error;

    if (channel_of(medium, connection) == IRX_CHANNEL_PRESENCE) {
        irx__redis_pushed(medium, reply);
    } else if (reply->type == REDIS_REPLY_ERROR) {
        irx__redis_refused(medium, IRX_CHANNEL_COMMAND, reply);
    } else {
        irx__error_set(&error, IRX_EPROTOCOL, "%.160s sent an unsolicited reply",
                       medium->server.config.url->shown);
        irx__stream_fail(&connection->stream, &error);
    }
}

/* What leaves the server for another one takes the presence along: nobody who is asked there knows
 * of this one's subscribers. One that is only being made finds out by itself. */
static void give_presence_up(irx_medium *medium, const irx_error *why)
{
    if (irx__redis_presence(medium)->stream.state == IRX_STREAM_READY) {
        irx__stream_fail(&irx__redis_presence(medium)->stream, why);
    }
}

irx__redis_meaning irx__redis_judge(irx_medium *medium, const redisReply *reply, irx_error *why)
{
    irx__redis_meaning meaning;
    irx__redis_explain(reply, medium->server.config.url->shown, &meaning, why);
    if (irx__cluster_moved(medium, reply, why)) {
        meaning = IRX_REDIS_MISPLACED;
    }
    if (meaning == IRX_REDIS_MISPLACED) {
        irx__stream_fail(&irx__redis_command(medium)->stream, why);
        give_presence_up(medium, why);
    }
    return meaning;
}

void irx__redis_arrived(irx_medium *medium, const char *server)
{
    char *known = medium->run_ids[IRX_CHANNEL_COMMAND];
    bool left_behind = strcmp(medium->run_ids[IRX_CHANNEL_PRESENCE], known) == 0;
    irx_error why;

    if (strcmp(known, server) != 0 && left_behind) {
        irx__error_set(&why, IRX_EUNAVAILABLE,
                       "%.160s: a different server now responds, which does not have this "
                       "process's presence; reconnecting",
                       medium->server.config.url->shown);
        give_presence_up(medium, &why);
    }
    if (strcmp(known, server) != 0) {
        irx__redis_distrust_tables(medium);
    }
    snprintf(known, IRX_REDIS_RUN_MAX, "%s", server);
}

/* What was known belongs to that connection; the next one may lead to another store. Member
 * tables are kept until it does, so that a reconnect fetches only their changes. */
static void forget(irx_medium *medium, irx_channel channel)
{
    if (channel == IRX_CHANNEL_COMMAND) {
        medium->probing = false;
        irx__redis_drop_batches(medium);
        irx__redis_new_reader(medium);
        for (irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
            irx__redis_seat *mine = seat->data;
            mine->known = false;
        }
    } else {
        irx__server_absent(medium);
    }
}

static void locate(irx_medium *medium, irx__redis_connection *connection)
{
    irx_error error;

    irx__stream_open(&connection->stream);
    if (medium->sentinels) {
        irx__sentinels_ask(medium);
    } else if (medium->cluster) {
        irx__cluster_ask(medium);
    } else if (medium->fixed) {
        irx__stream_connect(&connection->stream, &medium->addresses);
    } else if (irx__resolver_ask(medium->resolver, &error) != 0) {
        irx__stream_fail(&connection->stream, &error);
    }
}

static void failed(void *owner, irx__redis_connection *connection, const irx_error *why)
{
    irx_medium *medium = owner;
    irx_channel channel = channel_of(medium, connection);
    forget(medium, channel);
    if (irx__cluster_left(medium, channel)) {
        locate(medium, connection);
    } else {
        irx__server_down(medium, channel, why);
    }
}

static const irx__redis_hooks hooks = {
    .opened = opened,
    .unasked = unasked,
    .failed = failed,
    .enter = irx__server_enter,
    .leave = irx__server_leave,
};

void irx__redis_located(void *owner, const irx__addresses *addresses, const irx_error *why)
{
    irx_medium *medium = owner;

    irx__server_enter(medium);
    for (int channel = 0; channel < 2; channel++) {
        irx__redis_connection *connection = &medium->connections[channel];
        if (connection->stream.state != IRX_STREAM_RESOLVING) {
            continue;
        }
        if (addresses) {
            irx__stream_connect(&connection->stream, addresses);
        } else {
            irx__stream_fail(&connection->stream, why);
        }
    }
    irx__server_leave(medium);
}

static void redis_disconnect(irx_medium *medium, irx_channel channel)
{
    if (medium->connections[channel].stream.state != IRX_STREAM_CLOSED) {
        irx__cluster_left(medium, channel);
    }
    irx__redis_close(&medium->connections[channel]);
    forget(medium, channel);
}

static void redis_connect(irx_medium *medium, irx_channel channel, uint64_t generation)
{
    redis_disconnect(medium, channel);
    medium->server.generation[channel] = generation;
    locate(medium, &medium->connections[channel]);
}

/* ---- life ------------------------------------------------------------------------------------ */

static int fix_socket(irx_medium *medium, irx_error *error)
{
    const char *path = irx__redis_target_of(medium->server.config.url)->path;
    const char *shown = medium->server.config.url->shown;

    if (irx__address_path_max() == 0) {
        return irx__error_set(error, IRX_EUNSUPPORTED,
                              "url %.160s: Unix sockets are not supported on this system; use "
                              "redis://host:port",
                              shown);
    }
    if (!irx__address_of_path(path, &medium->addresses.list[0])) {
        return irx__error_set(
            error, IRX_ECONFIG,
            "url %.160s: the socket's path has %zu characters; the system allows at most %zu",
            shown, strlen(path), irx__address_path_max());
    }
    medium->addresses.count = 1;
    medium->fixed = true;
    return 0;
}

/* What leads to the server, by what the URL says. */
static int find_server(irx_medium *medium, irx_error *error)
{
    const irx__redis_target *target = irx__redis_target_of(medium->server.config.url);
    const irx__url_server *server = &target->server;

    if (target->path[0] != '\0') {
        return fix_socket(medium, error);
    }
    if (target->hosts[0] != '\0') {
        const irx_sink *sink = &medium->server.config.sink;
        if (sink->promise) {
            /* A primary that is cut off takes writes until it hears of its successor. */
            sink->promise(sink->owner, IRX_GUARANTEE_TERM);
        }
        return (target->cluster ? irx__cluster_open : irx__sentinels_open)(medium, error);
    }
    uint16_t port = server->port != 0 ? server->port : DEFAULT_PORT;
    medium->resolver = irx__resolver_new(medium->server.config.loop, server->host, port,
                                         irx__redis_located, medium);
    return medium->resolver ? 0 : irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
}

/* Where an option and the URL say the same the option counts. */
static bool join_access(irx_medium *medium)
{
    const irx__redis_target *target = irx__redis_target_of(medium->server.config.url);
    irx__access *access = &medium->access;
    const struct {
        irx__shared_text **option;
        const char *parameter;
    } texts[] = {{&access->tls_ca, target->tls_ca},
                 {&access->tls_cert, target->tls_cert},
                 {&access->tls_key, target->tls_key}};

    *access = medium->server.config.access ? *medium->server.config.access
                                           : (irx__access){.tls_verify = true};
    irx__access_hold(access);
    medium->server.config.access = access;
    access->tls_verify = access->tls_verify && !target->tls_any;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (!*texts[i].option && texts[i].parameter[0] != '\0' &&
            !irx__shared_text_set(texts[i].option, texts[i].parameter)) {
            return false;
        }
    }
    return true;
}

/* TLS where the scheme or the options ask for it. Settings for it that would do nothing are refused:
 * whoever gave them believes that the connection is sealed. */
static int fix_tls(irx_medium *medium, irx_error *error)
{
    const irx__redis_target *target = irx__redis_target_of(medium->server.config.url);
    if (!join_access(medium)) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    const char *key = irx__access_tls_option(&medium->access);
    if (!key && !target->tls) {
        return 0;
    }
    if (target->path[0] != '\0') {
        return irx__error_option(error, key, NULL,
                                 "does not apply to redis+socket:, which never leaves this host");
    }
    if (!medium->access.tls && !target->tls) {
        return irx__error_option(error, key, NULL,
                                 "needs TLS, which redis:// does not use: write rediss://");
    }
    return irx__tls_client_open(&medium->access, target->server.host, &medium->tls, error);
}

static int redis_open(const irx_medium_config *config, irx_medium **to, irx_error *error)
{
    irx_medium *medium = calloc(1, sizeof *medium);
    int code;

    *to = NULL;
    if (!medium) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    medium->server = (irx__server){.config = *config,
                                   .release = release,
                                   .look = irx__redis_look,
                                   .find_line = irx__redis_find_line};
    code = fix_tls(medium, error);
    if (code == 0) {
        code = find_server(medium, error);
    }
    if (code != 0) {
        release(medium);
        return code;
    }
    snprintf(medium->space, sizeof medium->space, medium->cluster ? "%.64s:{%u}" : "%.64s",
             config->namespace_name, config->part);
    if (!medium->cluster) {
        snprintf(medium->database, sizeof medium->database, "%hu",
                 (unsigned short)irx__redis_target_of(config->url)->database);
    }
    snprintf(medium->store_key, sizeof medium->store_key, "%s:store", medium->space);
    snprintf(medium->presence_prefix, sizeof medium->presence_prefix,
             "%s:presence:", medium->space);
    for (int channel = 0; channel < 2; channel++) {
        irx__redis_connection_init(&medium->connections[channel], config->loop, &hooks, medium,
                                   config->url->shown, irx__user_timeout_ms(config->heartbeat_ns),
                                   medium->tls);
        medium->connections[channel].stream.dial.family = irx__redis_target_of(config->url)->family;
    }
    irx__redis_batches_init(medium);
    irx__redis_watch_init(medium);
    *to = medium;
    return 0;
}

static void redis_close(irx_medium *medium)
{
    redis_disconnect(medium, IRX_CHANNEL_COMMAND);
    redis_disconnect(medium, IRX_CHANNEL_PRESENCE);
    ev_timer_stop(medium->server.config.loop, &medium->watch);
    irx__server_close(medium);
}

static void redis_forked(irx_medium *medium)
{
    irx__stream_forked(&medium->connections[IRX_CHANNEL_COMMAND].stream);
    irx__stream_forked(&medium->connections[IRX_CHANNEL_PRESENCE].stream);
    irx__sentinels_forked(medium);
    irx__server_forked(medium);
}

/* ---- seats ----------------------------------------------------------------------------------- */

static int redis_attach(irx_medium *medium, irx_seat *seat, irx_error *error)
{
    irx__redis_seat *mine = irx__server_attach(medium, seat, sizeof *mine, error);
    if (!mine) {
        return IRX_ENOMEM;
    }
    if (!irx__redis_share_table(medium, seat)) {
        irx__server_detach(medium, seat);
        return irx__error_set(error, IRX_ENOMEM, "out of memory for election \"%.128s\"",
                              seat->name);
    }
    snprintf(mine->key, sizeof mine->key, "%s:{%s}", medium->space, seat->name);
    /* Redis shares its channels among the databases. */
    snprintf(mine->channel, sizeof mine->channel, "%.200s:changed%s%s", mine->key,
             medium->cluster ? "" : ":", medium->database);
    if (!seat->listens_late) {
        irx__redis_subscribe(medium, seat);
    }
    return 0;
}

static void redis_detach(irx_medium *medium, irx_seat *seat)
{
    irx__redis_unwatch(medium, seat);
    irx__redis_unsubscribe(medium, seat);
    irx__redis_forget_seat(medium, seat);
    irx__redis_forget_sends(medium, seat);
    irx__redis_forget_locks(medium, seat);
    irx__redis_leave_table(medium, seat);
    irx__server_detach(medium, seat);
}

const irx_medium_class irx__medium_redis = {
    .schemes = irx__redis_schemes,
    .forms = irx__redis_forms,
    .parameters = irx__redis_parameters,
    .read_url = irx__redis_read_url,
    .part = irx__cluster_part,
    .has_presence = true,
    .has_clock = true,
    .has_steady = true,
    .needs_probes = true,
    .needs_glances = true,
    .has_value = true,
    .forgets = true,
    .kernel = false,
    .has_quorum = true,
    .has_tls = true,
    .has_login = true,
    .guarantee_fast = IRX_GUARANTEE_TERM,
    .guarantee_safe = IRX_GUARANTEE_EXCLUSIVE,
    .open = redis_open,
    .connect = redis_connect,
    .log_in = irx__redis_log_in,
    .disconnect = redis_disconnect,
    .attach = redis_attach,
    .detach = redis_detach,
    .submit = irx__redis_submit,
    .submit_locks = irx__redis_submit_locks,
    .delays_join = irx__redis_delays_join,
    .watch = irx__redis_watch,
    .unwatch = irx__redis_unwatch,
    .send = irx__redis_send_message,
    .close = redis_close,
    .forked = redis_forked,
};
