/* For a binding's schedulers, which fail before their first tick. */
#ifndef IRX_JOB_BACKEND_H
#define IRX_JOB_BACKEND_H

#include "interrex.h"

/* Refuses a backend without a lasting job ledger. With `will_restore`, the application saves the state of
 * host: itself. Any state, any thread. */
int irx__jobs_check_backend(irx_election *election, bool will_restore, irx_error *error);

#endif
