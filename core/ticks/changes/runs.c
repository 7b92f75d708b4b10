/* Records the start and the end of a run. A manual run has a part of the record to itself, so it covers no tick,
 * moves no `next` and hides no run that needs another attempt. */
#include "ticks/changes/changes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* The oldest tick that is running here. */
static int64_t open_tick(const irx__job *job)
{
    const irx__run *run = irx__first_run(job);
    while (run && (run->state != IRX__RUN_RUNNING || run->purpose == IRX__FOR_MANUAL)) {
        run = irx__next_run(run);
    }
    return run && IRX__RULE(TICK_OPEN) ? run->due.tick : IRX__NO_TICK;
}

/* ---- starts ---------------------------------------------------------------------------------- */

void irx__apply_start(const irx__ticks *ticks, irx__run *run)
{
    const irx__tick_facts *facts = &ticks->facts;
    irx__job *job = run->call.job;
    irx__tick_record *record = &job->record;
    const int64_t tick = run->due.tick;
    const bool has_ended =
        record->outcome == IRX_JOB_INTERRUPTED || record->outcome == IRX_JOB_FAILED;
    if (tick != record->tick && !run->call.next) { /* the backlog is gone */
        record->queued = record->queued_until_ms = job->notes_queue_at_ms = 0;
    }
    if (tick != record->tick || has_ended) {
        run->start.abort_mark = record->abort_mark;
        run->start.spent = tick == record->tick ? irx__attempts_counted(&record->attempts) : 0;
        record->attempts = (irx__attempts){.spent = run->start.spent};
        irx__history_add(record, tick);
    }
    if (tick != record->tick) {
        if (tick > record->tick + IRX__AHEAD_MS) {
            record->before_jump = record->tick;
        }
        irx__steps_add(record, &run->due);
        record->previous = tick > record->tick ? record->tick : IRX__NO_TICK;
        record->attempt = 1;
        /* A skipped tick that was disregarded would cover others once its time came near. */
        record->skipped = record->skipped > tick ? IRX__NO_TICK : record->skipped;
    } else if (has_ended) {
        record->attempt++;
    }
    record->tick = tick;
    record->open = open_tick(job);
    record->at_ms = facts->wall_ms;
    record->duration_ms = -1;
    record->term = facts->token.term;
    record->outcome = IRX_JOB_RUNNING;
    record->is_brief = false;
    irx__tick_set_runner(record->runner, facts->label);
    run->start.token = facts->token;
    run->start.attempt = record->attempt;
    job->skip_term = 0;
}

irx__change irx__apply_manual_start(irx__ticks *ticks, irx__run *run, irx_error *error)
{
    const irx__tick_facts *facts = &ticks->facts;
    irx__job *job = run->call.job;
    irx__manual_run *recorded = &job->record.manual;
    const irx__change change = irx__record_stage(ticks, job, NULL, facts->wall_ms, error);
    if (change != IRX__CHANGE_STAGED) {
        return change;
    }
    /* Its time tells a run from the others of its term. */
    const bool is_taken = recorded->term == facts->token.term && recorded->at_ms >= facts->wall_ms;
    run->manual.at_ms = is_taken ? recorded->at_ms + 1 : facts->wall_ms;
    run->start =
        (irx__run_start){.token = facts->token, .attempt = 1, .abort_mark = job->record.abort_mark};
    *recorded = (irx__manual_run){.tick = run->manual.tick,
                                  .at_ms = run->manual.at_ms,
                                  .duration_ms = -1,
                                  .term = facts->token.term,
                                  .outcome = IRX_JOB_RUNNING};
    irx__tick_set_runner(recorded->runner, facts->label);
    return change;
}

void irx__apply_handover(const irx__ticks *ticks, const irx__run *run)
{
    if (irx__attempts_exempt(ticks, run)) {
        run->call.job->record.attempts.is_exempt = true;
        irx__page_stage(run->call.job->page);
    }
}

/* ---- ends ------------------------------------------------------------------------------------ */

void irx__set_failure(irx__tick_record *record, const irx__failure *failure)
{
    record->failure = record->failure ? record->failure : malloc(sizeof *failure);
    if (record->failure) {
        *record->failure = *failure;
    }
}

static void note_failure(const irx__ticks *ticks, const irx__run *run)
{
    irx__failure failure = run->end.failure ? *run->end.failure : (irx__failure){0};
    failure.tick = run->purpose == IRX__FOR_MANUAL ? run->manual.at_ms : run->due.tick;
    failure.at_ms = ticks->facts.wall_ms;
    irx__tick_set_runner(failure.runner, ticks->facts.label);
    irx__set_failure(&run->call.job->record, &failure);
}

