/* Reading what the scripts answer: replies in, results out. Pure: no socket, no clock, no state. */
#ifndef IRX_REDIS_REPLY_H
#define IRX_REDIS_REPLY_H

#include "medium/server/answer.h"

#include <hiredis/hiredis.h>

enum {
    IRX_REDIS_MEMBERS_MAX = 16384, /* rows of a member table that we are willing to hold */
    IRX_REDIS_RUN_MAX = 41         /* of what tells one run of a server from all others */
};

/* An answer that leaves out the record, since the sender's copy is the stored one but for this. */
typedef struct irx__redis_brief {
    bool has_beat; /* READ, STRIKE: it has a newer one */
    uint64_t beat;
    bool presence_seen; /* RENEW */
} irx__redis_brief;

/* What connect.lua answers. */
typedef struct irx__redis_greeting {
    irx_id epoch;
    unsigned major; /* of the server's version; 0.0: not told */
    unsigned minor;
    bool evicts; /* it has a memory limit and a policy that drops keys without a time to live */
    bool cluster;
    bool lacks_info; /* scripts cannot tell which server runs them */
    bool lacks_time;
    char policy[32];
    char server[IRX_REDIS_RUN_MAX]; /* its run_id */
    uint64_t now_ms;                /* its Unix time; 0: not told */
    irx__sighting sighting;         /* without an epoch if there is none */
} irx__redis_greeting;

/* A message that a subscription brought, or its confirmation. */
typedef struct irx__redis_push {
    bool subscribed;           /* a confirmation: nothing was said */
    bool said;                 /* `bytes` were, by somebody */
    const redisReply *channel; /* a text; null where neither is the case */
    const char *bytes;
    size_t length;
} irx__redis_push;

/* Is it a short one? */
bool irx__redis_is_brief(const redisReply *reply);
/* 0, or IRX_EPROTOCOL where this kind of operation has no such answer. */
int irx__redis_read_brief(const redisReply *reply, irx_op_kind kind, irx__redis_brief *brief,
                          irx_error *error);

/* Both return 0, or with *error: IRX_EFOREIGN (a key holds something that is not ours), IRX_EFULL
 * (the member table is), IRX_EPROTOCOL (no such answer exists), IRX_ENOMEM. `key` is the record's,
 * for the error's text. After a failure answer->result.status is still the one that was told, or
 * UNKNOWN, and nothing is to be freed. A record of a newer format is told with that format and
 * whatever of it could be read. */
int irx__redis_read_answer(const redisReply *reply, const char *key, irx__answer *answer,
                           irx_error *error);
int irx__redis_read_greeting(const redisReply *reply, const char *key,
                             irx__redis_greeting *greeting, irx_error *error);

/* False if it is nothing that a subscription brings. The push points into the reply. */
bool irx__redis_read_push(const redisReply *reply, irx__redis_push *push);

/* Calls gone(argument, process) for each process that the answer to the watch names. False, and
 * nothing is called, if it is no such answer. */
bool irx__redis_read_gone(const redisReply *reply, void (*gone)(void *argument, irx_id process),
                          void *argument);

#endif
