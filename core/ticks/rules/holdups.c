/* Notices a scheduled job whose runs hold up its later ticks: one run that may hang, or runs that always take
 * longer than the period. A run that delays nothing is left alone, however long it takes. */
#include "ticks/rules/rules.h"

/* With a shorter limit, no run of a slow but healthy job would finish. */
enum { REPORT_AFTER_MS = 3600000, DEFAULT_LIMIT_MS = 24 * 3600000 };

/* Other schedulers, such as APScheduler, name no ticks in their plan, and keep their own rules. */
static bool holds_up_a_tick(const irx__ticks *ticks, const irx__run *run)
{
    const irx__job *job = run->call.job;
    if (!irx__is_exclusive(&run->options) || !job->plan.schedule ||
        job->plan.schedule->latest.next == 0 ||
        irx__pause_is_on(&job->record, ticks->facts.wall_ms)) {
        return false;
    }
    const irx__run *last = irx__last_run(job);
    return last->state == IRX__RUN_WAITING && irx__run_wants_tick(last) &&
           last->due.tick > run->due.tick;
}

int64_t irx__holdup_limit_ms(irx__ticks *ticks, irx__run *run)
{
    if (run->options.time_limit_ms > 0 || IRX__LEFT_OUT(TICK_HOLDUP_LIMIT)) {
        return run->options.time_limit_ms;
    }
    if (run->holdup.since_ms == 0 && holds_up_a_tick(ticks, run)) {
        run->holdup.since_ms = ticks->facts.now_ms;
    }
    if (run->holdup.since_ms == 0 && IRX__RULE(TICK_HOLDUP_ONLY)) {
        return 0;
    }
    if (!run->holdup.is_reported &&
        !irx__ticks_await(ticks, run->holdup.since_ms + REPORT_AFTER_MS)) {
        run->holdup.is_reported = true;
        irx__report_run(
            ticks, run, IRX_ETIMEOUT,
            "has held up later ticks for an hour, and is aborted once it has run for a "
            "day. Set the job's time limit to end such a run sooner, or to let it go on");
    }
    return DEFAULT_LIMIT_MS;
}

void irx__holdup_note_end(irx__ticks *ticks, const irx__run *run)
{
    irx__job *job = run->call.job;
    if (run->options.overlap != IRX_OVERLAP_PREFER_WAIT || run->purpose == IRX__FOR_MANUAL ||
        job->slow_runs == IRX__LAGGING_RUNS) {
        return;
    }
    const int64_t period_ms = run->due.next - run->due.tick;
    job->slow_runs = period_ms > 0 && run->end.duration_ms > period_ms ? job->slow_runs + 1 : 0;
    if (job->slow_runs == IRX__LAGGING_RUNS) {
        irx__report_run(ticks, run, IRX_ETIMEOUT,
                        "took longer than its period, as the runs before it did, so the job falls "
                        "ever further behind. If each run handles whatever is pending, use a poll "
                        "or overlap \"skip\"; otherwise lengthen the period");
    }
}
