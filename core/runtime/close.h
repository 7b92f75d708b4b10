/* What a binding asks before it closes a handle at the exit of its process. */
#ifndef IRX_CLOSE_H
#define IRX_CLOSE_H

#include "interrex.h"

#include <stdbool.h>

/* Whether a close could release something under running work: leader work, a job, a call or a lock.
 * Any thread. False for null, and after a fork. */
bool irx__election_has_work(irx_election *election);
/* The stop that follows stands for a close, so it is no clean shutdown: the running work may have caused
 * the exit. It does nothing if the program has stopped the election itself. Any thread; null is allowed. */
void irx__election_note_exit(irx_election *election);

#endif
