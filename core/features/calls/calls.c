/* Steps an election's caller and callee on the loop thread, and decides how long a stop waits for them. */
#include "features/calls/calls.h"

#include "engine/session.h"
#include "features/features.h"
#include "features/groups/grouping.h"
#include "features/groups/owners.h"
#include "os/clock.h"

#include <stdlib.h>

/* A steady caller needs up to one heartbeat to reconnect, and then probes for what it has missed. */
enum { PROBED_WITHIN_HEARTBEATS = 2 };

static bool init(void *state, irx_election *e)
{
    irx__calls *calls = state;
    calls->election = e;
    calls->port = irx__calls_port(calls);
    calls->caller.port = calls->callee.port = &calls->port;
    calls->callee.own_caller = &calls->caller;
    return pthread_mutex_init(&calls->mutex, NULL) == 0;
}

/* ---- a step ---------------------------------------------------------------------------------- */

/* A leader reads the member table rarely, so only a reading from after the stop counts. */
static bool may_have_successor(const irx_election *e, int64_t stopped_ns)
{
    const irx__election_view *v = irx__view_of(e);
    const irx__rows rows = irx__election_rows(e);
    for (size_t i = 0; i < rows.member_count; i++) {
        const irx_member *row = &rows.members[i];
        if (row->candidate && !irx_id_equal(row->session, v->session)) {
            return true;
        }
    }
    return v->roster.omitted > 0 || v->roster.read_ns < stopped_ns;
}

static irx__call_facts facts_of(const irx__calls *calls)
{
    const irx_election *e = calls->election;
    const irx__election_view *v = irx__view_of(e);
    const irx__hub_channel *command = &v->hub->channels[IRX_CHANNEL_COMMAND];
    const irx__hub_channel *presence = &v->hub->channels[IRX_CHANNEL_PRESENCE];
    const bool is_up = command->state == IRX__HUB_UP &&
                       (presence->state == IRX__HUB_UP || !v->class->has_presence);
    irx_token token;
    return (irx__call_facts){
        .now_ns = irx__clock_boot_ns(),
        .heartbeat_ns = v->options.heartbeat_ns,
        .timeout_ns = v->options.timeout_ns,
        .session = v->session,
        .epoch = irx_presence_digest(v->epoch),
        .connection = is_up && v->started ? command->generation + presence->generation : 0,
        .life = v->outbox.life,
        .renewed_ns = v->roster.holder_news_ns,
        .term = irx__holds(e, &token) ? token.term : 0,
        .frame_max = irx_election_message_max(e),
        /* A store that writes messages keeps them for a slow receiver. */
        .window = v->class->writes_messages
                      ? 0
                      : irx__window_size(irx__election_rows(e).member_count + v->roster.omitted),
        .is_steady = irx__session_is_steady(v->session),
        .is_active = v->active,
        .is_draining = irx__snapshot_read(&v->snapshot).role == IRX_ROLE_DRAINING,
        .is_last = calls->stop_until_ns != 0 &&
                   !may_have_successor(e, calls->stop_until_ns - v->options.drain_limit_ns),
        .is_pooled = irx__hub_is_pooled(v->hub),
    };
}

static bool deliver(irx__calls *calls, const irx__call_facts *facts, irx__call_address from,
                    const void *bytes, size_t length)
{
    irx__call_frame frame;
    bool has_frame = false;
    for (size_t offset = 0; irx__frame_next(bytes, length, &offset, &frame); has_frame = true) {
        if (frame.kind == IRX__FRAME_REPLY || frame.kind == IRX__FRAME_CLOSE) {
            irx__caller_receive(&calls->caller, facts, from.session, &frame);
        } else {
            irx__callee_receive(&calls->callee, facts, from, &frame);
        }
    }
    return has_frame;
}

static void deliver_local(irx__calls *calls, const irx__call_facts *facts)
{
    for (irx__local_frame *frame = calls->local.first, *next; frame; frame = next) {
        deliver(calls, facts, (irx__call_address){.session = facts->session}, frame->bytes,
                frame->length);
        next = frame->next;
        free(frame);
    }
    calls->local.first = calls->local.last = NULL;
}

static void note_connection(irx__calls *calls, const irx__call_facts *facts)
{
    if (!facts->is_active) {
        calls->last_connection = 0;
    } else if (facts->connection != 0 && facts->connection != calls->last_connection) {
        calls->probed_by_ns = calls->last_connection == 0
                                  ? 0
                                  : facts->now_ns + PROBED_WITHIN_HEARTBEATS * facts->heartbeat_ns;
        calls->last_connection = facts->connection;
    }
}

/* Under the mutex. The callee comes first, so that an answer that is ready beats a stop or a timeout. */
static void step(irx__calls *calls, const irx__call_facts *facts)
{
    note_connection(calls, facts);
    do {
        deliver_local(calls, facts);
        irx__feature_wake_by(calls->election, irx__callee_advance(&calls->callee, facts));
        deliver_local(calls, facts);
        irx__feature_wake_by(calls->election, irx__caller_advance(&calls->caller, facts));
    } while (calls->local.first);
    if (calls->stop_until_ns > facts->now_ns) {
        irx__feature_wake_by(calls->election, calls->stop_until_ns);
    }
}

static irx__call_facts lock(irx__calls *calls)
{
    pthread_mutex_lock(&calls->mutex);
    return facts_of(calls);
}

static void prepare(void *state)
{
    irx__calls *calls = state;
    const irx__call_facts facts = lock(calls);
    step(calls, &facts);
    pthread_mutex_unlock(&calls->mutex);
}

