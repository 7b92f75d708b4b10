/* A steady lease outlives connections and restarts of the store. core/INTERNALS.md has the argument. */
#ifndef IRX_STEADY_H
#define IRX_STEADY_H

#include "interrex_engine.h"

/* Makes the sessions of a stopped member steady. */
void irx__engine_make_steady(irx_engine *e);
/* Gives a stopped member another lease, of at least three heartbeats. */
void irx__engine_set_lease(irx_engine *e, int64_t heartbeat_ns, int64_t timeout_ns, bool is_steady);

/* All of this member's writes as a leader are fenced, so two leaders do no harm. On a store with a clock, it then lets
 * the first standby claim after 2.5 heartbeats of silence, while it trusts its whole lease itself. */
void irx__engine_set_fenced(irx_engine *e, bool is_fenced);

/* A steady leader that stands down from now on does so in order to stop, and gives that reason. */
void irx__engine_expect_stop(irx_engine *e);
/* The coming or present stop is not to wait through an outage. False if that was known. */
bool irx__engine_end_patience(irx_engine *e);

/* A kernel has shown that the process behind this presence has exited. It counts from the next step.
 * False if that is no news, or the record does not name that process for a steady holder. */
bool irx__engine_note_death(irx_engine *e, irx_id process);

/* Of the record as last read; none if there was no record. */
irx_id irx__engine_incarnation(const irx_engine *e);

#endif
