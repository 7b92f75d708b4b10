/* Reads the scripts' answers. Decides what is well-formed, nothing else. Whatever bytes a server
 * sends, this must not crash, read past an end, or accept a number or an identifier that is not
 * exactly one. */
#include "medium/redis/reply.h"

#include "base/error.h"
#include "medium/redis/record.h"
#include "medium/redis/value.h"
#include "medium/server/record.h"

#include <stdio.h>
#include <string.h>

/* {FOREIGN, key, why} and {FULL, key, most}: told before anything was written. */
static int read_refusal(const redisReply *reply, irx_error *error)
{
    char key[IRX__SHOWN_MAX];
    char why[IRX__SHOWN_MAX];
    if (!irx__redis_is_array(reply, 3) || !irx__redis_is_text(reply->element[1]) ||
        !irx__redis_is_text(reply->element[2])) {
        return irx__answer_senseless(error, "it has no known status");
    }
    irx__show(irx__redis_text(reply->element[1]), key);
    irx__show(irx__redis_text(reply->element[2]), why);
    if (irx__redis_text_is(reply->element[0], "FOREIGN")) {
        return irx__error_set(
            error, IRX_EFOREIGN,
            "key \"%s\" is not an Interrex key: %s; use another namespace, or remove the key", key,
            why);
    }
    if (irx__redis_text_is(reply->element[0], "FULL")) {
        return irx__error_set(error, IRX_EFULL,
                              "the member table \"%s\" is full (max_members is %s)", key, why);
    }
    return irx__answer_senseless(error, "it has no known status");
}

/* The word SAME, or an integer: the beat, or whether the presence was seen. */
bool irx__redis_is_brief(const redisReply *reply)
{
    return reply->type == REDIS_REPLY_INTEGER || irx__redis_text_is(reply, "SAME");
}

int irx__redis_read_brief(const redisReply *reply, irx_op_kind kind, irx__redis_brief *brief,
                          irx_error *error)
{
    bool reads = kind == IRX_OP_READ || kind == IRX_OP_STRIKE;
    bool is_number = reply->type == REDIS_REPLY_INTEGER;
    uint64_t number = is_number ? (uint64_t)reply->integer : 0;

    *brief = (irx__redis_brief){0};
    if (reads && number <= IRX__NUMBER_MAX) {
        brief->has_beat = is_number;
        brief->beat = number;
        return 0;
    }
    if (kind == IRX_OP_RENEW && is_number && number <= 1) {
        brief->presence_seen = number == 1;
        return 0;
    }
    return irx__answer_senseless(error, "it belongs to another operation");
}

/* ---- whole answers --------------------------------------------------------------------------- */

/* In the order of scripts/record.lua; all but the first may be nil. */
enum { STATUS, EPOCH, JOIN, RECORD, MEMBERS_VERSION, MEMBERS, VALUE, PARTS };

static bool is_told(const redisReply *part)
{
    return part->type != REDIS_REPLY_NIL;
}

static int read_record(redisReply *const *parts, const char *key, irx_result *result,
                       irx_error *error)
{
    const redisReply *epoch = parts[EPOCH], *join = parts[JOIN];
    if (is_told(epoch) && !irx__read_id(irx__redis_text(epoch), false, &result->epoch)) {
        return irx__redis_foreign(error, key, "epoch", epoch);
    }
    if (join->type != REDIS_REPLY_INTEGER || (uint64_t)join->integer > IRX__NUMBER_MAX) {
        return irx__answer_senseless(error, "a join number is not a number");
    }
    result->join = (uint64_t)join->integer;
    result->has_record = is_told(parts[RECORD]);
    if (result->has_record) {
        return irx__redis_read_record(parts[RECORD], key, &result->record, error);
    }
    if (result->status == IRX_RESULT_CONFLICT || result->status == IRX_RESULT_STALE) {
        return irx__answer_senseless(error, "it has no record");
    }
    return 0;
}

static int read_members(redisReply *const *parts, const char *key, irx__answer *answer,
                        irx_error *error)
{
    irx__span version = irx__redis_text(parts[MEMBERS_VERSION]);
    if (is_told(parts[MEMBERS_VERSION])) {
        if (version.length == 0 || version.length >= sizeof answer->version ||
            memchr(version.text, '\0', version.length)) {
            return irx__answer_senseless(error, "a members version is too long");
        }
        memcpy(answer->version, version.text, version.length);
    }
    return is_told(parts[MEMBERS]) ? irx__redis_read_members(parts[MEMBERS], key, answer, error)
                                   : 0;
}

/* The published value, of which only a record of ours can speak. */
static int read_value(const redisReply *reply, const char *key, irx__answer *answer,
                      irx_error *error)
{
    irx__span value = irx__redis_text(reply);
    const irx_record *record = &answer->result.record;
    if (!value.text || !answer->result.has_record) {
        return irx__answer_senseless(error, "a value is not a string, or has no record");
    }
    if (record->format > IRX_FORMAT) {
        return 0;
    }
    if (value.length > IRX_VALUE_MAX || record->value.term == 0) {
        return irx__redis_foreign(error, key, "value", reply);
    }
    int code = irx__answer_begin_value(answer, value.length, error);
    if (code == 0) {
        memcpy(answer->value, value.text, value.length);
    }
    return code;
}

