/* Catches signals and hands them out one by one. macOS has no ppoll, so the handler ends a wait through
 * a wake-up. The mask is the thread's own: sigprocmask there would change that of every thread. */
#include "os/signals.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include "os/command/wait.h"
#include "os/thread.h"
#include "os/wakeup.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>

static const irx__signal known[] = {
    {SIGHUP, IRX__SIGNAL_HANGUP}, {SIGINT, IRX__SIGNAL_STOP},    {SIGQUIT, IRX__SIGNAL_STOP},
    {SIGUSR1, IRX__SIGNAL_OTHER}, {SIGUSR2, IRX__SIGNAL_OTHER},  {SIGTERM, IRX__SIGNAL_STOP},
    {SIGCHLD, IRX__SIGNAL_CHILD}, {SIGWINCH, IRX__SIGNAL_OTHER},
};
enum { KNOWN = sizeof known / sizeof known[0] };

static volatile sig_atomic_t caught[NSIG];
static sigset_t handled;
static irx__wakeup wakeup = IRX__WAKEUP_CLOSED;

static void note(int number)
{
    const int former = errno;
    caught[number] = 1;
    irx__wakeup_signal(&wakeup);
    errno = former;
}

static void handle(int number)
{
    sigaddset(&handled, number);
    pthread_sigmask(SIG_BLOCK, &handled, NULL);
    sigaction(number, &(struct sigaction){.sa_handler = note}, NULL);
}

bool irx__signals_catch(void)
{
    sigemptyset(&handled);
    for (size_t i = 0; i < KNOWN; i++) {
        struct sigaction before;
        sigaction(known[i].number, NULL, &before);
        if (before.sa_handler != SIG_IGN || known[i].number == SIGCHLD) {
            handle(known[i].number);
        }
    }
    return (errno = irx__wakeup_open(&wakeup)) == 0;
}

bool irx__signals_block(void)
{
    irx__thread_block_signals(NULL);
    sigemptyset(&handled);
    handle(SIGCHLD);
    return (errno = irx__wakeup_open(&wakeup)) == 0;
}

void irx__signals_wait(irx__signals_fd fds[IRX__SIGNALS_FDS], int64_t until_ns)
{
    struct pollfd all[IRX__SIGNALS_FDS + 1] = {[IRX__SIGNALS_FDS] = {wakeup.fd, POLLIN, 0}};
    for (int i = 0; i < IRX__SIGNALS_FDS; i++) {
        all[i] = (struct pollfd){fds[i].fd, POLLIN, 0};
    }
    pthread_sigmask(SIG_UNBLOCK, &handled, NULL);
    const bool is_any = poll(all, IRX__SIGNALS_FDS + 1, irx__signals_wait_ms(until_ns)) > 0;
    pthread_sigmask(SIG_BLOCK, &handled, NULL);
    irx__wakeup_clear(&wakeup);
    for (int i = 0; i < IRX__SIGNALS_FDS; i++) {
        fds[i].is_ready = is_any && all[i].revents != 0;
    }
}

bool irx__signals_next(irx__signal *taken)
{
    for (size_t i = 0; i < KNOWN; i++) {
        if (caught[known[i].number]) {
            caught[known[i].number] = 0;
            *taken = known[i];
            return true;
        }
    }
    return false;
}

#endif
