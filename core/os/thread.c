/* Threads on pthreads, which is winpthreads on Windows. A detached thread outlives the election
 * that started it, and macOS never removes a fork handler, so both pin the module with their code. */
#include "os/thread.h"

#include "os/clock.h"
#include "os/library.h"
#include "os/platform.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>

#ifdef IRX_OS_POSIX
/* A fault whose signal is blocked bypasses the application's crash handler on Linux. On macOS the
 * instruction is repeated for ever. */
void irx__thread_block_signals(sigset_t *before)
{
    static const int faults[] = {SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};
    sigset_t blocked;
    sigfillset(&blocked);
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        sigdelset(&blocked, faults[i]);
    }
    pthread_sigmask(SIG_SETMASK, &blocked, before);
}
#endif

int irx__thread_create(pthread_t *thread, void *(*run)(void *argument), void *argument)
{
    irx__library_pin_self();
#ifdef IRX_OS_POSIX
    sigset_t before;
    irx__thread_block_signals(&before);
    const int failed = pthread_create(thread, NULL, run, argument);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return failed;
#else
    return pthread_create(thread, NULL, run, argument);
#endif
}

int irx__thread_start(void *(*run)(void *argument), void *argument)
{
    pthread_t thread;
    const int failed = irx__thread_create(&thread, run, argument);
    if (!failed) {
        pthread_detach(thread);
    }
    return failed;
}

void irx__thread_name(pthread_t thread, const char *name)
{
#ifdef __linux__ /* over the portable implementation too: the tests find the thread by its name */
    pthread_setname_np(thread, name);
#else
    (void)thread;
    (void)name;
#endif
}

void irx__thread_yield(void)
{
    sched_yield();
}

void irx__thread_pause(int ms)
{
    nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L}, NULL);
}

#if defined(IRX_OS_DARWIN) || defined(IRX_OS_WINDOWS)
/* An absolute wait follows the wall clock on these systems, so the wait is relative. */

void irx__thread_cond_init(pthread_cond_t *cond)
{
    pthread_cond_init(cond, NULL);
}

int irx__thread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock, const struct timespec *until)
{
    const struct timespec now = irx__clock_wait_until(0);
    const int64_t left_ns =
        (until->tv_sec - now.tv_sec) * INT64_C(1000000000) + until->tv_nsec - now.tv_nsec;
    if (left_ns <= 0) {
        return ETIMEDOUT;
    }
    const struct timespec left = {.tv_sec = left_ns / 1000000000,
                                  .tv_nsec = (long)(left_ns % 1000000000)};
    const int failed = pthread_cond_timedwait_relative_np(cond, lock, &left);
    return failed == ETIMEDOUT ? 0 : failed; /* it may be a tick early: the next call decides */
}
#else
void irx__thread_cond_init(pthread_cond_t *cond)
{
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(cond, &monotonic);
    pthread_condattr_destroy(&monotonic);
}

int irx__thread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock, const struct timespec *until)
{
    return pthread_cond_timedwait(cond, lock, until);
}
#endif

int irx__thread_at_fork(void (*before)(void), void (*in_parent)(void), void (*in_child)(void))
{
#ifdef IRX_OS_POSIX
    irx__library_pin_self();
    return pthread_atfork(before, in_parent, in_child);
#else
    (void)before;
    (void)in_parent;
    (void)in_child;
    return 0;
#endif
}
