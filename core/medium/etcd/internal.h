/* The parts of the etcd medium: what they share. */
#ifndef IRX_ETCD_H
#define IRX_ETCD_H

#include "base/url_parts.h"
#include "medium/document/document.h"
#include "medium/etcd/answer.h"
#include "medium/etcd/history.h"
#include "medium/etcd/txn.h"
#include "medium/http/http.h"
#include "medium/inprocess/calls.h"
#include "medium/inprocess/kept.h"
#include "medium/seat.h"
#include "medium/server/server.h"

/* Our connections: operations have one, and the presence has two, since a watch takes a whole one.
 * The last is open only while etcd's metrics are read, so that they delay nothing else. */
enum { IRX_ETCD_COMMAND, IRX_ETCD_LEASE, IRX_ETCD_NEWS, IRX_ETCD_METRICS, IRX_ETCD_LANES };

/* A connection to whichever member of the cluster answers. */
typedef struct irx__etcd_lane {
    irx_medium *medium;
    irx__http *http;
    irx__tls_client *tls; /* null: plain */
    irx__resolver *resolver;
    unsigned member; /* of the URL's list */
    irx__url_server server;
    char named[264];  /* "host:port", as the Host header has it */
    bool is_ready;    /* open, logged in, and not failing */
    bool skips_login; /* we have a user, but authentication was off when it last tried */
    char *login;      /* all headers, with its token; null: none. The watch uses the lease's */
} irx__etcd_lane;

/* The header by which a member without a leader says so at once. */
#define IRX__ETCD_NEEDS_LEADER "Grpc-Metadata-hasleader: true\r\n"

enum {
    IRX__ETCD_ITEMS_MAX = 128, /* of a transaction: etcd's default for --max-txn-ops */
    IRX__ETCD_CALL_ITEMS = 4   /* the most that one call reads, or has in a nested transaction */
};

typedef struct irx__etcd_seat irx__etcd_seat;

/* The member table of an election, for all its seats in this process. */
typedef struct irx__etcd_table {
    size_t seats;
    int64_t revision;          /* at which etcd confirmed it; 0: none is known */
    irx__shared_table *shared; /* null: likewise */
    irx__table view;           /* of the rows that `shared` owns */
    irx__table draft;          /* with the last JOINs and LEAVEs that were sent */
    size_t editors;            /* how many those were */
    uint64_t written_in;       /* the last batch that writes any key of the election */
    uint64_t deferred_in;      /* the batch for which the next edits have waited; 0: none */
} irx__etcd_table;

/* Every write up to `revision` was applied before `at_ns`. */
typedef struct irx__etcd_checkpoint {
    int64_t revision;
    int64_t at_ns;
} irx__etcd_checkpoint;

/* A sweep's progress through the lock records of one election. */
typedef struct irx__etcd_pass {
    int64_t due_ns;               /* when the next page is read; 0: there is no checkpoint yet */
    char after[IRX_NAME_MAX + 1]; /* the last name that was read; empty at the start */
    irx__etcd_checkpoint recent;  /* from the end of the previous pass */
    irx__etcd_checkpoint earlier; /* for leases that are longer than a pass */
    bool keeps_earlier;           /* a lease that is timed from `earlier` has not run out */
} irx__etcd_pass;

/* What a seat has seen of the beacon that a record names. */
typedef struct irx__etcd_sight {
    irx_id beacon;
    bool has_ended;     /* a reading has lacked it */
    int64_t since_ns;   /* a reading on this connection had it then; 0: none has */
    bool shows_renewal; /* it has outlasted its lease since then, and no result has told that yet */
    bool is_timed;      /* the stopwatch was read after its end */
    int64_t last_ns;    /* as in irx__quiet */
} irx__etcd_sight;

