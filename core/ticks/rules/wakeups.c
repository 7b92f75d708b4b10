/* A change of a page or of the leader concerns few of a ledger's thousands of jobs. A rule that acts on a job
 * without a call must be listed here, or it would never be asked. */
#include "ticks/rules/rules.h"

void irx__jobs_wake(irx__ticks *ticks, const irx__job_list *jobs)
{
    for (irx__job *job = jobs->first; job; job = job->next) {
        if (job->calls.first || job->record.outcome == IRX_JOB_RUNNING ||
            job->record.manual.outcome == IRX_JOB_RUNNING || job->record.open != IRX__NO_TICK ||
            job->compared || irx__mark_is_stale(ticks, job) || irx__removal_is_open(ticks, job) ||
            !irx__plan_is_idle(ticks, job)) {
            irx__job_wake(ticks, job);
        }
    }
}
