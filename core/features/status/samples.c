/* What a monitoring system is told of this process: the table of metrics, and their values at this
 * moment. Every language exports what stands here, under the same names. A reading is no sign of
 * life of the application: whoever scrapes is another thread, or another program. */
#include "base/error.h"
#include "features/features.h"
#include "features/feeds/feed_report.h"
#include "features/feeds/feed_samples.h"
#include "features/groups/grouping.h"
#include "features/jobs/job_samples.h"
#include "features/problems/problems.h"
#include "features/status/queue_adds.h"
#include "runtime/fork.h"

#include <math.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

/* ---- the table ------------------------------------------------------------------------------- */

/* The metrics with two labels, which are the last in the table. */
enum { ADDS, PROBLEMS, LABELLED_COUNT };

/* What is known of one election. */
typedef struct facts {
    char name[IRX_NAME_MAX + 1];
    irx_status status;
    irx_metrics metrics;
    size_t members;
    double partitions; /* these four are NAN unless it is a group */
    double owned;
    double unowned;
    double unworked;
    double keys_running; /* these two are NAN unless it runs keys */
    double keys_failing;
    uint64_t work_failures; /* not in irx_metrics, which callers allocate and so cannot grow */
    irx__job_samples jobs;
    irx__feed_samples feed;
    bool has_job_conflict;
    const char *job_names; /* their copy behind the samples */
    irx__labelled labelled[LABELLED_COUNT];
    char *labels[LABELLED_COUNT]; /* the room for theirs behind the samples */
    bool is_monitor;
} facts;

typedef struct row {
    irx_metric metric;
    double (*read)(const facts *); /* of a gauge; NAN: there is nothing to tell */
    size_t counter;                /* of a counter: where it is in facts */
    irx__job_gauge of_job;         /* 0: it is the election's */
    bool is_of_feed;
} row;

static double is_leader(const facts *f)
{
    return f->status.role == IRX_ROLE_LEADER;
}

static double connected(const facts *f)
{
    return f->status.connected;
}

static double term(const facts *f)
{
    return f->status.leader.term > 0 ? (double)f->status.leader.term : NAN;
}

static double members(const facts *f)
{
    return (double)f->members;
}

static double lease_remaining(const facts *f)
{
    bool ends = f->status.remaining_ms > 0 && f->status.remaining_ms < INT64_MAX;
    return ends ? (double)f->status.remaining_ms / 1e3 : NAN;
}

static double partitions(const facts *f)
{
    return f->partitions;
}

static double owned(const facts *f)
{
    return f->owned;
}

static double unworked(const facts *f)
{
    return f->unworked;
}

static double unowned(const facts *f)
{
    return f->unowned;
}

static double keys_running(const facts *f)
{
    return f->keys_running;
}

static double keys_failing(const facts *f)
{
    return f->keys_failing;
}

static double job_conflict(const facts *f)
{
    return f->has_job_conflict;
}

static double feed_position(const facts *f)
{
    return f->feed.position;
}

static double feed_progress(const facts *f)
{
    return f->feed.progress;
}

static double feed_error(const facts *f)
{
    return f->feed.error;
}

static double feed_failing(const facts *f)
{
    return f->feed.failing;
}

static double feed_full(const facts *f)
{
    return f->feed.full;
}

static double feed_stopped(const facts *f)
{
    return f->feed.stopped;
}

static double feed_hung(const facts *f)
{
    return f->feed.hung;
}

static double feed_lag(const facts *f)
{
    return f->feed.lag;
}

static double feed_events(const facts *f)
{
    return f->feed.events;
}

#define GAUGE(name, read, help) {{name, "gauge", NULL, help}, read, 0, 0, false}
#define FEED_GAUGE(name, read, help) {{name, "gauge", NULL, help}, read, 0, 0, true}
#define JOB_GAUGE(name, which, help) {{name, "gauge", "job_name", help}, NULL, 0, which, false}
#define COUNTER(name, field, label, help)                                                          \
    {{name, "counter", label, help}, NULL, offsetof(facts, metrics.field), 0, false}

