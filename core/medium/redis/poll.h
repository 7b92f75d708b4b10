/* A standby's routine READ as plain commands, which cost the server a fraction of a script. */
#ifndef IRX_REDIS_POLL_H
#define IRX_REDIS_POLL_H

#include "medium/redis/internal.h"

/* Sends one command for `beat_only`. Otherwise a second asks for the member table's version, and its
 * reply becomes the request's `second`. */
void irx__redis_send_poll(irx__redis_connection *connection, irx__redis_request *request,
                          const char *key, bool beat_only);

/* True, with *beat, if the replies settle the READ. `version` is null for `beat_only`, which any beat
 * of the known leadership settles. Otherwise the beat must be new, and all else unchanged. */
bool irx__redis_read_poll(const redisReply *fields, const redisReply *version, const irx_seat *seat,
                          uint64_t *beat);

#endif
