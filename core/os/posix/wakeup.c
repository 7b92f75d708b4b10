/* A wake-up on an eventfd, or on a pipe where there is none. Both take the same reads and writes. */
#include "os/wakeup.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <unistd.h>

#ifdef IRX_OS_LINUX
#include <sys/eventfd.h>

static bool open_ends(int ends[2])
{
    ends[0] = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    return ends[0] >= 0;
}
#else
static bool open_ends(int ends[2])
{
    if (pipe(ends) != 0) {
        return false;
    }
    for (int i = 0; i < 2; i++) {
        fcntl(ends[i], F_SETFD, FD_CLOEXEC);
        fcntl(ends[i], F_SETFL, O_NONBLOCK);
    }
    return true;
}
#endif

int irx__wakeup_open(irx__wakeup *wakeup)
{
    int ends[2] = {-1, -1};
    const bool opened = open_ends(ends);
    wakeup->fd = opened ? ends[0] : -1;
    wakeup->write_fd = opened ? ends[1] : -1;
    atomic_init(&wakeup->pending, false);
    return opened ? 0 : errno;
}

void irx__wakeup_signal(irx__wakeup *wakeup)
{
    if (wakeup->fd < 0 || atomic_exchange(&wakeup->pending, true)) {
        return;
    }
    const int fd = wakeup->write_fd >= 0 ? wakeup->write_fd : wakeup->fd;
    const uint64_t one = 1;
    while (write(fd, &one, sizeof one) < 0 && errno == EINTR) {
    }
}

void irx__wakeup_clear(irx__wakeup *wakeup)
{
    uint64_t signals[8];
    while (wakeup->fd >= 0 && read(wakeup->fd, signals, sizeof signals) < 0 && errno == EINTR) {
    }
    atomic_store(&wakeup->pending, false);
}

void irx__wakeup_close(irx__wakeup *wakeup)
{
    if (wakeup->write_fd >= 0) {
        close(wakeup->write_fd);
    }
    if (wakeup->fd >= 0) {
        close(wakeup->fd);
    }
    wakeup->fd = wakeup->write_fd = -1;
}
#endif
