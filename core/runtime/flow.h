/* How an election's requests and operations take turns on the shared connection. */
#ifndef IRX_FLOW_H
#define IRX_FLOW_H

#include "runtime/outbox.h"

/* How long a close waits for a standby's LEAVE, and for a leader's RELEASE. */
enum { IRX__CLOSE_LIMIT_MS = 50, IRX__RELEASE_LIMIT_MS = 1000 };
/* While the store answers. The manual promises an end within two seconds after the drain limit. */
enum { IRX__ANSWERED_LIMIT_MS = 1900 };

typedef struct irx__flow {
    uint64_t op_id;   /* of the operation that waits for its turn; 0: none */
    bool op_leaves;   /* it is a LEAVE, which also waits for requests that have not been sent */
    bool op_joins;    /* it changes the member table: see delays_join */
    int64_t op_by_ns; /* when it is sent at the latest */
    int64_t queued_until_ns; /* until when the one that was sent last may wait in the backend */
    int64_t drain_began_ns;  /* of the latest; 0: none */
    int64_t hurries_until_ns;
    int64_t requests_ns; /* until when the requests of an ending session get turns */
    int64_t end_ns;      /* until when its operations wait for them */
} irx__flow;

/* All on the loop thread. */

void irx__flow_start(irx_election *election);
/* The session is ending. Its requests have `within_ns`, and those in flight as long again. */
void irx__flow_end(irx_election *election, int64_t within_ns);

/* True if the backend has to report the request's outcome, even if the application does not ask. */
bool irx__flow_tracks(const irx_election *election, const irx__request *request);
/* Is it a frame that shares its message with those that wait behind it? */
bool irx__flow_batches(const irx_election *election, const irx__request *request);
/* True if the request has to wait. */
bool irx__flow_blocks(const irx_election *election, const irx__request *request);
/* True while requests wait and may still get a turn. */
bool irx__flow_has_backlog(irx_election *election);

/* Sends an operation of the engine, now or in its turn. */
void irx__flow_submit(irx_election *election, const irx_op *op);
/* Sends a PUBLISH, which the backend may let wait for its turn. */
void irx__flow_publish(irx_election *election, const irx_op *op);
/* Before each step: sends the operation that waits if its turn has come, and tells the engine whether
 * the backend is answering. */
void irx__flow_advance(irx_election *election);
/* A JOIN or STRIKE of this election was answered, so those that the backend delayed may have their turn. */
void irx__flow_joined(irx_election *election);
/* When a wait runs out next, or IRX_NEVER. */
int64_t irx__flow_deadline(const irx_election *election, int64_t now_ns);

#endif
