/* Watches both ends of as many wake-ups as the argument says in one loop, and prints how many became
 * readable and writable. */
#include "os/wakeup.h"

#include <ev.h>
#include <stdio.h>
#include <stdlib.h>

typedef struct pair {
    irx__wakeup wakeup;
    ev_io reader, writer;
} pair;

static long readable, writable;

static void on_ready(struct ev_loop *loop, ev_io *watcher, int events)
{
    readable += (events & EV_READ) != 0;
    writable += (events & EV_WRITE) != 0;
    ev_io_stop(loop, watcher);
}

int main(int argc, char **argv)
{
    const long count = argc == 2 ? strtol(argv[1], NULL, 10) : 0;
    pair *pairs = count > 0 ? calloc((size_t)count, sizeof *pairs) : NULL;
    if (!pairs) {
        return 2;
    }
    struct ev_loop *loop = NULL;
    for (pair *one = pairs; one < pairs + count && irx__wakeup_open(&one->wakeup) == 0; one++) {
        loop = loop ? loop : ev_loop_new(EVFLAG_AUTO); /* once Winsock has been started */
        irx__wakeup_signal(&one->wakeup);
        ev_io_init(&one->reader, on_ready, one->wakeup.fd, EV_READ);
        ev_io_init(&one->writer, on_ready, one->wakeup.write_fd, EV_WRITE);
        ev_io_start(loop, &one->reader);
        ev_io_start(loop, &one->writer);
    }
    for (long seen = -1; loop && seen < readable + writable;) {
        seen = readable + writable;
        ev_run(loop, EVRUN_NOWAIT);
    }
    printf("%ld readable, %ld writable\n", readable, writable);
    free(pairs);
    return 0;
}
