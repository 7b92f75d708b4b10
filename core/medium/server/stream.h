/* A client's byte stream on a libev loop: TCP or a Unix socket, plain or TLS. It connects, buffers
 * output, keeps the deadlines and reports failure; the protocol above it does the framing. */
#ifndef IRX_SERVER_STREAM_H
#define IRX_SERVER_STREAM_H

#include "medium/server/bytes.h"
#include "medium/server/dial.h"
#include "medium/server/tls.h"

#include <ev.h>

typedef struct irx__stream irx__stream;

/* Any of these may close the stream and open it again; only `leave` may free it. */
typedef struct irx__stream_protocol {
    /* Every event of the loop is wrapped in these two. */
    void (*enter)(irx__stream *stream);
    void (*leave)(irx__stream *stream);
    /* It is connected, and the TLS handshake is over. */
    void (*opened)(irx__stream *stream);
    /* Optional: the output is about to be sent. */
    void (*sending)(irx__stream *stream);
    void (*received)(irx__stream *stream, const char *bytes, size_t length);
    /* Nothing more will be received. `why` does not name the server. It must close the stream. */
    void (*ended)(irx__stream *stream, const irx_error *why);
    /* The earliest time given to irx__stream_await has come, and all of them are forgotten. */
    void (*expired)(irx__stream *stream);
    /* The stream or the attempt failed. It must close the stream. */
    void (*failed)(irx__stream *stream, const irx_error *why);
} irx__stream_protocol;

typedef enum irx__stream_state {
    IRX_STREAM_CLOSED,
    IRX_STREAM_RESOLVING,
    IRX_STREAM_CONNECTING,
    IRX_STREAM_SHAKING,  /* the TLS handshake */
    IRX_STREAM_GREETING, /* open, until irx__stream_ready */
    IRX_STREAM_READY
} irx__stream_state;

struct irx__stream {
    struct ev_loop *loop;
    const irx__stream_protocol *protocol;
    const char *shown;           /* the URL, for errors */
    int64_t limit_ns;            /* of an attempt; IRX_CONNECT_LIMIT_NS unless it is changed */
    irx__tls_client *tls_client; /* null: plain */
    irx__stream_state state;
    /* Changes when it is opened or closed. Compare it to see whether a callback did that. */
    uint64_t serial;
    irx__dial dial;    /* holds the socket */
    irx__tls *tls;     /* from SHAKING on, else null */
    irx__bytes output; /* the protocol adds to it, and calls irx__stream_flush_soon */
    ev_io reading;
    ev_io writing;
    ev_timer attempt;
    ev_timer deadline;
    int64_t earliest_ns; /* what `deadline` is set for */
    ev_timer flush;      /* fed, never started: runs at the end of the loop's iteration */
    bool flushing;
    bool timed_out;  /* the kernel gave the connection up */
    bool has_failed; /* `failure` waits for the flush */
    irx_error failure;
};

/* `protocol`, `shown` and `tls_client` outlive the stream. */
void irx__stream_init(irx__stream *stream, struct ev_loop *loop,
                      const irx__stream_protocol *protocol, const char *shown,
                      unsigned user_timeout_ms, irx__tls_client *tls_client);

/* Begins an attempt. irx__stream_connect follows when the addresses are known, and
 * irx__stream_ready ends it. */
void irx__stream_open(irx__stream *stream);
void irx__stream_connect(irx__stream *stream, const irx__addresses *addresses);
void irx__stream_ready(irx__stream *stream);

/* All output of one iteration of the loop leaves in one write. */
void irx__stream_flush_soon(irx__stream *stream);

/* Has `expired` called at this time of the boot clock, or earlier. IRX_NEVER is fine. */
void irx__stream_await(irx__stream *stream, int64_t deadline_ns);

/* Has `failed` called soon, never from within the call. The first failure counts. */
void irx__stream_fail(irx__stream *stream, const irx_error *why);
/* Calls `failed` at once, with the URL before `what`. Only within an event. */
void irx__stream_fail_with(irx__stream *stream, int code, const char *what);
/* The same, unless a failure is waiting: what the server said last explains more than its leaving. */
void irx__stream_lose(irx__stream *stream, int code, const char *what);

/* Closes at once, calls nobody, and keeps no memory. */
void irx__stream_close(irx__stream *stream);
/* In a forked child: closes the socket only. */
void irx__stream_forked(irx__stream *stream);

#endif
