/* Signals as data: they are caught only during irx__signals_wait, so that nothing is interrupted. On
 * Windows they are the console's events. Only the command `interrex` links this. */
#ifndef IRX_OS_SIGNALS_H
#define IRX_OS_SIGNALS_H

#include <signal.h> /* SIGTERM and NSIG exist everywhere */
#include <stdbool.h>
#include <stdint.h>

typedef enum irx__signals_meaning {
    IRX__SIGNAL_STOP,   /* SIGTERM, SIGINT, SIGQUIT; Ctrl-C, Ctrl-Break, a console that closes */
    IRX__SIGNAL_HANGUP, /* SIGHUP */
    IRX__SIGNAL_CHILD,  /* SIGCHLD */
    IRX__SIGNAL_OTHER   /* SIGUSR1, SIGUSR2, SIGWINCH */
} irx__signals_meaning;

typedef struct irx__signal {
    int number;
    irx__signals_meaning meaning;
} irx__signal;

/* A process calls one of these two, once, before it has threads. False with errno. */

/* Catches the signals above. One that was ignored at the start, as under nohup, stays ignored. */
bool irx__signals_catch(void);
/* Blocks every signal for good, except that a child's end interrupts a wait. */
bool irx__signals_block(void);

enum { IRX__SIGNALS_FDS = 2 };

typedef struct irx__signals_fd {
    int fd; /* a socket or a wake-up's descriptor; -1 is skipped */
    bool is_ready;
} irx__signals_fd;

/* Waits until a descriptor is readable, a signal arrives, or the boot-time clock shows `until_ns`, which
 * may be IRX_NEVER. It may return early, and does not count time that the machine sleeps meanwhile. */
void irx__signals_wait(irx__signals_fd fds[IRX__SIGNALS_FDS], int64_t until_ns);

/* Takes a signal that has arrived. False: none is left. */
bool irx__signals_next(irx__signal *taken);

#endif
