/* Decides what is JSON, with yyjson as the parser, and writes texts as JSON has them. It reads no
 * value out of it: what a member says of itself is shown, and means nothing to this library. */
#include "base/json.h"

#include "base/utf8.h"

#include <stdlib.h>
#include <string.h>
#include <yyjson/yyjson.h>

enum { DEPTH_MAX = 100 };

/* ---- reading --------------------------------------------------------------------------------- */

/* Makes up for two differences from yyjson, which has no depth limit and refuses an escaped lone
 * surrogate. RFC 8259 allows those and JSON.stringify() writes them, so \uDxxx becomes \u0xxx here.
 * `text` is followed by zeros. False: it is nested too deeply. */
static bool prepare(char *text, size_t length, int depth_max)
{
    bool is_quoted = false;
    int64_t depth = 0;
    for (size_t i = 0; i < length && depth <= depth_max; i++) {
        if (text[i] == '\\') {
            i++;
            if (text[i] == 'u' && (text[i + 1] == 'd' || text[i + 1] == 'D')) {
                text[i + 1] = '0';
            }
        } else if (text[i] == '"') {
            is_quoted = !is_quoted;
        } else if (!is_quoted) {
            depth += (text[i] == '[' || text[i] == '{') - (text[i] == ']' || text[i] == '}');
        }
    }
    return depth <= depth_max;
}

bool irx__json_valid_within(const void *bytes, size_t length, int depth_max)
{
    /* Numbers stay text, so that none is too large. */
    const yyjson_read_flag flags = YYJSON_READ_INSITU | YYJSON_READ_NUMBER_AS_RAW;
    char *text = length > 0 ? calloc(length + YYJSON_PADDING_SIZE, 1) : NULL;
    if (!text) {
        return false;
    }
    memcpy(text, bytes, length);
    yyjson_doc *document =
        prepare(text, length, depth_max) ? yyjson_read_opts(text, length, flags, NULL, NULL) : NULL;
    const bool is_valid = document;
    yyjson_doc_free(document);
    free(text);
    return is_valid;
}

bool irx__json_valid(const void *bytes, size_t length)
{
    return irx__json_valid_within(bytes, length, DEPTH_MAX);
}

/* ---- writing --------------------------------------------------------------------------------- */

/* Writes one well-formed character of a text. JSON allows U+007F to U+009F as they are, but terminals obey them,
 * and bidirectional controls too. */
static void put_character(FILE *to, const unsigned char *at, size_t length)
{
    const unsigned bidi = irx__bidi_control(at, at + length);
    if (bidi != 0) {
        fprintf(to, "\\u%04x", bidi);
    } else if (irx__printable_length(at, at + length) == 0) {
        fprintf(to, "\\u%04x", at[length - 1]);
    } else {
        fwrite(at, 1, length, to);
    }
}

void irx__json_text(FILE *to, const void *bytes, size_t length)
{
    const unsigned char *at = bytes, *end = at + length;
    fputc('"', to);
    while (at < end) {
        size_t taken = irx__utf8_length(at, end);
        if (taken == 0) {
            fputs("\xef\xbf\xbd", to);
            taken = 1;
        } else if (*at == '"' || *at == '\\') {
            fprintf(to, "\\%c", *at);
        } else {
            put_character(to, at, taken);
        }
        at += taken;
    }
    fputc('"', to);
}

void irx__json_any(FILE *to, const void *bytes, size_t length)
{
    if (length == 0) {
        fputs("null", to);
    } else if (!irx__json_valid(bytes, length)) {
        irx__json_text(to, bytes, length);
    } else {
        const unsigned char *at = bytes, *end = at + length;
        for (size_t taken; at < end; at += taken) {
            taken = irx__utf8_length(at, end);
            if (*at < ' ') {
                fputc(' ', to); /* between values, never in a text */
            } else {
                put_character(to, at, taken);
            }
        }
    }
}
