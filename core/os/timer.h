/* A timer on an event loop that follows irx__clock_boot_ns. Unlike an ev_timer, it expires when the
 * machine wakes from a sleep that passed its deadline: at once on Linux, and within a quarter of a
 * second elsewhere. Call these functions on the loop's thread. */
#ifndef IRX_OS_TIMER_H
#define IRX_OS_TIMER_H

#include <ev.h>
#include <stdint.h>

#define IRX__TIMER_NEVER INT64_MAX

typedef struct irx__timer {
    struct ev_loop *loop;
    void (*expired)(void *owner);
    void *owner;
    int64_t at_ns;
    union {
        ev_io timerfd;  /* Linux */
        ev_timer slice; /* elsewhere */
    };
} irx__timer;

/* Returns 0, or an errno and needs no closing. The timer is not set yet. */
int irx__timer_open(irx__timer *timer, struct ev_loop *loop, void (*expired)(void *owner),
                    void *owner);

/* Has `expired` called once, from the loop, at or after `at_ns`. Replaces the earlier deadline, and
 * costs nothing if that is the same. */
void irx__timer_set(irx__timer *timer, int64_t at_ns);

/* Call it before the loop is destroyed. In a forked child, the parent's is unaffected. */
void irx__timer_close(irx__timer *timer);

#endif
