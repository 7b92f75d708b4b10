/* One peer's store, as every other one reaches it. Carries operations there and answers back, in their
 * order, and gives a connection up that leaves one unanswered. It decides nothing. */
#include "medium/peers/peer.h"

#include "base/error.h"
#include "medium/peers/exchange.h"
#include "medium/peers/stream.h"
#include "medium/peers/target.h"
#include "os/socket.h"

#include <stdlib.h>

enum { ANSWER_MAX = 32 << 20 };

typedef struct channel {
    irx__peer_stream stream;
    irx_id id; /* the store's epoch, or our process */
    bool resolves;
    struct ev_timer attempt;
} channel;

struct irx_medium {
    irx__server server;
    irx__resolver *resolver;
    channel channels[2];
    irx__asked_queue asked;
    struct ev_timer deadline; /* of the oldest */
    irx__asked_queue said;    /* messages that wait to be told of; `number` is the ticket */
};

static irx_channel channel_of(const irx__peer_stream *stream)
{
    const irx_medium *medium = stream->owner;
    return stream == &medium->channels[IRX_CHANNEL_COMMAND].stream ? IRX_CHANNEL_COMMAND
                                                                   : IRX_CHANNEL_PRESENCE;
}

static const char *shown(const irx_medium *medium)
{
    return medium->server.config.url->shown;
}

/* ---- messages -------------------------------------------------------------------------------- */

static void peer_send(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                      uint64_t ticket, const void *bytes, size_t length)
{
    irx__letter letter = {.to = process, .bytes = bytes, .length = length};
    irx__asked *said = ticket != 0 ? malloc(sizeof *said) : NULL;
    (void)to; /* the message names it itself */
    irx__full_name(letter.name, medium->server.config.namespace_name, seat->name);
    if (said) {
        letter.wants_to_know = true;
        *said = (irx__asked){.seat = seat, .number = ticket};
        IRX__QUEUE_APPEND(&medium->said, said);
    }
    irx__peer_stream_say(&medium->channels[IRX_CHANNEL_COMMAND].stream, IRX__WORD_SAY,
                         irx__put_letter, &letter);
}

static void tell_sent(irx_medium *medium, int code)
{
    const irx_sink *sink = &medium->server.config.sink;
    irx__asked *first = medium->said.first;
    irx__asked said = *first;
    IRX__QUEUE_REMOVE(&medium->said, first);
    free(first);
    if (said.seat) {
        sink->sent(sink->owner, said.seat, said.number, code);
    }
}

/* One to a process is for a session that it names itself; one to all is for every seat. */
static void take_letter(irx_medium *medium, irx__wire *frame)
{
    const irx_sink *sink = &medium->server.config.sink;
    irx__letter letter;
    irx__wire_letter(frame, &letter);
    if (frame->bad) {
        return;
    }
    if (!irx_id_none(letter.to)) {
        sink->message(sink->owner, NULL, letter.bytes, letter.length);
        return;
    }
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        if (irx__exchange_is_for(medium, seat, letter.name)) {
            sink->message(sink->owner, seat, letter.bytes, letter.length);
        }
    }
}

/* ---- the end of a connection ----------------------------------------------------------------- */

static void peer_disconnect(irx_medium *medium, irx_channel which)
{
    channel *at = &medium->channels[which];
    at->resolves = false;
    ev_timer_stop(medium->server.config.loop, &at->attempt);
    irx__peer_stream_close(&at->stream);
    if (which == IRX_CHANNEL_COMMAND) {
        ev_timer_stop(medium->server.config.loop, &medium->deadline);
        irx__exchange_forget(&medium->asked);
        while (medium->said.first) {
            tell_sent(medium, IRX_EUNREACHABLE);
        }
    }
}

static void lose(irx_medium *medium, irx_channel which, int code, const char *what)
{
    irx_error why;
    irx__error_set(&why, code, "%.160s: %.200s", shown(medium), what);
    irx__server_enter(medium);
    peer_disconnect(medium, which);
    irx__server_down(medium, which, &why);
    irx__server_leave(medium);
}

