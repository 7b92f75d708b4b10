/* A timerfd on CLOCK_BOOTTIME, which the kernel expires on resume. */
#include "os/timer.h"

#include "os/platform.h"

#ifdef IRX_OS_LINUX
#include <errno.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

static void on_readable(struct ev_loop *loop, ev_io *watcher, int events)
{
    (void)loop;
    (void)events;
    irx__timer *timer = watcher->data;
    uint64_t expirations;
    if (read(watcher->fd, &expirations, sizeof expirations) >= 0) {
        timer->at_ns = IRX__TIMER_NEVER;
        timer->expired(timer->owner);
    } else if (errno != EAGAIN) {
        abort(); /* the loop would never sleep again */
    }
}

int irx__timer_open(irx__timer *timer, struct ev_loop *loop, void (*expired)(void *owner),
                    void *owner)
{
    const int fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    *timer =
        (irx__timer){.loop = loop, .expired = expired, .owner = owner, .at_ns = IRX__TIMER_NEVER};
    ev_io_init(&timer->timerfd, on_readable, fd, EV_READ);
    timer->timerfd.data = timer;
    ev_io_start(loop, &timer->timerfd);
    return 0;
}

void irx__timer_set(irx__timer *timer, int64_t at_ns)
{
    if (at_ns == timer->at_ns) {
        return;
    }
    struct itimerspec at = {{0, 0}, {0, 0}}; /* disarms it */
    if (at_ns != IRX__TIMER_NEVER) {
        const int64_t positive_ns = at_ns > 1 ? at_ns : 1;
        at.it_value.tv_sec = (time_t)(positive_ns / 1000000000);
        at.it_value.tv_nsec = (long)(positive_ns % 1000000000);
    }
    timerfd_settime(timer->timerfd.fd, TFD_TIMER_ABSTIME, &at, NULL);
    timer->at_ns = at_ns;
}

void irx__timer_close(irx__timer *timer)
{
    ev_io_stop(timer->loop, &timer->timerfd); /* makes no system call, so it is safe in a child */
    close(timer->timerfd.fd);
}
#endif