static void receive(irx__calls *calls, const irx_message *message)
{
    irx_election *e = calls->election;
    const irx__call_facts facts = lock(calls);
    const irx__call_address from = {message->from, message->holder};
    const bool is_frame = deliver(calls, &facts, from, message->data, message->length);
    irx__election_count_message(e, !is_frame);
    step(calls, &facts);
    pthread_mutex_unlock(&calls->mutex);
    if (calls->stop_until_ns != 0 || irx__outbox_has_asked(e)) {
        irx__election_wake(e);
    }
}

void irx__calls_sent(irx_election *e, const irx__request *frame, int code)
{
    irx__calls *calls = irx__feature_state(e, IRX__FEATURE_CALLS);
    calls->unsent_bytes -= frame->length;
    if (frame->cookie != 0 && code != 0 && !irx__view_of(e)->features.is_closed) {
        const irx__call_facts facts = lock(calls);
        irx__caller_unsent(&calls->caller, &facts, frame->cookie, code);
        pthread_mutex_unlock(&calls->mutex);
        irx__election_wake(e);
    }
}

static void close_term(irx__calls *calls, const irx__call_facts *facts, uint64_t term)
{
    if (calls->name_count > 0 || calls->callee.last_ticket > 0) {
        irx__callee_close(&calls->callee, facts, term);
    }
}

/* Before the release of this term. */
static void end_term(irx__calls *calls, uint64_t term)
{
    const irx_election *e = calls->election;
    const irx__call_facts facts = lock(calls);
    step(calls, &facts);
    if (!irx__grouping_of(e)) {
        close_term(calls, &facts, term);
    }
    pthread_mutex_unlock(&calls->mutex);
}

static void notice(void *state, irx__notice what, const void *data)
{
    irx__calls *calls = state;
    const irx_event *event = what == IRX__ON_EVENT ? data : NULL;
    if (what == IRX__ON_FRAME) {
        receive(calls, data);
    } else if (what == IRX__ON_FORK) {
        pthread_mutex_init(&calls->mutex, NULL);
    } else if (event && event->kind == IRX_DEFEATED) {
        end_term(calls, event->token.term);
    } else if (event && event->kind == IRX_STOPPED) {
        prepare(calls); /* the application reads no answer after this event */
    }
}

/* ---- the end --------------------------------------------------------------------------------- */

/* A group's election carries the calls from and to the work of its partitions, so it outlasts their drain. */
static bool is_draining_group(const irx__calls *calls)
{
    irx_election *e = calls->election;
    irx__election_lock(e);
    const bool has_partition = irx__owners_has_partition(e);
    irx__election_unlock(e);
    return has_partition || (irx__grouping_of(e) && calls->callee.open_count > 0);
}

/* Only this member can tell its callers what became of the frames that an outage has lost. */
static bool awaits_probes(irx__calls *calls, const irx__call_facts *facts)
{
    if (!facts->is_steady || !calls->stops_as_callee || facts->is_last) {
        return false;
    }
    if (facts->now_ns < calls->probed_by_ns) {
        irx__feature_wake_by(calls->election, calls->probed_by_ns);
        return true;
    }
    /* A connection can also break during the drain or the release. */
    return facts->connection == 0 ||
           irx_id_equal(irx__view_of(calls->election)->holder, facts->session);
}

/* The member stands down meanwhile, since its calls may be waiting for a successor. */
static bool delays_stop(irx__calls *calls)
{
    irx_election *e = calls->election;
    irx__call_facts facts = lock(calls);
    if (calls->stop_until_ns == 0) {
        calls->stop_until_ns = facts.now_ns + irx__view_of(e)->options.drain_limit_ns;
        calls->stops_as_callee =
            calls->callee.caller_count > 0 && (facts.term != 0 || irx__grouping_of(e));
        facts = facts_of(calls);
    }
    step(calls, &facts);
    const bool awaits_store =
        facts.connection == 0 && facts.is_steady && irx__view_of(e)->started && !facts.is_pooled;
    const bool waits = (facts.connection != 0 || awaits_store) &&
                       facts.now_ns < calls->stop_until_ns &&
                       (irx__caller_is_waiting(&calls->caller, &facts) ||
                        is_draining_group(calls) || awaits_probes(calls, &facts));
    if (awaits_store && facts.now_ns >= calls->stop_until_ns) {
        irx__election_end_patience(e);
    }
    if (!waits && irx__grouping_of(e)) {
        close_term(calls, &facts, 0);
    }
    calls->stop_until_ns = waits ? calls->stop_until_ns : 0;
    pthread_mutex_unlock(&calls->mutex);
    if (waits) {
        irx__election_stand_down(e);
    }
    return waits;
}

static bool is_busy(void *state, irx__wait wait)
{
    return wait == IRX__WAIT_STOP && delays_stop(state);
}

static void destroy(void *state)
{
    irx__calls *calls = state;
    if (pthread_mutex_trylock(&calls->mutex) != 0) {
        return; /* a thread that a fork left behind was in the middle of a change */
    }
    pthread_mutex_unlock(&calls->mutex);
    for (irx__outgoing *call = calls->caller.first; call; call = call->next) {
        free(call->cookie);
    }
    irx__caller_free(&calls->caller);
    irx__callee_free(&calls->callee);
    for (size_t i = 0; i < calls->name_count; i++) {
        free(calls->names[i]);
    }
    free((void *)calls->names);
    pthread_mutex_destroy(&calls->mutex);
}

const irx__feature irx__calls_feature = {
    .size = sizeof(irx__calls),
    .opens_on = IRX__ON_FRAME,
    .wakes_on = IRX__ON_EVENT | IRX__ON_CONNECTION | IRX__ON_ROWS_READ,
    .init = init,
    .prepare = prepare,
    .notice = notice,
    .is_busy = is_busy,
    .destroy = destroy,
};
