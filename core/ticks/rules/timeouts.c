/* Decides whether a call whose grace period has run out is a failure, and names the cause. */
#include "ticks/rules/rules.h"

static const char *cause(const irx__ticks *ticks, const irx__job *job, const irx__occurrence *due,
                         const irx__job_options *options, bool has_met_drain)
{
    const irx__tick_facts *facts = &ticks->facts;
    const irx__tick_record *record = &job->record;
    if (facts->trouble) {
        return facts->trouble;
    }
    if (irx__tick_is_ahead(due, record, facts->wall_ms)) {
        return "the recorded tick lies in the future; check the instances' clocks";
    }
    if (facts->leader_term == 0) {
        return "there is no leader";
    }
    if (irx__drain_is_on(ticks)) {
        return "the leader is draining, and starts nothing until its running work has ended";
    }
    if (irx__is_exclusive(options) &&
        (record->outcome == IRX_JOB_RUNNING || record->manual.outcome == IRX_JOB_RUNNING ||
         record->is_blocked)) {
        return "an earlier run has not finished";
    }
    if (due->tick > record->tick && irx__attempts_are_pending(job)) {
        return "an earlier tick waits for its next attempt";
    }
    if (job->lock) {
        return "the job's lock could not be taken in time";
    }
    if (job->stranded_term > 0) {
        return "the leader does not schedule this job, and leadership did not move";
    }
    if (has_met_drain) {
        return "the last leader was draining, and a later tick has become due since";
    }
    return facts->leads ? "the ledger could not be written in time"
                        : "the leader did not start it; check its schedule and its clock";
}

static bool is_paused(const irx__ticks *ticks, const irx__run *run)
{
    return irx__run_wants_tick(run) &&
           irx__pause_covers(&run->call.job->record, run->due.tick, ticks->facts.wall_ms);
}

/* The call ends here, but the schedule asks for its latest tick again. */
static bool is_made_up(const irx__ticks *ticks, const irx__run *run)
{
    const irx__job *job = run->call.job;
    return run->options.catches_up && irx__run_is_due(run) && run->due.schedule && job->page &&
           irx__tick_continues(&run->due, &job->record) && ticks->facts.wall_ms < run->due.next;
}

bool irx__timeout_fails_run(irx__ticks *ticks, const irx__run *run, irx_error *error)
{
    if (run->state != IRX__RUN_WAITING || irx__grace_is_obsolete(run) || is_paused(ticks, run) ||
        irx__differing_explains(ticks, &run->call, run->due.schedule)) {
        return false;
    }
    const char *why =
        cause(ticks, run->call.job, &run->due, &run->options, run->grace.drained_until_ms > 0);
    if (run->purpose == IRX__FOR_MANUAL) {
        irx__describe_manual_timeout(error, &run->call, why);
    } else if (is_made_up(ticks, run)) {
        irx__describe_delay(error, run, why);
    } else {
        irx__describe_timeout(error, &run->call, run->due.tick, run->options.retry, why);
    }
    irx__misses_note_timeout(ticks, run);
    ticks->missed += irx__run_is_due(run);
    return true;
}

bool irx__timeout_fails_schedule(irx__ticks *ticks, const irx__schedule *schedule, irx_error *error)
{
    const irx__call *call = &schedule->call;
    if (schedule->is_cancelled || schedule->action == IRX__SCHEDULE_ANSWER ||
        irx__differing_explains(ticks, call, schedule->latest.schedule)) {
        return false;
    }
    irx__describe_timeout(error, call, schedule->latest.tick, schedule->options.retry,
                          cause(ticks, call->job, &schedule->latest, &schedule->options, false));
    return true;
}
