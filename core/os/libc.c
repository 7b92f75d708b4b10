/* Plain C replacements for functions that macOS or Windows lacks. */
#include "os/libc.h"

void *irx__libc_memrchr(const void *bytes, int byte, size_t length)
{
    const unsigned char *start = bytes;
    while (length > 0) {
        if (start[--length] == (unsigned char)byte) {
            return (void *)(start + length);
        }
    }
    return NULL;
}

void *irx__libc_memmem(const void *bytes, size_t length, const void *part, size_t part_length)
{
    const char *start = bytes;
    for (size_t at = 0; at + part_length <= length; at++) {
        if (memcmp(start + at, part, part_length) == 0) {
            return (void *)(start + at);
        }
    }
    return NULL;
}

char *irx__libc_stpcpy(char *to, const char *from)
{
    const size_t length = strlen(from);
    memcpy(to, from, length + 1);
    return to + length;
}

char *irx__libc_strcasestr(const char *text, const char *part)
{
    const size_t length = strlen(part);
    while (strncasecmp(text, part, length) != 0) {
        if (*text++ == '\0') {
            return NULL;
        }
    }
    return (char *)text;
}

/* Windows' _mkgmtime knows only the years 1970 to 3000, and a credential may expire in 9999. */
time_t irx__libc_timegm(const struct tm *parts)
{
    enum { DAYS_IN_400_YEARS = 146097, MARCH_OF_YEAR_0_TO_1970 = 719468 };
    /* Years begin in March here, so that a leap day is the last day. 400 more keep them positive. */
    const int64_t year = (int64_t)parts->tm_year + 1900 + 400 - (parts->tm_mon < 2);
    const int month = (parts->tm_mon + 10) % 12;
    const int64_t days = year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 +
                         parts->tm_mday - 1 - DAYS_IN_400_YEARS - MARCH_OF_YEAR_0_TO_1970;
    return (time_t)(((days * 24 + parts->tm_hour) * 60 + parts->tm_min) * 60 + parts->tm_sec);
}

uint64_t irx__libc_big_endian(uint64_t value)
{
    unsigned char bytes[sizeof value];
    for (size_t i = 0; i < sizeof bytes; i++) {
        bytes[i] = (unsigned char)(value >> (56 - 8 * i));
    }
    memcpy(&value, bytes, sizeof value);
    return value;
}
