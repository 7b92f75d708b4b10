/* Carries out what the job ledger decides about a leader that lacks a job: a standby's request for the
 * leadership, or the report of a conflict on both sides. On the loop thread, unless noted. */
#ifndef IRX_JOB_TAKEOVER_H
#define IRX_JOB_TAKEOVER_H

#include "features/jobs/pages.h"

typedef struct irx__job_takeover {
    uint64_t asked_term; /* of the leader that was last asked */
    int64_t ask_at_ms;
    irx_id lacking;         /* that leader, unless it turned out to have the job; none: nobody */
    uint64_t conflict_term; /* of the leader under which `conflict` was found */
    irx_error conflict;     /* under the ledger's lock; code 0: none */
} irx__job_takeover;

/* Fills in the facts that depend on the member table and on this member's standing. */
void irx__job_takeover_facts(irx_election *election, irx__tick_facts *facts);
/* May lower needs->wake_ms. */
void irx__job_takeover_seek(irx_election *election, irx__job_takeover *takeover,
                            const irx__tick_facts *facts, irx__tick_needs *needs);
/* Under the ledger's lock. */
void irx__job_takeover_note_conflict(irx_election *election, irx__job_takeover *takeover,
                                     irx__pages *pages, const irx__tick_facts *facts,
                                     const irx__tick_needs *needs);

#endif
