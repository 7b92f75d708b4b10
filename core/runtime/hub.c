/* Shares a medium among the elections of a process: makes connect requests idempotent, numbers
 * connections, tells every election when one comes up or goes down, and brings results to the
 * engine that asked. It decides nothing about an election, and must never step an engine from
 * within another one's step. */
#include "runtime/hub.h"

#include "base/error.h"
#include "medium/seat.h"
#include "os/clock.h"
#include "runtime/deaths.h"
#include "runtime/drive.h"
#include "runtime/election.h"
#include "runtime/inbox.h"
#include "runtime/login.h"
#include "runtime/signs.h"

/* ---- fanning out ----------------------------------------------------------------------------- */

/* Tells every election that takes part. */
static void tell_down(irx__hub *hub, irx_channel channel, uint64_t generation, const irx_error *why)
{
    irx_input input = {.kind = IRX_IN_MEDIUM_DOWN};
    input.down.channel = channel;
    input.down.generation = generation;
    input.down.attempt = hub->channels[channel].attempts;
    input.down.error_code = why->code;
    irx__random(&input.down.draw, sizeof input.down.draw);
    for (irx_election *e = hub->elections; e; e = e->next_in_hub) {
        if (!e->active) { /* a feature may use the connection through its seat */
            irx__features_notify(e->owner ? e->owner : e, IRX__ON_CONNECTION, NULL);
            continue;
        }
        atomic_fetch_add_explicit(&e->counters.reconnects, 1, memory_order_relaxed);
        irx__drive_trouble(e, why);
        irx__drive_feed(e, &input);
        irx__features_notify(e, IRX__ON_CONNECTION, NULL);
    }
}

/* Operations in flight on a lost command channel get no results. */
static void forget_operations(irx__hub *hub)
{
    for (irx_election *e = hub->elections; e && hub->in_flight > 0; e = e->next_in_hub) {
        hub->in_flight -= e->in_flight;
        e->in_flight = 0;
        irx__hub_touch(e);
    }
}

static void set_closed(irx__hub *hub, irx_channel channel)
{
    hub->channels[channel].state = IRX__HUB_CLOSED;
    if (channel != IRX_CHANNEL_COMMAND) {
        return;
    }
    forget_operations(hub);
    for (irx_election *e = hub->elections; e; e = e->next_in_hub) {
        irx__drive_connected(e, false);
        irx__outbox_cut(e);
    }
}

/* ---- what the medium tells ------------------------------------------------------------------- */

static void end_silence(irx__hub *hub)
{
    irx__deafness_clear(&hub->deafness, irx__clock_boot_ns());
}

static void on_up(void *owner, irx_channel channel, uint64_t generation, irx_id id)
{
    irx__hub *hub = owner;
    irx__hub_channel *at = &hub->channels[channel];
    if (at->state != IRX__HUB_OPENING || at->generation != generation) {
        return;
    }
    irx__hub_begin(hub);
    at->state = IRX__HUB_UP;
    if (at->attempts > 0) {
        irx__liveness_disturb(&hub->liveness, irx__clock_boot_ns());
    }
    if (channel != IRX_CHANNEL_COMMAND) { /* which has to answer an operation first */
        at->attempts = 0;
        hub->deafness = (irx__deafness){0};
    }
    end_silence(hub);
    at->id = id;
    if (channel == IRX_CHANNEL_PRESENCE) {
        irx__deaths_note_presence(hub, id);
    }
    for (irx_election *e = hub->elections; e; e = e->next_in_hub) {
        if (at->state != IRX__HUB_UP || at->generation != generation) {
            break;
        }
        if (e->active) {
            irx__drive_up(e, channel);
        }
    }
    irx__hub_end(hub);
}

static void on_down(void *owner, irx_channel channel, uint64_t generation, const irx_error *why)
{
    irx__hub *hub = owner;
    irx__hub_channel *at = &hub->channels[channel];
    if (at->state == IRX__HUB_CLOSED || at->generation != generation) {
        return;
    }
    irx__hub_begin(hub);
    at->attempts++;
    at->down_code = why->code;
    irx__login_judge(hub, channel, why);
    set_closed(hub, channel);
    irx_error explained;
    tell_down(hub, channel, generation, irx__login_explain(hub, why, &explained));
    irx__hub_end(hub);
}

