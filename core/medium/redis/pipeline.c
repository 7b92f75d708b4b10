/* The pipeline over an open stream: queues commands, hands each reply to the request it answers, in
 * order, and tells a request that its deadline passed. Decides how much may be queued, awaited or
 * sent by the server; it must never know a command or what a reply means. hiredis parses;
 * its asynchronous layer is not used, since that ends the process by an assertion when a server says
 * something unexpected, and one late reply kills the whole context. Any callback may close the
 * connection: nothing here may use it afterwards without comparing `serial`. */
#include "base/error.h"
#include "medium/medium.h"
#include "medium/redis/connection_internal.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>

enum {
    UNREAD_MAX = 8 << 20,   /* bytes of a reply that is not complete */
    UNSENT_MAX = 16 << 20,  /* bytes that the server does not take */
    TALK_MAX = 8 << 20,     /* of these, the most that an application may queue */
    AWAITED_MAX = 1 << 16,  /* requests without a reply */
    ELEMENTS_MAX = 2 << 16, /* of one list */
    WORDS_MAX = 8
};

void irx__redis_opened(irx__stream *stream)
{
    irx__redis_connection *connection = irx__redis_of(stream);
    connection->reader = redisReaderCreate();
    if (!connection->reader) {
        irx__stream_fail_with(stream, IRX_ENOMEM, "out of memory");
        return;
    }
    connection->reader->maxelements = ELEMENTS_MAX;
    connection->hooks->opened(connection->owner, connection);
}

/* The likely reason why a connection ended during the greeting. */
static const char *advice(const irx__stream *stream)
{
    if (stream->state != IRX_STREAM_GREETING) {
        return "";
    }
    if (stream->timed_out) {
        return "; the server may be busy with a script or a slow command";
    }
    /* Redis hangs up on whoever does not begin with TLS where it is wanted; others send an alert. */
    const irx__dial *dial = &stream->dial;
    bool is_local = dial->addresses.list[dial->address].address.ss_family == AF_UNIX;
    return stream->tls || is_local ? "" : "; if this port uses TLS, write rediss://";
}

static void lose(irx__stream *stream, int code, const char *what)
{
    irx_error why;
    irx__error_set(&why, code, "%s%s", what, advice(stream));
    irx__stream_lose(stream, why.code, why.text);
}

void irx__redis_ended(irx__stream *stream, const irx_error *why)
{
    lose(stream, why->code, why->text);
}

/* ---- requests -------------------------------------------------------------------------------- */

void irx__redis_expire_requests(irx__stream *stream)
{
    irx__redis_connection *connection = irx__redis_of(stream);
    uint64_t serial = stream->serial;
    int64_t now_ns = irx__clock_boot_ns(), earliest_ns = IRX_NEVER;

    /* New requests go to the end; their deadlines are looked at too, which does no harm. */
    for (irx__redis_request *request = connection->requests.first; request;
         request = request->next) {
        if (!request->expire || request->expired) {
            continue;
        }
        if (request->deadline_ns > now_ns) {
            earliest_ns = request->deadline_ns < earliest_ns ? request->deadline_ns : earliest_ns;
            continue;
        }
        request->expired = true;
        request->expire(connection->owner, request);
        if (stream->serial != serial) {
            return;
        }
    }
    irx__stream_await(stream, earliest_ns);
}

void irx__redis_await(irx__redis_connection *connection, irx__redis_request *request)
{
    IRX__QUEUE_APPEND(&connection->requests, request);
    connection->awaited++;
    if (request->expire) {
        irx__stream_await(&connection->stream, request->deadline_ns);
    }
}

static bool add_length(irx__bytes *output, char kind, size_t length)
{
    char text[24];
    char *at = text + sizeof text;
    *--at = '\n';
    *--at = '\r';
    do {
        *--at = (char)('0' + length % 10);
        length /= 10;
    } while (length > 0);
    *--at = kind;
    return irx__bytes_add(output, at, (size_t)(text + sizeof text - at));
}

/* hiredis's formatter, which builds a copy, takes a seventh of the time of a busy leader. */
static bool add_command(irx__bytes *output, int argc, const char *const *argv,
                        const size_t *lengths)
{
    bool added = add_length(output, '*', (size_t)argc);
    for (int i = 0; added && i < argc; i++) {
        const size_t length = lengths ? lengths[i] : strlen(argv[i]);
        added = add_length(output, '$', length) && irx__bytes_add(output, argv[i], length) &&
                irx__bytes_add(output, "\r\n", 2);
    }
    return added;
}

void irx__redis_send(irx__redis_connection *connection, irx__redis_request *request, int argc,
                     const char *const *argv, const size_t *lengths)
{
    irx__stream *stream = &connection->stream;
    irx_error error;

    if (request) {
        irx__redis_await(connection, request);
    }
    if (connection->awaited > AWAITED_MAX || irx__bytes_left(&stream->output) > UNSENT_MAX) {
        irx__error_set(&error, IRX_EUNREACHABLE,
                       "%.160s: the server is not reading or answering commands", stream->shown);
        irx__stream_fail(stream, &error);
    } else if (!add_command(&stream->output, argc, argv, lengths)) {
        irx__error_set(&error, IRX_ENOMEM, "%.160s: out of memory for a command", stream->shown);
        irx__stream_fail(stream, &error);
    } else {
        irx__stream_flush_soon(stream);
    }
}

