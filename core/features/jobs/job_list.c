/* The job ledger as JSON, the same in every language, on the status page and in the command. */
#include "base/json.h"
#include "base/written.h"
#include "features/features.h"
#include "features/jobs/jobs.h"
#include "features/jobs/name_filter.h"
#include "os/clock.h"

#include <inttypes.h>
#include <string.h>

bool irx__job_is_named(const char *job, const irx__tick_record *record, const char *name)
{
    if (!record->poll_name) {
        return strcmp(job, name) == 0;
    }
    const size_t length = strlen(IRX__POLL_PREFIX);
    return strcmp(record->poll_name, name) == 0 || (strncmp(name, IRX__POLL_PREFIX, length) == 0 &&
                                                    strcmp(record->poll_name, name + length) == 0);
}

bool irx__job_is_paused(const irx__tick_record *record)
{
    return irx__pause_is_on(record, irx__clock_wall_ns() / 1000000);
}

int64_t irx__job_open_pause_ms(const irx__tick_record *record)
{
    return irx__open_pause_ms(record, irx__clock_wall_ns() / 1000000);
}

int64_t irx__job_overdue_ms(const irx__tick_record *record)
{
    return irx__overdue_ms(record, irx__clock_wall_ns() / 1000000);
}

int64_t irx__job_retry_ms(const irx__tick_record *record)
{
    const bool is_open = record->outcome == IRX_JOB_FAILED && !record->attempts.is_last;
    return is_open ? record->attempts.again_ms : 0;
}

size_t irx__job_recent_failures(const irx__tick_record *record)
{
    size_t count = record->outcome >= IRX_JOB_FAILED;
    for (size_t i = 0; i < record->past_count; i++) {
        count += record->past[i].outcome >= IRX_JOB_FAILED;
    }
    return count;
}

static void print_number(FILE *to, const char *key, int64_t number, bool is_known)
{
    fprintf(to, is_known ? ",\"%s\":%" PRId64 : ",\"%s\":null", key, number);
}

static void print_text(FILE *to, const char *key, const char *text)
{
    fprintf(to, ",\"%s\":", key);
    if (text && *text) {
        irx__json_text(to, text, strlen(text));
    } else {
        fputs("null", to);
    }
}

static void print_manual_run(FILE *to, const irx__manual_run *run)
{
    if (run->outcome == IRX_JOB_NONE) {
        print_text(to, "manual", NULL);
        return;
    }
    fprintf(to, ",\"manual\":{\"outcome\":\"%s\"", irx_job_outcome_text(run->outcome));
    print_text(to, "runner", run->runner);
    print_number(to, "startedAt", run->at_ms, true);
    print_number(to, "durationMs", run->duration_ms, run->duration_ms >= 0);
    fputc('}', to);
}

static void print_failure(FILE *to, const irx__failure *failure)
{
    if (!failure) {
        print_text(to, "lastFailure", NULL);
        return;
    }
    fprintf(to, ",\"lastFailure\":{\"tick\":%" PRId64, failure->tick);
    print_number(to, "at", failure->at_ms, true);
    print_text(to, "runner", failure->runner);
    print_text(to, "name", failure->name);
    print_text(to, "message", failure->message);
    fputc('}', to);
}

static void print_history(FILE *to, const irx__tick_record *record)
{
    irx__history_entry entries[IRX__RUNS_KEPT];
    const int64_t success = irx__last_success(record);
    print_number(to, "lastSuccess", success, success != IRX__NO_TICK);
    print_failure(to, record->failure);
    fputs(",\"recent\":[", to);
    for (size_t i = irx__recent_history(record, entries); i-- > 0;) {
        const irx__past_run *run = &entries[i].run;
        const irx__gap *gap = entries[i].gap;
        fprintf(to, "{\"tick\":%" PRId64, run->tick);
        print_text(to, "outcome", gap ? "missed" : irx_job_outcome_text(run->outcome));
        print_number(to, "durationMs", run->duration_ms, run->duration_ms >= 0);
        if (gap) {
            print_number(to, "ticks", gap->count, true);
            print_text(to, "cause", irx__gap_cause_text(gap->cause));
            fprintf(to, ",\"estimated\":%s", gap->is_estimated ? "true" : "false");
        }
        fputs(i > 0 ? "}," : "}", to);
    }
    fputc(']', to);
}

