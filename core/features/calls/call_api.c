/* The application's side of calls, in its own threads: checks arguments, notes what is asked, and wakes the
 * loop thread. It must never step a state machine. */
#include "base/error.h"
#include "base/utf8.h"
#include "features/calls/calls.h"
#include "features/calls/run_now.h"
#include "features/features.h"
#include "features/groups/grouping.h"
#include "features/groups/owners.h"
#include "os/clock.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static int refuse(irx_error *error, int code)
{
    return irx__error_set(error, code, "%s", irx_error_text(code));
}

static int enter(irx_election *e, const char *name, irx__calls **calls, irx_error *error)
{
    const int failed = irx__enter(e);
    if (failed) {
        refuse(error, failed);
        return failed;
    }
    const size_t length = name ? strlen(name) : 0;
    if (length == 0 || length > IRX_CALL_NAME_MAX || !irx__is_printable(name, length)) {
        irx__error_set(error, IRX_ECONFIG,
                       "the name of a call must be 1 to %d bytes of printable UTF-8",
                       IRX_CALL_NAME_MAX);
        return IRX_ECONFIG;
    }
    *calls = irx__feature_open(e, IRX__FEATURE_CALLS);
    if (!*calls) {
        refuse(error, IRX_ENOMEM);
        return IRX_ENOMEM;
    }
    return 0;
}

/* Returns with the mutex held, unless it returns null. */
static irx__calls *lock(irx_election *e)
{
    irx__calls *calls = irx__enter(e) ? NULL : irx__feature_state(e, IRX__FEATURE_CALLS);
    if (calls) {
        pthread_mutex_lock(&calls->mutex);
    }
    return calls;
}

size_t irx_election_call_max(const irx_election *e)
{
    return irx_election_message_max(e) - IRX__FRAME_HEADER_MAX;
}

/* ---- handlers -------------------------------------------------------------------------------- */

/* *index is where the name is, or belongs. */
static bool find_name(const irx__calls *calls, const char *name, size_t length, size_t *index)
{
    size_t low = 0, high = calls->name_count;
    while (low < high) {
        *index = low + (high - low) / 2;
        const char *other = calls->names[*index];
        const int order = strncmp(other, name, length);
        if (order == 0 && other[length] == '\0') {
            return true;
        }
        low = order < 0 ? *index + 1 : low;
        high = order < 0 ? high : *index;
    }
    *index = low;
    return false;
}

bool irx__calls_has_handler(const irx__calls *calls, const char *name, size_t length)
{
    size_t index;
    return find_name(calls, name, length, &index);
}

static int add_name(irx__calls *calls, const char *name)
{
    size_t index;
    const size_t length = strlen(name);
    if (find_name(calls, name, length, &index)) {
        return IRX_ESTATE;
    }
    if (calls->name_count == calls->name_room) {
        const size_t room = 2 * calls->name_room + 4;
        char **names = (char **)realloc((void *)calls->names, room * sizeof *names);
        if (!names) {
            return IRX_ENOMEM;
        }
        calls->names = names;
        calls->name_room = room;
    }
    char *copy = malloc(length + 1);
    if (!copy) {
        return IRX_ENOMEM;
    }
    char **at = calls->names + index;
    memmove((void *)(at + 1), (void *)at, (calls->name_count++ - index) * sizeof *at);
    *at = memcpy(copy, name, length + 1);
    return 0;
}

int irx_election_handle(irx_election *e, const char *name, irx_error *error)
{
    irx__calls *calls;
    int failed = enter(e, name, &calls, error);
    if (failed) {
        return failed;
    }
    pthread_mutex_lock(&calls->mutex);
    failed = add_name(calls, name);
    pthread_mutex_unlock(&calls->mutex);
    if (failed == IRX_ESTATE) {
        return irx__error_set(error, failed, "the call \"%.200s\" already has a handler", name);
    }
    return failed ? refuse(error, failed) : 0;
}

