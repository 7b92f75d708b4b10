/* One exchange with a peer's store, whichever way it travels: the question made of an operation, and what
 * the seat learns by the answer. */
#ifndef IRX_PEERS_EXCHANGE_H
#define IRX_PEERS_EXCHANGE_H

#include "base/queue.h"
#include "medium/peers/wire.h"
#include "medium/server/server.h"

/* An operation without its answer. */
typedef struct irx__asked {
    struct irx__asked *next;
    struct irx__asked *previous;
    irx_seat *seat; /* null: it has left */
    irx_op op;
    uint64_t number; /* the carrier's own */
} irx__asked;

typedef IRX__QUEUE(irx__asked) irx__asked_queue;

/* seat->data begins as this. */
typedef struct irx__place {
    uint64_t table; /* digest of the member table that the seat has */
} irx__place;

/* Keeps the operation, and makes *ask of it. Null without memory: the engine gives it up in time. */
irx__asked *irx__exchange_begin(irx_medium *medium, irx__asked_queue *queue, irx_seat *seat,
                                const irx_op *op, irx__ask *ask);
/* Tells the seat, and frees the reply. The operation is the caller's to free, and in no queue. */
void irx__exchange_end(irx_medium *medium, const irx__asked *asked, irx__reply *reply);
void irx__exchange_leave(irx__asked_queue *queue, const irx_seat *seat);
void irx__exchange_forget(irx__asked_queue *queue);
/* Has `deadline` end when the oldest one's answer is overdue. */
void irx__exchange_arm(const irx__asked_queue *queue, struct ev_loop *loop,
                       struct ev_timer *deadline);
/* Whether this name from the wire is that of the seat's election. */
bool irx__exchange_is_for(const irx_medium *medium, const irx_seat *seat, const char *name);
void irx__exchange_hint(irx_medium *medium, irx__wire *frame);

#endif