int irx__redis_read_answer(const redisReply *reply, const char *key, irx__answer *answer,
                           irx_error *error)
{
    irx_result *result = &answer->result;
    memset(answer, 0, sizeof *answer);
    result->status = IRX_RESULT_UNKNOWN;
    if (!irx__redis_is_array(reply, 1)) {
        return irx__answer_senseless(error, "it is neither a list nor a known status");
    }
    if (!irx__read_outcome(irx__redis_text(reply->element[STATUS]), &result->status)) {
        int refusal = read_refusal(reply, error);
        if (refusal == IRX_EFOREIGN || refusal == IRX_EFULL) {
            result->status = IRX_RESULT_FAILED;
        }
        return refusal;
    }
    if (!irx__redis_is_array(reply, PARTS)) {
        return irx__answer_senseless(error, "a part of it is missing");
    }
    int code = read_record(reply->element, key, result, error);
    if (code == 0) {
        code = read_members(reply->element, key, answer, error);
    }
    if (code == 0 && is_told(reply->element[VALUE])) {
        code = read_value(reply->element[VALUE], key, answer, error);
    }
    if (code != 0) {
        irx__answer_free(answer);
    }
    return code;
}

/* ---- other answers --------------------------------------------------------------------------- */

static bool read_time(const redisReply *part, uint64_t *unix_ms)
{
    return irx__read_number(irx__redis_text(part), IRX__SIGHTING_MAX_MS, unix_ms);
}

static void read_sighting(const redisReply *const *part, irx__redis_greeting *greeting)
{
    uint64_t wall_ms = 0, then_ms = 0;
    if (read_time(part[0], &greeting->now_ms) && read_time(part[1], &wall_ms) &&
        read_time(part[2], &then_ms)) {
        const uint64_t age_ms = greeting->now_ms > then_ms ? greeting->now_ms - then_ms : 0;
        greeting->sighting = (irx__sighting){greeting->epoch, wall_ms, age_ms};
    }
}

int irx__redis_read_greeting(const redisReply *reply, const char *key,
                             irx__redis_greeting *greeting, irx_error *error)
{
    enum { PARTS = 7, SIGHTING_PARTS = 3 };
    char shown[IRX__SHOWN_MAX];
    const redisReply *const *part;

    memset(greeting, 0, sizeof *greeting);
    if (irx__redis_is_array(reply, 3) && !irx__redis_is_array(reply, PARTS)) {
        return read_refusal(reply, error);
    }
    if (!irx__redis_is_array(reply, PARTS)) {
        return irx__answer_senseless(error, "the handshake is not a list");
    }
    part = (const redisReply *const *)reply->element;
    for (size_t i = 0; i < PARTS; i++) {
        if (!irx__redis_is_text(part[i])) {
            return irx__answer_senseless(error, "a part of the handshake is not a string");
        }
    }
    if (!irx__read_id(irx__redis_text(part[0]), false, &greeting->epoch)) {
        return irx__redis_foreign(error, key, "epoch", part[0]);
    }
    irx__show(irx__redis_text(part[1]), shown);
    if (sscanf(shown, "%3u.%3u", &greeting->major, &greeting->minor) != 2) {
        greeting->major = greeting->minor = 0;
    }
    irx__show(irx__redis_text(part[3]), shown);
    snprintf(greeting->policy, sizeof greeting->policy, "%.31s", shown);
    greeting->evicts = !irx__redis_text_is(part[2], "0") && strncmp(shown, "allkeys-", 8) == 0;
    greeting->cluster = irx__redis_text_is(part[4], "1");
    irx__show(irx__redis_text(part[5]), shown);
    snprintf(greeting->server, sizeof greeting->server, "%.40s", shown);
    irx__show(irx__redis_text(part[6]), shown);
    greeting->lacks_info = strstr(shown, "INFO");
    greeting->lacks_time = strstr(shown, "TIME");
    if (reply->elements >= PARTS + SIGHTING_PARTS) {
        read_sighting(part + PARTS, greeting);
    }
    return 0;
}

bool irx__redis_read_gone(const redisReply *reply, void (*gone)(void *argument, irx_id process),
                          void *argument)
{
    irx_id process;
    if (!irx__redis_is_array(reply, 0)) {
        return false;
    }
    for (size_t i = 0; i < reply->elements; i++) {
        const redisReply *name = reply->element[i];
        if (!irx__read_id(irx__redis_text(name), false, &process)) {
            return false;
        }
    }
    for (size_t i = 0; i < reply->elements; i++) {
        irx__read_id(irx__redis_text(reply->element[i]), false, &process);
        gone(argument, process);
    }
    return true;
}

/* {message, channel, bytes} and {subscribe, channel, count}; other kinds tell of what we did not
 * ask. */
bool irx__redis_read_push(const redisReply *reply, irx__redis_push *push)
{
    memset(push, 0, sizeof *push);
    if (!irx__redis_is_array(reply, 3) || reply->elements != 3 ||
        !irx__redis_is_text(reply->element[0])) {
        return false;
    }
    bool message = irx__redis_text_is(reply->element[0], "message");
    bool subscribe = irx__redis_text_is(reply->element[0], "subscribe");
    if (!message && !subscribe) {
        return true;
    }
    if (!irx__redis_is_text(reply->element[1]) ||
        (message && !irx__redis_is_text(reply->element[2]))) {
        return false;
    }
    push->channel = reply->element[1];
    push->subscribed = subscribe;
    push->said = message;
    if (message) {
        push->bytes = reply->element[2]->str;
        push->length = reply->element[2]->len;
    }
    return true;
}
