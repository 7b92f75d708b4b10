/* What a seat asks of its medium and says to others: each with what all of them carry. */
#include "base/error.h"
#include "cmocka_all.h"
#include "os/clock.h"
#include "peer.h"

#include <stdlib.h>
#include <string.h>

/* ---- operations ------------------------------------------------------------------------------ */

irx_op peer_op(const peer_seat *s, irx_op_kind kind)
{
    return (irx_op){
        .kind = kind,
        .generation = s->peer->generation[IRX_CHANNEL_COMMAND],
        .deadline_ns = irx__clock_boot_ns() + PEER_WAIT_MS / 2 * INT64_C(1000000),
        .epoch = s->peer->id[IRX_CHANNEL_COMMAND],
        .session = s->session,
        .process =
            s->peer->up[IRX_CHANNEL_PRESENCE] ? s->peer->id[IRX_CHANNEL_PRESENCE] : (irx_id){0, 0},
        .protocol = IRX_PROTOCOL_LEASE,
        .takeover = IRX_TAKEOVER_FAST,
        .candidate = true,
    };
}

uint64_t peer_submit(peer_seat *s, const irx_op *op)
{
    irx_op copy = *op;
    copy.id = ++s->peer->last_op;
    s->submitted++;
    s->peer->in_call = true;
    s->peer->class->submit(s->peer->medium, &s->seat, &copy);
    s->peer->in_call = false;
    return copy.id;
}

irx_result peer_do(peer_seat *s, const irx_op *op)
{
    uint64_t id = peer_submit(s, op);
    assert_true(peer_wait(s->peer->loop, &s->results, s->submitted));
    irx_result result = s->log[s->results % PEER_LOG_MAX];
    assert_int_equal(result.id, id);
    return result;
}

irx_result peer_say(peer_seat *s, irx_op_kind kind)
{
    irx_op op = peer_op(s, kind);
    return peer_do(s, &op);
}

void peer_watch(peer_seat *s, irx_id process)
{
    s->peer->in_call = true;
    s->peer->class->watch(s->peer->medium, &s->seat, process, 25 * INT64_C(1000000));
    s->peer->in_call = false;
}

void peer_unwatch(peer_seat *s)
{
    s->peer->in_call = true;
    s->peer->class->unwatch(s->peer->medium, &s->seat);
    s->peer->in_call = false;
}

/* ---- messages -------------------------------------------------------------------------------- */

irx_message peer_data(const peer_seat *s, irx_id to, const void *data, size_t length)
{
    return (irx_message){
        .kind = IRX_MESSAGE_DATA,
        .from = s->session,
        .presence = irx_presence_digest(peer_presence(s)),
        .to = to,
        .audience = irx_id_none(to) ? IRX_TO_ALL : IRX_TO_MEMBER,
        .data = data,
        .length = length,
    };
}

void peer_post(peer_seat *s, const irx_message *message, irx_id process, uint64_t ticket)
{
    size_t room = IRX_MESSAGE_HEADER_MAX + message->length;
    unsigned char *bytes = malloc(room);
    assert_non_null(bytes);
    size_t length = irx_message_encode(message, bytes, room);
    assert_int_not_equal(length, 0);
    s->peer->in_call = true;
    s->peer->class->send(s->peer->medium, &s->seat, message->to, process, ticket, bytes, length);
    s->peer->in_call = false;
    free(bytes);
}

void peer_tell(peer_seat *s, const peer_seat *to, const char *text)
{
    irx_message message = peer_data(s, to->session, text, strlen(text));
    peer_post(s, &message, peer_presence(to), 0);
}

void peer_tell_all(peer_seat *s, const char *text)
{
    irx_message message = peer_data(s, (irx_id){0, 0}, text, strlen(text));
    peer_post(s, &message, (irx_id){0, 0}, 0);
}

const peer_message *peer_message_at(peer_seat *s, unsigned n)
{
    if (!peer_wait(s->peer->loop, &s->messages, n)) {
        fail_msg("%u messages came, not %u", s->messages, n);
    }
    assert_true(s->messages < n + PEER_LOG_MAX);
    return &s->inbox[n % PEER_LOG_MAX];
}

bool peer_heard(peer_seat *s, unsigned n, const peer_seat *from, const char *text)
{
    const irx_message *read = &peer_message_at(s, n)->read;
    return read->kind == IRX_MESSAGE_DATA && irx_id_equal(read->from, from->session) &&
           read->length == strlen(text) && memcmp(read->data, text, read->length) == 0;
}

/* ---- operations built from a record ---------------------------------------------------------- */

irx_id peer_presence(const peer_seat *s)
{
    return s->peer->class->kernel ? s->session : s->peer->id[IRX_CHANNEL_PRESENCE];
}

irx_op peer_claim(const peer_seat *s, irx_op_kind kind, const irx_record *expected)
{
    irx_op op = peer_op(s, kind);
    op.incarnation = expected->incarnation;
    op.term = expected->term + 1;
    op.first_term = expected->term == 0;
    op.takeover = expected->takeover;
    op.beat = expected->beat + 1;
    op.protocol = expected->protocol;
    op.hold_ns = INT64_C(1507500000);
    op.expected.incarnation = expected->incarnation;
    op.expected.term = expected->term;
    op.expected.session = expected->session;
    op.expected.beat = expected->beat;
    return op;
}

irx_op peer_renew(const peer_seat *s, const irx_record *held, uint64_t beat)
{
    irx_op op = peer_op(s, IRX_OP_RENEW);
    op.incarnation = held->incarnation;
    op.term = held->term;
    op.takeover = held->takeover;
    op.beat = beat;
    op.protocol = held->protocol;
    op.hold_ns = held->hold_ns + 1;
    return op;
}

irx_op peer_release(const peer_seat *s, const irx_record *held)
{
    irx_op op = peer_op(s, IRX_OP_RELEASE);
    op.incarnation = held->incarnation;
    op.term = held->term;
    return op;
}

irx_op peer_publish(const peer_seat *s, const irx_record *held, const void *value, size_t length)
{
    irx_op op = peer_op(s, IRX_OP_PUBLISH);
    op.incarnation = held->incarnation;
    op.term = held->term;
    op.protocol = held->protocol;
    op.data = value;
    op.length = length;
    return op;
}

static irx_record lead(peer_seat *s, irx_op create)
{
    create.incarnation = irx__random_id();
    irx_record found = peer_do(s, &create).record;
    irx_op claim = peer_claim(s, IRX_OP_CLAIM, &found);
    irx_result result = peer_do(s, &claim);
    assert_int_equal(result.status, IRX_RESULT_OK);
    assert_true(irx_id_equal(result.record.session, s->session));
    return result.record;
}

irx_record peer_lead_as(peer_seat *s, irx_takeover takeover)
{
    irx_op create = peer_op(s, IRX_OP_CREATE);
    create.takeover = takeover;
    return lead(s, create);
}

irx_record peer_lead_quorum(peer_seat *s)
{
    irx_op create = peer_op(s, IRX_OP_CREATE);
    create.protocol = IRX_PROTOCOL_QUORUM;
    return lead(s, create);
}

irx_record peer_lead(peer_seat *s)
{
    return peer_lead_as(s, IRX_TAKEOVER_FAST);
}

irx_record peer_read(peer_seat *s)
{
    irx_result result = peer_say(s, IRX_OP_READ);
    assert_int_equal(result.status, IRX_RESULT_OK);
    assert_true(result.has_record);
    return result.record;
}
