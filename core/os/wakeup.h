/* A descriptor that any thread can make readable, to wake an event loop: an eventfd on Linux, a pipe
 * on other POSIX systems, and a pair of loopback sockets on Windows. */
#ifndef IRX_OS_WAKEUP_H
#define IRX_OS_WAKEUP_H

#include <stdatomic.h>
#include <stdbool.h>

typedef struct irx__wakeup {
    int fd;              /* watch it for reading, but never read it; -1 while closed */
    int write_fd;        /* -1 where `fd` takes the writes too */
    atomic_bool pending; /* signalled and not yet cleared: further signals need no system call */
} irx__wakeup;

/* Initializes a closed one. Signalling, clearing and closing it do nothing. */
#define IRX__WAKEUP_CLOSED {.fd = -1, .write_fd = -1}

/* Returns 0, or an errno and leaves it closed. Programs that the process starts do not inherit it. */
int irx__wakeup_open(irx__wakeup *wakeup);

/* Makes it readable until it is cleared. From any thread; never blocks. */
void irx__wakeup_signal(irx__wakeup *wakeup);

/* Clear first, then look for work: a signal that comes during the call may be absorbed. */
void irx__wakeup_clear(irx__wakeup *wakeup);

/* No other thread may still signal it. In a forked child, the parent's is unaffected. */
void irx__wakeup_close(irx__wakeup *wakeup);

#endif
