/* The second layer of the job ledger: its pages, jobs and calls in memory. Nothing here decides about a tick.
 * A file may call the files above it in this list, and none below. */
#ifndef IRX_TICKS_STATE_H
#define IRX_TICKS_STATE_H

#include "ticks/state/ledger.h"

/* ---- ledger.c: the ledger's lifetime and its timer ------------------------------------------- */

void irx__ticks_wake_by(irx__ticks *ticks, int64_t at_ms);
/* Is this time still to come? If so, there is a step by then. */
bool irx__ticks_await(irx__ticks *ticks, int64_t at_ms);
/* A monotonic time by the wall clock. */
int64_t irx__wall_time(const irx__tick_facts *facts, int64_t at_ms);

/* ---- pages.c: which pages can be relied on or changed ---------------------------------------- */

/* The most that a record of this job can take of a page. */
size_t irx__record_bytes(const char *name, const char *schedule);
/* Has the store shown every page, and with `owned`, are they all ours? */
bool irx__pages_are_known(const irx__ticks *ticks, bool owned);
/* Has it shown each since this member began to follow the ledger? */
bool irx__pages_were_read(const irx__ticks *ticks);
bool irx__page_is_writable(const irx__ticks *ticks, const irx__page *page);
/* Is the job's record, or its absence, current enough to judge by? */
bool irx__job_is_known(const irx__ticks *ticks, const irx__job *job);
/* IRX_EFOREIGN if the job can have no record that this version could use. */
int irx__job_check_pages(const irx__ticks *ticks, const irx__job *job, irx_error *error);

/* ---- jobs.c: jobs by name and by page -------------------------------------------------------- */

/* Null if it is unknown. */
irx__job *irx__job_find(const irx__ticks *ticks, const char *name);
/* The name of a poll's record. */
enum { IRX__POLL_KEY_SIZE = sizeof IRX__POLL_PREFIX + IRX_JOB_NAME_MAX };
const char *irx__poll_key(const char *name, char key[IRX__POLL_KEY_SIZE]);
/* Makes the job if it is unknown. Null without memory. */
irx__job *irx__job_get(irx__ticks *ticks, const char *name);
/* Frees a job that has neither a record nor a call, unless a scheduler or a conflict needs it. */
void irx__job_tidy(irx__ticks *ticks, irx__job *job);
/* Moves the job to a page, or with null takes its record away. */
void irx__job_place(irx__ticks *ticks, irx__job *job, irx__page *page);
/* This member has the job. `schedule` may be null. */
void irx__job_set_scheduled(irx__ticks *ticks, irx__job *job, const char *schedule);
/* The present or the next step advances the job. */
void irx__job_wake(irx__ticks *ticks, irx__job *job);
/* Null: none is left. */
irx__job *irx__job_take_woken(irx__ticks *ticks);

/* ---- poll_format.c: what only a poll's record has, as JSON; declared in page_json.h ---------- */

/* ---- shared_errors.c: errors that a page stores once; declared in page_json.h ---------------- */

/* ---- page_format.c: a page as JSON ----------------------------------------------------------- */

/* Replaces the page's jobs. False without memory. */
bool irx__page_load(irx__ticks *ticks, irx__page *page, const char *text, size_t length);
/* The caller frees the text. Null without memory. */
char *irx__page_print(const irx__ticks *ticks, irx__page *page, size_t *length);

/* ---- queue.c: calls by ticket and by job ----------------------------------------------------- */

void irx__call_add(irx__ticks *ticks, irx__call *call);
/* Null: no call has this ticket. */
irx__call *irx__call_find(const irx__ticks *ticks, uint64_t ticket);
/* Puts it behind `before`, or with null first. */
void irx__call_insert(irx__call_list *list, irx__call *before, irx__call *call);
/* Puts the job's resting runs back in its queue. */
void irx__calls_rouse(irx__job *job);
/* Puts it behind the job's calls of this and all lower positions. */
void irx__call_enqueue(irx__call *call, int64_t position);
void irx__call_needs_pages(irx__ticks *ticks, irx__call *call, bool needs);
void irx__call_set_busy(irx__ticks *ticks, irx__call *call, bool is_busy);
/* It must be in its job's queue. */
void irx__call_free(irx__ticks *ticks, irx__call *call);

/* ---- runs.c: the runs among those calls ------------------------------------------------------ */

/* These five return null if there is no such run. `call` may be null. */
irx__run *irx__as_run(irx__call *call);
irx__run *irx__first_run(const irx__job *job);
irx__run *irx__last_run(const irx__job *job);
irx__run *irx__next_run(const irx__run *run);
irx__run *irx__previous_run(const irx__run *run);
/* Is it to start its tick, on whichever member leads? */
bool irx__run_is_due(const irx__run *run);
/* Likewise, or to catch up on it. */
bool irx__run_wants_tick(const irx__run *run);
bool irx__run_skips(const irx__run *run);
/* Does a tick wait for as long as an earlier run takes? */
bool irx__ticks_queue_up(const irx__job_options *options);
/* Must the job's runs never overlap? */
bool irx__is_exclusive(const irx__job_options *options);
/* Is this the record that the run wrote for its tick? */
bool irx__run_is_recorded(const irx__run *run, const irx__tick_record *record);
/* Does the record show it as the manual run in progress? */
bool irx__run_is_recorded_as_manual(const irx__run *run);
bool irx__job_runs_here(const irx__job *job);
bool irx__job_has_waiting_tick(const irx__job *job);

#endif
