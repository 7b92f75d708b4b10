/* Carries out the application's requests in the order of asking, and tells the outcome of each
 * once: a result, a lost connection or a stop. Only publishes.c tries again. It must never claim that something
 * did not arrive if it may have. */
#include "runtime/outbox.h"

#include "base/error.h"
#include "os/clock.h"
#include "runtime/drive.h"
#include "runtime/election.h"

#include <stdlib.h>
#include <string.h>

/* ---- lists ----------------------------------------------------------------------------------- */

irx__request *irx__outbox_find(const irx_election *e, irx__request_kind kind, uint64_t number)
{
    irx__request *at = e->outbox.open.first;
    while (at && (at->kind != kind || at->number != number)) {
        at = at->next;
    }
    return at;
}

void irx__request_free(irx__request *request)
{
    if (request->told) {
        irx_event_free(&request->told->event);
    }
    for (irx__request *part = request->parts.first, *next; part; part = next) {
        next = part->next;
        free(part);
    }
    free(request);
}

static void free_list(irx__requests *list)
{
    for (irx__request *at = list->first, *next; at; at = next) {
        next = at->next;
        irx__request_free(at);
    }
}

void irx__outbox_free(irx__outbox *outbox)
{
    free_list(&outbox->asked);
    free_list(&outbox->open);
}

/* Even in the middle of an append a list is whole when it is read from its first request. */
void irx__outbox_begin_anew(irx__outbox *outbox)
{
    irx__request *request = outbox->asked.first;
    outbox->asked = (irx__requests){0};
    outbox->under_way = 0;
    for (irx__request *next; request; request = next) {
        next = request->next;
        IRX__QUEUE_APPEND(&outbox->asked, request);
        outbox->under_way++;
    }
}

/* ---- settling -------------------------------------------------------------------------------- */

/* Once per request; `text` null: the usual one. */
static void settle(irx_election *e, irx__request *request, int code, const char *text)
{
    irx__event_slot *told = request->told;
    request->told = NULL;
    request->settled = true;
    if (request->parts.first) {
        for (const irx__request *part = request->parts.first; part; part = part->next) {
            part->hooks->settle(e, part, code);
        }
        return;
    }
    if (request->is_frame) {
        request->hooks->settle(e, request, code);
        return;
    }
    /* The limit counts requests and their unread events, so one must become the other atomically. */
    pthread_mutex_lock(&e->lock);
    if (told) {
        told->event.ticket = request->number;
        if (code) {
            irx__error_set(&told->event.error, code, "%s",
                           text ? text : irx__request_failure(request, code));
        }
        irx__drive_hand(e, told);
    }
    e->outbox.under_way--;
    pthread_mutex_unlock(&e->lock);
}

/* Frees the request, which is in no list any more. */
static void finish(irx_election *e, irx__request *request, int code, const char *text)
{
    if (!request->settled) {
        settle(e, request, code, text);
    }
    irx__request_free(request);
    if (e->outbox.is_blocked || e->flow.op_id != 0) {
        irx__loop_poke(e->loop, e);
    }
}

void irx__outbox_finish(irx_election *e, irx__request *request, int code, const char *text)
{
    IRX__QUEUE_REMOVE(&e->outbox.open, request);
    finish(e, request, code, text);
}

/* ---- meta ------------------------------------------------------------------------------------ */

/* From here on this is the member's standing, and with data its meta, whatever becomes of its row. */
static void take_meta(irx_election *e, irx__request *request)
{
    const bool has_meta = request->changes == IRX__CHANGES_META;
    memcpy(e->meta, request->data, request->length);
    request->standing.meta_length = has_meta ? request->length : e->standing.meta_length;
    e->standing = request->standing;
    e->outbox.meta_number = request->number;
    bool over = request->life > 0 && (!e->active || request->life != e->outbox.life);
    if (over || request->life == 0) {
        finish(e, request, over ? IRX_ESTOPPED : 0, NULL);
    } else {
        IRX__QUEUE_APPEND(&e->outbox.open, request);
    }
    irx__standing_apply(e);
}

void irx__outbox_joining(irx_election *e, const irx_op *op)
{
    e->outbox.join_id = op->id;
    e->outbox.join_meta = e->outbox.meta_number;
}

/* The row has the newest meta that was asked for before the JOIN was sent. */
static void joined(irx_election *e)
{
    for (irx__request *at = e->outbox.open.first, *next; at; at = next) {
        next = at->next;
        if (at->kind == IRX__REQUEST_META && at->number <= e->outbox.join_meta) {
            irx__outbox_finish(e, at, 0, NULL);
        }
    }
}

/* ---- a fresh member table -------------------------------------------------------------------- */

static void take_refresh(irx_election *e, irx__request *request)
{
    if (e->hub->channels[IRX_CHANNEL_COMMAND].state != IRX__HUB_UP) {
        finish(e, request, IRX_EUNREACHABLE, NULL);
        return;
    }
    request->after_op = e->last_op.id;
    IRX__QUEUE_APPEND(&e->outbox.open, request);
    irx__drive_feed(e, &(irx_input){.kind = IRX_IN_HINT});
}

/* ---- messages -------------------------------------------------------------------------------- */

