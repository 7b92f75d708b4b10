/* The bounded queue of events between the loop thread and the application. */
#ifndef IRX_EVENTS_H
#define IRX_EVENTS_H

#include "base/queue.h"
#include "interrex.h"
#include "os/wakeup.h"

#include <pthread.h>

enum {
    IRX__EVENTS_LIFE = 32, /* started, elected, draining, overdue, defeated, stopped */
    IRX__EVENTS_KIND = 8,  /* of leader, role, members, connected, login, warning, error: of each */
    IRX__EVENTS_SLOTS = IRX__EVENTS_LIFE + 7 * IRX__EVENTS_KIND,
    IRX__EVENTS_FEW = 4,                        /* the slots that irx__events_shrink leaves */
    IRX__EVENTS_MESSAGES = 1024,                /* and as many packets */
    IRX__EVENTS_MESSAGE_BYTES = 8 * 1024 * 1024 /* of their data */
};

typedef struct irx__event_slot {
    irx_event event; /* first: an event that was allocated alone is handed out as it is */
    struct irx__event_slot *next;
    struct irx__event_slot *previous;
    /* Null, or is called as the application takes the event. False withdraws it. */
    bool (*claim)(irx_election *election, uint64_t ticket);
    bool alone; /* allocated by irx__event_new, its data behind it; else one of the queue's slots */
} irx__event_slot;

typedef struct irx__events {
    pthread_mutex_t lock;
    pthread_cond_t arrived; /* also: closing, or a waiter left */
    irx__event_slot *slots; /* all of them; those from `fresh` on were never used */
    irx__event_slot *unused;
    size_t fresh;
    bool is_shrunk;
    IRX__QUEUE(irx__event_slot);
    size_t count_of[IRX_OVERDUE + 1];
    size_t bytes_of[IRX_OVERDUE + 1]; /* of data */
    uint64_t dropped;                 /* since the queue was made */
    uint64_t unreported;              /* of these: not told yet */
    bool overflowing;                 /* one warning until the queue is empty again */
    int waiters;
    bool closing;
    irx__wakeup wakeup; /* closed until somebody asks for its descriptor */

    pthread_mutex_t ready_lock; /* held while `ready` is called */
    void (*ready)(void *argument);
    void *ready_argument;
} irx__events;

int irx__events_init(irx__events *events);
/* For an unused queue that the loop thread reads in its next turn. It keeps the same events, but has
 * slots only for a few events of life. The others are allocated as they come, like messages. */
void irx__events_shrink(irx__events *events);
/* Ends every wait, then frees all. */
void irx__events_free(irx__events *events);
/* In a forked child; the locks may be held by threads that no longer exist. */
void irx__events_free_forked(irx__events *events);
/* In a forked child too: the events that waited in the parent wait here as well, and `ready` is
 * called here. */
void irx__events_begin_anew(irx__events *events);
void irx__events_close_fd(irx__events *events);

/* Queues a copy of an event that carries no data; never waits for the application, and never fails
 * unless the queue is shrunk. True when the queue was empty before. */
bool irx__events_push(irx__events *events, const irx_event *event);

/* An event of its own with a copy of the data (null with a length: room for it); null without
 * memory. Free it by irx_event_free(&slot->event), or queue it. */
irx__event_slot *irx__event_new(irx_event_kind kind, const void *data, size_t length);
/* Queues such an event, which is the queue's from here on. As above. */
bool irx__events_push_slot(irx__events *events, irx__event_slot *slot);
/* An event could not be made for want of memory: counts it as dropped. */
void irx__events_miss(irx__events *events);

/* As irx_election_next_event, but that it ends with IRX_ESTOPPED once the queue is being freed. */
int irx__events_take(irx__events *events, irx_event **event, int timeout_ms);
bool irx__events_waiting(irx__events *events);
uint64_t irx__events_dropped(irx__events *events);
size_t irx__events_count(irx__events *events, irx_event_kind kind); /* that wait */

int irx__events_fd(irx__events *events); /* made on demand; a negative IRX_E… */
void irx__events_on_ready(irx__events *events, void (*ready)(void *argument), void *argument);
void irx__events_call_ready(irx__events *events); /* on the loop thread */

/* events_room.c, under the queue's lock. */

/* Drops what has to go so that this event may be queued. */
void irx__events_make_room(irx__events *events, const irx_event *event);
/* A slot of the queue's own, for an event that room was made for. Null if a shrunk queue has none
 * for it. */
irx__event_slot *irx__events_take_slot(irx__events *events, irx_event_kind kind);
/* Takes out the first event; its slot is unused, or, allocated alone, the caller's. */
irx__event_slot *irx__events_take_first(irx__events *events);

#endif