static void count_answer(irx__hub *hub, irx_election *e)
{
    if (e->in_flight > 0) {
        e->in_flight--;
        hub->in_flight--;
        irx__hub_touch(e);
    }
}

static void on_result(void *owner, irx_seat *seat, const irx_result *result, const irx_error *why)
{
    irx__hub *hub = owner;
    irx_election *e = seat->owner;
    irx__hub_begin(hub);
    hub->channels[IRX_CHANNEL_COMMAND].attempts = 0;
    count_answer(hub, e);
    if (result->status != IRX_RESULT_FAILED && result->status != IRX_RESULT_UNKNOWN) {
        hub->answered_ns = irx__clock_boot_ns(); /* a medium may make up the others */
    }
    if (why) {
        irx__drive_trouble(e, why);
    }
    if (irx__op_changes_rows(e->last_op.kind)) {
        irx__flow_joined(e);
    }
    irx__drive_result(e, result);
    irx__hub_end(hub);
}

static void on_hint(void *owner, irx_seat *seat)
{
    irx_election *e = seat->owner;
    irx_input input = {.kind = IRX_IN_HINT};
    end_silence(owner);
    irx__hub_begin(owner);
    if (e->active) {
        irx__drive_feed(e, &input);
    }
    irx__hub_end(owner);
}

static void on_departed(void *owner, irx_seat *seat)
{
    irx_election *e = seat->owner;
    end_silence(owner);
    e->departures++;
    if (irx__roster_is_urgent(e)) {
        on_hint(owner, seat);
    }
}

static void on_progress(void *owner, irx_seat *seat)
{
    irx__hub_begin(owner);
    irx__hub_touch(seat->owner);
    irx__hub_end(owner);
}

static void on_gone(void *owner, irx_seat *seat, irx_id process)
{
    irx_election *e = seat->owner;
    irx_input input = {.kind = IRX_IN_GONE};
    input.gone.process = process;
    irx__hub_begin(owner);
    if (e->active) {
        irx__drive_feed(e, &input);
    }
    irx__hub_end(owner);
}

static void on_message(void *owner, irx_seat *seat, const void *bytes, size_t length)
{
    end_silence(owner);
    ((irx__hub *)owner)->deafness.has_delivered = true;
    irx__hub_begin(owner);
    if (!irx__signs_take(owner, seat, bytes, length) && !irx__deaths_take(owner, bytes, length)) {
        irx__inbox_take(owner, seat, bytes, length);
    }
    irx__hub_end(owner);
}

static void on_sent(void *owner, irx_seat *seat, uint64_t ticket, int code)
{
    irx_election *e = seat->owner;
    irx__hub_begin(owner);
    e->hub->answered_ns = irx__clock_boot_ns();
    if (!irx__signs_sent(e, ticket, code)) {
        count_answer(owner, e);
        irx__outbox_sent(e, ticket, code);
    }
    irx__hub_end(owner);
}

/* Under takeover: safe the guarantee depends on the store, and the medium may tell another one.
 * Under fast it is fixed by the medium's class. */
void irx__hub_keep_promise(irx_election *e)
{
    if (e->options.takeover == IRX_TAKEOVER_SAFE) {
        atomic_store(&e->guarantee, e->hub->promised);
    }
}

static void on_promise(void *owner, irx_guarantee safe)
{
    irx__hub *hub = owner;
    hub->promised = safe;
    for (irx_election *e = hub->elections; e; e = e->next_in_hub) {
        irx__hub_keep_promise(e);
    }
}

static void on_may_roll_back(void *owner)
{
    ((irx__hub *)owner)->may_roll_back = true;
}

static void on_sighted(void *owner, const irx__sighting *sighting)
{
    ((irx__hub *)owner)->observations.sighting = *sighting;
}

/* Its election has this hub for itself. */
static void on_carry(void *owner, const char *to, const void *bytes, size_t length)
{
    irx__hub *hub = owner;
    irx__hub_begin(hub);
    if (hub->elections) {
        irx__packets_carry(hub->elections, to, bytes, length);
    }
    irx__hub_end(hub);
}

