/* Observes an election's job ledger, feeds and locks for as long as somebody keeps asking for them. It has a
 * thread of its own, because listing the feeds waits for the store, and no probe may wait with it. */
#include "cli/monitor.h"

#include "cli/backends.h"
#include "cli/monitor_locks.h"
#include "cli/observers.h"
#include "features/jobs/jobs.h"
#include "os/clock.h"
#include "os/thread.h"
#include "runtime/view.h"

#include <stdlib.h>

/* Prometheus takes a series for stale after five minutes, so no scrape interval is longer. */
enum { IDLE_MS = 300000, LIST_EVERY_MS = 60000, STEP_MS = 500 };

struct cli_monitor {
    const cli_arguments *arguments;
    irx_election *election;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    int64_t wanted_until_ms; /* these three are under the lock */
    int64_t locks_until_ms;
    bool is_ending;

    /* the thread's own */
    irx_election *observer; /* it is only stopped when idle, because a request may be reading it */
    cli_observer *feeds;
    cli_monitor_locks locks;
    int64_t list_at_ms; /* 0: idle */
    bool has_listed;
    bool follows_locks;
    bool has_warned;
};

static int64_t now_ms(void)
{
    return irx__clock_boot_ns() / 1000000;
}

static void follow_ledger(cli_monitor *m)
{
    if (!m->observer) {
        m->observer = cli_observe(m->arguments, cli_url(m->arguments),
                                  irx__view_of(m->election)->settings.name);
    }
    if (m->observer) {
        const irx_once_request read = {.size = sizeof read,
                                       .once = {.mode = IRX_ONCE_READ, .grace_ms = LIST_EVERY_MS}};
        uint64_t ticket;
        irx_error error;
        irx_election_start(m->observer);
        (void)irx_election_once_request(m->observer, &read, &ticket, &error);
    }
}

static void follow_listed(cli_monitor *m)
{
    cli_names names = {0};
    const bool is_reached = cli_names_read(&names, m->arguments, irx__view_of(m->election)->class,
                                           irx__view_of(m->election)->url);
    m->has_listed = m->has_listed || is_reached;
    if (is_reached && names.listed) {
        cli_observe_feeds(&m->feeds, m->arguments, cli_url(m->arguments), &names);
    } else if (is_reached && !m->has_warned) {
        m->has_warned = true;
        cli_say(
            "the backend did not list its feeds and locks, so the page and the metrics omit them");
    }
    cli_monitor_locks_take(&m->locks, names);
}

/* Discards its events, and tells whether one was of this kind, without an error. */
static bool has_told(irx_election *observer, irx_event_kind kind)
{
    bool is_found = false;
    for (irx_event *event; irx_election_next_event(observer, &event, 0) == 0;) {
        is_found = is_found || (event->kind == kind && event->error.code == 0);
        irx_event_free(event);
    }
    return is_found;
}

/* A restarted observer has the ledger of its earlier start until it has read it again. A ledger that
 * cannot be used is shown too, because that is a problem. */
static void show_once_read(const cli_monitor *m)
{
    irx_error why;
    if (m->observer &&
        (has_told(m->observer, IRX_SETTLED) || irx__jobs_obstacle(m->observer, &why) > 0)) {
        atomic_store(&irx__monitoring_of(m->election)->monitor, m->observer);
    }
    bool has_all = m->has_listed && (atomic_load(&irx__monitoring_of(m->election)->monitor) ||
                                     !irx__view_of(m->election)->class->has_value);
    for (cli_observer *feed = m->feeds; feed; feed = feed->next) {
        feed->has_started = has_told(feed->election, IRX_STARTED) || feed->has_started;
        has_all = has_all && feed->has_started;
    }
    atomic_store(&irx__monitoring_of(m->election)->awaits_monitor, !has_all);
}

static void follow(cli_monitor *m, bool wants_locks)
{
    if (wants_locks && !m->follows_locks) {
        m->list_at_ms = now_ms();
    }
    m->follows_locks = wants_locks;
    if (now_ms() >= m->list_at_ms && atomic_load(&irx__view_of(m->election)->connected)) {
        follow_ledger(m);
        follow_listed(m);
        m->list_at_ms = now_ms() + LIST_EVERY_MS;
    }
    show_once_read(m);
    if (wants_locks) {
        cli_monitor_locks_advance(&m->locks, m->arguments, m->election);
    } else {
        cli_monitor_locks_clear(&m->locks, m->election);
    }
}

static void rest(cli_monitor *m)
{
    atomic_store(&irx__monitoring_of(m->election)->awaits_monitor, true);
    atomic_store(&irx__monitoring_of(m->election)->monitor, NULL);
    cli_observers_close(&m->feeds);
    cli_monitor_locks_clear(&m->locks, m->election);
    if (m->observer) {
        irx_election_stop(m->observer);
        cli_discard_events(m->observer, 0);
    }
    m->list_at_ms = 0;
    m->has_listed = false;
}

static void *run(void *argument)
{
    cli_monitor *m = argument;
    pthread_mutex_lock(&m->lock);
    while (!m->is_ending) {
        const bool is_wanted = now_ms() < m->wanted_until_ms;
        const bool wants_locks = now_ms() < m->locks_until_ms;
        if (!is_wanted && m->list_at_ms == 0) {
            pthread_cond_wait(&m->changed, &m->lock);
            continue;
        }
        pthread_mutex_unlock(&m->lock);
        if (is_wanted) {
            follow(m, wants_locks);
        } else {
            rest(m);
        }
        const struct timespec until = irx__clock_wait_until(STEP_MS);
        pthread_mutex_lock(&m->lock);
        if (!m->is_ending) {
            irx__thread_cond_wait(&m->changed, &m->lock, &until);
        }
    }
    pthread_mutex_unlock(&m->lock);
    return NULL;
}

cli_monitor *cli_monitor_begin(const cli_arguments *arguments, irx_election *election)
{
    cli_monitor *m = malloc(sizeof *m);
    if (m) {
        *m = (cli_monitor){
            .arguments = arguments, .election = election, .lock = PTHREAD_MUTEX_INITIALIZER};
        irx__thread_cond_init(&m->changed);
        if (irx__thread_create(&m->thread, run, m) == 0) {
            atomic_store(&irx__monitoring_of(election)->awaits_monitor, true);
            return m;
        }
        pthread_cond_destroy(&m->changed);
    }
    cli_say("cannot start a thread, so the page and the metrics omit jobs and feeds");
    free(m);
    return NULL;
}

void cli_monitor_ask(cli_monitor *m, bool wants_locks)
{
    if (m) {
        pthread_mutex_lock(&m->lock);
        m->wanted_until_ms = now_ms() + IDLE_MS;
        m->locks_until_ms = wants_locks ? m->wanted_until_ms : m->locks_until_ms;
        pthread_cond_signal(&m->changed);
        pthread_mutex_unlock(&m->lock);
    }
}

void cli_monitor_end(cli_monitor *m)
{
    if (!m) {
        return;
    }
    pthread_mutex_lock(&m->lock);
    m->is_ending = true;
    pthread_cond_signal(&m->changed);
    pthread_mutex_unlock(&m->lock);
    pthread_join(m->thread, NULL);
    rest(m);
    irx_election_close(m->observer);
    pthread_cond_destroy(&m->changed);
    pthread_mutex_destroy(&m->lock);
    free(m);
}
