/* What wakes an event loop: wake-ups, timers and background jobs. */
#include "cmocka_all.h"
#include "os/clock.h"
#include "os/job.h"
#include "os/thread.h"
#include "os/timer.h"
#include "os/wakeup.h"

#include <sys/resource.h>

#define MS INT64_C(1000000)

static struct ev_loop *loop;

static int make_loop(void **state)
{
    (void)state;
    loop = ev_loop_new(EVFLAG_NOENV);
    return loop ? 0 : -1;
}

static int free_loop(void **state)
{
    (void)state;
    ev_loop_destroy(loop);
    return 0;
}

static void note_events(int events, void *seen)
{
    *(int *)seen = events;
}

static bool becomes_readable(const irx__wakeup *wakeup, double limit_s)
{
    int seen = 0;
    ev_now_update(loop);
    ev_once(loop, wakeup->fd, EV_READ, limit_s, note_events, &seen);
    while (!seen) {
        ev_run(loop, EVRUN_ONCE);
    }
    return seen & EV_READ;
}

static void run_for(double seconds)
{
    int seen = 0;
    ev_now_update(loop);
    ev_once(loop, -1, 0, seconds, note_events, &seen);
    while (!seen) {
        ev_run(loop, EVRUN_ONCE);
    }
}

/* ---- wake-ups -------------------------------------------------------------------------------- */

static void a_wakeup_is_readable_from_a_signal_until_it_is_cleared(void **state)
{
    (void)state;
    irx__wakeup wakeup;
    assert_int_equal(irx__wakeup_open(&wakeup), 0);
    for (int round = 0; round < 3; round++) {
        assert_false(becomes_readable(&wakeup, 0.));
        for (int i = 0; i < 100000; i++) { /* more than a pipe holds */
            irx__wakeup_signal(&wakeup);
        }
        assert_true(becomes_readable(&wakeup, 60.));
        assert_true(becomes_readable(&wakeup, 60.));
        irx__wakeup_clear(&wakeup);
    }
    irx__wakeup_close(&wakeup);
    assert_int_equal(wakeup.fd, -1);
}

enum { POSTS = 20000 };
static atomic_int posted;

static void *post(void *wakeup)
{
    for (int i = 0; i < POSTS; i++) {
        posted++;
        irx__wakeup_signal(wakeup);
    }
    return NULL;
}

static void no_signal_of_another_thread_is_lost(void **state)
{
    (void)state;
    irx__wakeup wakeup;
    pthread_t thread;
    assert_int_equal(irx__wakeup_open(&wakeup), 0);
    assert_int_equal(irx__thread_create(&thread, post, &wakeup), 0);
    do {
        assert_true(becomes_readable(&wakeup, 60.));
        irx__wakeup_clear(&wakeup);
    } while (posted < POSTS);
    pthread_join(thread, NULL);
    irx__wakeup_close(&wakeup);
}

/* An fd_set ends at descriptor 1023. */
static void the_loop_watches_descriptors_beyond_an_fd_set(void **state)
{
    (void)state;
    static irx__wakeup wakeups[1100];
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = limit.rlim_max < 4096 ? limit.rlim_max : 4096;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    size_t count = 0;
    do {
        assert_int_equal(irx__wakeup_open(&wakeups[count]), 0);
    } while (wakeups[count++].fd < 1090);
    irx__wakeup_signal(&wakeups[count - 1]);
    assert_true(becomes_readable(&wakeups[count - 1], 60.));
    assert_false(becomes_readable(&wakeups[count - 2], 0.));
    while (count > 0) {
        irx__wakeup_close(&wakeups[--count]);
    }
}

/* ---- timers ---------------------------------------------------------------------------------- */

static void count_expiry(void *count)
{
    ++*(int *)count;
}

