/* What a server says by HTTP/1.1, read from bytes that come in any pieces. It knows no socket and calls
 * nobody: whoever feeds it asks what came. */
#ifndef IRX_HTTP_READER_H
#define IRX_HTTP_READER_H

#include "medium/http/headers.h"
#include "medium/server/bytes.h"

#include <llhttp/llhttp.h>

enum {
    IRX__HTTP_HEAD_MAX = 64 << 10
}; /* bytes in a row that are no body's, a piece more or less */

typedef enum irx__http_found {
    IRX_HTTP_MORE,   /* nothing: all that was fed is used up */
    IRX_HTTP_LINE,   /* a line of an answer that goes on */
    IRX_HTTP_ANSWER, /* an answer, or the end of one that was told by lines, without a text */
    IRX_HTTP_BAD     /* `reason` says what: nothing more can be read */
} irx__http_found;

typedef struct irx__http_reader {
    irx__http_found found;
    unsigned status;
    irx__http_headers headers;
    /* Of an answer or a line, until the reader is called again. A zero follows. */
    const char *text;
    size_t length;
    bool is_last;   /* after this answer the server closes the connection */
    bool is_spoken; /* it is HTTP: something began as answers do */
    char reason[128];
    /* ---- the reader's own */
    llhttp_t parser;
    const char *fed;
    size_t left;
    const char *head; /* of what was fed: where the bytes began that are no body's */
    size_t head_before;
    bool is_awaited, wants_lines; /* what the caller said last */
    bool is_asked, by_line;       /* what became of that for the present answer */
    bool is_whole;
    size_t searched; /* bytes of the body in which no line ends */
    size_t told;     /* bytes of the body that are done with */
    irx__bytes body;
} irx__http_reader;

/* Begins with a new connection. It is all zero before the first. */
void irx__http_reader_begin(irx__http_reader *reader);
void irx__http_reader_free(irx__http_reader *reader);

/* These bytes came, and stay where they are until there is MORE to feed. */
void irx__http_reader_feed(irx__http_reader *reader, const char *bytes, size_t length);

/* Nothing more will come. True if that is how an answer ends, which is found next. */
bool irx__http_reader_finish(irx__http_reader *reader);

/* Returns `found`. `is_awaited`: something was asked and not answered; `wants_lines`: an answer with
 * status 200 is told by lines. */
irx__http_found irx__http_reader_next(irx__http_reader *reader, bool is_awaited, bool wants_lines);

#endif
