/* Runs a credential plugin in a background job, because it may take seconds and the loop renews leaderships.
 * A timeout also ends what the plugin started. */
#include "medium/kubernetes/child.h"

#include "os/clock.h"
#include "os/job.h"
#include "os/libc.h"

#include <pthread.h>
#include <stdatomic.h>

enum { OUTPUT_MAX = 256 << 10, POLL_MS = 20 };

/* Shared by the loop and the thread. The last of the two to let go frees it. */
struct irx__kube_child {
    atomic_int holders;
    irx__job_thread *job; /* null once the loop knows of its end */
    irx__kube_child_ended *ended;
    void *owner;
    char **arguments, **environment;
    char *search_path;
    irx__kube_outcome outcome;
    char output[OUTPUT_MAX];
    pthread_mutex_t lock; /* guards what follows */
    bool is_abandoned;
    const irx__child *running; /* null before the start and after the end */
    size_t complaint_length;
    char complaint[IRX__KUBE_STDERR_MAX];
};

static void release(void *data)
{
    irx__kube_child *child = data;
    if (atomic_fetch_sub(&child->holders, 1) > 1) {
        return;
    }
    pthread_mutex_destroy(&child->lock);
    free(child->arguments);
    free(child->environment);
    free(child->search_path);
    free(child);
}

/* ---- the thread ------------------------------------------------------------------------------ */

/* Appends as much as fits of what the stream holds. False if it held nothing. */
static bool collect(irx__child *process, irx__child_stream stream, char *text, size_t room,
                    size_t *length)
{
    char piece[4096];
    const size_t got = irx__child_read(process, stream, piece, sizeof piece);
    const size_t kept = got < room - *length ? got : room - *length;
    memcpy(text + *length, piece, kept);
    *length += kept;
    return got > 0;
}

/* The end of the process counts, not that of its pipes: a program that it started, or a fork of the
 * application, may keep those open. */
static void supervise(irx__kube_child *child, irx__child *process)
{
    const int64_t limit_ns = irx__clock_boot_ns() + IRX__KUBE_CHILD_LIMIT_S * INT64_C(1000000000);
    irx__kube_outcome *outcome = &child->outcome;
    for (bool runs = true, flows = true; runs || (flows && !outcome->stopped);) {
        pthread_mutex_lock(&child->lock);
        runs = runs && irx__child_runs(process, &outcome->end);
        child->running = runs ? process : NULL;
        outcome->stopped = outcome->length == OUTPUT_MAX     ? "printed more than 256 KiB"
                           : irx__clock_boot_ns() > limit_ns ? "did not finish within 60 s"
                           : child->is_abandoned             ? "is not needed"
                                                             : NULL;
        if (outcome->stopped && runs) {
            irx__child_kill(process);
        }
        pthread_mutex_unlock(&child->lock);
        irx__child_await_output(process, runs ? POLL_MS : 0);
        flows = collect(process, IRX__CHILD_STDOUT, child->output, OUTPUT_MAX, &outcome->length);
        pthread_mutex_lock(&child->lock);
        flows |= collect(process, IRX__CHILD_STDERR, child->complaint, sizeof child->complaint - 1,
                         &child->complaint_length);
        pthread_mutex_unlock(&child->lock);
    }
}

static void run(void *data)
{
    irx__kube_child *child = data;
    irx__child process;
    child->outcome.start_error =
        irx__child_start(&process, child->arguments, child->environment, child->search_path);
    if (!child->outcome.start_error) {
        supervise(child, &process);
        irx__child_close(&process);
    }
}

/* ---- the loop -------------------------------------------------------------------------------- */

/* One allocation holds the list and its strings. The thread may outlive the original. */
static char **clone_words(const irx__kube_words *words)
{
    size_t size = (words->count + 1) * sizeof(char *);
    for (size_t i = 0; i < words->count; i++) {
        size += strlen(words->list[i]) + 1;
    }
    char **list = calloc(1, size);
    char *end = list ? (char *)(list + words->count + 1) : NULL;
    for (size_t i = 0; end && i < words->count; i++) {
        list[i] = end;
        end = stpcpy(end, words->list[i]) + 1;
    }
    return list;
}

static void done(void *data)
{
    irx__kube_child *child = data;
    child->job = NULL;
    child->ended(child->owner, &child->outcome);
}

irx__kube_child *irx__kube_child_start(struct ev_loop *loop, const irx__kube_plugin *plugin,
                                       irx__kube_child_ended *ended, void *owner)
{
    static const irx__job_steps steps = {run, done, release};
    irx__kube_child *child = calloc(1, sizeof *child);
    if (!child) {
        return NULL;
    }
    atomic_init(&child->holders, 2);
    pthread_mutex_init(&child->lock, NULL);
    child->outcome.output = child->output;
    child->arguments = clone_words(&plugin->arguments);
    child->environment = clone_words(&plugin->environment);
    child->search_path = strdup(plugin->search_path);
    child->ended = ended;
    child->owner = owner;
    const int failed = child->arguments && child->environment && child->search_path
                           ? irx__job_start(loop, &steps, child, &child->job)
                           : ENOMEM;
    if (failed) {
        atomic_store(&child->holders, 1);
        release(child);
        errno = failed;
        return NULL;
    }
    return child;
}

void irx__kube_child_stderr(irx__kube_child *child, char text[IRX__KUBE_STDERR_MAX])
{
    pthread_mutex_lock(&child->lock);
    memcpy(text, child->complaint, child->complaint_length + 1);
    pthread_mutex_unlock(&child->lock);
}

/* The kill is not left to the thread, since the process may exit before that runs again. */
void irx__kube_child_free(irx__kube_child *child)
{
    if (child) {
        pthread_mutex_lock(&child->lock);
        child->is_abandoned = true;
        if (child->running) {
            irx__child_kill(child->running);
        }
        pthread_mutex_unlock(&child->lock);
        irx__job_abandon(child->job);
        release(child);
    }
}

void irx__kube_child_forked(const irx__kube_child *child)
{
    if (child) {
        irx__job_forked(child->job);
    }
}
