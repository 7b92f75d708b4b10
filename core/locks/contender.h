/* The rules of a lock, for one member and one key. The key's election provides the exclusion. These rules
 * decide when the member takes part in it, and what each request is told.
 *
 * They read no clock and do no I/O, so the simulator runs the code that ships. */
#ifndef IRX_CONTENDER_H
#define IRX_CONTENDER_H

#include "interrex_engine.h"

/* All zero is a member that does not compete. */
typedef struct irx__contender {
    bool competes;  /* the election was started, and not told to stop since */
    bool sees_life; /* another holder was seen to change the record */
    int renewals;   /* how many of those changes left the key held, up to two */
    irx_id holder;  /* as last seen; none: nobody, or this member */
    uint64_t beat;
    bool is_outdated;   /* `beat` may have been replaced before the last doubt */
    int64_t watched_ns; /* since when a sign of life is awaited */
    int64_t looked_ns;
} irx__contender;

/* The key's situation at one moment. */
typedef struct irx__lock_facts {
    int64_t now_ns;
    int64_t heartbeat_ns;
    int64_t lease_ns;    /* this member's or the holder's, whichever is longer */
    int64_t timeout_ns;  /* of the application's election */
    int64_t asked_ns;    /* since when the store owes that election an answer; 0: it owes none */
    int64_t loss_end_ns; /* irx__lost_locks_end, for the first request's lease */
    bool is_wanted;      /* the key has a request, and the member is not closing */
    bool has_job;        /* a job has one of them; only irx__contender_move reads this */
    bool is_at_rest;     /* the key's election is stopped */
    bool is_connected;   /* it has joined, and reaches the store */
    bool holds;          /* it leads */
    bool is_direct;      /* or else a direct lock `holds` */
    bool is_taken;       /* a direct attempt has just met a live holder */
    bool is_lost;        /* the first request had the lock, and has not been ended yet */
    bool is_unfit;       /* it has another lease than the first request asks for */
    bool is_granted;     /* the first request has the lock */
    bool is_vouched;     /* the kernel shows that another holder lives */
    bool is_recent;      /* by the wall clocks, another holder's lease has not run out */
    bool is_quarantined; /* irx__engine_awaits_lost_lease */
    bool is_refused;     /* the store allows no such lock */
    bool is_stopping;    /* the application's election is */
} irx__lock_facts;

/* ---- the election ---------------------------------------------------------------------------- */

typedef enum irx__lock_move {
    IRX__LOCK_STAY,
    IRX__LOCK_COMPETE,  /* start the election, with irx__contender_begin */
    IRX__LOCK_WITHDRAW, /* stop it, and clear `competes` */
    IRX__LOCK_LOOK      /* read its record */
} irx__lock_move;

/* Lowers *wake_ns to the time of the next move. */
irx__lock_move irx__contender_move(irx__contender *contender, const irx__lock_facts *facts,
                                   int64_t *wake_ns);
void irx__contender_begin(irx__contender *contender, int64_t now_ns);
/* The store has shown the record to the session `own`. */
void irx__contender_see(irx__contender *contender, irx_id own, irx_id holder, uint64_t beat);
/* Forgets the signs of life so far: the holder may have died since. False if a single renewal is
 * kept, without which ticks that come faster than renewals would never be skipped. */
bool irx__contender_doubt(irx__contender *contender, int64_t now_ns);
/* Does the election stop when a request ends that was granted under this term (0: it was not)? */
bool irx__lock_ends_election(uint64_t term);

/* ---- requests -------------------------------------------------------------------------------- */

typedef enum irx__lock_verdict {
    IRX__LOCK_WAITS,
    IRX__LOCK_GRANTED,
    IRX__LOCK_TAKEN,
    IRX__LOCK_FORBIDDEN,
    IRX__LOCK_STOPPED,
    IRX__LOCK_UNANSWERED
} irx__lock_verdict;

/* How long a request waits for a store that does not answer. */
int64_t irx__lock_patience(int64_t timeout_ns);
/* How long a member keeps the key after it has told the application that its lock is revoked. */
int64_t irx__lock_revocation_delay(int64_t lease_ns);
/* For a waiting request of the application. With WAITS, lowers *wake_ns to when that may change. */
irx__lock_verdict irx__lock_judge(const irx__contender *contender, const irx__lock_facts *facts,
                                  bool is_first, int64_t deadline_ns, int64_t *wake_ns);

typedef enum irx__lock_state {
    IRX__LOCK_PENDING,
    IRX__LOCK_HELD,
    IRX__LOCK_BUSY,   /* its holder keeps renewing it; the request keeps waiting */
    IRX__LOCK_SILENT, /* nobody is seen to renew it; the request outlasts the lease */
    IRX__LOCK_REFUSED /* the backend or its permissions allow no lock */
} irx__lock_state;

/* For a job's request, which keeps competing after a loss, because its run may go on. */
irx__lock_state irx__lock_judge_job(const irx__contender *contender, const irx__lock_facts *facts,
                                    bool is_first);

#endif
