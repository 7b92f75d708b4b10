/* What lets a caller try a lock without watching its holder. core/INTERNALS.md has the argument. */
#ifndef IRX_TRIES_H
#define IRX_TRIES_H

#include "interrex_engine.h"

/* When one beat of another holder was first seen. All zero is none. */
typedef struct irx__sight {
    irx_id epoch;
    irx_id session;
    uint64_t term;
    uint64_t beat;
    int64_t at_ns;
} irx__sight;

/* A lock that was taken without an engine. All zero is none. */
typedef struct irx__grant {
    irx_id session; /* also the incarnation */
    irx_id process; /* the holder's presence */
    irx_id epoch;
    uint64_t term;
    int64_t sent_ns;
    int64_t wall_ns; /* at sent_ns */
    int64_t beat;    /* the latest that was sent, even if it got no answer */
} irx__grant;

/* At its next start, a stopped contender continues as the holder of this lock. */
void irx__engine_adopt(irx_engine *e, irx__grant grant);

/* At its next start, a stopped contender writes a member row only if it has to wait for the lock, or
 * holds it for a heartbeat. */
void irx__engine_begin_rowless(irx_engine *e, bool waits);

/* Leaves the beat in *sight alone unless another member holds the record. */
void irx__engine_save_sight(const irx_engine *e, irx__sight *sight);
/* Gives a stopped member a sight by the same clock. One of another election does no harm. */
void irx__engine_recall(irx_engine *e, irx__sight sight);
bool irx__beat_is_recent(uint64_t beat, int64_t hold_ns, int64_t wall_ns);
/* Does another holder's lease seem to last, as of the last step? */
bool irx__engine_sees_recent_beat(const irx_engine *e);
/* Is it waiting for a lease that the store may have lost, and is that wait sure to end for later calls too? */
bool irx__engine_awaits_lost_lease(const irx_engine *e);

/* The quarantine of a lock that is still stored only because it has waiters. All zero is none. */
typedef struct irx__vacancy {
    irx_id epoch;
    int64_t until_ns;
} irx__vacancy;

irx__vacancy irx__engine_vacancy(const irx_engine *e);
/* Did the last reading show that the holder has missed a renewal? */
bool irx__engine_sees_silence(const irx_engine *e);
/* How long a silent holder has to be outlasted. */
int64_t irx__engine_hold(const irx_engine *e);

#endif
