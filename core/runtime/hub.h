/* One medium of the process, shared by the elections that are held there. */
#ifndef IRX_HUB_H
#define IRX_HUB_H

#include "engine/expiry.h"
#include "liveness/deafness.h"
#include "liveness/liveness.h"
#include "medium/medium.h"
#include "runtime/exit_watch.h"
#include "runtime/loop.h"

#include <ev.h>

typedef enum irx__hub_state { IRX__HUB_CLOSED, IRX__HUB_OPENING, IRX__HUB_UP } irx__hub_state;

typedef struct irx__hub_channel {
    irx__hub_state state;
    uint64_t generation; /* of the newest connect */
    uint32_t attempts;   /* failures in a row */
    irx_id id;           /* of the up */
    int down_code;       /* of the last failure */
    unsigned login;      /* the count of the one that the newest connect began with */
    bool lost;           /* closed at an election's request; the others are yet to hear */
    uint64_t lost_generation;
    irx_error lost_why;
} irx__hub_channel;

/* Who connects, and whether the application was asked for it (login.h). */
typedef struct irx__asking {
    irx__login login;
    int64_t lifetime_ms; /* of that; 0: until the next connect */
    int64_t renew_at_ns;
    bool awaited;   /* channels that are OPENING wait for it */
    bool asked;     /* and not answered yet */
    ev_timer timer; /* to ask, or to give an answer up */
} irx__asking;

/* Elections share it where URL, access, part, namespace, heartbeat, max_members and create_table are the
 * same, and the timeout where presence is a lease. */
typedef struct irx__hub {
    struct irx__hub *next;
    irx__loop *loop;
    irx_url url;
    irx__access access; /* holds its texts */
    irx__asking asking; /* who connects */
    char namespace_name[IRX_NAMESPACE_MAX + 1];
    int64_t heartbeat_ns;
    int64_t timeout_ns;
    uint32_t max_members;
    bool create_table;
    const irx_medium_class *class;
    unsigned part;
    irx_guarantee promised; /* under takeover: safe, as last told */
    bool may_roll_back;     /* every claim takes its term from the store's clock */
    irx_medium *medium;
    irx__hub_channel channels[2];
    irx__observations observations;
    irx__liveness liveness;
    irx__deafness deafness;
    bool watches_exits;     /* under any profile: a feature may want the steady lease of a child */
    irx__exit_watch *exits; /* null until deaths.c needs it */
    irx_election *elections;
    size_t active;       /* elections that take part */
    size_t in_flight;    /* operations and sends with a ticket, of all its elections, unanswered */
    int64_t answered_ns; /* when the last of those was answered */
    bool has_reported_other_user;
    irx_id reported_wait;   /* the last process or epoch that waits.c has reported */
    bool has_delayed_joins; /* perhaps; see flow.c */
    unsigned batches;       /* begun and not ended: one within another is a part of it */
    irx_election *touched;  /* in this batch */
} irx__hub;

/* All on the loop thread. */

/* seats.c: the first makes the hub, the last ends it. */
int irx__hub_join(irx_election *election, irx_error *error);
void irx__hub_leave(irx_election *election);

/* What its medium calls. */
irx_sink irx__hub_sink(irx__hub *hub);
/* The election's guarantee is the one that the store promises. */
void irx__hub_keep_promise(irx_election *election);

/* Everything that happens to elections happens in a batch. When it ends, all elections hear of a
 * connection that one of them gave up, connections that nobody needs are closed, and the
 * applications hear of their events. */
void irx__hub_begin(irx__hub *hub);
void irx__hub_end(irx__hub *hub);
/* This election's application may have something to hear at the end of the batch. */
void irx__hub_touch(irx_election *election);

void irx__hub_connect(irx__hub *hub, irx_channel channel);
void irx__hub_disconnect(irx__hub *hub, irx_channel channel, uint64_t generation);

/* Is it behind a transaction pooler, which gives it neither a presence nor notifications? */
static inline bool irx__hub_is_pooled(const irx__hub *hub)
{
    const irx__hub_channel *presence = &hub->channels[IRX_CHANNEL_PRESENCE];
    return presence->state != IRX__HUB_UP && presence->down_code == IRX_EUNSUPPORTED;
}

#endif
