/* What a job's pause covers. The leader records each paused tick as skipped,
 * which keeps `next` current. The pause's times stay in the record after its end, for the ticks that no
 * leader saw. */
#include "ticks/records/records.h"

bool irx__pause_lasts(const irx__pause *pause, int64_t wall_ms)
{
    return pause->from_ms > 0 && !pause->is_resumed &&
           (pause->until_ms == 0 || wall_ms < pause->until_ms);
}

bool irx__pause_is_on(const irx__tick_record *record, int64_t wall_ms)
{
    return irx__pause_lasts(&record->pause, wall_ms);
}

int64_t irx__open_pause_ms(const irx__tick_record *record, int64_t wall_ms)
{
    const irx__pause *pause = &record->pause;
    const bool is_open = irx__pause_is_on(record, wall_ms) && pause->until_ms == 0;
    return is_open && wall_ms > pause->began_ms ? wall_ms - pause->began_ms : 0;
}

bool irx__pause_spans(const irx__tick_record *record, int64_t tick)
{
    const irx__pause *pause = &record->pause;
    return pause->from_ms > 0 && tick >= pause->from_ms &&
           (pause->until_ms == 0 || tick < pause->until_ms) && IRX__RULE(TICK_PAUSE_QUIET);
}

bool irx__pause_covers(const irx__tick_record *record, int64_t tick, int64_t wall_ms)
{
    if (!record || record->pause.from_ms == 0 || IRX__LEFT_OUT(TICK_PAUSE)) {
        return false;
    }
    const int64_t until_ms = record->pause.until_ms;
    const bool is_time = irx__tick_is_time(tick);
    if (irx__pause_is_on(record, wall_ms)) {
        return !is_time || until_ms == 0 || tick < until_ms;
    }
    /* With `next` beyond the pause, all its ticks are recorded. This one then only names an interval
     * that began earlier. */
    const bool is_ahead = until_ms > wall_ms + IRX__AHEAD_MS;
    return is_time && tick < until_ms && record->next < until_ms && !is_ahead &&
           IRX__RULE(TICK_PAUSE_PAST);
}

int64_t irx__overdue_ms(const irx__tick_record *record, int64_t wall_ms)
{
    const int64_t until_ms = record->pause.until_ms;
    const int64_t due_ms = record->next > until_ms ? record->next : until_ms;
    const bool is_due = record->next > 0 && wall_ms > due_ms && !irx__pause_is_on(record, wall_ms);
    return is_due ? wall_ms - due_ms : 0;
}
