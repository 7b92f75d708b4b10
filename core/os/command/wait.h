/* What the implementations of os/signals.h share. */
#ifndef IRX_OS_COMMAND_WAIT_H
#define IRX_OS_COMMAND_WAIT_H

#include "os/clock.h"

#include <limits.h>

/* The milliseconds until `until_ns`, rounded up and limited to what an int holds. */
static inline int irx__signals_wait_ms(int64_t until_ns)
{
    const int64_t now_ns = irx__clock_boot_ns();
    const int64_t left_ms = until_ns > now_ns ? (until_ns - now_ns - 1) / 1000000 + 1 : 0;
    return left_ms < INT_MAX ? (int)left_ms : INT_MAX;
}

#endif
