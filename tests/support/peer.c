/* See peer.h. It records what the medium tells and answers nothing. */
#include "peer.h"

#include "base/error.h"
#include "cmocka_all.h"
#include "medium/registry.h"
#include "medium/seat.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What the loop was fed runs before it waits: who waits for what is told here must not wait on. */
static void told(const peer *p)
{
    ev_break(p->loop, EVBREAK_ONE);
}

/* The last thing that is done about a word. */
static void end_if_asked(peer *p, peer_word word)
{
    if (p->end_at != word) {
        return;
    }
    p->end_at = PEER_NOTHING;
    p->ended++;
    while (p->seats) {
        peer_leave(p->seats);
    }
    if (p->end_closes) {
        p->in_call = true;
        p->class->close(p->medium);
        p->medium = NULL;
    }
}

static void on_up(void *owner, irx_channel channel, uint64_t generation, irx_id id)
{
    peer *p = owner;
    told(p);
    assert_false(p->in_call);
    assert_true(p->wanted[channel]);
    assert_false(p->up[channel]);
    assert_int_equal(generation, p->generation[channel]);
    assert_false(irx_id_none(id));
    p->up[channel] = true;
    p->ups[channel]++;
    p->id[channel] = id;
    end_if_asked(p, PEER_UP);
}

static void on_down(void *owner, irx_channel channel, uint64_t generation, const irx_error *why)
{
    peer *p = owner;
    told(p);
    assert_false(p->in_call);
    assert_true(p->wanted[channel]);
    assert_int_equal(generation, p->generation[channel]);
    assert_int_not_equal(why->code, 0);
    assert_int_not_equal(why->text[0], 0);
    p->wanted[channel] = p->up[channel] = false;
    p->downs[channel]++;
    p->why = *why;
}

static void on_result(void *owner, irx_seat *seat, const irx_result *result, const irx_error *why)
{
    peer *p = owner;
    told(p);
    peer_seat *s = seat->owner;
    assert_false(p->in_call);
    assert_true(p->up[IRX_CHANNEL_COMMAND]);
    assert_true(s->attached);
    assert_true(s->results < s->submitted);
    assert_int_equal(result->generation, p->generation[IRX_CHANNEL_COMMAND]);
    bool failed = result->status == IRX_RESULT_FAILED || result->status == IRX_RESULT_UNKNOWN;
    assert_int_equal(failed, result->error_code != 0);
    s->log[++s->results % PEER_LOG_MAX] = *result;
    s->why = (irx_error){0};
    if (why) {
        s->why = *why;
    }
    end_if_asked(p, PEER_RESULT);
}

static void on_hint(void *owner, irx_seat *seat)
{
    told(owner);
    peer_seat *s = seat->owner;
    assert_false(((peer *)owner)->in_call);
    assert_true(s->attached);
    s->hints++;
    end_if_asked(owner, PEER_HINT);
}

static void on_gone(void *owner, irx_seat *seat, irx_id process)
{
    told(owner);
    peer_seat *s = seat->owner;
    assert_false(((peer *)owner)->in_call);
    assert_true(s->attached);
    s->gones++;
    s->gone = process;
    end_if_asked(owner, PEER_GONE);
}

static void note_message(peer_seat *s, bool to_all, const void *bytes, size_t length)
{
    peer_message *one = &s->inbox[++s->messages % PEER_LOG_MAX];
    free(one->bytes);
    *one = (peer_message){.to_all = to_all, .length = length, .bytes = malloc(length + 1)};
    assert_non_null(one->bytes);
    memcpy(one->bytes, bytes, length);
    irx_message_decode(one->bytes, length, &one->read);
}

static void on_message(void *owner, irx_seat *seat, const void *bytes, size_t length)
{
    peer *p = owner;
    told(p);
    assert_false(p->in_call);
    assert_true(p->up[IRX_CHANNEL_COMMAND] || p->up[IRX_CHANNEL_PRESENCE]);
    if (seat) {
        assert_true(((peer_seat *)seat->owner)->attached);
        note_message(seat->owner, true, bytes, length);
        end_if_asked(p, PEER_MESSAGE);
        return;
    }
    irx_id to = irx_message_to(bytes, length);
    peer_seat *s = p->seats;
    while (s && !irx_id_equal(s->session, to)) {
        s = s->next;
    }
    if (s) {
        note_message(s, false, bytes, length);
        end_if_asked(p, PEER_MESSAGE);
    } else {
        p->strays++;
    }
}

static void on_sent(void *owner, irx_seat *seat, uint64_t ticket, int code)
{
    peer *p = owner;
    told(p);
    peer_seat *s = seat->owner;
    assert_false(p->in_call);
    assert_true(p->up[IRX_CHANNEL_COMMAND]);
    assert_true(s->attached);
    assert_int_not_equal(ticket, 0);
    s->sent[++s->sents % PEER_LOG_MAX] = (peer_sent){ticket, code};
    end_if_asked(p, PEER_SENT);
}

static void on_warning(void *owner, const irx_error *what)
{
    peer *p = owner;
    told(p);
    p->warnings++;
    p->warning = *what;
}

/* ---- the medium ------------------------------------------------------------------------------ */

peer *peer_new(const irx_medium_class *class, struct ev_loop *loop, const char *url,
               const char *namespace_name)
{
    return peer_new_paced(class, loop, url, namespace_name, 300);
}

