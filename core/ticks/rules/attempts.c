/* Limits the attempts at a tick, and spaces those that follow a failure. A runner that dies writes
 * nothing, so an attempt counts unless its runner has recorded that it is exempt. */
#include "ticks/rules/rules.h"

#include <inttypes.h>

enum { DELAY_DEFAULT_MS = 1000, DELAY_MOST_MS = 3600000, ASK_AGAIN_MS = 2000 };

/* After the failure that follows `spent` counted attempts. */
static int64_t delay_of(const irx__run *run, int64_t spent)
{
    int64_t ms = run->options.retry_delay_ms > 0 ? run->options.retry_delay_ms : DELAY_DEFAULT_MS;
    for (; spent > 0 && ms < DELAY_MOST_MS; spent--) {
        ms = 2 * ms < DELAY_MOST_MS ? 2 * ms : DELAY_MOST_MS;
    }
    return ms;
}

/* ---- the runner ------------------------------------------------------------------------------ */

/* This is written when the drain begins, because a run that outlasts it cannot record its end. The exit
 * of a process is no handover, since the job may have caused it. */
bool irx__attempts_exempt(const irx__ticks *ticks, const irx__run *run)
{
    const irx__tick_facts *facts = &ticks->facts;
    const irx__job *job = run->call.job;
    return facts->holds && !facts->leads && !facts->is_exiting && run->options.retry &&
           run->state == IRX__RUN_RUNNING && irx__run_is_recorded(run, &job->record) &&
           !job->record.attempts.is_exempt && irx__page_is_writable(ticks, job->page) &&
           IRX__RULE(TICK_TRIES_HANDOVER);
}

bool irx__attempts_remain(const irx__run *run)
{
    return run->start.spent + 1 < run->options.attempts &&
           !run->call.job->record.attempts.is_last && IRX__RULE(TICK_TRIES_FAILED);
}

irx__attempts irx__attempts_after(const irx__ticks *ticks, const irx__run *run)
{
    irx__attempts attempts = run->call.job->record.attempts;
    attempts.is_exempt = run->end.outcome == IRX_JOB_INTERRUPTED && run->options.retry &&
                         (attempts.is_exempt || (run->end.is_exempt && !ticks->facts.is_exiting));
    attempts.is_unstarted =
        run->end.duration_ms < 0 && run->due.schedule && IRX__RULE(TICK_UNSTARTED);
    if (run->end.outcome == IRX_JOB_FAILED && irx__attempts_remain(run)) {
        const int64_t at_ms = ticks->facts.wall_ms + delay_of(run, run->start.spent);
        attempts.again_ms = at_ms < IRX_TICK_MAX ? at_ms : IRX_TICK_MAX;
    }
    return attempts;
}

void irx__attempts_report_failure(irx__ticks *ticks, const irx__run *run)
{
    if (run->end.outcome != IRX_JOB_FAILED || !irx__attempts_remain(run)) {
        return;
    }
    const irx__failure *failure = run->end.failure;
    const char *why = !failure ? "" : failure->message[0] ? failure->message : failure->name;
    char what[IRX_ERROR_TEXT_MAX];
    snprintf(what, sizeof what,
             "failed in attempt %" PRIu32 ", and is repeated in %" PRId64 " ms%s%s",
             run->start.attempt, delay_of(run, run->start.spent), *why ? ": " : "", why);
    irx__report_run(ticks, run, IRX_EHANDLER, what);
}

/* ---- the next attempt ------------------------------------------------------------------------ */

void irx__attempts_expect(const irx__run *run, int64_t now_ms)
{
    run->call.job->awaited_tick = run->due.tick;
    run->call.job->awaited_until_ms = now_ms + ASK_AGAIN_MS;
}

/* A job has one record, so with retry a later tick would hide that a run needs another attempt. */
bool irx__attempts_are_awaited(irx__ticks *ticks, const irx__job *job)
{
    if (IRX__LEFT_OUT(TICK_AWAITED)) {
        return false;
    }
    if (irx__ticks_await(ticks, job->awaited_until_ms)) {
        return true;
    }
    for (const irx__run *run = irx__first_run(job); run; run = irx__next_run(run)) {
        if (run->state == IRX__RUN_RUNNING && run->options.retry) {
            return true;
        }
    }
    return false;
}

static bool follows_failure(const irx__run *run)
{
    const irx__tick_record *record = &run->call.job->record;
    return run->state == IRX__RUN_WAITING && run->due.tick == record->tick &&
           record->outcome == IRX_JOB_FAILED &&
           irx__attempts_are_open(run->options.attempts, record);
}

bool irx__attempts_are_pending(const irx__job *job)
{
    const irx__run *run = job->record.attempts.again_ms > 0 ? irx__first_run(job) : NULL;
    while (run && !follows_failure(run)) {
        run = irx__next_run(run);
    }
    return run && IRX__RULE(TICK_TRIES_PENDING);
}

irx__verdict irx__attempts_delay(irx__ticks *ticks, irx__run *run, irx__verdict verdict)
{
    const irx__tick_facts *facts = &ticks->facts;
    const irx__tick_record *record = &run->call.job->record;
    if ((verdict != IRX__START && verdict != IRX__FOLLOW) || !follows_failure(run) ||
        IRX__LEFT_OUT(TICK_TRIES_DELAY)) {
        return verdict;
    }
    /* The wall clock is read once, and no difference between clocks can add more than one delay. */
    if (run->delay.attempt != record->attempt) {
        const int64_t left_ms = record->attempts.again_ms - facts->wall_ms;
        const int64_t most_ms = delay_of(run, record->attempts.spent);
        run->delay.attempt = record->attempt;
        run->delay.until_ms = facts->now_ms + (left_ms < most_ms ? left_ms : most_ms);
    }
    return irx__ticks_await(ticks, run->delay.until_ms) ? IRX__WATCH : verdict;
}

bool irx__attempts_are_spent(const irx__run *run)
{
    const irx__tick_record *record = &run->call.job->record;
    const int64_t limit = run->options.attempts > 0 ? run->options.attempts : IRX_ATTEMPTS_DEFAULT;
    return run->due.tick == record->tick && record->outcome == IRX_JOB_INTERRUPTED &&
           irx__attempts_counted(&record->attempts) >= limit && IRX__RULE(TICK_TRIES_LIMIT);
}
