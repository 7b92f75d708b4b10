/* A background job: work that may block, such as resolving a name or syncing a file, runs in a
 * short-lived thread, and the event loop is told when it has finished. Call these functions on the
 * loop's thread. */
#ifndef IRX_OS_JOB_H
#define IRX_OS_JOB_H

struct ev_loop;
typedef struct irx__job_thread irx__job_thread;

typedef struct irx__job_steps {
    /* In the thread, which takes no signals. It must not touch the loop or the job's owner. */
    void (*work)(void *data);
    /* On the loop after `work`, unless the job was abandoned. The job's handle is invalid by then.
     * It may start another job and free the owner. */
    void (*done)(void *data);
    /* Last: on the loop after `done`, or in either thread once an abandoned job's work has ended. */
    void (*release)(void *data);
} irx__job_steps;

/* Returns 0 and sets *job, or returns an errno and calls none of the steps. `steps` is static. */
int irx__job_start(struct ev_loop *loop, const irx__job_steps *steps, void *data,
                   irx__job_thread **job);

/* The work goes on, but `done` is not called. Never waits for it. Null is fine. */
void irx__job_abandon(irx__job_thread *job);

/* In a forked child, which lacks the thread: closes the job's descriptors. The job may still be
 * abandoned, but none of its steps is called. Null is fine. */
void irx__job_forked(irx__job_thread *job);

#endif
