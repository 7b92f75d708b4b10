/* The parts of pthreads that differ between systems. Mutexes and untimed waits are used directly.
 * Functions that return an int return 0 or an errno. */
#ifndef IRX_OS_THREAD_H
#define IRX_OS_THREAD_H

#include "os/platform.h"

#include <pthread.h>
#include <time.h>

#ifdef IRX_OS_POSIX
#include <signal.h>

/* Blocks all signals on this thread except those that a fault raises. `before` may be null. */
void irx__thread_block_signals(sigset_t *before);
#endif

/* Starts a thread that the caller joins. It blocks signals, which belong to the application, so it
 * must never call sigprocmask, even through tmpfile or system: on macOS, that gives its mask to every
 * thread. From then on the module that contains the core cannot be unloaded. */
int irx__thread_create(pthread_t *thread, void *(*run)(void *argument), void *argument);
/* Starts such a thread detached. */
int irx__thread_start(void *(*run)(void *argument), void *argument);
/* Names a thread in Linux's process lists, in at most 15 bytes. Does nothing elsewhere. */
void irx__thread_name(pthread_t thread, const char *name);

void irx__thread_yield(void);
/* A signal may end it early. */
void irx__thread_pause(int ms);

/* Initializes a condition variable whose timed waits ignore changes of the wall clock. */
void irx__thread_cond_init(pthread_cond_t *cond);
/* Like pthread_cond_timedwait, until a moment from irx__clock_wait_until. Call it in a loop. */
int irx__thread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock,
                          const struct timespec *until);

/* Like pthread_atfork. Does nothing on a system without fork. */
int irx__thread_at_fork(void (*before)(void), void (*in_parent)(void), void (*in_child)(void));

#endif
