/* What stream.c asks of stream_io.c. Each may end in a callback that closes the stream. */
#ifndef IRX_SERVER_STREAM_IO_H
#define IRX_SERVER_STREAM_IO_H

#include "medium/server/stream.h"

/* The socket is connected: starts the TLS handshake, or reports the stream as open. */
void irx__stream_begin(irx__stream *stream);
/* The socket is ready for the handshake's next step. */
void irx__stream_shake(irx__stream *stream);
void irx__stream_read(irx__stream *stream);
void irx__stream_write(irx__stream *stream);

#endif