static void on_ended(irx__peer_stream *stream, const irx_error *why)
{
    irx_medium *medium = stream->owner;
    lose(medium, channel_of(stream), why ? why->code : IRX_EUNREACHABLE,
         why ? why->text : "the connection was closed");
}

static void on_attempt_over(struct ev_loop *loop, struct ev_timer *timer, int events)
{
    irx_medium *medium = timer->data;
    (void)loop;
    (void)events;
    lose(medium, timer == &medium->channels[0].attempt ? 0 : 1, IRX_EUNREACHABLE,
         "it did not answer in time");
}

/* ---- answers --------------------------------------------------------------------------------- */

static void arm(irx_medium *medium)
{
    irx__exchange_arm(&medium->asked, medium->server.config.loop, &medium->deadline);
}

static void on_deadline(struct ev_loop *loop, struct ev_timer *timer, int events)
{
    (void)loop;
    (void)events;
    lose(timer->data, IRX_CHANNEL_COMMAND, IRX_ETIMEOUT, "it did not answer in time");
}

static void take_answer(irx_medium *medium, irx__wire *frame)
{
    irx__reply reply = {0};
    irx__asked *first = medium->asked.first;
    irx__wire_reply(frame, &reply);
    if (frame->bad || !first) {
        irx__reply_free(&reply);
        lose(medium, IRX_CHANNEL_COMMAND, IRX_EPROTOCOL, "it sent an invalid response");
        return;
    }
    IRX__QUEUE_REMOVE(&medium->asked, first);
    arm(medium);
    irx__exchange_end(medium, first, &reply);
    free(first);
}

/* ---- the beginning of a connection ----------------------------------------------------------- */

/* The store has told its epoch. The connection is of use once it knows for what. */
static void enter(irx_medium *medium, irx_channel which, irx__wire *frame)
{
    const irx_id *named = medium->server.config.process;
    irx_id process = named ? *named : irx__random_id(), nobody = {0, 0};
    channel *at = &medium->channels[which];
    irx__wire_id(frame, &at->id);
    if (which == IRX_CHANNEL_PRESENCE) {
        at->id = process;
    }
    irx__peer_stream_say(&at->stream, IRX__WORD_ENTER, irx__put_id,
                         which == IRX_CHANNEL_PRESENCE ? &process : &nobody);
}

static void on_heard(irx__peer_stream *stream, irx__wire *frame)
{
    irx_medium *medium = stream->owner;
    irx_channel which = channel_of(stream);
    bool got_it = false;
    if (!frame->at) {
        return; /* greeted: its epoch follows */
    }
    irx__server_enter(medium);
    switch (irx__wire_word(frame, 0)) {
    case IRX__WORD_EPOCH: enter(medium, which, frame); break;
    case IRX__WORD_ENTER:
        ev_timer_stop(medium->server.config.loop, &medium->channels[which].attempt);
        irx__server_up(medium, which, medium->channels[which].id);
        break;
    case IRX__WORD_ANSWER: take_answer(medium, frame); break;
    case IRX__WORD_HINT: irx__exchange_hint(medium, frame); break;
    case IRX__WORD_SAY: take_letter(medium, frame); break;
    case IRX__WORD_SAID:
        irx__wire_flag(frame, &got_it);
        if (medium->said.first) {
            tell_sent(medium, got_it ? 0 : IRX_ENOMEMBER);
        }
        break;
    default: lose(medium, which, IRX_EPROTOCOL, "it sent an invalid message");
    }
    irx__server_leave(medium);
}

static void on_resolved(void *owner, const irx__addresses *addresses, const irx_error *why)
{
    irx_medium *medium = owner;
    irx__server_enter(medium);
    for (int which = 0; which < 2; which++) {
        channel *at = &medium->channels[which];
        if (!at->resolves) {
            continue;
        }
        at->resolves = false;
        if (addresses) {
            irx__peer_stream_connect(&at->stream, addresses);
        } else {
            lose(medium, (irx_channel)which, why->code, why->text);
        }
    }
    irx__server_leave(medium);
}

