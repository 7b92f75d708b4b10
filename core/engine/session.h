/* What a session's id says about its member. The id reaches every other member on every backend, so it
 * can tell them what the stored formats have no field for. */
#ifndef IRX_SESSION_H
#define IRX_SESSION_H

#include "interrex_types.h"

/* The last 32 bits of the id. Those of 504ac8a and earlier releases are random. */
#define IRX__SESSION_MARK UINT32_C(0x10b51ed6)

static inline irx_id irx__session_marked(irx_id random)
{
    return (irx_id){random.hi, (random.lo & ~(uint64_t)UINT32_MAX) | IRX__SESSION_MARK};
}

/* Is it of a release whose schedulers record every tick in the job ledger? */
static inline bool irx__session_is_marked(irx_id session)
{
    return (uint32_t)session.lo == IRX__SESSION_MARK;
}

#endif
