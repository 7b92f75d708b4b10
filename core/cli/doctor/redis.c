/* What doctor says of a Redis server, from what it tells of itself (INFO) on the connection that the
 * library has made. Elections hear nothing of it: what the library notes at each connection it notes
 * under a namespace of the doctor's own, and that is taken away again. */
#include "base/error.h"
#include "cli/visits.h"
#include "medium/redis/internal.h"
#include "medium/redis/target.h"
#include "medium/registry.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ANSWER_MAX = 32768, FIELD_MAX = 64, NAMESPACE_KEPT = 48 };

/* ---- questions ------------------------------------------------------------------------------- */

typedef struct answer {
    char text[ANSWER_MAX]; /* elements are separated by spaces; empty: refused */
} answer;

static void append(answer *to, const redisReply *reply)
{
    size_t used = strlen(to->text);
    if (reply->type == REDIS_REPLY_STRING) {
        snprintf(to->text + used, sizeof to->text - used, "%s%s", used > 0 ? " " : "", reply->str);
    }
}

static void take(void *to, const redisReply *reply)
{
    append(to, reply);
    for (size_t i = 0; reply->type == REDIS_REPLY_ARRAY && i < reply->elements; i++) {
        append(to, reply->element[i]);
    }
}

static bool ask(doctor *d, irx_medium *medium, const char *const words[], answer *to)
{
    to->text[0] = '\0';
    return cli_ask_redis(d, medium, words, take, to);
}

static int64_t ask_time(doctor *d, void *medium)
{
    answer time;
    int64_t seconds, micros;
    bool known = ask(d, medium, (const char *const[]){"TIME", NULL}, &time) &&
                 sscanf(time.text, "%" SCNd64 " %" SCNd64, &seconds, &micros) == 2;
    return known ? seconds * 1000000 + micros : -1;
}

/* "name:value" on a line of its own; empty where there is none. */
static const char *read_field(const answer *info, const char *name, char value[FIELD_MAX])
{
    char begin[FIELD_MAX];
    snprintf(begin, sizeof begin, "\n%s:", name);
    const char *at = strstr(info->text, begin);
    at = at ? at + strlen(begin) : "";
    snprintf(value, FIELD_MAX, "%.*s", (int)strcspn(at, "\r\n"), at);
    return value;
}

/* ---- findings -------------------------------------------------------------------------------- */

static void tell_server(doctor *d, const irx_medium *medium, const answer *info)
{
    char redis[FIELD_MAX], valkey[FIELD_MAX], replicas[FIELD_MAX], at[300] = "";
    read_field(info, "redis_version", redis);
    read_field(info, "valkey_version", valkey);
    if (medium->place.port) {
        snprintf(at, sizeof at, " at %s:%u", medium->place.host, (unsigned)medium->place.port);
    }
    doctor_tell(d, "server", DOCTOR_OK, NULL, "%s %s%s, a primary; replicas: %s",
                valkey[0] ? "Valkey" : "Redis", valkey[0] ? valkey : redis, at,
                read_field(info, "connected_slaves", replicas));
}

static void tell_memory(doctor *d, const answer *info)
{
    char policy[FIELD_MAX], text[FIELD_MAX];
    unsigned long long most = strtoull(read_field(info, "maxmemory", text), NULL, 10);
    unsigned long long used = strtoull(read_field(info, "used_memory", text), NULL, 10);
    read_field(info, "maxmemory_policy", policy);
    if (!d->may_evict && policy[0]) { /* a hosted service may keep it to itself */
        doctor_tell(d, "eviction", DOCTOR_OK, NULL,
                    "records cannot be evicted: maxmemory-policy is %s%s", policy,
                    most == 0 ? ", and maxmemory is not set" : "");
    }
    if (most > 0 && used > most / 10 * 9) {
        doctor_tell(d, "memory", DOCTOR_WARNING, "raise maxmemory, or store less data",
                    "%llu of %llu MiB are used; when memory is full, no member can acquire or "
                    "renew leadership",
                    used >> 20, most >> 20);
    }
}

/* Nobody leads twice because of what a restart forgets: the library notices. */
static void tell_persistence(doctor *d, irx_medium *medium, const answer *info)
{
    char text[FIELD_MAX];
    answer setting;
    if (!read_field(info, "aof_enabled", text)[0]) {
        return; /* a hosted service may keep it to itself */
    }
    if (text[0] == '1') {
        ask(d, medium, (const char *const[]){"CONFIG", "GET", "appendfsync", NULL}, &setting);
        doctor_tell(d, "persistence", DOCTOR_OK, NULL,
                    "appendonly is on (%s): job records, feed positions and published values "
                    "survive a restart",
                    setting.text[0] ? setting.text : "appendfsync is unknown");
        return;
    }
    ask(d, medium, (const char *const[]){"CONFIG", "GET", "save", NULL}, &setting);
    bool saves = strlen(setting.text) > strlen("save ");
    doctor_tell(
        d, "persistence", DOCTOR_WARNING,
        "set appendonly to yes if you use jobs or feeds, or if published values must survive a "
        "restart",
        "appendonly is off%s%.100s: a restart loses %s; elections then resume after a timeout, but "
        "jobs can repeat or miss ticks, and feeds whose queue is here lose jobs and their position",
        saves ? ", snapshots: " : "", saves ? setting.text : "",
        saves ? "changes since the last snapshot" : "all data");
}

