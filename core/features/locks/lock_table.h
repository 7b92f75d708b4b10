/* What the files of the locks share. Everything here is guarded by irx__locks.mutex. */
#ifndef IRX_LOCK_TABLE_H
#define IRX_LOCK_TABLE_H

#include "base/queue.h"
#include "engine/tries.h"
#include "features/features.h"
#include "features/locks/lock_route.h"
#include "features/locks/locks.h"

enum { IRX__LOCK_BUCKETS = 1024, IRX__LOCK_SIGHTS = 256 };

/* One request for a key: the application's, or with a cookie a job's. */
struct irx__lock {
    irx__lock *next; /* of its key, in the order of asking */
    irx__lock *previous;
    irx__lock *next_in_bucket; /* by ticket; a job's: among the changed */
    irx__lock_key *key;
    uint64_t ticket;
    int64_t deadline_ns;
    irx__lease lease;
    irx__event_slot *taken; /* the two answers; null once given */
    irx__event_slot *ended;
    uint64_t term;            /* under which it was granted; 0: it waits */
    int64_t until_ns;         /* the end of its lease, until an election renews it; else 0 */
    irx_id session;           /* under which it was granted */
    int64_t since_ms;         /* the Unix time of the grant */
    int64_t note_at_ns;       /* when its note is due; 0: none is */
    int64_t revoked_until_ns; /* when it is released without the application; 0: not revoked */
    bool is_lost;
    bool is_unlocked;
    bool is_of_drain;       /* it was asked for after a stop */
    bool is_of_other_drain; /* while only another election of the process still had work */
    bool is_cut;            /* a stop has ended its wait */
    bool is_job;            /* a job's, or for a run that the ledger does not record */
    bool is_guest;          /* granted under the job's request before it */
    bool is_counted;        /* toward IRX_LOCKS_MAX */
    uint64_t run;           /* see irx_lock_request */
    void *cookie;
    irx__lock_state state; /* a job's, as last noted */
    bool is_changed;
};

struct irx__lock_key {
    irx__lock_key *next;
    irx__lock_key *previous;
    irx__lock_key *next_in_bucket;
    irx__lock_key *next_due;
    bool is_due;
    int64_t first_read_ns; /* of a query; 0: it has no answer yet */
    int64_t read_at_ns;    /* when a query reads again */
    bool is_hashed;        /* in its name */
    bool is_query;         /* its one request only asks who holds it; it is not found by name */
    irx__locks *locks;
    IRX__QUEUE(irx__lock) requests;
    irx_election *election; /* null: not opened yet */
    irx__contender contender;
    irx__direct direct;     /* idle unless the election is at rest */
    irx__lease lease;       /* of `direct` */
    irx_leader holder;      /* as its last answer named it */
    irx__lock_route *route; /* null: it was never tried directly */
    irx__route_entry entry;
    irx__event_slot *released; /* an `ended` that waits for the store to confirm the release */
    bool is_for_application;   /* and not for jobs alone, which are few */
    irx_error refusal;         /* why the lock cannot be had at all; code 0: none */
    int64_t opens_until_ns;    /* it counts among the opening keys until then; 0: it does not */
    irx__lock_key *next_queued;
    bool is_queued;           /* it waits for its turn to open */
    irx_leader awaited;       /* the other holder, as the election last saw it */
    int64_t awaited_since_ms; /* from that holder's note; 0: unknown */
    bool awaits_job;          /* likewise */
    bool may_be_of_job;       /* it was refused, and the ledger may know that a job holds it */
    char name[IRX_NAME_MAX + 1];
    char text[]; /* the key as the application wrote it */
};

struct irx__locks {
    irx_election *owner;
    pthread_mutex_t mutex;
    IRX__QUEUE(irx__lock_key) keys;
    irx__lock_key *by_name[IRX__LOCK_BUCKETS];
    irx__lock *by_ticket[IRX__LOCK_BUCKETS];
    irx__lock_key *due; /* to be looked at */
    irx__lock *changed;
    size_t request_count; /* those that count toward IRX_LOCKS_MAX */
    bool is_gathering;    /* a turn is about to come, so a call need not wake the loop thread */
    _Atomic size_t key_count;
    _Atomic bool outlasts_stop; /* locks can be taken even while the election is stopped */

