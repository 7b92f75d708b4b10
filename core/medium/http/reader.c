/* Reads what a server says. llhttp does the protocol; here it is decided how much is accepted, and
 * whether it was asked for. It must never call anybody who could end the connection, since llhttp is
 * at work then: it stops at the end of every answer, and what was found is asked for. */
#include "medium/http/reader.h"

#include "medium/http/http.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- what llhttp tells ----------------------------------------------------------------------- */

static int refuse(irx__http_reader *reader, const char *format, unsigned number)
{
    snprintf(reader->reason, sizeof reader->reason, format, number);
    return -1;
}

static int on_begin(llhttp_t *parser)
{
    irx__http_reader *reader = parser->data;
    reader->is_asked = reader->is_awaited;
    reader->by_line = false;
    reader->headers = (irx__http_headers){0};
    return 0;
}

static int on_header_piece(llhttp_t *parser, const char *bytes, size_t length)
{
    irx__http_headers_add(&((irx__http_reader *)parser->data)->headers, bytes, length);
    return 0;
}

static int on_header_name(llhttp_t *parser)
{
    return on_header_piece(parser, ":", 1);
}

static int on_header(llhttp_t *parser)
{
    irx__http_headers_end_line(&((irx__http_reader *)parser->data)->headers);
    return 0;
}

static int on_version(llhttp_t *parser)
{
    irx__http_reader *reader = parser->data;
    reader->is_spoken = true;
    return 0;
}

static int on_head(llhttp_t *parser)
{
    irx__http_reader *reader = parser->data;
    reader->status = parser->status_code;
    if (!reader->is_asked) {
        return refuse(reader, "the server sent an unsolicited response (status %u)",
                      reader->status);
    }
    if (reader->status == HTTP_STATUS_SWITCHING_PROTOCOLS) {
        return refuse(reader, "the server switched protocols (status %u)", reader->status);
    }
    reader->by_line = reader->wants_lines && reader->status == HTTP_STATUS_OK;
    if (!reader->by_line && parser->content_length > IRX__HTTP_BODY_MAX) {
        return refuse(reader, "a response is larger than %u bytes", IRX__HTTP_BODY_MAX);
    }
    return 0;
}

static int on_body(llhttp_t *parser, const char *bytes, size_t length)
{
    irx__http_reader *reader = parser->data;
    reader->head = bytes + length;
    reader->head_before = 0;
    if (!reader->by_line && irx__bytes_left(&reader->body) + length > IRX__HTTP_BODY_MAX) {
        return refuse(reader, "a response is larger than %u bytes", IRX__HTTP_BODY_MAX);
    }
    return irx__bytes_add(&reader->body, bytes, length)
               ? 0
               : refuse(reader, "out of memory for a response with status %u", reader->status);
}

static int on_end(llhttp_t *parser)
{
    irx__http_reader *reader = parser->data;
    if (reader->status < HTTP_STATUS_OK) {
        return 0; /* a word beforehand; the answer follows */
    }
    reader->is_last = !llhttp_should_keep_alive(parser);
    reader->is_whole = true;
    return HPE_PAUSED;
}

static const llhttp_settings_t settings = {
    .on_message_begin = on_begin,
    .on_version_complete = on_version,
    .on_header_field = on_header_piece,
    .on_header_field_complete = on_header_name,
    .on_header_value = on_header_piece,
    .on_header_value_complete = on_header,
    .on_headers_complete = on_head,
    .on_body = on_body,
    .on_message_complete = on_end,
};

/* ---- what the connection asks ---------------------------------------------------------------- */

void irx__http_reader_begin(irx__http_reader *reader)
{
    irx__bytes body = reader->body;
    irx__bytes_clear(&body);
    memset(reader, 0, sizeof *reader);
    reader->body = body;
    llhttp_init(&reader->parser, HTTP_RESPONSE, &settings);
    reader->parser.data = reader;
}

void irx__http_reader_free(irx__http_reader *reader)
{
    free(reader->body.all);
}

void irx__http_reader_feed(irx__http_reader *reader, const char *bytes, size_t length)
{
    reader->fed = bytes;
    reader->left = length;
}

bool irx__http_reader_finish(irx__http_reader *reader)
{
    llhttp_finish(&reader->parser);
    return reader->is_whole;
}

/* Reads on, to the end of an answer at most, or to a `reason` why that can not be. */
static void parse(irx__http_reader *reader)
{
    reader->head = reader->fed;
    llhttp_errno_t status = llhttp_execute(&reader->parser, reader->fed, reader->left);
    if (status != HPE_OK && status != HPE_PAUSED) {
        if (!reader->reason[0] && !reader->is_spoken) {
            snprintf(reader->reason, sizeof reader->reason, "the server does not speak HTTP");
        } else if (!reader->reason[0]) {
            snprintf(reader->reason, sizeof reader->reason, "a response is not valid HTTP: %s",
                     llhttp_get_error_reason(&reader->parser));
        }
        return;
    }
    const char *end = reader->fed + reader->left;
    if (status == HPE_PAUSED) {
        end = llhttp_get_error_pos(&reader->parser);
        llhttp_resume(&reader->parser);
    }
    reader->left -= (size_t)(end - reader->fed);
    reader->fed = end;
    reader->head_before += (size_t)(end - reader->head);
    if (reader->head_before > IRX__HTTP_HEAD_MAX) {
        refuse(reader, "a response has more than %u bytes of headers", IRX__HTTP_HEAD_MAX);
    }
}

/* Finds the next line; the last one needs no end of its own. */
static bool find_line(irx__http_reader *reader)
{
    size_t left = irx__bytes_left(&reader->body);
    char *begin = left > 0 ? reader->body.all + reader->body.begin : NULL;
    char *end = left > reader->searched
                    ? memchr(begin + reader->searched, '\n', left - reader->searched)
                    : NULL;
    reader->searched = end ? 0 : left;
    if (!end && (!reader->is_whole || left == 0)) {
        return false;
    }
    reader->text = begin;
    reader->length = end ? (size_t)(end - begin) : left;
    reader->told = end ? reader->length + 1 : left;
    if (end) {
        *end = '\0';
    }
    return true;
}

static void find_answer(irx__http_reader *reader)
{
    reader->length = reader->told = irx__bytes_left(&reader->body);
    reader->text = reader->length > 0 ? reader->body.all + reader->body.begin : "";
    reader->is_whole = false;
    reader->by_line = false;
    reader->head_before = 0;
    reader->searched = 0;
}

static irx__http_found find(irx__http_reader *reader)
{
    for (;;) {
        if (reader->by_line && find_line(reader)) {
            return IRX_HTTP_LINE;
        }
        if (reader->is_whole) {
            find_answer(reader);
            return IRX_HTTP_ANSWER;
        }
        if (irx__bytes_left(&reader->body) > IRX__HTTP_BODY_MAX) {
            refuse(reader, "a line of a response is larger than %u bytes", IRX__HTTP_BODY_MAX);
        }
        if (reader->reason[0]) { /* after the lines that were good */
            return IRX_HTTP_BAD;
        }
        if (reader->left == 0) {
            return IRX_HTTP_MORE;
        }
        parse(reader);
    }
}

irx__http_found irx__http_reader_next(irx__http_reader *reader, bool is_awaited, bool wants_lines)
{
    irx__bytes_take(&reader->body, reader->told);
    if (reader->told > 0 && irx__bytes_left(&reader->body) == 0) {
        irx__bytes_clear(&reader->body);
    }
    reader->told = 0;
    reader->is_awaited = is_awaited;
    reader->wants_lines = wants_lines;
    reader->found = find(reader);
    return reader->found;
}
