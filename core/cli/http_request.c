/* Decides whether a request is a GET or a HEAD that can be answered. llhttp parses its head once all
 * of it has arrived. A connection carries one request, so whatever follows the head is ignored. */
#include "cli/http_request.h"

#include "base/digits.h"
#include "os/libc.h"

#include <ctype.h>
#include <llhttp/llhttp.h>
#include <string.h>

typedef struct reading {
    cli_request *request;
    bool has_line;  /* a well-formed request line was read */
    irx__span name; /* of the current field */
} reading;

/* ---- llhttp's callbacks ---------------------------------------------------------------------- */

/* llhttp alone would also accept RTSP, other versions of HTTP and repeated spaces. */
static int on_target(llhttp_t *parser, const char *bytes, size_t length)
{
    static const size_t tail = sizeof " HTTP/1.1\r\n" - 1;
    reading *r = parser->data;
    irx__span target = {bytes, length}, path;
    r->has_line = bytes[-2] != ' ' && (strncmp(bytes + length, " HTTP/1.1\r\n", tail) == 0 ||
                                       strncmp(bytes + length, " HTTP/1.0\r\n", tail) == 0);
    irx__span_cut(&target, '?', &path);
    const size_t room = sizeof r->request->path - 1;
    memcpy(r->request->path, path.text, path.length < room ? path.length : room);
    if (target.length > 0) {
        const size_t most = sizeof r->request->query - 1;
        memcpy(r->request->query, target.text, target.length < most ? target.length : most);
    }
    return r->has_line ? HPE_OK : HPE_USER;
}

static int on_name(llhttp_t *parser, const char *bytes, size_t length)
{
    ((reading *)parser->data)->name = (irx__span){bytes, length};
    return HPE_OK;
}

static bool is_field(const reading *r, const char *name)
{
    return r->name.length == strlen(name) && strncasecmp(r->name.text, name, r->name.length) == 0;
}

static int on_value(llhttp_t *parser, const char *bytes, size_t length)
{
    const reading *r = parser->data;
    cli_request *request = r->request;
    if (is_field(r, "accept")) {
        request->live = irx__span_is((irx__span){bytes, length}, "text/event-stream");
    } else if (is_field(r, "host")) {
        while (length > 0 && (bytes[length - 1] == ' ' || bytes[length - 1] == '\t')) {
            length--;
        }
        if (request->host[0] || length >= sizeof request->host) {
            return HPE_USER;
        }
        memcpy(request->host, bytes, length);
    }
    return HPE_OK;
}

static int on_head(llhttp_t *parser)
{
    (void)parser;
    return HPE_PAUSED;
}

static const llhttp_settings_t settings = {
    .on_url = on_target,
    .on_header_field = on_name,
    .on_header_value = on_value,
    .on_headers_complete = on_head,
};

/* ---- the request ----------------------------------------------------------------------------- */

/* Up to and including the empty line; 0: that has not arrived. */
static size_t head_length(const char *bytes, size_t length)
{
    for (size_t end = 4; end <= length && end <= CLI_REQUEST_MAX; end++) {
        if (memcmp(bytes + end - 4, "\r\n\r\n", 4) == 0) {
            return end;
        }
    }
    return 0;
}

/* Parses `rest`, which follows the method. llhttp knows a fixed list of methods and only ASCII targets,
 * whereas any other method deserves 405, and curl sends a query's UTF-8 unescaped. So it gets a copy with
 * a method of the same syntax, and without such bytes in the first line. */
static bool parse(irx__span method, irx__span rest, reading *r)
{
    char head[sizeof "CONNECT" + CLI_REQUEST_MAX] = "GET";
    if (irx__span_is(method, "CONNECT")) {
        memcpy(head, method.text, method.length);
    }
    const size_t start = strlen(head);
    memcpy(head + start, rest.text, rest.length);
    for (char *at = head; *at != '\r'; at++) {
        if ((unsigned char)*at >= 0x80) {
            *at = '~';
        }
    }
    llhttp_t parser;
    llhttp_init(&parser, HTTP_REQUEST, &settings);
    llhttp_set_lenient_chunked_length(&parser, 1); /* no body is read */
    llhttp_set_lenient_transfer_encoding(&parser, 1);
    parser.data = r;
    return llhttp_execute(&parser, head, start + rest.length) == HPE_PAUSED;
}

int cli_request_read(const char *bytes, size_t length, cli_request *request)
{
    *request = (cli_request){0};
    if (length > 0 && !isupper((unsigned char)*bytes)) {
        return 400; /* at once: who speaks TLS to us says no more until it is answered */
    }
    length = head_length(bytes, length);
    if (length == 0) {
        return 0;
    }
    irx__span method = {bytes, 0};
    while (isgraph((unsigned char)bytes[method.length])) {
        method.length++;
    }
    reading r = {.request = request};
    const bool is_parsed =
        parse(method, (irx__span){bytes + method.length, length - method.length}, &r);
    request->head = r.has_line && irx__span_is(method, "HEAD");
    if (r.has_line && !request->head && !irx__span_is(method, "GET")) {
        return 405;
    }
    return is_parsed && request->path[0] == '/' ? 200 : 400;
}
