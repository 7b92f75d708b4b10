/* What the job ledger tells the rules of placement. */
#ifndef IRX_PLACEMENT_JOB_FINDINGS_H
#define IRX_PLACEMENT_JOB_FINDINGS_H

#include <stdbool.h>

enum { IRX__JOB_NAMES_SIZE = 104 };

/* How a standby's jobs differ from its leader's. */
typedef struct irx__job_findings {
    bool is_compared;  /* the fields below are known, and not merely false */
    bool leader_lacks; /* a job of this member that has been due */
    bool is_waiting;   /* a tick waits for this member to lead */
    bool is_urgent;    /* it can hardly wait for the leader's runs any longer */
    bool leader_has_jobs;
    bool leader_runs;  /* some job */
    bool member_lacks; /* a job of the leader */
    bool may_lack;     /* perhaps, since a job without a schedule is unknown until its first tick */
    bool can_alternate; /* the jobs that only one of the two has cannot be each other's new names */
    char leader_lacks_names[IRX__JOB_NAMES_SIZE];
    char member_lacks_names[IRX__JOB_NAMES_SIZE];
} irx__job_findings;

#endif
