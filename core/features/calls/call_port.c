/* What the caller and the callee need of their election: its leader or owners, its outbox, its events and its
 * count of leader work. On the loop thread, under the calls' mutex. */
#include "base/error.h"
#include "engine/member.h"
#include "features/calls/calls.h"
#include "features/calls/frame_queue.h"
#include "features/calls/run_now.h"
#include "features/features.h"
#include "features/groups/grouping.h"
#include "features/groups/owners.h"
#include "os/clock.h"
#include "runtime/drive.h"

#include <stdlib.h>
#include <string.h>

/* A frame beyond this is dropped, which a probe makes up for. */
enum { UNSENT_BYTES_MAX = 128 << 20 };

/* ---- frames ---------------------------------------------------------------------------------- */

static void send_local(irx__calls *calls, const irx__call_frame *frame, size_t length)
{
    irx__local_frame *local = malloc(sizeof *local + length);
    if (local) {
        local->length = length;
        irx__frame_encode(frame, local->bytes);
        IRX__QUEUE_APPEND(&calls->local, local);
    }
}

static bool is_repeat(irx_election *e, const irx__request *frame)
{
    if (!irx__view_of(e)->outbox.is_blocked || frame->cookie != 0) {
        return false;
    }
    irx__election_lock(e);
    const bool is_queued = irx__frame_queue_has(&irx__view_of(e)->outbox.asked, frame);
    irx__election_unlock(e);
    return is_queued;
}

static void send_frame(void *owner, irx__call_address to, const irx__call_frame *frame)
{
    static const irx__frame_hooks hooks = {irx__calls_sent, irx__frame_queue_batch};
    irx__calls *calls = owner;
    irx_election *e = calls->election;
    const irx__election_view *v = irx__view_of(e);
    const size_t length = irx__frame_size(frame);
    if (irx_id_equal(to.session, v->session)) {
        send_local(calls, frame, length);
        return;
    }
    const bool has_room = v->active && calls->unsent_bytes + length <= UNSENT_BYTES_MAX;
    irx__request *request = has_room ? malloc(sizeof *request + length) : NULL;
    if (!request) {
        return;
    }
    *request = (irx__request){.kind = IRX__REQUEST_SEND,
                              .is_frame = true,
                              .life = v->outbox.life,
                              .hooks = &hooks,
                              .cookie = frame->kind == IRX__FRAME_REQUEST ? frame->id : 0,
                              .to = to.session,
                              .process = to.process,
                              .length = length};
    irx__frame_encode(frame, request->data);
    if (frame->kind != IRX__FRAME_CLOSE && is_repeat(e, request)) {
        free(request);
        return;
    }
    /* A member may close right after it has broadcast a frame or cancelled a call. The close waits for
     * that frame, unless its store may be lost without an outcome. */
    const bool may_be_last = irx_id_none(to.session) || frame->kind == IRX__FRAME_CANCEL;
    request->is_awaited = request->cookie != 0 || (may_be_last && !v->class->catch_up);
    calls->unsent_bytes += length;
    irx__outbox_add_frame(e, request, frame->kind == IRX__FRAME_CLOSE);
}

/* ---- the caller ------------------------------------------------------------------------------ */

static irx__call_target target_of(const irx_election *e, irx_id session, uint64_t term)
{
    return (irx__call_target){{session, irx__process_of(e, session)}, term};
}

static irx__call_target locate(void *owner, irx__call_frame *request)
{
    irx_election *e = ((irx__calls *)owner)->election;
    return request->has_key
               ? target_of(e, irx__owners_locate(e, request), 0)
               : target_of(e, irx__view_of(e)->leader.session, irx__view_of(e)->leader.term);
}

/* A member of a group answers for as long as it is listed, whatever becomes of the partition. */
static bool is_current(void *owner, irx__call_target *target)
{
    const irx_election *e = ((irx__calls *)owner)->election;
    const irx_id session = target->address.session;
    const irx__rows rows = irx__election_rows(e);
    const bool is_same = target->term == 0
                             ? irx__member_find(rows.members, rows.member_count, session) != 0
                             : irx_id_equal(irx__view_of(e)->leader.session, session);
    const irx_id process = irx__process_of(e, session);
    if (!irx_id_none(process)) {
        target->address.process = process;
    }
    return is_same && (target->term == 0 || target->term == irx__view_of(e)->leader.term);
}