static void take_send(irx_election *e, irx__request *request)
{
    irx_message message = {
        .kind = IRX_MESSAGE_DATA,
        .from = e->session,
        .presence = irx_presence_digest(irx__own_presence(e)),
        .to = request->to,
        .audience = request->audience,
        .from_leader = irx__holds(e, NULL),
        .data = request->data,
        .length = request->length,
    };
    if (request->yield) {
        message.kind = IRX_MESSAGE_YIELD;
        message.token = (irx_token){request->token.term, e->held};
        message.successor = request->successor;
    }
    if (request->is_frame) {
        message.kind = IRX_MESSAGE_FRAME;
    }
    /* A broadcast gets no reply, and on PostgreSQL any role can read it. The address is the key to all calls. */
    if (request->is_frame && !irx_id_none(message.to)) {
        message.holder =
            e->class->reply_address ? e->class->reply_address(e->hub->medium) : irx__own_process(e);
    }
    const bool is_awaited = request->told || request->is_awaited || irx__flow_tracks(e, request);
    const uint64_t ticket = is_awaited ? request->number : 0;
    int failed = request->is_frame ? irx__send_message_to(e, &message, request->process, ticket)
                                   : irx__send_message(e, &message, ticket);
    if (failed || !is_awaited) {
        finish(e, request, failed, NULL);
    } else {
        IRX__QUEUE_APPEND(&e->outbox.open, request);
    }
}

void irx__outbox_add_frame(irx_election *e, irx__request *frame, bool overtakes)
{
    pthread_mutex_lock(&e->lock);
    frame->number = ++e->outbox.last_number;
    if (!overtakes) {
        IRX__QUEUE_APPEND(&e->outbox.asked, frame);
    }
    pthread_mutex_unlock(&e->lock);
    if (overtakes) {
        take_send(e, frame);
    }
}

void irx__outbox_sent(irx_election *e, uint64_t ticket, int code)
{
    irx__request *request = irx__outbox_find(e, IRX__REQUEST_SEND, ticket);
    if (request) {
        irx__outbox_finish(e, request, code, NULL);
    }
}

/* ---- what happens ---------------------------------------------------------------------------- */

void irx__outbox_result(irx_election *e, const irx_result *result)
{
    bool done = result->status == IRX_RESULT_OK || result->status == IRX_RESULT_ABSENT;
    if (result->id & IRX__REQUESTED) {
        irx__publishes_result(e, result);
    } else if (done && result->id == e->outbox.join_id) {
        joined(e);
    }
}

bool irx__outbox_refreshed(irx_election *e, const irx_result *result, bool has_rows)
{
    const bool failed = result->status == IRX_RESULT_FAILED || result->status == IRX_RESULT_UNKNOWN;
    bool waits = false;
    for (irx__request *at = e->outbox.open.first, *next; at; at = next) {
        next = at->next;
        if (at->kind == IRX__REQUEST_REFRESH && result->id > at->after_op && (has_rows || failed)) {
            irx__outbox_finish(e, at, failed ? irx__request_code(result) : 0, NULL);
        } else if (at->kind == IRX__REQUEST_REFRESH) {
            waits = true;
        }
    }
    return waits;
}

/* The engine writes the row again over the next connection. Of the requests, only a steady publish is sent twice. */
void irx__outbox_cut(irx_election *e)
{
    for (irx__request *at = e->outbox.open.first, *next; at; at = next) {
        next = at->next;
        if (at->kind != IRX__REQUEST_META && !irx__publishes_defer(e, at, true)) {
            irx__outbox_finish(
                e, at, IRX_EUNREACHABLE,
                at->kind == IRX__REQUEST_SEND
                    ? "the connection to the backend was lost: the message may have been lost"
                    : NULL);
        }
    }
}

/* The medium may read a value that is being written until its result has come. */
void irx__outbox_stopped(irx_election *e)
{
    for (irx__request *at = e->outbox.open.first, *next; at; at = next) {
        next = at->next;
        if (at->kind != IRX__REQUEST_PUBLISH) {
            irx__outbox_finish(e, at, IRX_ESTOPPED, NULL);
        } else if (!at->settled) {
            settle(e, at, IRX_ESTOPPED, NULL);
        }
    }
    irx__outbox_take(e);
}

/* ---- taking turns ---------------------------------------------------------------------------- */

/* Under the election's lock. */
static irx__request *first_due(const irx_election *e)
{
    irx__request *first = e->outbox.asked.first;
    return first && first->life <= e->outbox.life ? first : NULL;
}

bool irx__outbox_has_asked(irx_election *e)
{
    pthread_mutex_lock(&e->lock);
    const bool has = first_due(e);
    pthread_mutex_unlock(&e->lock);
    return has;
}

static irx__request *next_asked(irx_election *e)
{
    pthread_mutex_lock(&e->lock);
    irx__request *first = first_due(e);
    e->outbox.is_blocked = first && irx__flow_blocks(e, first);
    if (e->outbox.is_blocked) {
        first = NULL;
    }
    if (first) {
        IRX__QUEUE_REMOVE(&e->outbox.asked, first);
    }
    if (first && irx__flow_batches(e, first)) {
        first = first->hooks->batch(&e->outbox.asked, first, irx_election_message_max(e));
    }
    pthread_mutex_unlock(&e->lock);
    return first;
}

void irx__outbox_take(irx_election *e)
{
    irx__request *request;
    while ((request = next_asked(e))) {
        bool over = !e->active || request->life != e->outbox.life;
        if (request->kind == IRX__REQUEST_META) {
            take_meta(e, request);
        } else if (over) {
            const bool publish = request->kind == IRX__REQUEST_PUBLISH;
            finish(e, request, publish ? IRX_ENOTLEADER : IRX_ESTOPPED, NULL);
        } else if (request->kind == IRX__REQUEST_REFRESH) {
            take_refresh(e, request);
        } else if (request->kind == IRX__REQUEST_SEND) {
            take_send(e, request);
        } else {
            irx__publishes_take(e, request);
        }
    }
}
