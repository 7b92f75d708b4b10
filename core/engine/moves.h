/* A *move* gives a healthy leadership to another member, by rebalancing or preemption. Nothing is urgent
 * about it, so it outlasts the drain limit for work that is *overdue*: aborted, but not yet ended. */
#ifndef IRX_MOVES_H
#define IRX_MOVES_H

#include "interrex_engine.h"

/* Before each step: is the stop that has come, or is about to, for rebalancing? */
void irx__engine_note_moving(irx_engine *engine, bool is_moving);

#endif
