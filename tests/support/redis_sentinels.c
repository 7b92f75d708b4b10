/* Starts and stops Redis under Sentinel. Decides nothing about what is tested. */
#include "redis_sentinels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { WAIT_MS = 30000 };

static void pause_ms(long ms)
{
    const struct timespec wait = {ms / 1000, ms % 1000 * 1000000};
    nanosleep(&wait, NULL);
}

static void give_up(const char *what)
{
    fprintf(stderr, "Redis under Sentinel, for a test: %s\n", what);
    abort();
}

/* Sentinels look about every few seconds by default, and a test would wait for each of them.
 * After a switch, a sentinel may wait one ping period before it connects to the new primary. If
 * that is not well below down-after-milliseconds, it takes the primary for dead and fails over again. */
static void monitor(redis_server *sentinel, const redis_server *primary)
{
    redis_server_say(sentinel, "SENTINEL DEBUG INFO-PERIOD 100 ASK-PERIOD 50 PING-PERIOD 200 "
                               "PUBLISH-PERIOD 100 MIN-LINK-RECONNECT-PERIOD 100");
    redis_server_say(sentinel, "SENTINEL MONITOR main 127.0.0.1 %d 2", redis_server_port(primary));
    redis_server_say(sentinel, "SENTINEL SET main down-after-milliseconds %d",
                     WATCHED_DOWN_AFTER_MS);
    redis_server_say(sentinel, "SENTINEL SET main failover-timeout 3000");
}

/* What SENTINEL MASTER says of this field. */
static int field_of(redis_server *sentinel, const char *field)
{
    const char *at = strstr(redis_server_say(sentinel, "SENTINEL MASTER main"), field);
    return at ? atoi(at + strlen(field) + 1) : -1;
}

static void await_acquaintance(redis_server *sentinel)
{
    for (int waited = 0; field_of(sentinel, "num-slaves") != WATCHED_SERVERS - 1 ||
                         field_of(sentinel, "num-other-sentinels") != WATCHED_SENTINELS - 1;
         waited += 10) {
        if (waited > WAIT_MS) {
            give_up("a sentinel does not find the others");
        }
        pause_ms(10);
    }
}

/* Until it has the primary's data it can't take its place. */
static void follow(redis_server *replica, const redis_server *primary)
{
    redis_server_say(replica, "REPLICAOF 127.0.0.1 %d", redis_server_port(primary));
    for (int waited = 0;
         !strstr(redis_server_say(replica, "INFO replication"), "master_link_status:up");
         waited += 10) {
        if (waited > WAIT_MS) {
            give_up("a replica gets no data");
        }
        pause_ms(10);
    }
}

watched_redis *watched_redis_start(void)
{
    static const char *const as_server[] = {"--repl-diskless-sync-delay", "0", NULL};
    static const char *const as_sentinel[] = {"--sentinel", NULL};
    watched_redis *all = calloc(1, sizeof *all);
    if (!all) {
        give_up("out of memory");
    }
    for (int i = 0; i < WATCHED_SERVERS; i++) {
        all->servers[i] = redis_server_start(as_server);
        if (i > 0) {
            follow(all->servers[i], all->servers[0]);
        }
    }
    for (int i = 0; i < WATCHED_SENTINELS; i++) {
        all->sentinels[i] = redis_server_start(as_sentinel);
        monitor(all->sentinels[i], all->servers[0]);
    }
    for (int i = 0; i < WATCHED_SENTINELS; i++) {
        await_acquaintance(all->sentinels[i]);
    }
    /* In a fail-over they give one another four of these periods to hear of a promotion. */
    for (int i = 0; i < WATCHED_SENTINELS; i++) {
        redis_server_say(all->sentinels[i], "SENTINEL DEBUG PUBLISH-PERIOD 500");
    }
    snprintf(all->url, sizeof all->url,
             "redis+sentinel://127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d/main",
             redis_server_port(all->sentinels[0]), redis_server_port(all->sentinels[1]),
             redis_server_port(all->sentinels[2]));
    return all;
}

int watched_redis_primary(watched_redis *all, int sentinel)
{
    const char *place =
        redis_server_say(all->sentinels[sentinel], "SENTINEL GET-MASTER-ADDR-BY-NAME main");
    const char *port = strrchr(place, ' ');
    for (int i = 0; port && i < WATCHED_SERVERS; i++) {
        if (atoi(port) == redis_server_port(all->servers[i])) {
            return i;
        }
    }
    give_up("a sentinel names no server of ours");
    return -1;
}

int watched_redis_await_failover(watched_redis *all, int before)
{
    int primary = before;
    for (int i = 0; i < WATCHED_SENTINELS; i++) {
        for (int waited = 0; (primary = watched_redis_primary(all, i)) == before; waited += 10) {
            if (waited > WAIT_MS) {
                give_up("no fail-over");
            }
            pause_ms(10);
        }
    }
    return primary;
}

void watched_redis_stop(watched_redis *all)
{
    for (int i = 0; i < WATCHED_SENTINELS; i++) {
        redis_server_stop(all->sentinels[i]);
    }
    for (int i = 0; i < WATCHED_SERVERS; i++) {
        redis_server_stop(all->servers[i]);
    }
    free(all);
}
