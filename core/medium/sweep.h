/* What the media that delete abandoned locks themselves have in common. Each proves in its own way that
 * the holder and the waiters are gone. */
#ifndef IRX_MEDIUM_SWEEP_H
#define IRX_MEDIUM_SWEEP_H

#include "medium/medium.h"
#include "os/clock.h"

/* In a lock's name, between its election's name and its key. */
#define IRX__SWEEP_INFIX ".lock."

enum { IRX__SWEEP_LEASES = 2 }; /* more than the takeover delay, whatever the drift */

/* The next record's first term is the time, so that has to be later than this one's. */
static inline bool irx__sweep_may_delete(const irx_record *record)
{
    return record->format <= IRX_FORMAT && record->protocol == IRX_PROTOCOL_LEASE &&
           record->value.term == 0 && irx__clock_wall_ns() / 1000000 > (int64_t)record->term;
}

/* Whether a standby that has seen this record unchanged since then has waited for its hold. */
static inline bool irx__sweep_has_expired(const irx_record *record, int64_t since_ns)
{
    return irx__clock_boot_ns() - since_ns >= record->hold_ns;
}

#endif
