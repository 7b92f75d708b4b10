/* The clocks. Nothing outside the OS layer reads one. */
#ifndef IRX_OS_CLOCK_H
#define IRX_OS_CLOCK_H

#include <stdint.h>
#include <time.h>

/* The clock of leases. It counts the time that the machine sleeps, never jumps, and is the same in
 * every process of the machine. */
int64_t irx__clock_boot_ns(void);

/* Unix time. */
int64_t irx__clock_wall_ns(void);

/* The moment `wait_ms` from now on the monotonic clock, for irx__thread_cond_wait. */
struct timespec irx__clock_wait_until(int64_t wait_ms);

#endif
