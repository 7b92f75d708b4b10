/* A poll that this member has. Its times are monotonic unless their names say otherwise. */
#ifndef IRX_TICKS_POLL_H
#define IRX_TICKS_POLL_H

#include "ticks/ticks.h"

typedef struct irx__pass {
    int64_t began_wall_ms; /* 0: there is none */
    int64_t began_ms;
    int64_t progressed_ms;
    int64_t silence_ms;  /* its longest time without progress */
    int64_t duration_ms; /* once it has ended */
    irx_job_outcome outcome;
    bool is_requested; /* it began before it was due, or during a pause */
    bool is_long;      /* enough to be shown while it runs */
    bool is_aborted;
} irx__pass;

/* How the poll fares under one leadership of this member. */
typedef struct irx__poll_term {
    irx_token token;
    int64_t began_ms;
    int64_t due_ms;  /* of the next pass */
    int64_t owed_ms; /* from when a success is owed, which may be in the future */
    int64_t owed_wall_ms;
    int64_t former_owed_ms; /* of this member's previous leadership, if that counts */
    int64_t failing_ms;     /* since when `is_failing` */
    int64_t success_wall_ms;
    bool has_failed; /* since `owed_ms`, here or on the predecessor */
    bool is_cleared; /* a success or a pause has made the predecessor's failure irrelevant */
    bool is_failing;
    bool is_blocked;
    bool was_paused;
    irx__member_set failed_on;
    irx__pass running;
    irx__pass last;
    irx__failure failure; /* `at_ms` 0: none */
} irx__poll_term;

typedef struct irx__poll {
    struct irx__poll *next;
    struct irx__poll *previous;
    struct irx__job *job;
    int64_t interval_ms; /* 0: it is withdrawn, which a leader has yet to record */
    int64_t limit_ms;    /* for which a success may be owed */
    irx__poll_term term;
    uint64_t seen_terms[2]; /* the latest, and the one before: terms jump when a store restarts */
    /* The longest silence of the present series of successful passes, and of the series before. */
    int64_t silences_ms[2];
    int series_length;
    /* These two are as last read, and outlast a page that has become unusable. */
    irx__pause pause;
    int64_t abort_mark;
    bool knows_record; /* or that there is none */
    bool is_noted;     /* as failing, in this member's row */
    bool awaits_write;
    bool has_reported; /* that the ledger is full */
} irx__poll;

#endif
