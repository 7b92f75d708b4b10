/* A job that the program has removed keeps its schedule and its next tick, so a reload or a shutdown loses
 * nothing. It is given up once a leader has run for its grace period without any member having it, and then
 * begins anew if it is added again. Ticks from before the removal must never be dropped in silence. */
#include "ticks/rules/rules.h"

int64_t irx__removal_grace_ms(const irx__job *job)
{
    const int64_t known_ms = job->removed_ms > 0 || job->record.removal.grace_ms == 0
                                 ? job->grace_ms
                                 : job->record.removal.grace_ms;
    return known_ms > 0 ? known_ms : IRX_GRACE_DEFAULT_MS;
}

bool irx__removal_is_open(const irx__ticks *ticks, const irx__job *job)
{
    return ticks->facts.leads && job->page && job->record.schedule && !job->is_scheduled &&
           (job->record.by == 0 || (job->removed_ms > 0 && IRX__RULE(TICK_REMOVAL_STANDBY)));
}

/* If others have gone on running it, the program may have removed it from this member alone. */
static bool has_run_on(const irx__ticks *ticks, const irx__job *job, int64_t least_ms)
{
    return job->removed_ms > 0 && job->record.tick > 0 &&
           job->record.tick - irx__wall_time(&ticks->facts, job->removed_ms) > least_ms &&
           IRX__RULE(TICK_REMOVAL_LOCAL);
}

bool irx__removal_is_unrecorded(const irx__ticks *ticks, irx__job *job)
{
    if (has_run_on(ticks, job, irx__removal_grace_ms(job))) {
        job->removed_ms = 0;
    }
    return irx__removal_is_open(ticks, job) && job->record.by != 0 && !has_run_on(ticks, job, 0) &&
           irx__page_is_writable(ticks, job->page);
}

/* A leader that was elected after the next tick cannot tell the ticks that it has passed from those of
 * a downtime. */
static bool passes_ticks(irx__ticks *ticks, const irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    const int64_t next = job->record.next, at_ms = job->record.removal.at_ms;
    const int64_t from_ms = next > at_ms ? next : at_ms;
    if (at_ms == 0 || next == 0 ||
        (irx__wall_time(facts, ticks->elected_ms) > from_ms && IRX__RULE(TICK_REMOVAL_DOWNTIME))) {
        return false;
    }
    return !irx__ticks_await(ticks, facts->now_ms + (from_ms - facts->wall_ms)) &&
           irx__page_is_writable(ticks, job->page);
}

irx__removal_verdict irx__removal_judge(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    const bool was_absent = facts->leads && job->absent_term == facts->token.term;
    const bool is_absent = irx__removal_is_open(ticks, job) &&
                           (job->record.by == 0 || has_run_on(ticks, job, 0)) &&
                           !irx__job_is_listed(ticks, job);
    job->absent_term = is_absent ? facts->token.term : 0;
    job->absent_since_ms = was_absent ? job->absent_since_ms : facts->now_ms;
    const bool is_over =
        is_absent && IRX__RULE(TICK_REMOVAL_ENDS) &&
        !irx__ticks_await(ticks, job->absent_since_ms + irx__removal_grace_ms(job));
    return (irx__removal_verdict){
        .passes_ticks = job->page && (was_absent || is_absent) && passes_ticks(ticks, job),
        .gives_up = is_over && (facts->is_alone || irx__job_is_unscheduled(ticks, job)) &&
                    irx__page_is_writable(ticks, job->page),
    };
}

int64_t irx__removal_resumes_at(const irx__tick_record *record, const irx__occurrence *due)
{
    const irx__removal *removal = &record->removal;
    const int64_t from_ms = record->next > removal->at_ms ? record->next : removal->at_ms;
    if (record->next == 0 || from_ms > removal->passed_ms || from_ms > due->tick ||
        IRX__LEFT_OUT(TICK_REMOVAL_PASSED)) {
        return 0;
    }
    const int64_t step = due->next > due->tick ? due->next - due->tick : IRX_TICK_MAX;
    return due->tick <= removal->passed_ms
               ? due->tick + 1
               : due->tick - (due->tick - removal->passed_ms - 1) / step * step;
}
