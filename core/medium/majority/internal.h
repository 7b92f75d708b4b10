/* Several stores as one medium: what its files share, and what a kind of it brings along. */
#ifndef IRX_MAJORITY_INTERNAL_H
#define IRX_MAJORITY_INTERNAL_H

#include "medium/majority/caught_up.h"
#include "medium/majority/heritage.h"
#include "medium/server/server.h"

#include <ev.h>

typedef enum irx__link { IRX_LINK_CLOSED, IRX_LINK_OPENING, IRX_LINK_UP } irx__link;

/* One of the servers. */
typedef struct irx__part {
    irx_medium *whole;
    irx_medium *medium; /* of the kind's class */
    irx_url url;
    irx__link links[2]; /* by irx_channel */
    bool has_failed[2]; /* since the whole began to connect, though it may be opening again */
    irx_id epoch;
    bool is_own;    /* this process keeps it */
    bool is_vacant; /* there is no such server, at present */
    bool warned;    /* that it is missing */
} irx__part;

/* The ids of writes. An application's publish has the top bit already, and the engine's ids have neither. */
#define IRX__OF_PUBLISH (UINT64_C(1) << 63)
#define IRX__OF_LEADER                                                                             \
    (UINT64_C(1) << 62) /* m->writes, beside an operation or ahead of a publish */

/* A value on its way to the servers. */
typedef struct irx__publish {
    struct irx__publish *next;
    struct irx__publish *previous;
    irx_op op;
    irx__majority_publish state;
} irx__publish;

/* What we keep of an election: seat->data. */
typedef struct irx__quorum_seat {
    irx__majority majority;
    irx__catch_up catch_up;
    irx_op join;       /* the last one; id 0: it takes no part */
    unsigned replaced; /* operations that another one replaced before they were decided */
    irx_seat places[IRX_MAJORITY_SERVERS_MAX]; /* its place at each server; the owner is the seat */
    IRX__QUEUE(irx__publish) publishes;
    irx_op postponed; /* a release that waits for the publishes before it to leave; id 0: none */
    void *value;      /* what it writes as a leader */
    size_t value_length;
    irx_version value_version;
} irx__quorum_seat;

/* What the stores are. */
typedef struct irx__majority_kind {
    const irx_medium_class *class; /* of the medium that reaches one of them */
    /* Fills in the URL of each; their number. */
    int (*split_url)(const irx_url *url, irx__part parts[IRX_MAJORITY_SERVERS_MAX]);
    bool talks; /* they carry messages */
    bool keeps_no_value;
} irx__majority_kind;

struct irx_medium {
    irx__server server;
    const irx__majority_kind *kind;
    void *own;            /* the kind's */
    const char *outsider; /* why this process keeps none of the stores, where it could; else null */
    bool is_changing;     /* its voters, and the change is not complete */
    int count;
    int vacant; /* of these */
    irx__part parts[IRX_MAJORITY_SERVERS_MAX];
    bool wanted[2];   /* by irx_channel: the runtime has asked for it */
    bool up[2];       /* and was told so */
    irx_id process;   /* of our presence, the same at every server */
    ev_timer attempt; /* to connect to those that are missing */
    irx_seat *telling;
    irx_seat *answered; /* whose answer is being taken; null once it has left */
};

/* ---- whole.c: what a kind's class is made of ------------------------------------------------- */

int irx__quorum_open(const irx_medium_config *config, const irx__majority_kind *kind,
                     irx_medium **medium, irx_error *error);
void irx__quorum_log_in(irx_medium *medium);
int irx__quorum_attach(irx_medium *medium, irx_seat *seat, irx_error *error);
void irx__quorum_detach(irx_medium *medium, irx_seat *seat);
void irx__quorum_close(irx_medium *medium);
/* One server less, or another one in its place, whose URL the part has by now. */
void irx__quorum_vacate(irx__part *part);
void irx__quorum_occupy(irx__part *part);
void irx__quorum_forked(irx_medium *medium);

/* ---- links.c: the connections to all servers ------------------------------------------------- */

