/* Turns the records of a job ledger into gauges. samples.c names them. */
#include "features/jobs/job_samples.h"

#include "base/written.h"
#include "features/features.h"
#include "features/jobs/jobs.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

typedef struct taking {
    const char *label;
    FILE *jobs;
    FILE *names;
    size_t name_bytes;
} taking;

/* A long label is recorded by its beginning, less any character that would be cut. */
static bool is_runner(const char *label, const char *runner)
{
    const size_t length = strlen(runner);
    return strncmp(label, runner, length) == 0 &&
           (label[length] == '\0' || length > IRX__RUNNER_MAX - 4);
}

static void take(void *argument, const char *job, const irx__tick_record *record)
{
    taking *to = argument;
    const bool has_run = record->tick != IRX__NO_TICK;
    const int64_t success = irx__last_success(record);
    const int64_t paused_ms = irx__job_open_pause_ms(record);
    const irx__job_sample sample = {
        to->name_bytes,
        {
            [IRX__JOB_TICK] = has_run ? (double)record->tick : NAN,
            [IRX__JOB_START] = has_run ? (double)record->at_ms / 1e3 : NAN,
            [IRX__JOB_DURATION] =
                record->duration_ms >= 0 ? (double)record->duration_ms / 1e3 : NAN,
            [IRX__JOB_OUTCOME] = record->outcome,
            [IRX__JOB_RUNNER] = has_run ? (double)is_runner(to->label, record->runner) : NAN,
            [IRX__JOB_OVERDUE] = record->next > 0 ? (double)irx__job_overdue_ms(record) / 1e3 : NAN,
            [IRX__JOB_UNSCHEDULED] = record->is_unscheduled ? 1. : NAN,
            [IRX__JOB_SKIPS] = record->skips > 0 ? (double)record->skips : NAN,
            [IRX__JOB_MISSES] = record->misses.count > 0 ? (double)record->misses.count : NAN,
            [IRX__JOB_PAUSED] =
                record->pause.from_ms > 0 ? (double)irx__job_is_paused(record) : NAN,
            [IRX__JOB_OPEN_PAUSE] = paused_ms > 0 ? (double)paused_ms / 1e3 : NAN,
            [IRX__JOB_INTERVAL] =
                record->poll.interval_ms > 0 ? (double)record->poll.interval_ms / 1e3 : NAN,
            [IRX__JOB_SUCCESS] = success != IRX__NO_TICK ? (double)success : NAN,
            [IRX__JOB_FAILURE] = record->failure ? (double)record->failure->at_ms / 1e3 : NAN,
            [IRX__JOB_RECENT_FAILURES] =
                has_run && !record->poll_name ? (double)irx__job_recent_failures(record) : NAN,
            [IRX__JOB_MANUAL] =
                record->manual.outcome != IRX_JOB_NONE ? (double)record->manual.outcome : NAN,
        },
    };
    fwrite(&sample, sizeof sample, 1, to->jobs);
    to->name_bytes += fwrite(job, 1, strlen(job) + 1, to->names);
}

void irx__job_samples_take(irx_election *election, irx__job_samples *samples)
{
    *samples = (irx__job_samples){0};
    if (!irx__feature_state(election, IRX__FEATURE_JOBS)) {
        return;
    }
    irx__written jobs = {0}, names = {0};
    taking to = {irx__view_of(election)->settings.label, irx__written_begin(&jobs),
                 irx__written_begin(&names), 0};
    if (to.jobs && to.names) {
        samples->missed = irx__jobs_each(election, take, &to);
    }
    const bool has_jobs = to.jobs && irx__written_end(&jobs, to.jobs);
    const bool has_names = to.names && irx__written_end(&names, to.names);
    samples->jobs = (irx__job_sample *)(void *)jobs.text;
    samples->names = names.text;
    if (has_jobs && has_names) {
        samples->count = jobs.length / sizeof *samples->jobs;
        samples->name_bytes = names.length;
    }
}

void irx__job_samples_free(irx__job_samples *samples)
{
    free(samples->jobs);
    free(samples->names);
}
