/* What the files of the Redis medium share. */
#ifndef IRX_REDIS_INTERNAL_H
#define IRX_REDIS_INTERNAL_H

#include "ledger/lock_batch.h"
#include "medium/medium.h"
#include "medium/redis/connection.h"
#include "medium/redis/error.h"
#include "medium/redis/place.h"
#include "medium/redis/reply.h"
#include "medium/redis/table.h"
#include "medium/server/server.h"

enum {
    /* The namespace, and for a cluster the hash tag that all keys of a medium have. */
    IRX_REDIS_SPACE_MAX = IRX_NAMESPACE_MAX + 5,
    /* "<space>:{<name>}" and what hangs on it, and "<space>:presence:<32 digits>". */
    IRX_REDIS_KEY_MAX = IRX_REDIS_SPACE_MAX + IRX_NAME_MAX + 24,
    IRX_REDIS_SHA_MAX = 41
};

/* One for each kind of operation, in its order, the watch's, and one for each irx__lock_op. */
enum {
    IRX_REDIS_GONE = IRX_OP_KINDS,
    IRX_REDIS_LOCKS,
    IRX_REDIS_SCRIPTS = IRX_REDIS_LOCKS + IRX__LOCK_OPS
};

/* Redis serves nobody else during a script: this many take it about a millisecond. */
enum { IRX_REDIS_BATCH_MAX = 100 };

/* Operations of one kind that wait for the end of the loop's present round. */
typedef struct irx__redis_batch {
    struct irx__redis_op *requests[IRX_REDIS_BATCH_MAX];
    size_t count;
} irx__redis_batch;

typedef struct irx__sentinels irx__sentinels;
typedef struct irx__cluster irx__cluster;

/* What we keep of an election: seat->data. */
typedef struct irx__redis_seat {
    char key[IRX_REDIS_KEY_MAX];
    char channel[IRX_REDIS_KEY_MAX]; /* of hints, and of what is said to everybody */
    bool known;                      /* last.record is a copy that a READ may be compared with */
    irx_result last;                 /* as told; a renewal that holds changes it in place */
    bool lacks_log;                  /* the ACL forbids the key of the members' log */
    irx__redis_table *table;         /* shared with the other seats of this election */
} irx__redis_seat;

struct irx_medium {
    irx__server server;
    char store_key[IRX_REDIS_KEY_MAX];
    char space[IRX_REDIS_SPACE_MAX]; /* what all our keys and channels begin with */
    char presence_prefix[IRX_REDIS_SPACE_MAX + 12];
    char database[8];     /* its number; empty on a cluster */
    char traits[24];      /* the last argument of an operation (scripts/record.lua) */
    irx__access access;   /* what the options say of the way there, and the URL */
    irx__tls_client *tls; /* null: plain */
    bool fixed;           /* `addresses` is a socket's file */
    irx__addresses addresses;
    irx__resolver *resolver;              /* of the host that the URL names, or of `place` */
    irx__sentinels *sentinels;            /* who know where the primary is; or else null */
    irx__cluster *cluster;                /* whose nodes know where the slot is; or else null */
    irx__place place;                     /* where one of those leads us */
    char place_shown[480];                /* the same, for errors */
    irx__redis_connection connections[2]; /* by irx_channel */
    char run_ids[2][IRX_REDIS_RUN_MAX];   /* of the servers greeted last, by irx_channel */
    irx_id process;                       /* of the present subscription */
    unsigned logins[2];                   /* the count of the one that each heard last */
    bool hears_logins;                    /* the connection for presence, too */
    char shas[IRX_REDIS_SCRIPTS][IRX_REDIS_SHA_MAX];
    bool loading[IRX_REDIS_SCRIPTS]; /* a SCRIPT LOAD is under way */
    IRX__QUEUE(irx__redis_table) tables;
    irx_id reader; /* under which the server notes what it last sent of a table */
    irx__redis_batch batches[IRX_OP_KINDS];
    ev_timer gathered; /* fed, never started: sends both */
    ev_timer watch;
    bool probing;      /* a question is under way */
    bool watches_more; /* than the last question asked about */
    bool warned_eviction;
    bool warned_unchecked;
    bool warned_probe;
    bool warned_blind;
};

/* ---- sentinels.c: where the primary is ------------------------------------------------------- */

/* Of redis+sentinel: alone. 0, or an error. */
int irx__sentinels_open(irx_medium *medium, irx_error *error);
/* Answered by irx__redis_located, for all who ask meanwhile. */
void irx__sentinels_ask(irx_medium *medium);
/* A medium without sentinels is fine for both. */
void irx__sentinels_close(irx_medium *medium);
void irx__sentinels_forked(irx_medium *medium);

/* ---- lead.c: to a server that another one has named ------------------------------------------- */

/* Whoever waits to be connected is led there, once its name is looked up. `role` says what it is,
 * for errors. */
void irx__redis_lead(irx_medium *medium, const irx__place *place, const char *role);

/* ---- greeting.c: from an open socket to `up` ------------------------------------------------- */

typedef struct irx__redis_question {
    irx__redis_request base;
    irx_channel channel;
    unsigned script; /* of a SCRIPT LOAD */
} irx__redis_question;

/* Says something on a channel, whose answer is of that channel alone. */
void irx__redis_ask(irx_medium *medium, irx_channel channel, const char *const words[],
                    bool (*answered)(void *, irx__redis_request *, const redisReply *),
                    unsigned script);
