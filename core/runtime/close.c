/* Closes a handle. It decides how long the caller waits for the backend to hear of that. */
#include "runtime/close.h"

#include "os/clock.h"
#include "os/thread.h"
#include "runtime/election.h"

static int detach(void *argument)
{
    irx__election_detach(argument);
    return 0;
}

/* A missed release can leave an election leaderless for its timeout, so a leader waits longer than
 * others. Once one has waited in vain, those closed right after it do not: a process with many
 * elections on a hung store would take that long for each. */
static void wait_until_quiet(irx_election *e)
{
    static _Atomic int64_t hurry_until_ns;
    const irx_role role = irx__snapshot_read(&e->snapshot).role;
    const bool leads = role == IRX_ROLE_LEADER || role == IRX_ROLE_DRAINING ||
                       irx__features_are_busy(e, IRX__WAIT_RELEASE);
    const bool hurries = irx__clock_boot_ns() < atomic_load(&hurry_until_ns);
    struct timespec until =
        irx__clock_wait_until(leads && !hurries ? IRX__RELEASE_LIMIT_MS : IRX__CLOSE_LIMIT_MS);
    pthread_mutex_lock(&e->lock);
    e->close_asked = true;
    irx__snapshot_withhold(&e->snapshot);
    pthread_mutex_unlock(&e->lock);
    irx__loop_poke(e->loop, e);
    pthread_mutex_lock(&e->lock);
    while (!e->quiet && !irx__thread_cond_wait(&e->quiet_changed, &e->lock, &until)) {
        continue;
    }
    if (!e->quiet && (leads || hurries)) {
        atomic_store(&hurry_until_ns,
                     irx__clock_boot_ns() + IRX__RELEASE_LIMIT_MS * INT64_C(1000000));
    }
    pthread_mutex_unlock(&e->lock);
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

void irx_election_close(irx_election *e)
{
    if (!e) {
        return;
    }
    if (atomic_load(&e->forked)) {
        irx__election_release(e, true);
        return;
    }
    wait_until_quiet(e);
    irx__loop_call(e->loop, detach, e);
    irx__runtime_leave(e);
    irx__election_release(e, false);
}
