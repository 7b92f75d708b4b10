/* Finds the member that owns a key, for a member of the group or a hidden observer. Cards lag, so the
 * result is a hint: a member takes a call only for a partition that it leads. */
#ifndef IRX_RUNTIME_OWNERS_H
#define IRX_RUNTIME_OWNERS_H

#include "calls/frame.h"

/* These take the election's lock. */

/* The member to which a call with a key goes: the owner, or the one that is about to be. None if unknown.
 * Sets the request's flags. */
irx_id irx__owners_locate(irx_election *election, irx__call_frame *request);
/* Does this member take a call with this key now? */
bool irx__owners_is_here(irx_election *election, const irx__call_frame *request, bool is_nested);

/* Under the lock: is it a member of a group that still leads a partition? */
bool irx__owners_has_partition(irx_election *election);

#endif
