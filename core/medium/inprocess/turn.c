/* Decides the order within a turn: connections, calls, messages, then what else the medium tells. A
 * call that has to wait for another process's writing holds up the later ones of its seat and
 * nobody else's. It must never tell anything from within a call, nor after the medium
 * was closed. */
#include "medium/inprocess/turn.h"

#include "base/error.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>

/* How long a call waits for other processes' writing, each of which takes some hundred microseconds
 * where the machine is not overloaded; longer means that one is stopped in the middle. */
#define WAIT_NS (250 * INT64_C(1000000))
#define LOOK_S 0.0005 /* from one look to the next, up to that deadline */

static irx__turn *turn_of(irx_medium *medium)
{
    return (irx__turn *)medium; /* which begins with it */
}

static irx_medium *medium_of(irx__turn *turn)
{
    return (irx_medium *)turn;
}

void irx__turn_wake(irx_medium *medium)
{
    irx__wakeup_signal(&turn_of(medium)->wakeup);
}

/* ---- the turn -------------------------------------------------------------------------------- */

static void open_channels(irx__turn *turn, const bool *closed)
{
    const irx_sink *sink = &turn->config.sink;
    for (int which = 0; which < 2 && !*closed; which++) {
        struct irx__turn_channel *channel = &turn->channels[which];
        irx_error why;
        irx_id id;
        if (!channel->opening) {
            continue;
        }
        channel->opening = false;
        channel->up = turn->work->open(medium_of(turn), (irx_channel)which, &id, &why) == 0;
        if (channel->up) {
            sink->up(sink->owner, (irx_channel)which, channel->generation, id);
        } else {
            sink->down(sink->owner, (irx_channel)which, channel->generation, &why);
        }
    }
}

/* Where there is no memory to queue a call, the channel goes down rather than leave it
 * unanswered. */
static void tell_no_memory(irx__turn *turn)
{
    const irx_sink *sink = &turn->config.sink;
    struct irx__turn_channel *command = &turn->channels[IRX_CHANNEL_COMMAND];
    irx_error why;
    turn->out_of_memory = false;
    command->up = false;
    irx__calls_drop(&turn->calls, NULL);
    irx__error_set(&why, IRX_ENOMEM, "out of memory for a call");
    sink->down(sink->owner, IRX_CHANNEL_COMMAND, command->generation, &why);
}

/* Has this call waited long enough? An answer is of use only before the operation's
 * own deadline. */
static bool is_over(irx__call *call)
{
    int64_t now_ns = irx__clock_boot_ns();
    if (call->give_up_ns == 0) {
        call->give_up_ns = now_ns + WAIT_NS;
        int64_t latest_ns = call->op.deadline_ns - (call->op.deadline_ns - now_ns) / 4;
        if (!call->is_send && latest_ns < call->give_up_ns) {
            call->give_up_ns = latest_ns;
        }
    }
    return now_ns >= call->give_up_ns;
}

typedef struct answer {
    irx_result result;
    irx_error why;
    int sent;
} answer;

/* False: it waits for another process's writing. */
static bool carry_out(irx__turn *turn, irx__call *call, answer *answer)
{
    irx_medium *medium = medium_of(turn);
    answer->why = (irx_error){0};
    if (call->is_send) {
        answer->sent = turn->work->send(medium, call);
        if (answer->sent == 1 && !is_over(call)) {
            return false;
        }
        if (answer->sent == 1) {
            answer->sent = IRX_EUNAVAILABLE;
        }
        return true;
    }
    if (turn->work->operate(medium, call->seat, &call->op, &answer->result, &answer->why) == 0) {
        return true;
    }
    if (!is_over(call)) {
        return false;
    }
    turn->work->give_up(medium, call->seat, &call->op, &answer->result, &answer->why);
    return true;
}

static void tell(irx__turn *turn, const irx__call *call, const answer *answer)
{
    const irx_sink *sink = &turn->config.sink;
    if (!call->is_send) {
        sink->result(sink->owner, call->seat, &answer->result,
                     answer->result.error_code ? &answer->why : NULL);
    } else if (call->ticket != 0) {
        sink->sent(sink->owner, call->seat, call->ticket, answer->sent);
    }
}

static void wait_for_others(irx__turn *turn)
{
    struct ev_timer *deadline = &turn->deadline;
    ev_timer_stop(turn->config.loop, deadline);
    ev_timer_set(deadline, LOOK_S, 0.);
    ev_timer_start(turn->config.loop, deadline);
}

static void carry_out_calls(irx__turn *turn, const bool *closed)
{
    const uint64_t last = turn->calls.appended; /* what comes in meanwhile has its turn later */
    bool waits = false;
    irx__call *call;
    irx__calls_free_seats(&turn->calls);
    while ((call = irx__calls_next(&turn->calls, last))) {
        answer answer;
        if (!carry_out(turn, call, &answer)) {
            irx__calls_hold_seat(&turn->calls, call->seat);
            waits = true;
            continue;
        }
        IRX__QUEUE_REMOVE(&turn->calls, call);
        tell(turn, call, &answer);
        free(call);
        if (*closed) {
            return;
        }
    }
    if (waits) {
        wait_for_others(turn);
    } else if (turn->calls.first) {
        irx__turn_wake(medium_of(turn));
    }
}

