/* A primary with two replicas, and three sentinels that watch over them: real ones, of a test's own,
 * quick to notice what happens. */
#ifndef REDIS_SENTINELS_H
#define REDIS_SENTINELS_H

#include "redis_server.h"

enum { WATCHED_SERVERS = 3, WATCHED_SENTINELS = 3 };

typedef struct watched_redis {
    redis_server *servers[WATCHED_SERVERS]; /* the first one begins as the primary */
    redis_server *sentinels[WATCHED_SENTINELS];
    char url[160]; /* redis+sentinel://127.0.0.1:port,…/main */
} watched_redis;

/* How long a primary is silent before a sentinel takes it for dead. */
enum { WATCHED_DOWN_AFTER_MS = 1000 };

/* Starts all, and waits until each sentinel knows the others and the replicas. Any failure ends the
 * test program. */
watched_redis *watched_redis_start(void);
/* The number of the server that this sentinel names as the primary. */
int watched_redis_primary(watched_redis *all, int sentinel);
/* Waits until every living sentinel names another one than `before`; its number. */
int watched_redis_await_failover(watched_redis *all, int before);
void watched_redis_stop(watched_redis *all);

#endif
