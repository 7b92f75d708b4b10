/* A standby's routine READ as two plain commands, which cost the server a fraction of a script. */
#ifndef IRX_REDIS_POLL_H
#define IRX_REDIS_POLL_H

#include "medium/redis/internal.h"

/* Is this operation the READ of a standby that has waited a timeout and heard of no change? Only such
 * a one is likely to find a newer beat and nothing else. */
bool irx__redis_is_poll(const irx_seat *seat, const irx_op *op, int64_t now_ns);

/* Both replies go to the request, the version's as its `second`. */
void irx__redis_send_poll(irx__redis_connection *connection, irx__redis_request *request,
                          const char *key);

/* True, with *beat, if the holder has renewed and the seat's copies are current in all else. */
bool irx__redis_read_poll(const redisReply *fields, const redisReply *version,
                          const irx__redis_seat *mine, uint64_t *beat);

#endif