static void a_timer_expires_once_and_never_early(void **state)
{
    (void)state;
    irx__timer timer;
    int count = 0;
    assert_int_equal(irx__timer_open(&timer, loop, count_expiry, &count), 0);
    const int64_t delays_ns[] = {-5 * MS, 0, MS, 300 * MS}; /* the last is longer than a slice */
    for (int i = 0; i < 4; i++) {
        const int64_t at_ns = irx__clock_boot_ns() + delays_ns[i];
        irx__timer_set(&timer, at_ns + 3600000 * MS);
        irx__timer_set(&timer, at_ns);
        while (count == i) {
            ev_run(loop, EVRUN_ONCE);
        }
        assert_true(irx__clock_boot_ns() >= at_ns);
    }
    run_for(0.01);
    assert_int_equal(count, 4);
    irx__timer_close(&timer);
}

static void a_timer_can_be_cancelled_and_set_to_the_same_time_again(void **state)
{
    (void)state;
    irx__timer timer;
    int count = 0;
    assert_int_equal(irx__timer_open(&timer, loop, count_expiry, &count), 0);
    irx__timer_set(&timer, 0);
    irx__timer_set(&timer, IRX__TIMER_NEVER);
    run_for(0.01);
    assert_int_equal(count, 0);
    while (count < 2) {
        irx__timer_set(&timer, 0);
        ev_run(loop, EVRUN_ONCE);
    }
    irx__timer_close(&timer);
}

/* ---- jobs ------------------------------------------------------------------------------------ */

typedef struct task {
    atomic_bool held;
    atomic_int worked, done, released;
    pthread_t worker;
} task;

static void work(void *data)
{
    task *t = data;
    while (t->held) {
        irx__thread_pause(1);
    }
    t->worker = pthread_self();
    t->worked++;
}

static void done(void *data)
{
    task *t = data;
    assert_int_equal(t->worked, 1);
    assert_int_equal(t->released, 0);
    t->done++;
}

static void release(void *data)
{
    ((task *)data)->released++;
}

static const irx__job_steps steps = {work, done, release};

static void a_job_works_beside_the_loop_and_reports_on_it(void **state)
{
    (void)state;
    task t = {.held = true};
    irx__job_thread *job;
    assert_int_equal(irx__job_start(loop, &steps, &t, &job), 0);
    run_for(0.01);
    assert_int_equal(t.done, 0);
    t.held = false;
    ev_run(loop, 0); /* returns when the job's watcher has stopped */
    assert_false(pthread_equal(t.worker, pthread_self()));
    assert_int_equal(t.done, 1);
    assert_int_equal(t.released, 1);
}

static void an_abandoned_job_is_released_after_its_work_and_reports_nothing(void **state)
{
    (void)state;
    for (int round = 0; round < 20; round++) {
        const bool held = round % 2 == 0;
        task t = {.held = held};
        irx__job_thread *job;
        assert_int_equal(irx__job_start(loop, &steps, &t, &job), 0);
        while (!held && !t.worked) {
            irx__thread_pause(1);
        }
        irx__job_abandon(job);
        assert_false(held && t.released);
        t.held = false;
        while (!t.released) {
            irx__thread_pause(1);
        }
        ev_run(loop, 0);
        assert_int_equal(t.worked, 1);
        assert_int_equal(t.done, 0);
    }
}

#define ON_LOOP(test) cmocka_unit_test_setup_teardown(test, make_loop, free_loop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_LOOP(a_wakeup_is_readable_from_a_signal_until_it_is_cleared),
        ON_LOOP(no_signal_of_another_thread_is_lost),
        ON_LOOP(the_loop_watches_descriptors_beyond_an_fd_set),
        ON_LOOP(a_timer_expires_once_and_never_early),
        ON_LOOP(a_timer_can_be_cancelled_and_set_to_the_same_time_again),
        ON_LOOP(a_job_works_beside_the_loop_and_reports_on_it),
        ON_LOOP(an_abandoned_job_is_released_after_its_work_and_reports_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
