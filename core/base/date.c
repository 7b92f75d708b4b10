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

static bool compose(const char *year, int month, const char *day, const char *hh_mm, int second,
                    int64_t *unix_s)
{
    struct tm parts = {.tm_year = two_digits(year) * 100 + two_digits(year + 2) - 1900,
                       .tm_mon = month - 1,
                       .tm_mday = two_digits(day)};
    struct tm next_month = {
        .tm_year = parts.tm_year + month / 12, .tm_mon = month % 12, .tm_mday = 1};
    const int hour = two_digits(hh_mm), minute = two_digits(hh_mm + 3);
    if (month < 1 || month > 12 || parts.tm_mday < 1 || hour > 23 || minute > 59 || second > 60) {
        return false;
    }
    const time_t midnight = timegm(&parts);
    if (midnight >= timegm(&next_month)) {
        return false;
    }
    *unix_s = (int64_t)midnight + (int64_t)(hour * 60 + minute) * 60 + second;
    return true;
}

/* `zone` is "Z" or like "+05:30". */
static bool read_zone(const char *zone, int64_t *offset_s)
{
    *offset_s = 0;
    if (!(begins_like(zone, "+00:00") || begins_like(zone, "-00:00")) || zone[6]) {
        return strcmp(zone, "Z") == 0;
    }
    const int64_t hours = two_digits(zone + 1), minutes = two_digits(zone + 4);
    *offset_s = (hours * 60 + minutes) * (*zone == '-' ? -60 : 60);
    return hours <= 23 && minutes <= 59;
}

bool irx__date_read_rfc3339(const char *text, int64_t *unix_ms)
{
    if (!begins_like(text, "0000-00-00T00:00") && !begins_like(text, "0000-00-00 00:00")) {
        return false;
    }
    const char *at = text + 16;
    int second = 0, ms = 0;
    if (begins_like(at, ":00")) {
        second = two_digits(at + 1);
        at += 3;
        if (begins_like(at, ".0")) {
            for (int unit = 100; begins_like(++at, "0"); unit /= 10) {
                ms += unit * (*at - '0');
            }
        }
    }
    int64_t offset_s, local_s;
    if (!read_zone(at, &offset_s) ||
        !compose(text, two_digits(text + 5), text + 8, text + 11, second, &local_s)) {
        return false;
    }
    *unix_ms = (local_s - offset_s) * 1000 + ms;
    return true;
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
    return compose(text + 12, month, text + 5, text + 17, two_digits(text + 23), unix_s);
}
