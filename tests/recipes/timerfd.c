/* Preloaded before libfaketime. Version 0.9.10 shifts the absolute deadline of every timerfd, whatever
 * its clock. A slow machine would renew its leases too late, and a fast one would never sleep. */
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

int timerfd_settime(int fd, int flags, const struct itimerspec *value, struct itimerspec *old)
{
    return (int)syscall(SYS_timerfd_settime, fd, flags, value, old);
}
