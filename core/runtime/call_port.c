/* What the caller and the callee need of their election: its leader, its outbox, its events and its count of
 * leader work. On the loop thread, under the calls' mutex. */
#include "base/error.h"
#include "os/clock.h"
#include "runtime/calls.h"
#include "runtime/drive.h"
#include "runtime/election.h"
#include "runtime/run_now.h"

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

static void send_frame(void *owner, irx__call_address to, const irx__call_frame *frame)
{
    irx__calls *calls = owner;
    irx_election *e = calls->election;
    const size_t length = irx__frame_size(frame);
    if (irx_id_equal(to.session, e->session)) {
        send_local(calls, frame, length);
        return;
    }
    const bool has_room = e->active && calls->unsent_bytes + length <= UNSENT_BYTES_MAX;
    irx__request *request = has_room ? malloc(sizeof *request + length) : NULL;
    if (!request) {
        return;
    }
    *request = (irx__request){.kind = IRX__REQUEST_SEND,
                              .is_frame = true,
                              .call_id = frame->kind == IRX__FRAME_REQUEST ? frame->id : 0,
                              .to = to.session,
                              .process = to.process,
                              .length = length};
    irx__frame_encode(frame, request->data);
    calls->unsent_bytes += length;
    irx__outbox_add_frame(e, request, frame->kind == IRX__FRAME_CLOSE);
}

/* ---- the caller ------------------------------------------------------------------------------ */

static irx__call_target locate(void *owner, const irx__call_frame *request)
{
    const irx_election *e = ((irx__calls *)owner)->election;
    (void)request;
    irx__call_target target = {.address.session = e->leader.session, .term = e->leader.term};
    target.address.process = irx__process_of(e, e->leader.session);
    return target;
}

static bool is_current(void *owner, irx__call_target *target)
{
    const irx__call_target now = locate(owner, NULL);
    const bool is_same = irx_id_equal(now.address.session, target->address.session);
    if (is_same && !irx_id_none(now.address.process)) {
        target->address.process = now.address.process;
    }
    return is_same && now.term == target->term;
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
    slot->event.to = name;
    slot->event.length = request->length;
    return slot;
}

static irx__reply start(void *owner, const irx__incoming *call, const irx__call_frame *request)
{
    const irx__calls *calls = owner;
    irx_election *e = calls->election;
    const irx__view view = irx__snapshot_read(&e->snapshot);
    irx_token token;
    if (!irx__holds(e, &token) || token.term != request->term) {
        return IRX__REPLY_REFUSED;
    }
    const bool is_nested = request->is_nested && irx_id_equal(call->from.session, e->session);
    if (irx__clock_boot_ns() >= view.leader_until_ns && !is_nested) {
        return view.role == IRX_ROLE_DRAINING ? IRX__REPLY_CLOSED : IRX__REPLY_REFUSED;
    }
    if (!irx__calls_has_handler(calls, request->name, request->name_length)) {
        return IRX__REPLY_NO_HANDLER;
    }
    /* The events of calls that were withdrawn stay queued until the application reads them. */
    const bool has_room = irx__events_count(&e->events, IRX_CALL) < IRX_CALLS_MAX;
    irx__event_slot *slot = has_room ? event_of(request) : NULL;
    if (!slot) {
        return IRX__REPLY_BUSY;
    }
    slot->event.ticket = call->ticket;
    slot->event.from = call->from.session;
    slot->event.token = token;
    atomic_fetch_add(&e->work, 1);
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
    irx__work_end(((irx__calls *)owner)->election);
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
