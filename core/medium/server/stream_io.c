/* Moves a stream's bytes to and from its socket, through TLS where it has that. Decides how much is
 * encrypted ahead of the socket, and which of two errors explains a failure. It must never look
 * into the bytes. */
#include "medium/server/stream_io.h"

#include "base/error.h"
#include "os/socket.h"

#include <errno.h>

enum { PIECE_MAX = 16 << 10 }; /* bytes of a TLS record, and of one read */

typedef enum progress { FAILED, BLOCKED, DONE } progress;

/* ---- the socket ------------------------------------------------------------------------------ */

/* The number of bytes, 0 if there are none yet, or -1 with *why if no more will come. */
static ssize_t take(irx__stream *stream, char bytes[PIECE_MAX], irx_error *why)
{
    ssize_t length = irx__socket_receive(stream->dial.fd, bytes, PIECE_MAX);
    if (length > 0) {
        return length;
    }
    if (length < 0 && errno == EAGAIN) {
        return 0;
    }
    stream->timed_out = length < 0 && errno == ETIMEDOUT;
    irx__error_set(why, IRX_EUNREACHABLE, "%s",
                   length < 0 ? irx__socket_strerror(errno) : "the server closed the connection");
    return -1;
}

/* The number of bytes that the socket took, or -1 with *why. */
static ssize_t put(const irx__stream *stream, const void *bytes, size_t length, irx_error *why)
{
    ssize_t sent = irx__socket_send(stream->dial.fd, bytes, length);
    if (sent < 0 && errno == EAGAIN) {
        return 0;
    }
    if (sent < 0) {
        irx__error_set(why, IRX_EUNREACHABLE, "%s", irx__socket_strerror(errno));
    }
    return sent;
}

static void wait_for_room(irx__stream *stream, progress sent)
{
    if (sent == BLOCKED) {
        ev_io_start(stream->loop, &stream->writing);
    } else {
        ev_io_stop(stream->loop, &stream->writing);
    }
}

/* Passes what the socket has to TLS. False with *why if no more will come. */
static bool take_records(irx__stream *stream, irx_error *why)
{
    char bytes[PIECE_MAX];
    ssize_t length = take(stream, bytes, why);
    if (length > 0 && !irx__tls_received(stream->tls, bytes, (size_t)length)) {
        irx__error_set(why, IRX_ENOMEM, "out of memory");
        return false;
    }
    return length >= 0;
}

static progress put_records(irx__stream *stream, irx_error *why)
{
    const void *bytes;
    for (size_t length; (length = irx__tls_outgoing(stream->tls, &bytes)) > 0;) {
        ssize_t sent = put(stream, bytes, length, why);
        if (sent <= 0) {
            return sent < 0 ? FAILED : BLOCKED;
        }
        irx__tls_sent(stream->tls, (size_t)sent);
    }
    return DONE;
}

/* ---- the handshake --------------------------------------------------------------------------- */

static void report_open(irx__stream *stream)
{
    stream->state = IRX_STREAM_GREETING;
    stream->protocol->opened(stream);
}

/* A server that refuses us sends an alert and hangs up, and we may notice the latter first. */
static void prefer_alert(irx__stream *stream, irx_error *why)
{
    char bytes[PIECE_MAX];
    irx_error alert;
    take_records(stream, &alert);
    if (irx__tls_read(stream->tls, bytes, sizeof bytes, &alert) < 0) {
        *why = alert;
    }
}

static void step(irx__stream *stream)
{
    irx_error why, unsent;
    int done = irx__tls_shake(stream->tls, &why);
    progress sent = put_records(stream, &unsent); /* also our own alert, for the server's log */
    if (done < 0) {
        irx__stream_fail_with(stream, why.code, why.text);
        return;
    }
    if (sent == FAILED) {
        prefer_alert(stream, &unsent);
        irx__stream_fail_with(stream, unsent.code, unsent.text);
        return;
    }
    wait_for_room(stream, sent);
    if (done > 0) {
        /* The server's first data may have come with the end of the handshake. */
        ev_feed_event(stream->loop, &stream->reading, EV_READ);
        report_open(stream);
    }
}