static bool on_persist(void *owner, const void *state, size_t length)
{
    irx__hub *hub = owner;
    irx_election *e = hub->elections;
    irx__event_slot *slot = e && e->owner ? irx__event_new(IRX_PERSIST, state, length) : NULL;
    irx__hub_begin(hub);
    if (slot) {
        irx__drive_hand(e, slot);
    }
    const bool is_taken = slot || (e && irx__saved_put(e, 0, state, length));
    irx__hub_end(hub);
    return is_taken;
}

static void on_warning(void *owner, const irx_error *what)
{
    irx__hub *hub = owner;
    irx__hub_begin(hub);
    for (irx_election *e = hub->elections; e; e = e->next_in_hub) {
        if (e->active) {
            irx__drive_tell(e, &(irx_event){.kind = IRX_WARNING, .error = *what});
        }
    }
    irx__hub_end(hub);
}

irx_sink irx__hub_sink(irx__hub *hub)
{
    return (irx_sink){
        .owner = hub,
        .up = on_up,
        .down = on_down,
        .result = on_result,
        .hint = on_hint,
        .departed = on_departed,
        .progress = on_progress,
        .gone = on_gone,
        .message = on_message,
        .sent = on_sent,
        .promise = on_promise,
        .may_roll_back = on_may_roll_back,
        .sighted = on_sighted,
        .carry = on_carry,
        .persist = on_persist,
        .warning = on_warning,
    };
}

/* ---- what engines ask ------------------------------------------------------------------------ */

void irx__hub_connect(irx__hub *hub, irx_channel channel)
{
    irx__hub_channel *at = &hub->channels[channel];
    if (at->state != IRX__HUB_CLOSED) {
        return;
    }
    at->state = IRX__HUB_OPENING;
    at->generation++;
    if (!irx__login_defers(hub)) {
        irx__login_connect(hub, channel);
    }
}

void irx__hub_disconnect(irx__hub *hub, irx_channel channel, uint64_t generation)
{
    irx__hub_channel *at = &hub->channels[channel];
    if (at->state == IRX__HUB_CLOSED || at->generation != generation) {
        return;
    }
    irx__error_set(&at->lost_why, IRX_EUNREACHABLE,
                   "the connection was closed: the backend did not answer in time");
    if (hub->class->explain_silence) {
        hub->class->explain_silence(hub->medium, &at->lost_why);
    }
    hub->class->disconnect(hub->medium, channel);
    at->attempts++;
    at->lost = true;
    at->lost_generation = generation;
    set_closed(hub, channel);
}

/* ---- batches --------------------------------------------------------------------------------- */

static void close_unneeded(irx__hub *hub)
{
    if (hub->active > 0 || hub->in_flight > 0) {
        return;
    }
    for (int channel = 0; channel < 2; channel++) {
        if (hub->channels[channel].state == IRX__HUB_CLOSED) {
            continue;
        }
        hub->class->disconnect(hub->medium, (irx_channel)channel);
        hub->channels[channel].attempts = 0;
        set_closed(hub, (irx_channel)channel);
    }
    irx__exit_watch_free(hub->exits);
    hub->exits = NULL;
    hub->asking.asked = hub->asking.awaited = false;
    if (hub->class->rest) {
        hub->class->rest(hub->medium);
    }
}

/* Tells the other elections of a connection that one of them gave up. */
static void settle(irx__hub *hub)
{
    for (;;) { /* an election that hears of one may give up the other */
        irx_channel channel =
            hub->channels[IRX_CHANNEL_COMMAND].lost ? IRX_CHANNEL_COMMAND : IRX_CHANNEL_PRESENCE;
        irx__hub_channel *at = &hub->channels[channel];
        if (!at->lost) {
            break;
        }
        at->lost = false;
        tell_down(hub, channel, at->lost_generation, &at->lost_why);
    }
}

void irx__hub_begin(irx__hub *hub)
{
    hub->batches++;
}

void irx__hub_end(irx__hub *hub)
{
    if (hub->batches == 1) {
        settle(hub);
        close_unneeded(hub);
        while (hub->touched) {
            irx_election *e = hub->touched;
            hub->touched = e->next_touched;
            e->touched = false;
            irx__drive_finish(e);
        }
    }
    hub->batches--;
}
