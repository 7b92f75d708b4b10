/* A scheduler's calls about a job as a whole. A declaration stands as the job's plan, and is answered when ticks
 * are owed. A removal waits in the job's queue until it is recorded. */
#include "ticks/calls/calls.h"

void irx__schedule_end(irx__ticks *ticks, irx__job *job)
{
    irx__schedule *schedule = job->plan.schedule;
    if (!schedule) {
        return;
    }
    job->plan.schedule = NULL;
    ticks->plan_count--;
    schedule->action = IRX__SCHEDULE_ANSWER;
    irx__call_enqueue(&schedule->call, 0); /* only a step may settle it */
    if (schedule->call.is_settled) {
        irx__call_free(ticks, &schedule->call);
    }
    irx__job_wake(ticks, job);
}

static void declare(irx__ticks *ticks, irx__schedule *schedule, int64_t now_ms)
{
    irx__job *job = schedule->call.job;
    const bool continues =
        irx__plan_follows(job, schedule->latest.schedule) && job->plan.schedule->call.is_settled;
    irx__schedule_end(ticks, job);
    irx__plan_begin(ticks, schedule, continues, now_ms);
    irx__job_set_scheduled(ticks, job, schedule->latest.schedule);
    irx__differing_admit(job, &schedule->latest);
    job->grace_ms = schedule->call.grace_ms;
    job->removed_ms = 0;
}

void irx__schedule_admit(irx__ticks *ticks, irx__schedule *schedule, int64_t position,
                         int64_t now_ms)
{
    irx__job *job = schedule->call.job;
    irx__job_wake(ticks, job);
    if (schedule->action == IRX__SCHEDULE_DECLARE) {
        declare(ticks, schedule, now_ms);
        return;
    }
    irx__schedule_end(ticks, job);
    irx__differing_forget(job);
    job->is_scheduled = job->is_declared = false;
    job->removed_ms = schedule->action == IRX__SCHEDULE_REMOVE ? now_ms : 0;
    irx__call_enqueue(&schedule->call, position);
}

/* ---- a declaration --------------------------------------------------------------------------- */

static void fail(irx__ticks *ticks, irx__job *job, const irx_error *error)
{
    irx__call_settle(ticks, &job->plan.schedule->call, error);
    irx__schedule_end(ticks, job);
}

void irx__schedule_check(irx__ticks *ticks, irx__job *job)
{
    irx_error error;
    if (!job->plan.schedule) {
        return;
    }
    if (irx__call_is_stopped(ticks, false, &error) ||
        irx__job_check_pages(ticks, job, &error) != 0) {
        fail(ticks, job, &error);
    } else if (irx__plan_is_timer_late(&job->plan, &ticks->facts)) {
        irx__call_settle(ticks, &job->plan.schedule->call, NULL);
    }
}

/* Returns true while the pages are needed. */
static bool count_early_misses(irx__ticks *ticks, irx__job *job)
{
    irx__occurrence last;
    irx_error error;
    const irx__early_verdict verdict = irx__misses_judge_early(ticks, job, &last);
    if (verdict == IRX__EARLY_RECORD &&
        irx__apply_early_misses(ticks, job, &last, &error) == IRX__CHANGE_FAILED) {
        job->timed_out_next = 0; /* the ledger is full, which each tick reports */
        return false;
    }
    return verdict != IRX__EARLY_NONE;
}

static bool step_declaration(irx__ticks *ticks, irx__call *call)
{
    irx__job *job = call->job;
    const bool has_misses = count_early_misses(ticks, job);
    irx__call_needs_pages(ticks, call, has_misses);
    irx_error error;
    const irx__plan_verdict verdict = irx__plan_judge(ticks, job, has_misses);
    if (verdict == IRX__PLAN_SEND || verdict == IRX__PLAN_REFRESH) {
        irx__call_settle(ticks, call, NULL);
    } else if (verdict == IRX__PLAN_RECORD &&
               irx__apply_plan(ticks, job, &error) == IRX__CHANGE_FAILED) {
        fail(ticks, job, &error);
    }
    return verdict == IRX__PLAN_HOLD || verdict == IRX__PLAN_SEND;
}

/* ---- the step -------------------------------------------------------------------------------- */

static bool step_removal(irx__ticks *ticks, irx__schedule *schedule)
{
    irx__job *job = schedule->call.job;
    const bool keeps_place =
        schedule->action == IRX__SCHEDULE_REMOVE && IRX__RULE(TICK_KEEPS_PLACE);
    const irx__change change = ticks->facts.leads && !job->is_scheduled
                                   ? irx__apply_removal(ticks, job, keeps_place)
                                   : IRX__CHANGE_UNNEEDED;
    return irx__call_await(ticks, &schedule->call, change, NULL);
}

bool irx__schedule_step(irx__ticks *ticks, irx__schedule *schedule)
{
    if (schedule->action == IRX__SCHEDULE_DECLARE) {
        return step_declaration(ticks, &schedule->call);
    }
    if (ticks->facts.is_stopping && !schedule->is_cancelled) {
        return false;
    }
    if (schedule->is_cancelled || schedule->action == IRX__SCHEDULE_ANSWER) {
        irx__call_finish(ticks, &schedule->call, NULL);
        return false;
    }
    return irx__call_check_pages(ticks, &schedule->call) && step_removal(ticks, schedule);
}

void irx__schedule_expire(irx__ticks *ticks, irx__schedule *schedule)
{
    irx__call *call = &schedule->call;
    irx_error error;
    if (call->is_written) {
        return;
    }
    if (irx__call_is_stopped(ticks, schedule->is_cancelled && ticks->facts.holds, &error)) {
        irx__call_finish(ticks, call, &error);
    } else if (!irx__ticks_await(ticks, call->deadline_ms)) {
        const bool fails = irx__timeout_fails_schedule(ticks, schedule, &error);
        irx__call_finish(ticks, call, fails ? &error : NULL);
    }
}
