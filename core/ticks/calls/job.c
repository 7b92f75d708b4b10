/* Passes each event to a job's calls, according to their kinds: a step, a finished write, or an end by the
 * application. A tentative record must never answer a call, because its write may fail. */
#include "ticks/calls/calls.h"

/* ---- the step -------------------------------------------------------------------------------- */

static bool step(irx__ticks *ticks, irx__call *call, bool is_behind)
{
    switch (call->kind) {
    case IRX__CALL_RUN: return irx__run_step(ticks, (irx__run *)call, is_behind);
    case IRX__CALL_SCHEDULE: return irx__schedule_step(ticks, (irx__schedule *)call);
    case IRX__CALL_COMMAND: break;
    }
    return irx__command_step(ticks, (irx__command *)call);
}

/* Stops once a waiting call has changed the record. The end of a run may share its write with the next start. */
static void step_all(irx__ticks *ticks, irx__job *job, bool is_behind)
{
    bool is_tentative = false;
    for (irx__call *call = job->calls.first, *next; call && !job->is_reset; call = next) {
        next = call->next;
        const irx__run *run = irx__as_run(call);
        const bool waits = !run || run->state == IRX__RUN_WAITING;
        const size_t call_count = ticks->call_count;
        is_behind = step(ticks, call, is_behind) || is_behind;
        const bool is_freed = ticks->call_count != call_count;
        is_tentative = is_tentative || (waits && !is_freed && call->is_written);
        if (is_tentative && (is_freed || !run || !irx__backlog_shares_write(run))) {
            return;
        }
    }
}

/* Ends the calls that can wait no longer, and notes when the others can't. */
static void expire_all(irx__ticks *ticks, const irx__job *job)
{
    for (irx__call *call = job->calls.first, *next; call; call = next) {
        next = call->next;
        switch (call->kind) {
        case IRX__CALL_RUN: irx__run_expire(ticks, (irx__run *)call); break;
        case IRX__CALL_SCHEDULE: irx__schedule_expire(ticks, (irx__schedule *)call); break;
        case IRX__CALL_COMMAND: irx__command_expire(ticks, (irx__command *)call); break;
        }
    }
}

/* A job can advance twice in one step, and its record may be tentative by then. */
static bool has_staged_call(const irx__job *job)
{
    const irx__call *call = job->calls.first;
    while (call && !call->is_written) {
        call = call->next;
    }
    return call;
}

void irx__job_advance(irx__ticks *ticks, irx__job *job)
{
    irx__rest_begin_step(ticks, job);
    irx__schedule_check(ticks, job);
    irx__crowd_disperse(ticks, job);
    irx__kept_advance(ticks, job);
    irx__crowd_advance(ticks, job);
    irx__aborts_advance(ticks, job);
    const bool awaits_attempt = irx__attempts_are_awaited(ticks, job);
    if (!job->page || (!job->page->is_writing && job->page->is_loaded && !has_staged_call(job))) {
        irx__apply_interruptions(ticks, job);
        irx__apply_absence(ticks, job);
        const bool awaits_owed =
            job->plan.schedule && irx__schedule_step(ticks, job->plan.schedule);
        step_all(ticks, job, awaits_attempt || awaits_owed);
        irx__apply_mark(ticks, job);
        if (!awaits_owed) {
            irx__apply_queued_note(ticks, job);
        }
        irx__differing_advance(ticks, job);
    }
    irx__crowd_note_waits(job);
    expire_all(ticks, job);
    irx__rest_end_step(ticks, job);
    if (irx__crowd_can_move(job)) {
        irx__job_wake(ticks, job); /* in this step, and it may still need its lock */
    } else {
        irx__overlap_release(ticks, job);
    }
}

/* ---- the store's answers --------------------------------------------------------------------- */

void irx__jobs_written(irx__ticks *ticks, const irx__job_list *jobs, bool confirmed)
{
    for (irx__job *job = jobs->first, *next_job; job; job = next_job) {
        next_job = job->next;
        if (job->calls.first) {
            irx__job_wake(ticks, job);
        }
        for (irx__call *call = job->calls.first, *next; call; call = next) {
            next = call->next;
            const bool was_written = call->is_written;
            call->is_written = false;
            if (was_written && confirmed && call->kind == IRX__CALL_RUN) {
                irx__run_confirm(ticks, (irx__run *)call);
            } else if (was_written && confirmed) {
                irx__call_finish(ticks, call, NULL);
            }
        }
        irx__apply_reset_end(ticks, job);
    }
}

void irx__ticks_lock_changed(irx__ticks *ticks, void *cookie)
{
    irx__job_wake(ticks, cookie);
}

/* ---- the application's ends ------------------------------------------------------------------ */

/* Its change may be in flight, so the next step answers it. */
static int cancel(irx__ticks *ticks, irx__call *call, bool *is_cancelled, int64_t now_ms)
{
    if (*is_cancelled) {
        return IRX_ESTATE;
    }
    *is_cancelled = true;
    call->deadline_ms = now_ms + call->grace_ms;
    irx__call_set_busy(ticks, call, true);
    irx__job_wake(ticks, call->job);
    return IRX_ENOTLEADER;
}

static int end(irx__ticks *ticks, uint64_t ticket, irx_job_outcome outcome, bool is_complete,
               const irx__tick_facts *facts)
{
    int code;
    if (irx__abort_forget(ticks, ticket, &code)) {
        return code;
    }
    irx__call *call = irx__call_find(ticks, ticket);
    if (!call) {
        return IRX_ESTATE;
    }
    if (call->kind == IRX__CALL_RUN) {
        return irx__run_end_as(ticks, (irx__run *)call, outcome, is_complete, facts);
    }
    if (call->kind == IRX__CALL_COMMAND) {
        return cancel(ticks, call, &((irx__command *)call)->is_cancelled, facts->now_ms);
    }
    irx__schedule *schedule = (irx__schedule *)call;
    if (schedule->action == IRX__SCHEDULE_DECLARE) {
        irx__schedule_end(ticks, call->job);
        return 0;
    }
    irx__call_needs_pages(ticks, call, false);
    return cancel(ticks, call, &schedule->is_cancelled, facts->now_ms);
}

int irx__ticks_end(irx__ticks *ticks, uint64_t ticket, irx_job_outcome outcome,
                   const irx__tick_facts *facts)
{
    return end(ticks, ticket, outcome, false, facts);
}

int irx__ticks_complete(irx__ticks *ticks, uint64_t ticket, const irx__tick_facts *facts)
{
    return end(ticks, ticket, IRX_JOB_DONE, true, facts);
}
