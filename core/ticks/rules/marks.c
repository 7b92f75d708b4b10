/* A leader marks the records of its jobs with its term, so that no standby takes over for them. A tick's record
 * carries the mark. These rules say when it needs a write of its own. */
#include "ticks/rules/rules.h"

enum {
    BATCH_MS = 500,    /* jobs that are overdue together share a write */
    TAKEOVER_WAITS = 6 /* times `patience_ms`: longer than a takeover on any backend */
};

bool irx__mark_is_stale(const irx__ticks *ticks, const irx__job *job)
{
    return ticks->facts.leads && job->is_scheduled && job->page && !job->record.is_brief &&
           (job->record.is_blocked || !irx__scheduled_by(&job->record, ticks->facts.token.term)) &&
           IRX__RULE(TICK_MARK);
}

/* A scheduler may leave an overdue record until its next tick. Without a mark, the job would be shown as
 * unscheduled for all that time. */
static bool is_left_overdue(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    if (!job->is_declared || IRX__LEFT_OUT(TICK_MARK_OVERDUE)) {
        return false;
    }
    if (job->overdue_term != facts->token.term) {
        const int64_t at_ms = facts->now_ms + TAKEOVER_WAITS * facts->patience_ms;
        job->overdue_term = facts->token.term;
        job->mark_at_ms = (at_ms / BATCH_MS + 1) * BATCH_MS;
    }
    return !irx__ticks_await(ticks, job->mark_at_ms);
}

/* Unless it has a plan, a job with a tick that is due is marked by that tick's record, which irx__order_holds_back may
 * delay, unless that tick waits for a run here or for another attempt. Once no tick waits, the record
 * stops saying so: the standbys' grace periods stand still until then. */
bool irx__mark_is_due(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_record *record = &job->record;
    const bool is_due = record->next > 0 && record->next <= ticks->facts.wall_ms;
    if (!irx__mark_is_stale(ticks, job) || !irx__page_is_writable(ticks, job->page)) {
        return false;
    }
    const bool is_marked = irx__scheduled_by(record, ticks->facts.token.term);
    const bool is_idle = !irx__job_has_waiting_tick(job);
    const bool is_busy =
        irx__job_runs_here(job) || (irx__attempts_are_pending(job) && IRX__RULE(TICK_MARK_DELAYED));
    if (is_marked) {
        return is_idle;
    }
    return job->plan.schedule || (is_idle && (!is_due || is_left_overdue(ticks, job))) || is_busy;
}

/* The standbys learn from the record why the tick waits. A run of this leadership shows there already. */
irx__verdict irx__mark_judge_blocked(const irx__ticks *ticks, const irx__run *run)
{
    const irx__tick_record *record = &run->call.job->record;
    const uint64_t term = ticks->facts.token.term;
    const bool runs = record->outcome == IRX_JOB_RUNNING && record->term == term;
    const bool is_shown = runs || (record->is_blocked && irx__scheduled_by(record, term));
    return is_shown ? IRX__WAIT : IRX__BLOCK;
}

/* Replacing a lock's silent holder can outlast the standbys' patience. They would take this leader for
 * one without the job, and each successor would begin that wait anew. */
irx__verdict irx__mark_judge_pending(irx__ticks *ticks, const irx__run *run)
{
    const irx__tick_facts *facts = &ticks->facts;
    const irx__job *job = run->call.job;
    const int64_t at_ms = run->leader.patient_until_ms - facts->patience_ms / 2;
    if (job->page && (job->record.is_brief || irx__scheduled_by(&job->record, facts->token.term))) {
        return IRX__WAIT;
    }
    return irx__ticks_await(ticks, at_ms) ? IRX__WAIT : IRX__MARK;
}
