/* Ticks that have piled up. They must not make a job overlap that would not have on time, so they run one
 * after another, or with `skip` only the newest does. */
#include "ticks/rules/rules.h"

enum {
    EARLY_MS = 50,  /* by how much a timer may fire before its tick */
    GATHER_MS = 250 /* how long a scheduler may take to ask for all its overdue ticks */
};

/* ---- one after another ----------------------------------------------------------------------- */

static bool is_slow(const irx__tick_record *record, int64_t period)
{
    const irx__past_run *last = &record->past[0];
    return record->past_count > 0 && IRX__RULE(TICK_IN_TURN_SLOW) &&
           (last->outcome == IRX_JOB_RUNNING || last->duration_ms >= period - period / 10);
}

/* Null if it is not running here. */
static const irx__run *recorded_run(const irx__job *job)
{
    for (const irx__run *run = irx__first_run(job); run && run->due.tick <= job->record.tick;
         run = irx__next_run(run)) {
        if (run->state == IRX__RUN_RUNNING && irx__run_is_recorded(run, &job->record)) {
            return run;
        }
    }
    return NULL;
}

/* The record's time is too early if an outage has held its write up. */
static int64_t started_ms(const irx__job *job, const irx__tick_facts *facts)
{
    const irx__run *run = recorded_run(job);
    return run ? irx__wall_time(facts, run->start.began_ms) : job->record.at_ms;
}

static int64_t period_of(const irx__run *run)
{
    const irx__tick_record *record = &run->call.job->record;
    return (record->next > record->tick ? record->next : run->due.tick) - record->tick;
}

/* For how long after its start the recorded run holds this tick up. A counter gives no period. */
static int64_t turn_ms(const irx__run *run, const irx__tick_facts *facts)
{
    const irx__occurrence *due = &run->due;
    const irx__tick_record *record = &run->call.job->record;
    const int64_t period = period_of(run);
    /* An extra run before the next tick, as APScheduler can make, is no backlog. */
    const bool follows = due->tick > record->tick && due->tick + due->window >= record->next &&
                         irx__tick_same_schedule(due, record);
    if (run->options.overlap != IRX_OVERLAP_ALLOW || run->options.retry || !follows ||
        due->tick > facts->wall_ms + EARLY_MS || !irx__tick_is_time(record->tick) ||
        record->outcome != IRX_JOB_RUNNING || record->term != facts->leader_term ||
        started_ms(run->call.job, facts) - record->tick <= period / 10) {
        return 0;
    }
    const int64_t ms = is_slow(record, period) ? period / 2 : period;
    const int64_t most =
        run->call.grace_ms > IRX_GRACE_DEFAULT_MS ? run->call.grace_ms : IRX_GRACE_DEFAULT_MS;
    return ms < most && IRX__RULE(TICK_IN_TURN_LIMIT) ? ms : most;
}

/* A start waits for the write in flight, and then for its own. Unless both fit into the period, the job
 * falls further behind with each tick. The time of a third write is what it gains. */
static int64_t leave_time_for_writes(const irx__run *run, int64_t ms)
{
    const int64_t most = period_of(run) - 3 * run->call.job->page->usual_write_ms;
    return ms > most && IRX__RULE(TICK_IN_TURN_WRITES) ? most : ms;
}

bool irx__backlog_waits(irx__ticks *ticks, const irx__run *run)
{
    const int64_t turn = IRX__RULE(TICK_IN_TURN) ? turn_ms(run, &ticks->facts) : 0;
    const int64_t ms = turn > 0 ? leave_time_for_writes(run, turn) : 0;
    const irx__run *earlier = ms > 0 ? recorded_run(run->call.job) : NULL;
    if (!earlier) {
        return false;
    }
    const irx__tick_facts *facts = &ticks->facts;
    if (irx__ticks_await(ticks, earlier->start.began_ms + ms)) {
        return true;
    }
    /* A blocked application would receive all its ticks at once, or lose them with its leadership. */
    const bool is_blocked = facts->pulse_ms > 0 && facts->pulse_ms < earlier->start.began_ms &&
                            IRX__RULE(TICK_IN_TURN_BLOCKED);
    if (is_blocked) {
        irx__ticks_wake_by(ticks, facts->now_ms + turn);
    }
    return is_blocked;
}

