/* Aborts a run at its time limit or on request, and abandons one that has not ended a drain limit later.
 * A request is a mark in the job's record, so it also reaches a runner that no longer leads. */
#include "base/error.h"
#include "ticks/internal.h"

#include <inttypes.h>
#include <stdlib.h>

enum { WITHOUT_MEMORY_MS = 100 };

static irx__abort *find(const irx__ticks *ticks, uint64_t ticket)
{
    irx__abort *found = ticks->aborts.first;
    while (found && found->ticket != ticket) {
        found = found->next;
    }
    return found;
}

irx_abort_state irx__ticks_aborted(const irx__ticks *ticks, uint64_t ticket, irx_error *why)
{
    const irx__abort *found = find(ticks, ticket);
    if (found && why) {
        *why = found->why;
    }
    return !found ? IRX_ABORT_NONE : found->is_abandoned ? IRX_ABORT_ABANDONED : IRX_ABORT_ASKED;
}

bool irx__abort_forget(irx__ticks *ticks, uint64_t ticket, int *code)
{
    irx__abort *found = find(ticks, ticket);
    if (!found) {
        return false;
    }
    const bool is_abandoned = found->is_abandoned;
    *code = found->end_code;
    IRX__QUEUE_REMOVE(&ticks->aborts, found);
    free(found);
    return is_abandoned;
}

void irx__abort_mark(irx__tick_record *record, int64_t wall_ms)
{
    /* It grows even if the clock does not, and after an older release has dropped it. */
    record->abort_mark = wall_ms > record->abort_mark ? wall_ms : record->abort_mark + 1;
    record->attempts.is_last = IRX__RULE(TICK_ABORT_LAST);
}

static void begin(irx__ticks *ticks, irx__call *call, const char *why)
{
    irx__abort *added = calloc(1, sizeof *added);
    if (!added) {
        irx__ticks_wake_by(ticks, ticks->facts.now_ms + WITHOUT_MEMORY_MS);
        return;
    }
    char what[IRX_ERROR_TEXT_MAX];
    snprintf(what, sizeof what, "was aborted %s", why);
    added->ticket = call->ticket;
    irx__error_set(&added->why, IRX_ECANCELLED, "the run %s", what);
    IRX__QUEUE_APPEND(&ticks->aborts, added);
    call->is_aborted = true;
    call->abandon_at_ms = ticks->facts.now_ms + ticks->facts.drain_limit_ms;
    irx__ticks_explain(ticks, call->ticket, NULL, added->why.text);
    irx__report_run(ticks, call, IRX_ECANCELLED, what);
}

static void begin_if_due(irx__ticks *ticks, irx__call *call)
{
    const bool has_limit = call->time_limit_ms > 0 && IRX__RULE(TICK_ABORT_LIMIT);
    if (call->job->record.abort_mark > call->abort_mark && IRX__RULE(TICK_ABORT_MARK)) {
        begin(ticks, call, "on request");
    } else if (has_limit && ticks->facts.now_ms >= call->began_ms + call->time_limit_ms) {
        char why[64];
        snprintf(why, sizeof why, "at its time limit of %" PRId64 " ms", call->time_limit_ms);
        begin(ticks, call, why);
    } else if (has_limit) {
        irx__ticks_wake_by(ticks, call->began_ms + call->time_limit_ms);
    }
}

/* All runs of a leadership share its token, so only a later term makes a fence refuse this one's. */
static void abandon(irx__ticks *ticks, irx__call *call)
{
    const irx__tick_facts *facts = &ticks->facts;
    const bool shares_token = facts->leads && call->token.term == facts->token.term;
    irx__abort *found = find(ticks, call->ticket);
    found->is_abandoned = true;
    found->end_code = irx__call_end_failed(ticks, call, facts->now_ms);
    if (shares_token && IRX__RULE(TICK_ABORT_TERM)) {
        ticks->abandoned_term = call->token.term;
        call->job->awaits_term_until_ms = facts->now_ms + facts->patience_ms;
    }
    irx__report_run(ticks, call, IRX_ECANCELLED,
                    shares_token
                        ? "was abandoned: it did not end within the drain limit. To invalidate its "
                          "fencing token, this member resigns once no job is running"
                        : "was abandoned: it did not end within the drain limit");
}

void irx__aborts_advance(irx__ticks *ticks, irx__job *job)
{
    for (irx__call *call = job->calls.first; call; call = call->next) {
        if (call->state != IRX__CALL_RUNNING) {
            continue;
        }
        if (!call->is_aborted) {
            begin_if_due(ticks, call);
        }
        if (call->is_aborted && ticks->facts.now_ms < call->abandon_at_ms) {
            irx__ticks_wake_by(ticks, call->abandon_at_ms);
        } else if (call->is_aborted && IRX__RULE(TICK_ABORT_ABANDON)) {
            abandon(ticks, call);
        }
    }
}

/* The wait is limited, because other jobs may run for hours, and are not interrupted. */
bool irx__abort_awaits_term(irx__ticks *ticks, const irx__job *job)
{
    const bool waits = ticks->abandoned_term == ticks->facts.token.term &&
                       ticks->facts.now_ms < job->awaits_term_until_ms &&
                       IRX__RULE(TICK_ABORT_AWAITS);
    if (waits) {
        irx__ticks_wake_by(ticks, job->awaits_term_until_ms);
    }
    return waits;
}
