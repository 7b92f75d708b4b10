/* The lock requests of one election, found by key or by ticket, and the calls that add and end them.
 * This file decides the name of a key's election; lock_key.c decides who gets the lock. */
#include "features/locks/lock_table.h"

#include "base/digits.h"
#include "base/error.h"
#include "base/sized.h"
#include "os/clock.h"
#include "os/termination.h"
#include "runtime/fork.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:"

/* `<name>.lock.<key>`. Any other key is hashed, so that every backend accepts the name. Two keys with
 * one hash only exclude each other needlessly. */
void irx__lock_name(const char *owner, const char *key, char name[IRX_NAME_MAX + 1])
{
    enum { HASH_BYTES = sizeof ".lock.~" - 1 + 16 };
    const bool is_plain = key[strspn(key, PLAIN)] == '\0';
    if (is_plain && snprintf(name, IRX_NAME_MAX + 1, "%s.lock.%s", owner, key) <= IRX_NAME_MAX) {
        return;
    }
    int kept = (int)strnlen(owner, IRX_NAME_MAX - HASH_BYTES);
    while (((unsigned char)owner[kept] & 0xc0) == 0x80) {
        kept--;
    }
    const uint64_t hash = irx__fnv1a(IRX__FNV1A, owner, strlen(owner) + 1);
    snprintf(name, IRX_NAME_MAX + 1, "%.*s.lock.~%016" PRIx64, kept, owner,
             irx__fnv1a(hash, key, strlen(key)));
}

/* ---- the table ------------------------------------------------------------------------------- */

static irx__lock_key **key_link(irx__locks *locks, const char *name)
{
    irx__lock_key **link =
        &locks->by_name[irx__fnv1a(IRX__FNV1A, name, strlen(name)) % IRX__LOCK_BUCKETS];
    while (*link && strcmp((*link)->name, name) != 0) {
        link = &(*link)->next_in_bucket;
    }
    return link;
}

static irx__lock_key *get_key(irx__locks *locks, const char *text, bool is_query)
{
    char name[IRX_NAME_MAX + 1];
    irx__lock_name(irx__view_of(locks->owner)->settings.name, text, name);
    irx__lock_key *unlisted = NULL;
    irx__lock_key **link = is_query ? &unlisted : key_link(locks, name);
    irx__lock_key *key = *link ? NULL : calloc(1, sizeof *key + strlen(text) + 1);
    if (key) {
        key->locks = locks;
        key->is_query = is_query;
        const char *hash = strrchr(name, '~');
        key->is_hashed = hash && !strchr(hash, '.');
        memcpy(key->name, name, strlen(name) + 1);
        memcpy(key->text, text, strlen(text) + 1);
        IRX__QUEUE_APPEND(&locks->keys, key);
        atomic_fetch_add(&locks->key_count, 1);
        *link = key;
    }
    return *link;
}

void irx__lock_key_mark(irx__lock_key *key)
{
    if (!key->is_due) {
        key->is_due = true;
        key->next_due = key->locks->due;
        key->locks->due = key;
    }
}

void irx__lock_key_retire(irx__lock_key *key)
{
    irx__locks *locks = key->locks;
    if (!key->is_query) {
        *key_link(locks, key->name) = key->next_in_bucket;
    }
    IRX__QUEUE_REMOVE(&locks->keys, key);
    atomic_fetch_sub(&locks->key_count, 1);
    if (key->election) {
        irx__election_retire(key->election);
    }
    free(key->released);
    free(key);
}

/* The ledger limits the jobs' requests, and with them the first that each run adds for its own name. */
static bool counts(irx__locks *locks, const char *text, uint64_t ticket, uint64_t run)
{
    if (run == 0) {
        return ticket > 0;
    }
    char name[IRX_NAME_MAX + 1];
    irx__lock_name(irx__view_of(locks->owner)->settings.name, text, name);
    const irx__lock_key *key = *key_link(locks, name);
    return !key || !key->requests.first || !key->requests.first->is_job ||
           key->requests.first->next;
}

