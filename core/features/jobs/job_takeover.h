/* Joins the job ledger to the rules of placement: what it needs to know of the leader, and the report of a
 * conflict on both sides. On the loop thread, unless noted. */
#ifndef IRX_JOB_TAKEOVER_H
#define IRX_JOB_TAKEOVER_H

#include "features/jobs/pages.h"

/* What the rules of placement want of the ledger, for as long as the leadership of `term` lasts. */
typedef struct irx__job_directions {
    uint64_t term;
    bool compares_jobs;
    bool holds_runs;
    irx_error conflict; /* code 0: none */
} irx__job_directions;

typedef struct irx__job_takeover {
    irx__job_findings findings;
    uint64_t abandoned_term; /* is to end, because it has abandoned a run; 0: none */
    irx__job_directions directions;
    uint64_t conflict_term; /* of the leader under which `conflict` was found */
    irx_error conflict;     /* under the ledger's lock; code 0: none */
} irx__job_takeover;

/* From any thread: how long a tick waits for a leader that may lack its job. */
int64_t irx__takeover_patience_ms(const irx_election *election);
/* Fills in the facts that depend on the member table, on this member's standing and on the directions. */
void irx__job_takeover_facts(irx_election *election, irx__job_takeover *takeover,
                             irx__tick_facts *facts);
/* Under the ledger's lock. */
void irx__job_takeover_note_conflict(irx_election *election, irx__job_takeover *takeover,
                                     irx__pages *pages, const irx__tick_facts *facts);

/* As of the ledger's step in this turn. Null if it is not open. */
const irx__job_takeover *irx__jobs_takeover(const irx_election *election);
/* They apply from the next turn, for which it asks. */
void irx__jobs_direct(irx_election *election, const irx__job_directions *directions);
/* From any thread: the conflict that this member has found, or as the leader has read of. */
irx_error irx__jobs_conflict(irx_election *election);
/* From any thread: calls `act` with whether this leader is running a job. None starts meanwhile. */
void irx__jobs_without_starts(irx_election *election, void (*act)(void *argument, bool has_run),
                              void *argument);

#endif
