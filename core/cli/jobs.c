/* The verb jobs: the last run of each job in an election's ledger, and the changes to a job. */
#include "features/jobs/jobs.h"

#include "base/utf8.h"
#include "cli/cli.h"
#include "cli/moment.h"
#include "os/clock.h"
#include "os/terminal.h"

#include <inttypes.h>
#include <string.h>

enum { GRACE_MS = 20000, NAME_WIDTH_MAX = 48 };

/* Returns the exit status. */
static int ask(irx_election *election, irx_once_mode mode, const char *job, int64_t until_ms)
{
    uint64_t ticket;
    irx_error error = {0};
    const irx_once_request request = {
        .size = sizeof request,
        .once = {.job = job, .tick = until_ms, .mode = mode, .grace_ms = GRACE_MS},
    };
    bool is_settled = irx_election_once_request(election, &request, &ticket, &error) != 0;
    irx_event *event;
    while (!is_settled && irx_election_next_event(election, &event, -1) == 0) {
        is_settled = event->kind == IRX_SETTLED && event->ticket == ticket;
        error = is_settled ? event->error : error;
        irx_event_free(event);
    }
    if (error.code == 0) {
        return CLI_DONE;
    }
    cli_say_error(&error);
    return error.code == IRX_ECONFIG || error.code == IRX_EUNSUPPORTED ? CLI_USAGE
                                                                       : CLI_UNAVAILABLE;
}

int cli_read_ledger(irx_election *election)
{
    return ask(election, IRX_ONCE_READ, NULL, 0);
}

typedef struct table {
    const char *wanted; /* null: all */
    size_t count;
    bool has_run;         /* in progress, as far as the ledger knows */
    bool was_interrupted; /* a former leader may still be running it */
    bool is_job;          /* and not only a poll, whose record does not show a short pass */
    int width;            /* of the names; 0: tabs */
} table;

static void measure(void *argument, const char *job, const irx__tick_record *record)
{
    table *t = argument;
    const int width = (int)strnlen(job, NAME_WIDTH_MAX);
    if (!t->wanted || irx__job_is_named(job, record, t->wanted)) {
        t->count++;
        t->is_job = t->is_job || !record->poll_name;
        t->has_run = t->has_run || record->outcome == IRX_JOB_RUNNING ||
                     record->manual.outcome == IRX_JOB_RUNNING || record->open != IRX__NO_TICK;
        t->was_interrupted =
            record->outcome == IRX_JOB_INTERRUPTED || record->manual.outcome == IRX_JOB_INTERRUPTED;
    }
    t->width = width > t->width ? width : t->width;
}

static void print_json(void *argument, const char *job, const irx__tick_record *record)
{
    (void)argument;
    irx__job_print(stdout, job, record);
    fputc('\n', stdout);
}

static void print_cells(const table *t, const char *const cells[6])
{
    const int widths[] = {t->width, 24, 11, 9, 37, 0};
    for (int i = 0; i < 6; i++) {
        char text[sizeof IRX__POLL_PREFIX + IRX_JOB_NAME_MAX];
        snprintf(text, sizeof text, "%s", cells[i]);
        irx__make_printable(text);
        cli_print(stdout, "%-*s%s", t->width > 0 ? widths[i] : 0, text,
                  i == 5     ? "\n"
                  : t->width ? "  "
                             : "\t");
    }
}

static void print_manual_run(const table *t, const irx__manual_run *run)
{
    char at[IRX__TICK_TEXT_SIZE], took[32] = "-";
    if (run->duration_ms >= 0) {
        snprintf(took, sizeof took, "%.3fs", (double)run->duration_ms / 1e3);
    }
    print_cells(t, (const char *const[]){"", irx__tick_text(run->at_ms, at),
                                         irx_job_outcome_text(run->outcome), took, "(manual run)",
                                         run->runner});
}

static void print_gap(const table *t, const irx__gap *gap)
{
    char tick[IRX__TICK_TEXT_SIZE];
    if (gap->count > 0) {
        cli_print(stdout, "%*s  missed:       %s%" PRId64 " %s %s (%s)\n", t->width, "",
                  gap->is_estimated ? "about " : "", gap->count,
                  gap->count > 1 ? "ticks from" : "tick at", irx__tick_text(gap->first, tick),
                  irx__gap_cause_text(gap->cause));
    }
}

