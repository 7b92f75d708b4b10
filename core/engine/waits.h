/* What a member knows of its wait for a lease or a quarantine. It must never decide a claim. */
#ifndef IRX_ENGINE_WAITS_H
#define IRX_ENGINE_WAITS_H

#include "interrex_engine.h"

typedef struct irx__lease_wait {
    int64_t ends_ns;    /* when the record can be claimed if it stays as it is; 0: no such wait */
    int64_t sight_ns;   /* when it was first read as it is */
    int64_t read_ns;    /* and when last */
    const char *holder; /* its label, until the next step; null: no other member holds it */
    bool is_quarantine; /* the record is of an earlier epoch */
} irx__lease_wait;

/* A standby of a live leader has one too, which begins anew with each renewal. */
irx__lease_wait irx__engine_lease_wait(const irx_engine *e);

#endif
