/* An operation on its way to Redis, alone or in a batch with those of other elections. */
#ifndef IRX_REDIS_REQUEST_H
#define IRX_REDIS_REQUEST_H

#include "medium/redis/internal.h"

typedef struct irx__redis_op {
    irx__redis_request base;
    irx_seat *seat; /* null: detached */
    irx_op op;
    bool reloaded;
    bool dropped_log;  /* repeated without it, after NOPERM */
    bool refused;      /* too much of the application's waits already */
    bool is_poll;      /* sent without a script, see poll.h */
    bool is_batched;   /* it last left with others */
    bool may_be_brief; /* the answer may leave out what the seat has */
} irx__redis_op;

/* Both take the request. The first sends it now and alone. The second sends it at the
 * end of the loop's present round, and its election must have nothing in a batch. */
void irx__redis_send_op(irx_medium *medium, irx__redis_op *request);
void irx__redis_gather(irx_medium *medium, irx__redis_op *request);

/* With `replicas`: sends the WAIT that follows a script, and judges its answer. */
void irx__redis_ask_replicas(irx_medium *medium, int64_t deadline_ns);
bool irx__redis_is_replicated(irx_medium *medium, const redisReply *count, irx_error *why);

#endif
