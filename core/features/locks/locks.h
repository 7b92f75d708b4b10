/* Locks by key. A key that this member waits for or renews is an ephemeral election beside the
 * application's, and a free one is taken directly where the backend can.
 * The member's own requests for a key queue here, and only the first takes part. */
#ifndef IRX_LOCKS_H
#define IRX_LOCKS_H

#include "interrex.h"
#include "medium/medium.h"
#include "os/libc.h"
#include "ticks/ticks.h"

#include <stdio.h>

typedef struct irx__locks irx__locks;
typedef struct irx__lock irx__lock;

/* From any thread. */

/* IRX_EUNSUPPORTED, naming the backend, unless it has locks. */
int irx__locks_check_backend(const irx_medium_class *class, irx_error *error);
/* The name of the election that is the lock of `key`, beside the election `owner`. */
void irx__lock_name(const char *owner, const char *key, char name[IRX_NAME_MAX + 1]);
/* Up to `most` of the locks that this member holds or waits for, as a JSON list. Returns how many there are. */
size_t irx__locks_print(FILE *to, irx_election *election, size_t most);

/* The message, in a lock's own election, that revokes the hold with this term. */
enum { IRX__REVOCATION_SIZE = 40 };
void irx__lock_revocation(uint64_t term, char text[IRX__REVOCATION_SIZE]);
/* False if that message is sure not to arrive. */
bool irx__lock_holder_is_reachable(irx_election *lock, irx_id holder);

/* On the loop thread. */

/* A job's lock, as irx__tick_port defines it. */
irx__lock_state irx__locks_take_for_job(irx_election *election, const char *job, void *cookie,
                                        void **lock, irx_error *why);
bool irx__locks_doubt_for_job(irx_election *election, void *handle);
/* Reads the job's lock once. A later request that finds it unchanged counts its wait from that reading. */
void irx__locks_read_for_job(irx_election *election, const char *job);
void irx__locks_release_for_job(irx_election *election, void *lock);
/* Takes the lock of its job's name from a run, which would otherwise stop that job for as long as it hangs. */
void irx__locks_abandon_run(irx_election *election, const char *job, uint64_t run);
/* Tells the locks, if they are in use, how to ask whether a run holds the lock of a job's name. */
typedef bool irx__job_question(irx_election *election, const char *job);
void irx__locks_know_jobs(irx_election *election, irx__job_question *job_runs);
/* The cookie of a job's lock whose state may have changed; null after the last. */
void *irx__locks_next_changed(irx_election *election);

#endif
