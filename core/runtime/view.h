/* An election as features and the command know it: a read-only view of its state, and the commands
 * that change it. Each command changes the fields that belong together, so that no caller needs to
 * know them. The rest of the struct is private to the runtime. */
#ifndef IRX_VIEW_H
#define IRX_VIEW_H

#include "engine/lost_locks.h"
#include "engine/tries.h"
#include "interrex.h"
#include "interrex_engine.h"
#include "ledger/work_list.h"
#include "runtime/feature.h"
#include "runtime/hub.h"
#include "runtime/obstacles.h"
#include "runtime/onsets.h"
#include "runtime/options.h"
#include "runtime/outbox.h"
#include "runtime/snapshot.h"
#include "runtime/succession.h"
#include "runtime/waits.h"

/* ---- the view -------------------------------------------------------------------------------- */

/* Written by the loop thread, read by anyone; each by itself. */
typedef struct irx__counters {
    _Atomic uint64_t elected;
    _Atomic uint64_t defeated;
    _Atomic uint64_t defeated_by[IRX_REASONS_MAX];
    _Atomic uint64_t renewals;
    _Atomic uint64_t operations;
    _Atomic uint64_t failures;
    _Atomic uint64_t reconnects;
    _Atomic uint64_t messages_sent;
    _Atomic uint64_t messages_received;
    _Atomic uint64_t messages_dropped;
    _Atomic int64_t last_round_trip_ns;
    _Atomic uint64_t round_trips_ns;
    _Atomic uint64_t work_failures;
} irx__counters;

/* Who takes part, as the application sees it, and when each was seen last. */
typedef struct irx__roster {
    struct irx__shared_table *table; /* null: none yet */
    const irx_member *members;       /* its rows, in the order of joining */
    int64_t *heard_ns;               /* of each: its last message, 0: none */
    size_t count;
    uint64_t version;       /* counts the tables */
    size_t omitted;         /* rows behind the front, which nobody here has asked for */
    int64_t awaited_ns;     /* when a caller began to wait for them; 0: none has */
    int64_t read_ns;        /* the last reading that vouches for the rows */
    irx_id holder;          /* of the record, whose renewals vouch for it */
    int64_t holder_news_ns; /* the last of these */
} irx__roster;

/* Whether each value in the store has followed from the one before. */
typedef struct irx__lineage {
    irx_id epoch;
    irx_id incarnation;
    uint32_t breaks;  /* how often one may not have */
    uint32_t repairs; /* how often the store has lost a value that this steady holder sends again */
} irx__lineage;

typedef struct irx__last_op {
    uint64_t id;
    irx_op_kind kind;
    bool beat_only;
    int64_t sent_ns;
    size_t departures; /* announced before it */
} irx__last_op;

/* The fields that can be read outside the runtime. They are a macro so that the election can have them
 * as its own members too, where CONST is empty. The loop thread may read without the lock what only it
 * writes. "In part" means that the field's type says who may read which member. */
