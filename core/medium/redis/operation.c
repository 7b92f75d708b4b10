/* Takes the engine's operations, and turns the scripts' answers into results. Decides
 * only what an answer says: FAILED where surely nothing was applied, UNKNOWN where it may have
 * been. It never sends an operation twice, except where the server says that it had no script to
 * run or refuses a key, or where a poll finds more than a beat. */
#include "base/error.h"
#include "engine/session.h"
#include "medium/redis/error.h"
#include "medium/redis/poll.h"
#include "medium/redis/request.h"
#include "medium/redis/target.h"
#include "medium/redis/value.h"
#include "medium/seat.h"

#include <stdlib.h>
#include <string.h>

/* ---- results --------------------------------------------------------------------------------- */

static void tell_failure(const irx_medium *medium, const irx__redis_op *request,
                         irx_outcome outcome, const irx_error *why)
{
    irx__tell_failure(medium, request->seat, &request->op, outcome, why);
}

/* Where no answer says whether it was applied. */
static irx_outcome unclear(const irx__redis_op *request)
{
    return request->op.kind == IRX_OP_READ ? IRX_RESULT_FAILED : IRX_RESULT_UNKNOWN;
}

static void expire(void *owner, irx__redis_request *base)
{
    irx_medium *medium = owner;
    irx__redis_op *request = (irx__redis_op *)base;
    irx_error why;

    if (request->seat) {
        irx__error_set(&why, IRX_ETIMEOUT, "%.160s did not answer in time",
                       medium->server.config.url->shown);
        tell_failure(medium, request, IRX_RESULT_UNKNOWN, &why);
    }
}

/* A renewal that holds: the record is what it said, and otherwise as it was; the script has found
 * its value and its list to be the stored ones. */
static void renew(irx_record *record, const irx_op *op, bool presence_seen)
{
    record->presence_seen = presence_seen;
    record->process = op->process;
    record->beat = op->beat;
    record->hold_ns = op->hold_ns;
    if (record->protocol == IRX_PROTOCOL_QUORUM && (op->list_changed || record->list != op->list)) {
        record->list = op->list;
        record->voter_count = op->voter_count;
        memcpy(record->voters, op->voters, sizeof record->voters);
    }
}

static void tell_copy(const irx_medium *medium, const irx__redis_op *request)
{
    irx__redis_seat *mine = request->seat->data;
    mine->last.status = IRX_RESULT_OK;
    mine->last.epoch = request->op.epoch;
    mine->last.join = 0;
    irx__tell_result(medium, request->seat, &request->op, &mine->last, NULL);
}

/* The record that the answer leaves out is the one that was told last: the store has compared it
 * with its own, and answers come in the order of the questions. */
static void tell_brief(const irx_medium *medium, const irx__redis_op *request,
                       const redisReply *reply)
{
    const irx_op *op = &request->op;
    irx__redis_seat *mine = request->seat->data;
    irx__redis_brief brief;
    irx_error why;
    int code = irx__redis_read_brief(reply, op->kind, &brief, &why);
    if (code == 0 && !(request->may_be_brief && mine->known)) {
        code = irx__answer_senseless(&why, "it is abbreviated, but a full reply was requested");
    }
    if (code != 0) {
        tell_failure(medium, request, unclear(request), &why);
        return;
    }
    if (op->kind == IRX_OP_RENEW) {
        renew(&mine->last.record, op, brief.presence_seen);
    } else if (brief.has_beat) {
        mine->last.record.beat = brief.beat;
    }
    if (op->kind != IRX_OP_RENEW && mine->table->rows) {
        irx__seat_share_members(request->seat, mine->table->rows);
    }
    tell_copy(medium, request);
}

