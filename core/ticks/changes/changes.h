/* The fifth layer of the job ledger, and the only one that stages changes: it applies the rules' verdicts. A change
 * is tentative until its page's write is confirmed. If that fails, the page is loaded again and judged anew.
 * A file may call the files above it in this list, and none below. */
#ifndef IRX_TICKS_CHANGES_H
#define IRX_TICKS_CHANGES_H

#include "ticks/rules/rules.h"

typedef enum irx__change {
    IRX__CHANGE_DEFERRED, /* the call goes on waiting */
    IRX__CHANGE_STAGED,   /* the page's next write answers it */
    IRX__CHANGE_UNNEEDED,
    IRX__CHANGE_FAILED /* with *error */
} irx__change;

/* ---- staging.c: the page that a change goes to ----------------------------------------------- */

/* The page is written at the end of this step. */
void irx__page_stage(irx__page *page);
/* That write leaves the job's record out. */
void irx__reset_stage(const irx__ticks *ticks, irx__job *job);
/* Gives the job a record, known since `since_ms`, unless it has one. With STAGED, the caller changes it.
 * A new record needs room for `schedule`, which may be null. */
irx__change irx__record_stage(irx__ticks *ticks, irx__job *job, const char *schedule,
                              int64_t since_ms, irx_error *error);

/* ---- removals.c: a job is removed, given up or added again ----------------------------------- */

/* Takes the leader's mark off the record, and unless it `keeps_place` its schedule. */
irx__change irx__apply_removal(irx__ticks *ticks, irx__job *job, bool keeps_place);
/* For a job that may have been removed earlier. */
void irx__apply_absence(irx__ticks *ticks, irx__job *job);
/* The record is about to move on to this tick, or with `gives_up` beyond it. */
void irx__apply_return(irx__ticks *ticks, irx__job *job, const irx__occurrence *due, bool gives_up);

/* ---- runs.c: the start and the end of a run -------------------------------------------------- */

/* These two are for a record that is staged. */
void irx__set_failure(irx__tick_record *record, const irx__failure *failure);
void irx__apply_start(const irx__ticks *ticks, irx__run *run);
irx__change irx__apply_manual_start(irx__ticks *ticks, irx__run *run, irx_error *error);
/* Exempts a run in progress from the limit of attempts if its leader is draining. */
void irx__apply_handover(const irx__ticks *ticks, const irx__run *run);
irx__change irx__apply_end(irx__ticks *ticks, const irx__run *run, irx__end_verdict verdict);
irx__change irx__apply_give_up(irx__ticks *ticks, irx__run *run);
void irx__apply_interruptions(irx__ticks *ticks, irx__job *job);

/* ---- progress.c: a record moves along its schedule ------------------------------------------- */

/* For START, NOTE, PASS, OMIT, BLOCK or MARK. */
irx__change irx__apply_verdict(irx__ticks *ticks, irx__run *run, irx__verdict verdict,
                               irx_error *error);
/* For IRX__PLAN_RECORD and IRX__EARLY_RECORD. */
irx__change irx__apply_plan(irx__ticks *ticks, irx__job *job, irx_error *error);
irx__change irx__apply_early_misses(irx__ticks *ticks, irx__job *job, const irx__occurrence *last,
                                    irx_error *error);
/* Moves the record's `next` back to the run's tick, if the page allows that now. */
void irx__apply_rewind(const irx__ticks *ticks, irx__run *run);

/* ---- commands.c: what an operator changes ---------------------------------------------------- */

/* For any but a read. */
irx__change irx__apply_command(irx__ticks *ticks, const irx__command *command, irx_error *error);
/* The write of the job's page has ended, so a job that was reset leaves it. */
void irx__apply_reset_end(irx__ticks *ticks, irx__job *job);

/* ---- notes.c: what members tell each other --------------------------------------------------- */

void irx__apply_mark(irx__ticks *ticks, irx__job *job);
void irx__apply_queued_note(irx__ticks *ticks, irx__job *job);
/* These three follow the jobs of a step. The last two return true while they need the pages. */
void irx__apply_declaration(irx__ticks *ticks, irx__page *page);
bool irx__apply_standby_marks(irx__ticks *ticks);
bool irx__apply_drain_note(irx__ticks *ticks);

/* ---- poll_writes.c: a leader records its polls ----------------------------------------------- */

/* Brings a copy of the poll's record up to date, apart from its failure. */
void irx__poll_describe(const irx__poll *poll, const irx__tick_facts *facts,
                        irx__tick_record *record);
/* Judges every poll, and records those that are due. Returns when to do so again, or INT64_MAX. */
int64_t irx__apply_polls(irx__ticks *ticks);
/* Is their routine write overdue, because there was nothing to write at its time? */
bool irx__polls_await_step(const irx__ticks *ticks, int64_t now_ms);

/* ---- merge.c: a remembered page and a stored one --------------------------------------------- */

/* Adds a page's memory to the loaded pages, and flags those that change. False without memory. */
bool irx__merge_page(irx__ticks *ticks, irx__page *page);

/* ---- memory.c: restoring what the store has lost --------------------------------------------- */

/* Takes each view of a page. False: the page must not be loaded from it, but awaits a merge. */
bool irx__memory_admits(irx__ticks *ticks, irx__page *page, const irx__page_view *view,
                        bool is_other);
/* A write of the page was confirmed. */
void irx__memory_written(irx__ticks *ticks, irx__page *page);
/* True: restoring needs the pages, even without leadership. */
bool irx__memory_advance(irx__ticks *ticks);

#endif
