/* A run's states and transitions, which the folder's README lists. Its function must never be called before
 * the write of its start is confirmed. */
#include "ticks/calls/calls.h"

void irx__run_admit(irx__ticks *ticks, irx__run *run, int64_t now_ms)
{
    irx__job *job = run->call.job;
    if (run->purpose != IRX__FOR_MANUAL && run->due.tick == job->awaited_tick) {
        job->awaited_until_ms = 0;
    }
    irx__plan_note_run(run, now_ms);
    irx__call_enqueue(&run->call, run->due.tick);
    irx__overlap_admit(ticks, run);
    if (irx__run_wants_tick(run) || run->purpose == IRX__FOR_ANNOUNCE) {
        irx__job_set_scheduled(ticks, job, run->due.schedule);
        irx__differing_admit(job, &run->due);
        job->removed_ms = 0;
    }
    job->grace_ms = irx__run_is_due(run) ? run->call.grace_ms : job->grace_ms;
    irx__run_wake(ticks, run, now_ms);
}

/* ---- waiting --------------------------------------------------------------------------------- */

static void step_manual(irx__ticks *ticks, irx__run *run)
{
    irx_error error;
    const irx__verdict verdict = irx__run_judge_manual(ticks, run, &error);
    if (verdict == IRX__REFUSE) {
        irx__call_finish(ticks, &run->call, &error);
    } else if (verdict == IRX__START) {
        irx__call_await(ticks, &run->call, irx__apply_manual_start(ticks, run, &error), &error);
    }
}

static void follow_leader(irx__ticks *ticks, irx__run *run)
{
    if (irx__declaration_rewinds(ticks, run)) {
        irx__call_needs_pages(ticks, &run->call, true);
        irx__apply_rewind(ticks, run);
    }
    irx__takeover_wait(ticks, run);
}

static irx__change carry_out(irx__ticks *ticks, irx__run *run, irx__verdict verdict,
                             irx_error *error)
{
    switch (verdict) {
    case IRX__WAIT:
    case IRX__WATCH: return IRX__CHANGE_DEFERRED;
    case IRX__FOLLOW: follow_leader(ticks, run); return IRX__CHANGE_DEFERRED;
    case IRX__DECLINE:
        irx__report_overtaken(ticks, run, &run->call.job->record);
        return IRX__CHANGE_UNNEEDED;
    case IRX__LEAVE: irx__report_left(ticks, run); return IRX__CHANGE_UNNEEDED;
    case IRX__REFUSE: return IRX__CHANGE_FAILED;
    case IRX__GIVE_UP: return irx__apply_give_up(ticks, run);
    default: return irx__apply_verdict(ticks, run, verdict, error);
    }
}

static bool step_waiting(irx__ticks *ticks, irx__run *run, bool is_behind)
{
    if (ticks->facts.is_stopping || !irx__call_check_pages(ticks, &run->call)) {
        return false;
    }
    if (run->purpose == IRX__FOR_MANUAL) {
        step_manual(ticks, run);
        return false;
    }
    if (!irx__job_is_known(ticks, run->call.job)) {
        return true;
    }
    if (irx__grace_is_obsolete(run)) {
        if (ticks->facts.leads) { /* a standby's record may be from before its start */
            irx__call_finish(ticks, &run->call, NULL);
        }
        return false;
    }
    irx_error error;
    const irx__verdict verdict = irx__run_judge(ticks, run, is_behind, &error);
    const irx__change change = carry_out(ticks, run, verdict, &error);
    irx__call_await(ticks, &run->call, change, &error);
    return change != IRX__CHANGE_UNNEEDED;
}

/* ---- running --------------------------------------------------------------------------------- */

static void begin(irx__ticks *ticks, irx__run *run)
{
    run->state = IRX__RUN_RUNNING;
    run->start.began_ms = ticks->facts.now_ms;
    run->start.last_success = irx__last_success(&run->call.job->record);
    irx__call_set_busy(ticks, &run->call, true);
    irx__call_grant(ticks, run);
    irx__overlap_limit_backlog(run->call.job);
}

void irx__ticks_explain(irx__ticks *ticks, uint64_t ticket, const char *name, const char *message)
{
    irx__run *run = irx__as_run(irx__call_find(ticks, ticket));
    if (run && run->state == IRX__RUN_RUNNING && !run->end.failure) {
        run->end.failure = irx__failure_new(name, message);
    }
}

/* ---- ending ---------------------------------------------------------------------------------- */

static void end(irx__ticks *ticks, irx__run *run, irx_job_outcome outcome, int64_t now_ms)
{
    irx__call *call = &run->call;
    run->end.duration_ms = run->state == IRX__RUN_RUNNING ? now_ms - run->start.began_ms : -1;
    run->end.outcome = outcome;
    irx__holdup_note_end(ticks, run);
    run->end.is_finished = outcome != IRX_JOB_INTERRUPTED && IRX__RULE(TICK_END_STANDS);
    run->grace.is_suspended = false;
    run->state = IRX__RUN_ENDING;
    const bool is_capped = run->end.is_finished && call->grace_ms > IRX_GRACE_DEFAULT_MS;
    call->deadline_ms = now_ms + (is_capped ? IRX_GRACE_DEFAULT_MS : call->grace_ms);
    irx__call_needs_pages(ticks, call, false);
    irx__call_set_busy(ticks, call, true);
}