int irx_election_unhandle(irx_election *e, const char *name)
{
    irx__calls *calls = name ? lock(e) : NULL;
    if (!calls) {
        return IRX_ESTATE;
    }
    size_t index;
    const bool is_found = find_name(calls, name, strlen(name), &index);
    if (is_found) {
        char **at = calls->names + index;
        free(*at);
        memmove((void *)at, (void *)(at + 1), (--calls->name_count - index) * sizeof *at);
    }
    pthread_mutex_unlock(&calls->mutex);
    return is_found ? 0 : IRX_ESTATE;
}

bool irx__calls_claim(irx_election *e, uint64_t ticket)
{
    irx__calls *calls = irx__feature_state(e, IRX__FEATURE_CALLS);
    pthread_mutex_lock(&calls->mutex);
    irx__incoming *call = irx__callee_find(&calls->callee, ticket);
    const bool is_queued = call && call->state == IRX__QUEUED;
    irx_token token;
    const bool starts = is_queued && irx__clock_boot_ns() < call->deadline_ns &&
                        (call->term == 0 || (irx__holds(e, &token) && token.term == call->term));
    if (starts) {
        call->state = IRX__RUNNING;
    } else if (is_queued) {
        irx__callee_answer(call, IRX__REPLY_REFUSED, NULL, 0);
    }
    pthread_mutex_unlock(&calls->mutex);
    if (is_queued && !starts) {
        irx__election_wake(e);
    }
    return starts;
}

int irx_election_answer(irx_election *e, uint64_t ticket, irx_call_outcome outcome,
                        const void *data, size_t length)
{
    static const irx__reply REPLIES[] = {[IRX_CALL_DONE] = IRX__REPLY_DONE,
                                         [IRX_CALL_FAILED] = IRX__REPLY_FAILED,
                                         [IRX_CALL_DECLINED] = IRX__REPLY_REFUSED,
                                         [IRX_CALL_INTERRUPTED] = IRX__REPLY_INTERRUPTED,
                                         [IRX_CALL_UNAVAILABLE] = IRX__REPLY_UNAVAILABLE};
    if ((size_t)outcome >= sizeof REPLIES / sizeof *REPLIES || (!data && length > 0)) {
        return IRX_ECONFIG;
    }
    irx__calls *calls = lock(e);
    if (!calls) {
        return IRX_ESTATE;
    }
    irx__incoming *call = irx__callee_find(&calls->callee, ticket);
    const bool is_running = call && call->state == IRX__RUNNING;
    const bool fits = length <= irx_election_call_max(e);
    if (is_running) {
        irx__callee_answer(
            call, fits || outcome != IRX_CALL_DONE ? REPLIES[outcome] : IRX__REPLY_TOO_LARGE, data,
            fits ? length : 0);
    }
    pthread_mutex_unlock(&calls->mutex);
    irx__election_wake(e);
    return !is_running ? IRX_ESTATE : fits ? 0 : IRX_ETOOLARGE;
}

/* ---- asking ---------------------------------------------------------------------------------- */

static int check(const irx_election *e, const irx_call *call, const irx__call_frame *request,
                 irx_error *error)
{
    const irx__election_view *v = irx__view_of(e);
    if (!v->class->send) {
        return irx__error_set(error, IRX_EUNSUPPORTED,
                              "%s: does not support calls, because it carries no messages",
                              v->class->schemes[0]);
    }
    if (call->timeout_ms < 0 || call->timeout_ms > INT32_MAX || (!call->data && call->length > 0)) {
        return irx__error_set(error, IRX_ECONFIG,
                              "a call needs its data, and a timeout of up to %d ms", INT32_MAX);
    }
    if (call->key ? !irx__grouping_of(e) && !v->options.hidden : !!irx__grouping_of(e)) {
        return irx__error_set(error, IRX_ECONFIG,
                              "a call needs a key in a group, and has none elsewhere");
    }
    const size_t texts = request->name_length + request->key_length, max = irx_election_call_max(e);
    if (texts > max || call->length > max - texts) {
        return irx__error_set(
            error, IRX_ETOOLARGE,
            "the payload is too large: %zu bytes, and the limit for this call is %zu", call->length,
            texts > max ? 0 : max - texts);
    }
    return 0;
}

