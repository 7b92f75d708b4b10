/* Requests over an open connection: they leave in one piece, each answer is handed to the one it belongs
 * to, in order, and a request is told that its deadline passed. Decides how much may be queued or awaited;
 * it must never look into an answer, nor ask anything anew. Any callback may close the connection:
 * nothing here may use it afterwards without comparing `serial`. */
#include "base/error.h"
#include "medium/http/internal.h"
#include "medium/medium.h"
#include "os/clock.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    UNSENT_MAX = 8 << 20, /* bytes that the server does not take */
    AWAITED_MAX = 1 << 16 /* requests without an answer */
};

/* ---- deadlines ------------------------------------------------------------------------------- */

void irx__http_expire_requests(irx__stream *stream)
{
    irx__http *http = irx__http_of(stream);
    uint64_t serial = stream->serial;
    int64_t now_ns = irx__clock_boot_ns(), earliest_ns = IRX_NEVER;

    /* New requests go to the end; their deadlines are looked at too, which does no harm. */
    for (irx__http_request *request = http->requests.first; request; request = request->next) {
        if (!request->expire || request->expired) {
            continue;
        }
        if (request->deadline_ns > now_ns) {
            earliest_ns = request->deadline_ns < earliest_ns ? request->deadline_ns : earliest_ns;
            continue;
        }
        request->expired = true;
        request->expire(http->owner, request);
        if (stream->serial != serial) {
            return;
        }
    }
    irx__stream_await(stream, earliest_ns);
}

/* ---- requests -------------------------------------------------------------------------------- */

static void await_answer(irx__http *http, irx__http_request *request)
{
    request->expired = false;
    IRX__QUEUE_APPEND(&http->requests, request);
    http->awaited++;
    if (request->expire) {
        irx__stream_await(&http->stream, request->deadline_ns);
    }
}

static bool add_text(irx__http *http, const char *text)
{
    return irx__bytes_add(&http->stream.output, text, strlen(text));
}

static bool add_request(irx__http *http, const char *method, const char *path, const char *headers,
                        const char *body, size_t length)
{
    char measure[64] = "\r\n";
    if (body) {
        snprintf(measure, sizeof measure, "Content-Length: %zu\r\n\r\n", length);
    }
    return add_text(http, method) && add_text(http, " ") && add_text(http, path) &&
           add_text(http, " HTTP/1.1\r\nHost: ") && add_text(http, http->host) &&
           add_text(http, "\r\n") && add_text(http, headers) && add_text(http, measure) &&
           (!body || irx__bytes_add(&http->stream.output, body, length));
}

void irx__http_send(irx__http *http, irx__http_request *request, const char *method,
                    const char *path, const char *headers, const char *body, size_t length)
{
    irx_error error;

    assert(irx__http_is_open(http));
    await_answer(http, request);
    if (http->stream.has_failed) {
        return; /* which is told soon */
    }
    if (http->awaited > AWAITED_MAX ||
        irx__bytes_left(&http->stream.output) + length > UNSENT_MAX) {
        irx__error_set(&error, IRX_EUNAVAILABLE,
                       "%.160s: the server is not reading or answering requests",
                       http->stream.shown);
        irx__http_fail(http, &error);
    } else if (!add_request(http, method, path, headers, body, length)) {
        irx__error_set(&error, IRX_ENOMEM, "%.160s: out of memory for a request",
                       http->stream.shown);
        irx__http_fail(http, &error);
    } else {
        irx__stream_flush_soon(&http->stream);
    }
}

void irx__http_drop_requests(irx__http *http)
{
    for (irx__http_request *request; (request = http->requests.first);) {
        IRX__QUEUE_REMOVE(&http->requests, request);
        IRX__QUEUE_APPEND(&http->dropped, request);
    }
    http->awaited = http->sent = 0;
    if (!http->happening) {
        irx__http_free_dropped(http);
    }
}

void irx__http_free_dropped(irx__http *http)
{
    for (irx__http_request *request; (request = http->dropped.first);) {
        IRX__QUEUE_REMOVE(&http->dropped, request);
        free(request);
    }
}

/* ---- answers --------------------------------------------------------------------------------- */

/* Ends it for what the server said, or did not say. */
static void fail_for(irx__http *http, int code, const char *what)
{
    irx_error error;
    bool is_strange = http->sent > 0 && !http->reader.is_spoken && !http->stream.tls;
    irx__error_set(&error, code, "%s%s", what, is_strange ? " (does it require TLS?)" : "");
    irx__stream_fail_with(&http->stream, error.code, error.text);
}

/* Hands out what the reader found; false if the connection was closed by that. */
static bool hand_out(irx__http *http)
{
    uint64_t serial = http->stream.serial;
    const irx__http_reader *reader = &http->reader;
    irx__http_request *request = http->requests.first;

    if (reader->found == IRX_HTTP_LINE) {
        if (!request->expired) {
            request->line(http->owner, request, reader->text, reader->length);
        }
        return http->stream.serial == serial;
    }
    IRX__QUEUE_REMOVE(&http->requests, request);
    http->awaited--;
    http->sent--;
    if (!request->expired) {
        request->answer(http->owner, request, reader->status, reader->text, reader->length);
    }
    free(request);
    if (http->stream.serial == serial && reader->is_last) {
        irx__stream_fail_with(&http->stream, IRX_EUNREACHABLE, "the server closed the connection");
    }
    return http->stream.serial == serial;
}

/* Hands out all that the reader has; false if the connection was closed. */
static bool read_on(irx__http *http)
{
    for (;;) {
        const irx__http_request *request = http->requests.first;
        switch (irx__http_reader_next(&http->reader, http->sent > 0, request && request->line)) {
        case IRX_HTTP_MORE: return true;
        case IRX_HTTP_BAD: fail_for(http, IRX_EPROTOCOL, http->reader.reason); return false;
        default:
            if (!hand_out(http)) {
                return false;
            }
        }
    }
}

void irx__http_received(irx__stream *stream, const char *bytes, size_t length)
{
    irx__http *http = irx__http_of(stream);
    irx__http_reader_feed(&http->reader, bytes, length);
    read_on(http);
}

void irx__http_ended(irx__stream *stream, const irx_error *why)
{
    irx__http *http = irx__http_of(stream);
    /* Some answers end with the connection. */
    if (!irx__http_reader_finish(&http->reader) || read_on(http)) {
        fail_for(http, why->code, why->text);
    }
}