void irx__backlog_extend_grace(const irx__ticks *ticks, irx__run *run)
{
    const int64_t ms = turn_ms(run, &ticks->facts);
    if (ms > 0 && run->grace.behind_tick != run->call.job->record.tick &&
        IRX__RULE(TICK_IN_TURN_GRACE)) {
        run->grace.behind_tick = run->call.job->record.tick;
        irx__grace_restart(run, ticks->facts.now_ms + ms);
    }
}

/* ---- only the newest ------------------------------------------------------------------------- */

static bool could_start(const irx__ticks *ticks, const irx__run *run)
{
    return run->state == IRX__RUN_WAITING && irx__run_wants_tick(run) && irx__run_skips(run) &&
           !run->overlap.is_skipped && !run->kept.is_late &&
           irx__tick_judge(run, &ticks->facts) == IRX__START;
}

static irx__run *newer_of(const irx__ticks *ticks, irx__run *run, irx__run *later)
{
    const bool is_newer = later->due.tick - later->due.window > run->due.tick;
    return is_newer && could_start(ticks, later) ? later : run;
}

/* A scheduler asks for its overdue ticks one by one, and the first must not start before the last has come.
 * Some ask for the next only after a run, so this waits once per backlog. */
static bool awaits_newer(irx__ticks *ticks, irx__run *run, const irx__occurrence *newest)
{
    const irx__tick_facts *facts = &ticks->facts;
    if (!newest->schedule || !irx__tick_is_time(newest->next) || newest->next > facts->wall_ms ||
        IRX__LEFT_OUT(TICK_NEWEST_AWAITED)) {
        run->call.job->gathers_until_ms = 0;
        return false;
    }
    if (run->call.job->gathers_until_ms == 0) {
        run->call.job->gathers_until_ms = facts->now_ms + GATHER_MS;
        run->call.deadline_ms += GATHER_MS;
    }
    return irx__ticks_await(ticks, run->call.job->gathers_until_ms);
}

irx__verdict irx__backlog_choose(irx__ticks *ticks, irx__run *run)
{
    /* The skips take a write. With a shorter period than that, there would always be a newer tick. */
    const bool is_chosen = run->overlap.is_newest && IRX__RULE(TICK_NEWEST_ONCE);
    if (!irx__run_skips(run) || is_chosen || run->due.tick == run->call.job->record.tick ||
        IRX__LEFT_OUT(TICK_NEWEST)) {
        return IRX__START;
    }
    irx__run *newest = run;
    for (irx__run *later = irx__next_run(run); later; later = irx__next_run(later)) {
        newest = newer_of(ticks, newest, later);
    }
    if (run->call.job->crowd.calls.last && IRX__RULE(TICK_CROWD_NEWEST)) {
        newest = newer_of(ticks, newest, irx__as_run(run->call.job->crowd.calls.last));
    }
    if (awaits_newer(ticks, run, &newest->due)) {
        return IRX__WAIT;
    }
    for (irx__run *older = run; older && older != newest; older = irx__next_run(older)) {
        if (could_start(ticks, older)) {
            older->overlap.is_skipped = older->overlap.is_superseded = newest->overlap.is_newest =
                true;
            run->call.job->skip_term = 0; /* this cause gets a report of its own */
        }
    }
    return run->overlap.is_superseded ? IRX__PASS : IRX__START;
}

bool irx__backlog_shares_write(const irx__run *run)
{
    const irx__run *next = irx__as_run(run->call.next);
    return run->overlap.is_skipped && next && next->overlap.is_skipped &&
           next->state == IRX__RUN_WAITING && next->due.tick - next->due.window > run->due.tick &&
           IRX__RULE(TICK_NEWEST_TOGETHER);
}
