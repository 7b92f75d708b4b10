/* How a binding closes its handles at the exit of its process. */
#ifndef IRX_CLOSE_H
#define IRX_CLOSE_H

#include "interrex.h"

#include <stdbool.h>

/* Whether a close could release something under running work: leader work, a job, a call or a lock.
 * Any thread. False for null, and after a fork. */
bool irx__election_has_work(irx_election *election);
/* The pieces of leader work and the calls that run, without jobs. Any thread. */
unsigned irx__election_work_count(irx_election *election);
/* The stop that follows stands for a close, so it is no clean shutdown: the running work may have caused
 * the exit. It does nothing if the program has stopped the election itself. Any thread; null is allowed. */
void irx__election_note_exit(irx_election *election);

/* A release has a time limit, which too many at once would miss. */
enum { IRX__CLOSE_BATCH = 64 };
/* As irx_election_close for each, but a batch waits for its backends once. Any may be null. */
void irx__elections_close(irx_election *const *elections, size_t count);

#endif
