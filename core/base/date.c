/* Converts dates to Unix time. It must never depend on the locale or the time zone. */
#include "base/date.h"

#include "os/libc.h"

#include <string.h>
#include <time.h>

/* In `shape`, 0 stands for a digit and ? for any character. */
static bool begins_like(const char *text, const char *shape)
{
    for (; *shape; shape++, text++) {
        if (*shape == '0' ? *text < '0' || *text > '9' : *shape == '?' ? !*text : *text != *shape) {
            return false;
        }
    }
    return true;
}

static int two_digits(const char *text)
{
    return (text[0] - '0') * 10 + text[1] - '0';
}

/* `clock` is "hh:mm:ss". */
static bool compose(const char *year, int month, const char *day, const char *clock,
                    int64_t offset_s, int64_t *unix_s)
{
    struct tm parts = {.tm_year = two_digits(year) * 100 + two_digits(year + 2) - 1900,
                       .tm_mon = month - 1,
                       .tm_mday = two_digits(day),
                       .tm_hour = two_digits(clock),
                       .tm_min = two_digits(clock + 3),
                       .tm_sec = two_digits(clock + 6)};
    if (month < 1 || month > 12 || parts.tm_mday < 1 || parts.tm_mday > 31 || parts.tm_hour > 23 ||
        parts.tm_min > 59 || parts.tm_sec > 60) {
        return false;
    }
    *unix_s = (int64_t)timegm(&parts) - offset_s;
    return true;
}

bool irx__date_read_rfc3339(const char *text, int64_t *unix_s)
{
    if (!begins_like(text, "0000-00-00T00:00:00")) {
        return false;
    }
    const char *zone = text + 19;
    int64_t offset_s = 0;
    if (begins_like(zone, ".0")) {
        zone += 1 + strspn(zone + 1, "0123456789");
    }
    if ((begins_like(zone, "+00:00") || begins_like(zone, "-00:00")) && !zone[6]) {
        offset_s = (two_digits(zone + 1) * INT64_C(60) + two_digits(zone + 4)) * 60;
    } else if (strcmp(zone, "Z") != 0) {
        return false;
    }
    return compose(text, two_digits(text + 5), text + 8, text + 11,
                   *zone == '-' ? -offset_s : offset_s, unix_s);
}

bool irx__date_read_http(const char *text, int64_t *unix_s)
{
    static const char months[][4] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                     "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    if (!begins_like(text, "???, 00 ??? 0000 00:00:00 GMT")) {
        return false;
    }
    int month = 12;
    while (month > 0 && !begins_like(text + 8, months[month - 1])) {
        month--;
    }
    return compose(text + 12, month, text + 5, text + 17, 0, unix_s);
}