    /* the loop thread's own */
    irx__lock_route *routes;
    char prefix[IRX_NAME_MAX + sizeof ".lock."]; /* of the keys' names */
    bool was_stopped;                            /* its leader work may still be draining */
    bool was_stopping;
    bool has_warned; /* that released locks cannot be deleted */
    bool has_warned_of_job;
    irx__job_question *job_runs; /* null: this member has no job ledger */
    size_t opening_count;
    size_t reading_count; /* queries that wait for the store */
    irx__lock_key *first_queued;
    irx__lock_key *last_queued;
    irx__sight sights[IRX__LOCK_SIGHTS]; /* of keys that stayed taken, by the hash of the name */
    int64_t wake_ns;
};

/* lock_table.c */

irx__lock *irx__lock_find(const irx__locks *locks, uint64_t ticket);
void irx__lock_remove(irx__lock *lock);
void irx__lock_key_mark(irx__lock_key *key);
/* Frees a key without requests. */
void irx__lock_key_retire(irx__lock_key *key);

/* lock_key.c, on the loop thread: does what is due for one key, which it may retire. */
void irx__lock_key_advance(irx__lock_key *key, bool is_closing);
void irx__lock_tell_loss(irx__lock *lock, irx_reason reason);
void irx__lock_explain_timeout(const irx__lock_key *key, irx_error *error);
/* Is this an error that waiting does not cure? */
bool irx__lock_is_refusal(int code);

static inline bool irx__lock_key_is_at_rest(const irx__lock_key *key)
{
    return key->direct.state == IRX__DIRECT_IDLE && irx__election_is_at_rest(key->election);
}

/* A row serves to revoke a lock, which a job's never is, and to show a key that the name has as a hash. */
static inline bool irx__lock_key_needs_no_row(const irx__lock_key *key)
{
    return key->requests.first && key->requests.first->ticket == 0 && !key->is_hashed;
}

/* lock_election.c, on the loop thread. */

/* May its election start now? If not, the key is marked when it may. */
bool irx__lock_key_has_turn(irx__lock_key *key);
void irx__lock_key_compete(irx__lock_key *key);
/* Starts the election as the holder of the key's direct lock. */
void irx__lock_key_adopt(irx__lock_key *key);
/* Writes the holder's note if it is due. */
void irx__lock_key_write_note(irx__lock_key *key);
void irx__lock_key_end_opening(irx__lock_key *key);
void irx__lock_key_withdraw(irx__lock_key *key);
/* Opens the key's election, whose news mark the key. Null, with its `refusal`, where that fails. */
irx_election *irx__lock_key_open(irx__lock_key *key, irx__lease lease);
/* Marks the key whose turn it is to open. False if there is none. */
bool irx__lock_key_admit(irx__locks *locks);
/* Where the sight of this key's holder is kept between requests. */
irx__sight *irx__lock_sight(const irx__lock_key *key);

/* lock_sharing.c, on the loop thread. */

/* Null if it has none. */
irx__lock *irx__lock_guest(const irx__lock *host);
/* Makes a waiting request the guest of its job's, if it can be that now. */
bool irx__lock_share(irx__lock *lock);
/* The host is about to end. True if its guest goes on, as the key's holder. */
bool irx__lock_pass_on(const irx__lock *host);
/* A request is refused, or has to wait. Warns once if a job is the reason. */
void irx__lock_note_hindrance(const irx__lock *lock, bool is_refused);
/* A request that a run makes after it was abandoned becomes an ordinary one. Releases the mutex meanwhile. */
void irx__lock_ask_ledger(irx__lock_key *key);

/* lock_revocation.c, on the loop thread. */

/* True if this message revokes the key's first request, which the caller then tells of its loss. */
bool irx__lock_revoke(irx__lock_key *key, const irx_event *message);
/* Unlocks a revoked request whose time is over. */
void irx__lock_end_revoked(irx__lock_key *key, int64_t now_ns);

/* lock_lease.c */

int irx__lock_check_options(const irx_election *owner, irx_lock_options options, irx_error *error);
irx__lease irx__lock_lease(const irx_election *owner, irx_lock_options options);
/* Does the key's election have this request's lease? Only then may the request be granted. */
bool irx__lock_has_lease(const irx__lock *lock);
/* Gives a lease to a key's election, which is at rest. */
void irx__lock_apply_lease(const irx__lock_key *key, irx__lease lease, size_t opening);

/* lock_holder.c, on the loop thread. */

/* Whom a refusal names. */
irx_leader irx__lock_holder(const irx__lock_key *key);
/* As irx__lock_key_advance, for a query. */
void irx__lock_query_advance(irx__lock_key *key, bool is_closing);

/* Whether a member that has stopped still has leader work, which gets its locks. Hold no mutex. */
bool irx__locks_serve_drain(irx_election *election);

#endif
