/* Keeps the runs of a job apart. A run starts only under the job's lock, which its member holds until the
 * run ends, even after its leadership has. The ledger alone would not do: the next leader cannot tell
 * from it whether the last one's function is still executing. */
#include "ticks/rules/rules.h"

/* A store that has refused a lock is not asked again for each tick, and a lock that could not even be
 * requested is. */
enum { REFUSED_FOR_MS = 600000, REQUEST_AGAIN_MS = 100 };

static bool may_run(const irx__run *run)
{
    return run->state == IRX__RUN_WAITING && irx__run_wants_tick(run);
}

/* ---- skipping -------------------------------------------------------------------------------- */

/* The record of a skipped tick covers the earlier ones that still wait. */
static void skip_up_to(irx__run *last)
{
    for (irx__run *run = last; run && !run->overlap.is_skipped; run = irx__previous_run(run)) {
        run->overlap.is_skipped =
            run->state == IRX__RUN_WAITING && run->options.overlap != IRX_OVERLAP_ALLOW;
    }
}

/* A tick counts once, since a scheduler's recovery may ask for one that is waiting already. */
static irx__run *newest_beyond_backlog(const irx__job *job)
{
    irx__run *run = irx__last_run(job);
    int64_t counted = IRX__NO_TICK;
    for (size_t kept = 0; run && (kept < IRX_BACKLOG_MAX || run->due.tick == counted);
         run = irx__previous_run(run)) {
        if (may_run(run) && run->due.tick != counted) {
            counted = run->due.tick;
            kept++;
        }
    }
    return run;
}

void irx__overlap_limit_backlog(const irx__job *job)
{
    const irx__run *last = irx__last_run(job);
    if (last && irx__ticks_queue_up(&last->options) && IRX__RULE(TICK_BACKLOG)) {
        skip_up_to(newest_beyond_backlog(job));
    }
}

/* Skips take a write. With a shorter period than that, each new tick would push out the one that is about to start. */
static bool start_awaits_skips(irx__ticks *ticks, irx__job *job)
{
    const irx__run *first = irx__first_run(job);
    irx_error why;
    return first->call.is_written && first->overlap.is_skipped && !irx__job_runs_here(job) &&
           (!job->lock || ticks->port.lock(ticks->port.owner, job->name, job, &job->lock, &why) !=
                              IRX__LOCK_BUSY) &&
           IRX__RULE(TICK_BACKLOG_STARTS);
}

void irx__overlap_admit(irx__ticks *ticks, irx__run *run)
{
    if (irx__run_skips(run) && run->call.job->lock && ticks->port.doubt) {
        run->overlap.needs_recount =
            !ticks->port.doubt(ticks->port.owner, run->call.job->lock) && IRX__RULE(LOCK_RECOUNT);
    }
    if (!may_run(run)) {
        return;
    }
    if (run->overlap.is_skipped) { /* while the ticks before it were in the crowd */
        skip_up_to(irx__previous_run(run));
    }
    const bool is_between_attempts = ticks->facts.leads && irx__attempts_are_pending(run->call.job);
    if (irx__run_skips(run) && (irx__job_runs_here(run->call.job) || is_between_attempts) &&
        IRX__RULE(TICK_SKIP)) {
        skip_up_to(run);
    }
    if (!irx__ticks_queue_up(&run->options) || IRX__LEFT_OUT(TICK_BACKLOG)) {
        return;
    }
    if (!start_awaits_skips(ticks, run->call.job)) {
        skip_up_to(newest_beyond_backlog(run->call.job));
    }
    /* Timers that are late together fire in any order, so this call may not be the newest. */
    const irx__run *next = irx__next_run(run);
    if (next && next->overlap.is_skipped) {
        skip_up_to(run);
    }
}

/* Only the command needs this: each of its processes asks for one tick, so the leader never hears of
 * the next. */
static bool sees_live_run(const irx__run *run, const irx__tick_facts *facts)
{
    const irx__tick_record *record = &run->call.job->record;
    return facts->asks_once && irx__run_skips(run) && !facts->holds && facts->leader_lives &&
           record->outcome == IRX_JOB_RUNNING && record->term == facts->leader_term;
}

bool irx__overlap_skips(irx__ticks *ticks, irx__run *run)
{
    const irx__job *job = run->call.job;
    irx__tick_facts facts = ticks->facts;
    const bool is_for_leader = sees_live_run(run, &facts);
    /* A draining leader starts nothing, but it alone knows that its run goes on. */
    facts.leads = facts.holds || is_for_leader;
    /* The recorded tick has started: asking for it again is another attempt. */
    const bool is_skipped = (run->overlap.is_skipped || is_for_leader) &&
                            run->due.tick != job->record.tick &&
                            irx__tick_judge(run, &facts) == IRX__START;
    irx__call_needs_pages(ticks, &run->call, is_skipped && is_for_leader);
    return is_skipped;
}

/* ---- the lock -------------------------------------------------------------------------------- */

static irx__overlap_verdict do_without_lock(irx__ticks *ticks, const irx__run *run, irx_error *why)
{
    if (run->options.overlap == IRX_OVERLAP_SKIP || run->options.overlap == IRX_OVERLAP_WAIT) {
        return IRX__OVERLAP_REFUSED;
    }
    if (ticks->lock_refused_until_ms == 0) {
        irx__report_no_lock(ticks, run, why);
    }
    ticks->lock_refused_until_ms = ticks->facts.now_ms + REFUSED_FOR_MS;
    return IRX__OVERLAP_FREE;
}

/* Another member's run has renewed the lock. A tick is skipped only after two renewals since it was due,
 * because one can be the late end of a run that an outage or a freeze has delayed. */
