/* Closes handles. It decides how long the caller waits for the backend to hear of that. */
#include "runtime/close.h"

#include "base/digits.h"
#include "os/clock.h"
#include "os/thread.h"
#include "runtime/election.h"

#include <string.h>

enum { STEP_MS = 20 };
static constexpr int64_t MILLISECOND_NS = 1000000;
static constexpr int64_t DRAIN_MOST_NS = 5000 * MILLISECOND_NS;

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

typedef struct patience {
    irx_election *election;
    int64_t began_ns;
} patience;

/* On the loop thread. A close that follows a signal may use what its drain has left. */
static int waits_on(void *argument)
{
    const patience *p = argument;
    irx_election *e = p->election;
    const int64_t now_ns = irx__clock_boot_ns(), extra_ns = IRX__ANSWERED_LIMIT_MS * MILLISECOND_NS;
    const int64_t drain_ns =
        e->options.drain_limit_ns < DRAIN_MOST_NS ? e->options.drain_limit_ns : DRAIN_MOST_NS;
    const int64_t drain_end_ns = e->flow.drain_began_ns + drain_ns;
    const bool follows_drain = e->flow.drain_began_ns > 0 && p->began_ns < drain_end_ns + extra_ns;
    /* Such a drain would have waited through a short outage to record its runs' ends. */
    const bool has_ends = follows_drain && e->flow.drain_began_ns < p->began_ns &&
                          irx__features_are_busy(e, IRX__WAIT_DRAIN);
    return e->hub &&
           (has_ends || now_ns - e->hub->answered_ns < IRX__RELEASE_LIMIT_MS * MILLISECOND_NS) &&
           now_ns < (follows_drain ? drain_end_ns : p->began_ns) + extra_ns;
}

/* A run whose end goes unrecorded is repeated, so a store that is only distant gets more time. */
static bool wait_while_answered(irx_election *e, int64_t began_ns)
{
    bool is_quiet = false;
    while (!is_quiet && irx__loop_call(e->loop, waits_on, &(patience){e, began_ns})) {
        const struct timespec step = irx__clock_wait_until(STEP_MS);
        is_quiet = wait_until_quiet(e, &step);
    }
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
    const int64_t began_ns = irx__clock_boot_ns();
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
        const bool is_patient = leads[i] && !hurries[i];
        const bool is_quiet = wait_until_quiet(e, is_patient ? &late : &soon) ||
                              (is_patient && wait_while_answered(e, began_ns));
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

unsigned irx__election_work_count(irx_election *e)
{
    return e ? atomic_load(&e->work) : 0;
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
