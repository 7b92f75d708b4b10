/* The timer of systems without timerfd. Their waits stand still while the machine sleeps, so it waits
 * in short slices and reads the clock after each. */
#include "os/timer.h"

#include "os/clock.h"
#include "os/platform.h"

#ifndef IRX_OS_LINUX

#define SLICE_NS INT64_C(250000000)

static void start_slice(irx__timer *timer)
{
    ev_now_update(timer->loop); /* an ev_timer counts from the loop's cached time */
    const int64_t now_ns = irx__clock_boot_ns();
    const int64_t left_ns = timer->at_ns > now_ns ? timer->at_ns - now_ns : 0;
    ev_timer_set(&timer->slice, (double)(left_ns < SLICE_NS ? left_ns : SLICE_NS) * 1e-9, 0.);
    ev_timer_start(timer->loop, &timer->slice);
}

static void on_slice(struct ev_loop *loop, ev_timer *watcher, int events)
{
    (void)loop;
    (void)events;
    irx__timer *timer = watcher->data;
    if (irx__clock_boot_ns() < timer->at_ns) {
        start_slice(timer);
        return;
    }
    timer->at_ns = IRX__TIMER_NEVER;
    timer->expired(timer->owner);
}

int irx__timer_open(irx__timer *timer, struct ev_loop *loop, void (*expired)(void *owner),
                    void *owner)
{
    *timer =
        (irx__timer){.loop = loop, .expired = expired, .owner = owner, .at_ns = IRX__TIMER_NEVER};
    ev_timer_init(&timer->slice, on_slice, 0., 0.);
    ev_set_priority(&timer->slice, EV_MINPRI); /* replies that have arrived are read first */
    timer->slice.data = timer;
    return 0;
}

void irx__timer_set(irx__timer *timer, int64_t at_ns)
{
    if (at_ns == timer->at_ns) {
        return;
    }
    ev_timer_stop(timer->loop, &timer->slice);
    timer->at_ns = at_ns;
    if (at_ns != IRX__TIMER_NEVER) {
        start_slice(timer);
    }
}

void irx__timer_close(irx__timer *timer)
{
    ev_timer_stop(timer->loop, &timer->slice);
}
#endif