#define IRX__VIEW_FIELDS(CONST)                                                                    \
    /* any thread, without a lock */                                                               \
    irx__snapshot snapshot;                                                                        \
    _Atomic int64_t pulse_ns;                                                                      \
    atomic_bool is_restored; /* from a state that the application saves */                         \
    _Atomic uint32_t work;   /* pieces of leader work that run */                                  \
    _Atomic bool forked;                                                                           \
    _Atomic bool connected;                                                                        \
    _Atomic bool sees_life; /* a holder other than this member has renewed, released or claimed */ \
    _Atomic bool is_asking; /* the last operation has no result yet */                             \
    /* A feature uses the election as a list of live members. It writes this member's row, */      \
    /* broadcasts its signs of life, and decides when it has started. */                           \
    _Atomic bool tracks_members;                                                                   \
    irx__counters counters;                                                                        \
    irx__features features; /* in part */                                                          \
    irx__onsets onsets;     /* in part */                                                          \
    irx__waits waits;       /* in part */                                                          \
                                                                                                   \
    /* fixed since open, but for a child's lease and role, which change while it is at rest */     \
    irx__settings settings; /* but for its `meta`, which becomes the loop thread's */              \
    irx_engine_options options;                                                                    \
    CONST irx_url *url;  /* a child borrows its owner's */                                         \
    bool is_steady;      /* see engine/steady.h; set before the engine is prepared */              \
    bool was_given_meta; /* as an option */                                                        \
    const irx_medium_class *class;                                                                 \
                                                                                                   \
    /* under the runtime's lock (fork.h) */                                                        \
    irx_election *next_handle;                                                                     \
                                                                                                   \
    /* under irx__election_lock */                                                                 \
    bool wanted;         /* the application's last word: started, or not */                        \
    bool wanted_told;    /* what the engine was told last */                                       \
    unsigned pending;    /* changes between the two, taken one by one */                           \
    irx__standing asked; /* as of the last request */                                              \
    bool close_asked;                                                                              \
    bool exits_unstopped; /* the process's exit has stopped it, and not the application */         \
    irx_id session;                                                                                \
    irx_leader leader;                                                                             \
    irx__roster roster;                                                                            \
    CONST irx_value *value;       /* null: none yet */                                             \
    irx__outbox outbox;           /* in part */                                                    \
    irx__successions successions; /* in part */                                                    \
                                                                                                   \
    /* the loop thread only */                                                                     \
    CONST irx_engine *engine;                                                                      \
    CONST irx__hub *hub;                                                                           \
    bool active;              /* between START and the STOPPED event */                            \
    bool started;             /* between the STARTED and the STOPPED event */                      \
    bool closing;             /* no draining any more */                                           \
    irx_id epoch;             /* the store's, as last heard */                                     \
    irx_id holder;            /* the session of the record last received */                        \
    _Atomic uint64_t beat;    /* of the record last received */                                    \
    irx__row_check row_check; /* only of the application's election */                             \
    irx__lineage lineage;                                                                          \
    irx__obstacles obstacles; /* only of a child */                                                \
    /* NOLINTNEXTLINE(bugprone-macro-parentheses): CONST is a qualifier */                         \
    CONST char *meta; /* the seat's, in the buffer of `settings`; not terminated */                \
    irx__standing standing;                                                                        \
    bool stands_down; /* no candidate, while its stop waits for a feature */                       \
    irx_error story;  /* of the last trouble the medium told */                                    \
    int64_t story_ns; /* when it did */                                                            \
    irx__last_op last_op;

typedef struct irx__election_view {
    IRX__VIEW_FIELDS(const)
} irx__election_view;

/* The election's own memory, so it is always current and costs nothing. */
static inline const irx__election_view *irx__view_of(const irx_election *election)
{
    return (const irx__election_view *)election;
}

/* The member table as the backend last brought it, which `roster` may not have taken over yet. */
typedef struct irx__rows {
    const irx_member *members;
    size_t member_count;
    const char *metas;
} irx__rows;

/* On the loop thread. Valid until the backend's next result. */
irx__rows irx__election_rows(const irx_election *election);
/* On the loop thread: has the backend brought a value that `value` does not have yet? */
bool irx__election_has_newer_value(const irx_election *election);
/* On the loop thread: does this process know a published value of one of this group's partitions? */
bool irx__election_has_checkpoint(const irx_election *group);
/* From any thread: how many events of this kind wait for the application. */
size_t irx__election_events_waiting(irx_election *election, irx_event_kind kind);

/* roster.c. Under the lock: the row of this session, or null. */
const irx_member *irx__roster_find(const irx_election *election, irx_id session);

/* query.c: as the public functions, but no pulse, and never in a forked child. */
void irx__status_read(irx_election *election, irx_status *status);
void irx__metrics_read(irx_election *election, irx_metrics *metrics);

/* ---- commands, from any thread --------------------------------------------------------------- */

