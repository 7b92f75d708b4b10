/* What connection.c asks of pipeline.c, and nobody else calls. */
#ifndef IRX_REDIS_CONNECTION_INTERNAL_H
#define IRX_REDIS_CONNECTION_INTERNAL_H

#include "medium/redis/connection.h"

static inline irx__redis_connection *irx__redis_of(irx__stream *stream)
{
    return (irx__redis_connection *)stream; /* which begins with it */
}

/* These are the stream's callbacks. */
void irx__redis_opened(irx__stream *stream);
void irx__redis_received(irx__stream *stream, const char *bytes, size_t length);
void irx__redis_ended(irx__stream *stream, const irx_error *why);
void irx__redis_expire_requests(irx__stream *stream);

/* Frees those that are awaited and tells them nothing. */
void irx__redis_drop_requests(irx__redis_connection *connection);

#endif