int irx__run_fail(irx__ticks *ticks, irx__run *run, int64_t now_ms)
{
    const bool is_retried = irx__attempts_remain(run);
    if (is_retried) {
        irx__attempts_expect(run, now_ms);
    }
    end(ticks, run, IRX_JOB_FAILED, now_ms);
    return is_retried ? IRX_EMISSED : 0;
}

int irx__run_end_as(irx__ticks *ticks, irx__run *run, irx_job_outcome outcome, bool is_complete,
                    const irx__tick_facts *facts)
{
    if (run->state == IRX__RUN_ENDING) {
        return IRX_ESTATE;
    }
    if (run->state == IRX__RUN_WAITING) {
        irx__calls_rouse(run->call.job);
    }
    irx__crowd_leave(run);
    irx__takeover_note_end(run, facts->now_ms);
    if (outcome == IRX_JOB_NONE) { /* its grant may have crossed the withdrawal */
        run->state = run->due.schedule && !run->abort.is_asked ? IRX__RUN_WAITING : run->state;
        outcome = IRX_JOB_INTERRUPTED;
    }
    outcome = irx__end_outcome(run, outcome, is_complete, facts, &run->end.is_exempt);
    irx__run_wake(ticks, run, facts->now_ms);
    if (outcome == IRX_JOB_FAILED) {
        return irx__run_fail(ticks, run, facts->now_ms);
    }
    if (outcome == IRX_JOB_INTERRUPTED && run->options.retry && run->state == IRX__RUN_RUNNING) {
        irx__attempts_expect(run, facts->now_ms);
    }
    end(ticks, run, outcome, facts->now_ms);
    return outcome == IRX_JOB_INTERRUPTED ? IRX_ENOTLEADER : 0;
}

static void step_ending(irx__ticks *ticks, irx__run *run)
{
    irx__call_await(ticks, &run->call, irx__apply_end(ticks, run, irx__end_judge(ticks, run)),
                    NULL);
}

/* An outcome that is still unwritten delays no handover. Only a member that has stopped gives it up. */
static void keep_outcome(irx__ticks *ticks, irx__run *run)
{
    const int64_t until_ms = run->start.began_ms + run->end.duration_ms + IRX_GRACE_DEFAULT_MS;
    irx__call_set_busy(ticks, &run->call, false);
    if (!irx__ticks_await(ticks, until_ms) && ticks->facts.is_stopping) {
        irx__call_finish(ticks, &run->call, NULL);
    }
}

/* ---- in any state ---------------------------------------------------------------------------- */

bool irx__run_step(irx__ticks *ticks, irx__run *run, bool is_behind)
{
    if (run->state == IRX__RUN_WAITING) {
        return step_waiting(ticks, run, is_behind);
    }
    irx__apply_handover(ticks, run);
    if (run->state == IRX__RUN_RUNNING && ticks->facts.is_closing) {
        end(ticks, run, IRX_JOB_INTERRUPTED, ticks->facts.now_ms);
    }
    if (run->state == IRX__RUN_ENDING) {
        step_ending(ticks, run);
    }
    return false;
}

static bool is_recorded_as_running(const irx__run *run)
{
    const irx__tick_record *record = &run->call.job->record;
    return irx__run_is_recorded_as_manual(run) ||
           (irx__run_is_recorded(run, record) && record->outcome == IRX_JOB_RUNNING);
}

void irx__run_confirm(irx__ticks *ticks, irx__run *run)
{
    if (run->state == IRX__RUN_ENDING && is_recorded_as_running(run)) {
        return; /* cancelled while its start was written */
    }
    if (run->state == IRX__RUN_ENDING || run->start.token.term == 0) {
        irx__attempts_report_failure(ticks, run);
        irx__call_finish(ticks, &run->call, NULL);
    } else if (irx__run_may_begin(ticks, run)) {
        begin(ticks, run);
    }
}

void irx__run_expire(irx__ticks *ticks, irx__run *run)
{
    const irx__tick_facts *facts = &ticks->facts;
    irx__call *call = &run->call;
    const bool waits = run->state == IRX__RUN_WAITING;
    irx__grace_advance(ticks, run);
    /* Here, because a run makes no step while its page is being written. */
    if (run->state == IRX__RUN_ENDING && run->end.is_finished && !facts->holds) {
        irx__call_needs_pages(ticks, call, true);
    }
    const bool is_kept = waits && run->kept.is_on && IRX__RULE(TICK_KEPT);
    if (is_kept || call->is_written || run->state == IRX__RUN_RUNNING) {
        return;
    }
    irx_error error;
    const bool may_record =
        !waits && (facts->holds || (run->end.is_finished && !facts->is_closing));
    if (irx__call_is_stopped(ticks, may_record, &error)) {
        irx__call_finish(ticks, call, &error);
    } else if (run->grace.is_suspended || irx__ticks_await(ticks, call->deadline_ms)) {
        return;
    } else if (run->end.is_finished) {
        keep_outcome(ticks, run);
    } else {
        irx__call_finish(ticks, call, irx__timeout_fails_run(ticks, run, &error) ? &error : NULL);
    }
}
