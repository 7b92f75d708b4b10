/* Reads a point in time. A bare number and a time without a zone are refused: either has two readings. */
#include "cli/moment.h"

#include "base/date.h"
#include "cli/cli.h"

#include <stdlib.h>
#include <string.h>

enum { TICK_DIGITS = 13 }; /* fewer may be Unix seconds */

static bool read_time(const char *text, int64_t *at_ms)
{
    return irx__date_read_rfc3339(text, at_ms) && *at_ms > 0;
}

bool cli_read_tick(const char *text, int64_t *tick)
{
    if (strspn(text, "0123456789") == TICK_DIGITS && !text[TICK_DIGITS]) {
        *tick = strtoll(text, NULL, 10);
        return true;
    }
    return read_time(text, tick);
}

bool cli_read_moment(const char *text, int64_t now_ms, int64_t *at_ms)
{
    const int64_t duration_ms = strpbrk(text, "smhd") ? cli_time(text) : -1;
    *at_ms = now_ms + duration_ms;
    return duration_ms >= 0 || read_time(text, at_ms);
}
