/* Revokes a lock at an operator's request. The application loses it at once, while the member keeps
 * renewing it, so that the work can end before another holder begins. */
#include "base/error.h"
#include "features/locks/lock_table.h"
#include "os/clock.h"
#include "runtime/drive.h"

#include <inttypes.h>
#include <string.h>

void irx__lock_revocation(uint64_t term, char text[IRX__REVOCATION_SIZE])
{
    snprintf(text, IRX__REVOCATION_SIZE, "{\"release\":%" PRIu64 "}", term);
}

bool irx__lock_holder_is_reachable(irx_election *lock, irx_id holder)
{
    irx__election_lock(lock);
    const irx_member *row = irx__roster_find(lock, holder);
    const bool lacks_presence = row && irx_id_none(row->process);
    irx__election_unlock(lock);
    return irx__view_of(lock)->class->send && !lacks_presence;
}

/* A job's run does not watch its lock, so it has to be aborted through the job ledger. */
bool irx__lock_revoke(irx__lock_key *key, const irx_event *message)
{
    irx__lock *lock = key->requests.first;
    if (!lock || lock->ticket == 0 || lock->term == 0 || lock->is_unlocked ||
        lock->revoked_until_ns != 0) {
        return false;
    }
    char expected[IRX__REVOCATION_SIZE];
    irx__lock_revocation(lock->term, expected);
    if (message->length != strlen(expected) ||
        memcmp(message->data, expected, message->length) != 0) {
        return false;
    }
    lock->revoked_until_ns =
        irx__clock_boot_ns() + irx__lock_revocation_delay(lock->lease.timeout_ns);
    irx_event warning = {.kind = IRX_WARNING};
    irx__error_set(&warning.error, IRX_ECANCELLED, "interrex locks --release has ended the lock %s",
                   key->text);
    irx__drive_tell(key->locks->owner, &warning);
    return true;
}

void irx__lock_end_revoked(irx__lock_key *key, int64_t now_ns)
{
    irx__lock *lock = key->requests.first;
    if (!lock || lock->revoked_until_ns == 0) {
        return;
    }
    if (now_ns >= lock->revoked_until_ns) {
        lock->is_unlocked = true;
    } else if (lock->revoked_until_ns < key->locks->wake_ns) {
        key->locks->wake_ns = lock->revoked_until_ns;
    }
}