/* seat->data: what we know of its election, and what waits to be done there. */
struct irx__etcd_seat {
    irx_seat *seat;
    irx_id id; /* in news */
    irx__calls calls;
    /* The first call waits for a batch, or is a part of one. */
    bool is_waiting;
    bool is_sent;
    irx__etcd_seat *next;
    irx__etcd_seat *previous;
    size_t first; /* of its items in that batch */
    /* The election, as it was at these revisions. */
    bool is_known;
    bool is_hinted;  /* somebody has changed it since the table was asked for */
    bool asks_value; /* its record has named one, which most never do */
    irx__kept kept;  /* its table is empty, but for a guess's draft */
    irx__etcd_table *table;
    int64_t record_revision;
    int64_t table_revision; /* on which the guess rests */
    int64_t value_revision;
    irx__document_leases leases; /* that the record names */
    irx_id asked_beacon;         /* by the last reading */
    irx__etcd_sight sight;
    irx_id relies_on;   /* a beacon of ours that the stored record may name */
    int64_t renewed_ns; /* when its last claim or renewal was confirmed */
    irx_id absent;      /* a presence of ours that the store did not have */
    /* The first call, as it was carried out on that. */
    bool is_guess;      /* it has changed `kept`, which etcd is yet to confirm */
    bool checks_self;   /* it follows from whether its sender is present */
    bool is_fresh;      /* what it rests on was read for this call */
    bool is_quiet;      /* a renewal that writes nothing */
    bool is_routine;    /* a renewal that nothing speaks against */
    unsigned conflicts; /* how often another write came first */
    irx_result result;
    irx_error why;
    irx__kept_effect effect;
    irx__etcd_pass pass;
};

typedef struct irx__etcd_batch {
    IRX__QUEUE(irx__etcd_seat) waiting; /* for the next one */
    ev_timer flush;   /* fed, never started: runs once the loop's present round is over */
    size_t items_max; /* halved whenever etcd finds them too many */
    bool is_sent;     /* and not answered */
    bool is_routine;  /* so are all of its parts, which are not nested then */
    uint64_t number;
    IRX__QUEUE(irx__etcd_seat) sent; /* its seats that are not answered, expired or detached */
    size_t count; /* of its parts, each of which serves one seat or several of an election */
    size_t items; /* of all parts */
    bool lists;   /* the presences are asked for, behind the parts */
} irx__etcd_batch;

typedef struct irx__etcd_lease {
    int64_t id; /* 0: none */
    bool is_up; /* the key of our presence hangs on it */
    int64_t ttl_s;
    int64_t next_id;   /* of the lease to which the key is moving; 0: none */
    int64_t asked_s;   /* the TTL of the last grant that was sent */
    int64_t held_ns;   /* when etcd last confirmed a claim or a renewal of this process; 0: never */
    int64_t asked_ns;  /* when its grant or its last renewal was sent */
    int64_t until_ns;  /* etcd does not let it run out before */
    ev_timer deadline; /* by which it is renewed */
} irx__etcd_lease;

enum { IRX__ETCD_MARKERS = 8 }; /* one for each length of lease that is in use */

enum {
    IRX__ETCD_STOPWATCH_S =
        3600, /* readers rely on this TTL, so it is a part of the stored format */
    /* The least that a second of an etcd lease lasts, since etcd's clock may be faster than ours. */
    IRX__ETCD_LEASE_SECOND_NS = 990000000
};

typedef struct irx__etcd_marker {
    irx_id id;    /* none: its lease has no key */
    irx_id epoch; /* in which it was made */
    int64_t lease;
    int64_t ttl_s;
    int64_t granted_s; /* etcd lengthens a lease that would not outlast one of its elections */
    bool is_asking;    /* a request about it is unanswered */
    int64_t asked_ns;  /* when its grant or its last refresh was sent */
    int64_t until_ns;  /* etcd keeps its key at least until then; 0: it may have none */
} irx__etcd_marker;

/* All processes that are present in a namespace. */
typedef struct irx__etcd_presences {
    irx_id *all;
    size_t count;
} irx__etcd_presences;

