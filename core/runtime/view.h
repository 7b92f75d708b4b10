/* What features and the command may do to an election. Each command changes the fields that belong
 * together, so that no caller needs to know them. */
#ifndef IRX_VIEW_H
#define IRX_VIEW_H

#include "engine/tries.h"
#include "interrex.h"
#include "interrex_engine.h"
#include "ledger/work_list.h"
#include "runtime/hub.h"

typedef struct irx__lease {
    int64_t timeout_ns;
    bool is_steady;
} irx__lease;

/* ---- commands, from any thread --------------------------------------------------------------- */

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
