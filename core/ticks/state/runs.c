/* Finds the runs in a job's queue, and says what each is for. */
#include "ticks/state/state.h"

irx__run *irx__as_run(irx__call *call)
{
    return call && call->kind == IRX__CALL_RUN ? (irx__run *)call : NULL;
}

static irx__run *run_from(irx__call *call, bool goes_back)
{
    while (call && call->kind != IRX__CALL_RUN) {
        call = goes_back ? call->previous : call->next;
    }
    return (irx__run *)call;
}

irx__run *irx__first_run(const irx__job *job)
{
    return run_from(job->calls.first, false);
}

irx__run *irx__last_run(const irx__job *job)
{
    return run_from(job->calls.last, true);
}

irx__run *irx__next_run(const irx__run *run)
{
    return run_from(run->call.next, false);
}

irx__run *irx__previous_run(const irx__run *run)
{
    return run_from(run->call.previous, true);
}

bool irx__run_is_due(const irx__run *run)
{
    return run->purpose == IRX__FOR_TICK && !run->kept.is_on;
}

bool irx__run_wants_tick(const irx__run *run)
{
    return irx__run_is_due(run) || run->purpose == IRX__FOR_CATCH_UP;
}

bool irx__run_skips(const irx__run *run)
{
    return run->options.overlap == IRX_OVERLAP_SKIP ||
           run->options.overlap == IRX_OVERLAP_PREFER_SKIP;
}

bool irx__ticks_queue_up(const irx__job_options *options)
{
    return options->overlap == IRX_OVERLAP_WAIT || options->overlap == IRX_OVERLAP_PREFER_WAIT;
}

bool irx__is_exclusive(const irx__job_options *options)
{
    return options->overlap != IRX_OVERLAP_ALLOW || options->retry;
}

bool irx__run_is_recorded(const irx__run *run, const irx__tick_record *record)
{
    return record && run->start.token.term > 0 && record->term == run->start.token.term &&
           record->tick == run->due.tick && record->attempt == run->start.attempt &&
           run->purpose != IRX__FOR_MANUAL;
}

bool irx__run_is_recorded_as_manual(const irx__run *run)
{
    const irx__manual_run *recorded = &run->call.job->record.manual;
    return run->purpose == IRX__FOR_MANUAL && recorded->outcome == IRX_JOB_RUNNING &&
           recorded->term == run->start.token.term && recorded->at_ms == run->manual.at_ms;
}

bool irx__job_runs_here(const irx__job *job)
{
    const irx__run *run = irx__first_run(job);
    while (run && run->state != IRX__RUN_RUNNING) {
        run = irx__next_run(run);
    }
    return run;
}

bool irx__job_has_waiting_tick(const irx__job *job)
{
    const irx__run *run = irx__first_run(job);
    while (run && (run->state != IRX__RUN_WAITING || !irx__run_wants_tick(run))) {
        run = irx__next_run(run);
    }
    return run;
}
