/* The application's calls about its polls, from any thread. A routine pass does not wake the loop thread. */
#include "base/error.h"
#include "features/jobs/jobs_state.h"
#include "ledger/note.h"

#include <inttypes.h>
#include <stdlib.h>

/* Locks the ledger, unless the result is null. */
static irx__jobs *lock_ledger(irx_election *e, const char *name)
{
    const bool is_open = e && name && !atomic_load(&irx__view_of(e)->forked);
    irx__jobs *jobs = is_open ? irx__feature_state(e, IRX__FEATURE_JOBS) : nullptr;
    if (jobs) {
        pthread_mutex_lock(&jobs->lock);
    }
    return jobs;
}

int irx_election_poll_declare(irx_election *e, const char *name, int64_t interval_ms,
                              int64_t progress_timeout_ms, irx_error *error)
{
    int failed = irx__enter(e);
    if (failed) {
        return irx__error_set(error, failed, "%s", irx_error_text(failed));
    }
    failed = irx__tick_check_text("poll's name", name, error);
    if (failed) {
        return failed;
    }
    if (interval_ms < 0 || interval_ms > IRX_TICK_MAX) {
        return irx__error_set(error, IRX_ECONFIG,
                              "the interval is %" PRId64 ": it must be from 0 to 2^53 - 1",
                              interval_ms);
    }
    irx__election_lock(e);
    const bool is_started = irx__view_of(e)->wanted;
    const bool is_open = irx__feature_open(e, IRX__FEATURE_JOBS);
    irx__election_unlock(e);
    irx__jobs *jobs = is_open ? lock_ledger(e, name) : nullptr;
    const bool is_declared =
        jobs && irx__ticks_declare_poll(jobs->ticks, name, interval_ms, progress_timeout_ms);
    if (jobs) {
        pthread_mutex_unlock(&jobs->lock);
    }
    if (is_started) {
        irx__election_wake(e);
    }
    return is_declared ? 0 : irx__error_set(error, IRX_ENOMEM, "out of memory for a poll");
}

irx_poll_hold irx_election_poll_hold(irx_election *e, const char *name)
{
    irx__jobs *jobs = lock_ledger(e, name);
    if (!jobs) {
        return IRX_POLL_FREE;
    }
    const irx__tick_facts facts = irx__jobs_leadership(e);
    const irx_poll_hold hold = irx__ticks_poll_hold(jobs->ticks, name, &facts);
    pthread_mutex_unlock(&jobs->lock);
    return hold;
}

void irx_election_poll_note(irx_election *e, const char *name, irx_pass_event event,
                            const char *error_name, const char *error_message)
{
    irx__jobs *jobs = lock_ledger(e, name);
    if (!jobs) {
        return;
    }
    const irx__election_view *v = irx__view_of(e);
    irx__tick_facts facts = irx__jobs_leadership(e);
    irx__failure *failure = nullptr;
    if (event == IRX_PASS_FAILED) {
        failure = irx__failure_new(error_name, v->settings.store_job_errors ? error_message : "");
        facts.label = v->settings.label;
        irx__election_lock(e);
        facts.short_id = irx__short_id(v->session);
        irx__election_unlock(e);
    }
    const bool wakes = irx__ticks_note_pass(jobs->ticks, name, event, failure, &facts);
    pthread_mutex_unlock(&jobs->lock);
    free(failure);
    if (wakes) {
        irx__election_wake(e);
    }
}

bool irx_election_poll_is_aborted(irx_election *e, const char *name)
{
    irx__jobs *jobs = lock_ledger(e, name);
    if (!jobs) {
        return false;
    }
    const bool is_aborted = irx__ticks_pass_is_aborted(jobs->ticks, name);
    pthread_mutex_unlock(&jobs->lock);
    return is_aborted;
}
