/* Keeps a renamed job from repeating the ticks that ran under its former name during a deploy.
 *
 * A job counts as renamed if it has never run, and an earlier leader has started its tick for a job
 * with the same schedule that this member lacks. If the two are unrelated, the new job only begins
 * with this leadership, as it would have after a later deploy. */
#include "ticks/rules/rules.h"

#include <string.h>

/* With `leader_term`, a job that this leader has counts too, since it may yet run the tick. */
static bool runs_as(const irx__occurrence *due, bool retries, const irx__job *former,
                    uint64_t leader_term)
{
    const irx__tick_record *record = &former->record;
    const bool is_led = leader_term > 0 && irx__scheduled_by(record, leader_term);
    if (!record->schedule || (record->tick == IRX__NO_TICK && !is_led)) {
        return false;
    }
    size_t length;
    size_t former_length;
    const int64_t tick = due->tick - irx__schedule_offset(due->schedule, &length);
    const int64_t former_tick =
        record->tick - irx__schedule_offset(record->schedule, &former_length);
    const bool is_alike =
        length == former_length && memcmp(due->schedule, record->schedule, length) == 0;
    const bool has_ended = record->outcome == IRX_JOB_DONE || record->outcome == IRX_JOB_FAILED;
    const bool needs_attempt = retries && !has_ended && IRX__RULE(TICK_RENAMED_RETRY);
    return (!former->is_scheduled || IRX__LEFT_OUT(TICK_RENAMED_LACKS)) &&
           (is_led || former_tick > tick || (former_tick == tick && !needs_attempt)) &&
           (is_alike || IRX__LEFT_OUT(TICK_RENAMED_ALIKE));
}

static const irx__job *find_former(const irx__ticks *ticks, const irx__occurrence *due,
                                   bool retries, uint64_t leader_term)
{
    for (size_t i = 0; i < ticks->page_count; i++) {
        for (const irx__job *job = ticks->pages[i].jobs.first; job; job = job->next) {
            if (runs_as(due, retries, job, leader_term)) {
                return job;
            }
        }
    }
    return NULL;
}

bool irx__renamed_may_run(const irx__ticks *ticks, const irx__occurrence *due, bool retries)
{
    return find_former(ticks, due, retries, ticks->facts.leader_term) &&
           IRX__RULE(TICK_GAP_RENAMED);
}

bool irx__renamed_has_run(irx__ticks *ticks, irx__run *run)
{
    irx__job *job = run->call.job;
    /* A scheduler may keep its backlog to itself, and ask for one tick at a time. */
    const bool has_waited = run->leader.lacking_term > 0 ||
                            (job->plan.schedule && run->due.tick < job->plan.first) ||
                            (job->is_renamed && IRX__RULE(TICK_RENAMED_BACKLOG));
    if (!has_waited || !run->due.schedule || IRX__LEFT_OUT(TICK_RENAMED) ||
        (job->record.tick != IRX__NO_TICK && IRX__RULE(TICK_RENAMED_NEW))) {
        return false;
    }
    if (run->renamed.searched_term != ticks->facts.token.term) {
        const irx__job *former = find_former(ticks, &run->due, run->options.retry, 0);
        run->renamed.searched_term = ticks->facts.token.term;
        run->renamed.has_former = former;
        if (former && !job->is_renamed) {
            job->is_renamed = true;
            irx__report_renamed(ticks, job, former);
        }
    }
    return run->renamed.has_former;
}
