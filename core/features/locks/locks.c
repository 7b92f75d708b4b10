/* Steps the keys of an election's locks when they are due, and frees those that nobody asks for. */
#include "features/locks/locks.h"

#include "features/locks/lock_table.h"
#include "os/clock.h"

#include <stdio.h>
#include <stdlib.h>

static void mark_all(irx__locks *locks)
{
    for (irx__lock_key *key = locks->keys.first; key; key = key->next) {
        irx__lock_key_mark(key);
    }
}

/* A request that finds its key free is still granted, because it may be a step of the draining work. */
static void cut_waits(irx__locks *locks)
{
    const int64_t now_ns = irx__clock_boot_ns();
    for (irx__lock_key *key = locks->keys.first; key; key = key->next) {
        for (irx__lock *lock = key->requests.first; lock && !key->is_query; lock = lock->next) {
            if (lock->ticket > 0 && !lock->is_of_drain && lock->deadline_ns > now_ns) {
                lock->deadline_ns = now_ns;
                lock->is_cut = true;
                irx__lock_key_mark(key);
            }
        }
    }
}

static bool init(void *state, irx_election *e)
{
    irx__locks *locks = state;
    locks->owner = e;
    snprintf(locks->prefix, sizeof locks->prefix, "%s.lock.", irx__view_of(e)->settings.name);
    locks->wake_ns = IRX_NEVER;
    return pthread_mutex_init(&locks->mutex, NULL) == 0;
}

static void advance(void *state)
{
    irx__locks *locks = state;
    irx_election *e = locks->owner;
    irx__election_lock(e);
    const bool is_closing = irx__view_of(e)->close_asked;
    const bool is_stopped = !(irx__view_of(e)->wanted || atomic_load(&locks->outlasts_stop));
    irx__election_unlock(e);
    const bool is_stopping = is_closing || (is_stopped && !irx__locks_serve_drain(e));
    pthread_mutex_lock(&locks->mutex);
    locks->is_gathering = false;
    if (is_stopped && !is_stopping && !locks->was_stopped) {
        cut_waits(locks);
    }
    locks->was_stopped = is_stopped;
    if (is_stopping != locks->was_stopping || is_closing ||
        irx__clock_boot_ns() >= locks->wake_ns) {
        locks->wake_ns = IRX_NEVER;
        locks->was_stopping = is_stopping;
        mark_all(locks);
    }
    for (irx__lock_route *route = locks->routes; route; route = route->next) {
        irx__route_mark(route);
    }
    while (locks->due || irx__lock_key_admit(locks)) {
        irx__lock_key *key = locks->due;
        locks->due = key->next_due;
        key->is_due = false;
        if (key->is_query) {
            irx__lock_query_advance(key, is_closing);
        } else {
            irx__lock_key_advance(key, is_closing);
        }
    }
    for (irx__lock_route *route = locks->routes; route; route = route->next) {
        irx__route_send(route);
    }
    irx__feature_wake_by(e, locks->wake_ns);
    pthread_mutex_unlock(&locks->mutex);
    for (irx__lock_route *route = locks->routes; route; route = route->next) {
        irx__route_tend(route);
    }
    irx__hub_touch(e); /* a close may be waiting for the keys */
}

static bool has_granted(irx__locks *locks)
{
    bool found = false;
    pthread_mutex_lock(&locks->mutex);
    for (const irx__lock_key *key = locks->keys.first; key && !found; key = key->next) {
        for (const irx__lock *lock = key->requests.first; lock && !found; lock = lock->next) {
            found = lock->term > 0 && !lock->is_unlocked;
        }
    }
    pthread_mutex_unlock(&locks->mutex);
    return found;
}

static bool is_busy(void *state, irx__wait wait)
{
    irx__locks *locks = state;
    if (wait == IRX__WAIT_EXIT) {
        return has_granted(locks);
    }
    if (wait != IRX__WAIT_CLOSE) {
        return wait == IRX__WAIT_RELEASE && atomic_load(&locks->key_count) > 0;
    }
    pthread_mutex_lock(&locks->mutex);
    const irx__lock_key *key = locks->keys.first;
    while (key && irx__lock_key_is_at_rest(key)) {
        key = key->next;
    }
    pthread_mutex_unlock(&locks->mutex);
    return key;
}

static void destroy(void *state)
{
    irx__locks *locks = state;
    if (pthread_mutex_trylock(&locks->mutex) != 0) {
        return; /* a thread that a fork left behind was in the middle of a change */
    }
    for (irx__lock_key *key = locks->keys.first, *next; key; key = next) {
        next = key->next;
        for (irx__lock *lock = key->requests.first, *later; lock; lock = later) {
            later = lock->next;
            irx__lock_remove(lock);
        }
        free(key->released);
        free(key);
    }
    for (irx__lock_route *route = locks->routes, *next; route; route = next) {
        next = route->next;
        irx__route_free(route);
    }
    pthread_mutex_unlock(&locks->mutex);
    pthread_mutex_destroy(&locks->mutex);
}

const irx__feature irx__locks_feature = {
    .size = sizeof(irx__locks),
    .wakes_on = IRX__ON_CONNECTION | IRX__ON_EVENT,
    .init = init,
    .advance = advance,
    .is_busy = is_busy,
    .destroy = destroy,
};
