/* Preloaded, this stops the wall clock at the Unix time in $FIXED_TIME. No other clock or timer changes. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    const char *fixed = getenv("FIXED_TIME");
    if (fixed && clock_id == CLOCK_REALTIME) {
        *tp = (struct timespec){.tv_sec = strtol(fixed, NULL, 10)};
        return 0;
    }
    return (int)syscall(SYS_clock_gettime, clock_id, tp);
}
