/* A job that the program has removed keeps its schedule and its next tick, so a reload or a shutdown loses
 * nothing. It is given up once a leader has run for its grace period without any member having it, and then
 * begins anew if it is added again. Ticks from before the removal must never be dropped in silence. */
#include "ticks/rules/rules.h"

enum {
    WATCH_MS = 1000,    /* how often a leader shows that it is running without the job */
    FROZEN_MS = 2000,   /* a longer gap between two of those looks is a freeze */
    LISTING_MS = 5000,  /* for a standby to see that the mark is gone, and to list the job */
    READ_AGAIN_MS = 100 /* while the rows are being read */
};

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

/* A lease can outlast a frozen process, whose program could not have added the job meanwhile. */
static void count_absence(irx__ticks *ticks, irx__job *job, bool was_absent)
{
    const int64_t now_ms = ticks->facts.now_ms, unseen_ms = now_ms - job->absent_seen_ms;
    if (!was_absent) {
        job->absent_since_ms = now_ms;
        job->resumed_ms = ticks->elected_ms;
    } else if (unseen_ms > FROZEN_MS && IRX__RULE(TICK_REMOVAL_FROZEN)) {
        job->absent_since_ms += unseen_ms;
        job->resumed_ms = now_ms;
    }
    job->absent_seen_ms = now_ms;
    if (job->absent_term > 0) {
        irx__ticks_wake_by(ticks, (now_ms / WATCH_MS + 1) * WATCH_MS);
    }
}

/* A standby takes time to list the job. And a leader's renewals bring no rows, so what it knows of the others
 * can be as old as its timeout. */
static bool nobody_has_it(irx__ticks *ticks, const irx__job *job, int64_t grace_ends_ms)
{
    const irx__tick_facts *facts = &ticks->facts;
    const int64_t listed_ms = job->absent_since_ms + LISTING_MS;
    const bool awaits_lists =
        !facts->is_alone && listed_ms > grace_ends_ms && IRX__RULE(TICK_REMOVAL_LISTING);
    const int64_t known_ms = awaits_lists ? listed_ms : grace_ends_ms;
    if (!(facts->is_alone || irx__job_is_unscheduled(ticks, job)) ||
        irx__ticks_await(ticks, known_ms)) {
        return false;
    }
    const bool is_stale =
        facts->now_ms - facts->rows_age_ms < known_ms && IRX__RULE(TICK_REMOVAL_READS);
    if (is_stale) {
        ticks->reads_rows = true;
        irx__ticks_wake_by(ticks, facts->now_ms + READ_AGAIN_MS);
    }
    return !is_stale;
}

/* A leader that was elected or has thawed after the next tick cannot tell the ticks that it has passed from
 * those of a downtime. */
static bool passes_ticks(irx__ticks *ticks, const irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    const int64_t next = job->record.next, at_ms = job->record.removal.at_ms;
    const int64_t from_ms = next > at_ms ? next : at_ms;
    if (at_ms == 0 || next == 0 ||
        (irx__wall_time(facts, job->resumed_ms) > from_ms && IRX__RULE(TICK_REMOVAL_DOWNTIME))) {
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
    count_absence(ticks, job, was_absent);
    const int64_t grace_ends_ms = job->absent_since_ms + irx__removal_grace_ms(job);
    const bool is_over =
        is_absent && IRX__RULE(TICK_REMOVAL_ENDS) && !irx__ticks_await(ticks, grace_ends_ms);
    return (irx__removal_verdict){
        .passes_ticks = job->page && (was_absent || is_absent) && passes_ticks(ticks, job),
        .gives_up = is_over && irx__page_is_writable(ticks, job->page) &&
                    nobody_has_it(ticks, job, grace_ends_ms),
    };
}

/* The leader may have passed ticks before it learned that this member had the job. */
static int64_t passed_by_all_ms(const irx__ticks *ticks, const irx__job *job)
{
    const int64_t passed_ms = job->record.removal.passed_ms;
    const int64_t had_ms = irx__wall_time(&ticks->facts, job->plan.began_ms);
    return job->plan.schedule && had_ms < passed_ms && IRX__RULE(TICK_REMOVAL_HAD) ? had_ms
                                                                                   : passed_ms;
}

int64_t irx__removal_resumes_at(const irx__ticks *ticks, const irx__job *job,
                                const irx__occurrence *due)
{
    const irx__tick_record *record = &job->record;
    const int64_t at_ms = record->removal.at_ms, passed_ms = passed_by_all_ms(ticks, job);
    const int64_t from_ms = record->next > at_ms ? record->next : at_ms;
    if (record->next == 0 || from_ms > passed_ms || from_ms > due->tick ||
        IRX__LEFT_OUT(TICK_REMOVAL_PASSED)) {
        return 0;
    }
    const int64_t step = due->next > due->tick ? due->next - due->tick : IRX_TICK_MAX;
    return due->tick <= passed_ms ? due->tick + 1
                                  : due->tick - (due->tick - passed_ms - 1) / step * step;
}
