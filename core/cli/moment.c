/* Reads a point in time. A bare number and a time without a zone are refused: either has two readings. */
#include "cli/moment.h"

#include "cli/cli.h"

#include <string.h>

/* Takes `digits` digits, for a value up to `most`. */
static bool take_number(const char **at, int digits, int64_t most, int64_t *value)
{
    for (*value = 0; digits > 0 && **at >= '0' && **at <= '9'; digits--) {
        *value = *value * 10 + (*(*at)++ - '0');
    }
    return digits == 0 && *value <= most;
}

static bool take(const char **at, char wanted)
{
    const bool is_there = **at == wanted;
    *at += is_there;
    return is_there;
}

static int64_t days_of(int64_t year, int64_t month)
{
    static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    const bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    return days[month - 1] + (month == 2 && is_leap);
}

/* As days since 1970. */
static bool take_date(const char **at, int64_t *days)
{
    int64_t year, month, day;
    if (!(take_number(at, 4, 9999, &year) && take(at, '-') && take_number(at, 2, 12, &month) &&
          take(at, '-') && take_number(at, 2, 31, &day)) ||
        year < 1970 || month == 0 || day == 0 || day > days_of(year, month)) {
        return false;
    }
    *days = day - 1;
    for (int64_t i = 0; i < (year - 1970) * 12 + month - 1; i++) {
        *days += days_of(1970 + i / 12, i % 12 + 1);
    }
    return true;
}

static bool take_minutes(const char **at, int64_t *minutes)
{
    int64_t hours;
    if (!(take_number(at, 2, 23, &hours) && take(at, ':') && take_number(at, 2, 59, minutes))) {
        return false;
    }
    *minutes += hours * 60;
    return true;
}

static bool read_time(const char *at, int64_t *at_ms)
{
    int64_t days, minutes, seconds = 0, ms = 0, offset = 0;
    if (!take_date(&at, &days) || !(take(&at, 'T') || take(&at, ' ')) ||
        !take_minutes(&at, &minutes) || (take(&at, ':') && !take_number(&at, 2, 59, &seconds))) {
        return false;
    }
    if (take(&at, '.')) {
        for (int64_t unit = 100; *at >= '0' && *at <= '9'; unit /= 10) {
            ms += unit * (*at++ - '0');
        }
    }
    const int sign = take(&at, '+') ? 1 : take(&at, '-') ? -1 : 0;
    if (sign != 0 ? !take_minutes(&at, &offset) : !take(&at, 'Z')) {
        return false;
    }
    *at_ms = ((days * 1440 + minutes - sign * offset) * 60 + seconds) * 1000 + ms;
    return *at == '\0' && *at_ms > 0;
}

bool cli_read_tick(const char *text, int64_t *tick)
{
    const char *at = text;
    return (take_number(&at, 13, IRX_TICK_MAX, tick) && *at == '\0') || read_time(text, tick);
}

bool cli_read_moment(const char *text, int64_t now_ms, int64_t *at_ms)
{
    const int64_t duration_ms = strpbrk(text, "smhd") ? cli_time(text) : -1;
    *at_ms = now_ms + duration_ms;
    return duration_ms >= 0 || read_time(text, at_ms);
}
