/* A pipelined connection to a Redis server on a libev loop. */
#ifndef IRX_REDIS_CONNECTION_H
#define IRX_REDIS_CONNECTION_H

#include "base/queue.h"
#include "medium/server/stream.h"

#include <hiredis/hiredis.h>

typedef struct irx__redis_connection irx__redis_connection;
typedef struct irx__redis_request irx__redis_request;

/* A command whose reply is awaited. Made by malloc with the fields up to the line set, often as the
 * head of a larger thing; the connection frees it after its reply. */
struct irx__redis_request {
    /* True if it sent the request again, so that it is not to be freed. */
    bool (*reply)(void *owner, irx__redis_request *request, const redisReply *reply);
    void (*expire)(void *owner, irx__redis_request *request); /* null: no deadline */
    int64_t deadline_ns;
    bool paired; /* a second command follows, sent without a request: one reply tells of both */
    const redisReply *second; /* during `reply`: what that one was answered, else null */
    /* So many requests, from this one on, share its command, and each gets an element of the reply.
     * An error that is the whole reply goes to all. 0: it has the command to itself. */
    size_t sharers;
    /* ---- the connection's own */
    redisReply *first; /* until the second's is here */
    bool expired;
    irx__redis_request *next;
    irx__redis_request *previous;
};

typedef struct irx__redis_hooks {
    /* The connection is open, and sealed where it has to be; no command was said yet. */
    void (*opened)(void *owner, irx__redis_connection *connection);
    /* A reply that no request awaits: a push, or nonsense. */
    void (*unasked)(void *owner, irx__redis_connection *connection, const redisReply *reply);
    /* The connection, or the attempt, failed; it is closed and may be opened again from here. */
    void (*failed)(void *owner, irx__redis_connection *connection, const irx_error *why);
    /* Every event of the loop is wrapped in these two, so that the owner knows when it may free
     * itself. */
    void (*enter)(void *owner);
    void (*leave)(void *owner);
} irx__redis_hooks;

struct irx__redis_connection {
    irx__stream stream; /* first; its owner opens, connects, readies and fails it */
    const irx__redis_hooks *hooks;
    void *owner;
    redisReader *reader;                     /* while the stream is open, else null */
    IRX__QUEUE(irx__redis_request) requests; /* whose replies are awaited, in this order */
    size_t awaited;
};

/* `tls_client` outlives it; null: it is plain. */
void irx__redis_connection_init(irx__redis_connection *connection, struct ev_loop *loop,
                                const irx__redis_hooks *hooks, void *owner, const char *shown,
                                unsigned user_timeout_ms, irx__tls_client *tls_client);

/* Queues a command; `request` may be null where the replies come unasked (SUBSCRIBE). Everything
 * queued in one round of the loop leaves in one write. Takes the request, and frees it whatever
 * happens; it fails by way of the hook. */
void irx__redis_send(irx__redis_connection *connection, irx__redis_request *request, int argc,
                     const char *const *argv, const size_t *lengths);

/* Queues a request that shares the command of an earlier one (`sharers`), and takes it. */
void irx__redis_await(irx__redis_connection *connection, irx__redis_request *request);

/* As irx__redis_send for words alone, the last of which is null. */
void irx__redis_say(irx__redis_connection *connection, irx__redis_request *request,
                    const char *const words[]);

/* May that many bytes more be queued for the application? Operations have room beyond that, so that
 * much talk does not end the connection that a leadership is renewed on. */
bool irx__redis_has_room(const irx__redis_connection *connection, size_t bytes);

/* Closes at once and tells nobody. Requests awaited are freed. */
void irx__redis_close(irx__redis_connection *connection);

#endif