/* election.c: as irx_election_open, with this table of features. */
int irx__election_open(irx_election **election, const char *url, const irx_options *options,
                       const irx__feature *const *features, irx_error *error);

/* leading.c: as irx_election_work_end, but no pulse. */
void irx__work_end(irx_election *election);
/* Does the leadership hold, draining included? No pulse; *token (may be null) only if so. */
bool irx__holds(const irx_election *election, irx_token *token);
/* Resigns in favour of this successor, which may be none, or transfers to it. No pulse. IRX_ENOTLEADER. */
int irx__hand_over(irx_election *election, irx_id successor, bool is_transfer);

/* Refuses a handle that was started before a fork; counts as a pulse, unless the application wants
 * to send those itself. */
int irx__enter(irx_election *election);

void irx__election_lock(irx_election *election);
void irx__election_unlock(irx_election *election);
/* Under the lock: reserves consecutive tickets, and returns the first. */
uint64_t irx__election_take_tickets(irx_election *election, unsigned count);
/* Under the lock, before the first start: sets `tracks_members`, and keeps the whole member table. */
void irx__election_track_members(irx_election *election);

/* Asks for a turn. Takes no lock. */
void irx__election_wake(irx_election *election);
/* Has the next turn step the engine, if the election is active. It does not ask for that turn. */
void irx__election_ask_step(irx_election *election);
/* Returns once the loop thread has responded. Not from that thread. */
void irx__election_ping(irx_election *election);

/* Adds to `work`, or subtracts from it. Unlike irx__work_end, it wakes nobody. */
void irx__election_add_work(irx_election *election, int pieces);
void irx__election_count_work_failure(irx_election *election);
void irx__election_count_message(irx_election *election, bool is_dropped);
/* Keeps `onsets.idle_ms` up to date. */
void irx__election_note_idle(irx_election *election, bool has_idle_work);
/* Adds a line to the history. */
void irx__election_record(irx_election *election, int64_t wall_ns, const char *line);
/* Counts an event that could not be made as dropped. */
void irx__election_miss_event(irx_election *election);
/* This member's releases will say that the vacancy is planned. */
void irx__election_plan_vacancy(irx_election *election);

/* ---- commands, on the loop thread ------------------------------------------------------------ */

/* With `tracks_members`, at each start: watches a neighbour, and lets older members lead first. */
void irx__election_begin_tracking(irx_election *election);
/* Removes a silent member's row. */
void irx__election_evict(irx_election *election, irx_id session);
/* Lets deaths.c watch for exits under any profile. */
void irx__election_watch_exits(irx_election *election);
/* Lets the backend delete abandoned locks, whose default lease this is. */
void irx__election_allow_sweeps(irx_election *election, int64_t lease_ns);
/* Notes why the leader of this term is asked to yield to this member. Term 0: none is. */
void irx__election_expect_yield(irx_election *election, uint64_t term,
                                irx_succession_reason reason);
/* Has the leader read the member table, if the backend can tell it. */
void irx__election_notify_leader(irx_election *election);
/* As irx__engine_end_patience. */
bool irx__election_end_patience(irx_election *election);

/* These four change this member's row, and so may step the engine. */
void irx__election_write_meta(irx_election *election, const char *meta, size_t length);
/* The list is borrowed. Call again when it has changed. */
void irx__election_list_work(irx_election *election, const irx__work_list *list);
/* Takes the highest priority, or returns to the application's. */
void irx__election_preempt(irx_election *election, bool preempts);
/* Stops being a candidate, while a feature delays the stop. */
void irx__election_stand_down(irx_election *election);

/* ---- commands for a child election, on the loop thread --------------------------------------- */

typedef struct irx__lease {
    int64_t timeout_ns;
    bool is_steady;
} irx__lease;

/* beside.c, on the loop thread: a stopped election that is held where its owner is, and that no
 * application knows. It ends with its owner at the latest. Null, with *error, where that fails. */
