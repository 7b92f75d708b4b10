/* What a record keeps of earlier runs: their outcomes and the last success. The latest
 * run joins them only when the next one starts, so a record of an earlier release has a history too. */
#include "ticks/records/records.h"

#include <string.h>

irx__past_run irx__past_run_of(int64_t tick, int64_t duration_ms, irx_job_outcome outcome)
{
    return (irx__past_run){tick, duration_ms < INT32_MAX ? (int32_t)duration_ms : INT32_MAX,
                           outcome};
}

static bool was_missed(const irx__tick_record *record, int64_t tick)
{
    const irx__gap *gap = record->misses.gaps, *end = gap + IRX__GAPS_KEPT;
    while (gap < end && !(gap->count > 0 && tick >= gap->first && tick < gap->end)) {
        gap++;
    }
    return gap < end;
}

int64_t irx__last_success(const irx__tick_record *record)
{
    const bool is_made_up = record->success > record->tick && was_missed(record, record->success);
    return record->outcome == IRX_JOB_DONE && !is_made_up ? record->tick : record->success;
}

size_t irx__recent_runs(const irx__tick_record *record, irx__past_run runs[IRX__RUNS_KEPT])
{
    if (record->tick == IRX__NO_TICK || record->outcome == IRX_JOB_NONE) {
        return 0;
    }
    runs[0] = irx__past_run_of(record->tick, record->duration_ms, record->outcome);
    memcpy(runs + 1, record->past, record->past_count * sizeof *runs);
    return record->past_count + 1;
}

static void add_older(irx__older_runs *older, const irx__past_run *run)
{
    if (run->outcome == IRX_JOB_DONE) {
        *older = (irx__older_runs){.success_ms = run->duration_ms > 0 ? run->duration_ms : 1};
    } else if (older->first == 0 || run->tick < older->first) {
        older->first = run->tick;
    }
    if (run->outcome == IRX_JOB_FAILED && run->tick > older->failed) {
        older->failed = run->tick;
    }
}

irx__older_runs irx__runs_before(const irx__tick_record *record, size_t kept)
{
    irx__older_runs older = record->older;
    bool shows_success = record->outcome == IRX_JOB_DONE;
    for (size_t i = record->past_count; i-- > 0 && !shows_success;) {
        const irx__past_run *run = &record->past[i];
        const bool was_repeated = run->tick == (i > 0 ? run[-1].tick : record->tick);
        if (i < kept) {
            shows_success = run->outcome == IRX_JOB_DONE;
        } else if (!was_repeated) {
            add_older(&older, run);
        }
    }
    return shows_success ? (irx__older_runs){0} : older;
}

void irx__history_add(irx__tick_record *record, int64_t tick)
{
    irx__past_run runs[IRX__RUNS_KEPT] = {0};
    const size_t count = irx__recent_runs(record, runs);
    record->older = irx__runs_before(record, IRX__RUNS_KEPT - 2);
    if (record->outcome == IRX_JOB_DONE) {
        record->interruptions = 0;
    } else if (record->outcome == IRX_JOB_INTERRUPTED && tick != record->tick) {
        record->interruptions++;
    }
    record->past_count = count < IRX__RUNS_KEPT ? count : IRX__RUNS_KEPT - 1;
    memcpy(record->past, runs, sizeof record->past);
    record->success = IRX__RULE(TICK_SUCCESS) ? irx__last_success(record) : record->tick;
    /* A job that continued from the tick of a clock that was ahead would leave work out. */
    if (record->success >= tick && IRX__RULE(TICK_SUCCESS_BEFORE)) {
        record->success = IRX__NO_TICK;
        for (size_t i = 0; i < count && record->success == IRX__NO_TICK; i++) {
            if (runs[i].outcome == IRX_JOB_DONE && runs[i].tick < tick) {
                record->success = runs[i].tick;
            }
        }
    }
}

/* A run that lasts for many periods has left the history by the time it ends. */
static bool end_older(irx__tick_record *record, const irx__past_run *run)
{
    const int64_t failed = record->older.failed;
    const bool is_news =
        record->past_count == IRX__RUNS_KEPT - 1 &&
        run->tick < record->past[record->past_count - 1].tick &&
        run->tick > irx__last_success(record) &&
        (run->outcome == IRX_JOB_DONE || (run->outcome == IRX_JOB_FAILED && run->tick > failed));
    if (is_news) {
        add_older(&record->older, run);
    }
    if (is_news && failed > run->tick) { /* a success clears only earlier failures */
        record->older.first = record->older.failed = failed;
    }
    return is_news;
}

bool irx__history_end_earlier(irx__tick_record *record, irx__past_run ended, bool is_finished)
{
    const int64_t tick = ended.tick;
    bool is_news = end_older(record, &ended) || tick == record->open;
    for (size_t i = 0; i < record->past_count && IRX__RULE(TICK_EARLIER_END); i++) {
        irx__past_run *run = &record->past[i];
        const bool is_last_attempt = i == 0 || run[-1].tick != tick;
        const bool was_given_up =
            run->outcome == IRX_JOB_INTERRUPTED && is_finished && is_last_attempt;
        if (run->tick == tick && (run->outcome == IRX_JOB_RUNNING || was_given_up)) {
            *run = ended;
            is_news = true;
        }
    }
    if (is_news && ended.outcome == IRX_JOB_DONE && tick > record->success) {
        record->success = tick;
        record->interruptions = 0;
    }
    return is_news;
}

bool irx__has_recovered(const irx__tick_record *record)
{
    const irx__failure *failure = record->failure;
    const irx__manual_run *manual = &record->manual;
    return irx__last_success(record) >= failure->tick ||
           (record->outcome == IRX_JOB_DONE && record->at_ms > failure->at_ms) ||
           (manual->outcome == IRX_JOB_DONE && manual->tick == 0 && manual->at_ms > failure->at_ms);
}

static bool is_undone(irx_job_outcome outcome)
{
    return outcome == IRX_JOB_FAILED || outcome == IRX_JOB_INTERRUPTED;
}

void irx__history_repair(irx__tick_record *record, const irx__manual_run *manual)
{
    const int64_t tick = manual->tick, duration_ms = manual->duration_ms;
    if (tick == record->tick) {
        if (is_undone(record->outcome)) {
            record->outcome = IRX_JOB_DONE;
            record->duration_ms = duration_ms;
            record->at_ms = manual->at_ms;
            memcpy(record->runner, manual->runner, sizeof record->runner);
            record->attempts = (irx__attempts){.is_made_up = true};
        }
        return;
    }
    if (was_missed(record, tick) && tick > irx__last_success(record)) {
        record->success = tick;
    }
    irx__past_run *run = record->past, *end = run + record->past_count;
    while (run < end && run->tick != tick) {
        run++;
    }
    if (run < end && is_undone(run->outcome)) {
        *run = irx__past_run_of(tick, duration_ms, IRX_JOB_DONE);
        record->success = tick > record->success ? tick : record->success;
    }
}