static const row table[] = {
    GAUGE("leader_election_master_status", is_leader,
          "1 while this process is the leader, else 0; the name that Kubernetes client-go uses"),
    GAUGE("interrex_is_leader", is_leader, "1 while this process is the leader, else 0"),
    GAUGE("interrex_connected", connected, "1 while connected to the backend"),
    GAUGE("interrex_term", term, "Term of the known leader; absent while no leader is known"),
    GAUGE("interrex_members", members, "Members known to this process"),
    GAUGE("interrex_lease_remaining_seconds", lease_remaining,
          "Time left on this process's lease; absent if it is not the leader, or its leadership "
          "has no deadline"),
    COUNTER("interrex_elected_total", elected, NULL, "Leaderships won"),
    COUNTER("interrex_defeated_total", defeated_by, "reason", "Leaderships ended"),
    COUNTER("interrex_renewals_total", renewals, NULL, "Confirmed lease renewals"),
    COUNTER("interrex_medium_operations_total", operations, NULL, "Operations sent to the backend"),
    COUNTER("interrex_medium_errors_total", failures, NULL,
            "Backend operations that failed or timed out"),
    COUNTER("interrex_medium_reconnects_total", reconnects, NULL,
            "Backend connections that were lost or refused"),
    COUNTER("interrex_medium_round_trip_seconds_total", round_trips_ns, NULL,
            "Total round-trip time of backend operations"),
    COUNTER("interrex_messages_sent_total", messages_sent, NULL,
            "Messages sent to other members, including protocol messages"),
    COUNTER("interrex_messages_received_total", messages_received, NULL,
            "Messages received from other members"),
    COUNTER("interrex_messages_dropped_total", messages_dropped, NULL,
            "Messages that were invalid or could not be sent"),
    COUNTER("interrex_events_dropped_total", events_dropped, NULL,
            "Events that the application did not read in time"),
    {{"interrex_work_failures_total", "counter", NULL, "Failed runs of leader work"},
     NULL,
     offsetof(facts, work_failures),
     0,
     false},
    {{"interrex_job_ticks_missed_total", "counter", NULL,
      "Reports of missed or interrupted ticks by this process; one can cover several ticks"},
     NULL,
     offsetof(facts, jobs.missed),
     0,
     false},
    JOB_GAUGE("interrex_job_last_tick", IRX__JOB_TICK, "The job's last started tick"),
    JOB_GAUGE("interrex_job_last_start_timestamp_seconds", IRX__JOB_START,
              "Start time of the job's last run"),
    JOB_GAUGE("interrex_job_last_duration_seconds", IRX__JOB_DURATION,
              "Duration of the job's last run; absent while it is running"),
    JOB_GAUGE("interrex_job_last_outcome", IRX__JOB_OUTCOME,
              "0: not run yet, 1: running, 2: done, 3: failed, 4: interrupted"),
    JOB_GAUGE("interrex_job_last_runner", IRX__JOB_RUNNER,
              "1 if this process ran the job's last run, else 0"),
    JOB_GAUGE("interrex_job_overdue_seconds", IRX__JOB_OVERDUE,
              "How long the job's next tick has been overdue; absent if its schedule is unknown"),
    JOB_GAUGE("interrex_job_unscheduled", IRX__JOB_UNSCHEDULED,
              "1 while no live member schedules the job; otherwise absent"),
    JOB_GAUGE("interrex_job_skipped_ticks", IRX__JOB_SKIPS,
              "Ticks skipped because the job was still running; absent before the first"),
    JOB_GAUGE("interrex_job_missed_ticks", IRX__JOB_MISSES,
              "Ticks of the job that no member ran; absent before the first"),
    JOB_GAUGE("interrex_job_paused", IRX__JOB_PAUSED,
              "1 while the job is paused, else 0; absent before its first pause"),
    JOB_GAUGE("interrex_job_open_pause_seconds", IRX__JOB_OPEN_PAUSE,
              "How long the job has been paused without an end; otherwise absent"),
    JOB_GAUGE("interrex_poll_interval_seconds", IRX__JOB_INTERVAL,
              "The poll's interval; the metrics of jobs describe its last recorded pass"),
    JOB_GAUGE("interrex_job_last_manual_outcome", IRX__JOB_MANUAL,
              "The outcome of the last manual run; absent before the first"),
    JOB_GAUGE("interrex_job_last_success_tick", IRX__JOB_SUCCESS,
              "The job's latest tick whose run was done; absent before the first"),
    JOB_GAUGE("interrex_job_last_failure_timestamp_seconds", IRX__JOB_FAILURE,
              "When the job last failed; absent before its first failure, and once a full ledger "
              "has dropped it"),
    JOB_GAUGE("interrex_job_recent_failures", IRX__JOB_RECENT_FAILURES,
              "How many of the job's last 20 runs failed or were interrupted"),
    GAUGE("interrex_job_conflict", job_conflict,
          "1 while this process and another candidate have different jobs or supervised work, so "
          "that "
          "some cannot run"),
    GAUGE("interrex_partitions", partitions, "Partitions of the group"),
    GAUGE("interrex_partitions_owned", owned, "Partitions that this process leads"),
    GAUGE("interrex_partitions_unowned", unowned, "Partitions that no member is known to lead"),
    GAUGE("interrex_partitions_without_work", unworked,
          "Owned partitions whose work fails or has no handler"),
    GAUGE("interrex_keys_running", keys_running, "Keys whose task is running in this process"),
    GAUGE("interrex_keys_failing", keys_failing,
          "Keys whose task has failed in this process and not recovered"),
    FEED_GAUGE("interrex_feed_position", feed_position,
               "The feed's last reported position; absent unless it is an integer"),
    FEED_GAUGE("interrex_feed_last_progress_timestamp_seconds", feed_progress,
               "Time of the feed's last progress; absent before the first"),
    FEED_GAUGE("interrex_feed_last_error_timestamp_seconds", feed_error,
               "Time of the feed's last error; absent before the first"),
    FEED_GAUGE("interrex_feed_failing", feed_failing,
               "1 while the feed has failed and not recovered, else 0"),
    FEED_GAUGE("interrex_feed_full", feed_full,
               "1 while the feed waits for room in its queue, else 0"),
    FEED_GAUGE("interrex_feed_stopped", feed_stopped, "1 while the feed is stopped, else 0"),
    FEED_GAUGE("interrex_feed_hung", feed_hung,
               "1 while the feed's source has gone silent, else 0"),
    FEED_GAUGE("interrex_feed_lag_seconds", feed_lag,
               "How far the feed is behind its source; absent if the source does not tell"),
    FEED_GAUGE("interrex_feed_events", feed_events,
               "Events that the feed has stored, on all instances"),
    {.metric = {IRX__ADDS_METRIC, "counter", "queue",
                "Jobs of fenced views, by outcome: added, duplicate, fenced or failed"}},
    {.metric = {IRX__PROBLEM_METRIC, "gauge", "kind",
                "1 while this problem lasts; otherwise absent"}},
};

