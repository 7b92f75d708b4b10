/* What the runtime knows about an operation that is late. */
#ifndef IRX_POSTPONE_H
#define IRX_POSTPONE_H

#include "interrex_engine.h"

/* Counts the time limit of operation `id` from `from_ns`, if that is later. A lease still counts from
 * when the engine asked. Returns the operation, valid until the next step, or null if the engine has
 * abandoned it. */
const irx_op *irx__engine_postpone(irx_engine *e, uint64_t id, int64_t from_ns);

/* While the connection is answering others, an operation that times out is retried on it. */
void irx__engine_note_answering(irx_engine *e, bool is_answering);

#endif