/* Told the node's history, or null if its metrics could not be read. */
typedef void irx__etcd_surveyed(void *owner, const irx__etcd_history *history);

typedef struct irx__etcd_survey {
    irx__etcd_surveyed *tell; /* null: none is under way */
    void *owner;
    int64_t revision; /* at which the last one began */
    int64_t step;     /* revisions until the next one, unless `due_ns` comes first */
    int64_t due_ns;
    int64_t warned_bytes; /* in use at the last warning; 0: all was well since */
} irx__etcd_survey;

enum { IRX__ETCD_PAGE_MAX = 32 };

/* The page of lock records that is being swept. */
typedef struct irx__etcd_sweep {
    irx__etcd_seat *owner; /* of the locks; null: it was dropped */
    bool is_asking;        /* a request is unanswered */
    size_t count;          /* of `expired` */
    struct {
        char name[IRX_NAME_MAX + 1];
        int64_t revision;
    } expired[IRX__ETCD_PAGE_MAX];
} irx__etcd_sweep;

struct irx_medium {
    irx__server server;
    irx__etcd_lane lanes[IRX_ETCD_LANES];
    unsigned member; /* which one to try next */
    bool is_up;      /* the command channel */
    irx_id epoch;
    int64_t epoch_revision;
    irx_id cluster;   /* whose epoch that is */
    int64_t revision; /* the highest that we have seen of it */
    irx__etcd_batch batch;
    ev_timer deadline; /* of the operation that expires first, or earlier */
    int64_t earliest_ns;
    irx_id process; /* what our presence is called; none: there is none */
    irx__etcd_lease lease;
    irx__etcd_marker markers[IRX__ETCD_MARKERS];
    irx__etcd_marker beacon;
    irx__etcd_marker stopwatch;
    bool is_timing;   /* a question about the stopwatch of another process is unanswered */
    unsigned watches; /* that etcd has confirmed on the news lane */
    ev_timer watch;
    bool is_looking;
    irx__etcd_survey survey;
    irx__etcd_sweep sweep;
};

/* ---- etcd.c: lanes and keys ------------------------------------------------------------------ */

/* Writes "<namespace>/<kind>/<rest>" into `key`, which has IRX__ETCD_KEY_MAX bytes. */
void irx__etcd_key(const irx_medium *medium, const char *kind, const char *rest, char *key);
void irx__etcd_process_key(const irx_medium *medium, irx_id process, char *key);
void irx__etcd_delete_election(const irx_medium *medium, const char *name, irx__etcd_txn *txn);

/* Connects to the node whose turn it is. */
void irx__etcd_open_lane(irx__etcd_lane *lane);
void irx__etcd_close_lane(irx__etcd_lane *lane);

/* ---- question.c: what the medium itself asks ------------------------------------------------- */

/* Made by malloc with `answered` set, often as the head of a larger thing. Where the answer is an error,
 * or late, the lane fails, unless nobody asked for one (`answered` null). */
typedef struct irx__etcd_question {
    irx__http_request base;
    irx__etcd_lane *lane;
    bool recurs; /* it is asked again anyway, so a refused token only costs a new login */
    void (*answered)(irx_medium *medium, struct irx__etcd_question *question,
                     const irx__etcd_answer *answer);
} irx__etcd_question;

/* Takes the question and the body, either of which may be null: memory is out. */
void irx__etcd_ask(irx__etcd_lane *lane, irx__etcd_question *question, const char *path, char *body,
                   size_t length);
void irx__etcd_ask_txn(irx__etcd_lane *lane, irx__etcd_question *question, irx__etcd_txn *txn);
/* The same for a request whose answer is its maker's to read. */
void irx__etcd_send(irx__etcd_lane *lane, irx__http_request *request, const char *path, char *body,
                    size_t length);
