/* Runs a background job. The thread never touches the loop: a wake-up tells it. Whichever of the two
 * is the last to need the job frees it. */
#include "os/job.h"

#include "os/thread.h"
#include "os/wakeup.h"

#include <errno.h>
#include <ev.h>
#include <stdlib.h>

struct irx__job_thread {
    const irx__job_steps *steps;
    void *data;
    struct ev_loop *loop; /* null in a forked child */
    ev_io watcher;
    pthread_mutex_t lock; /* guards the fields below */
    irx__wakeup wakeup;
    bool finished;
    bool abandoned;
};

static void release(irx__job_thread *job)
{
    job->steps->release(job->data);
    pthread_mutex_destroy(&job->lock);
    free(job);
}

static void *run(void *argument)
{
    irx__job_thread *job = argument;
    job->steps->work(job->data);
    pthread_mutex_lock(&job->lock);
    job->finished = true;
    const bool is_last = job->abandoned;
    irx__wakeup_signal(&job->wakeup);
    pthread_mutex_unlock(&job->lock);
    if (is_last) {
        release(job);
    }
    return NULL;
}

/* Returns whether the thread has finished. If not, the job is the thread's to free. */
static bool stop_watching(irx__job_thread *job)
{
    ev_io_stop(job->loop, &job->watcher);
    pthread_mutex_lock(&job->lock);
    irx__wakeup_close(&job->wakeup);
    job->abandoned = true;
    const bool finished = job->finished;
    pthread_mutex_unlock(&job->lock);
    return finished;
}

static void on_wakeup(struct ev_loop *loop, ev_io *watcher, int events)
{
    (void)loop;
    (void)events;
    irx__job_thread *job = watcher->data;
    /* libev may report a stale event of an earlier descriptor with the same number. */
    if (atomic_load(&job->wakeup.pending) && stop_watching(job)) {
        job->steps->done(job->data);
        release(job);
    }
}

int irx__job_start(struct ev_loop *loop, const irx__job_steps *steps, void *data,
                   irx__job_thread **job)
{
    irx__job_thread *made = malloc(sizeof *made);
    if (!made) {
        return ENOMEM;
    }
    *made = (irx__job_thread){.steps = steps, .data = data, .loop = loop};
    pthread_mutex_init(&made->lock, NULL);
    int failed = irx__wakeup_open(&made->wakeup);
    if (!failed) {
        failed = irx__thread_start(run, made);
    }
    if (failed) {
        irx__wakeup_close(&made->wakeup);
        pthread_mutex_destroy(&made->lock);
        free(made);
        return failed;
    }
    ev_io_init(&made->watcher, on_wakeup, made->wakeup.fd, EV_READ);
    made->watcher.data = made;
    ev_io_start(loop, &made->watcher);
    *job = made;
    return 0;
}

void irx__job_abandon(irx__job_thread *job)
{
    if (job && !job->loop) {
        free(job); /* the fork may have caught its lock held and its data half written */
    } else if (job && stop_watching(job)) {
        release(job);
    }
}

void irx__job_forked(irx__job_thread *job)
{
    if (job) {
        irx__wakeup_close(&job->wakeup);
        job->loop = NULL;
    }
}
