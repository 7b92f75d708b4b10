/* Ticks that have piled up. They must not make a job overlap that would not have on time, so they run one
 * after another, or with `skip` only the newest does. */
#include "ticks/internal.h"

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
static const irx__call *recorded_run(const irx__job *job)
{
    for (const irx__call *call = job->calls.first; call && call->once.tick <= job->record.tick;
         call = call->next) {
        if (call->state == IRX__CALL_RUNNING && irx__tick_is_own(call, &job->record)) {
            return call;
        }
    }
    return NULL;
}

/* The record's time is too early if an outage has held its write up. */
static int64_t started_ms(const irx__job *job, const irx__tick_facts *facts)
{
    const irx__call *run = recorded_run(job);
    return run ? facts->wall_ms - (facts->now_ms - run->began_ms) : job->record.at_ms;
}

static int64_t period_of(const irx__call *call)
{
    const irx__tick_record *record = &call->job->record;
    return (record->next > record->tick ? record->next : call->once.tick) - record->tick;
}

/* For how long after its start the recorded run holds this tick up. A counter gives no period. */
static int64_t turn_ms(const irx__call *call, const irx__tick_facts *facts)
{
    const irx_once *once = &call->once;
    const irx__tick_record *record = &call->job->record;
    const int64_t period = period_of(call);
    /* An extra run before the next tick, as APScheduler can make, is no backlog. */
    const bool follows = once->tick > record->tick && once->tick + once->window >= record->next &&
                         irx__tick_same_schedule(once, record);
    if (call->overlap != IRX_OVERLAP_ALLOW || once->retry || !follows ||
        once->tick > facts->wall_ms + EARLY_MS || !irx__tick_is_time(record->tick) ||
        record->outcome != IRX_JOB_RUNNING || record->term != facts->leader_term ||
        started_ms(call->job, facts) - record->tick <= period / 10) {
        return 0;
    }
    const int64_t ms = is_slow(record, period) ? period / 2 : period;
    const int64_t most =
        once->grace_ms > IRX_GRACE_DEFAULT_MS ? once->grace_ms : IRX_GRACE_DEFAULT_MS;
    return ms < most && IRX__RULE(TICK_IN_TURN_LIMIT) ? ms : most;
}

/* A start waits for the write in flight, and then for its own. Unless both fit into the period, the job
 * falls further behind with each tick. The time of a third write is what it gains. */
static int64_t leave_time_for_writes(const irx__call *call, int64_t ms)
{
    const int64_t most = period_of(call) - 3 * call->job->page->usual_write_ms;
    return ms > most && IRX__RULE(TICK_IN_TURN_WRITES) ? most : ms;
}

bool irx__backlog_waits(irx__ticks *ticks, const irx__call *call)
{
    const int64_t turn = IRX__RULE(TICK_IN_TURN) ? turn_ms(call, &ticks->facts) : 0;
    const int64_t ms = turn > 0 ? leave_time_for_writes(call, turn) : 0;
    const irx__call *run = ms > 0 ? recorded_run(call->job) : NULL;
    if (!run) {
        return false;
    }
    const irx__tick_facts *facts = &ticks->facts;
    if (facts->now_ms < run->began_ms + ms) {
        irx__ticks_wake_by(ticks, run->began_ms + ms);
        return true;
    }
    /* A blocked application would receive all its ticks at once, or lose them with its leadership. */
    const bool is_blocked =
        facts->pulse_ms > 0 && facts->pulse_ms < run->began_ms && IRX__RULE(TICK_IN_TURN_BLOCKED);
    if (is_blocked) {
        irx__ticks_wake_by(ticks, facts->now_ms + turn);
    }
    return is_blocked;
}

void irx__backlog_extend_grace(const irx__ticks *ticks, irx__call *call)
{
    const int64_t ms = turn_ms(call, &ticks->facts);
    if (ms > 0 && call->behind_tick != call->job->record.tick && IRX__RULE(TICK_IN_TURN_GRACE)) {
        call->behind_tick = call->job->record.tick;
        call->deadline_ms = ticks->facts.now_ms + ms + call->once.grace_ms;
        call->excused_until_ms = 0;
    }
}

/* ---- only the newest ------------------------------------------------------------------------- */

static bool could_start(const irx__ticks *ticks, const irx__call *call)
{
    const irx__job *job = call->job;
    return call->state == IRX__CALL_WAITING && call->once.mode <= IRX_ONCE_CATCH_UP &&
           irx__call_skips(call) && !call->is_skipped && !call->is_late &&
           irx__tick_judge(call, job->page ? &job->record : NULL, &ticks->facts) == IRX__START;
}

/* A scheduler asks for its overdue ticks one by one, and the first must not start before the last has come.
 * Some ask for the next only after a run, so this waits once per backlog. */
static bool awaits_newer(irx__ticks *ticks, irx__call *call, const irx_once *newest)
{
    const irx__tick_facts *facts = &ticks->facts;
    if (!newest->schedule || !irx__tick_is_time(newest->next) || newest->next > facts->wall_ms ||
        IRX__LEFT_OUT(TICK_NEWEST_AWAITED)) {
        call->job->gathers_until_ms = 0;
        return false;
    }
    if (call->job->gathers_until_ms == 0) {
        call->job->gathers_until_ms = facts->now_ms + GATHER_MS;
        call->deadline_ms += GATHER_MS;
    }
    if (facts->now_ms < call->job->gathers_until_ms) {
        irx__ticks_wake_by(ticks, call->job->gathers_until_ms);
    }
    return facts->now_ms < call->job->gathers_until_ms;
}

irx__verdict irx__backlog_choose(irx__ticks *ticks, irx__call *call)
{
    /* The skips take a write. With a shorter period than that, there would always be a newer tick. */
    const bool is_chosen = call->is_newest && IRX__RULE(TICK_NEWEST_ONCE);
    if (!irx__call_skips(call) || is_chosen || call->once.tick == call->job->record.tick ||
        IRX__LEFT_OUT(TICK_NEWEST)) {
        return IRX__START;
    }
    irx__call *newest = call;
    for (irx__call *later = call->next; later; later = later->next) {
        if (later->once.tick - later->once.window > newest->once.tick &&
            could_start(ticks, later)) {
            newest = later;
        }
    }
    if (awaits_newer(ticks, call, &newest->once)) {
        return IRX__WAIT;
    }
    for (irx__call *older = call; older && older != newest; older = older->next) {
        if (could_start(ticks, older)) {
            older->is_skipped = older->is_superseded = newest->is_newest = true;
            call->job->skip_term = 0; /* this cause gets a report of its own */
        }
    }
    return call->is_superseded ? IRX__PASS : IRX__START;
}

bool irx__backlog_shares_write(const irx__call *call)
{
    const irx__call *next = call->next;
    return call->is_superseded && next && next->is_superseded && next->state == IRX__CALL_WAITING &&
           next->once.tick - next->once.window > call->once.tick && IRX__RULE(TICK_NEWEST_TOGETHER);
}
