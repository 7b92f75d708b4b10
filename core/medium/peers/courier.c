/* Carries operations to one peer's store and answers back, by packets of which any may be lost. Nothing is
 * said twice but the greeting: an operation that stays without an answer is told as that, and the next one
 * makes up for it. Who answers nothing at all is gone. */
#include "medium/peers/courier.h"

#include "base/error.h"
#include "medium/peers/exchange.h"
#include "medium/peers/keeper.h"
#include "medium/peers/target.h"
#include "medium/server/answer.h"
#include "os/clock.h"

#include <math.h>
#include <stdlib.h>

/* One answer may be lost, or two. */
enum { SILENT_MOST = 3 };
#define GREET_FIRST_S 0.1

typedef struct channel {
    irx_id draw; /* none: closed */
    irx_id pass; /* none: not let in yet */
    irx_id process;
    double left_s;  /* of the attempt */
    double pause_s; /* after the next greeting */
    bool was_prompted;
    struct ev_timer attempt;
} channel;

struct irx_medium {
    irx__server server;
    irx_medium *whole;
    const char *to;
    channel channels[2];
    uint64_t number;
    irx__asked_queue asked;
    irx_id epoch;
    int silent; /* questions in a row without an answer */
    struct ev_timer deadline;
};

/* ---- coming and going ------------------------------------------------------------------------ */

static void courier_disconnect(irx_medium *medium, irx_channel which)
{
    channel *at = &medium->channels[which];
    at->draw = at->pass = (irx_id){0, 0};
    ev_timer_stop(medium->server.config.loop, &at->attempt);
    if (which == IRX_CHANNEL_COMMAND) {
        ev_timer_stop(medium->server.config.loop, &medium->deadline);
        irx__exchange_forget(&medium->asked);
    }
}

static void lose(irx_medium *medium, irx_channel which, const char *what)
{
    irx_error why;
    irx__error_set(&why, IRX_EUNREACHABLE, "%.160s: %s", medium->server.config.url->shown, what);
    courier_disconnect(medium, which);
    irx__server_down(medium, which, &why);
}

/* Who doesn't answer a question doesn't know our presence any more, either. */
static void lose_both(irx_medium *medium, const char *what)
{
    for (int which = 1; which >= 0; which--) {
        if (!irx_id_none(medium->channels[which].draw)) {
            lose(medium, (irx_channel)which, what);
        }
    }
}

static void greet(irx_medium *medium, channel *at)
{
    irx__host_send(medium->whole, medium->to, (irx__packet){IRX__WORD_ENTER, at->draw, {0}, 0},
                   irx__put_id, &at->process);
}

/* The pauses double up to a heartbeat. Over a slow transport, such as HTTP between busy processes,
 * rapid greetings delay their own answers until every attempt fails. */
static void on_attempt(struct ev_loop *loop, struct ev_timer *timer, int events)
{
    irx_medium *medium = timer->data;
    irx_channel which = timer == &medium->channels[0].attempt ? 0 : 1;
    channel *at = &medium->channels[which];
    (void)events;
    if (at->left_s > 0) {
        const double beat_s = 1e-9 * (double)medium->server.config.heartbeat_ns;
        timer->repeat = fmin(at->pause_s, at->left_s);
        at->left_s -= at->pause_s;
        at->pause_s = fmax(at->pause_s, fmin(2 * at->pause_s, beat_s));
        ev_timer_again(loop, &at->attempt);
        greet(medium, at);
        return;
    }
    irx__server_enter(medium);
    lose(medium, which, "it did not answer in time");
    irx__server_leave(medium);
}

static void courier_connect(irx_medium *medium, irx_channel which, uint64_t generation)
{
    channel *at = &medium->channels[which];
    medium->server.generation[which] = generation;
    *at = (channel){.draw = irx__random_id(), .attempt = at->attempt};
    if (which == IRX_CHANNEL_PRESENCE) {
        at->process = *medium->server.config.process;
    } else {
        medium->silent = 0;
    }
    struct ev_loop *loop = medium->server.config.loop;
    double beats_s = 2e-9 * (double)medium->server.config.heartbeat_ns;
    at->pause_s = fmin(beats_s, GREET_FIRST_S);
    at->left_s = (double)IRX_CONNECT_LIMIT_NS * 1e-9;
    ev_now_update(loop);
    ev_timer_set(&at->attempt, 0., 0.);
    ev_timer_start(loop, &at->attempt);
}

void irx__courier_prompt(irx_medium *medium)
{
    for (channel *at = medium->channels; at < medium->channels + 2; at++) {
        if (ev_is_active(&at->attempt) && !at->was_prompted) {
            at->was_prompted = true;
            greet(medium, at);
        }
    }
}

/* ---- operations ------------------------------------------------------------------------------ */

static void arm(irx_medium *medium)
{
    irx__exchange_arm(&medium->asked, medium->server.config.loop, &medium->deadline);
}

static void on_deadline(struct ev_loop *loop, struct ev_timer *timer, int events)
{
    static const irx_error silent = {.code = IRX_EUNREACHABLE, .text = "a peer did not answer"};
    irx_medium *medium = timer->data;
    irx__asked *first = medium->asked.first;
    (void)loop;
    (void)events;
    irx__server_enter(medium);
    IRX__QUEUE_REMOVE(&medium->asked, first);
    arm(medium);
    if (++medium->silent == SILENT_MOST) {
        lose_both(medium, "it did not answer in time");
    } else if (first->seat) {
        irx__tell_failure(medium, first->seat, &first->op, IRX_RESULT_UNKNOWN, &silent);
    }
    free(first);
    irx__server_leave(medium);
}

