/* What keeps a member from locks that the store has lost while their holders still work. A direct lock
 * leaves no trace there, so the member judges by its own row. core/INTERNALS.md has the argument. */
#ifndef IRX_LOST_LOCKS_H
#define IRX_LOST_LOCKS_H

#include "interrex_engine.h"

/* What an application's election has found out about restarts of its store. All zero is nothing. */
typedef struct irx__row_check {
    bool is_due;      /* it has reconnected to a new epoch, and has not read the member table yet */
    int64_t began_ns; /* that epoch had begun by then */
    bool has_loss;    /* its row was missing in some epoch */
    int64_t lost_ns;  /* the latest such epoch had begun by then */
    int64_t drift_ppm;
} irx__row_check;

/* An application's election writes *check, and the elections of its locks read it. It must outlive their
 * steps, which must all run on one thread. */
void irx__engine_share_row_check(irx_engine *e, irx__row_check *check);
/* The latest epoch that began while this contender held its lock; none if there is none. */
irx_id irx__engine_held_into(const irx_engine *e);

/* When every lease of this length has ended that the store is known to have lost; 0 if it has lost none. */
int64_t irx__lost_locks_end(const irx__row_check *check, int64_t lease_ns);

/* A member's wish to take an absent lock. */
typedef struct irx__absent_lock {
    const irx__row_check *check; /* null: the member has none */
    int64_t now_ns;
    int64_t lease_ns;
    int64_t pause_until_ns; /* for holders that reconnect, whatever the row shows; 0: no pause */
    irx_id epoch;
    irx_id held_into;
} irx__absent_lock;

/* It may be taken from this time on. The time can change, so ask again once it has come. */
int64_t irx__holders_first_until(const irx__absent_lock *lock);

#endif