/* Appends a request, which the caller completes. Null, with *error, beyond the limit or memory. */
static irx__lock *add(irx__locks *locks, const char *text, uint64_t ticket, uint64_t run,
                      bool is_query, irx_error *error)
{
    const bool is_counted = counts(locks, text, ticket, run);
    if (is_counted && locks->request_count >= IRX_LOCKS_MAX) {
        irx__error_set(error, IRX_EFULL, "%d locks are held or awaited in this election already",
                       IRX_LOCKS_MAX);
        return NULL;
    }
    irx__lock *lock = calloc(1, sizeof *lock);
    irx__lock_key *key = lock ? get_key(locks, text, is_query) : NULL;
    if (!key) {
        free(lock);
        irx__error_set(error, IRX_ENOMEM, "out of memory for a lock");
        return NULL;
    }
    lock->key = key;
    lock->ticket = ticket;
    lock->run = run;
    lock->is_job = ticket == 0;
    lock->is_counted = is_counted;
    lock->deadline_ns = IRX_NEVER;
    lock->lease = irx__lock_lease(locks->owner, (irx_lock_options){0});
    if (ticket > 0) {
        key->is_for_application = true;
        lock->next_in_bucket = locks->by_ticket[ticket % IRX__LOCK_BUCKETS];
        locks->by_ticket[ticket % IRX__LOCK_BUCKETS] = lock;
    }
    IRX__QUEUE_APPEND(&key->requests, lock);
    locks->request_count += is_counted;
    irx__lock_key_mark(key);
    return lock;
}

irx__lock *irx__lock_find(const irx__locks *locks, uint64_t ticket)
{
    irx__lock *lock = locks->by_ticket[ticket % IRX__LOCK_BUCKETS];
    while (lock && lock->ticket != ticket) {
        lock = lock->next_in_bucket;
    }
    return lock;
}

void irx__lock_remove(irx__lock *lock)
{
    irx__locks *locks = lock->key->locks;
    irx__lock **link =
        lock->ticket > 0 ? &locks->by_ticket[lock->ticket % IRX__LOCK_BUCKETS] : &locks->changed;
    const bool is_listed = lock->ticket > 0 || lock->is_changed;
    while (is_listed && *link && *link != lock) {
        link = &(*link)->next_in_bucket;
    }
    if (*link == lock) {
        *link = lock->next_in_bucket;
    }
    IRX__QUEUE_REMOVE(&lock->key->requests, lock);
    locks->request_count -= lock->is_counted;
    free(lock->taken);
    free(lock->ended);
    free(lock);
}

int irx__locks_check_backend(const irx_medium_class *class, irx_error *error)
{
    if (class->forgets) {
        return 0;
    }
    return irx__error_set(error, IRX_EUNSUPPORTED,
                          "%s: does not support locks, because it cannot delete an election; use "
                          "Redis, PostgreSQL, etcd, Kubernetes or local:",
                          class->schemes[0]);
}

/* ---- a job's lock ---------------------------------------------------------------------------- */

static bool is_in_lease(const irx__lock *lock)
{
    return lock->until_ns > 0 ? irx__clock_boot_ns() < lock->until_ns
                              : irx__holds(lock->key->election, NULL);
}

irx__lock_state irx__locks_take_for_job(irx_election *e, const char *job, void *cookie,
                                        void **handle, irx_error *why)
{
    if (irx__locks_check_backend(irx__view_of(e)->class, why) != 0) {
        return IRX__LOCK_REFUSED;
    }
    irx__locks *locks = irx__feature_open(e, IRX__FEATURE_LOCKS);
    if (!locks) {
        return IRX__LOCK_PENDING;
    }
    pthread_mutex_lock(&locks->mutex);
    irx__lock *lock = *handle;
    if (!lock) {
        *handle = lock = add(locks, job, 0, 0, false, why);
        irx__election_wake(e);
    }
    irx__lock_state state = IRX__LOCK_PENDING;
    if (lock) {
        lock->cookie = cookie;
        *why = lock->key->refusal;
        /* A lease can run out before its election has noticed. */
        const bool has_lapsed = lock->state == IRX__LOCK_HELD && !is_in_lease(lock);
        state = lock->state = has_lapsed ? IRX__LOCK_PENDING : lock->state;
    }
    pthread_mutex_unlock(&locks->mutex);
    return state;
}

void irx__locks_read_for_job(irx_election *e, const char *job)
{
    irx__locks *locks =
        irx__view_of(e)->class->forgets ? irx__feature_open(e, IRX__FEATURE_LOCKS) : NULL;
    if (locks) {
        irx_error ignored; /* without this reading, the wait counts from the request */
        pthread_mutex_lock(&locks->mutex);
        add(locks, job, 0, 0, true, &ignored);
        pthread_mutex_unlock(&locks->mutex);
        irx__election_wake(e);
    }
}

bool irx__locks_doubt_for_job(irx_election *e, void *handle)
{
    irx__locks *locks = irx__feature_state(e, IRX__FEATURE_LOCKS);
    irx__lock *lock = handle;
    pthread_mutex_lock(&locks->mutex);
    const bool counts_anew = irx__contender_doubt(&lock->key->contender, irx__clock_boot_ns());
    lock->state = lock->state == IRX__LOCK_BUSY ? IRX__LOCK_PENDING : lock->state;
    irx__lock_key_mark(lock->key);
    pthread_mutex_unlock(&locks->mutex);
    irx__election_wake(e);
    return counts_anew;
}

