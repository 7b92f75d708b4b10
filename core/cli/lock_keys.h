/* The key of a lock, from the name of its election. */
#ifndef IRX_CLI_LOCK_KEYS_H
#define IRX_CLI_LOCK_KEYS_H

#include "features/locks/lock_note.h"

/* The key within an election's name, or `~` and its hash. Null if that is no lock of the owner. */
const char *cli_lock_key_in(const char *name, const char *owner);
/* Likewise, but as it was typed if the holder's note has it. */
const char *cli_lock_key_of(const char *name, const char *owner, const irx__lock_note *note);

#endif
