/* A READ that only has to show the beat, as one plain command. It costs the server a fraction of a
 * script. */
#ifndef IRX_REDIS_GLANCE_H
#define IRX_REDIS_GLANCE_H

#include "interrex_engine.h"
#include "medium/redis/connection.h"

void irx__redis_send_glance(irx__redis_connection *connection, irx__redis_request *request,
                            const char *key);
/* True, with *beat, if the reply shows the leadership of `copy` at its beat or a later one. */
bool irx__redis_read_glance(const redisReply *reply, const irx_record *copy, uint64_t *beat);

#endif