static void unlock(irx__lock *lock)
{
    lock->is_unlocked = true;
    irx__lock_key_mark(lock->key);
}

void irx__locks_release_for_job(irx_election *e, void *lock)
{
    irx__locks *locks = irx__feature_state(e, IRX__FEATURE_LOCKS);
    pthread_mutex_lock(&locks->mutex);
    unlock(lock);
    pthread_mutex_unlock(&locks->mutex);
    irx__election_wake(e);
}

void irx__locks_abandon_run(irx_election *e, const char *job, uint64_t run)
{
    irx__locks *locks = irx__feature_state(e, IRX__FEATURE_LOCKS);
    if (!locks) {
        return;
    }
    char name[IRX_NAME_MAX + 1];
    irx__lock_name(irx__view_of(e)->settings.name, job, name);
    pthread_mutex_lock(&locks->mutex);
    const irx__lock_key *key = *key_link(locks, name);
    for (irx__lock *lock = key ? key->requests.first : NULL; lock; lock = lock->next) {
        if (lock->run == run && lock->term == 0) {
            lock->run = 0; /* the job's lock may be a later run's by its turn */
        } else if (lock->run == run && !lock->is_unlocked) {
            irx__lock_tell_loss(lock, IRX_REASON_RESIGNED);
            unlock(lock);
        }
    }
    pthread_mutex_unlock(&locks->mutex);
    irx__election_wake(e);
}

void *irx__locks_next_changed(irx_election *e)
{
    irx__locks *locks = irx__feature_state(e, IRX__FEATURE_LOCKS);
    void *cookie = NULL;
    if (!locks) {
        return NULL;
    }
    pthread_mutex_lock(&locks->mutex);
    while (!cookie && locks->changed) {
        irx__lock *lock = locks->changed;
        locks->changed = lock->next_in_bucket;
        lock->is_changed = false;
        cookie = lock->is_unlocked ? NULL : lock->cookie;
    }
    pthread_mutex_unlock(&locks->mutex);
    return cookie;
}

/* ---- the application's calls ----------------------------------------------------------------- */

static int check(irx_election *e, const char *key, const void *output, irx_error *error)
{
    int failed = irx__enter(e);
    if (failed) {
        return irx__error_set(error, failed, "%s", irx_error_text(failed));
    }
    if (!output) {
        return irx__error_set(error, IRX_ECONFIG, "the output pointer for the lock is null");
    }
    failed = irx__tick_check_text("lock's key", key, error);
    return failed ? failed : irx__locks_check_backend(irx__view_of(e)->class, error);
}

bool irx__locks_serve_drain(irx_election *e)
{
    return irx__holds(e, nullptr) &&
           (atomic_load(&irx__view_of(e)->work) > 0 || irx_election_has_running_jobs(e));
}

/* A signal stops all elections at once, and the work of one may take its locks from another. Not for the loop thread. */
static bool process_drains(void)
{
    if (!irx__termination_has_begun()) {
        return false;
    }
    irx__runtime *runtime = &irx__runtime_state;
    pthread_mutex_lock(&runtime->lock);
    irx_election *e = runtime->handles;
    while (e && !irx__locks_serve_drain(e)) {
        e = irx__view_of(e)->next_handle;
    }
    pthread_mutex_unlock(&runtime->lock);
    return e;
}

static int request(irx_election *e, const irx_lock_request *asked, bool is_query, irx_lock *tickets,
                   irx_error *error)
{
    const irx_lock_options options = asked->options;
    irx__locks *locks = irx__feature_open(e, IRX__FEATURE_LOCKS);
    irx__election_lock(e);
    const bool is_wanted = irx__view_of(e)->wanted || (locks && atomic_load(&locks->outlasts_stop));
    const uint64_t first = irx__election_take_tickets(e, 2);
    *tickets = (irx_lock){first, first + 1};
    irx__election_unlock(e);
    const bool is_foreign = !is_wanted && !irx__locks_serve_drain(e);
    if (is_foreign && !process_drains()) {
        return irx__error_set(error, IRX_ESTOPPED, "the election is stopped: start it first");
    }
    irx__event_slot *taken = irx__event_new(IRX_SETTLED, NULL, 0);
    irx__event_slot *ended = irx__event_new(IRX_SETTLED, NULL, 0);
    irx__lock *lock = NULL;
    bool wakes = true;
    irx_error why;
    if (!locks || !taken || !ended) {
        irx__error_set(&why, IRX_ENOMEM, "out of memory for a lock");
    } else {
        taken->event.ticket = tickets->taken;
        ended->event.ticket = tickets->ended;
        pthread_mutex_lock(&locks->mutex);
        lock = add(locks, asked->key, tickets->taken, (uint64_t)asked->run, is_query, &why);
        if (lock) {
            lock->taken = taken;
            lock->ended = ended;
            lock->is_job = asked->is_job != 0;
            lock->is_of_drain = !is_wanted;
            lock->is_of_other_drain = is_foreign;
            lock->lease = irx__lock_lease(e, options);
        }
        if (lock && options.wait_ms >= 0 && options.wait_ms < INT64_MAX / 4000000) {
            lock->deadline_ns = irx__clock_boot_ns() + options.wait_ms * 1000000;
        }
        wakes = !locks->is_gathering;
        pthread_mutex_unlock(&locks->mutex);
    }
    if (!lock) {
        free(taken);
        free(ended);
        return irx__error_set(error, why.code, "%s", why.text);
    }
    if (wakes) {
        irx__election_wake(e);
    }
    return 0;
}