/* True if the request was sent again: the script deals with everything but a beat, errors too. */
static bool take_poll(irx_medium *medium, irx__redis_op *request, const redisReply *reply)
{
    irx__redis_seat *mine = request->seat->data;
    const redisReply *version = request->op.beat_only ? NULL : request->base.second;
    uint64_t beat;
    if (irx__redis_read_poll(reply, version, request->seat, &beat)) {
        mine->last.record.beat = beat;
        if (version) {
            irx__seat_share_members(request->seat, mine->table->rows);
        }
        tell_copy(medium, request);
        return false;
    }
    request->is_poll = false;
    irx__redis_send_op(medium, request);
    return true;
}

static void tell_whole(irx_medium *medium, const irx__redis_op *request, const redisReply *reply)
{
    const irx_op *op = &request->op;
    irx_seat *seat = request->seat;
    irx__redis_seat *mine = seat->data;
    irx__answer answer;
    irx_error why;
    int code = irx__redis_read_answer(reply, mine->key, &answer, &why);

    if (code == 0) {
        code = irx__answer_check(medium, op, &answer, &why);
    }
    if (code == 0 && irx__answer_lacks_value(seat, op, &answer)) {
        code = irx__redis_foreign(&why, mine->key, "value", NULL);
    }
    if (code == 0 && answer.version[0] != '\0') {
        code = irx__redis_table_update(mine->table, reply, &answer, &why);
    }
    if (code == 0) {
        mine->known = answer.result.has_record && answer.result.record.format == IRX_FORMAT;
        mine->last = answer.result;
        if (answer.version[0] != '\0') {
            irx__seat_share_members(seat, mine->table->rows);
        }
        code = irx__answer_tell(medium, seat, op, &answer, &why);
    }
    if (code != 0) {
        irx__redis_new_reader(medium);
        irx__tell_unreadable(medium, seat, op, &answer, &why);
    }
}

/* What too few replicas have may be lost with the server, or be said by one that another has replaced
 * already: it counts for nothing, what was read as well. */
bool irx__redis_is_replicated(irx_medium *medium, const redisReply *count, irx_error *why)
{
    const char *shown = medium->server.config.url->shown;
    unsigned wanted = irx__redis_target_of(medium->server.config.url)->replicas;

    if (count->type == REDIS_REPLY_ERROR) {
        irx__redis_judge(medium, count, why);
        return false;
    }
    if (count->type == REDIS_REPLY_INTEGER && count->integer >= (long long)wanted) {
        return true;
    }
    irx__error_set(why, IRX_EUNAVAILABLE,
                   "%.160s: %lld replicas acknowledged the write, not %u (replicas=%u)", shown,
                   count->integer, wanted, wanted);
    return false;
}

/* An ACL that names keys one by one may lack the log's. If the operation is refused without that key
 * too, the log was not the cause. */
static bool gives_up_log(irx__redis_op *request, const redisReply *reply)
{
    irx__redis_seat *mine = request->seat->data;
    if (!irx__redis_is_noperm(reply)) {
        return false;
    }
    request->dropped_log = !request->dropped_log;
    mine->lacks_log = request->dropped_log;
    return request->dropped_log;
}

static bool answered(void *owner, irx__redis_request *base, const redisReply *reply)
{
    irx_medium *medium = owner;
    irx__redis_op *request = (irx__redis_op *)base;

    if (!request->seat || base->expired) {
        return false;
    }
    if (request->is_poll) {
        return take_poll(medium, request, reply);
    }
    if (request->refused) {
        irx_error full;
        irx__error_set(&full, IRX_EFULL, "%.160s is not reading the commands already queued for it",
                       medium->server.config.url->shown);
        tell_failure(medium, request, IRX_RESULT_FAILED, &full);
        return false;
    }
    irx_error why;
    if (reply->type != REDIS_REPLY_ERROR && base->second &&
        !irx__redis_is_replicated(medium, base->second, &why)) {
        irx__redis_new_reader(medium);
        tell_failure(medium, request, unclear(request), &why);
        return false;
    }
    if (irx__redis_is_brief(reply)) {
        tell_brief(medium, request, reply);
        return false;
    }
    if (reply->type != REDIS_REPLY_ERROR) {
        tell_whole(medium, request, reply);
        return false;
    }
    if (irx__redis_is_noscript(reply) && !request->reloaded) {
        request->reloaded = true;
        irx__redis_load(medium, request->op.kind);
        irx__redis_send_op(medium, request);
        return true;
    }
    /* The key that a batch was refused for may be another election's. */
    if ((request->is_batched && irx__redis_is_noperm(reply)) || gives_up_log(request, reply)) {
        irx__redis_send_op(medium, request);
        return true;
    }
    bool refused = irx__redis_judge(medium, reply, &why) != IRX_REDIS_UNCLEAR;
    tell_failure(medium, request, refused ? IRX_RESULT_FAILED : unclear(request), &why);
    return false;
}

