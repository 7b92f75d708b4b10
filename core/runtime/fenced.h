/* For the bindings' feeds. */
#ifndef IRX_FENCED_H
#define IRX_FENCED_H

#include "interrex.h"

/* As irx__engine_set_fenced, from the next claim or renewal on. Any thread; `election` may be null. */
void irx__election_mark_fenced(irx_election *election);

#endif
