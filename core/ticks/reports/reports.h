/* The third layer of the job ledger: what the application is told about its ticks. */
#ifndef IRX_TICKS_REPORTS_H
#define IRX_TICKS_REPORTS_H

#include "ticks/state/state.h"

#include <stdio.h>

/* ---- reports.c: each reports what it finds, if anything -------------------------------------- */

/* The job's record is about to move on to this tick, or with `gives_up` beyond it. */
void irx__report_before_write(irx__ticks *ticks, irx__job *job, const irx__occurrence *due,
                              bool gives_up);
void irx__report_overtaken(irx__ticks *ticks, const irx__run *run, const irx__tick_record *record);
void irx__report_left(irx__ticks *ticks, const irx__run *run);
void irx__report_interrupted(irx__ticks *ticks, irx__job *job);
void irx__report_manual_interrupted(irx__ticks *ticks, irx__job *job);
/* A run here that a later tick has replaced in the record. */
void irx__report_cut_short(irx__ticks *ticks, const irx__run *run);
/* The runs from the record's `open` on. */
void irx__report_left_open(irx__ticks *ticks, irx__job *job);
void irx__report_differing(irx__ticks *ticks, const irx__job *job, const char *own);
void irx__report_renamed(irx__ticks *ticks, const irx__job *job, const irx__job *former);
/* The ticks that were due when the job was removed. */
void irx__report_removed(irx__ticks *ticks, irx__job *job);
/* Its record makes room for a new job. At most one is reported per minute. */
void irx__report_dropped(irx__ticks *ticks, const irx__job *job);
void irx__report_given_up(irx__ticks *ticks, irx__job *job, const char *why);
/* In these two, `what` continues a sentence about the tick, which does not count as missed. */
void irx__report_tick(irx__ticks *ticks, const irx__job *job, int64_t tick, int code,
                      const char *what);
void irx__report_run(irx__ticks *ticks, const irx__run *run, int code, const char *what);
/* Only the first skip since the job's last start, in each leadership. */
void irx__report_skipped(irx__ticks *ticks, const irx__run *run);
void irx__report_no_lock(irx__ticks *ticks, const irx__run *run, const irx_error *why);
/* These two only word the error with which a call times out. */
void irx__describe_timeout(irx_error *error, const irx__call *call, int64_t tick, bool retries,
                           const char *cause);
/* A timeout of a tick that is still owed. */
void irx__describe_delay(irx_error *error, const irx__run *run, const char *cause);
void irx__describe_manual_timeout(irx_error *error, const irx__call *call, const char *cause);

#endif
