/* Records whose holder renews without a write, so that their beat stands still. The store says how the
 * holder fares instead. core/INTERNALS.md has the argument. */
#ifndef IRX_QUIET_H
#define IRX_QUIET_H

#include "interrex_engine.h"

typedef enum irx__renewals {
    IRX__RENEWALS_WRITTEN,  /* each renewal changes the record */
    IRX__RENEWALS_POSSIBLE, /* the holder may have renewed just now */
    IRX__RENEWALS_SEEN,     /* the same, and it has surely renewed since it was last seen to */
    IRX__RENEWALS_ENDED     /* the next renewal would change the record */
} irx__renewals;

/* What a store says of a record. All zero: its renewals are written. */
typedef struct irx__quiet {
    irx__renewals renewals;
    int64_t last_ns; /* once they have ended, the last one was sent before this time; 0: unknown */
} irx__quiet;

/* Says this of the records in the results that follow. */
void irx__engine_note_quiet(irx_engine *e, irx__quiet quiet);

#endif