static void peer_connect(irx_medium *medium, irx_channel which, uint64_t generation)
{
    channel *at = &medium->channels[which];
    struct ev_loop *loop = medium->server.config.loop;
    irx_error ignored; /* the attempt is over in time */
    medium->server.generation[which] = generation;
    at->resolves = true;
    ev_now_update(loop);
    ev_timer_set(&at->attempt, (double)IRX_CONNECT_LIMIT_NS * 1e-9, 0.);
    ev_timer_start(loop, &at->attempt);
    irx__resolver_ask(medium->resolver, &ignored);
}

/* ---- operations ------------------------------------------------------------------------------ */

static void peer_submit(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx__ask ask;
    irx__asked *next = irx__exchange_begin(medium, &medium->asked, seat, op, &ask);
    if (next) {
        irx__peer_stream_say(&medium->channels[IRX_CHANNEL_COMMAND].stream, IRX__WORD_ASK,
                             irx__put_ask, &ask);
    }
    if (next && medium->asked.first == next) {
        arm(medium);
    }
}

static int peer_attach(irx_medium *medium, irx_seat *seat, irx_error *error)
{
    return irx__server_attach(medium, seat, sizeof(irx__place), error) ? 0 : IRX_ENOMEM;
}

static void peer_detach(irx_medium *medium, irx_seat *seat)
{
    irx__exchange_leave(&medium->asked, seat);
    irx__exchange_leave(&medium->said, seat);
    irx__server_detach(medium, seat);
}

/* ---- life ------------------------------------------------------------------------------------ */

static void release(irx_medium *medium)
{
    if (medium->resolver) {
        irx__resolver_free(medium->resolver);
    }
    free(medium);
}

static void peer_close(irx_medium *medium)
{
    peer_disconnect(medium, IRX_CHANNEL_COMMAND);
    peer_disconnect(medium, IRX_CHANNEL_PRESENCE);
    irx__server_close(medium);
}

static int peer_open(const irx_medium_config *config, irx_medium **to, irx_error *error)
{
    const irx__peers_target *target = irx__peers_target_of(config->url);
    irx_medium *medium = calloc(1, sizeof *medium);
    *to = NULL;
    if (medium) {
        medium->server = (irx__server){.config = *config, .release = release};
        medium->resolver = irx__resolver_new(config->loop, target->other.host, target->other.port,
                                             on_resolved, medium);
    }
    if (!medium || !medium->resolver) {
        free(medium);
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    ev_init(&medium->deadline, on_deadline);
    medium->deadline.data = medium;
    for (int i = 0; i < 2; i++) {
        ev_init(&medium->channels[i].attempt, on_attempt_over);
        medium->channels[i].attempt.data = medium;
        medium->channels[i].stream = (irx__peer_stream){
            .loop = config->loop,
            .owner = medium,
            .heard = on_heard,
            .ended = on_ended,
            .secret = target->secret,
            .calls = true,
            .frame_max = ANSWER_MAX,
            .silence_ms = irx__user_timeout_ms(config->heartbeat_ns),
        };
    }
    *to = medium;
    return 0;
}

static void peer_forked(irx_medium *medium)
{
    for (int i = 0; i < 2; i++) {
        if (irx__peer_stream_is_open(&medium->channels[i].stream)) {
            irx__socket_close(medium->channels[i].stream.reading.fd);
        }
    }
}

const irx_medium_class irx__medium_peer = {
    .has_presence = true,
    .open = peer_open,
    .connect = peer_connect,
    .disconnect = peer_disconnect,
    .attach = peer_attach,
    .detach = peer_detach,
    .submit = peer_submit,
    .send = peer_send,
    .close = peer_close,
    .forked = peer_forked,
};
