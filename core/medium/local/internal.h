/* The parts of the local medium: what they share. */
#ifndef IRX_LOCAL_H
#define IRX_LOCAL_H

#include "base/queue.h"
#include "medium/inprocess/turn.h"
#include "medium/local/frame.h"
#include "medium/local/lock.h"
#include "medium/local/root.h"
#include "medium/local/text.h"
#include "medium/medium.h"
#include "os/endpoint.h"
#include "os/listener.h"

#include <ev.h>

/* A connection to another process's line, shared by the seats that watch its sessions and by all
 * that is said to them. */
typedef struct irx__local_link {
    struct irx__local_link *next;
    struct irx__local_link *previous;
    irx_medium *medium;
    irx_id line;
    int fd;
    unsigned users; /* that watch */
    bool is_spoken; /* something was said on it */
    bool is_broken; /* by the other end */
    uint64_t round; /* the last broadcast that was said on it */
    irx__messages out;
    irx__message_kept *written; /* the frame that is being written, and how far */
    size_t at;
    struct ev_io readable;
    struct ev_io writable;
} irx__local_link;

/* Somebody who watches a session of this process, or says something to it. */
typedef struct irx__local_listener {
    struct irx__local_listener *next;
    struct irx__local_listener *previous;
    irx_medium *medium;
    int fd;
    bool is_stranger; /* it has yet to send the line's secret */
    bool brought_news;
    unsigned char *come; /* what came and is no whole frame yet */
    size_t count;
    size_t room;
    struct ev_io readable;
} irx__local_listener;

typedef struct irx__local_listed irx__local_listed;

/* A sweep's progress through the locks of one election. */
typedef struct irx__local_sweep {
    irx_id epoch;
    int64_t epoch_ns;           /* when it first saw that epoch */
    int64_t due_ns;             /* of the next pass */
    irx__local_listed *pending; /* what this pass has yet to look at */
} irx__local_sweep;

/* seat->data */
typedef struct irx__local_seat {
    irx_medium *medium;
    irx_seat *seat;
    irx__local_presence presence;
    char path[IRX__LOCAL_NAME_MAX]; /* of the election, below the root */
    int64_t touched_ns;
    int wd; /* the watch of the election's directory; -1: not listened to */
    bool hinted;
    bool has_news;       /* for the other processes (news.c) */
    unsigned impatience; /* checks left that follow at once: something was heard */
    irx__local_link *link;
    struct ev_timer check;
    irx__local_sweep sweep;
} irx__local_seat;

struct irx_medium {
    irx__turn turn;
    irx__local_root root;
    IRX__QUEUE(irx_seat) seats;
    int lock_fd;     /* of the lock file, while an operation writes; here so that a forked child can
                        close it */
    bool is_checked; /* the root, in this turn: enough for what acquires nothing */
    bool is_resting; /* no election is started, and the root is closed */
    int notify_fd;
    bool is_deaf;      /* said so: no hints */
    bool spreads_news; /* the platform has no notifications (news.c) */
    bool has_news;     /* some seat may have */
    bool is_hinted;    /* some seat may be */
    struct ev_io heard;
    irx__listener called; /* the line of this process */
    irx__endpoint endpoint;
    irx_id line;    /* its name, the same for as long as the medium is open */
    bool is_mute;   /* said so: no line */
    uint64_t round; /* counts broadcasts */
    IRX__QUEUE(irx__local_listener) listeners;
    IRX__QUEUE(irx__local_link) links;
};

static inline irx__local_seat *irx__local_seat_of(const irx_seat *seat)
{
    return seat->data;
}

/* operation.c: carries out one operation. 1: another process is writing, nothing was done. */
int irx__local_operate(irx_medium *medium, irx__local_seat *seat, const irx_op *op,
                       irx_result *result, irx_error *why);
/* The answer to an operation that did not happen. */
void irx__local_refuse(irx_medium *medium, const irx_op *op, int code, irx_result *result);

/* True if that session of the election at this path is present through a seat of ours. */
bool irx__local_is_ours(const irx_medium *medium, const char *election, irx_id session);

/* forget.c: removes the election's directory, unless it has files. Every write makes it again. */
void irx__local_remove_if_empty(irx__local_seat *seat);

/* sweep.c: deletes the abandoned locks of the seat's election. */
void irx__local_sweep_if_due(irx__local_seat *seat);
void irx__local_sweep_drop(irx__local_seat *seat);

/* local.c: checks the root; where it is another one now, what hung on the old one is set
 * up anew. */
int irx__local_check(irx_medium *medium, irx_error *error);

/* line.c: the line of this process. Where it can not be had, watchers ask from time to time
 * instead, and no message reaches this process. */
void irx__local_line_open(irx_medium *medium);
void irx__local_line_close(irx_medium *medium);
/* Connects to another process's line; -1: nobody answers. */
int irx__local_line_call(const irx__local_root *root, irx_id line);
/* Names every line in the directory, this process's too. */
void irx__local_each_line(irx_medium *medium, void (*each)(irx_medium *medium, irx_id line));

/* link.c: connections to other processes' lines. */
/* Joins the seat to the connection to a line, to hear of its end; false where there is none. */
bool irx__local_link_join(irx__local_seat *seat, irx_id line);
void irx__local_link_leave(irx__local_seat *seat);
/* Says a frame on a line; a round (not 0) is said once. IRX_ENOMEMBER: nobody listens there;
 * IRX_ENOMEM, IRX_EUNAVAILABLE. */
int irx__local_link_say(irx_medium *medium, irx_id line, uint64_t round, const void *frame,
                        size_t size);
/* Ends each connection as soon as it has nothing left to write. */
void irx__local_links_rest(irx_medium *medium);
void irx__local_links_close(irx_medium *medium);

/* messages.c: 0, IRX_ENOMEMBER, or what else kept it from leaving. */
int irx__local_send(irx_medium *medium, const irx__call *call);
void irx__local_take_frame(irx_medium *medium, const irx__frame *frame);

/* hints.c: what happens in the directories. */
void irx__local_hints_close(irx_medium *medium);
void irx__local_hints_renew(irx_medium *medium); /* the directories are others now */
void irx__local_hints_listen(irx__local_seat *seat);
void irx__local_hints_ignore(irx__local_seat *seat);
void irx__local_hints_tell(irx_medium *medium, const bool *closed);

/* news.c: hints over the lines. All of these do nothing unless the medium `spreads_news`. */
/* The seat has changed its election. The others are told by the next irx__local_news_spread. */
void irx__local_news_note(irx__local_seat *seat);
void irx__local_news_spread(irx_medium *medium);
/* False if the frame is a message. */
bool irx__local_news_take(irx_medium *medium, const irx__frame *frame);
/* A process that exchanged news with this one has hung up. */
void irx__local_news_lost(irx_medium *medium);

/* watch.c: has the presence of a session ended? */
void irx__local_watch_init(irx__local_seat *seat);
void irx__local_watch(irx__local_seat *seat, irx_id session, int64_t every_ns);
void irx__local_unwatch(irx__local_seat *seat);
void irx__local_watch_heard(irx__local_seat *seat); /* something happened: look at once */
void irx__local_watch_look(irx__local_seat *seat);  /* the same, but only once */

#endif
