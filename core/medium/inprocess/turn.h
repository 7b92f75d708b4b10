/* The turn of a medium that answers from within this process: it is asked in calls and answers in
 * its loop's next turn, in the order of each seat's calls. A medium that begins with an irx__turn
 * has its connections, its queue of calls and its inbox here; what remains to it is what an
 * operation does to its store. */
#ifndef IRX_TURN_H
#define IRX_TURN_H

#include "medium/inprocess/calls.h"
#include "medium/inprocess/messages.h"
#include "medium/medium.h"
#include "os/wakeup.h"

#include <ev.h>

/* What the medium does in a turn. The last two may be null. */
typedef struct irx__turn_work {
    /* 0 with the store's epoch (command) or a process id (presence) in *id, or a negative IRX_E…
     * with *why. */
    int (*open)(irx_medium *medium, irx_channel which, irx_id *id, irx_error *why);
    /* 0 with *result (and *why where it has an error_code), or 1: another process is writing and
     * nothing was done. Then this call, and those of its seat behind it, are tried again a moment
     * later; after a quarter of a second give_up answers it instead. */
    int (*operate)(irx_medium *medium, irx_seat *seat, const irx_op *op, irx_result *result,
                   irx_error *why);
    void (*give_up)(irx_medium *medium, irx_seat *seat, const irx_op *op, irx_result *result,
                    irx_error *why);
    /* 0, IRX_ENOMEMBER, or what else kept it from leaving; 1 as above, and the answer after giving
     * up is IRX_EUNAVAILABLE. */
    int (*send)(irx_medium *medium, const irx__call *call);
    /* After the calls: puts what came from elsewhere into the inbox. It tells nothing. */
    void (*gather)(irx_medium *medium);
    /* After the messages: tells hints and ends of presence, until *closed. */
    void (*tell)(irx_medium *medium, const bool *closed);
} irx__turn_work;

typedef struct irx__turn {
    irx_medium_config config;
    const irx__turn_work *work;
    struct irx__turn_channel {
        bool up;
        bool opening;
        uint64_t generation;
    } channels[2];
    irx__calls calls;
    irx__messages inbox; /* told in the next turn; what comes in meanwhile has its turn later */
    irx__wakeup wakeup;  /* something is to be done in the next turn */
    struct ev_io woken;
    struct ev_timer deadline; /* of calls that wait for another process's writing */
    bool out_of_memory;       /* a call could not be queued: the command channel goes down */
    bool *closed;             /* set while telling: a sink may close us */
    bool is_fork;             /* in a forked child: nothing but memory is ours */
} irx__turn;

/* The medium must begin with its turn: `struct irx_medium { irx__turn turn; … }`. IRX_ESYSTEM. */
int irx__turn_begin(irx_medium *medium, const irx_medium_config *config, const irx__turn_work *work,
                    irx_error *error);
/* There is something to do in the next turn. From any thread. */
void irx__turn_wake(irx_medium *medium);

/* For the class as they stand. */
void irx__turn_connect(irx_medium *medium, irx_channel which, uint64_t generation);
void irx__turn_submit(irx_medium *medium, irx_seat *seat, const irx_op *op);
void irx__turn_send(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process, uint64_t ticket,
                    const void *bytes, size_t length);

/* Each is the turn's part of what the class has to do under this name. */
void irx__turn_disconnect(irx_medium *medium, irx_channel which);
void irx__turn_detach(irx_medium *medium, const irx_seat *seat);
/* Drops what waits and stops the watchers, which in a forked child are the parent's. The medium is
 * the caller's to free. */
void irx__turn_close(irx_medium *medium);
void irx__turn_forked(irx_medium *medium);

#endif
