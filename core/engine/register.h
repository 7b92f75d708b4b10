/* Elections that the library holds for itself: a register, of which only the published value matters, and a lock. */
#ifndef IRX_REGISTER_H
#define IRX_REGISTER_H

#include "interrex_engine.h"

/* Makes a stopped member a candidate or a hidden observer. One that `overtakes` claims at once, even from
 * a live holder, until it has won. Two may then believe that they lead, but the store takes the writes
 * of the later term alone. */
void irx__engine_recast(irx_engine *e, bool is_candidate, bool overtakes);

/* Makes a stopped member a contender for a lock. It claims a record that was never held at once, under
 * either takeover: a lock's record is new every time, so it excludes only while the store keeps its data. */
void irx__engine_make_lock(irx_engine *e, bool is_ephemeral);
/* Gives a stopped observer a row in the member table. */
void irx__engine_show(irx_engine *e);
/* An observer that the store notifies of changes then polls only a quarter as often. */
void irx__engine_read_rarely(irx_engine *e, bool is_rare);

#endif
