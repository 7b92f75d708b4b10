/* Decides what becomes of a message that came in: which election it is for, whether it really is
 * from the sender that it names, and whether the engine or the application gets it. Foreign bytes
 * are counted and dropped here. It must never answer, nor pass anything to the engine that was not
 * decoded whole. */
#include "runtime/inbox.h"

#include "engine/member.h"
#include "runtime/drive.h"
#include "runtime/election.h"

#include <stdlib.h>

/* A message to all is for members that take part already. A message to this session may come before
 * the member has heard that its row was written. */
static bool is_for(const irx_election *e, const irx_message *message)
{
    if (irx_id_equal(message->from, e->session)) {
        return false;
    }
    if (!irx_id_none(message->to)) {
        return irx_id_equal(message->to, e->session);
    }
    if (message->kind != IRX_MESSAGE_DATA) {
        return true;
    }
    return e->started && !(message->audience == IRX_TO_FOLLOWERS && irx__holds(e, NULL));
}

static void hand_to_application(irx_election *e, const irx_message *message)
{
    irx__event_slot *slot = irx__event_new(IRX_MESSAGE, message->data, message->length);
    if (!slot) {
        irx__events_miss(&e->events);
        return;
    }
    slot->event.from = message->from;
    slot->event.from_leader = message->from_leader;
    irx__drive_hand(e, slot);
}

static bool is_genuine(const irx_election *e, const irx_message *message)
{
    return irx_message_genuine(message, e->seat.members, e->seat.member_count);
}

/* The engine checks for itself. A beat comes from the store. */
static void hand_to_engine(irx_election *e, const irx_message *message)
{
    const bool genuine = is_genuine(e, message), beat = message->kind == IRX_MESSAGE_BEAT;
    irx__count(genuine || beat ? &e->counters.messages_received : &e->counters.messages_dropped);
    if (genuine && !beat) {
        irx__roster_heard(e, message->from);
    }
    irx_input input = {.kind = IRX_IN_MESSAGE};
    input.message = *message;
    irx__drive_feed(e, &input);
}

static void hand_on(irx_election *e, const irx_message *message)
{
    irx__count(&e->counters.messages_received);
    irx__roster_heard(e, message->from);
    hand_to_application(e, message);
}

/* A sender without a row has just joined, and the application may want to answer it. So its message
 * waits for the row, once. With only the front here, it is the answer that fetches the rows. */
static bool is_new(irx_election *e, irx_id session)
{
    bool known = irx__member_find(e->seat.members, e->seat.member_count, session) ||
                 irx_id_equal(e->looked_for, session) || e->roster.omitted > 0;
    e->looked_for = known ? e->looked_for : session;
    return !known;
}

/* A leader reads the table about once per timeout, so it may not know a successor that has just joined. */
static bool names_newcomer(const irx_election *e, const irx_message *message)
{
    return message->kind == IRX_MESSAGE_YIELD && !irx_id_none(message->successor) &&
           !irx__member_find(e->seat.members, e->seat.member_count, message->successor);
}

/* The sender may be an impostor, or a member that came back under another presence, or a new one.
 * The table is read, and then the message is looked at once more. */
static void doubt(irx_election *e, irx_id from, const void *bytes, size_t length, bool only_follows)
{
    if (!irx__held_back_keep(&e->held_back, from, bytes, length, e->last_op.id)) {
        irx__count(&e->counters.messages_dropped);
        irx__events_miss(&e->events);
        return;
    }
    e->held_back.last->only_follows = only_follows;
    irx_input input = {.kind = IRX_IN_HINT};
    irx__drive_feed(e, &input);
}

static void deliver(irx_election *e, const void *bytes, size_t length)
{
    irx_message message;
    if (!e->active) {
        return;
    }
    if (irx_message_decode(bytes, length, &message) != IRX_DECODED) {
        irx__count(&e->counters.messages_dropped);
        return;
    }
    if (!is_for(e, &message)) {
        return;
    }
    if (message.kind == IRX_MESSAGE_FRAME) {
        irx__features_notify(e, IRX__ON_FRAME, &message);
    } else if (message.kind == IRX_MESSAGE_PREDECESSOR) {
        irx__succession_message(e, &message);
    } else if (message.kind == IRX_MESSAGE_ROW) {
        irx__drive_feed(e, &(irx_input){.kind = IRX_IN_HINT});
    } else if (names_newcomer(e, &message)) {
        doubt(e, message.from, bytes, length, false);
    } else if (message.kind != IRX_MESSAGE_DATA) {
        hand_to_engine(e, &message);
    } else if (!is_genuine(e, &message) || is_new(e, message.from)) {
        doubt(e, message.from, bytes, length, false);
    } else if (irx__held_back_wait(&e->held_back, message.from)) {
        doubt(e, message.from, bytes, length, true);
    } else {
        hand_on(e, &message);
    }
}

/* If each message needed a read of its own, the queue of a steady sender would never empty. */
static irx__held_message *take_settled(irx_election *e, uint64_t op_id)
{
    const irx__held_message *first = e->held_back.first;
    irx_message message;
    const bool needs_no_read =
        first && first->only_follows &&
        irx_message_decode(first->bytes, first->length, &message) == IRX_DECODED &&
        is_genuine(e, &message);
    return irx__held_back_take(&e->held_back, needs_no_read ? UINT64_MAX : op_id);
}

void irx__inbox_settle(irx_election *e, uint64_t op_id)
{
    irx__held_message *doubt;
    while ((doubt = take_settled(e, op_id))) {
        irx_message message;
        irx_message_decode(doubt->bytes, doubt->length, &message);
        if (e->active && message.kind == IRX_MESSAGE_YIELD) {
            hand_to_engine(e, &message);
        } else if (!e->active || !is_genuine(e, &message)) {
            irx__count(&e->counters.messages_dropped);
        } else if (is_for(e, &message)) {
            hand_on(e, &message);
        }
        free(doubt);
    }
}

/* Bytes that are no message belong to no election. They came to the process, so every election here
 * counts them. */
static void count_foreign(irx__hub *hub)
{
    for (irx_election *e = hub->elections; e; e = e->next_in_hub) {
        if (e->active) {
            irx__count(&e->counters.messages_dropped);
        }
    }
}

static void route(irx__hub *hub, const void *bytes, size_t length)
{
    irx_id to = irx_message_to(bytes, length);
    if (irx_id_none(to)) {
        count_foreign(hub);
        return;
    }
    for (irx_election *e = hub->elections; e; e = e->next_in_hub) {
        if (irx_id_equal(e->session, to)) {
            deliver(e, bytes, length);
            return;
        }
    }
}

void irx__inbox_take(irx__hub *hub, irx_seat *seat, const void *bytes, size_t length)
{
    if (seat) {
        deliver(seat->owner, bytes, length);
    } else {
        route(hub, bytes, length);
    }
}