enum {
    METRIC_COUNT = sizeof table / sizeof table[0],
    FIRST_LABELLED = METRIC_COUNT - LABELLED_COUNT
};

const irx_metric *irx_metric_at(size_t index)
{
    return index < METRIC_COUNT ? &table[index].metric : NULL;
}

/* ---- their values ---------------------------------------------------------------------------- */

static double value_of(const row *row, const facts *f, irx_reason reason)
{
    if (f->is_monitor && !row->is_of_feed) {
        return NAN;
    }
    if (row->read) {
        return row->read(f);
    }
    uint64_t counted;
    memcpy(&counted, (const char *)f + row->counter + reason * sizeof counted, sizeof counted);
    bool seconds = row->counter == offsetof(facts, metrics.round_trips_ns);
    return seconds ? (double)counted / 1e9 : (double)counted;
}

/* Several members of one name in a process are told as one: counters add up, and of gauges the
 * greatest counts. */
static double combined(const row *row, const facts *first, const facts *end, irx_reason reason)
{
    double all = value_of(row, first, reason);
    for (const facts *f = first + 1; f < end; f++) {
        double value = value_of(row, f, reason);
        all = row->read ? fmax(all, value) : all + value;
    }
    return all;
}

static const facts *end_of_name(const facts *first, const facts *end)
{
    const facts *f = first + 1;
    while (f < end && strcmp(f->name, first->name) == 0) {
        f++;
    }
    return f;
}

