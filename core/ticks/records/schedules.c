/* What the text of a schedule says. */
#include "engine/rules.h"
#include "ticks/records/records.h"

#include <stdlib.h>
#include <string.h>

enum { OFFSET_DIGITS_MAX = 15 };

int64_t irx__schedule_offset(const char *schedule, size_t *length)
{
    const char *plus = strrchr(schedule, '+');
    *length = strlen(schedule);
    if (!plus || plus == schedule || plus[-1] != ' ' || IRX__LEFT_OUT(TICK_RENAMED_JITTER)) {
        return 0;
    }
    const size_t digits = strspn(plus + 1, "0123456789");
    if (digits == 0 || digits > OFFSET_DIGITS_MAX || strcmp(plus + 1 + digits, " ms") != 0) {
        return 0;
    }
    *length = (size_t)(plus - 1 - schedule);
    return strtoll(plus + 1, NULL, 10);
}

uint32_t irx__schedule_digest(const char *schedule)
{
    size_t length;
    (void)irx__schedule_offset(schedule, &length);
    return irx__work_digest_of(schedule, length);
}