static void tell_messages(irx__turn *turn, const bool *closed)
{
    const irx_sink *sink = &turn->config.sink;
    for (size_t most = turn->inbox.count; most > 0 && turn->inbox.first; most--) {
        irx__message_kept *message = irx__messages_take(&turn->inbox);
        sink->message(sink->owner, message->seat, message->bytes, message->length);
        free(message);
        if (*closed) {
            return;
        }
    }
    if (turn->inbox.first) {
        irx__turn_wake(medium_of(turn));
    }
}

static void take_turn(irx_medium *medium)
{
    irx__turn *turn = turn_of(medium);
    bool closed = false;
    turn->closed = &closed;
    open_channels(turn, &closed);
    if (!closed) {
        carry_out_calls(turn, &closed);
    }
    if (!closed && turn->work->gather) {
        turn->work->gather(medium);
    }
    if (!closed) {
        tell_messages(turn, &closed);
    }
    if (!closed && turn->work->tell) {
        turn->work->tell(medium, &closed);
    }
    if (!closed && turn->out_of_memory) {
        tell_no_memory(turn);
    }
    if (!closed) {
        turn->closed = NULL;
    }
}

static void on_woken(struct ev_loop *loop, struct ev_io *watcher, int events)
{
    irx_medium *medium = watcher->data;
    (void)loop;
    (void)events;
    irx__wakeup_clear(&turn_of(medium)->wakeup);
    take_turn(medium);
}

static void on_deadline(struct ev_loop *loop, struct ev_timer *watcher, int events)
{
    (void)loop;
    (void)events;
    take_turn(watcher->data);
}

/* ---- what the class does --------------------------------------------------------------------- */

int irx__turn_begin(irx_medium *medium, const irx_medium_config *config, const irx__turn_work *work,
                    irx_error *error)
{
    irx__turn *turn = turn_of(medium);
    turn->config = *config;
    turn->work = work;
    const int failed = irx__wakeup_open(&turn->wakeup);
    if (failed) {
        return irx__error_set(error, IRX_ESYSTEM, "cannot open a wake-up descriptor: %s",
                              strerror(failed));
    }
    ev_io_init(&turn->woken, on_woken, turn->wakeup.fd, EV_READ);
    ev_timer_init(&turn->deadline, on_deadline, LOOK_S, 0.);
    turn->woken.data = turn->deadline.data = medium;
    ev_io_start(config->loop, &turn->woken);
    return 0;
}

void irx__turn_connect(irx_medium *medium, irx_channel which, uint64_t generation)
{
    turn_of(medium)->channels[which] =
        (struct irx__turn_channel){.opening = true, .generation = generation};
    irx__turn_wake(medium);
}

void irx__turn_submit(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx__turn *turn = turn_of(medium);
    if (irx__calls_append(&turn->calls, seat, op) != 0) {
        turn->out_of_memory = true;
    }
    irx__turn_wake(medium);
}

void irx__turn_send(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process, uint64_t ticket,
                    const void *bytes, size_t length)
{
    irx__turn *turn = turn_of(medium);
    if (irx__calls_append_send(&turn->calls, seat, to, process, ticket, bytes, length) != 0) {
        turn->out_of_memory = true;
    }
    irx__turn_wake(medium);
}

void irx__turn_disconnect(irx_medium *medium, irx_channel which)
{
    irx__turn *turn = turn_of(medium);
    turn->channels[which].opening = turn->channels[which].up = false;
    if (which == IRX_CHANNEL_PRESENCE) {
        irx__messages_drop(&turn->inbox, NULL);
        return;
    }
    irx__calls_drop(&turn->calls, NULL);
    turn->out_of_memory = false;
}

void irx__turn_detach(irx_medium *medium, const irx_seat *seat)
{
    irx__turn *turn = turn_of(medium);
    irx__calls_drop(&turn->calls, seat);
    irx__messages_drop(&turn->inbox, seat);
}

void irx__turn_close(irx_medium *medium)
{
    irx__turn *turn = turn_of(medium);
    if (turn->closed) {
        *turn->closed = true;
    }
    irx__calls_drop(&turn->calls, NULL);
    irx__messages_drop(&turn->inbox, NULL);
    if (turn->is_fork) {
        return;
    }
    ev_io_stop(turn->config.loop, &turn->woken);
    ev_timer_stop(turn->config.loop, &turn->deadline);
    irx__wakeup_close(&turn->wakeup);
}

void irx__turn_forked(irx_medium *medium)
{
    irx__turn *turn = turn_of(medium);
    turn->is_fork = true;
    irx__wakeup_close(&turn->wakeup);
}
