/* The supervised work that an application has declared. core/placement has the rules. */
#ifndef IRX_RUNTIME_DECLARED_WORK_H
#define IRX_RUNTIME_DECLARED_WORK_H

#include "features/work/row_notes.h"
#include "interrex.h"
#include "placement/missing_work.h"

/* Under the election's lock, for as long as the results are used. The name may be empty. */
irx__work_set irx__declared_work_own(const irx_election *election);
const char *irx__declared_work_name(const irx_election *election, uint32_t digest);
/* On the loop thread, before this feature's step: whether a standby's row is to show its present work, and the
 * term of the leader that it asks for the leadership, or 0. */
void irx__declared_work_show(irx_election *election, bool shows_work, uint64_t requested_term);
/* On the loop thread, or under the election's lock: what the leader's row lists. */
irx__work_list irx__declared_work_of_leader(const irx_election *election);
/* Under the election's lock: the notes that belong in this member's row. */
void irx__declared_work_notes(const irx_election *election, irx__row_notes *notes);
/* Any thread: as irx__row_notes_set. IRX_ENOMEM. */
int irx__declared_work_note(irx_election *election, uint8_t kind, const char *name, bool begins);
/* On the loop thread, before this feature's step: the row also gets these notes, which are not copied. */
void irx__declared_work_relay(irx_election *election, const irx__row_notes *notes);

#endif