static irx_sample *tell(const row *row, const facts *first, const facts *end, irx_sample *at)
{
    irx_reason reason = row->metric.label ? IRX_REASON_NONE + 1 : IRX_REASON_NONE;
    do {
        double value = combined(row, first, end, reason);
        if (!isnan(value)) {
            *at = (irx_sample){.metric = &row->metric, .value = value};
            at->label_value = row->metric.label ? irx_reason_text(reason) : NULL;
            memcpy(at->election, first->name, sizeof at->election);
            at++;
        }
        reason++;
    } while (row->metric.label && reason <= IRX_REASON_FORKED);
    return at;
}

/* Members of one name share a ledger: one of them tells of it. */
static irx_sample *tell_jobs(const row *row, const facts *first, const facts *end, irx_sample *at)
{
    const facts *f = first;
    for (const facts *other = first + 1; other < end; other++) {
        f = f->jobs.count == 0 || (other->jobs.count > 0 && is_leader(other) > 0) ? other : f;
    }
    for (size_t i = 0; i < f->jobs.count; i++) {
        const irx__job_sample *job = &f->jobs.jobs[i];
        if (!isnan(job->values[row->of_job])) {
            *at = (irx_sample){.metric = &row->metric, .value = job->values[row->of_job]};
            at->label_value = f->job_names + job->name_at;
            memcpy(at->election, f->name, sizeof at->election);
            at++;
        }
    }
    return at;
}

static irx_sample *tell_labelled(size_t which, const facts *all, size_t elections,
                                 irx_sample *first, bool by_both)
{
    irx_sample *at = first;
    for (const facts *f = all; f < all + elections; f++) {
        at = irx__labelled_write(at, &table[FIRST_LABELLED + which].metric, f->name,
                                 &f->labelled[which], f->labels[which]);
    }
    return irx__labelled_merge(first, at, by_both);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const facts *)a)->name, ((const facts *)b)->name);
}

/* ---- the elections of this process ----------------------------------------------------------- */

static void take_problems(irx_election *e, irx__labelled *rows)
{
    irx__problems list = irx__problems_of_handle(e);
    rows->is_out_of_memory = list.is_out_of_memory;
    for (size_t i = 0; i < list.count; i++) {
        irx__labelled_add(rows, irx__problem_kind_text(list.items[i].kind), list.items[i].name, 1);
    }
    irx__problems_free(&list);
}

/* Those that take part, or want to. A stopped one has nothing to tell; its handle may live on. */
static bool note(irx_election *e, facts *f)
{
    const irx__election_view *v = irx__view_of(e);
    f->is_monitor = atomic_load(&irx__monitoring_of(e)->is_monitor);
    if (f->is_monitor && !strstr(v->settings.name, IRX__FEED_INFIX)) {
        return false; /* the election that it observes has its jobs */
    }
    irx__status_read(e, &f->status);
    irx__metrics_read(e, &f->metrics);
    f->work_failures = atomic_load(&v->counters.work_failures);
    memcpy(f->name, v->settings.name, sizeof f->name);
    irx__election_lock(e);
    f->members = v->roster.count + v->roster.omitted;
    const irx__grouping *g = irx__grouping_of(e);
    f->partitions = g ? (double)g->list.count : NAN;
    f->owned = g ? (double)irx__set_size(&g->leads, g->list.count) : NAN;
    f->unowned = g ? (double)g->unowned : NAN;
    f->unworked = g ? (double)g->unworked : NAN;
    f->keys_running = g && g->keys.are_known ? (double)g->keys.running : NAN;
    f->keys_failing = g && g->keys.are_known ? (double)g->keys.failing : NAN;
    const bool is_told = v->wanted || f->status.role != IRX_ROLE_STOPPED;
    if (is_told) {
        irx__queue_adds_take(e, &f->labelled[ADDS]);
    }
    irx__election_unlock(e);
    if (is_told) {
        irx__job_samples_take(irx__monitor_of(e), &f->jobs);
        take_problems(e, &f->labelled[PROBLEMS]);
        f->feed = irx__feed_samples_take(e, &f->status.leader);
        f->has_job_conflict = irx_election_job_conflict(e, NULL);
    }
    return is_told;
}