/* Under the mutex. An answer that was not read yet counts as open, since it waits in memory too. */
static int add(irx__calls *calls, const irx_call *asked, const irx__call_frame *request,
               uint64_t *ticket, irx_error *error)
{
    irx_election *e = calls->election;
    const irx__election_view *v = irx__view_of(e);
    const int64_t timeout_ms = asked->timeout_ms ? asked->timeout_ms : IRX_CALL_DEFAULT_MS;
    irx_token token;
    const bool is_nested = irx__holds(e, &token) && token.term == asked->within_term;
    irx__election_lock(e);
    const bool is_draining = is_nested || (!v->wanted && irx__owners_has_partition(e));
    const uint64_t life = is_draining ? v->outbox.life : v->wanted ? v->outbox.lives : 0;
    /* A group can have stopped before its binding reports the revocations. */
    const bool is_stopped = life <= v->outbox.ended_life;
    irx__election_unlock(e);
    if (is_stopped) {
        return irx__error_set(error, IRX_ESTOPPED,
                              "cannot make a call: this member is stopped, or not started yet");
    }
    if (calls->caller.count + irx__election_events_waiting(e, IRX_ANSWERED) >= IRX_CALLS_MAX) {
        return irx__error_set(error, IRX_EFULL,
                              "cannot make a call: this member is at its limit of %d open calls",
                              IRX_CALLS_MAX);
    }
    irx__event_slot *slot = irx__event_new(IRX_ANSWERED, NULL, 0);
    irx__outgoing *call =
        slot ? irx__caller_add(&calls->caller, request, timeout_ms, irx__clock_boot_ns()) : NULL;
    if (!call) {
        free(slot);
        return refuse(error, IRX_ENOMEM);
    }
    call->life = life;
    call->within_term = asked->within_term;
    call->starts_work = irx__is_run_now(request);
    call->cookie = slot;
    if (ticket) {
        *ticket = call->ticket;
    }
    return 0;
}

int irx_election_ask(irx_election *e, const irx_call *call, uint64_t *ticket, irx_error *error)
{
    irx__calls *calls;
    int failed = enter(e, call ? call->name : NULL, &calls, error);
    if (failed) {
        return failed;
    }
    assert(call);
    const irx__call_frame request = {.kind = IRX__FRAME_REQUEST,
                                     .name = call->name,
                                     .name_length = strlen(call->name),
                                     .within_partition = call->within_partition,
                                     .has_key = call->key,
                                     .key = call->key,
                                     .key_length = call->key ? strlen(call->key) : 0,
                                     .data = call->data,
                                     .length = call->length};
    failed = check(e, call, &request, error);
    if (failed) {
        return failed;
    }
    pthread_mutex_lock(&calls->mutex);
    failed = add(calls, call, &request, ticket, error);
    pthread_mutex_unlock(&calls->mutex);
    if (!failed) {
        irx__election_wake(e);
    }
    return failed;
}

int irx_election_cancel(irx_election *e, uint64_t ticket)
{
    irx__calls *calls = lock(e);
    if (!calls) {
        return IRX_ESTATE;
    }
    const bool is_open = irx__caller_cancel(&calls->caller, ticket);
    pthread_mutex_unlock(&calls->mutex);
    irx__election_wake(e);
    return is_open ? 0 : IRX_ESTATE;
}

const char *irx_event_key(const irx_event *event)
{
    return event->kind == IRX_CALL ? event->to + strlen(event->to) + 1 : "";
}
