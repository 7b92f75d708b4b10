/* The sixth layer of the job ledger: the life of each call, from its admission to its answer. A step asks the rules
 * for a verdict and has it applied. A step that returns true makes the job's later ticks wait.
 * A file may call the files above it in this list, and none below. The files beside ticks.h may call them all. */
#ifndef IRX_TICKS_CALLS_H
#define IRX_TICKS_CALLS_H

#include "ticks/changes/changes.h"

/* ---- answers.c: each call is answered once --------------------------------------------------- */

/* Does nothing if it has settled before. `error` may be null. */
void irx__call_settle(irx__ticks *ticks, irx__call *call, const irx_error *error);
/* Settles a run with its token and attempt, so that its function is called. */
void irx__call_grant(irx__ticks *ticks, irx__run *run);
/* Settles and frees it. */
void irx__call_finish(irx__ticks *ticks, irx__call *call, const irx_error *error);
/* Finishes it if its change has failed or is unneeded. False: it has done so. */
bool irx__call_await(irx__ticks *ticks, irx__call *call, irx__change change,
                     const irx_error *error);
/* Finishes it if its job can have no record. False: it has done so. */
bool irx__call_check_pages(irx__ticks *ticks, irx__call *call);
/* Is the election stopping, while the call has nothing that it `may_record`? Then *error says so. */
bool irx__call_is_stopped(const irx__ticks *ticks, bool may_record, irx_error *error);

/* ---- crowd.c: waiting runs that no step visits ----------------------------------------------- */

/* Puts the run back in its job's queue, if it is in the crowd. */
void irx__crowd_leave(irx__run *run);
/* Likewise for all of them, if the election is stopping. */
void irx__crowd_disperse(irx__ticks *ticks, irx__job *job);
/* Leaves the oldest waiting runs in the queue, and the others in the crowd. */
void irx__crowd_advance(irx__ticks *ticks, irx__job *job);
/* Before the queue's runs expire. */
void irx__crowd_note_waits(irx__job *job);
/* Has the queue room for a run of the crowd? */
bool irx__crowd_can_move(const irx__job *job);

/* ---- rest.c: the far end of a backlog, which no step visits either --------------------------- */

void irx__rest_begin_step(const irx__ticks *ticks, irx__job *job);
void irx__rest_end_step(irx__ticks *ticks, irx__job *job);

/* ---- kept.c: runs that wait while their election is stopped ---------------------------------- */

/* A run was added or ended. */
void irx__run_wake(irx__ticks *ticks, const irx__run *run, int64_t now_ms);
void irx__kept_advance(irx__ticks *ticks, irx__job *job);

/* ---- run.c: a run ---------------------------------------------------------------------------- */

void irx__run_admit(irx__ticks *ticks, irx__run *run, int64_t now_ms);
/* With `is_behind`, an earlier call of the job has to go first. */
bool irx__run_step(irx__ticks *ticks, irx__run *run, bool is_behind);
/* The write that carried its change is confirmed. */
void irx__run_confirm(irx__ticks *ticks, irx__run *run);
void irx__run_expire(irx__ticks *ticks, irx__run *run);
/* As irx_election_once_end, or with `is_complete` as irx_election_once_complete. */
int irx__run_end_as(irx__ticks *ticks, irx__run *run, irx_job_outcome outcome, bool is_complete,
                    const irx__tick_facts *facts);
/* Ends it as failed. IRX_EMISSED: its tick is to be asked for again. */
int irx__run_fail(irx__ticks *ticks, irx__run *run, int64_t now_ms);

/* ---- aborts.c: a run that has to stop -------------------------------------------------------- */

void irx__aborts_advance(irx__ticks *ticks, irx__job *job);
/* The application ends a run. True: it was abandoned, and *code is the answer. */
bool irx__abort_forget(irx__ticks *ticks, uint64_t ticket, int *code);

/* ---- schedule.c: a schedule ------------------------------------------------------------------ */

void irx__schedule_admit(irx__ticks *ticks, irx__schedule *schedule, int64_t position,
                         int64_t now_ms);
/* Ends the job's declaration, if it has one. */
void irx__schedule_end(irx__ticks *ticks, irx__job *job);
/* Does what that declaration needs even while its record is tentative. */
void irx__schedule_check(irx__ticks *ticks, irx__job *job);
bool irx__schedule_step(irx__ticks *ticks, irx__schedule *schedule);
void irx__schedule_expire(irx__ticks *ticks, irx__schedule *schedule);

/* ---- command.c: an operator's command -------------------------------------------------------- */

void irx__command_admit(irx__ticks *ticks, irx__command *command, int64_t position);
bool irx__command_step(irx__ticks *ticks, irx__command *command);
void irx__command_expire(irx__ticks *ticks, irx__command *command);

/* ---- admission.c: the public request, for ticks.h -------------------------------------------- */

/* ---- job.c: all calls of one job ------------------------------------------------------------- */

void irx__job_advance(irx__ticks *ticks, irx__job *job);
/* The write that carried these jobs' changes has ended. */
void irx__jobs_written(irx__ticks *ticks, const irx__job_list *jobs, bool confirmed);

#endif
