/* The command's dealings with the holder of one lock, whose election it observes. */
#ifndef IRX_CLI_LOCK_HOLDER_H
#define IRX_CLI_LOCK_HOLDER_H

#include "cli/cli.h"
#include "features/locks/lock_note.h"

/* Waits for the note that a holder writes after a heartbeat. Calls share the time limit in *until_ns,
 * which begins as 0. */
irx__lock_note cli_lock_await_note(irx_election *lock, const irx_leader *holder, int64_t *until_ns);
/* Frees the lock `key` of the election `owner`; `name` is the lock's own election. Returns the exit status:
 * CLI_NOT_SO, which is not reported, if nobody holds it. It overwrites the option `name`. */
int cli_lock_release(cli_arguments *arguments, const char *name, const char *owner,
                     const char *key);

#endif
