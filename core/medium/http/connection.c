/* One connection to a server that speaks HTTP: joins a stream to its owner's hooks. Requests and answers
 * are requests.c's. It must never know what is asked, nor try anything again: that is for its owner to
 * say. */
#include "medium/http/internal.h"

#include <stdlib.h>

/* ---- events of the stream -------------------------------------------------------------------- */

static void enter(irx__stream *stream)
{
    irx__http *http = irx__http_of(stream);
    http->hooks->enter(http->owner);
    http->happening = true;
}

static void leave(irx__stream *stream)
{
    irx__http *http = irx__http_of(stream);
    http->happening = false;
    irx__http_free_dropped(http);
    http->hooks->leave(http->owner);
}

static void opened(irx__stream *stream)
{
    irx__http *http = irx__http_of(stream);
    irx__stream_ready(stream);
    irx__http_reader_begin(&http->reader);
    http->hooks->opened(http->owner, http);
}

static void sending(irx__stream *stream)
{
    irx__http *http = irx__http_of(stream);
    http->sent = http->awaited;
}

static void failed(irx__stream *stream, const irx_error *why)
{
    irx__http *http = irx__http_of(stream);
    irx__http_close(http);
    http->hooks->failed(http->owner, http, why);
}

static const irx__stream_protocol protocol = {
    .enter = enter,
    .leave = leave,
    .opened = opened,
    .sending = sending,
    .received = irx__http_received,
    .ended = irx__http_ended,
    .expired = irx__http_expire_requests,
    .failed = failed,
};

/* ---- life ------------------------------------------------------------------------------------ */

irx__http *irx__http_new(struct ev_loop *loop, const irx__http_hooks *hooks, void *owner,
                         const char *shown, unsigned user_timeout_ms, irx__tls_client *tls_client)
{
    irx__http *http = calloc(1, sizeof *http);
    if (!http) {
        return NULL;
    }
    irx__stream_init(&http->stream, loop, &protocol, shown, user_timeout_ms, tls_client);
    http->hooks = hooks;
    http->owner = owner;
    return http;
}

void irx__http_open(irx__http *http, const char *host)
{
    http->host = host;
    irx__stream_open(&http->stream);
}

void irx__http_connect(irx__http *http, const irx__addresses *addresses)
{
    irx__stream_connect(&http->stream, addresses);
}

bool irx__http_is_open(const irx__http *http)
{
    return http->stream.state == IRX_STREAM_READY;
}

bool irx__http_is_ending(const irx__http *http)
{
    return http->reader.is_last;
}

int64_t irx__http_date_s(const irx__http *http)
{
    return http->reader.headers.date_s;
}

/* A date is by the server's clock, so it is compared with the server's own Date. */
int64_t irx__http_wait_s(const irx__http *http)
{
    const irx__http_headers *said = &http->reader.headers;
    return said->date_s && said->until_s > said->date_s ? said->until_s - said->date_s
                                                        : said->delay_s;
}

int irx__http_socket(const irx__http *http)
{
    return irx__http_is_open(http) ? http->stream.dial.fd : -1;
}

const irx__tls *irx__http_tls(const irx__http *http)
{
    return irx__http_is_open(http) ? http->stream.tls : NULL;
}

void irx__http_fail(irx__http *http, const irx_error *why)
{
    irx__stream_fail(&http->stream, why);
}

void irx__http_close(irx__http *http)
{
    irx__stream_close(&http->stream);
    /* What the reader told last may be looked at still. */
    irx__http_drop_requests(http);
}

void irx__http_forked(irx__http *http)
{
    irx__stream_forked(&http->stream);
}

void irx__http_free(irx__http *http)
{
    if (http) {
        irx__http_close(http);
        irx__http_reader_free(&http->reader);
        free(http);
    }
}
