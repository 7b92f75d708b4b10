/* A sentry is a hidden observer that follows a leader as closely as a first standby does, and reports
 * where that would claim. */
#ifndef IRX_ENGINE_SENTRY_H
#define IRX_ENGINE_SENTRY_H

#include "interrex_engine.h"

typedef enum irx__verdict {
    IRX__VERDICT_NONE,     /* the election is led, or nothing is known */
    IRX__VERDICT_VACANT,   /* nobody holds the record */
    IRX__VERDICT_ABANDONED /* its holder is gone, or has been silent for the takeover delay */
} irx__verdict;

/* Before the start of a hidden observer. */
void irx__engine_make_sentry(irx_engine *engine);
irx__verdict irx__engine_verdict(const irx_engine *engine);

#endif
