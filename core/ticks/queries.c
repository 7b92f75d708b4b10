/* What other folders read from the job ledger. Nothing here changes it. */
#include "ticks/rules/rules.h"

/* ---- jobs ------------------------------------------------------------------------------------ */

/* Changes a copy of a record as the leader will, or would if it had opened the ledger. */
static void show_interrupted(irx__tick_record *record, uint64_t leader_term)
{
    if (record->outcome == IRX_JOB_RUNNING && record->term < leader_term &&
        !irx__scheduled_by(record, leader_term) && IRX__RULE(TICK_INTERRUPTED)) {
        record->outcome = IRX_JOB_INTERRUPTED;
    }
    if (record->manual.outcome == IRX_JOB_RUNNING && record->manual.term < leader_term &&
        !irx__scheduled_by(record, leader_term)) {
        record->manual.outcome = IRX_JOB_INTERRUPTED;
    }
}

bool irx__ticks_were_read(const irx__ticks *ticks)
{
    return irx__pages_were_read(ticks);
}

void irx__ticks_each(const irx__ticks *ticks, irx__tick_visit *visit, void *argument)
{
    const uint64_t latest_owner = irx__ticks_last_owner(ticks);
    for (size_t i = 0; i < ticks->page_count; i++) {
        for (const irx__job *job = ticks->pages[i].jobs.first; job; job = job->next) {
            irx__tick_record record = job->record;
            record.is_unscheduled = irx__job_is_unscheduled(ticks, job);
            const uint64_t term = ticks->facts.leader_term;
            record.is_led = term > 0 && irx__scheduled_by(&record, term);
            record.is_listed = !ticks->listed.is_partial && irx__job_is_listed(ticks, job);
            record.is_retired = irx__job_is_retired(ticks, job, latest_owner);
            record.awaits_drain = irx__drain_is_on(ticks);
            if (record.by == 0) { /* it keeps its place, but nothing is due */
                record.schedule = NULL;
                record.next = 0;
            }
            show_interrupted(&record, ticks->facts.holds ? 0 : ticks->facts.leader_term);
            record.queued = irx__queued_tick(&record, ticks->facts.wall_ms);
            visit(argument, job->name, &record);
        }
    }
}

void irx__ticks_each_running(const irx__ticks *ticks, void (*visit)(void *owner, const char *job))
{
    for (size_t i = 0; i < ticks->page_count; i++) {
        for (const irx__job *job = ticks->pages[i].jobs.first; job; job = job->next) {
            if (job->record.outcome == IRX_JOB_RUNNING) {
                visit(ticks->port.owner, job->name);
            }
        }
    }
}

bool irx__ticks_runs_under_lock(irx__ticks *ticks, const char *name)
{
    const irx__job *job = irx__job_find(ticks, name);
    return job && job->record.outcome == IRX_JOB_RUNNING && job->plan.schedule &&
           irx__is_exclusive(&job->plan.schedule->options);
}

uint64_t irx__ticks_missed(const irx__ticks *ticks)
{
    return ticks->missed;
}

uint64_t irx__ticks_losses(const irx__ticks *ticks)
{
    return ticks->losses;
}

/* ---- calls ----------------------------------------------------------------------------------- */

bool irx__ticks_has_calls(const irx__ticks *ticks)
{
    return ticks->call_count > 0;
}

static bool needs_leadership(const irx__run *run, uint64_t term)
{
    const bool runs = run->state == IRX__RUN_RUNNING && IRX__RULE(TICK_SPARES_RUN);
    const bool starts =
        run->state == IRX__RUN_WAITING && run->call.is_written && IRX__RULE(TICK_SPARES_START);
    return (runs || starts) && (run->start.token.term == term || IRX__LEFT_OUT(TICK_SPARES_TERM));
}

bool irx__ticks_has_run(const irx__ticks *ticks, uint64_t term)
{
    for (size_t i = 0; i < IRX__TICK_BUCKETS; i++) {
        for (irx__call *call = ticks->calls[i]; call; call = call->next_in_bucket) {
            const irx__run *run = irx__as_run(call);
            if (run && needs_leadership(run, term)) {
                return true;
            }
        }
    }
    return false;
}

int64_t irx__ticks_last_success(const irx__ticks *ticks, uint64_t ticket)
{
    const irx__run *run = irx__as_run(irx__call_find(ticks, ticket));
    return run && run->state == IRX__RUN_RUNNING ? run->start.last_success : IRX__NO_TICK;
}

bool irx__ticks_owed(const irx__ticks *ticks, uint64_t ticket, irx_owed *owed)
{
    const irx__call *call = irx__call_find(ticks, ticket);
    if (!call || call != (const irx__call *)call->job->plan.schedule) {
        return false;
    }
    *owed = call->job->plan.answer;
    return true;
}
