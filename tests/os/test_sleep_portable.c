/* test_sleep.c over the timer of macOS and Windows and the wake-up of macOS. The linker takes these
 * copies in place of the library's. */
#undef IRX_PORTABLE
#define IRX_PORTABLE 1

/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "os/posix/wakeup.c"
#include "os/timer.c"
#include "test_sleep.c"
/* NOLINTEND(bugprone-suspicious-include) */
