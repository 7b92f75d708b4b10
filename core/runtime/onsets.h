/* Since when something has been wrong with an election. It is only reported, and decides nothing. */
#ifndef IRX_ONSETS_H
#define IRX_ONSETS_H

#include "interrex.h"
#include "interrex_engine.h"

#include <stdatomic.h>

/* Unix milliseconds, or 0. Any thread may read them. */
typedef struct irx__onsets {
    _Atomic int64_t unanswered_ms;
    _Atomic int64_t leaderless_ms;
    _Atomic int64_t renewed_ms; /* the record's beat, if that is a time */
    _Atomic int64_t idle_ms;    /* of work that the members divide; a feature sets it */

    /* The loop thread's own. */
    bool is_write_refused;
    bool has_lease_lapsed;
    uint64_t beat;
} irx__onsets;

/* Keeps the first time while the condition holds. */
void irx__onset_set(_Atomic int64_t *onset_ms, bool holds);

/* On the loop thread. */
void irx__onsets_start(irx_election *election);
void irx__onsets_note_leader(irx_election *election);
/* `kind` is that of the result's operation. */
void irx__onsets_note_result(irx_election *election, irx_op_kind kind, const irx_result *result);

#endif
