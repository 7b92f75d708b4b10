/* Queues events for an application that may never take them, and wakes the threads that wait for
 * one. It must never stall the loop, nor change the order of the events that it keeps.
 * events_room.c decides which ones go when the queue is full. They are counted, and one warning
 * says so. */
#include "runtime/events.h"

#include "base/error.h"
#include "os/clock.h"
#include "os/thread.h"

#include <stdlib.h>
#include <string.h>

static void make_locks(irx__events *events)
{
    irx__thread_cond_init(&events->arrived);
    pthread_mutex_init(&events->lock, NULL);
    pthread_mutex_init(&events->ready_lock, NULL);
}

int irx__events_init(irx__events *events)
{
    *events = (irx__events){.wakeup = IRX__WAKEUP_CLOSED};
    events->slots = malloc(IRX__EVENTS_SLOTS * sizeof *events->slots);
    if (!events->slots) {
        return IRX_ENOMEM;
    }
    make_locks(events);
    return 0;
}

/* Untouched slots are not free: as queues come and go, the heap's reuse makes them all resident. */
void irx__events_shrink(irx__events *events)
{
    irx__event_slot *few = events->fresh == 0 ? malloc(IRX__EVENTS_FEW * sizeof *few) : NULL;
    if (few) {
        free(events->slots);
        events->slots = few;
        events->is_shrunk = true;
    }
}

void irx__events_close_fd(irx__events *events)
{
    irx__wakeup_close(&events->wakeup);
}

/* The background thread was at rest at the fork, and a thread that takes an event takes it out of
 * the queue first. So every event that can be reached here is whole. */
void irx__events_free_forked(irx__events *events)
{
    for (irx__event_slot *slot = events->first, *next; slot; slot = next) {
        next = slot->next;
        if (slot->alone) {
            free(slot);
        }
    }
    free(events->slots);
}

void irx__events_free(irx__events *events)
{
    pthread_mutex_lock(&events->lock);
    events->closing = true;
    pthread_cond_broadcast(&events->arrived);
    while (events->waiters > 0) {
        pthread_cond_wait(&events->arrived, &events->lock);
    }
    pthread_mutex_unlock(&events->lock);
    irx__events_close_fd(events);
    pthread_mutex_destroy(&events->lock);
    pthread_mutex_destroy(&events->ready_lock);
    pthread_cond_destroy(&events->arrived);
    irx__events_free_forked(events);
}

/* ---- the queue ------------------------------------------------------------------------------- */

/* One that carries nothing. */
static bool already_waits(const irx__events *events, irx_event_kind kind)
{
    return (kind == IRX_MEMBERS || kind == IRX_LOGIN) && events->count_of[kind] > 0;
}

/* The warning says how many events a full queue lost, and comes before any other event. */
static void report_overflow(irx__events *events, irx_event *event)
{
    *event = (irx_event){.kind = IRX_WARNING};
    irx__error_set(&event->error, IRX_EOVERFLOW,
                   "%llu events were dropped because the application did not read them",
                   (unsigned long long)events->unreported);
    events->unreported = 0;
    events->overflowing = true;
}

/* Under the lock: queues an event that room was made for. */
static void append(irx__events *events, irx__event_slot *slot)
{
    IRX__QUEUE_APPEND(events, slot);
    events->count_of[slot->event.kind]++;
    events->bytes_of[slot->event.kind] += slot->event.length;
}

/* Only the events that can be reached from the first one are whole. */
void irx__events_begin_anew(irx__events *events)
{
    bool used[IRX__EVENTS_SLOTS] = {false};
    irx__event_slot *slot = events->first;
    *events = (irx__events){
        .slots = events->slots,
        .fresh = events->fresh,
        .is_shrunk = events->is_shrunk,
        .wakeup = IRX__WAKEUP_CLOSED,
        .ready = events->ready,
        .ready_argument = events->ready_argument,
    };
    make_locks(events);
    for (irx__event_slot *next; slot; slot = next) {
        next = slot->next;
        append(events, slot);
        if (!slot->alone) {
            used[slot - events->slots] = true;
        }
    }
    for (size_t i = 0; i < events->fresh; i++) {
        if (used[i]) {
            continue;
        }
        events->slots[i].next = events->unused;
        events->unused = &events->slots[i];
    }
}

static void tell_waiters(irx__events *events)
{
    irx__wakeup_signal(&events->wakeup);
    pthread_cond_signal(&events->arrived);
}

bool irx__events_push(irx__events *events, const irx_event *event)
{
    pthread_mutex_lock(&events->lock);
    bool was_empty = !events->first;
    if (already_waits(events, event->kind)) {
        pthread_mutex_unlock(&events->lock);
        return false;
    }
    irx__events_make_room(events, event);
    irx__event_slot *slot = irx__events_take_slot(events, event->kind);
    slot = slot ? slot : irx__event_new(event->kind, NULL, 0);
    if (!slot) {
        pthread_mutex_unlock(&events->lock);
        irx__events_miss(events);
        return false;
    }
    slot->event = *event;
    append(events, slot);
    if (was_empty) {
        tell_waiters(events);
    }
    pthread_mutex_unlock(&events->lock);
    return was_empty;
}

