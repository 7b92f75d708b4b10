/* The life of a stream: its watchers, the attempt to connect, and how it ends. It must never block,
 * look a name up or connect again by itself. Any callback may close the stream, so nothing here or
 * in stream_io.c uses it afterwards without comparing `serial`. */
#include "medium/server/stream.h"

#include "base/error.h"
#include "medium/medium.h"
#include "medium/server/stream_io.h"
#include "os/clock.h"
#include "os/socket.h"

#include <errno.h>

/* ---- failing --------------------------------------------------------------------------------- */

void irx__stream_flush_soon(irx__stream *stream)
{
    if (!stream->flushing) {
        stream->flushing = true;
        ev_feed_event(stream->loop, &stream->flush, EV_CUSTOM);
    }
}

void irx__stream_fail(irx__stream *stream, const irx_error *why)
{
    if (!stream->has_failed) {
        stream->has_failed = true;
        stream->failure = *why;
    }
    irx__stream_flush_soon(stream);
}

static void report_failure(irx__stream *stream)
{
    const irx_error why = stream->failure; /* the next attempt may overwrite it */
    stream->protocol->failed(stream, &why);
}

void irx__stream_fail_with(irx__stream *stream, int code, const char *what)
{
    irx_error why;
    irx__error_set(&why, code, "%.160s: %s", stream->shown, what);
    stream->protocol->failed(stream, &why);
}

void irx__stream_lose(irx__stream *stream, int code, const char *what)
{
    if (stream->has_failed) {
        report_failure(stream);
    } else {
        irx__stream_fail_with(stream, code, what);
    }
}

/* ---- the attempt ----------------------------------------------------------------------------- */

static void start_timer(irx__stream *stream, ev_timer *deadline, int64_t after_ns)
{
    ev_timer_stop(stream->loop, deadline);
    ev_now_update(stream->loop);
    ev_timer_set(deadline, after_ns > 0 ? (double)after_ns * 1e-9 : 0.0, 0.0);
    ev_timer_start(stream->loop, deadline);
}

void irx__stream_open(irx__stream *stream)
{
    stream->state = IRX_STREAM_RESOLVING;
    stream->serial++;
    start_timer(stream, &stream->attempt, stream->limit_ns);
}

/* Waits for the socket that is connecting, or reports the last address's error. */
static void dialled(irx__stream *stream, int status)
{
    irx_error why;
    if (status == 0) {
        ev_io_set(&stream->writing, stream->dial.fd, EV_WRITE);
        ev_io_start(stream->loop, &stream->writing);
        return;
    }
    irx__error_set(&why, IRX_EUNREACHABLE, "%.160s: %s", stream->shown,
                   irx__socket_strerror(status));
    irx__stream_fail(stream, &why);
}

void irx__stream_connect(irx__stream *stream, const irx__addresses *addresses)
{
    stream->state = IRX_STREAM_CONNECTING;
    dialled(stream, irx__dial_begin(&stream->dial, addresses));
}

static void connected(irx__stream *stream)
{
    ev_io_stop(stream->loop, &stream->writing);
    int status = irx__dial_go_on(&stream->dial);
    if (status != 0) {
        dialled(stream, status == EINPROGRESS ? 0 : status);
        return;
    }
    ev_io_set(&stream->reading, stream->dial.fd, EV_READ);
    ev_io_start(stream->loop, &stream->reading);
    irx__stream_begin(stream);
}

void irx__stream_ready(irx__stream *stream)
{
    stream->state = IRX_STREAM_READY;
    ev_timer_stop(stream->loop, &stream->attempt);
}

static void time_out(irx__stream *stream)
{
    irx_error why;
    irx__error_set(&why, IRX_EUNREACHABLE, "%s within %d s",
                   stream->state == IRX_STREAM_RESOLVING    ? "the host name was not resolved"
                   : stream->state == IRX_STREAM_CONNECTING ? "no connection was made"
                   : stream->state == IRX_STREAM_SHAKING
                       ? "the TLS handshake did not complete (does this port use TLS?)"
                       : "the server did not answer",
                   (int)(stream->limit_ns / 1000000000));
    irx__stream_fail_with(stream, why.code, why.text);
}

