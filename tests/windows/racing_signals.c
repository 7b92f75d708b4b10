/* Several threads signal one wake-up while the main thread clears it. Prints how many rounds woke it. */
#include "os/socket.h"
#include "os/thread.h"
#include "os/wakeup.h"

#include <sched.h>
#include <stdio.h>

enum { THREADS = 3, ROUNDS = 2000, LIMIT_S = 10 };

static irx__wakeup wakeup;
static atomic_bool is_over;

static void *keep_signalling(void *unused)
{
    while (!atomic_load(&is_over)) {
        irx__wakeup_signal(&wakeup);
        sched_yield();
    }
    return unused;
}

static bool wakes(void)
{
    fd_set readable;
    FD_ZERO(&readable);
    FD_SET(wakeup.fd, &readable);
    return select(wakeup.fd + 1, &readable, NULL, NULL, &(struct timeval){.tv_sec = LIMIT_S}) == 1;
}

int main(void)
{
    pthread_t threads[THREADS];
    if (irx__wakeup_open(&wakeup) != 0) {
        return 1;
    }
    for (int i = 0; i < THREADS; i++) {
        if (pthread_create(&threads[i], NULL, keep_signalling, NULL) != 0) {
            return 1;
        }
    }
    int rounds = 0;
    for (; rounds < ROUNDS && wakes(); rounds++) {
        irx__wakeup_clear(&wakeup);
    }
    atomic_store(&is_over, true);
    for (int i = 0; i < THREADS; i++) {
        pthread_join(threads[i], NULL);
    }
    printf("%d of %d\n", rounds, ROUNDS);
    return 0;
}
