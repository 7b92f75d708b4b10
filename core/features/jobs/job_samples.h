/* The metrics of an election's jobs, copied out of its ledger at one moment. */
#ifndef IRX_JOB_SAMPLES_H
#define IRX_JOB_SAMPLES_H

#include "interrex.h"

typedef enum irx__job_gauge {
    IRX__JOB_TICK = 1,
    IRX__JOB_START,
    IRX__JOB_DURATION,
    IRX__JOB_OUTCOME,
    IRX__JOB_RUNNER,
    IRX__JOB_OVERDUE,
    IRX__JOB_UNSCHEDULED,
    IRX__JOB_SKIPS,
    IRX__JOB_MISSES,
    IRX__JOB_PAUSED,
    IRX__JOB_OPEN_PAUSE,
    IRX__JOB_INTERVAL,
    IRX__JOB_MANUAL,
    IRX__JOB_SUCCESS,
    IRX__JOB_FAILURE,
    IRX__JOB_RECENT_FAILURES,
    IRX__JOB_GAUGES
} irx__job_gauge;

typedef struct irx__job_sample {
    size_t name_at;                 /* in `names` */
    double values[IRX__JOB_GAUGES]; /* NAN: there is nothing to tell */
} irx__job_sample;

typedef struct irx__job_samples {
    irx__job_sample *jobs;
    size_t count;
    char *names;
    size_t name_bytes;
    uint64_t missed;
} irx__job_samples;

/* Without memory there are no jobs in it. */
void irx__job_samples_take(irx_election *election, irx__job_samples *samples);
void irx__job_samples_free(irx__job_samples *samples);

#endif
