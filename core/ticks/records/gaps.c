/* Counts the ticks that a job has missed, from its record and one tick of its schedule. */
#include "ticks/records/records.h"

#include <string.h>

const char *irx__gap_cause_text(irx__gap_cause cause)
{
    static const char *const texts[IRX__GAP_CAUSES] = {"no-leader", "store-failed", "still-running",
                                                       "not-requested"};
    return texts[cause];
}

size_t irx__recent_history(const irx__tick_record *record,
                           irx__history_entry entries[IRX__RUNS_KEPT])
{
    irx__past_run runs[IRX__RUNS_KEPT];
    const size_t run_count = irx__recent_runs(record, runs);
    const irx__gap *gap = record->misses.gaps;
    size_t count = 0;
    for (size_t i = 0; count < IRX__RUNS_KEPT; count++) {
        const bool has_gap = gap < record->misses.gaps + IRX__GAPS_KEPT && gap->count > 0;
        if (has_gap && (i == run_count || gap->first > runs[i].tick)) {
            entries[count] = (irx__history_entry){{gap->first, -1, IRX_JOB_NONE}, gap};
            gap++;
        } else if (i < run_count) {
            entries[count] = (irx__history_entry){runs[i++], NULL};
        } else {
            break;
        }
    }
    return count;
}

void irx__gaps_take_back(irx__tick_record *record, int64_t count)
{
    irx__misses *misses = &record->misses;
    irx__gap *gaps = misses->gaps;
    misses->count = misses->count > count ? misses->count - count : 0;
    gaps->count -= count;
    if (gaps->count == 0) {
        memmove(gaps, gaps + 1, sizeof misses->gaps - sizeof *gaps);
        gaps[IRX__GAPS_KEPT - 1] = (irx__gap){0};
    }
}

void irx__gaps_add(irx__tick_record *record, irx__gap gap)
{
    irx__misses *misses = &record->misses;
    if (gap.count > 0 && gap.first >= misses->gaps->end) {
        memmove(misses->gaps + 1, misses->gaps, sizeof misses->gaps - sizeof gap);
        *misses->gaps = gap;
        misses->count =
            gap.count < IRX_TICK_MAX - misses->count ? misses->count + gap.count : IRX_TICK_MAX;
    }
}

static irx__gap counted(const irx__occurrence *due, irx__gap gap, int64_t step)
{
    const bool is_periodic = due->schedule && strncmp(due->schedule, "every ", 6) == 0;
    const bool has_own = gap.end > due->tick;
    const int64_t span = gap.end - gap.first;
    if (span > due->window) {
        /* Rounding absorbs months of different lengths, and changes of daylight saving time. */
        gap.count =
            is_periodic ? (span + step - 1) / step : (span - has_own + step / 2) / step + has_own;
        gap.count += gap.count == 0;
        gap.is_estimated = !is_periodic && span > 1;
    }
    return gap;
}

void irx__gaps_before(const irx__occurrence *due, bool gives_up, const irx__tick_record *record,
                      irx__gap gaps[2])
{
    const int64_t step = due->next > due->tick ? due->next - due->tick : IRX_TICK_MAX;
    const irx__pause *pause = &record->pause;
    irx__gap before = {.first = irx__tick_promised(due, record), .end = due->tick + gives_up};
    irx__gap after = {.first = before.end, .end = before.end};
    const int64_t paused_from = before.first > pause->from_ms ? before.first : pause->from_ms;
    if (paused_from < before.end && irx__pause_spans(record, paused_from)) {
        before.end = paused_from;
        if (pause->until_ms > 0 && pause->until_ms <= due->tick) {
            after.first = due->tick - (due->tick - pause->until_ms) / step * step;
        }
    }
    gaps[0] = counted(due, before, step);
    gaps[1] = counted(due, after, step);
}

/* Whoever pauses has no calendar, so the record's last interval stands in for it. */
void irx__gaps_record_until(irx__tick_record *record, int64_t wall_ms, irx__gap_cause cause)
{
    const int64_t step = irx__last_interval(record);
    if (step > 0 && wall_ms >= record->next) {
        const int64_t tick = wall_ms - (wall_ms - record->next) % step;
        const irx__occurrence latest = {
            .tick = tick, .next = tick + step, .schedule = record->schedule};
        irx__gap gaps[2];
        irx__gaps_before(&latest, true, record, gaps);
        gaps[0].cause = gaps[1].cause = cause;
        irx__gaps_add(record, gaps[0]);
        irx__gaps_add(record, gaps[1]);
    }
}
