/* Asks a Redis server what the library itself never asks. It must not answer for it: what was refused is
 * told as such. */
#include "base/digits.h"
#include "cli/backends.h"
#include "cli/names.h"
#include "cli/visits.h"
#include "medium/redis/internal.h"
#include "medium/registry.h"
#include "os/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct question {
    irx__redis_request base;
    void (*take)(void *to, const redisReply *reply);
    void *to;
    bool *done;
} question;

static bool answered(void *owner, irx__redis_request *request, const redisReply *reply)
{
    const question *asked = (const question *)request;
    (void)owner;
    asked->take(asked->to, reply);
    *asked->done = true;
    return false;
}

bool cli_ask_redis(doctor *d, irx_medium *medium, const char *const words[],
                   void (*take)(void *to, const redisReply *reply), void *to)
{
    bool done = false;
    question *asked = d->lost ? NULL : calloc(1, sizeof *asked);
    if (!asked) {
        return false;
    }
    *asked = (question){.base.reply = answered, .take = take, .to = to, .done = &done};
    irx__redis_say(irx__redis_command(medium), &asked->base, words);
    return doctor_await(d, &done);
}

/* ---- the elections of a namespace ------------------------------------------------------------ */

typedef struct page {
    char cursor[24]; /* of the next one; "0": there is none; empty: refused */
    char **keys;
    size_t count;
} page;

/* {cursor, {key, ...}} */
static void take_page(void *to, const redisReply *reply)
{
    page *p = to;
    bool good = reply->type == REDIS_REPLY_ARRAY && reply->elements == 2 &&
                reply->element[0]->type == REDIS_REPLY_STRING &&
                reply->element[1]->type == REDIS_REPLY_ARRAY;
    const redisReply *keys = good ? reply->element[1] : NULL;
    p->keys = good ? calloc(keys->elements + 1, sizeof *p->keys) : NULL;
    p->count = 0;
    snprintf(p->cursor, sizeof p->cursor, "%s", p->keys ? reply->element[0]->str : "");
    for (size_t i = 0; p->keys && i < keys->elements; i++) {
        const redisReply *key = keys->element[i];
        char *copy = key->type == REDIS_REPLY_STRING ? strdup(key->str) : NULL;
        if (copy) {
            p->keys[p->count++] = copy;
        }
    }
}

/* When somebody last began or ended to lead, Unix time. */
static void take_time(void *to, const redisReply *reply)
{
    if (reply->type == REDIS_REPLY_STRING) {
        irx__read_number((irx__span){reply->str, reply->len}, INT64_MAX, to);
    }
}

/* An election's record lies under "namespace:{name}", its members under "namespace:{name}:members"; where
 * all of them observe there is no record. */
static void tell_key(doctor *d, irx_medium *medium, char *key, cli_tell_name *tell, void *to)
{
    static const char members[] = ":members";
    size_t before = strlen(medium->space) + strlen(":{"), length = strlen(key);
    uint64_t used_ms = 0;
    if (length > strlen(members) && strcmp(key + length - strlen(members), members) == 0) {
        length -= strlen(members);
        key[length] = '\0';
    }
    if (length > before + 1 && key[length - 1] == '}' &&
        cli_ask_redis(d, medium, (const char *const[]){"HGET", key, "used", NULL}, take_time,
                      &used_ms)) {
        uint64_t now_ms = (uint64_t)(irx__clock_wall_ns() / 1000000);
        bool known = used_ms > 0 && used_ms < now_ms;
        tell(to, key + before, length - before - 1, known ? now_ms - used_ms : 0);
    }
}

/* A namespace may hold what SCAN takes for a pattern. */
static void write_pattern(const char *space, char pattern[2 * IRX_NAMESPACE_MAX + 8])
{
    char *at = pattern;
    for (; *space; space++) {
        if (strchr("*?[]\\", *space)) {
            *at++ = '\\';
        }
        *at++ = *space;
    }
    strcpy(at, ":{*}*");
}

static bool ask_names(doctor *d, irx_medium *medium, cli_tell_name *tell, void *to)
{
    char pattern[2 * IRX_NAMESPACE_MAX + 8];
    page next = {.cursor = "0"};
    if (medium->cluster) { /* each server would name its own */
        return false;
    }
    write_pattern(medium->space, pattern);
    do {
        char cursor[sizeof next.cursor];
        strcpy(cursor, next.cursor);
        const char *const words[] = {"SCAN", cursor, "MATCH", pattern, "COUNT", "1000", NULL};
        if (!cli_ask_redis(d, medium, words, take_page, &next) || !next.cursor[0]) {
            return false;
        }
        for (size_t i = 0; i < next.count; i++) {
            tell_key(d, medium, next.keys[i], tell, to);
            free(next.keys[i]);
        }
        free(next.keys);
    } while (strcmp(next.cursor, "0") != 0);
    return !d->lost;
}

bool cli_list_redis(cli_names *all, const irx__settings *settings, const irx_url *url)
{
    return cli_names_of_server(all, settings, url, &irx__medium_redis, ask_names);
}

/* ---- whether it takes writes ----------------------------------------------------------------- */

static unsigned long long number_after(const char *text, const char *name)
{
    const char *at = strstr(text, name);
    return at ? strtoull(at + strlen(name), NULL, 10) : 0;
}

/* A server that may evict any key is normally at its limit, and makes room. */
static void take_fullness(void *to, const redisReply *reply)
{
    const char *info = reply->type == REDIS_REPLY_STRING ? reply->str : "";
    const unsigned long long most = number_after(info, "\nmaxmemory:");
    const unsigned long long uncounted = number_after(info, "\nmem_not_counted_for_evict:");
    *(bool *)to = most > 0 && number_after(info, "\nused_memory:") > most + uncounted &&
                  !strstr(info, "\nmaxmemory_policy:allkeys");
}

bool cli_is_redis_full(const irx__settings *settings, const irx_url *url)
{
    bool is_full = false;
    doctor d = {.settings = settings, .silent = true, .loop = ev_loop_new(EVFLAG_AUTO)};
    if (!d.loop) {
        return false;
    }
    irx_medium *medium = doctor_open(&d, &irx__medium_redis, url, settings->namespace_name);
    if (!d.refusals[IRX_CHANNEL_COMMAND].code) {
        cli_ask_redis(&d, medium, (const char *const[]){"INFO", "memory", NULL}, take_fullness,
                      &is_full);
    }
    doctor_close(&d, &irx__medium_redis, medium);
    ev_loop_destroy(d.loop);
    return is_full;
}
