/* Reverses irx__lock_name, as far as a name or a note allows. */
#include "cli/lock_keys.h"

#include "features/locks/locks.h"

#include <string.h>

const char *cli_lock_key_in(const char *name, const char *owner)
{
    static const char infix[] = ".lock.";
    const size_t length = strlen(owner);
    if (strncmp(name, owner, length) == 0 && strncmp(name + length, infix, strlen(infix)) == 0) {
        return name + length + strlen(infix);
    }
    char hashed[IRX_NAME_MAX + 1]; /* a long owner is cut to make room for the hash */
    irx__lock_name(owner, "~", hashed);
    const size_t hash_at = (size_t)(strrchr(hashed, '~') - hashed);
    return strncmp(name, hashed, hash_at + 1) == 0 ? name + hash_at : NULL;
}

/* A note must not pass its lock off as that of another key. */
const char *cli_lock_key_of(const char *name, const char *owner, const irx__lock_note *note)
{
    char noted[IRX_NAME_MAX + 1];
    irx__lock_name(owner, note->key, noted);
    return strcmp(noted, name) == 0 ? note->key : cli_lock_key_in(name, owner);
}