irx_election *irx__election_beside(irx_election *owner, const char *name, size_t part,
                                   irx__lease lease, irx_error *error);
/* The heartbeat of such an election with this lease: its owner's, unless the lease needs a shorter one. */
int64_t irx__heartbeat_beside(const irx_election *owner, int64_t lease_ns);
/* From any thread: are both held in the same store and namespace? */
bool irx__election_is_beside(const irx_election *election, const irx_election *other);
/* Makes a stopped one a candidate or a hidden observer. */
void irx__election_recast(irx_election *election, bool is_candidate, bool overtakes);
/* Neither started nor about to be, as is a null one. Only the loop thread starts and stops it. */
bool irx__election_is_at_rest(const irx_election *election);
/* Has a child that is at rest freed after this turn. It calls no hook from here on. */
void irx__election_retire(irx_election *child);

/* packets.c: has the application carry a packet of this child. */
void irx__packets_carry_part(const irx_election *child, const irx_event *packet);

/* Has `ready` called when events begin to wait. */
void irx__child_on_ready(irx_election *child, void (*ready)(void *argument), void *argument);
/* Likewise for a new child of which there can be thousands. It gets a small queue, in which the kinds
 * in the bit set `unread_kinds` take no slot. Takes no lock. */
void irx__child_on_ready_lean(irx_election *child, uint32_t unread_kinds,
                              void (*ready)(void *argument), void *argument);

typedef struct irx__child_role {
    bool is_candidate;
    bool overtakes;
    bool is_shown; /* it has a row, even as an observer */
    const char *meta;
    size_t meta_length;
} irx__child_role;

/* As irx__engine_read_rarely. */
void irx__child_read_rarely(irx_election *child, bool is_rare);

/* The rest is for a child that is at rest, and prepares its next start. */
void irx__child_recast(irx_election *child, irx__child_role role);
void irx__child_forget_obstacles(irx_election *child);
/* Makes a new child the election of a lock. */
void irx__child_make_lock(irx_election *child);
void irx__child_set_lease(irx_election *child, irx__lease lease, int64_t heartbeat_ns);
/* Forgets the holder that an earlier start saw, and its signs of life. */
void irx__child_forget_holder(irx_election *child);
/* It will start as the holder of a lock that was taken without an election. */
void irx__child_adopt(irx_election *child, irx__grant grant);
/* It will start as a contender that has seen this of the record, and that waits until the deadline. */
void irx__child_contend(irx_election *child, irx__sight sight, int64_t deadline_ns);

/* ---- what is lent for writing ---------------------------------------------------------------- */

typedef struct irx__connection {
    irx__hub *hub;
    irx_seat *seat;
} irx__connection;

/* On the loop thread, for a feature that submits operations of its own to the backend. */
irx__connection irx__election_connection(irx_election *election);
/* Counts one more unanswered operation, which keeps the connection open, or one less. */
void irx__election_hold_connection(irx_election *election, bool holds);
/* On the loop thread, with `tracks_members`: the signs of life that its hub has heard. */
irx__liveness *irx__election_liveness(irx_election *election);

/* What the command tells the features that report on an election. The runtime only stores it. */
typedef struct irx__monitoring {
    /* any thread, without a lock */
    _Atomic bool is_monitor;         /* it only observes work, and has no metrics of its own */
    _Atomic bool is_expected_feed;   /* it is judged as a feed even without a report */
    _Atomic(irx_election *) monitor; /* such an observer of this election; may be null */
    _Atomic bool awaits_monitor;     /* such observers are yet to read its jobs and feeds */

    /* under the election's lock */
    const char *observed_locks; /* a monitor's JSON fields for the status page; may be null */
} irx__monitoring;

irx__monitoring *irx__monitoring_of(irx_election *election);

/* The handle through which this election's work is shown. */
static inline irx_election *irx__monitor_of(irx_election *election)
{
    irx_election *monitor = atomic_load(&irx__monitoring_of(election)->monitor);
    return monitor ? monitor : election;
}

#endif
