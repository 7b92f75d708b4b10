/* The application's requests that take time: to write its meta, send, publish or read the members. */
#ifndef IRX_OUTBOX_H
#define IRX_OUTBOX_H

#include "base/queue.h"
#include "interrex.h"
#include "interrex_engine.h"
#include "runtime/events.h"
#include "runtime/standing.h"

/* This bit is set in the ids of operations that the runtime asks for. The engine's ids count from
 * 1. */
#define IRX__REQUESTED UINT64_C(0x8000000000000000)

typedef enum irx__request_kind {
    IRX__REQUEST_META,
    IRX__REQUEST_SEND,
    IRX__REQUEST_PUBLISH,
    IRX__REQUEST_REFRESH
} irx__request_kind;

typedef enum irx__change {
    IRX__CHANGES_META,
    IRX__CHANGES_PRIORITY,
    IRX__CHANGES_ELIGIBILITY
} irx__change;

typedef IRX__QUEUE(struct irx__request) irx__requests;

typedef struct irx__request {
    struct irx__request *next;
    struct irx__request *previous;
    irx__request_kind kind;
    uint64_t number; /* the ticket, whether anybody holds it or not */
    uint64_t life; /* the start that it belongs to, counted from 1; 0: none was asked for (META) */
    irx__event_slot *told;                /* its IRX_SETTLED; null: nobody waits, or it was told */
    bool settled;                         /* kept only because a medium still reads the data */
    irx_audience audience;                /* SEND */
    irx_id to;                            /* SEND: session; none: everybody */
    bool yield;                           /* SEND: the leader is to give its leadership up, */
    irx_id successor;                     /* to this session; none: to whoever is next */
    bool is_frame;                        /* SEND: of a feature; it does not count as under way */
    irx_id process;                       /* of a frame: the presence of `to` */
    const struct irx__frame_hooks *hooks; /* of a frame */
    uint64_t cookie;                      /* of a frame, for its hooks */
    bool is_awaited;     /* of a frame: the store's answer is needed, and a close waits for it */
    irx__requests parts; /* of a batch of frames, which settle in its place */
    irx_token token;     /* PUBLISH: of the leadership it was asked under; SEND, yield: its term */
    irx_version version; /* PUBLISH of a steady holder, which numbers its values itself */
    int64_t repeats_until_ns; /* it is sent again until then; 0: never */
    bool is_deferred;         /* it waits for the next renewal, and the medium does not have it */
    bool may_have_landed;
    uint64_t after_op;      /* REFRESH: the last operation sent before; its rows may be stale */
    irx__change changes;    /* META: which part of the standing, */
    irx__standing standing; /* and all of it */
    size_t length;
    unsigned char data[];
} irx__request;

typedef struct irx__frame_hooks {
    void (*settle)(irx_election *election, const irx__request *frame, int code);
    /* Returns `first`, or a request whose parts are it and frames that were taken from the queue. */
    irx__request *(*batch)(irx__requests *queue, irx__request *first, size_t room);
} irx__frame_hooks;

/* Frees one that is in no list, untold. */
void irx__request_free(irx__request *request);

/* request_failure.c: the error message for this code. */
const char *irx__request_failure(const irx__request *request, int code);
/* The error code for this result. */
int irx__request_code(const irx_result *result);

typedef struct irx__outbox {
    /* under the election's lock */
    irx__requests asked; /* not looked at yet */
    uint64_t last_number;
    uint64_t lives;      /* starts that the application asked for */
    size_t under_way;    /* requests that are not settled */
    uint64_t life;       /* the start in force, written by the loop thread */
    uint64_t ended_life; /* the last one that has stopped */

    /* the loop thread's own */
    irx__requests open;   /* looked at; what becomes of them is not known yet */
    bool is_blocked;      /* the first of `asked` waits for its turn */
    uint64_t meta_number; /* of the last META taken over, 0: none */
    uint64_t join_id;     /* of the last JOIN sent, */
    uint64_t join_meta;   /* and the META that its row says */
    uint64_t last_index;  /* of the values that this steady leadership has numbered */
    irx_id checked_epoch; /* in which the store is known not to lack its value */
} irx__outbox;

/* All on the loop thread. */

/* Carries out the requests that came since, in the order of asking. A request that belongs to a
 * start of which the engine has not heard yet waits, and so does one that flow.c blocks. */
void irx__outbox_take(irx_election *election);
/* Takes over a frame. One that `overtakes` is sent at once, others by irx__outbox_take. */
void irx__outbox_add_frame(irx_election *election, irx__request *frame, bool overtakes);
/* Does any request of this start wait? */
bool irx__outbox_has_asked(irx_election *election);

/* The engine sent a JOIN. */
void irx__outbox_joining(irx_election *election, const irx_op *op);
/* A result came, of the engine's or of one asked for here. */
void irx__outbox_result(irx_election *election, const irx_result *result);
/* Settles the refreshes that this result of the engine's answers. True if one still waits. */
bool irx__outbox_refreshed(irx_election *election, const irx_result *result, bool has_rows);
/* The outcome of a send with this ticket. */
void irx__outbox_sent(irx_election *election, uint64_t ticket, int code);
/* The command channel is closed: what was on its way may or may not have arrived. */
void irx__outbox_cut(irx_election *election);
/* The engine stopped: whatever is open settles. */
void irx__outbox_stopped(irx_election *election);

/* Finds an open request; settles and frees one. `text` null: the usual one. */
irx__request *irx__outbox_find(const irx_election *election, irx__request_kind kind,
                               uint64_t number);
void irx__outbox_finish(irx_election *election, irx__request *request, int code, const char *text);

/* publishes.c */
void irx__publishes_take(irx_election *election, irx__request *request);
void irx__publishes_result(irx_election *election, const irx_result *result);
/* Keeps a failed request for the next renewal. False if it is none that may be sent again. */
bool irx__publishes_defer(irx_election *election, irx__request *request, bool may_have_landed);
void irx__publishes_elected(irx_election *election);
/* `stored` is the version of the store's value. */
void irx__publishes_renewed(irx_election *election, irx_version stored);
void irx__publishes_defeated(irx_election *election);

/* In a forked child, where nothing was started yet: the parent's requests are made here too. */
void irx__outbox_begin_anew(irx__outbox *outbox);

/* Frees what is left, untold. The election has no seat any more. */
void irx__outbox_free(irx__outbox *outbox);

/* send.c. The presence that this process is under, none while it has none. */
irx_id irx__own_process(const irx_election *election);
/* The presence that this member's row names: under exclusion by the kernel each session has its
 * own. */
irx_id irx__own_presence(const irx_election *election);
/* The presence of a session, or none. */
irx_id irx__process_of(const irx_election *election, irx_id session);
/* As the next, for a receiver whose presence is known. */
int irx__send_message_to(irx_election *election, const irx_message *message, irx_id process,
                         uint64_t ticket);
/* For a short message of the runtime's own, which may be lost. */
void irx__post_message(irx_election *election, irx_message *message, irx_id process);
/* Encodes a message and hands it to the medium; 0, or why it can not leave. */
int irx__send_message(irx_election *election, const irx_message *message, uint64_t ticket);

#endif
