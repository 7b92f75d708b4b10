/* One turn of the loop for an election: irx__drive_turn. It passes the application's commands on to the
 * engine, in the order of asking: a start waits until the stop before it has ended. The engine decides
 * what a stop or a resignation does. */
#include "os/clock.h"
#include "runtime/drive.h"
#include "runtime/election.h"

typedef enum command {
    NOTHING,
    CLOSE,
    RESIGN, /* or a transfer */
    START,
    STOP,
    STOP_ASKED /* but not taken, since it may have to wait for a feature */
} command;

/* Takes the next command. A leadership that was given up stays withheld from is_leader until the
 * engine has heard all commands. */
static command take(irx_election *e, irx__giving_up *how, bool may_stop)
{
    command next = NOTHING;
    pthread_mutex_lock(&e->lock);
    if (e->closing) {
        /* nothing else matters any more */
    } else if (e->close_asked) {
        next = CLOSE;
    } else if (e->give_up_asked) {
        e->give_up_asked = false;
        *how = e->give_up;
        bool same = e->snapshot.last.token.term == e->give_up_term; /* written by this thread */
        next = same && e->active ? RESIGN : NOTHING;
    }
    const bool has_change =
        next == NOTHING && !e->closing && e->pending > 0 && !(e->active && !e->wanted_told);
    if (has_change && e->wanted_told && !may_stop) {
        next = STOP_ASKED;
    } else if (has_change) {
        e->pending--;
        e->wanted_told = !e->wanted_told;
        next = e->wanted_told ? START : STOP;
        if (next == START) { /* the commands that still wait begin with the stop of this one */
            e->outbox.life = e->outbox.lives - e->pending / 2;
        }
    }
    pthread_mutex_unlock(&e->lock);
    return next;
}

static command next_command(irx_election *e, irx__giving_up *how)
{
    const command next = take(e, how, false);
    if (next != STOP_ASKED) {
        return next;
    }
    return irx__features_are_busy(e, IRX__WAIT_STOP) ? NOTHING : take(e, how, true);
}

static void settle(irx_election *e)
{
    pthread_mutex_lock(&e->lock);
    if (e->snapshot.withheld && e->pending == 0 && !e->give_up_asked) {
        irx__snapshot_settle(&e->snapshot);
    }
    pthread_mutex_unlock(&e->lock);
}

static void say(irx_election *e, irx_input_kind kind)
{
    irx_input input = {.kind = kind};
    irx__drive_feed(e, &input);
}

static void say_resign(irx_election *e, irx__giving_up how)
{
    irx_input input = {.kind = how.is_transfer ? IRX_IN_TRANSFER : IRX_IN_RESIGN};
    input.transfer.successor = how.successor;
    irx__drive_feed(e, &input);
}

/* The engine hears right after its start which connections the other elections have up already. */
static void say_start(irx_election *e)
{
    irx__hub *hub = e->hub;
    if (e->stands_down) {
        e->stands_down = false;
        irx__standing_apply(e);
    }
    irx__onsets_start(e);
    irx__features_notify(e, IRX__ON_START, NULL);
    e->active = true;
    hub->active++;
    irx__flow_start(e);
    e->op_before_start = e->last_op.id;
    e->value_confirmed = false;
    e->start_deadline_ns = IRX_NEVER;
    if (e->settings.start_timeout_ms > 0) {
        e->start_deadline_ns = irx__clock_boot_ns() + e->settings.start_timeout_ms * 1000000;
    }
    say(e, IRX_IN_START);
    for (int channel = 0; channel < 2 && e->active; channel++) {
        if (hub->channels[channel].state == IRX__HUB_UP) {
            irx__drive_up(e, (irx_channel)channel);
        }
    }
}

static void say_stop(irx_election *e)
{
    const int64_t limit_ns = e->options.drain_limit_ns;
    irx__flow_end(e, limit_ns > e->options.timeout_ns ? limit_ns : e->options.timeout_ns);
    say(e, IRX_IN_STOP);
}

/* The last third of the time that a close waits is left for the RELEASE or LEAVE. */
static void say_close(irx_election *e)
{
    const int64_t limit_ms =
        atomic_load(&e->may_hold) ? IRX__RELEASE_LIMIT_MS : IRX__CLOSE_LIMIT_MS;
    irx__flow_end(e, limit_ms * 1000000 / 3);
    e->closing = true;
    if (e->active) {
        say(e, IRX_IN_STOP); /* again, perhaps, while it drains for work that no longer counts */
    } else {
        irx__hub_touch(e);
    }
}

static void run_commands(irx_election *e)
{
    irx__giving_up how = {0};
    command next;
    irx__outbox_take(e);
    while ((next = next_command(e, &how)) != NOTHING) {
        if (next == CLOSE || next == STOP) { /* what was asked for just before it */
            irx__outbox_take(e);
        }
        switch (next) {
        case CLOSE: say_close(e); break;
        case RESIGN: say_resign(e, how); break;
        case START: say_start(e); break;
        case STOP: say_stop(e); break;
        case STOP_ASKED:
        case NOTHING: break;
        }
        irx__outbox_take(e);
    }
    irx__outbox_take(e); /* a stop that waits may have sent frames */
    irx__flow_advance(e);
    settle(e);
}

/* Other threads ask for these by a flag and a poke. */
static void answer_flags(irx_election *e)
{
    irx__warn_of_need(e);
    irx__succession_ask(e);
    if (atomic_exchange(&e->look_asked, false) && e->active) {
        say(e, IRX_IN_HINT);
    }
    if (atomic_exchange(&e->wake_asked, false) && e->active) {
        say(e, IRX_IN_WAKE);
    }
    if (atomic_exchange(&e->ready_asked, false) && irx__events_waiting(&e->events)) {
        irx__drive_notify(e);
    }
}

/* Replies of the store and the engine's deadlines step the engine directly, in drive.c. What they mean
 * for a feature reaches it as a notice, and mostly leads to a turn. */
void irx__drive_turn(irx_election *e)
{
    if (!e->hub || e->features.is_closed) {
        return; /* it has no seat yet, or is being dropped */
    }
    irx__hub_begin(e->hub);
    irx__packets_take(e);
    irx__standing_follow_use(e);
    irx__features_prepare(e); /* what they send leaves before a stop */
    run_commands(e);
    irx__features_advance(e);
    answer_flags(e);
    irx__caught_up_look(e);
    irx__hub_end(e->hub); /* the application hears of all events at once */
}
