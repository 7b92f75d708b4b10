/* Closes handles. It decides how long the caller waits for the backend to hear of that. */
#include "runtime/close.h"

#include "base/digits.h"
#include "os/clock.h"
#include "os/thread.h"
#include "runtime/election.h"

#include <string.h>

static int detach(void *argument)
{
    irx__election_detach(argument);
    return 0;
}

/* Returns whether there is anything to release. */
static bool ask_to_close(irx_election *e)
{
    const bool leads = atomic_load(&e->may_hold) || irx__features_are_busy(e, IRX__WAIT_RELEASE);
    pthread_mutex_lock(&e->lock);
    e->close_asked = true;
    irx__snapshot_withhold(&e->snapshot);
    pthread_mutex_unlock(&e->lock);
    irx__loop_poke(e->loop, e);
    return leads;
}

static bool wait_until_quiet(irx_election *e, const struct timespec *until)
{
    pthread_mutex_lock(&e->lock);
    while (!e->quiet && !irx__thread_cond_wait(&e->quiet_changed, &e->lock, until)) {
        continue;
    }
    const bool is_quiet = e->quiet;
    pthread_mutex_unlock(&e->lock);
    return is_quiet;
}

/* The stores for which a close has just waited in vain. Two that share a slot displace each other,
 * which only costs a further wait. */
enum { HUNG_STORES = 16 };
static struct {
    _Atomic uint64_t store;
    _Atomic int64_t until_ns;
} hung[HUNG_STORES];

static uint64_t store_of(const irx_election *e)
{
    return irx__fnv1a(IRX__FNV1A, e->url->shown, strlen(e->url->shown));
}

static bool is_hung(uint64_t store)
{
    return atomic_load(&hung[store % HUNG_STORES].store) == store &&
           irx__clock_boot_ns() < atomic_load(&hung[store % HUNG_STORES].until_ns);
}

static void note_hung(uint64_t store)
{
    atomic_store(&hung[store % HUNG_STORES].store, store);
    atomic_store(&hung[store % HUNG_STORES].until_ns,
                 irx__clock_boot_ns() + IRX__RELEASE_LIMIT_MS * INT64_C(1000000));
}

/* A missed release can leave an election leaderless for its timeout, so a leader waits longer than
 * others. Once one has waited in vain, those of its store that are closed right after it do not: a
 * process with many elections on a hung store would take that long for each batch. */
static void close_batch(irx_election *const *elections, size_t count)
{
    const struct timespec soon = irx__clock_wait_until(IRX__CLOSE_LIMIT_MS);
    const struct timespec late = irx__clock_wait_until(IRX__RELEASE_LIMIT_MS);
    bool leads[IRX__CLOSE_BATCH];
    bool hurries[IRX__CLOSE_BATCH];
    for (size_t i = 0; i < count; i++) {
        irx_election *e = elections[i];
        leads[i] = e && !atomic_load(&e->forked) && ask_to_close(e);
        hurries[i] = e && is_hung(store_of(e));
    }
    for (size_t i = 0; i < count; i++) {
        irx_election *e = elections[i];
        if (!e) {
            continue;
        }
        if (atomic_load(&e->forked)) {
            irx__election_release(e, true);
            continue;
        }
        const bool is_quiet = wait_until_quiet(e, leads[i] && !hurries[i] ? &late : &soon);
        if (!is_quiet && (leads[i] || hurries[i])) {
            note_hung(store_of(e));
        }
        irx__loop_call(e->loop, detach, e);
        irx__runtime_leave(e);
        irx__election_release(e, false);
    }
}

bool irx__election_has_work(irx_election *e)
{
    return e && !atomic_load(&e->forked) &&
           (atomic_load(&e->work) > 0 || irx__features_are_busy(e, IRX__WAIT_EXIT));
}

void irx__election_note_exit(irx_election *e)
{
    if (e && !atomic_load(&e->forked)) {
        pthread_mutex_lock(&e->lock);
        e->exits_unstopped = e->exits_unstopped || e->wanted;
        pthread_mutex_unlock(&e->lock);
    }
}

void irx__elections_close(irx_election *const *elections, size_t count)
{
    for (size_t done = 0; done < count; done += IRX__CLOSE_BATCH) {
        const size_t left = count - done;
        close_batch(elections + done, left < IRX__CLOSE_BATCH ? left : IRX__CLOSE_BATCH);
    }
}

void irx_election_close(irx_election *e)
{
    irx__elections_close(&e, 1);
}
