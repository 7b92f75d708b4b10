/* One connection to a Redis server: joins a stream to its owner's hooks. Requests and replies are
 * pipeline.c's. It knows no command and must never try anything again: that is for its owner to
 * say. */
#include "medium/redis/connection_internal.h"

static void enter(irx__stream *stream)
{
    irx__redis_of(stream)->hooks->enter(irx__redis_of(stream)->owner);
}

static void leave(irx__stream *stream)
{
    irx__redis_of(stream)->hooks->leave(irx__redis_of(stream)->owner);
}

static void failed(irx__stream *stream, const irx_error *why)
{
    irx__redis_connection *connection = irx__redis_of(stream);
    irx__redis_close(connection);
    connection->hooks->failed(connection->owner, connection, why);
}

void irx__redis_connection_init(irx__redis_connection *connection, struct ev_loop *loop,
                                const irx__redis_hooks *hooks, void *owner, const char *shown,
                                unsigned user_timeout_ms, irx__tls_client *tls_client)
{
    static const irx__stream_protocol protocol = {
        .enter = enter,
        .leave = leave,
        .opened = irx__redis_opened,
        .received = irx__redis_received,
        .ended = irx__redis_ended,
        .expired = irx__redis_expire_requests,
        .failed = failed,
    };
    *connection = (irx__redis_connection){.hooks = hooks, .owner = owner};
    irx__stream_init(&connection->stream, loop, &protocol, shown, user_timeout_ms, tls_client);
}

void irx__redis_close(irx__redis_connection *connection)
{
    irx__stream_close(&connection->stream);
    redisReaderFree(connection->reader);
    connection->reader = NULL;
    irx__redis_drop_requests(connection);
}