void irx__stream_begin(irx__stream *stream)
{
    irx_error why;
    if (!stream->tls_client) {
        report_open(stream);
    } else if (irx__tls_open(stream->tls_client, &stream->tls, &why) != 0) {
        irx__stream_fail_with(stream, why.code, why.text);
    } else {
        stream->state = IRX_STREAM_SHAKING;
        step(stream);
    }
}

void irx__stream_shake(irx__stream *stream)
{
    irx_error why, told;
    if (take_records(stream, &why)) {
        step(stream);
        return;
    }
    irx__error_set(&told, why.code, "%.200s (does this port use TLS?)", why.text);
    irx__stream_fail_with(stream, told.code, told.text);
}

/* ---- input ----------------------------------------------------------------------------------- */

static void read_plain(irx__stream *stream)
{
    char bytes[PIECE_MAX];
    irx_error why;
    ssize_t length = take(stream, bytes, &why);
    if (length > 0) {
        stream->protocol->received(stream, bytes, (size_t)length);
    } else if (length < 0) {
        stream->protocol->ended(stream, &why);
    }
}

/* Reads until TLS has nothing left, because no event announces what it has buffered. */
static void read_encrypted(irx__stream *stream)
{
    const uint64_t serial = stream->serial;
    char bytes[PIECE_MAX];
    irx_error cut, why;
    const void *outgoing;
    ssize_t length;
    const bool goes_on = take_records(stream, &cut);
    while ((length = irx__tls_read(stream->tls, bytes, sizeof bytes, &why)) > 0) {
        stream->protocol->received(stream, bytes, (size_t)length);
        if (stream->serial != serial) {
            return;
        }
    }
    if (length < 0 || !goes_on) {
        stream->protocol->ended(stream, length < 0 ? &why : &cut);
    } else if (irx__tls_outgoing(stream->tls, &outgoing) > 0) {
        irx__stream_flush_soon(stream);
    }
}

void irx__stream_read(irx__stream *stream)
{
    if (stream->tls) {
        read_encrypted(stream);
    } else {
        read_plain(stream);
    }
}

/* ---- output ---------------------------------------------------------------------------------- */

static progress write_plain(irx__stream *stream, irx_error *why)
{
    irx__bytes *output = &stream->output;
    size_t length = irx__bytes_left(output);
    ssize_t sent = length > 0 ? put(stream, output->all + output->begin, length, why) : 0;
    if (sent < 0) {
        return FAILED;
    }
    irx__bytes_take(output, (size_t)sent);
    return (size_t)sent == length ? DONE : BLOCKED;
}

/* Encrypts only while the socket takes the records, so that the backlog stays in `output`, where
 * the protocol limits it. */
static progress write_encrypted(irx__stream *stream, irx_error *why)
{
    irx__bytes *output = &stream->output;
    progress sent;
    while ((sent = put_records(stream, why)) == DONE && irx__bytes_left(output) > 0) {
        size_t piece = irx__bytes_left(output) < PIECE_MAX ? irx__bytes_left(output) : PIECE_MAX;
        if (irx__tls_write(stream->tls, output->all + output->begin, piece, why) != 0) {
            return FAILED;
        }
        irx__bytes_take(output, piece);
    }
    return sent;
}

void irx__stream_write(irx__stream *stream)
{
    const uint64_t serial = stream->serial;
    irx_error why;
    if (stream->protocol->sending) {
        stream->protocol->sending(stream);
    }
    progress sent = stream->tls ? write_encrypted(stream, &why) : write_plain(stream, &why);
    if (sent == DONE) {
        irx__bytes_clear(&stream->output); /* gives back the memory of a burst */
    }
    if (sent != FAILED) {
        wait_for_room(stream, sent);
        return;
    }
    irx__stream_read(stream); /* a server that refuses us says why before it hangs up */
    if (stream->serial == serial) {
        irx__stream_lose(stream, why.code, why.text);
    }
}
