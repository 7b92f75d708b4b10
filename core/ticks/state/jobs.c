/* The ledger's jobs in memory: found by name, listed by page, and queued for the next step. */
#include "base/digits.h"
#include "ticks/state/state.h"

#include <stdlib.h>
#include <string.h>

static const irx__tick_record no_record = {
    .tick = IRX__NO_TICK,
    .previous = IRX__NO_TICK,
    .open = IRX__NO_TICK,
    .before_jump = IRX__NO_TICK,
    .duration_ms = -1,
    .by = -1,
    .success = IRX__NO_TICK,
    .skipped = IRX__NO_TICK,
};

static irx__job **job_link(irx__ticks *ticks, const char *name)
{
    irx__job **link = &ticks->jobs[irx__fnv1a(IRX__FNV1A, name, strlen(name)) % IRX__TICK_BUCKETS];
    while (*link && strcmp((*link)->name, name) != 0) {
        link = &(*link)->next_in_bucket;
    }
    return link;
}

irx__job *irx__job_get(irx__ticks *ticks, const char *name)
{
    irx__job **link = job_link(ticks, name);
    if (*link) {
        return *link;
    }
    const size_t size = strlen(name) + 1;
    irx__job *job = calloc(1, sizeof *job + size);
    if (job) {
        memcpy(job->name, name, size);
        job->record = no_record;
        IRX__QUEUE_APPEND(&ticks->unplaced, job);
        *link = job;
    }
    return job;
}

irx__job *irx__job_find(const irx__ticks *ticks, const char *name)
{
    return *job_link((irx__ticks *)ticks, name);
}

const char *irx__poll_key(const char *name, char key[IRX__POLL_KEY_SIZE])
{
    const size_t length = strnlen(name, IRX_JOB_NAME_MAX);
    memcpy(key, IRX__POLL_PREFIX, sizeof IRX__POLL_PREFIX - 1);
    memcpy(key + sizeof IRX__POLL_PREFIX - 1, name, length);
    key[sizeof IRX__POLL_PREFIX - 1 + length] = '\0';
    return key;
}

void irx__job_tidy(irx__ticks *ticks, irx__job *job)
{
    if (!job->page && !job->calls.first && !job->is_woken && !job->is_declared && !job->poll &&
        job->stranded_term == 0) {
        *job_link(ticks, job->name) = job->next_in_bucket;
        IRX__QUEUE_REMOVE(&ticks->unplaced, job);
        free(job);
    }
}

void irx__job_place(irx__ticks *ticks, irx__job *job, irx__page *page)
{
    irx__job_list *from = job->page ? &job->page->jobs : &ticks->unplaced;
    irx__job_list *to = page ? &page->jobs : &ticks->unplaced;
    if (from != to) {
        IRX__QUEUE_REMOVE(from, job);
        IRX__QUEUE_APPEND(to, job);
    }
    if (job->page) {
        job->page->reserved -= job->reserved;
        ticks->placed--;
    }
    job->page = page;
    if (page) {
        job->reserved = irx__record_bytes(job->name, job->record.schedule);
        page->reserved += job->reserved;
        ticks->placed++;
    } else {
        free(job->record.schedule);
        free(job->record.failure);
        job->record = no_record;
    }
}

void irx__job_set_scheduled(irx__ticks *ticks, irx__job *job, const char *schedule)
{
    job->is_scheduled = ticks->schedules = true;
    job->is_declared = job->is_declared || schedule;
    job->schedule_digest = schedule ? irx__schedule_digest(schedule) : job->schedule_digest;
    ticks->declares = ticks->declares || schedule;
}

void irx__job_wake(irx__ticks *ticks, irx__job *job)
{
    if (!job->is_woken) {
        job->is_woken = true;
        job->next_woken = NULL;
        *(ticks->woken ? &ticks->last_woken->next_woken : &ticks->woken) = job;
        ticks->last_woken = job;
    }
}

irx__job *irx__job_take_woken(irx__ticks *ticks)
{
    irx__job *job = ticks->woken;
    if (job) {
        ticks->woken = job->next_woken;
        job->is_woken = false;
    }
    return job;
}
