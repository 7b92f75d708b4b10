/* A standby with a job that the leader lacks may be the last instance to have it, and its row does not
 * outlast it. So it marks the job as crashed in advance, and takes that back when it shuts down cleanly. */
#include "ticks/rules/rules.h"

bool irx__standby_marks_begin(irx__ticks *ticks)
{
    const irx__tick_facts *facts = &ticks->facts;
    if (!facts->is_stopping) {
        ticks->unmarks_until_ms = 0;
    } else if (ticks->unmarks_until_ms == 0) {
        ticks->unmarks_until_ms = facts->now_ms + IRX__UNMARK_LIMIT_MS;
    }
    return facts->keeps_jobs || ticks->has_standby_marks;
}

static irx__standby_verdict judge_mark(const irx__ticks *ticks, const irx__job *job, bool is_wanted)
{
    const irx__page *page = job->page;
    const uint64_t owner = irx__last_owner(&job->record);
    const bool differs = (job->record.crashed == owner) != is_wanted;
    return (irx__standby_verdict){
        .needs_page = differs || page->is_dirty || page->is_writing || !page->is_loaded,
        .changes_mark = differs && irx__page_is_writable(ticks, page),
        .crashed = is_wanted ? owner : 0,
    };
}

irx__standby_verdict irx__standby_mark_judge(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    const uint64_t owner = irx__last_owner(&job->record);
    const irx__standby_verdict nothing = {0};
    if (owner == 0 || owner == facts->latest_term || job->record.is_brief ||
        job->page->is_foreign) {
        job->has_standby_mark = false;
        return nothing;
    }
    if (facts->is_stopping) {
        const bool unmarks = job->has_standby_mark && !facts->ends_abruptly &&
                             facts->now_ms < ticks->unmarks_until_ms &&
                             IRX__RULE(TICK_STANDBY_UNMARKS);
        const irx__standby_verdict verdict = unmarks ? judge_mark(ticks, job, false) : nothing;
        job->has_standby_mark = verdict.needs_page;
        if (verdict.needs_page) {
            irx__ticks_wake_by(ticks, ticks->unmarks_until_ms);
        }
        return verdict;
    }
    if (!facts->keeps_jobs || !job->is_scheduled || !job->record.schedule ||
        (job->page->is_tight && !job->page->is_writing) || IRX__LEFT_OUT(TICK_STANDBY_MARKS)) {
        return nothing;
    }
    job->has_standby_mark = true; /* even if another standby has written it */
    return judge_mark(ticks, job, true);
}