/* A job that has always been done keeps to one line. */
static void print_history(const table *t, const irx__tick_record *record)
{
    const irx__failure *failure = record->failure;
    const size_t failures = irx__job_recent_failures(record);
    irx__past_run runs[IRX__RUNS_KEPT];
    const size_t count = irx__recent_runs(record, runs);
    if (failures > 0 && count > 1) {
        cli_print(stdout, "%*s  recent runs:  ", t->width, "");
        for (size_t i = count; i-- > 0;) {
            putchar(" >.FI"[runs[i].outcome]);
        }
        cli_print(stdout, " (%d of %d failed or interrupted)\n", (int)failures, (int)count);
    }
    for (size_t i = IRX__GAPS_KEPT; i-- > 0;) {
        print_gap(t, &record->misses.gaps[i]);
    }
    char at[IRX__TICK_TEXT_SIZE];
    if (irx__job_is_paused(record)) {
        cli_print(stdout, "%*s  paused since: %s\n", t->width, "",
                  irx__tick_text(record->pause.began_ms, at));
    }
    if (record->poll_name && count > 0 && record->outcome != IRX_JOB_DONE) {
        const int64_t success = irx__last_success(record);
        cli_print(stdout, "%*s  last success: %s\n", t->width, "",
                  success == IRX__NO_TICK ? "none" : irx__tick_text(success, at));
    }
    if (failure) {
        cli_print(stdout, "%*s  last failure: %s on %s%s%s%s%s\n", t->width, "",
                  irx__tick_text(failure->at_ms, at), failure->runner, failure->name[0] ? ": " : "",
                  failure->name, failure->message[0] ? ": " : "", failure->message);
    }
}

static void print_row(void *argument, const char *job, const irx__tick_record *record)
{
    char tick[IRX__TICK_TEXT_SIZE] = "-", due[IRX__TICK_TEXT_SIZE], next[64] = "-", took[32] = "-";
    if (record->tick != IRX__NO_TICK) {
        irx__tick_text(record->tick, tick);
    }
    if (record->duration_ms >= 0) {
        snprintf(took, sizeof took, "%.3fs", (double)record->duration_ms / 1e3);
    }
    if (irx__job_is_paused(record)) {
        const int64_t until_ms = record->pause.until_ms;
        snprintf(next, sizeof next, "paused%s%s", until_ms > 0 ? " until " : "",
                 until_ms > 0 ? irx__tick_text(until_ms, due) : "");
    } else if (record->is_unscheduled) {
        snprintf(next, sizeof next, "unscheduled");
    } else if (record->poll.interval_ms > 0) {
        snprintf(next, sizeof next, "poll every %gs%s", (double)record->poll.interval_ms / 1e3,
                 record->poll.is_failing ? " (failing)" : "");
    } else if (irx__job_retry_ms(record) > 0) {
        snprintf(next, sizeof next, "%s (retry)", irx__tick_text(irx__job_retry_ms(record), due));
    } else if (record->next > 0) {
        snprintf(next, sizeof next, "%s%s", irx__tick_text(record->next, due),
                 irx__job_overdue_ms(record) > IRX_GRACE_DEFAULT_MS ? " (overdue)" : "");
    }
    char runner[IRX__RUNNER_MAX + 100];
    const int length =
        snprintf(runner, sizeof runner, "%s", record->runner[0] ? record->runner : "-");
    if (record->skips > 0 && ((const table *)argument)->width > 0) { /* a pipe keeps its columns */
        snprintf(runner + length, sizeof runner - (size_t)length, "  (%" PRId64 " skipped)",
                 record->skips);
    }
    if (record->attempts.is_made_up && ((const table *)argument)->width > 0) {
        const size_t at = strlen(runner);
        snprintf(runner + at, sizeof runner - at, "  (made up manually)");
    }
    if (record->misses.count > 0 && ((const table *)argument)->width > 0) {
        const size_t at = strlen(runner);
        snprintf(runner + at, sizeof runner - at, "  (%" PRId64 " missed)", record->misses.count);
    }
    print_cells(argument, (const char *const[]){job, tick, irx_job_outcome_text(record->outcome),
                                                took, next, runner});
    if (record->manual.outcome != IRX_JOB_NONE && ((const table *)argument)->width > 0) {
        print_manual_run(argument, &record->manual);
    }
    if (((const table *)argument)->width > 0) {
        print_history(argument, record);
    }
}