void irx__quorum_links_init(irx_medium *medium);
void irx__quorum_connect(irx_medium *medium, irx_channel channel, uint64_t generation);
void irx__quorum_disconnect(irx_medium *medium, irx_channel channel);
/* Each server that is missing is called, and none that is there is left. */
void irx__quorum_call_missing(irx_medium *medium);
void irx__quorum_hang_up(irx__part *part);
/* What each server's medium tells of them. */
void irx__quorum_up(void *part, irx_channel channel, uint64_t generation, irx_id id);
void irx__quorum_down(void *part, irx_channel channel, uint64_t generation, const irx_error *why);
/* A server that swallowed one request will swallow the next. */
void irx__quorum_drop(irx__part *part, const irx_error *why);

/* ---- missing.c: error messages for a missing majority ---------------------------------------- */

/* Is the operation under way undecided, and without this server's answer? */
bool irx__quorum_awaits(const irx__majority *m, int server);
/* `why` is the trouble of the server whose loss left too few on this channel. */
void irx__quorum_explain_loss(const irx_medium *medium, irx_channel channel, const irx_error *why,
                              irx_error *whole);
/* This server will not answer the seat's operation. False: a majority still may. */
bool irx__quorum_explain_failure(const irx__part *part, const irx_seat *seat, irx_error *why);
void irx__quorum_explain_silence(const irx_medium *medium, irx_error *why);

/* ---- caught_up.c ----------------------------------------------------------------------------- */

irx__catching irx__quorum_catch_up(irx_medium *medium, irx_seat *seat, uint64_t after_op);
/* Has the runtime ask that again. */
void irx__quorum_progress(const irx_medium *medium, irx_seat *seat);
/* irx__quorum_result, followed by irx__quorum_progress. */
void irx__quorum_answer(void *part, irx_seat *place, const irx_result *result,
                        const irx_error *why);

/* ---- operations.c ---------------------------------------------------------------------------- */

void irx__quorum_submit(irx_medium *medium, irx_seat *seat, const irx_op *op);
/* Submits the operation that was postponed, if there is one. */
void irx__quorum_resume(irx_medium *medium, irx_seat *seat);
void irx__quorum_result(void *part, irx_seat *place, const irx_result *result,
                        const irx_error *why);
/* A server that comes late learns who takes part: who reads it would miss them. */
void irx__quorum_introduce(irx__part *part);
/* Nothing that is under way is told any more. */
void irx__quorum_forget(irx_medium *medium);

/* ---- messages.c: by way of one server -------------------------------------------------------- */

void irx__quorum_send(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                      uint64_t ticket, const void *bytes, size_t length);
void irx__quorum_send_sign(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                           uint64_t ticket, const void *bytes, size_t length);
/* What each server's medium tells of them. */
void irx__quorum_message(void *part, irx_seat *place, const void *bytes, size_t length);
void irx__quorum_sent(void *part, irx_seat *place, uint64_t ticket, int code);

/* ---- value.c: the published value ------------------------------------------------------------ */

void irx__quorum_publish(irx_medium *medium, irx_seat *seat, const irx_op *op);
/* A publish has not left yet, since it waits for a stamp. */
bool irx__quorum_holds_back(const irx__quorum_seat *mine);
/* After each operation and each answer: the leader's servers that lack its value get it. */
void irx__quorum_spread(irx_medium *medium, irx_seat *seat);
/* True: this answers a write, and has the id now that irx__majority_written expects. */
bool irx__quorum_written(irx_seat *seat, int server, irx_result *answer);
/* Tells the end of each publish that has one. Sets `telling`, which is null afterwards if the seat left. */
void irx__quorum_settle(irx_medium *medium, irx_seat *seat);
/* That server will not answer what it was asked. */
void irx__quorum_unpublished(irx__part *part);
/* Gives the seat the newest value that a majority has; its version. */
irx_version irx__quorum_take_value(irx_seat *seat);
void irx__quorum_forget_publishes(irx__quorum_seat *mine);

#endif
