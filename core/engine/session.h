/* What a session's id says about its member. The id reaches every other member on every backend, so it
 * can tell them what the stored formats have no field for. */
#ifndef IRX_SESSION_H
#define IRX_SESSION_H

#include "interrex_types.h"

#include <assert.h>

/* The last 32 bits of the id. Those of 504ac8a and earlier releases are random. */
#define IRX__SESSION_MARK UINT32_C(0x10b51ed6)
/* The second 32 bits, whose last byte is the revision. Those of 532043b and earlier are random. */
#define IRX__REVISION_MARK UINT32_C(0x9e71d500)

/* A revision does all that the earlier ones do. Add one whenever members must know what another can. */
enum {
    IRX__REVISION_SIGNS = 1, /* gives signs of life */
    IRX__REVISION_CALLS,     /* replies to calls */
    IRX__REVISION_WORK,      /* lists its supervised work while it leads */
    IRX__REVISION_JOBS,      /* lists the jobs that it has and its leader lacks */
    IRX__REVISION_DATES,     /* has the store date its renewals; notes and revokes its locks */
    IRX__REVISION_DELETIONS, /* knows that a lock's record can be deleted while it waits */
    IRX__REVISION_DECLARES,  /* says in the job ledger when it has marked all its jobs */
    IRX__REVISION_QUEUES,    /* lists its fenced queues as work */
    IRX__REVISION = IRX__REVISION_QUEUES
};

/* Set in the revision's byte, where 0.4 takes it for a later revision. The stores' scripts test it too. */
enum { IRX__SESSION_STEADY = 0x80 };
static_assert(IRX__REVISION < 0x10, "the scripts match the first digit of that byte");

static inline irx_id irx__session_marked(irx_id random)
{
    const uint64_t kept = ~(uint64_t)UINT32_MAX;
    return (irx_id){(random.hi & kept) | IRX__REVISION_MARK | IRX__REVISION,
                    (random.lo & kept) | IRX__SESSION_MARK};
}

/* Is it of a release whose schedulers record every tick in the job ledger? */
static inline bool irx__session_is_marked(irx_id session)
{
    return (uint32_t)session.lo == IRX__SESSION_MARK;
}

static inline unsigned irx__session_revision(irx_id session)
{
    const bool has_one = irx__session_is_marked(session) &&
                         ((uint32_t)session.hi & ~(uint32_t)UINT8_MAX) == IRX__REVISION_MARK;
    return has_one ? (unsigned)(session.hi % IRX__SESSION_STEADY) : 0;
}

/* See steady.h. */
static inline bool irx__session_is_steady(irx_id session)
{
    return irx__session_revision(session) > 0 && (session.hi & IRX__SESSION_STEADY) != 0;
}

static inline bool irx__session_gives_signs(irx_id session)
{
    return irx__session_revision(session) >= IRX__REVISION_SIGNS;
}

static inline bool irx__session_takes_calls(irx_id session)
{
    return irx__session_revision(session) >= IRX__REVISION_CALLS;
}

static inline bool irx__session_notes_locks(irx_id session)
{
    return irx__session_revision(session) >= IRX__REVISION_DATES;
}

#endif