static int list(const cli_arguments *arguments, irx_election *election, table *t)
{
    if (t->count == 0) {
        cli_say("no job is recorded in this election");
        return CLI_NOT_SO;
    }
    if (arguments->given[CLI_JSON]) {
        irx__jobs_each(election, print_json, NULL);
        return CLI_DONE;
    }
    t->width = irx__terminal_is_present() ? (t->width > 3 ? t->width : 3) : 0;
    if (t->width > 0) {
        print_cells(t,
                    (const char *const[]){"JOB", "TICK", "OUTCOME", "DURATION", "NEXT", "RUNNER"});
    }
    irx__jobs_each(election, print_row, t);
    return CLI_DONE;
}

typedef struct change {
    const char *job; /* null: none */
    cli_key key;
    irx_once_mode mode;
    int64_t until_ms;
} change;

static bool read_change(const cli_arguments *arguments, change *wanted)
{
    static const struct {
        cli_key key;
        irx_once_mode mode;
    } changes[] = {{CLI_RESET, IRX_ONCE_RESET},
                   {CLI_RUN_NOW, IRX_ONCE_MANUAL},
                   {CLI_PAUSE, IRX_ONCE_PAUSE},
                   {CLI_RESUME, IRX_ONCE_RESUME},
                   {CLI_ABORT, IRX_ONCE_ABORT}};
    const char *until = arguments->given[CLI_UNTIL], *first = NULL;
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        const char *job = arguments->given[changes[i].key],
                   *name = cli_options[changes[i].key].name;
        if (job && first) {
            cli_say("--%s cannot be combined with --%s", first, name);
            return false;
        }
        if (job) {
            *wanted = (change){job, changes[i].key, changes[i].mode, 0};
            first = name;
        }
    }
    if (arguments->given[CLI_WAIT] && !arguments->given[CLI_RUN_NOW]) {
        cli_say("--wait needs --run");
        return false;
    }
    if (arguments->given[CLI_TICK] && !arguments->given[CLI_RUN_NOW]) {
        cli_say("--tick needs --run");
        return false;
    }
    if (arguments->given[CLI_IF_NEEDED] && !arguments->given[CLI_TICK] &&
        !arguments->given[CLI_ABORT] && !arguments->given[CLI_RESET]) {
        cli_say("--if-needed needs --abort, --reset, or --run with --tick");
        return false;
    }
    if (until && !arguments->given[CLI_PAUSE]) {
        cli_say("--until needs --pause");
        return false;
    }
    if (until && !cli_read_moment(until, irx__clock_wall_ns() / 1000000, &wanted->until_ms)) {
        cli_say(
            "--until is \"%s\": it must be a duration with its unit, such as 2h, or a time with "
            "its zone, such as 2030-01-31T06:00:00Z",
            until);
        return false;
    }
    if (until && wanted->until_ms <= irx__clock_wall_ns() / 1000000) {
        cli_say("--until is \"%s\": it must be in the future", until);
        return false;
    }
    return true;
}

int cli_jobs(cli_arguments *arguments)
{
    change wanted = {0};
    if (!read_change(arguments, &wanted)) {
        return CLI_USAGE;
    }
    if (wanted.mode == IRX_ONCE_MANUAL) {
        return cli_run_now(arguments);
    }
    int exit_status;
    irx_election *election = cli_look(arguments, &exit_status);
    if (!election) {
        return exit_status;
    }
    exit_status = cli_read_ledger(election);
    if (exit_status == CLI_DONE && wanted.job) {
        exit_status = cli_unmask_job(arguments, wanted.key, election);
        wanted.job = arguments->given[wanted.key];
    }
    table t = {.wanted = wanted.job};
    irx__jobs_each(election, measure, &t);
    if (exit_status == CLI_DONE && !t.wanted) {
        irx_error conflict;
        exit_status = list(arguments, election, &t);
        if (irx_election_job_conflict(election, &conflict)) {
            cli_say_error(&conflict);
        }
    } else if (exit_status == CLI_DONE && t.count == 0) {
        cli_say("no job is named \"%s\", and no poll; interrex jobs lists them", t.wanted);
        exit_status = CLI_NOT_SO;
    } else if (exit_status == CLI_DONE &&
               cli_is_needed(arguments, election, IRX__NO_TICK, &exit_status)) {
        exit_status = ask(election, wanted.mode, wanted.job, wanted.until_ms);
        /* The request is made all the same, because it also drops a pending attempt. */
        if (exit_status == CLI_DONE && wanted.mode == IRX_ONCE_ABORT && t.is_job && !t.has_run) {
            cli_say("job \"%s\" is not running%s", t.wanted,
                    t.was_interrupted ? " on the leader; a former leader's run, if any, is aborted"
                                      : "");
        }
    }
    irx_election_close(election);
    return exit_status;
}
