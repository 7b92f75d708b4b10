/* Chooses the records that make room for a new job in a full ledger. Only a job that the program has removed, and
 * that was given up, can lose its record. One that a deploy has left out may be back with the next. */
#include "ticks/rules/rules.h"

static int64_t last_used_ms(const irx__job *job)
{
    const irx__tick_record *record = &job->record;
    return record->manual.at_ms > record->at_ms ? record->manual.at_ms : record->at_ms;
}

/* A job that was withdrawn at once could be asked again for a tick that its record covers. */
static bool is_in_use(const irx__ticks *ticks, const irx__job *job)
{
    const irx__tick_record *record = &job->record;
    const bool is_recent = record->tick != IRX__NO_TICK &&
                           ticks->facts.wall_ms - record->at_ms < irx__removal_grace_ms(job);
    return is_recent || job->is_scheduled || job->poll || job->calls.first ||
           record->outcome == IRX_JOB_RUNNING || record->manual.outcome == IRX_JOB_RUNNING ||
           irx__job_is_listed(ticks, job);
}

static bool is_spare(const irx__ticks *ticks, const irx__job *job)
{
    const irx__tick_record *record = &job->record;
    return ((record->by == 0 && !record->schedule) || IRX__LEFT_OUT(TICK_ROOM_GIVEN_UP)) &&
           (!irx__pause_is_on(record, ticks->facts.wall_ms) || IRX__LEFT_OUT(TICK_ROOM_PAUSED)) &&
           (!is_in_use(ticks, job) || IRX__LEFT_OUT(TICK_ROOM_UNUSED));
}

static void keep_if_older(irx__room_verdict *verdict, irx__job *job)
{
    size_t at = verdict->count;
    verdict->count += verdict->count < IRX__DROPS_MAX;
    for (; at > 0 && last_used_ms(verdict->drops[at - 1]) > last_used_ms(job) &&
           IRX__RULE(TICK_ROOM_OLDEST);
         at--) {
        if (at < IRX__DROPS_MAX) {
            verdict->drops[at] = verdict->drops[at - 1];
        }
    }
    if (at < IRX__DROPS_MAX) {
        verdict->drops[at] = job;
    }
}

irx__room_verdict irx__room_judge(const irx__ticks *ticks)
{
    irx__room_verdict verdict = {0};
    for (size_t i = 0; i < ticks->page_count && ticks->facts.leads && IRX__RULE(TICK_ROOM); i++) {
        for (irx__job *job = ticks->pages[i].jobs.first; job; job = job->next) {
            if (job->is_reset) {
                return (irx__room_verdict){.is_coming = true};
            }
            if (is_spare(ticks, job)) {
                keep_if_older(&verdict, job);
            }
        }
    }
    verdict.is_coming = verdict.count > 0;
    return verdict;
}
