/* Which earlier ticks of a job were started. A standby sees only some versions of a page, and may ask
 * late, so the record itself has to tell. It lists the distances between the ticks, newest first, and
 * counts equal ones in a row: a regular schedule takes one entry, and each gap two more. */
#include "ticks/records/records.h"

#include <string.h>

void irx__steps_add(irx__tick_record *record, const irx__occurrence *due)
{
    irx__tick_step *steps = record->steps;
    const int64_t length = due->tick - record->tick;
    /* With `next` the leader reports the gaps, and ticks with a window are not exact. */
    if (length <= 0 || due->next > 0 || due->window > 0 || IRX__LEFT_OUT(TICK_STEPS)) {
        memset(record->steps, 0, sizeof record->steps);
    } else if (steps[0].length == length) {
        steps[0].count++;
    } else {
        memmove(steps + 1, steps, sizeof record->steps - sizeof *steps);
        steps[0] = (irx__tick_step){length, 1};
    }
}

bool irx__steps_pass_over(const irx__tick_record *record, int64_t tick)
{
    int64_t back = record->tick - tick;
    for (size_t i = 0; back > 0 && i < IRX__STEPS_KEPT && record->steps[i].count > 0; i++) {
        const irx__tick_step *step = &record->steps[i];
        if (back / step->length < step->count) {
            return back % step->length != 0;
        }
        back -= step->length * step->count;
    }
    return record->previous < tick && tick < record->tick;
}
