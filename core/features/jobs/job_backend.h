/* What the bindings' schedulers and the command share, beyond the public API. */
#ifndef IRX_JOB_BACKEND_H
#define IRX_JOB_BACKEND_H

#include "interrex.h"

/* systemd signals a job's child process together with its parent, which can fail the run just before the drain
 * begins. So a failed run that may be repeated waits this long for a drain, before it is recorded. */
enum { IRX__SIGNAL_GRACE_MS = 100 };

/* Refuses a backend without a lasting job ledger. With `will_restore`, the application saves the state of
 * host: itself. Any state, any thread. */
int irx__jobs_check_backend(irx_election *election, bool will_restore, irx_error *error);

#endif
