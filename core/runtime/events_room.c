/* Decides which events are kept when the queue is full. It must never drop half a leadership, nor
 * the outcome of a request: requests are bounded when they are made.
 *
 * The events of a life (started, elected, draining, overdue, defeated, stopped) have slots of their own.
 * When these run out, a leadership that came and went unseen is dropped whole, or else a whole run
 * from started to stopped. Of messages the oldest are dropped, of values all but the newest. Every
 * other kind keeps its newest events. */
#include "runtime/events.h"

#undef NDEBUG
#include <assert.h>
#include <stdlib.h>

static bool is_life(irx_event_kind kind)
{
    return kind == IRX_STARTED || kind == IRX_ELECTED || kind == IRX_DRAINING ||
           kind == IRX_OVERDUE || kind == IRX_DEFEATED || kind == IRX_STOPPED;
}

irx__event_slot *irx__events_take_slot(irx__events *events, irx_event_kind kind)
{
    irx__event_slot *slot = events->unused;
    if (events->is_shrunk && (!is_life(kind) || (!slot && events->fresh == IRX__EVENTS_FEW))) {
        return NULL;
    }
    if (slot) {
        events->unused = slot->next;
    } else {
        assert(events->fresh < IRX__EVENTS_SLOTS); /* counts are bounded before */
        slot = &events->slots[events->fresh++];
    }
    slot->alone = false;
    return slot;
}

/* An event that was allocated alone belongs to the caller. */
static irx__event_slot *take_out(irx__events *events, irx__event_slot *slot)
{
    IRX__QUEUE_REMOVE(events, slot);
    events->count_of[slot->event.kind]--;
    events->bytes_of[slot->event.kind] -= slot->event.length;
    if (!slot->alone) {
        slot->next = events->unused;
        events->unused = slot;
    }
    return slot;
}

irx__event_slot *irx__events_take_first(irx__events *events)
{
    return take_out(events, events->first);
}

static void discard(irx__events *events, irx__event_slot *slot)
{
    take_out(events, slot);
    if (slot->alone) {
        free(slot);
    }
}

/* Drops the events of life from `begin` to `end`, both included; all between them go too. */
static void drop_life(irx__events *events, irx__event_slot *begin, irx__event_slot *end)
{
    irx__event_slot *after = end->next;
    for (irx__event_slot *slot = begin, *next; slot != after; slot = next) {
        next = slot->next;
        if (is_life(slot->event.kind)) {
            discard(events, slot);
            events->dropped++;
            events->unreported++;
        }
    }
}

/* The first event of kind `begin` that is followed by one of kind `end`. */
static bool drop_first_pair(irx__events *events, irx_event_kind begin, irx_event_kind end)
{
    irx__event_slot *from = events->first;
    while (from && from->event.kind != begin) {
        from = from->next;
    }
    irx__event_slot *to = from ? from->next : NULL;
    while (to && to->event.kind != end) {
        to = to->next;
    }
    if (!to) {
        return false;
    }
    drop_life(events, from, to);
    return true;
}

static void drop_stopped(irx__events *events)
{
    irx__event_slot *slot = events->first;
    while (slot->event.kind != IRX_STOPPED) {
        slot = slot->next;
    }
    drop_life(events, slot, slot);
}

static void make_room_for_life(irx__events *events)
{
    size_t life = events->count_of[IRX_STARTED] + events->count_of[IRX_ELECTED] +
                  events->count_of[IRX_DRAINING] + events->count_of[IRX_OVERDUE] +
                  events->count_of[IRX_DEFEATED] + events->count_of[IRX_STOPPED];
    if (life < IRX__EVENTS_LIFE) {
        return;
    }
    if (!drop_first_pair(events, IRX_ELECTED, IRX_DEFEATED) &&
        !drop_first_pair(events, IRX_STARTED, IRX_STOPPED)) {
        drop_stopped(events); /* starts that timed out, one after the other */
    }
}

/* Drops the oldest of this kind. A role that follows tells the change from what was dropped. */
static void drop_oldest(irx__events *events, irx_event_kind kind)
{
    irx__event_slot *slot = events->first;
    while (slot->event.kind != kind) {
        slot = slot->next;
    }
    for (irx__event_slot *later = slot->next; kind == IRX_ROLE && later; later = later->next) {
        if (later->event.kind == IRX_ROLE) {
            later->event.previous = slot->event.previous;
            break;
        }
    }
    discard(events, slot);
}

static void drop_and_count(irx__events *events, irx_event_kind kind)
{
    drop_oldest(events, kind);
    events->dropped++;
    events->unreported++;
}

static void make_room_for_message(irx__events *events, const irx_event *event)
{
    while (events->count_of[event->kind] == IRX__EVENTS_MESSAGES ||
           (events->count_of[event->kind] > 0 &&
            events->bytes_of[event->kind] + event->length > IRX__EVENTS_MESSAGE_BYTES)) {
        drop_and_count(events, event->kind);
    }
}

void irx__events_make_room(irx__events *events, const irx_event *event)
{
    if (is_life(event->kind)) {
        make_room_for_life(events);
    } else if (event->kind == IRX_MESSAGE || event->kind == IRX_PACKET) {
        make_room_for_message(events, event);
    } else if (event->kind == IRX_VALUE && events->count_of[IRX_VALUE] > 0) {
        drop_oldest(events, IRX_VALUE); /* nothing is lost: the newest says it all */
    } else if (event->kind < IRX_VALUE && events->count_of[event->kind] == IRX__EVENTS_KIND) {
        drop_and_count(events, event->kind);
    }
}
