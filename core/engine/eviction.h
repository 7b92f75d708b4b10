/* Removing other members' rows. A row only decides who competes, and a live member writes it again, so
 * a wrong eviction costs nothing but time. */
#ifndef IRX_ENGINE_EVICTION_H
#define IRX_ENGINE_EVICTION_H

#include "interrex_engine.h"

/* Has the row of a silent member removed, from the next step on. It is forgotten if too many wait, or
 * if the connection is lost. */
void irx__engine_evict(irx_engine *engine, irx_id session);

/* Before the start of a group's election, where every member's crash matters: each one watches the
 * presence of the member before it, instead of the leader's. */
void irx__engine_watch_neighbour(irx_engine *engine);

#endif
