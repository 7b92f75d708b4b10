/* Reads the clocks of Windows. The performance counter includes standby and hibernation. */
#include "os/clock.h"

#include "os/platform.h"

#ifdef IRX_OS_WINDOWS
#include <windows.h>

#define SECOND_NS INT64_C(1000000000)
#define UNIX_EPOCH INT64_C(116444736000000000) /* as a FILETIME: in 100 ns since 1601 */

int64_t irx__clock_boot_ns(void)
{
    LARGE_INTEGER count, frequency;
    QueryPerformanceFrequency(&frequency);
    QueryPerformanceCounter(&count);
    /* In two parts, because the product would overflow after 15 minutes at 10 MHz. */
    return count.QuadPart / frequency.QuadPart * SECOND_NS +
           count.QuadPart % frequency.QuadPart * SECOND_NS / frequency.QuadPart;
}

int64_t irx__clock_wall_ns(void)
{
    FILETIME now;
    GetSystemTimePreciseAsFileTime(&now);
    return (((int64_t)now.dwHighDateTime << 32 | now.dwLowDateTime) - UNIX_EPOCH) * 100;
}

struct timespec irx__clock_wait_until(int64_t wait_ms)
{
    const int64_t at_ns = irx__clock_boot_ns() + wait_ms * 1000000;
    return (struct timespec){.tv_sec = at_ns / SECOND_NS, .tv_nsec = (long)(at_ns % SECOND_NS)};
}
#endif
