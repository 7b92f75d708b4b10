/* Lets a job's run take the lock of its own name, as a guest of the job's request, and tells other callers
 * that a job has their key. A guest stands directly behind its host, and needs nothing from the store. */
#include "base/error.h"
#include "features/locks/lock_table.h"
#include "runtime/drive.h"

static bool is_hosting(const irx__lock *lock)
{
    return lock->is_job && lock->term > 0 && !lock->is_unlocked && !lock->is_lost &&
           lock->revoked_until_ns == 0;
}

irx__lock *irx__lock_guest(const irx__lock *host)
{
    return host->next && host->next->is_guest ? host->next : NULL;
}

bool irx__lock_share(irx__lock *lock)
{
    irx__lock_key *key = lock->key;
    irx__lock *host = key->requests.first;
    if (lock->run == 0 || !is_hosting(host) || irx__lock_guest(host) || key->locks->was_stopping) {
        return false;
    }
    IRX__QUEUE_REMOVE(&key->requests, lock);
    IRX__QUEUE_REMOVE(&key->requests, host);
    IRX__QUEUE_PREPEND(&key->requests, lock);
    IRX__QUEUE_PREPEND(&key->requests, host);
    lock->is_guest = true;
    lock->term = host->term;
    lock->session = host->session;
    lock->since_ms = host->since_ms;
    lock->lease = host->lease;
    return true;
}

bool irx__lock_pass_on(const irx__lock *host)
{
    irx__lock *guest = irx__lock_guest(host);
    if (!guest || guest->is_lost || guest->is_unlocked) {
        return false;
    }
    guest->is_guest = false;
    guest->until_ns = host->until_ns;
    guest->note_at_ns = host->note_at_ns;
    return true;
}

void irx__locks_know_jobs(irx_election *e, irx__job_question *job_runs)
{
    irx__locks *locks = irx__feature_state(e, IRX__FEATURE_LOCKS);
    if (locks) {
        locks->job_runs = job_runs;
    }
}

static void warn_of_job(irx__lock_key *key)
{
    irx_event warning = {.kind = IRX_WARNING};
    key->locks->has_warned_of_job = true;
    irx__error_set(&warning.error, IRX_ECONFLICT,
                   "a running job holds the lock of its name, so other code cannot take it. Rename "
                   "the lock, unless it is meant to exclude the job: %s",
                   key->text);
    irx__drive_tell(key->locks->owner, &warning);
}

void irx__lock_note_hindrance(const irx__lock *lock, bool is_refused)
{
    irx__lock_key *key = lock->key;
    if (lock->run != 0 || lock->is_job || key->locks->has_warned_of_job) {
        return;
    }
    /* An endless wait may be a thread of the run itself, which has lost the run's context. */
    const bool is_endless = lock->deadline_ns == IRX_NEVER;
    if (((is_refused || is_endless) && is_hosting(key->requests.first)) ||
        (is_refused && !irx_id_none(key->awaited.session) && key->awaits_job)) {
        warn_of_job(key);
    } else if (is_refused && key->requests.first->term == 0 && key->locks->job_runs) {
        key->may_be_of_job = true; /* a direct refusal has no note */
        irx__lock_key_mark(key);
    }
}

/* The ledger calls the locks under its own mutex, so ours is released for each question. Other threads
 * only append requests and end them by a flag. */
void irx__lock_ask_ledger(irx__lock_key *key)
{
    irx__locks *locks = key->locks;
    if (key->may_be_of_job) {
        key->may_be_of_job = false;
        pthread_mutex_unlock(&locks->mutex);
        const bool runs = locks->job_runs(locks->owner, key->text);
        pthread_mutex_lock(&locks->mutex);
        if (runs && !locks->has_warned_of_job) {
            warn_of_job(key);
        }
    }
    uint64_t live_run = 0;
    for (irx__lock *lock = key->requests.first; lock; lock = lock->next) {
        if (lock->run == 0 || lock->run == live_run || lock->term > 0 || lock->is_unlocked) {
            continue;
        }
        pthread_mutex_unlock(&locks->mutex);
        const irx_abort_state state = irx_election_once_aborted(locks->owner, lock->run, NULL);
        pthread_mutex_lock(&locks->mutex);
        if (state != IRX_ABORT_ABANDONED) {
            live_run = lock->run;
        } else {
            lock->run = 0; /* the job's lock may be a later run's by now */
        }
    }
}
