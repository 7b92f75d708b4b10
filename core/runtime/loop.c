/* The background thread: wakes for descriptors, deadlines and the application, and hands each to
 * the file that knows what to do. It decides only what is due; it must never wait for the
 * application, hold its lock while asleep, or scan all elections to find one. */
#include "runtime/loop.h"

#include "base/error.h"
#include "os/clock.h"
#include "os/thread.h"
#include "runtime/drive.h"
#include "runtime/election.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* ---- on the loop thread ---------------------------------------------------------------------- */

void irx__loop_empty_inbox(irx__loop *loop)
{
    irx_election *election = atomic_exchange(&loop->inbox, NULL);
    while (election) {
        irx_election *next = election->next_marked;
        atomic_store(&election->marked, false); /* from here on it may be marked again */
        irx__drive_turn(election);
        election = next;
    }
}

static bool answer_calls(irx__loop *loop, irx__loop_work *calls)
{
    while (calls) {
        irx__loop_work *call = calls;
        calls = call->next;
        int result = call->work(call->argument);
        pthread_mutex_lock(&loop->calls_lock);
        call->result = result;
        call->done = true;
        pthread_cond_broadcast(&loop->called);
        pthread_mutex_unlock(&loop->calls_lock);
    }
    pthread_mutex_lock(&loop->calls_lock);
    bool ending = loop->ending;
    pthread_mutex_unlock(&loop->calls_lock);
    return ending;
}

static void on_wake(struct ev_loop *ev, struct ev_io *watcher, int events)
{
    (void)events;
    irx__loop *loop = watcher->data;
    irx__wakeup_clear(&loop->wakeup); /* what comes from here on wakes anew */
    pthread_mutex_lock(&loop->calls_lock);
    irx__loop_work *calls = loop->calls.first;
    loop->calls = (irx__loop_calls){0};
    pthread_mutex_unlock(&loop->calls_lock);
    irx__loop_empty_inbox(loop);
    if (answer_calls(loop, calls)) {
        ev_break(ev, EVBREAK_ALL);
    }
}

/* Steps every election that was due when the pass began, once. An election that is due again at
 * once waits for the loop's next turn, so that descriptors are served in between. */
static void on_timer(void *owner)
{
    irx__loop *loop = owner;
    int64_t now_ns = irx__clock_boot_ns();
    for (size_t left = loop->deadlines.count; left > 0; left--) {
        irx__due *first = irx__heap_first(&loop->deadlines);
        if (!first || first->at_ns > now_ns) {
            break;
        }
        irx__drive_due(first);
    }
}

static void on_prepare(struct ev_loop *ev, struct ev_prepare *watcher, int events)
{
    (void)ev;
    (void)events;
    irx__loop *loop = watcher->data;
    irx__due *first = irx__heap_first(&loop->deadlines);
    irx__timer_set(&loop->timer, first ? first->at_ns : IRX__TIMER_NEVER);
}

static void before_sleep(struct ev_loop *ev) EV_NOEXCEPT
{
    irx__loop *loop = ev_userdata(ev);
    pthread_mutex_unlock(&loop->lock);
}

static void after_sleep(struct ev_loop *ev) EV_NOEXCEPT
{
    irx__loop *loop = ev_userdata(ev);
    pthread_mutex_lock(&loop->lock);
}

static void *run(void *argument)
{
    irx__loop *loop = argument;
    pthread_mutex_lock(&loop->lock);
    ev_run(loop->ev, 0);
    pthread_mutex_unlock(&loop->lock);
    return NULL;
}

/* ---- life ------------------------------------------------------------------------------------ */

static void close_descriptors(irx__loop *loop)
{
    irx__wakeup_close(&loop->wakeup);
    if (loop->timer.loop) {
        irx__timer_close(&loop->timer);
    }
    if (loop->ev) {
        ev_loop_destroy(loop->ev); /* closes what it polls with, and no watcher's descriptor */
    }
    loop->ev = NULL;
}

static void free_loop(irx__loop *loop)
{
    close_descriptors(loop);
    pthread_mutex_destroy(&loop->lock);
    pthread_mutex_destroy(&loop->calls_lock);
    pthread_cond_destroy(&loop->called);
    irx__heap_free(&loop->deadlines);
    free(loop);
}

/* Returns 0 or an errno. */
static int watch(irx__loop *loop)
{
    const int failed = irx__wakeup_open(&loop->wakeup);
    if (failed) {
        return failed;
    }
    loop->ev = ev_loop_new(EVFLAG_NOENV | EVFLAG_NOSIGMASK);
    if (!loop->ev) {
        return errno;
    }
    ev_set_userdata(loop->ev, loop);
    ev_set_loop_release_cb(loop->ev, before_sleep, after_sleep);
    ev_io_init(&loop->wake, on_wake, loop->wakeup.fd, EV_READ);
    ev_prepare_init(&loop->arm, on_prepare);
    loop->wake.data = loop->arm.data = loop;
    ev_io_start(loop->ev, &loop->wake);
    ev_prepare_start(loop->ev, &loop->arm);
    return irx__timer_open(&loop->timer, loop->ev, on_timer, loop);
}

int irx__loop_start(irx__loop **loop, irx_error *error)
{
    irx__loop *made = calloc(1, sizeof *made);
    if (!made) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for the background thread");
    }
    pthread_mutex_init(&made->lock, NULL);
    pthread_mutex_init(&made->calls_lock, NULL);
    pthread_cond_init(&made->called, NULL);
    irx__random(&made->phase_ns, sizeof made->phase_ns);
    made->phase_ns &= INT64_MAX;
    int failed = watch(made);
    if (!failed) {
        failed = irx__thread_create(&made->thread, run, made);
    }
    if (failed) {
        free_loop(made);
        return irx__error_set(error, IRX_ESYSTEM, "cannot start the background thread: %s",
                              strerror(failed));
    }
    irx__thread_name(made->thread, "interrex");
    *loop = made;
    return 0;
}

void irx__loop_end(irx__loop *loop)
{
    pthread_mutex_lock(&loop->calls_lock);
    loop->ending = true;
    pthread_mutex_unlock(&loop->calls_lock);
    irx__wakeup_signal(&loop->wakeup);
    pthread_join(loop->thread, NULL);
    free_loop(loop);
}

void irx__loop_forked(irx__loop *loop)
{
    for (irx__hub *hub = loop->hubs; hub; hub = hub->next) {
        hub->class->forked(hub->medium);
        irx__exit_watch_forked(hub->exits);
    }
    close_descriptors(loop);
}
