/* Notices that a standby and its leader have different schedules for one job. The leader's schedule
 * applies, so the standby's own ticks are not lost, and one warning replaces their timeouts.
 *
 * Only a request starts a comparison, because a standby's scheduler may not have seen a later
 * change in a job store that it shares with the leader. */
#include "ticks/rules/rules.h"

#include <stdlib.h>
#include <string.h>

enum { BATCH_MS = 500 }; /* jobs that are declared together are compared in one step */

static bool leader_has_another(const irx__ticks *ticks, const irx__job *job, const char *schedule)
{
    const irx__tick_facts *facts = &ticks->facts;
    const irx__tick_record *record = &job->record;
    return schedule && record->schedule && !facts->holds && facts->leader_term > 0 &&
           (irx__scheduled_by(record, facts->leader_term) || IRX__LEFT_OUT(TICK_DIFFERS_MARK)) &&
           strcmp(schedule, record->schedule) != 0;
}

static void warn_once(irx__ticks *ticks, irx__job *job, const char *schedule)
{
    if (!job->has_differed && IRX__RULE(TICK_DIFFERS)) {
        job->has_differed = true;
        irx__report_differing(ticks, job, schedule);
    }
}

void irx__differing_forget(irx__job *job)
{
    free(job->compared);
    job->compared = NULL;
    job->compare_at_ms = 0;
}

void irx__differing_admit(irx__job *job, const irx__occurrence *due)
{
    if (!due->schedule) {
        return;
    }
    if (job->compared && strcmp(job->compared, due->schedule) != 0) {
        irx__differing_forget(job);
    }
    if (!job->compared && !job->has_differed && !irx__tick_same_schedule(due, &job->record)) {
        job->compared = strdup(due->schedule); /* without memory, the next request tries again */
    }
}

void irx__differing_advance(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    const char *recorded = job->record.schedule;
    if (!job->compared) {
        return;
    }
    if (facts->holds || (recorded && strcmp(recorded, job->compared) == 0)) {
        irx__differing_forget(job);
        return;
    }
    if (!leader_has_another(ticks, job, job->compared)) {
        job->compare_at_ms = 0;
        return;
    }
    if (job->compare_at_ms == 0) {
        job->compare_at_ms = ((facts->now_ms + facts->patience_ms) / BATCH_MS + 1) * BATCH_MS;
    }
    if (facts->now_ms < job->compare_at_ms && IRX__RULE(TICK_DIFFERS_WAIT)) {
        irx__ticks_wake_by(ticks, job->compare_at_ms);
    } else {
        warn_once(ticks, job, job->compared);
        irx__differing_forget(job);
    }
}

bool irx__differing_explains(irx__ticks *ticks, const irx__call *call, const char *schedule)
{
    const irx__tick_facts *facts = &ticks->facts;
    const int64_t next = call->job->record.next;
    const bool is_late = next > 0 && facts->wall_ms - next >= call->grace_ms;
    if (!leader_has_another(ticks, call->job, schedule) ||
        ((is_late || facts->trouble) && IRX__RULE(TICK_DIFFERS_LATE))) {
        return false;
    }
    warn_once(ticks, call->job, schedule);
    return IRX__RULE(TICK_DIFFERS_QUIET);
}
