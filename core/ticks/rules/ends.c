/* Keeps a job's record true to its runs: their ends, and those that ended with their runner. The record
 * describes the latest run and the last manual one, and names the oldest tick that overlaps the latest. */
#include "ticks/rules/rules.h"

irx_job_outcome irx__end_outcome(const irx__run *run, irx_job_outcome outcome, bool is_complete,
                                 const irx__tick_facts *facts, bool *is_exempt)
{
    /* A function that returns after a loss, or fails during a handover, most likely reacts to it. */
    const bool holds = facts->holds && facts->token.term == run->start.token.term &&
                       !(facts->is_overdue && IRX__RULE(TICK_OVERDUE));
    const bool is_lost = !holds && !(is_complete && IRX__RULE(TICK_FINISHED));
    const bool is_over = is_lost || (outcome != IRX_JOB_DONE && !facts->leads);
    const bool has_begun = run->state == IRX__RUN_RUNNING;
    *is_exempt = is_over || !has_begun;
    if (run->abort.is_asked && IRX__RULE(TICK_ABORT_FAILS)) {
        return IRX_JOB_FAILED;
    }
    return !has_begun || (is_over && IRX__RULE(TICK_DEPOSED)) ? IRX_JOB_INTERRUPTED : outcome;
}

static irx__end_verdict judge_manual(const irx__ticks *ticks, const irx__run *run)
{
    const irx__job *job = run->call.job;
    const irx__manual_run *recorded = &job->record.manual;
    const bool was_given_up = run->end.is_finished && recorded->outcome == IRX_JOB_INTERRUPTED &&
                              recorded->term == run->start.token.term &&
                              recorded->at_ms == run->manual.at_ms;
    if (!irx__run_is_recorded_as_manual(run) && !was_given_up) {
        return IRX__END_NOWHERE;
    }
    return irx__page_is_writable(ticks, job->page) ? IRX__END_MANUAL : IRX__END_WAIT;
}

irx__end_verdict irx__end_judge(irx__ticks *ticks, const irx__run *run)
{
    const irx__job *job = run->call.job;
    const irx__tick_record *record = &job->record;
    /* A later leader cannot know that the run goes on. It marks it as interrupted, or gives it up. */
    const bool was_given_up =
        record->outcome == IRX_JOB_INTERRUPTED ||
        (record->outcome == IRX_JOB_FAILED && run->end.outcome == IRX_JOB_DONE);
    const bool is_open =
        record->outcome == IRX_JOB_RUNNING || (run->end.is_finished && was_given_up);
    const bool is_latest = irx__run_is_recorded(run, record) && is_open;
    const bool is_earlier = run->end.duration_ms >= 0 && run->due.tick < record->tick;
    /* Nobody hears the report of a member that has stopped, and its record would silence the next. */
    if (run->end.outcome == IRX_JOB_INTERRUPTED && ticks->facts.is_stopping &&
        !ticks->facts.holds && IRX__RULE(TICK_HEARD)) {
        return IRX__END_NOWHERE;
    }
    if (run->purpose == IRX__FOR_MANUAL) {
        return judge_manual(ticks, run);
    }
    if (is_earlier && run->end.outcome == IRX_JOB_INTERRUPTED) {
        irx__report_cut_short(ticks, run);
    }
    /* A leader that can't write may be about to find a write that it had given up. */
    if (!job->page || !irx__page_is_writable(ticks, job->page)) {
        const bool waits =
            is_latest || (is_earlier && (ticks->facts.holds || run->end.is_finished));
        return waits ? IRX__END_WAIT : IRX__END_NOWHERE;
    }
    return is_latest ? IRX__END_LATEST : is_earlier ? IRX__END_EARLIER : IRX__END_NOWHERE;
}

/* ---- runs that ended with their runner ------------------------------------------------------- */

static bool has_begun_here(const irx__job *job, int64_t tick)
{
    const irx__run *run = irx__first_run(job);
    while (run && (run->state == IRX__RUN_WAITING || run->due.tick != tick)) {
        run = irx__next_run(run);
    }
    return run;
}

irx__interruptions irx__interruptions_of(const irx__ticks *ticks, const irx__job *job)
{
    const irx__tick_record *record = &job->record;
    if (!job->page || !ticks->facts.leads || !irx__page_is_writable(ticks, job->page)) {
        return (irx__interruptions){0};
    }
    irx__interruptions found = {
        .latest = record->outcome == IRX_JOB_RUNNING && IRX__RULE(TICK_INTERRUPTED),
        .open = record->open != IRX__NO_TICK && !has_begun_here(job, record->open),
        .manual = record->manual.outcome == IRX_JOB_RUNNING && IRX__RULE(TICK_MANUAL_INTERRUPTED),
    };
    for (const irx__run *run = irx__first_run(job); run && (found.latest || found.manual);
         run = irx__next_run(run)) {
        found.latest = found.latest && !irx__run_is_recorded(run, record);
        found.manual = found.manual && !irx__run_is_recorded_as_manual(run);
    }
    for (size_t i = 0; i < record->past_count; i++) {
        const irx__past_run *past = &record->past[i];
        if (past->outcome == IRX_JOB_RUNNING && !has_begun_here(job, past->tick)) {
            found.past |= UINT32_C(1) << i;
        }
    }
    return found;
}
