/* The first standby's reads of each renewal, which only some backends need. */
#ifndef IRX_GLANCES_H
#define IRX_GLANCES_H

#include "interrex_engine.h"

/* From now on the member reads once per heartbeat whenever it is the first standby. */
void irx__engine_enable_glances(irx_engine *e);
/* The same, but only while a candidate has a preference. Without glances, an expired lease goes to
 * whoever happened to poll first after the last renewal. */
void irx__engine_enable_glances_for_preferences(irx_engine *e);

#endif