static void print_job(FILE *to, const char *job, const irx__tick_record *record, bool is_for_page)
{
    const bool has_run = record->tick != IRX__NO_TICK;
    fputs("{\"job\":", to);
    irx__json_text(to, job, strlen(job));
    print_text(to, "kind", record->poll_name ? "poll" : "job");
    if (record->poll_name) {
        print_text(to, "name", record->poll_name);
    }
    if (record->poll_name && is_for_page) {
        fprintf(to, ",\"isCurrent\":%s", record->is_led ? "true" : "false");
    }
    print_number(to, "tick", record->tick, has_run);
    print_text(to, "outcome", irx_job_outcome_text(record->outcome));
    print_number(to, "attempt", record->attempts.is_made_up ? 0 : record->attempt, true);
    print_text(to, "runner", record->runner);
    print_number(to, "startedAt", record->at_ms, has_run);
    print_number(to, "durationMs", record->duration_ms, record->duration_ms >= 0);
    print_number(to, "since", record->at_ms, !has_run && !record->is_brief);
    print_number(to, "next", record->next, record->next > 0);
    print_number(to, "retryAt", irx__job_retry_ms(record), irx__job_retry_ms(record) > 0);
    print_text(to, "schedule", record->schedule);
    print_number(to, "skippedTick", record->skipped, record->skipped != IRX__NO_TICK);
    print_number(to, "skips", record->skips, true);
    print_number(to, "misses", record->misses.count, true);
    fprintf(to, ",\"unscheduled\":%s", record->is_unscheduled ? "true" : "false");
    fprintf(to, ",\"paused\":%s", irx__job_is_paused(record) ? "true" : "false");
    print_number(to, "pausedAt", record->pause.began_ms, record->pause.from_ms > 0);
    print_number(to, "pausedUntil", record->pause.until_ms, record->pause.until_ms > 0);
    if (record->queued > 0) {
        print_number(to, "queuedTick", record->queued, true);
    }
    print_manual_run(to, &record->manual);
    print_history(to, record);
    fputc('}', to);
}

void irx__job_print(FILE *to, const char *job, const irx__tick_record *record)
{
    print_job(to, job, record, false);
}

enum { URGENT, NOTABLE, ORDINARY };

typedef struct listing {
    FILE *to;
    const irx__job_choice *choice;
    size_t printed;
    size_t seen;
    int rank; /* of those that this pass prints */
} listing;

static int rank_of(const irx__job_choice *choice, const char *job, const irx__tick_record *record)
{
    if (choice->is_urgent(choice->argument, job)) {
        return URGENT;
    }
    return record->outcome >= IRX_JOB_FAILED || irx__job_is_paused(record) ? NOTABLE : ORDINARY;
}

static void list_job(void *argument, const char *job, const irx__tick_record *record)
{
    listing *list = argument;
    const irx__job_choice *choice = list->choice;
    if (choice && choice->are_polls != (bool)record->poll_name) {
        return;
    }
    list->seen++;
    if (!choice ||
        (list->printed < choice->most && irx__name_matches(job, choice->part, choice->other_case) &&
         rank_of(choice, job, record) == list->rank)) {
        fputs(list->printed++ > 0 ? "," : "", list->to);
        print_job(list->to, job, record, choice);
    }
}

size_t irx__jobs_print(FILE *to, irx_election *election, const irx__job_choice *choice)
{
    listing list = {.to = to, .choice = choice};
    fputc('[', to);
    for (list.rank = choice ? URGENT : ORDINARY; list.rank <= ORDINARY; list.rank++) {
        list.seen = 0;
        irx__jobs_each(election, list_job, &list);
    }
    fputc(']', to);
    return list.seen;
}

int irx_election_jobs(irx_election *election, char **json)
{
    *json = NULL;
    int failed = irx__enter(election);
    irx__written written = {0};
    FILE *to = failed ? NULL : irx__written_begin(&written);
    if (to) {
        irx__jobs_print(to, election, NULL);
        irx__written_end(&written, to);
        *json = written.text;
    }
    return failed || *json ? failed : IRX_ENOMEM;
}