/* Locks, which are steady, come and go by the thousand. A fast takeover waits for no batch. */
static bool may_be_batched(const irx_op *op)
{
    switch (op->kind) {
    case IRX_OP_RENEW:
    case IRX_OP_STRIKE: return true;
    case IRX_OP_READ: return op->routine && !op->beat_only && irx__session_is_steady(op->session);
    case IRX_OP_CREATE:
    case IRX_OP_CLAIM:
    case IRX_OP_RELEASE:
    case IRX_OP_FORGET: return irx__session_is_steady(op->session) && !op->by_votes;
    default: return false;
    }
}

void irx__redis_submit(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx__redis_connection *connection = irx__redis_command(medium);
    const irx__redis_seat *mine = seat->data;
    irx__redis_op *request;

    if (connection->stream.state != IRX_STREAM_READY) {
        return; /* its end is told, or about to be */
    }
    request = calloc(1, sizeof *request);
    if (!request) {
        irx_error error;
        irx__error_set(&error, IRX_ENOMEM, "out of memory for an operation");
        irx__stream_fail(&connection->stream, &error);
        return;
    }
    if (op->kind == IRX_OP_READ || op->kind == IRX_OP_JOIN) {
        irx__redis_subscribe(medium, seat);
    }
    request->base.reply = answered;
    request->base.expire = expire;
    request->base.deadline_ns = op->deadline_ns + IRX__GRACE_NS;
    request->seat = seat;
    request->op = *op;
    request->is_poll = op->kind == IRX_OP_READ && (op->beat_only || op->routine) &&
                       (op->beat_only || irx_id_equal(mine->last.record.epoch, op->epoch));
    request->refused = op->kind == IRX_OP_PUBLISH && !irx__redis_has_room(connection, op->length);
    irx__redis_keep_order(medium, seat);
    if (request->refused) {
        irx__redis_say_nothing(medium, &request->base); /* told in its turn */
    } else if (may_be_batched(op)) {
        irx__redis_gather(medium, request);
    } else {
        irx__redis_send_op(medium, request);
    }
}

/* Redis works through one connection's pipeline before it turns to the next. A long one of JOINs or
 * LEAVEs would hold up the leader's renewals, and every other client. */
bool irx__redis_delays_join(const irx_medium *medium, const irx_seat *seat)
{
    enum { JOINS_MAX = 4 }; /* of one election, in flight */
    const irx__redis_table *table = ((const irx__redis_seat *)seat->data)->table;
    unsigned joins = 0;
    for (const irx__redis_request *base = medium->connections[IRX_CHANNEL_COMMAND].requests.first;
         base && table->seats > JOINS_MAX && joins < JOINS_MAX; base = base->next) {
        const irx__redis_op *request = (const irx__redis_op *)base;
        joins += base->reply == answered && irx__op_changes_rows(request->op.kind) &&
                 request->seat && ((const irx__redis_seat *)request->seat->data)->table == table;
    }
    return joins == JOINS_MAX;
}

void irx__redis_forget_seat(irx_medium *medium, const irx_seat *seat)
{
    irx__redis_keep_order(medium, seat);
    for (irx__redis_request *base = irx__redis_command(medium)->requests.first; base;
         base = base->next) {
        irx__redis_op *request = (irx__redis_op *)base;
        if (base->reply == answered && request->seat == seat) {
            request->seat = NULL;
        }
    }
}