int irx_election_lock_request(irx_election *e, const irx_lock_request *given, irx_lock *tickets,
                              irx_error *error)
{
    irx_lock_request asked;
    const size_t first_size = offsetof(irx_lock_request, options) + sizeof(irx_lock_options);
    int failed = irx__sized_read(&asked, sizeof asked, first_size, given, error);
    if (!failed) {
        failed = check(e, asked.key, tickets, error);
    }
    if (!failed) {
        failed = irx__lock_check_options(e, asked.options, error);
    }
    return failed ? failed : request(e, &asked, false, tickets, error);
}

int irx_election_lock_with(irx_election *e, const char *key, irx_lock_options options,
                           irx_lock *tickets, irx_error *error)
{
    const irx_lock_request asked = {.size = sizeof asked, .key = key, .options = options};
    return irx_election_lock_request(e, &asked, tickets, error);
}

int irx_election_lock(irx_election *e, const char *key, int64_t wait_ms, irx_lock *tickets,
                      irx_error *error)
{
    return irx_election_lock_with(e, key, (irx_lock_options){.wait_ms = wait_ms}, tickets, error);
}

int irx_election_lock_holder(irx_election *e, const char *key, uint64_t *ticket, irx_error *error)
{
    int failed = check(e, key, ticket, error);
    if (!failed) {
        irx_lock tickets;
        const irx_lock_request query = {.key = key, .options.wait_ms = -1};
        failed = request(e, &query, true, &tickets, error);
        *ticket = tickets.taken;
    }
    return failed;
}

int irx_election_keep_locks(irx_election *e, bool keeps)
{
    const int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    irx__locks *locks = irx__feature_open(e, IRX__FEATURE_LOCKS);
    if (!locks) {
        return IRX_ENOMEM;
    }
    atomic_store(&locks->outlasts_stop, keeps);
    irx__election_wake(e);
    return 0;
}

int64_t irx_election_lock_remaining_ms(irx_election *e, irx_lock tickets)
{
    irx__locks *locks = irx__enter(e) == 0 ? irx__feature_state(e, IRX__FEATURE_LOCKS) : NULL;
    int64_t remaining_ns = 0;
    if (!locks) {
        return 0;
    }
    pthread_mutex_lock(&locks->mutex);
    const irx__lock *lock = irx__lock_find(locks, tickets.taken);
    const bool is_held = lock && lock->term > 0 && !lock->is_unlocked && !lock->is_lost &&
                         lock->revoked_until_ns == 0;
    if (is_held && lock->is_guest) {
        lock = lock->previous;
    }
    if (is_held && lock->until_ns > 0) {
        remaining_ns = lock->until_ns - irx__clock_boot_ns();
    } else if (is_held) {
        const irx__view view = irx__snapshot_read(&irx__view_of(lock->key->election)->snapshot);
        if (view.token.term == lock->term && view.valid_until_ns > 0) {
            remaining_ns = irx__view_of(e)->options.kernel
                               ? INT64_MAX
                               : view.valid_until_ns - irx__clock_boot_ns();
        }
    }
    pthread_mutex_unlock(&locks->mutex);
    if (remaining_ns == INT64_MAX) {
        return INT64_MAX;
    }
    return remaining_ns > 0 ? remaining_ns / 1000000 : 0;
}

int irx_election_unlock(irx_election *e, irx_lock tickets)
{
    const int failed = irx__enter(e);
    irx__locks *locks = failed ? NULL : irx__feature_state(e, IRX__FEATURE_LOCKS);
    if (!locks) {
        return failed ? failed : IRX_ESTATE;
    }
    pthread_mutex_lock(&locks->mutex);
    irx__lock *lock = irx__lock_find(locks, tickets.taken);
    const bool is_open = lock && !lock->is_unlocked;
    if (is_open) {
        unlock(lock);
    }
    const bool wakes = is_open && !locks->is_gathering;
    pthread_mutex_unlock(&locks->mutex);
    if (wakes) {
        irx__election_wake(e);
    }
    return is_open ? 0 : IRX_ESTATE;
}