void irx__etcd_fail(irx__etcd_lane *lane, int code, const char *what);
void irx__etcd_fail_for(irx__etcd_lane *lane, const irx_error *why);
/* irx__etcd_read for an answer on this lane, whose state can explain an error or change its meaning. */
int irx__etcd_read_on(const irx__etcd_lane *lane, unsigned status, const char *body, size_t length,
                      irx__etcd_answer *answer, irx__etcd_meaning *meaning, irx_error *why);
/* An error was answered: sees to another member, a new login or smaller batches, where those help. */
void irx__etcd_suffer(irx__etcd_lane *lane, irx__etcd_meaning meaning, const irx_error *why);

/* ---- greeting.c: from an open connection to a channel that is up ----------------------------- */

/* Logs in where that has to be, then goes on with what the lane is for. */
void irx__etcd_greet(irx__etcd_lane *lane);
/* The login was answered with "authentication is not enabled": goes on without, as etcd's own client does. */
void irx__etcd_skip_login(irx__etcd_lane *lane);
/* The headers for the token in this answer, which the caller frees; null where it has no fit one. */
char *irx__etcd_login_of(const irx__etcd_answer *answer);
/* False where the answer to a batch comes from another store than the one that we greeted, or from an
 * earlier state of it: the command lane fails. */
bool irx__etcd_is_same(irx_medium *medium, const irx__etcd_answer *answer);

/* ---- operation.c ----------------------------------------------------------------------------- */

void irx__etcd_submit(irx_medium *medium, irx_seat *seat, const irx_op *op);
void irx__etcd_send_sign(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                         uint64_t ticket, const void *bytes, size_t length);
void irx__etcd_send_message(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                            uint64_t ticket, const void *bytes, size_t length);
/* All that is under way or waits for this seat is told to nobody. */
void irx__etcd_drop(irx_medium *medium, irx__etcd_seat *mine);
void irx__etcd_operations_init(irx_medium *medium);

/* A seat's first call as a part of a batch, and what came of it. The seat may be gone after either of
 * the last two. */
void irx__etcd_write_call(const irx_medium *medium, irx__etcd_seat *mine, irx__etcd_txn *txn);
void irx__etcd_call_answered(irx_medium *medium, irx__etcd_seat *mine,
                             const irx__etcd_answer *answer, const irx__etcd_presences *present);
void irx__etcd_call_failed(irx_medium *medium, irx__etcd_seat *mine, irx__etcd_meaning meaning,
                           const irx_error *why);

/* ---- batch.c: the calls of many seats in one transaction ------------------------------------- */

/* The seat's first call goes with a batch, behind those that wait or `ahead` of them. */
void irx__etcd_enqueue(irx_medium *medium, irx__etcd_seat *mine, bool ahead);
/* It waits no longer, neither for a batch nor for an answer. */
void irx__etcd_dequeue(irx_medium *medium, irx__etcd_seat *mine);
void irx__etcd_flush_soon(irx_medium *medium);
void irx__etcd_batch_init(irx_medium *medium);
/* Its connection has ended, and all seats were dropped. */
void irx__etcd_batch_end(irx_medium *medium);

/* ---- known.c: what a seat knows of its election ---------------------------------------------- */

void irx__etcd_forget(irx__etcd_seat *mine);
/* Can one reading serve this operation and others of its election? */
bool irx__etcd_shares_reading(const irx_op *op);
/* Asks for all that an operation has to know, as far as it has changed. The seats behind this one in
 * the batch share the answer. */
void irx__etcd_inquire(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                       irx__etcd_txn *txn);
/* Takes what was answered to that; `is_known` says whether it was enough. IRX_EFOREIGN,
 * IRX_EPROTOCOL, IRX_ENOMEM: nothing is known. */
int irx__etcd_learn(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                    const irx__etcd_answer *answer, irx_error *error);
/* The list that is item `index`, which the caller frees. False unless all of it was read: whoever is
 * not in it counts as gone. */
bool irx__etcd_learn_presences(const irx_medium *medium, const irx__etcd_answer *answer,
                               size_t index, irx__etcd_presences *present);
