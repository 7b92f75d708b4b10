/* What the files of a connection share, and nobody else sees. */
#ifndef IRX_HTTP_INTERNAL_H
#define IRX_HTTP_INTERNAL_H

#include "base/queue.h"
#include "medium/http/http.h"
#include "medium/http/reader.h"
#include "medium/server/stream.h"

struct irx__http {
    irx__stream stream; /* first */
    const irx__http_hooks *hooks;
    void *owner;
    const char *host;
    irx__http_reader reader;
    IRX__QUEUE(irx__http_request) requests; /* whose answers are awaited, in this order */
    size_t awaited;
    size_t sent; /* of them, those that went out, if only in part */
    /* Requests that a callback closed the connection on: they stay until the event is over. */
    bool happening;
    IRX__QUEUE(irx__http_request) dropped;
};

static inline irx__http *irx__http_of(irx__stream *stream)
{
    return (irx__http *)stream; /* which begins with it */
}

/* ---- requests.c: requests and answers -------------------------------------------------------- */

/* These are the stream's callbacks. */
void irx__http_received(irx__stream *stream, const char *bytes, size_t length);
void irx__http_ended(irx__stream *stream, const irx_error *why);
void irx__http_expire_requests(irx__stream *stream);

/* Forgets those that are awaited and tells them nothing. */
void irx__http_drop_requests(irx__http *http);
void irx__http_free_dropped(irx__http *http);

#endif