static void end_latest(irx__ticks *ticks, irx__job *job, const irx__run *run)
{
    job->record.outcome = run->end.outcome;
    job->record.duration_ms = run->end.duration_ms;
    job->record.attempts = irx__attempts_after(ticks, run);
    if (run->end.outcome == IRX_JOB_INTERRUPTED) {
        irx__report_interrupted(ticks, job);
    }
}

/* False: the record does not await it. */
static bool end_earlier(irx__job *job, const irx__run *run)
{
    irx__tick_record *record = &job->record;
    const irx__past_run ended =
        irx__past_run_of(run->due.tick, run->end.duration_ms, run->end.outcome);
    if (!irx__history_end_earlier(record, ended, run->end.is_finished)) {
        return false;
    }
    if (ended.tick == record->open) {
        const int64_t open = open_tick(job);
        record->open = open < record->tick ? open : IRX__NO_TICK;
    }
    return true;
}

static void end_manual(irx__ticks *ticks, irx__job *job, const irx__run *run)
{
    job->record.manual.outcome = run->end.outcome;
    job->record.manual.duration_ms = run->end.duration_ms;
    if (run->end.outcome == IRX_JOB_DONE && run->manual.tick > 0) {
        irx__manual_run done = {.tick = run->manual.tick,
                                .at_ms = run->manual.at_ms,
                                .duration_ms = run->end.duration_ms};
        irx__tick_set_runner(done.runner, ticks->facts.label);
        irx__history_repair(&job->record, &done);
    }
    if (run->end.outcome == IRX_JOB_INTERRUPTED) {
        irx__report_manual_interrupted(ticks, job);
    }
}

irx__change irx__apply_end(irx__ticks *ticks, const irx__run *run, irx__end_verdict verdict)
{
    irx__job *job = run->call.job;
    switch (verdict) {
    case IRX__END_NOWHERE: return IRX__CHANGE_UNNEEDED;
    case IRX__END_WAIT: return IRX__CHANGE_DEFERRED;
    case IRX__END_LATEST: end_latest(ticks, job, run); break;
    case IRX__END_MANUAL: end_manual(ticks, job, run); break;
    case IRX__END_EARLIER:
        if (!end_earlier(job, run)) {
            return IRX__CHANGE_UNNEEDED;
        }
    }
    if (run->end.outcome == IRX_JOB_FAILED) {
        note_failure(ticks, run);
    }
    irx__page_stage(job->page);
    return IRX__CHANGE_STAGED;
}

irx__change irx__apply_give_up(irx__ticks *ticks, irx__run *run)
{
    irx__job *job = run->call.job;
    irx__tick_record *record = &job->record;
    if (!irx__page_is_writable(ticks, job->page)) {
        return IRX__CHANGE_DEFERRED;
    }
    irx__failure failure = {.tick = record->tick, .at_ms = ticks->facts.wall_ms};
    memcpy(failure.runner, record->runner, sizeof failure.runner);
    snprintf(failure.message, sizeof failure.message,
             "its runner died or lost leadership, and no attempt is left after %" PRId64,
             irx__attempts_counted(&record->attempts));
    irx__set_failure(record, &failure);
    irx__report_given_up(ticks, job, failure.message);
    record->outcome = IRX_JOB_FAILED;
    run->start.token = (irx_token){0};
    irx__page_stage(job->page);
    return IRX__CHANGE_STAGED;
}

void irx__apply_interruptions(irx__ticks *ticks, irx__job *job)
{
    irx__tick_record *record = &job->record;
    const irx__interruptions found = irx__interruptions_of(ticks, job);
    if (found.manual) {
        irx__report_manual_interrupted(ticks, job);
        record->manual.outcome = IRX_JOB_INTERRUPTED;
    }
    for (size_t i = 0; found.past >> i != 0; i++) {
        if (found.past >> i & 1) {
            record->past[i].outcome = IRX_JOB_INTERRUPTED;
        }
    }
    if (found.open) {
        irx__report_left_open(ticks, job);
        record->open = IRX__NO_TICK;
    }
    if (found.latest) {
        irx__report_interrupted(ticks, job);
        record->outcome = IRX_JOB_INTERRUPTED;
    }
    if (found.manual || found.open || found.latest) {
        irx__page_stage(job->page);
    }
}
