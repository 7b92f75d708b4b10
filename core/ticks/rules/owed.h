/* Which ticks of a scheduled job are owed. Times are of the wall clock, in Unix milliseconds. */
#ifndef IRX_OWED_H
#define IRX_OWED_H

#include "ticks/ticks.h"

/* A job's schedule and options, and the time, as one member has them. */
typedef struct irx__owed_terms {
    const char *schedule;
    bool has_calendar; /* its scheduler names past ticks; otherwise `latest` is only a time */
    int64_t latest;    /* the latest tick that is due */
    int64_t next;      /* the one after it */
    int64_t first;     /* the first tick after the job was declared here; 0: unknown */

    bool waits;        /* for its earlier runs */
    bool is_exclusive; /* its runs never overlap */
    bool retries;
    bool catches_up;
    int64_t attempts;
    int64_t grace_ms;

    int64_t now;
    int64_t excused_ms; /* a recent wait for a lease, which does not count as lateness */
    int64_t drained_ms; /* a recent drain, likewise; unless it is exclusive, for `latest` alone */
    int64_t attended_from; /* since when some candidate has been running; 0: all along */
    int64_t led_from; /* since when this member leads and has the job; INT64_MAX: it does not */
    int64_t answered; /* the latest tick that has run, expired or been declined here */
    uint64_t leader_term;
} irx__owed_terms;

/* The recorded tick if it needs another attempt, and the ticks that are owed from `asked_until` on. `record`
 * is blank for a job without one. */
irx_owed irx__owed(const irx__tick_record *record, const irx__owed_terms *terms,
                   int64_t asked_until);

#endif