static facts *note_all(size_t *count)
{
    irx__runtime *runtime = &irx__runtime_state;
    pthread_mutex_lock(&runtime->lock);
    size_t room = 1;
    for (const irx_election *e = runtime->handles; e; e = irx__view_of(e)->next_handle) {
        room++;
    }
    facts *all = calloc(room, sizeof *all);
    *count = 0;
    for (irx_election *e = runtime->handles; all && e; e = irx__view_of(e)->next_handle) {
        *count += note(e, &all[*count]);
    }
    pthread_mutex_unlock(&runtime->lock);
    return all;
}

/* One piece of memory holds the samples, and behind them the values of labels. */
static irx_sample *make_room(facts *all, size_t elections)
{
    size_t samples = 1, name_bytes = 0;
    for (size_t i = 0; i < elections; i++) {
        samples += METRIC_COUNT + IRX_REASONS_MAX + all[i].jobs.count * IRX__JOB_GAUGES;
        name_bytes += all[i].jobs.name_bytes;
        for (size_t k = 0; k < LABELLED_COUNT; k++) {
            samples += all[i].labelled[k].count;
            name_bytes += all[i].labelled[k].label_bytes;
            if (all[i].labelled[k].is_out_of_memory) {
                return NULL;
            }
        }
    }
    irx_sample *list = calloc(1, samples * sizeof *list + name_bytes);
    char *names = list ? (char *)(list + samples) : NULL;
    for (size_t i = 0; list && i < elections; i++) {
        for (size_t k = 0; k < LABELLED_COUNT; k++) {
            all[i].labels[k] = names;
            names += all[i].labelled[k].label_bytes;
        }
        if (all[i].jobs.name_bytes > 0) {
            all[i].job_names = memcpy(names, all[i].jobs.names, all[i].jobs.name_bytes);
            names += all[i].jobs.name_bytes;
        }
    }
    return list;
}

static void free_all(facts *all, size_t elections)
{
    for (size_t i = 0; i < elections; i++) {
        irx__job_samples_free(&all[i].jobs);
        for (size_t k = 0; k < LABELLED_COUNT; k++) {
            irx__labelled_free(&all[i].labelled[k]);
        }
    }
    free(all);
}

static int take(irx_sample **samples, size_t *count, bool by_both)
{
    *samples = NULL;
    *count = 0;
    size_t elections;
    facts *all = note_all(&elections);
    irx_sample *list = all ? make_room(all, elections) : NULL;
    if (!list) {
        free_all(all, elections);
        return IRX_ENOMEM;
    }
    qsort(all, elections, sizeof *all, by_name);
    irx_sample *at = list;
    for (size_t i = 0; i < FIRST_LABELLED; i++) {
        const facts *end = all + elections;
        for (const facts *f = all, *next; f < end; f = next) {
            next = end_of_name(f, end);
            at = (table[i].of_job ? tell_jobs : tell)(&table[i], f, next, at);
        }
    }
    for (size_t k = 0; k < LABELLED_COUNT; k++) {
        at = tell_labelled(k, all, elections, at, by_both);
    }
    free_all(all, elections);
    *samples = list;
    *count = (size_t)(at - list);
    return 0;
}

int irx_samples_take(irx_sample **samples, size_t *count)
{
    return take(samples, count, false);
}

int irx_samples_take_all(irx_sample **samples, size_t *count)
{
    return take(samples, count, true);
}

void irx_samples_free(irx_sample *samples)
{
    free(samples);
}

void irx_election_work_failed(irx_election *e)
{
    if (irx__enter(e) == 0) {
        irx__election_count_work_failure(e);
    }
}
