/* Makes and frees a job ledger, and keeps the time of its next step. */
#include "ticks/state/state.h"

#include <stdlib.h>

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
            if (call->kind == IRX__CALL_RUN) {
                free(((irx__run *)call)->end.failure);
            }
            free(call);
        }
        for (irx__job *job = ticks->jobs[i], *next; job; job = next) {
            next = job->next_in_bucket;
            free(job->record.schedule);
            free(job->compared);
            free(job->poll);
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

void irx__ticks_wake_by(irx__ticks *ticks, int64_t at_ms)
{
    ticks->deadline_ms = at_ms < ticks->deadline_ms ? at_ms : ticks->deadline_ms;
}

bool irx__ticks_await(irx__ticks *ticks, int64_t at_ms)
{
    if (ticks->facts.now_ms < at_ms) {
        irx__ticks_wake_by(ticks, at_ms);
    }
    return ticks->facts.now_ms < at_ms;
}

int64_t irx__wall_time(const irx__tick_facts *facts, int64_t at_ms)
{
    return facts->wall_ms - (facts->now_ms - at_ms);
}
