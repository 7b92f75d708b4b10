/* The handler wakes a thread, which starts the drain and then keeps the time. That thread must never
 * wait for the binding, whose interpreter may be blocked for good. */
#include "os/termination.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include "os/clock.h"
#include "os/library.h"
#include "os/thread.h"
#include "os/wakeup.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

enum { RELEASE_MS = 1000, PAUSE_MS = 10, SIGNAL_STATUS = 128 + SIGTERM };
enum { IDLE, WATCHING, TERMINATING };

typedef void (*signal_handler)(int number);

static atomic_int state;
static _Atomic pid_t owner; /* a child can get the signal before its fork handler has run */
static _Atomic int64_t limit_ms;
static void (*_Atomic on_drain)(void);
static _Atomic signal_handler replaced = SIG_DFL;
static _Atomic signal_handler delegate;
static atomic_bool was_delegated;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* for the following */
static irx__wakeup wakeup = IRX__WAKEUP_CLOSED;
static pthread_t watcher;
static bool has_fork_handler;

/* ---- the end ---------------------------------------------------------------------------------- */

static void raise_with(signal_handler handler)
{
    /* The handler of Node.js raises the signal again, and relies on this flag. */
    struct sigaction action = {.sa_handler = handler, .sa_flags = (int)SA_RESETHAND};
    sigemptyset(&action.sa_mask);
    sigaction(SIGTERM, &action, NULL);
    sigset_t only;
    sigemptyset(&only);
    sigaddset(&only, SIGTERM);
    pthread_sigmask(SIG_UNBLOCK, &only, NULL);
    (void)raise(SIGTERM);
}

void irx__termination_end(void)
{
    raise_with(atomic_load(&replaced));
    raise_with(SIG_DFL);
    _exit(SIGNAL_STATUS);
}

bool irx__termination_has_begun(void)
{
    return atomic_load(&state) == TERMINATING;
}

/* ---- the handlers ----------------------------------------------------------------------------- */

static void on_signal(int number)
{
    (void)number;
    const int saved = errno;
    int before = WATCHING;
    const bool is_owner = atomic_load(&owner) == getpid();
    if (is_owner && atomic_compare_exchange_strong(&state, &before, TERMINATING)) {
        irx__wakeup_signal(&wakeup);
    } else if (before == TERMINATING) {
        irx__termination_end();
    } else {
        raise_with(atomic_load(&replaced));
    }
    errno = saved;
}

static void on_delegated_signal(int number)
{
    atomic_store(&was_delegated, true);
    const signal_handler handler = atomic_load(&delegate);
    handler(number);
}

/* Whether it is a function with one argument, and not one of ours. */
static bool is_foreign_handler(const struct sigaction *action)
{
    const signal_handler handler = action->sa_handler;
    return !(action->sa_flags & SA_SIGINFO) && handler != SIG_DFL && handler != SIG_IGN &&
           handler != on_signal && handler != on_delegated_signal;
}

void irx__termination_catch(bool replaces_handler)
{
    struct sigaction present;
    sigaction(SIGTERM, NULL, &present);
    const bool is_default =
        present.sa_handler == SIG_DFL || (replaces_handler && is_foreign_handler(&present));
    if (is_default && !atomic_load(&was_delegated)) {
        irx__library_pin_self();
        atomic_store(&replaced, present.sa_handler);
        struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART | SA_ONSTACK};
        sigemptyset(&action.sa_mask);
        sigaction(SIGTERM, &action, NULL);
    }
}

void irx__termination_delegate(void)
{
    struct sigaction action;
    sigaction(SIGTERM, NULL, &action);
    if (is_foreign_handler(&action)) {
        irx__library_pin_self();
        atomic_store(&delegate, action.sa_handler);
        action.sa_handler = on_delegated_signal;
        sigaction(SIGTERM, &action, NULL);
    }
}

/* ---- the watcher ------------------------------------------------------------------------------ */

static void *run_drain(void *unused)
{
    void (*drain)(void) = atomic_load(&on_drain);
    drain();
    return unused;
}

static void *run_watcher(void *unused)
{
    struct pollfd readable = {.fd = wakeup.fd, .events = POLLIN};
    while (poll(&readable, 1, -1) < 0) {
        irx__thread_pause(PAUSE_MS);
    }
    if (!irx__termination_has_begun()) {
        return unused;
    }
    const int64_t until_ns = irx__clock_boot_ns() + atomic_load(&limit_ms) * INT64_C(1000000);
    if (irx__thread_start(run_drain, NULL) == 0) {
        while (irx__clock_boot_ns() < until_ns) {
            irx__thread_pause(PAUSE_MS);
        }
    }
    irx__termination_end();
    return unused;
}

static void before_fork(void)
{
    pthread_mutex_lock(&lock);
}

static void in_parent(void)
{
    pthread_mutex_unlock(&lock);
}

static void in_child(void)
{
    atomic_store(&state, IDLE);
    irx__wakeup_close(&wakeup);
    pthread_mutex_unlock(&lock);
}

static int start_watcher(void)
{
    int failed = has_fork_handler ? 0 : irx__thread_at_fork(before_fork, in_parent, in_child);
    if (failed) {
        return failed;
    }
    has_fork_handler = true;
    failed = irx__wakeup_open(&wakeup);
    if (failed) {
        return failed;
    }
    failed = irx__thread_create(&watcher, run_watcher, NULL);
    if (failed) {
        irx__wakeup_close(&wakeup);
        return failed;
    }
    atomic_store(&owner, getpid());
    atomic_store(&state, WATCHING);
    return 0;
}

int irx__termination_watch(int64_t drain_limit_ms, void (*drain)(void))
{
    pthread_mutex_lock(&lock);
    atomic_store(&limit_ms, drain_limit_ms + RELEASE_MS);
    atomic_store(&on_drain, drain);
    const int failed = atomic_load(&state) == IDLE ? start_watcher() : 0;
    pthread_mutex_unlock(&lock);
    return failed;
}

void irx__termination_unwatch(void)
{
    pthread_mutex_lock(&lock);
    int before = WATCHING;
    if (atomic_load(&owner) == getpid() && atomic_compare_exchange_strong(&state, &before, IDLE)) {
        irx__wakeup_signal(&wakeup);
        pthread_join(watcher, NULL);
        irx__wakeup_close(&wakeup);
    }
    pthread_mutex_unlock(&lock);
}
#endif
