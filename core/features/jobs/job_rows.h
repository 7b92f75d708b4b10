/* What a standby says in its row of the first page's member table: a conflict, and the jobs that it has
 * and the leader lacks. With nothing to say it has no row. On the loop thread, under the ledger's lock. */
#ifndef IRX_JOB_ROWS_H
#define IRX_JOB_ROWS_H

#include "features/jobs/jobs.h"

typedef struct irx__job_rows {
    uint64_t term;      /* of the leader */
    int64_t since_ms;   /* when that leadership began */
    int64_t list_at_ms; /* `own` stays as it is until then */
    int64_t read_ms;    /* when the store last showed the rows that the ledger was told of */
    irx__job_set own;
    irx__job_set of_candidates; /* what the standbys list that could also run it */
    bool has_recorded;          /* some of them have a record */
} irx__job_rows;

/* Sets this member's row, and tells the ledger what the others list. May lower needs->wake_ms. */
void irx__job_rows_advance(irx__jobs *jobs, const irx__tick_facts *facts, irx__tick_needs *needs);
/* The value of facts->keeps_jobs. */
bool irx__job_rows_keep_jobs(const irx__jobs *jobs, const irx__tick_facts *facts);

#endif