/* ---- events of the loop ---------------------------------------------------------------------- */

void irx__stream_await(irx__stream *stream, int64_t deadline_ns)
{
    if (deadline_ns < stream->earliest_ns) {
        stream->earliest_ns = deadline_ns;
        start_timer(stream, &stream->deadline, deadline_ns - irx__clock_boot_ns());
    }
}

static void flush(irx__stream *stream)
{
    stream->flushing = false;
    if (stream->has_failed) {
        report_failure(stream);
    } else if (stream->state >= IRX_STREAM_GREETING) {
        irx__stream_write(stream);
    }
}

static void happened(irx__stream *stream, const void *watcher)
{
    stream->protocol->enter(stream);
    if (watcher == &stream->flush) {
        flush(stream);
    } else if (watcher == &stream->attempt) {
        time_out(stream);
    } else if (watcher == &stream->deadline) {
        stream->earliest_ns = IRX_NEVER;
        stream->protocol->expired(stream);
    } else if (stream->state == IRX_STREAM_CONNECTING) {
        connected(stream);
    } else if (stream->state == IRX_STREAM_SHAKING) {
        irx__stream_shake(stream);
    } else if (watcher == &stream->reading) {
        irx__stream_read(stream);
    } else {
        irx__stream_write(stream);
    }
    stream->protocol->leave(stream);
}

static void on_io(struct ev_loop *loop, ev_io *watcher, int events)
{
    (void)loop;
    (void)events;
    happened(watcher->data, watcher);
}

static void on_timer(struct ev_loop *loop, ev_timer *watcher, int events)
{
    (void)loop;
    (void)events;
    happened(watcher->data, watcher);
}

/* ---- life ------------------------------------------------------------------------------------ */

void irx__stream_init(irx__stream *stream, struct ev_loop *loop,
                      const irx__stream_protocol *protocol, const char *shown,
                      unsigned user_timeout_ms, irx__tls_client *tls_client)
{
    *stream = (irx__stream){
        .loop = loop,
        .protocol = protocol,
        .shown = shown,
        .limit_ns = IRX_CONNECT_LIMIT_NS,
        .tls_client = tls_client,
        .dial = {.user_timeout_ms = user_timeout_ms, .fd = -1},
        .earliest_ns = IRX_NEVER,
    };
    ev_init(&stream->reading, on_io);
    ev_init(&stream->writing, on_io);
    ev_init(&stream->attempt, on_timer);
    ev_init(&stream->deadline, on_timer);
    ev_init(&stream->flush, on_timer);
    /* After everything else in the iteration, so that its whole output is one write. */
    ev_set_priority(&stream->flush, EV_MINPRI);
    /* After a reply that came in the same iteration, and after the engine's own timer. */
    ev_set_priority(&stream->deadline, EV_MINPRI);
    stream->reading.data = stream->writing.data = stream;
    stream->attempt.data = stream->deadline.data = stream->flush.data = stream;
}

void irx__stream_close(irx__stream *stream)
{
    stream->serial++;
    stream->state = IRX_STREAM_CLOSED;
    stream->flushing = false;
    stream->has_failed = stream->timed_out = false;
    stream->earliest_ns = IRX_NEVER;
    ev_io_stop(stream->loop, &stream->reading);
    ev_io_stop(stream->loop, &stream->writing);
    ev_timer_stop(stream->loop, &stream->attempt);
    ev_timer_stop(stream->loop, &stream->deadline);
    ev_clear_pending(stream->loop, &stream->flush);
    irx__dial_end(&stream->dial);
    irx__tls_close(stream->tls);
    stream->tls = NULL;
    irx__bytes_free(&stream->output);
}

void irx__stream_forked(irx__stream *stream)
{
    irx__dial_end(&stream->dial);
}
