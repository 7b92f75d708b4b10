/* A record's earlier runs as text, newest first. JSON arrays would not fit on a full page.
 *
 *     d12@60000f340i@0
 *
 * Each run is the initial of its outcome and its milliseconds, if known. After an @ follows how far its tick
 * is before the one of the run after it, unless that distance is the same as the last one given. */
#include "ticks/records/records.h"

#include <stdlib.h>
#include <string.h>

static const char initials[] = "rdfi"; /* from IRX_JOB_RUNNING on */

void irx__past_runs_read(irx__tick_record *record, const char *text)
{
    int64_t tick = record->tick, distance = 0;
    while (text && *text && record->past_count < IRX__RUNS_KEPT - 1) {
        const char *initial = strchr(initials, *text++);
        char *end;
        const int64_t number = strtoll(text, &end, 10);
        const int64_t ms = end == text ? -1 : number;
        distance = *end == '@' ? strtoll(end + 1, &end, 10) : distance;
        if (!initial || ms < -1 || ms > INT32_MAX || distance > tick ||
            distance < tick - IRX_TICK_MAX) {
            return;
        }
        tick -= distance;
        record->past[record->past_count++] = (irx__past_run){
            tick, (int32_t)ms, (irx_job_outcome)(IRX_JOB_RUNNING + (initial - initials))};
        text = end;
    }
}

/* Each write of a page prints thousands of these, for which snprintf is too slow. */
static char *put_number(char *to, int64_t number)
{
    char digits[20];
    size_t count = 0;
    if (number < 0) {
        *to++ = '-';
    }
    for (int64_t rest = llabs(number); rest > 0 || count == 0; rest /= 10) {
        digits[count++] = (char)('0' + rest % 10);
    }
    while (count > 0) {
        *to++ = digits[--count];
    }
    return to;
}

void irx__past_runs_print(const irx__tick_record *record, size_t most,
                          char text[IRX__PAST_RUNS_SIZE])
{
    int64_t tick = record->tick, distance = 0;
    for (size_t i = 0; i < record->past_count && i < most; i++) {
        const irx__past_run *run = &record->past[i];
        *text++ = initials[run->outcome - IRX_JOB_RUNNING];
        text = run->duration_ms >= 0 ? put_number(text, run->duration_ms) : text;
        if (tick - run->tick != distance) {
            distance = tick - run->tick;
            *text++ = '@';
            text = put_number(text, distance);
        }
        tick = run->tick;
    }
    *text = '\0';
}