static void hear(const irx_medium *medium, const irx__edition *sealed)
{
    const irx__heard news = {
        .name = irx__name_digest(medium->to, 0),
        .epoch = medium->epoch,
        .at_ns = irx__clock_boot_ns(),
        .sealed = *sealed,
    };
    irx__changes_hear(irx__host_changes(medium->whole), &news);
}

static void courier_submit(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    const channel *at = &medium->channels[IRX_CHANNEL_COMMAND];
    irx__ask ask;
    irx__asked *next = irx__exchange_begin(medium, &medium->asked, seat, op, &ask);
    if (!next) {
        return;
    }
    ask.has_stamp = true;
    ask.stamp = irx__changes_stamp(irx__host_changes(medium->whole), op);
    next->number = ++medium->number;
    irx__host_send(medium->whole, medium->to,
                   (irx__packet){IRX__WORD_ASK, at->draw, at->pass, next->number}, irx__put_ask,
                   &ask);
    if (medium->asked.first == next) {
        arm(medium);
    }
}

static void take_answer(irx_medium *medium, const irx__packet *head, irx__wire *body)
{
    irx__reply reply;
    irx__asked *asked = medium->asked.first;
    while (asked && asked->number != head->number) {
        asked = asked->next;
    }
    if (!asked) {
        return; /* it came too late, or twice */
    }
    irx__wire_reply(body, &reply);
    if (body->bad) {
        return;
    }
    hear(medium, &reply.sealed);
    medium->silent = 0;
    IRX__QUEUE_REMOVE(&medium->asked, asked);
    arm(medium);
    irx__exchange_end(medium, asked, &reply);
    free(asked);
}

/* ---- what comes ------------------------------------------------------------------------------ */

static void let_in(irx_medium *medium, irx_channel which, const irx__packet *head, irx__wire *body)
{
    channel *at = &medium->channels[which];
    irx_id epoch;
    irx__edition sealed = {0};
    irx__wire_id(body, &epoch);
    if (!body->bad && irx_id_none(head->pass)) {
        lose_both(medium, "it has restarted, or has dropped this member");
        return;
    }
    irx__wire_edition(body, &sealed);
    if (body->bad || !irx_id_none(at->pass)) {
        return;
    }
    if (which == IRX_CHANNEL_COMMAND) {
        medium->epoch = epoch;
        hear(medium, &sealed);
    }
    at->pass = head->pass;
    ev_timer_stop(medium->server.config.loop, &at->attempt);
    irx__server_up(medium, which, which == IRX_CHANNEL_COMMAND ? epoch : at->process);
}

void irx__courier_take(irx_medium *medium, const irx__packet *head, irx__wire *body)
{
    irx_channel which = irx_id_equal(head->draw, medium->channels[IRX_CHANNEL_COMMAND].draw)
                            ? IRX_CHANNEL_COMMAND
                            : IRX_CHANNEL_PRESENCE;
    if (irx_id_none(head->draw) || !irx_id_equal(head->draw, medium->channels[which].draw)) {
        return; /* it is for somebody who was here before */
    }
    irx__server_enter(medium);
    switch (head->word) {
    case IRX__WORD_EPOCH: let_in(medium, which, head, body); break;
    case IRX__WORD_ANSWER: take_answer(medium, head, body); break;
    case IRX__WORD_HINT: irx__exchange_hint(medium, body); break;
    default: break;
    }
    irx__server_leave(medium);
}

/* ---- life ------------------------------------------------------------------------------------ */

static int courier_attach(irx_medium *medium, irx_seat *seat, irx_error *error)
{
    return irx__server_attach(medium, seat, sizeof(irx__place), error) ? 0 : IRX_ENOMEM;
}

static void courier_detach(irx_medium *medium, irx_seat *seat)
{
    irx__exchange_leave(&medium->asked, seat);
    irx__server_detach(medium, seat);
}

static void release(irx_medium *medium)
{
    free(medium);
}

static int courier_open(const irx_medium_config *config, irx_medium **to, irx_error *error)
{
    irx_medium *medium = *to = calloc(1, sizeof *medium);
    if (!medium) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    medium->server = (irx__server){.config = *config, .release = release};
    medium->whole = irx__host_of(config);
    medium->to = irx__peers_target_of(config->url)->other.host;
    ev_init(&medium->deadline, on_deadline);
    medium->deadline.data = medium;
    for (int i = 0; i < 2; i++) {
        ev_init(&medium->channels[i].attempt, on_attempt);
        medium->channels[i].attempt.data = medium;
    }
    return 0;
}

static void courier_close(irx_medium *medium)
{
    courier_disconnect(medium, IRX_CHANNEL_COMMAND);
    courier_disconnect(medium, IRX_CHANNEL_PRESENCE);
    irx__server_close(medium);
}

static void courier_forked(irx_medium *medium)
{
    (void)medium; /* it has no descriptor */
}

const irx_medium_class irx__medium_courier = {
    .has_presence = true,
    .open = courier_open,
    .connect = courier_connect,
    .disconnect = courier_disconnect,
    .attach = courier_attach,
    .detach = courier_detach,
    .submit = courier_submit,
    .close = courier_close,
    .forked = courier_forked,
};
