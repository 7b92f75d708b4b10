/* The allowances for members and programs of earlier releases. No other file may ask how old a member is.
 *
 * A leader of version 0.2 or earlier runs ticks without recording them. A job with `trust_leader` existed in
 * those releases, and must not repeat them.
 *
 * A C program without a standing schedule reads the ledger when it is elected, and asks for the ticks that former
 * leaders left open. A later tick would cover them, so it waits for the program's IRX_ONCE_RECOVERED. */
#include "ticks/rules/rules.h"

/* ---- leaders that record nothing ------------------------------------------------------------- */

/* A run that has waited was due before this leader was elected. */
bool irx__old_leader_runs(const irx__run *run, const irx__tick_facts *facts)
{
    return !run->is_judged && (facts->leader_is_old || IRX__LEFT_OUT(TICK_OLD_LEADER));
}

bool irx__old_leader_ran(const irx__job_options *options, const irx__tick_facts *facts)
{
    return options->trust_leader && facts->follows_old;
}

bool irx__old_leader_hides_jobs(const irx__tick_facts *facts)
{
    return facts->leader_is_old;
}

bool irx__leader_declares(const irx__tick_facts *facts)
{
    return facts->leader_declares;
}

int64_t irx__old_members_ran_until(const irx__ticks *ticks, const irx__job_options *options,
                                   int64_t latest)
{
    const irx__tick_facts *facts = &ticks->facts;
    if (!options->trust_leader ||
        !(facts->leader_is_old || facts->follows_old || facts->has_old_member)) {
        return 0;
    }
    if (!facts->leads) {
        return latest;
    }
    return facts->follows_old ? irx__wall_time(facts, ticks->elected_ms) : latest - 1;
}

/* ---- programs that look for open ticks themselves -------------------------------------------- */

void irx__recovery_note(irx__job *job, uint64_t term)
{
    job->recovery.done_term = term;
}

static bool covers_open_tick(const irx__run *run)
{
    const irx__tick_record *record = &run->call.job->record;
    const bool is_unfinished = record->outcome == IRX_JOB_RUNNING ||
                               record->outcome == IRX_JOB_INTERRUPTED ||
                               (record->outcome == IRX_JOB_FAILED && record->attempts.again_ms > 0);
    const bool leaves_gap = record->next > 0 && record->next < run->due.tick;
    return (run->options.retry && is_unfinished && record->tick < run->due.tick) ||
           (run->options.overlap == IRX_OVERLAP_WAIT && leaves_gap);
}

int64_t irx__recovery_ends(const irx__job *job, const irx__tick_facts *facts)
{
    const uint64_t term = facts->token.term;
    const bool waits = facts->leads && job->recovery.awaited_term == term &&
                       job->recovery.done_term != term && facts->now_ms < job->recovery.until_ms;
    return waits ? job->recovery.until_ms : 0;
}

bool irx__recovery_waits(irx__ticks *ticks, const irx__run *run)
{
    const irx__tick_facts *facts = &ticks->facts;
    irx__job *job = run->call.job;
    if (run->options.recovery_ms == 0 || !job->page || !covers_open_tick(run) ||
        IRX__LEFT_OUT(TICK_RECOVERY)) {
        return false;
    }
    if (job->recovery.awaited_term != facts->token.term) {
        job->recovery.awaited_term = facts->token.term;
        job->recovery.until_ms = facts->now_ms + run->options.recovery_ms;
    }
    const int64_t until_ms = irx__recovery_ends(job, facts);
    if (until_ms > 0) {
        irx__ticks_wake_by(ticks, until_ms);
    }
    return until_ms > 0;
}