bool irx__etcd_is_present(const irx__etcd_presences *present, irx_id process);
/* Carries an operation out on what is known. `present` is null unless it asks for the others. */
void irx__etcd_guess(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                     const irx__etcd_presences *present);
/* The same on `kept` as it is, without marking a guess. */
void irx__etcd_operate(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                       const irx__etcd_presences *present);
void irx__etcd_put_table(const irx_medium *medium, const irx_seat *seat, const irx__table *table,
                         irx__etcd_txn *txn);
/* Writes what a guess follows from, and what it changes. */
void irx__etcd_write_conditions(const irx_medium *medium, const irx__etcd_seat *mine,
                                const irx_op *op, irx__etcd_txn *txn);
void irx__etcd_write_guess(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                           irx__etcd_txn *txn);
/* The guess was right. Errors as those of irx__etcd_learn. */
int irx__etcd_settle(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                     const irx__etcd_answer *answer, irx_error *error);
/* The guess was wrong. */
void irx__etcd_take_back(irx__etcd_seat *mine, const irx_op *op);
/* Has this operation to know who is present, beside its sender? */
bool irx__etcd_asks_others(const irx_op *op);

/* ---- table.c: one copy of a member table for all its seats ----------------------------------- */

/* Gives an attached seat its `table`. False without memory. */
bool irx__etcd_share_table(irx_medium *medium, irx__etcd_seat *mine);
void irx__etcd_leave_table(irx__etcd_seat *mine);
/* The store has none, or may be another store. */
void irx__etcd_clear_table(irx__etcd_table *table);
/* Takes the rows of `confirmed` and leaves it empty. IRX_ENOMEM changes nothing. */
int irx__etcd_adopt_table(irx__etcd_table *table, irx__table *confirmed, int64_t revision);
/* Takes what that item of the answer found. IRX_EFOREIGN, IRX_EPROTOCOL, IRX_ENOMEM change nothing. */
int irx__etcd_learn_table(irx__etcd_table *table, const irx__etcd_answer *answer, size_t item);
/* Replaces `draft` with a copy that may be changed. IRX_ENOMEM leaves it empty. */
int irx__etcd_draft_table(const irx__etcd_table *table, irx__table *draft);
/* As irx__kept_hand, with the shared table. */
void irx__etcd_hand(const irx__etcd_seat *mine, irx_result *result, irx_error *why);

/* ---- edits.c: many JOINs and LEAVEs in one write --------------------------------------------- */

bool irx__etcd_is_edit(const irx_op *op);
/* Those of `first` and of the seats behind it in the batch. */
void irx__etcd_write_edits(const irx_medium *medium, irx__etcd_seat *first, irx__etcd_txn *txn);

/* ---- presence.c ------------------------------------------------------------------------------ */

/* Goes on with what a presence needs, now that one of its lanes is ready. */
void irx__etcd_appear(irx_medium *medium);
/* etcd has confirmed a claim or a renewal, so the presence needs its short lease. */
void irx__etcd_note_holding(irx_medium *medium);
/* Ends the presence, where there is one. */
void irx__etcd_vanish(irx_medium *medium);
void irx__etcd_presence_init(irx_medium *medium);
/* The body of a request about a lease, or null. */
char *irx__etcd_lease_body(const char *name, int64_t value, size_t *length);

/* ---- markers.c ------------------------------------------------------------------------------- */

/* Whether etcd surely keeps it until after this time. */
bool irx__etcd_outlasts(const irx_medium *medium, const irx__etcd_marker *marker, int64_t at_ns);
/* False while a request about it is unanswered or recent. */
bool irx__etcd_marker_is_due(const irx_medium *medium, const irx__etcd_marker *marker,
                             int64_t now_ns);
/* Extends it, or replaces it if it may have ended. */
void irx__etcd_keep_marker(irx_medium *medium, irx__etcd_marker *marker, int64_t ttl_s,
                           bool has_key);
