/* The order in which candidates claim, for those outside the engine who must know a member's place. */
#ifndef IRX_ENGINE_RANK_H
#define IRX_ENGINE_RANK_H

#include "interrex_engine.h"

/* Both are rows of a table with these metas. */
bool irx__ranks_before(const irx_member *a, const irx_member *b, const char *metas);

#endif