/* The call's cookie is an event without data, so that it can be settled without memory. */
static void settle(void *owner, const irx__outgoing *call, const irx_error *error,
                   const irx__call_frame *reply)
{
    const bool has_data = reply && reply->length > 0;
    irx__event_slot *slot =
        has_data ? irx__event_new(IRX_ANSWERED, reply->data, reply->length) : NULL;
    if (slot) {
        free(call->cookie);
    } else {
        slot = call->cookie;
    }
    slot->event.ticket = call->ticket;
    slot->event.error = *error;
    irx__run_now_explain(&call->request, reply, &slot->event.error);
    slot->event.from = reply ? call->target.address.session : (irx_id){0, 0};
    if (has_data && slot->event.length == 0) {
        irx__error_set(&slot->event.error, IRX_ENOMEM,
                       "out of memory for an answer; the call has run");
    }
    irx__drive_hand(((irx__calls *)owner)->election, slot);
}

/* ---- the callee ------------------------------------------------------------------------------ */

static irx__event_slot *event_of(const irx__call_frame *request)
{
    const size_t texts = request->name_length + request->key_length + 2;
    irx__event_slot *slot = irx__event_new(IRX_CALL, NULL, request->length + texts);
    if (!slot) {
        return NULL;
    }
    char *data = (char *)(slot + 1), *name = data + request->length;
    memset(name, 0, texts);
    memcpy(data, request->data, request->length);
    memcpy(name, request->name, request->name_length);
    memcpy(name + request->name_length + 1, request->key, request->key_length);
    slot->claim = irx__calls_claim;
    slot->event.to = name;
    slot->event.length = request->length;
    return slot;
}

static irx__reply admit_as_leader(irx_election *e, const irx__call_frame *request, bool is_nested,
                                  irx_token *token)
{
    const irx__view view = irx__snapshot_read(&irx__view_of(e)->snapshot);
    if (!irx__holds(e, token) || token->term != request->term) {
        return IRX__REPLY_REFUSED;
    }
    if (irx__clock_boot_ns() >= view.leader_until_ns && !is_nested) {
        return view.role == IRX_ROLE_DRAINING ? IRX__REPLY_CLOSED : IRX__REPLY_REFUSED;
    }
    return IRX__REPLY_DONE;
}

static irx__reply admit_as_owner(irx_election *e, const irx__call_frame *request, bool is_nested)
{
    if (request->term != 0) {
        return IRX__REPLY_NO_HANDLER; /* the group's own leader has none */
    }
    return irx__owners_is_here(e, request, is_nested) ? IRX__REPLY_DONE : IRX__REPLY_REFUSED;
}

/* In a group, the application counts the call as work of its partition's election. */
static irx__reply start(void *owner, const irx__incoming *call, const irx__call_frame *request)
{
    const irx__calls *calls = owner;
    irx_election *e = calls->election;
    const bool is_group = irx__grouping_of(e);
    const bool is_nested =
        request->is_nested && irx_id_equal(call->from.session, irx__view_of(e)->session);
    irx_token token = {0};
    const irx__reply reply = is_group ? admit_as_owner(e, request, is_nested)
                                      : admit_as_leader(e, request, is_nested, &token);
    if (reply != IRX__REPLY_DONE) {
        return reply;
    }
    if (!irx__calls_has_handler(calls, request->name, request->name_length)) {
        return IRX__REPLY_NO_HANDLER;
    }
    /* The events of calls that were withdrawn stay queued until the application reads them. */
    const bool has_room = irx__election_events_waiting(e, IRX_CALL) < IRX_CALLS_MAX;
    irx__event_slot *slot = has_room ? event_of(request) : NULL;
    if (!slot) {
        return IRX__REPLY_BUSY;
    }
    slot->event.ticket = call->ticket;
    slot->event.from = call->from.session;
    slot->event.token = token;
    slot->event.from_leader = is_nested;
    irx__election_add_work(e, !is_group);
    irx__drive_hand(e, slot);
    return IRX__REPLY_DONE;
}

static void abort_call(void *owner, const irx__incoming *call, int code)
{
    irx__event_slot *slot = irx__event_new(IRX_ABORTED, NULL, 0);
    if (slot) {
        slot->event.ticket = call->ticket;
        irx__error_set(&slot->event.error, code, "%s",
                       code == IRX_ETIMEOUT     ? "the caller's timeout has passed"
                       : code == IRX_ECANCELLED ? "the caller has stopped waiting"
                                                : "the leadership of this call is over");
        irx__drive_hand(((irx__calls *)owner)->election, slot);
    }
}

static void finish(void *owner)
{
    irx_election *e = ((irx__calls *)owner)->election;
    if (!irx__grouping_of(e)) {
        irx__work_end(e);
    }
}

irx__call_port irx__calls_port(irx__calls *calls)
{
    return (irx__call_port){.owner = calls,
                            .send = send_frame,
                            .locate = locate,
                            .is_current = is_current,
                            .settle = settle,
                            .start = start,
                            .abort = abort_call,
                            .finish = finish};
}
