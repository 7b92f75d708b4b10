/* A machine that wakes from sleep. The test stands in for the kernel underneath the OS layer: during
 * a sleep the boot-time and wall clocks advance, the monotonic clock and all waits do not, and a
 * timerfd on the boot-time clock expires. */
#include "cmocka_all.h"
#include "handles.h"
#include "os/clock.h"
#include "runtime/election.h"

#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

static _Atomic time_t slept_s;
static struct {
    int fd;
    struct itimerspec at;
} boot_timer = {.fd = -1}; /* guarded by the loop's lock */

int clock_gettime(clockid_t clock, struct timespec *at)
{
    const int failed = (int)syscall(SYS_clock_gettime, clock, at);
    at->tv_sec += clock == CLOCK_BOOTTIME || clock == CLOCK_REALTIME ? slept_s : 0;
    return failed;
}

int timerfd_create(clockid_t clock, int flags)
{
    const int fd = (int)syscall(SYS_timerfd_create, clock, flags);
    boot_timer.fd = clock == CLOCK_BOOTTIME ? fd : -1;
    return fd;
}

int timerfd_settime(int fd, int flags, const struct itimerspec *at, struct itimerspec *before)
{
    struct itimerspec real = *at;
    if (fd == boot_timer.fd && (flags & TFD_TIMER_ABSTIME)) {
        boot_timer.at = *at;
        if (real.it_value.tv_sec > slept_s) {
            real.it_value.tv_sec -= slept_s;
        } else if (real.it_value.tv_sec > 0) {
            real.it_value = (struct timespec){.tv_nsec = 1};
        }
    }
    return (int)syscall(SYS_timerfd_settime, fd, flags, &real, before);
}

/* Returns whether it leads on waking, before the background thread has run again. */
static bool leads_after_sleeping(irx_election *e, time_t seconds)
{
    pthread_mutex_lock(&e->loop->lock);
    slept_s += seconds;
    if (boot_timer.fd >= 0) {
        timerfd_settime(boot_timer.fd, TFD_TIMER_ABSTIME, &boot_timer.at, NULL);
    }
    const bool leads = irx_election_is_leader(e);
    pthread_mutex_unlock(&e->loop->lock);
    return leads;
}

/* The next renewal is further away than the test waits, so only the sleep can wake the thread. */
static irx_election *open_leader(const char *url)
{
    irx_election *first = open_election(url, "first", NULL);
    pthread_mutex_lock(&first->loop->lock);
    first->loop->phase_ns =
        irx__clock_boot_ns(); /* renewals fall on this grid, else a random one */
    pthread_mutex_unlock(&first->loop->lock);
    irx_election *e =
        open_election(url, "x", "heartbeat_ms", "60000", "timeout_ms", "600000", NULL);
    irx_election_close(first);
    irx_election_start(e);
    await_leading(e);
    expect_event(e, IRX_ELECTED);
    return e;
}

static void a_leader_that_slept_past_its_lease_is_none_at_once_and_is_told(void **state)
{
    (void)state;
    irx_election *e = open_leader("memory:night");
    sleep_ms(50); /* lets the thread fall asleep; the test holds without it, but proves less */
    assert_false(leads_after_sleeping(e, 3600));
    irx_event *event = await_event(e, IRX_DEFEATED);
    assert_int_equal(event->reason, IRX_REASON_EXPIRED);
    irx_event_free(event);
    irx_election_close(e);
}

static void a_sleep_within_the_lease_keeps_the_leadership(void **state)
{
    (void)state;
    irx_election *e = open_leader("memory:nap");
    assert_true(leads_after_sleeping(e, 90));
    irx_election_close(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_that_slept_past_its_lease_is_none_at_once_and_is_told),
        cmocka_unit_test(a_sleep_within_the_lease_keeps_the_leadership),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
