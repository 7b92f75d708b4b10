/* An election's job ledger: the tick ledger's state machine, joined to its pages and to the application.
 * It exists from the first request on. */
#ifndef IRX_JOBS_H
#define IRX_JOBS_H

#include "interrex.h"
#include "ticks/ticks.h"

#include <stdio.h>

typedef struct irx__jobs irx__jobs;

/* Opens the ledger before the first start. This member leaves after one tick, so it waits for its turn to lead.
 * With `has_deadline`, a wait for a lease counts toward the grace period. */
void irx__jobs_ask_once(irx_election *election, bool has_deadline);

/* From any thread. Visits the jobs as last received; returns how many ticks this member reported. */
uint64_t irx__jobs_each(irx_election *election, irx__tick_visit *visit, void *argument);
/* From any thread. Was the ledger asked for, and is it yet to be received? Not if it cannot be used. */
bool irx__jobs_are_awaited(irx_election *election);
/* From any thread. Since when the ledger cannot be used, in Unix milliseconds, and why; 0 if it can. */
int64_t irx__jobs_obstacle(irx_election *election, irx_error *why);
/* From any thread. Does another candidate have this job, which the leader lacks? It may have no record. */
bool irx__jobs_standby_has(irx_election *election, const char *job);
/* From any thread. Is this a job of this member's schedule, with a run that holds its lock on any member? */
bool irx__jobs_runs_under_lock(irx_election *election, const char *job);

/* job_list.c, from any thread. */
void irx__job_print(FILE *to, const char *job, const irx__tick_record *record);
/* Up to `most` jobs: the urgent ones first, and then those that are paused or did not finish. */
typedef struct irx__job_choice {
    size_t most;
    bool (*is_urgent)(const void *argument, const char *job);
    const void *argument;
    const char *part; /* that a name must contain as it is shown, in either case of ASCII letters */
    const char *other_case; /* the same with each letter in its other case; may be empty */
    bool are_polls;         /* and not jobs */
} irx__job_choice;
/* A JSON array of the chosen jobs, or with null of all; returns how many there are of that kind. */
size_t irx__jobs_print(FILE *to, irx_election *election, const irx__job_choice *choice);
/* Do commands take `name` for the job of this visit? A poll answers to its name with and without the prefix. */
bool irx__job_is_named(const char *job, const irx__tick_record *record, const char *name);
bool irx__job_is_paused(const irx__tick_record *record);
/* irx__open_pause_ms and irx__overdue_ms at present. */
int64_t irx__job_open_pause_ms(const irx__tick_record *record);
int64_t irx__job_overdue_ms(const irx__tick_record *record);
/* When the failed tick gets its next attempt, in Unix milliseconds; 0: never. */
int64_t irx__job_retry_ms(const irx__tick_record *record);
/* How many of its recent runs failed or were interrupted. */
size_t irx__job_recent_failures(const irx__tick_record *record);

#endif