void irx__redis_say(irx__redis_connection *connection, irx__redis_request *request,
                    const char *const words[])
{
    size_t lengths[WORDS_MAX];
    int count = 0;
    for (; words[count]; count++) {
        lengths[count] = strlen(words[count]);
    }
    irx__redis_send(connection, request, count, words, lengths);
}

bool irx__redis_has_room(const irx__redis_connection *connection, size_t bytes)
{
    return connection->awaited < AWAITED_MAX / 2 &&
           irx__bytes_left(&connection->stream.output) + bytes <= TALK_MAX;
}

void irx__redis_drop_requests(irx__redis_connection *connection)
{
    for (irx__redis_request *request; (request = connection->requests.first);) {
        IRX__QUEUE_REMOVE(&connection->requests, request);
        freeReplyObject(request->first);
        free(request);
    }
    connection->awaited = 0;
}

/* ---- replies --------------------------------------------------------------------------------- */

static void tell_first(irx__redis_connection *connection, const redisReply *reply,
                       const redisReply *second)
{
    irx__redis_request *request = connection->requests.first;
    IRX__QUEUE_REMOVE(&connection->requests, request);
    connection->awaited--;
    request->second = second;
    request->sharers = 0;
    if (!request->reply(connection->owner, request, reply)) {
        free(request);
    }
}

static void tell_sharers(irx__redis_connection *connection, size_t count, const redisReply *reply,
                         const redisReply *second)
{
    const uint64_t serial = connection->stream.serial;
    const bool is_list = reply->type == REDIS_REPLY_ARRAY && reply->elements == count;
    if (!is_list && reply->type != REDIS_REPLY_ERROR) {
        irx__stream_fail_with(&connection->stream, IRX_EPROTOCOL,
                              "the reply to a batch does not have one answer for each request");
        return;
    }
    for (size_t i = 0; i < count && connection->stream.serial == serial; i++) {
        tell_first(connection, is_list ? reply->element[i] : reply, second);
    }
}

/* Takes the reply. */
static void answer(irx__redis_connection *connection, irx__redis_request *request,
                   redisReply *reply)
{
    redisReply *first = request->first;
    if (request->paired && !first) {
        request->first = reply;
        return;
    }
    request->first = NULL;
    if (request->sharers > 0) {
        tell_sharers(connection, request->sharers, first ? first : reply, first ? reply : NULL);
    } else {
        tell_first(connection, first ? first : reply, first ? reply : NULL);
    }
    freeReplyObject(first);
    freeReplyObject(reply);
}

/* hiredis counts a RESP3 attribute as a reply or as an element, which would pair every later reply
 * with the wrong request. Redis sends none for our commands. */
static bool has_attribute(const redisReply *reply)
{
    for (size_t i = 0; i < reply->elements; i++) {
        if (has_attribute(reply->element[i])) {
            return true;
        }
    }
    return reply->type == REDIS_REPLY_ATTR;
}

/* Hands one reply out; false if the connection was closed by that. */
static bool hand_out(irx__redis_connection *connection, redisReply *reply)
{
    uint64_t serial = connection->stream.serial;
    irx__redis_request *request = connection->requests.first;

    if (has_attribute(reply)) {
        freeReplyObject(reply);
        irx__stream_fail_with(&connection->stream, IRX_EPROTOCOL,
                              "a reply has an unexpected RESP3 attribute");
        return false;
    }
    if (reply->type == REDIS_REPLY_PUSH) { /* of RESP3, which tells it from what was asked for */
        reply->type = REDIS_REPLY_ARRAY;
        request = NULL;
    }
    if (request) {
        answer(connection, request, reply);
    } else {
        connection->hooks->unasked(connection->owner, connection, reply);
        freeReplyObject(reply);
    }
    return connection->stream.serial == serial;
}

void irx__redis_received(irx__stream *stream, const char *bytes, size_t length)
{
    irx__redis_connection *connection = irx__redis_of(stream);
    redisReader *reader = connection->reader;
    void *reply = NULL;

    redisReaderFeed(reader, bytes, length); /* the next call returns its failure */
    while (redisReaderGetReply(reader, &reply) == REDIS_OK && reply) {
        if (!hand_out(connection, reply)) {
            return;
        }
    }
    if (reader->err != 0) {
        lose(stream, reader->err == REDIS_ERR_OOM ? IRX_ENOMEM : IRX_EPROTOCOL, reader->errstr);
    } else if (reader->len > UNREAD_MAX) {
        irx_error why;
        irx__error_set(&why, IRX_EPROTOCOL, "a reply is larger than %d bytes", UNREAD_MAX);
        irx__stream_fail_with(stream, why.code, why.text);
    }
}