/* For a question whose answer does not matter. */
bool irx__redis_may_fail(void *owner, irx__redis_request *request, const redisReply *reply);
void irx__redis_greet(irx_medium *medium, irx_channel channel);
/* SCRIPT LOAD of an operation's script, or the watch's. */
void irx__redis_load(irx_medium *medium, unsigned script);
/* An error reply on this connection: explains it and ends the connection. */
void irx__redis_refused(irx_medium *medium, irx_channel channel, const redisReply *reply);

/* ---- login.c: who we are ---------------------------------------------------------------------- */

/* As a greeting's first word. Refused, it costs the connection. */
void irx__redis_say_who(irx_medium *medium, irx_channel channel);
/* The connection for presence is about to subscribe, and has to take a login all the same. */
void irx__redis_expect_logins(irx_medium *medium);
/* Connections that are ready hear of a login that came after their greeting. */
void irx__redis_log_in(irx_medium *medium);

/* ---- operation.c: operations and their results ----------------------------------------------- */

void irx__redis_submit(irx_medium *medium, irx_seat *seat, const irx_op *op);
bool irx__redis_delays_join(const irx_medium *medium, const irx_seat *seat);
/* Requests under way are not to tell this seat anything. */
void irx__redis_forget_seat(irx_medium *medium, const irx_seat *seat);

/* ---- locks.c: direct locks ------------------------------------------------------------------- */

void irx__redis_submit_locks(irx_medium *medium, irx_seat *seat, struct irx__lock_batch *batch);
void irx__redis_forget_locks(irx_medium *medium, const irx_seat *seat);

/* ---- request.c: what leaves together --------------------------------------------------------- */

void irx__redis_batches_init(irx_medium *medium);
/* Before anything else is sent for this seat: sends what its election has in a batch. */
void irx__redis_keep_order(irx_medium *medium, const irx_seat *seat);
/* The connection is gone: what has not left is dropped, untold. */
void irx__redis_drop_batches(irx_medium *medium);

/* ---- tables.c: the copies of member tables ----------------------------------------------------- */

/* Gives an attached seat its `table`. False without memory. */
bool irx__redis_share_table(irx_medium *medium, irx_seat *seat);
void irx__redis_leave_table(irx_medium *medium, const irx_seat *seat);
/* Will the front of a large table do for this seat (scripts/front.lua)? */
bool irx__redis_takes_front(const irx_seat *seat);
/* The version of the table that the seat may claim to have; empty: none. */
const char *irx__redis_table_version(const irx_seat *seat);
/* A reply was lost or not applied, so the next one must not continue from it. */
void irx__redis_new_reader(irx_medium *medium);
/* Each table is fetched whole the next time. */
void irx__redis_distrust_tables(irx_medium *medium);
void irx__redis_free_tables(irx_medium *medium);

/* ---- bus.c: messages ------------------------------------------------------------------------- */

void irx__redis_send_message(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                             uint64_t ticket, const void *bytes, size_t length);
/* Says something on a channel, or nothing to nobody: a question for those who wait for
 * their turn. */
void irx__redis_say_on(irx_medium *medium, irx__redis_request *request, const char *channel,
                       const void *bytes, size_t length);
void irx__redis_say_nothing(irx_medium *medium, irx__redis_request *request);
/* Sends under way are not to tell this seat anything. */
void irx__redis_forget_sends(irx_medium *medium, const irx_seat *seat);
/* Somebody said something, perhaps nothing, on a channel. */
void irx__redis_heard(irx_medium *medium, const irx__redis_push *push);
/* Tells those bytes, or a hint where there are none, to every seat of this channel. */
void irx__redis_tell_seats(irx_medium *medium, const redisReply *channel, const char *bytes,
                           size_t length);

/* ---- lines.c: where processes are called by TCP ---------------------------------------------- */

void irx__redis_find_line(irx_medium *medium, irx_id process);
/* True: that was a question for our line, or an answer, and it is dealt with. */
bool irx__redis_hear_of_line(irx_medium *medium, const char *bytes, size_t length);

/* ---- presence.c: subscriptions and the watch ------------------------------------------------- */

/* The channel that this process subscribes to: IRX_REDIS_KEY_MAX bytes. */
void irx__redis_presence_channel(const irx_medium *medium, irx_id process, char channel[]);

void irx__redis_subscribe_all(irx_medium *medium);
void irx__redis_subscribe(irx_medium *medium, const irx_seat *seat);
void irx__redis_unsubscribe(irx_medium *medium, const irx_seat *seat);
void irx__redis_pushed(irx_medium *medium, const redisReply *reply);
void irx__redis_watch(irx_medium *medium, irx_seat *seat, irx_id process, int64_t every_ns);
void irx__redis_unwatch(irx_medium *medium, irx_seat *seat);
/* Looks soon who of those is gone. */
void irx__redis_look(irx_medium *medium);
void irx__redis_watch_init(irx_medium *medium);

/* ---- redis.c --------------------------------------------------------------------------------- */

/* The server's addresses, or why there are none: for the connections that wait for them. */
void irx__redis_located(void *medium, const irx__addresses *addresses, const irx_error *why);
/* An error reply to what was asked on the connection for commands. A server that refuses it for
 * what it is costs both connections: both have to find another one. */
irx__redis_meaning irx__redis_judge(irx_medium *medium, const redisReply *reply, irx_error *why);
/* The connection for commands leads to this server. Where presence was made at the one before, it
 * begins anew. */
void irx__redis_arrived(irx_medium *medium, const char *server);

static inline irx__redis_connection *irx__redis_command(irx_medium *medium)
{
    return &medium->connections[IRX_CHANNEL_COMMAND];
}

static inline irx__redis_connection *irx__redis_presence(irx_medium *medium)
{
    return &medium->connections[IRX_CHANNEL_PRESENCE];
}

#endif
