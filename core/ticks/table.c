/* The jobs and calls of the tick ledger in memory: found by name or ticket, and queued for a look. */
#include "base/digits.h"
#include "base/error.h"
#include "ticks/internal.h"

#include <stdlib.h>
#include <string.h>

enum { CALLS_MAX = 100000 };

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

/* ---- jobs ------------------------------------------------------------------------------------ */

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

void irx__job_tidy(irx__ticks *ticks, irx__job *job)
{
    if (!job->page && !job->calls.first && !job->is_stirred && !job->is_declared &&
        job->stranded_term == 0 && job->recovery.done_term == 0) {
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

void irx__job_stir(irx__ticks *ticks, irx__job *job)
{
    if (!job->is_stirred) {
        job->is_stirred = true;
        job->next_stirred = NULL;
        *(ticks->stirred ? &ticks->last_stirred->next_stirred : &ticks->stirred) = job;
        ticks->last_stirred = job;
    }
}

void irx__jobs_stir(irx__ticks *ticks, const irx__job_list *jobs)
{
    for (irx__job *job = jobs->first; job; job = job->next) {
        if (job->calls.first || job->record.outcome == IRX_JOB_RUNNING ||
            job->record.manual.outcome == IRX_JOB_RUNNING || job->record.open != IRX__NO_TICK ||
            job->compared || irx__scheduled_needs_mark(ticks, job) ||
            !irx__plan_is_idle(ticks, job)) {
            irx__job_stir(ticks, job);
        }
    }
}

irx__job *irx__job_take_stirred(irx__ticks *ticks)
{
    irx__job *job = ticks->stirred;
    if (job) {
        ticks->stirred = job->next_stirred;
        job->is_stirred = false;
    }
    return job;
}

void irx__ticks_each(const irx__ticks *ticks, irx__tick_visit *visit, void *argument)
{
    const uint64_t latest_owner = irx__ticks_last_owner(ticks);
    for (size_t i = 0; i < ticks->page_count; i++) {
        for (const irx__job *job = ticks->pages[i].jobs.first; job; job = job->next) {
            irx__tick_record record = job->record;
            record.is_unscheduled = irx__job_is_unscheduled(ticks, job);
            record.is_retired = irx__job_is_retired(ticks, job, latest_owner);
            if (record.by == 0) { /* it keeps its place, but nothing is due */
                record.schedule = NULL;
                record.next = 0;
            }
            irx__runs_show_interrupted(&record, ticks->facts.holds ? 0 : ticks->facts.leader_term);
            record.queued = irx__queued_tick(&record, ticks->facts.wall_ms);
            visit(argument, job->name, &record);
        }
    }
}

/* ---- calls ----------------------------------------------------------------------------------- */

/* Ticks that pile up during a failover have to run oldest first: a later one would cover them. */
void irx__call_enqueue(irx__call *call)
{
    irx__job *job = call->job;
    irx__call *before = job->calls.last;
    while (before && before->once.tick > call->once.tick && IRX__RULE(TICK_ORDER)) {
        before = before->previous;
    }
    call->previous = before;
    call->next = before ? before->next : job->calls.first;
    *(before ? &before->next : &job->calls.first) = call;
    *(call->next ? &call->next->previous : &job->calls.last) = call;
}

/* A request without a tick goes before those with one. */
static void drop_tick(irx__call *call)
{
    irx_once *once = &call->once;
    call->until_ms = once->tick;
    call->attempts = 0;
    /* A job with retry never overlaps, and neither does its manual run. */
    if (once->retry && call->overlap == IRX_OVERLAP_ALLOW) {
        call->overlap = IRX_OVERLAP_PREFER_WAIT;
    }
    *once = (irx_once){.job = once->job, .mode = once->mode, .grace_ms = once->grace_ms};
}

int irx__ticks_begin(irx__ticks *ticks, const irx_once_request *request, uint64_t ticket,
                     void *cookie, int64_t now_ms, irx_error *error)
{
    const irx_once *once = &request->once;
    /* A binding withdraws kept requests at the same limit, which takes effect only at the next step. */
    if (ticks->call_count >= (once->mode == IRX_ONCE_KEEP ? 2 * CALLS_MAX : CALLS_MAX)) {
        return irx__error_set(error, IRX_EFULL, "%d ticks are waiting or running already",
                              CALLS_MAX);
    }
    const size_t size = once->schedule ? strlen(once->schedule) + 1 : 0;
    irx__call *call = calloc(1, sizeof *call + size);
    irx__job *job = call ? irx__job_get(ticks, once->mode == IRX_ONCE_READ ? "" : once->job) : NULL;
    if (!job) {
        free(call);
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a tick");
    }
    call->job = job;
    call->once = *once;
    call->once.job = job->name;
    call->overlap = request->overlap;
    call->attempts = request->attempts;
    call->retry_delay_ms = request->retry_delay_ms;
    call->time_limit_ms = request->time_limit_ms;
    call->recovery_ms = request->recovery_ms;
    call->catches_up = request->catch_up != 0;
    call->once.retry = once->retry || request->attempts > 0;
    call->once.schedule = size > 0 ? memcpy(call->schedule, once->schedule, size) : NULL;
    call->once.grace_ms = once->grace_ms > 0 ? once->grace_ms : IRX_GRACE_DEFAULT_MS;
    call->ticket = ticket;
    call->cookie = cookie;
    call->deadline_ms = now_ms + call->once.grace_ms;
    call->manual_tick = once->mode == IRX_ONCE_MANUAL ? once->tick : 0;
    call->kept_until_ms = once->mode == IRX_ONCE_KEEP ? call->deadline_ms : 0;
    if ((once->mode >= IRX_ONCE_PAUSE && once->mode <= IRX_ONCE_MANUAL) ||
        once->mode == IRX_ONCE_ABORT) {
        drop_tick(call);
    } else if (once->tick == job->awaited_tick && once->mode != IRX_ONCE_SCHEDULE) {
        job->awaited_until_ms = 0;
    }
    irx__plan_admit(ticks, call, now_ms);
    if (call != job->plan.call) {
        irx__call_enqueue(call);
    }
    irx__call **bucket = &ticks->calls[ticket % IRX__TICK_BUCKETS];
    call->next_in_bucket = *bucket;
    *bucket = call;
    ticks->call_count++;
    irx__call_needs_pages(ticks, call, irx__call_is_edit(call));
    irx__overlap_admit(ticks, call);
    irx__scheduled_admit(ticks, call);
    irx__differing_admit(call);
    irx__recovery_admit(call);
    irx__call_stir(ticks, call, now_ms);
    return 0;
}

bool irx__ticks_has_calls(const irx__ticks *ticks)
{
    return ticks->call_count > 0;
}

irx__call *irx__call_find(const irx__ticks *ticks, uint64_t ticket)
{
    irx__call *call = ticks->calls[ticket % IRX__TICK_BUCKETS];
    while (call && call->ticket != ticket) {
        call = call->next_in_bucket;
    }
    return call;
}

bool irx__call_withdraws(const irx__call *call)
{
    return call->once.mode == IRX_ONCE_WITHDRAW || call->once.mode == IRX_ONCE_UNSCHEDULE;
}

bool irx__call_is_edit(const irx__call *call)
{
    const irx_once_mode mode = call->once.mode;
    return mode == IRX_ONCE_RESET || mode == IRX_ONCE_PAUSE || mode == IRX_ONCE_RESUME ||
           mode == IRX_ONCE_ABORT;
}

void irx__call_needs_pages(irx__ticks *ticks, irx__call *call, bool needs)
{
    ticks->resets = ticks->resets - call->needs_pages + needs;
    call->needs_pages = needs;
}

void irx__call_free(irx__ticks *ticks, irx__call *call)
{
    irx__call **link = &ticks->calls[call->ticket % IRX__TICK_BUCKETS];
    while (*link != call) {
        link = &(*link)->next_in_bucket;
    }
    *link = call->next_in_bucket;
    IRX__QUEUE_REMOVE(&call->job->calls, call);
    ticks->call_count--;
    irx__call_needs_pages(ticks, call, false);
    ticks->busy -= call->is_busy;
    free(call->failure);
    free(call);
}

/* ---- life ------------------------------------------------------------------------------------ */

irx__ticks *irx__ticks_new(const irx__tick_port *port, size_t page_bytes)
{
    irx__ticks *ticks = calloc(1, sizeof *ticks);
    if (ticks) {
        ticks->port = *port;
        ticks->page_bytes = page_bytes;
        ticks->page_count = 1;
        ticks->deadline_ms = INT64_MAX;
    }
    return ticks;
}

void irx__ticks_free(irx__ticks *ticks, void (*discard)(void *cookie))
{
    for (size_t i = 0; ticks && i < IRX__TICK_BUCKETS; i++) {
        for (irx__call *call = ticks->calls[i], *next; call; call = next) {
            next = call->next_in_bucket;
            if (!call->is_settled && discard) {
                discard(call->cookie);
            }
            free(call->failure);
            free(call);
        }
        for (irx__job *job = ticks->jobs[i], *next; job; job = next) {
            next = job->next_in_bucket;
            free(job->record.schedule);
            free(job->compared);
            free(job->record.failure);
            free(job);
        }
    }
    for (irx__abort *at = ticks ? ticks->aborts.first : NULL, *next; at; at = next) {
        next = at->next;
        free(at);
    }
    for (size_t i = 0; ticks && i < ticks->page_count; i++) {
        free(ticks->pages[i].memory.text);
    }
    free(ticks);
}

uint64_t irx__ticks_missed(const irx__ticks *ticks)
{
    return ticks->missed;
}