irx__event_slot *irx__event_new(irx_event_kind kind, const void *data, size_t length)
{
    irx__event_slot *slot = malloc(sizeof *slot + length);
    if (!slot) {
        return NULL;
    }
    *slot = (irx__event_slot){.event.kind = kind, .alone = true};
    if (length > 0) {
        slot->event.data = slot + 1;
        slot->event.length = length;
    }
    if (data && length > 0) {
        memcpy(slot + 1, data, length);
    }
    return slot;
}

bool irx__events_push_slot(irx__events *events, irx__event_slot *slot)
{
    pthread_mutex_lock(&events->lock);
    bool was_empty = !events->first;
    irx__events_make_room(events, &slot->event);
    append(events, slot);
    if (was_empty) {
        tell_waiters(events);
    }
    pthread_mutex_unlock(&events->lock);
    return was_empty;
}

void irx__events_miss(irx__events *events)
{
    pthread_mutex_lock(&events->lock);
    events->dropped++;
    events->unreported++;
    pthread_mutex_unlock(&events->lock);
}

/* Under the lock, with an event waiting. */
static int take_first(irx__events *events, irx_event **event)
{
    bool report = events->unreported > 0 && !events->overflowing;
    bool as_it_is = !report && events->first->alone;
    irx_event *copy = as_it_is ? &events->first->event : calloc(1, sizeof(irx__event_slot));
    if (!copy) {
        return IRX_ENOMEM; /* the event stays */
    }
    if (report) {
        report_overflow(events, copy);
    } else if (as_it_is) {
        irx__events_take_first(events);
    } else {
        *copy = irx__events_take_first(events)->event;
    }
    if (!events->first) {
        events->overflowing = false;
        events->unreported = 0;
        irx__wakeup_clear(&events->wakeup);
    } else {
        pthread_cond_signal(&events->arrived); /* another waiter may take the next */
    }
    *event = copy;
    return 0;
}

int irx__events_take(irx__events *events, irx_event **event, int timeout_ms)
{
    *event = NULL;
    int result = 0;
    struct timespec until = {0, 0};
    if (timeout_ms > 0) {
        until = irx__clock_wait_until(timeout_ms);
    }
    pthread_mutex_lock(&events->lock);
    events->waiters++;
    while (!events->first && !events->closing && !result) {
        if (timeout_ms < 0) {
            pthread_cond_wait(&events->arrived, &events->lock);
        } else if (timeout_ms == 0 ||
                   irx__thread_cond_wait(&events->arrived, &events->lock, &until)) {
            result = IRX_ETIMEOUT;
        }
    }
    if (events->closing) {
        result = IRX_ESTOPPED;
    } else if (events->first) {
        result = take_first(events, event);
    }
    events->waiters--;
    if (events->closing) {
        pthread_cond_broadcast(&events->arrived);
    }
    pthread_mutex_unlock(&events->lock);
    return result;
}

bool irx__events_waiting(irx__events *events)
{
    pthread_mutex_lock(&events->lock);
    bool waiting = events->first;
    pthread_mutex_unlock(&events->lock);
    return waiting;
}

uint64_t irx__events_dropped(irx__events *events)
{
    pthread_mutex_lock(&events->lock);
    uint64_t dropped = events->dropped;
    pthread_mutex_unlock(&events->lock);
    return dropped;
}

size_t irx__events_count(irx__events *events, irx_event_kind kind)
{
    pthread_mutex_lock(&events->lock);
    size_t count = events->count_of[kind];
    pthread_mutex_unlock(&events->lock);
    return count;
}

/* ---- telling that events wait ---------------------------------------------------------------- */

int irx__events_fd(irx__events *events)
{
    pthread_mutex_lock(&events->lock);
    /* Opened on demand: a thousand elections need no thousand descriptors. */
    if (events->wakeup.fd < 0 && irx__wakeup_open(&events->wakeup) == 0 && events->first) {
        irx__wakeup_signal(&events->wakeup);
    }
    int fd = events->wakeup.fd;
    pthread_mutex_unlock(&events->lock);
    return fd >= 0 ? fd : IRX_ESYSTEM;
}

void irx__events_on_ready(irx__events *events, void (*ready)(void *argument), void *argument)
{
    pthread_mutex_lock(&events->ready_lock);
    events->ready = ready;
    events->ready_argument = argument;
    pthread_mutex_unlock(&events->ready_lock);
}

void irx__events_call_ready(irx__events *events)
{
    pthread_mutex_lock(&events->ready_lock);
    if (events->ready) {
        events->ready(events->ready_argument);
    }
    pthread_mutex_unlock(&events->ready_lock);
}

void irx_event_free(irx_event *event)
{
    free(event);
}