peer *peer_new_paced(const irx_medium_class *class, struct ev_loop *loop, const char *url,
                     const char *namespace_name, int heartbeat_ms)
{
    peer *p = calloc(1, sizeof *p);
    irx_error error;
    assert_non_null(p);
    p->class = class;
    p->loop = loop;
    if (irx__medium_read_url(url, &p->url, NULL, &error) != 0) {
        fail_msg("%s", error.text);
    }
    snprintf(p->namespace_name, sizeof p->namespace_name, "%s", namespace_name);
    const irx_medium_config config = {
        .url = &p->url,
        .namespace_name = p->namespace_name,
        .heartbeat_ns = heartbeat_ms * INT64_C(1000000),
        .max_members = PEER_MEMBERS_MAX,
        .create_table = true,
        .loop = loop,
        .sink = {.owner = p,
                 .up = on_up,
                 .down = on_down,
                 .result = on_result,
                 .hint = on_hint,
                 .gone = on_gone,
                 .message = on_message,
                 .sent = on_sent,
                 .warning = on_warning},
    };
    if (class->open(&config, &p->medium, &error) != 0) {
        fail_msg("%s", error.text);
    }
    return p;
}

void peer_connect(peer *p, irx_channel channel)
{
    p->wanted[channel] = true;
    p->generation[channel] += 1 + (uint64_t)channel;
    p->in_call = true;
    p->class->connect(p->medium, channel, p->generation[channel]);
    p->in_call = false;
}

bool peer_up(peer *p, irx_channel channel)
{
    unsigned told = p->ups[channel] + p->downs[channel];
    peer_connect(p, channel);
    for (int i = 0; i < PEER_WAIT_MS && p->ups[channel] + p->downs[channel] == told; i++) {
        peer_run_ms(p->loop, 1);
    }
    assert_int_equal(p->ups[channel] + p->downs[channel], told + 1);
    return p->up[channel];
}

peer *peer_open(const irx_medium_class *class, struct ev_loop *loop, const char *url,
                const char *namespace_name)
{
    peer *p = peer_new(class, loop, url, namespace_name);
    if (!peer_up(p, IRX_CHANNEL_PRESENCE) || !peer_up(p, IRX_CHANNEL_COMMAND)) {
        fail_msg("%s", p->why.text);
    }
    return p;
}

void peer_disconnect(peer *p, irx_channel channel)
{
    p->wanted[channel] = p->up[channel] = false;
    p->in_call = true;
    p->class->disconnect(p->medium, channel);
    p->in_call = false;
}

void peer_end_at(peer *p, peer_word word, bool closes)
{
    p->end_at = word;
    p->end_closes = closes;
}

void peer_close(peer *p)
{
    p->in_call = true;
    if (p->medium) {
        p->class->close(p->medium);
    }
    free(p);
}

/* ---- seats ----------------------------------------------------------------------------------- */

peer_seat *peer_sit(peer *p, const char *name, const char *label)
{
    peer_seat *s = calloc(1, sizeof *s);
    irx_error error;
    assert_non_null(s);
    s->peer = p;
    s->session = irx__random_id();
    s->seat.owner = s;
    snprintf(s->seat.name, sizeof s->seat.name, "%s", name);
    snprintf(s->seat.label, sizeof s->seat.label, "%s", label);
    s->attached = true;
    p->in_call = true;
    if (p->class->attach(p->medium, &s->seat, &error) != 0) {
        fail_msg("%s", error.text);
    }
    p->in_call = false;
    s->next = p->seats;
    p->seats = s;
    return s;
}

void peer_leave(peer_seat *s)
{
    peer_seat **link = &s->peer->seats;
    while (*link != s) {
        link = &(*link)->next;
    }
    *link = s->next;
    s->attached = false;
    s->peer->in_call = true;
    s->peer->class->detach(s->peer->medium, &s->seat);
    s->peer->in_call = false;
}

void peer_free(peer_seat *s)
{
    if (s->attached) {
        peer_leave(s);
    }
    irx__seat_drop_members(&s->seat);
    free(s->seat.value);
    for (int i = 0; i < PEER_LOG_MAX; i++) {
        free(s->inbox[i].bytes);
    }
    free(s);
}

void peer_end(peer_seat *s)
{
    peer *p = s->peer;
    peer_free(s);
    peer_close(p);
}

/* ---- waiting --------------------------------------------------------------------------------- */

static void on_limit(struct ev_loop *loop, ev_timer *watcher, int events)
{
    (void)loop;
    (void)events;
    *(bool *)watcher->data = true;
}

bool peer_wait(struct ev_loop *loop, const unsigned *counter, unsigned least)
{
    bool over = false;
    ev_timer limit;
    ev_timer_init(&limit, on_limit, PEER_WAIT_MS / 1000., 0.);
    limit.data = &over;
    ev_now_update(loop);
    ev_timer_start(loop, &limit);
    while (*counter < least && !over) {
        ev_run(loop, EVRUN_ONCE);
    }
    ev_timer_stop(loop, &limit);
    return *counter >= least;
}

void peer_run_ms(struct ev_loop *loop, int ms)
{
    bool over = false;
    ev_timer limit;
    ev_timer_init(&limit, on_limit, ms / 1000., 0.);
    limit.data = &over;
    ev_now_update(loop);
    ev_timer_start(loop, &limit);
    while (!over) {
        ev_run(loop, EVRUN_ONCE);
    }
    ev_timer_stop(loop, &limit);
}
