/* What other folders read from the job ledger. Nothing here changes it. */
#include "ticks/changes/changes.h"

#include <inttypes.h>
#include <stdio.h>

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

/* A leader of version 0.10 runs a poll without recording it, but lists it in its row. */
static void show_who_has_poll(const irx__ticks *ticks, const irx__job *job,
                              irx__tick_record *record)
{
    const irx__tick_facts *facts = &ticks->facts;
    const bool is_recorded = record->poll.by == facts->leader_term;
    record->is_led = facts->leader_term > 0 && irx__poll_is_run_by(record, facts->leader_term);
    record->is_listed =
        facts->leader_term > 0 && !is_recorded &&
        !irx__work_list_lacks(&facts->leader_work, irx__work_digest(record->poll_name));
    record->is_unscheduled = facts->leader_term > 0 && !record->is_led && !record->is_listed &&
                             !(job->poll && job->poll->interval_ms > 0) &&
                             (is_recorded || !ticks->listed.is_partial);
    /* The successor takes the alarm over with its first write. */
    record->poll.is_failing = record->poll.is_failing && !record->is_unscheduled &&
                              record->poll.by + 1 >= facts->latest_term;
}

static void visit_poll(const irx__ticks *ticks, const irx__job *job, irx__tick_visit *visit,
                       void *argument)
{
    irx__tick_record record = job->record;
    irx__failure failure;
    char schedule[48];
    const irx__poll *own = job->poll;
    if (own && ticks->facts.holds && own->term.token.term == ticks->facts.token.term) {
        irx__poll_describe(own, &ticks->facts, &record);
        failure = own->term.failure;
        record.failure = failure.at_ms > 0 ? &failure : record.failure;
    }
    record.poll_name = irx__poll_name_of(job->name, &job->record);
    show_who_has_poll(ticks, job, &record);
    if (record.poll.interval_ms > 0) {
        snprintf(schedule, sizeof schedule, "every %" PRId64 " ms", record.poll.interval_ms);
        record.schedule = schedule;
    }
    if (record.poll.began_ms > 0 && record.is_led) {
        record.success = irx__last_success(&record);
        record.tick = record.at_ms = record.poll.began_ms;
        record.duration_ms = -1;
        record.outcome = IRX_JOB_RUNNING;
    }
    record.attempt = record.tick != IRX__NO_TICK;
    const irx__job *namesake = irx__job_find(ticks, record.poll_name);
    visit(argument, namesake && namesake->page ? job->name : record.poll_name, &record);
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
            if (irx__poll_name_of(job->name, &job->record)) {
                visit_poll(ticks, job, visit, argument);
                continue;
            }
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
    for (const irx__poll *poll = ticks->polls.first; poll; poll = poll->next) {
        const bool is_run = ticks->facts.holds && poll->interval_ms > 0;
        if (is_run && !poll->job->page && !ticks->facts.lacks_ledger) {
            visit_poll(ticks, poll->job, visit, argument);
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