static void tell_rights(doctor *d)
{
    const irx_error *why = &d->refusals[IRX_CHANNEL_PRESENCE];
    if (why->code) {
        doctor_tell_error(d, "presence", DOCTOR_WARNING, why);
    } else {
        doctor_tell(d, "rights", DOCTOR_OK, NULL,
                    "the user may run scripts, and subscribe to presence and message channels");
    }
}

/* The process whose presence this channel is; false: another one's, or our own. */
static bool read_presence(const irx_medium *medium, const char *channel, irx_id *process)
{
    const char *digits = strrchr(channel, ':');
    return digits && irx_id_parse(digits + 1, process) && !irx_id_equal(*process, medium->process);
}

/* Of those that take part now. A user who may not list channels hears nothing of it. */
static void tell_links(doctor *d, irx_medium *medium)
{
    char pattern[IRX_NAMESPACE_MAX + 16];
    answer channels;
    int here = 0, all = 0;
    snprintf(pattern, sizeof pattern, "%s:*presence:*", d->settings->namespace_name);
    ask(d, medium, (const char *const[]){"PUBSUB", "CHANNELS", pattern, NULL}, &channels);
    for (char *rest = channels.text, *one; (one = strtok_r(rest, " ", &rest));) {
        irx_id process;
        struct ev_io link = {0};
        if (!read_presence(medium, one, &process)) {
            continue;
        }
        all++;
        if (irx__link_open(&link, d->loop, process)) {
            irx__link_close(&link, d->loop);
            here++;
        }
    }
    if (all > 0) {
        doctor_tell(d, "links", DOCTOR_OK, NULL,
                    "participating processes: %d, on this machine: %d; when a leader dies, "
                    "processes on its machine notice at once, and others by default wait for its "
                    "lease, or with the profile fast poll every %d ms (the counts cover all "
                    "databases of this server, and a process can count more than once if its "
                    "elections have different settings)",
                    all, here, (int)d->settings->probe_ms);
    }
}

/* ---- one server ------------------------------------------------------------------------------ */

static irx_medium *enter(doctor *d, const irx_url *url)
{
    char space[IRX_NAMESPACE_MAX + 1], id[33];
    irx_id_print(irx__random_id(), id);
    /* It begins as the members' does, for which the user may have rights. */
    snprintf(space, sizeof space, "%.*s:doctor:%.8s", NAMESPACE_KEPT, d->settings->namespace_name,
             id);
    irx_medium *medium = doctor_open(d, &irx__medium_redis, url, space);
    if (medium && !d->refusals[IRX_CHANNEL_COMMAND].code) {
        answer removed;
        ask(d, medium,
            (const char *const[]){"HDEL", medium->store_key, "epoch", "run_id", "replid",
                                  "received", "backlog", NULL},
            &removed);
    }
    return medium;
}

static bool examine(doctor *d, const irx_url *url)
{
    irx_medium *medium = enter(d, url);
    bool reached = doctor_reached(d);
    answer info;
    if (reached && ask(d, medium, (const char *const[]){"INFO", NULL}, &info)) {
        tell_server(d, medium, &info);
        tell_rights(d);
        tell_links(d, medium);
        tell_memory(d, &info);
        tell_persistence(d, medium, &info);
        doctor_measure(d, ask_time, medium);
    }
    doctor_close(d, &irx__medium_redis, medium);
    return reached;
}

/* ---- those that lead to it ------------------------------------------------------------------- */

/* One sentinel, or one node of a cluster, has to do where the others are gone. */
static void try_each(doctor *d, const irx_url *url)
{
    const irx__redis_target *whole = irx__redis_target_of(url);
    irx__span rest = {whole->hosts, strlen(whole->hosts)};
    while (rest.length > 0) {
        irx_url one = *url;
        irx__redis_target *target = (irx__redis_target *)one.target;
        irx__span host;
        irx__span_cut(&rest, ',', &host);
        memset(target->hosts, 0, sizeof target->hosts);
        memcpy(target->hosts, host.text, host.length);
        snprintf(one.shown, sizeof one.shown, "%.*s", (int)host.length, host.text);
        d->server = one.shown;
        irx_medium *medium = enter(d, &one);
        if (doctor_reached(d)) {
            doctor_tell(d, "connection", DOCTOR_OK, NULL, "it resolves to %s:%u",
                        medium->place.host, (unsigned)medium->place.port);
        }
        doctor_close(d, &irx__medium_redis, medium);
        d->server = NULL;
    }
}

void doctor_redis(doctor *d, const irx_url *url)
{
    bool one = irx__redis_target_of(url)->hosts[0] == '\0';
    if (examine(d, url)) {
        doctor_tell_guarantee(
            d, &irx__medium_redis,
            one ? "exclusive needs a server whose scripts can read its identity from INFO"
                : "a partitioned primary keeps its leader for a while; a single server with "
                  "takeover=safe and profile=steady, or redis+quorum:// with three, never has two "
                  "leaders");
    }
    try_each(d, url);
}

bool doctor_redis_part(doctor *d, const irx_url *url)
{
    d->server = url->shown;
    bool reached = examine(d, url);
    d->server = NULL;
    return reached;
}