/* Creates or extends the marker for this operation's lease, if it needs one. */
void irx__etcd_refresh_marker(irx_medium *medium, const irx_op *op);
/* A marker that surely outlasts the lease which this operation asks for, or none. */
irx_id irx__etcd_marker_for(const irx_medium *medium, const irx_op *op);
/* The command lane has closed, so its requests get no answers. */
void irx__etcd_markers_cut(irx_medium *medium);

/* ---- beacon.c: renewals without a write ------------------------------------------------------ */

/* Creates or extends the beacon and the stopwatch, if this operation could be a quiet renewal. */
void irx__etcd_refresh_beacon(irx_medium *medium, const irx_seat *seat, const irx_op *op);
/* What the record names after such a renewal; no beacon if the renewal has to be written. */
irx__document_leases irx__etcd_beacon_for(const irx_medium *medium, const irx_seat *seat,
                                          const irx_op *op);
/* Makes the seat's first call conditional on the beacon that it renews by, unless that is *checked. */
void irx__etcd_if_beacon(const irx_medium *medium, const irx__etcd_seat *mine, irx_id *checked,
                         irx__etcd_txn *txn);
/* If the seat's record may name the beacon, that is left to run out and all seats get another. */
void irx__etcd_leave_beacon(irx_medium *medium, const irx__etcd_seat *mine);

/* ---- sight.c: the quiet renewals of others --------------------------------------------------- */

/* None if the record names none, or it is known to have ended. */
irx_id irx__etcd_beacon_to_read(const irx__etcd_seat *mine);
/* Takes the answer about `asked_beacon`, after the record of the same reading. */
void irx__etcd_learn_beacon(irx__etcd_seat *mine, bool exists);
/* What goes with the next result. */
irx__quiet irx__etcd_take_sight(irx__etcd_seat *mine);
/* Reads the holder's stopwatch once its beacon has ended, and hints the seats that gain by the answer. */
void irx__etcd_time_if_due(irx_medium *medium, const irx__etcd_seat *mine);

/* ---- sweep.c: abandoned locks ---------------------------------------------------------------- */

void irx__etcd_sweep_if_due(irx_medium *medium, irx__etcd_seat *mine);
/* The seat is detached, or the command lane has closed. */
void irx__etcd_sweep_drop(irx_medium *medium, irx__etcd_seat *mine);

/* ---- watch.c --------------------------------------------------------------------------------- */

void irx__etcd_watch(irx_medium *medium, irx_seat *seat, irx_id process, int64_t every_ns);
void irx__etcd_unwatch(irx_medium *medium, irx_seat *seat);
void irx__etcd_look(irx_medium *medium);
void irx__etcd_watch_init(irx_medium *medium);

/* ---- survey.c: how much history etcd keeps --------------------------------------------------- */

/* Reads a node's metrics, in place of any survey under way. Tells once, never from within the call. */
void irx__etcd_survey_begin(irx_medium *medium, irx__etcd_surveyed *tell, void *owner);
void irx__etcd_survey_opened(irx_medium *medium);
void irx__etcd_survey_end(irx_medium *medium, const irx__etcd_history *history);
/* A batch of renewals was written: begins a survey if one is due, and warns of what it finds. */
void irx__etcd_survey_if_due(irx_medium *medium);

/* ---- news.c: what is said to many ------------------------------------------------------------ */

/* In a transaction: everybody at this election hears it; of no bytes: that something changed. */
void irx__etcd_say(const irx_medium *medium, const irx_seat *seat, irx_id to, const void *bytes,
                   size_t length, irx__etcd_txn *txn);
/* Likewise: one member has left a large table. */
void irx__etcd_say_departed(const irx_medium *medium, const irx_seat *seat, irx__etcd_txn *txn);
/* An event of the watch. */
void irx__etcd_heard(irx_medium *medium, yyjson_val *event);

#endif