static void skip_for_holder(irx__ticks *ticks, irx__run *first)
{
    bool recounts = false;
    for (irx__run *run = first; run; run = irx__next_run(run)) {
        if (may_run(run) && irx__run_skips(run) && !run->overlap.needs_recount &&
            IRX__RULE(TICK_SKIP)) {
            skip_up_to(run);
        }
        recounts = recounts || run->overlap.needs_recount;
        run->overlap.needs_recount = false;
    }
    if (recounts) {
        ticks->port.doubt(ticks->port.owner, first->call.job->lock);
    }
}

irx__overlap_verdict irx__overlap_judge(irx__ticks *ticks, irx__run *run, irx_error *why)
{
    irx__job *job = run->call.job;
    const bool is_optional =
        run->options.overlap != IRX_OVERLAP_SKIP && run->options.overlap != IRX_OVERLAP_WAIT;
    if (!irx__is_exclusive(&run->options)) {
        return IRX__OVERLAP_FREE;
    }
    if (irx__job_runs_here(job) && IRX__RULE(TICK_ALONE)) {
        return IRX__OVERLAP_OCCUPIED;
    }
    if ((is_optional && ticks->facts.now_ms < ticks->lock_refused_until_ms) ||
        IRX__LEFT_OUT(TICK_LOCK)) {
        run->overlap.wants_lock = false;
        return IRX__OVERLAP_FREE;
    }
    run->overlap.wants_lock = true;
    switch (ticks->port.lock(ticks->port.owner, job->name, job, &job->lock, why)) {
    case IRX__LOCK_HELD: return IRX__OVERLAP_FREE;
    case IRX__LOCK_REFUSED:
        run->overlap.wants_lock = false;
        return do_without_lock(ticks, run, why);
    case IRX__LOCK_PENDING:
        if (!job->lock) {
            irx__ticks_wake_by(ticks, ticks->facts.now_ms + REQUEST_AGAIN_MS);
        }
        return ticks->facts.lock_wait_ends_ms > 0 && IRX__RULE(TICK_QUARANTINED)
                   ? IRX__OVERLAP_SILENT
                   : IRX__OVERLAP_PENDING;
    case IRX__LOCK_SILENT:
        return IRX__RULE(TICK_OUTWAITS) ? IRX__OVERLAP_SILENT : IRX__OVERLAP_PENDING;
    case IRX__LOCK_BUSY: break;
    }
    skip_for_holder(ticks, run);
    return IRX__OVERLAP_OCCUPIED;
}

bool irx__overlap_has_lapsed(irx__ticks *ticks, const irx__run *run)
{
    irx__job *job = run->call.job;
    irx_error why;
    return run->overlap.wants_lock &&
           ticks->port.lock(ticks->port.owner, job->name, job, &job->lock, &why) != IRX__LOCK_HELD;
}

bool irx__overlap_is_queued(const irx__run *run, const irx__tick_facts *facts)
{
    const irx__tick_record *record = &run->call.job->record;
    const bool runs = record->outcome == IRX_JOB_RUNNING && record->term == facts->leader_term;
    const bool is_blocked = (record->is_blocked || record->outcome == IRX_JOB_RUNNING) &&
                            irx__scheduled_by(record, facts->leader_term);
    const bool is_next_attempt = run->options.retry && run->due.tick == record->tick;
    if ((irx__ticks_queue_up(&run->options) || irx__run_skips(run)) && !is_next_attempt &&
        !facts->asks_once && irx__attempts_are_pending(run->call.job)) {
        return true;
    }
    /* A live holder of the lock would have made the leader skip this tick. */
    const bool outwaits = irx__run_skips(run) && record->is_blocked;
    return (irx__ticks_queue_up(&run->options) || is_next_attempt || outwaits) &&
           !facts->asks_once && facts->leader_term > 0 && (runs || is_blocked) &&
           IRX__RULE(TICK_QUEUED);
}

static void note_loss(irx__ticks *ticks, const irx__job *job)
{
    for (irx__run *run = irx__first_run(job); job->lock && run; run = irx__next_run(run)) {
        if (run->state != IRX__RUN_RUNNING || !irx__overlap_has_lapsed(ticks, run)) {
            continue;
        }
        if (run->start.token.term == ticks->facts.token.term) {
            ticks->lost_lock_term = run->start.token.term;
        }
    }
}

void irx__overlap_release(irx__ticks *ticks, irx__job *job)
{
    const irx__tick_facts *facts = &ticks->facts;
    bool is_needed = false;
    for (const irx__run *run = irx__first_run(job); job->lock && run && !is_needed;
         run = irx__next_run(run)) {
        const bool runs = run->state == IRX__RUN_RUNNING && !facts->is_closing &&
                          (facts->holds || IRX__RULE(TICK_LOCK_OUTLIVES));
        const bool is_manual = run->state == IRX__RUN_WAITING && run->purpose == IRX__FOR_MANUAL;
        const bool may_start =
            (may_run(run) || is_manual) && (facts->leads || run->call.is_written);
        /* A tick behind one that has just timed out has not asked for the lock yet. */
        const bool will_want =
            irx__is_exclusive(&run->options) && facts->now_ms >= ticks->lock_refused_until_ms;
        /* The next holder would otherwise find the run unfinished, and repeat it. */
        const bool records = run->end.is_finished && run->options.retry && !facts->is_closing &&
                             IRX__RULE(TICK_END_FIRST);
        is_needed = run->overlap.wants_lock ? runs || records || may_start : will_want && may_start;
    }
    note_loss(ticks, job);
    if (job->lock && !is_needed) {
        ticks->port.unlock(ticks->port.owner, job->lock);
        job->lock = NULL;
    }
}
