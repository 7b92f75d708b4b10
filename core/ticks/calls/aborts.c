/* Aborts a run at its time limit or on request, and abandons one that has not ended a drain limit later.
 * A request is a mark in the job's record, so it also reaches a runner that no longer leads. */
#include "base/error.h"
#include "ticks/calls/calls.h"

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

static void begin(irx__ticks *ticks, irx__run *run, const char *why)
{
    irx__abort *added = calloc(1, sizeof *added);
    if (!added) {
        irx__ticks_wake_by(ticks, ticks->facts.now_ms + WITHOUT_MEMORY_MS);
        return;
    }
    char what[IRX_ERROR_TEXT_MAX];
    snprintf(what, sizeof what, "was aborted %s", why);
    added->ticket = run->call.ticket;
    irx__error_set(&added->why, IRX_ECANCELLED, "the run %s", what);
    IRX__QUEUE_APPEND(&ticks->aborts, added);
    run->abort.is_asked = true;
    run->abort.abandon_at_ms = ticks->facts.now_ms + ticks->facts.drain_limit_ms;
    irx__ticks_explain(ticks, run->call.ticket, NULL, added->why.text);
    irx__report_run(ticks, run, IRX_ECANCELLED, what);
}

static void begin_if_due(irx__ticks *ticks, irx__run *run)
{
    const int64_t limit_ms = IRX__RULE(TICK_ABORT_LIMIT) ? irx__holdup_limit_ms(ticks, run) : 0;
    if (run->call.job->record.abort_mark > run->start.abort_mark && IRX__RULE(TICK_ABORT_MARK)) {
        begin(ticks, run, "on request");
    } else if (limit_ms > 0 && !irx__ticks_await(ticks, run->start.began_ms + limit_ms)) {
        char why[64] = "after a day, because it holds up later ticks";
        if (run->options.time_limit_ms > 0) {
            snprintf(why, sizeof why, "at its time limit of %" PRId64 " ms", limit_ms);
        }
        begin(ticks, run, why);
    }
}

/* All runs of a leadership share its token, so only a later term makes a fence refuse this one's. */
static void abandon(irx__ticks *ticks, irx__run *run)
{
    const irx__tick_facts *facts = &ticks->facts;
    const bool shares_token = facts->leads && run->start.token.term == facts->token.term;
    irx__abort *found = find(ticks, run->call.ticket);
    found->is_abandoned = true;
    if (ticks->port.abandon && IRX__RULE(TICK_ABORT_LOCK)) {
        ticks->port.abandon(ticks->port.owner, run->call.job->name, run->call.ticket);
    }
    found->end_code = irx__run_fail(ticks, run, facts->now_ms);
    if (shares_token && IRX__RULE(TICK_ABORT_TERM)) {
        ticks->abandoned_term = run->start.token.term;
        run->call.job->awaits_term_until_ms = facts->now_ms + facts->patience_ms;
    }
    irx__report_run(ticks, run, IRX_ECANCELLED,
                    shares_token
                        ? "was abandoned: it did not end within the drain limit. To invalidate its "
                          "fencing token, this member resigns once no job is running"
                        : "was abandoned: it did not end within the drain limit");
}

void irx__aborts_advance(irx__ticks *ticks, irx__job *job)
{
    for (irx__run *run = irx__first_run(job); run; run = irx__next_run(run)) {
        if (run->state != IRX__RUN_RUNNING) {
            continue;
        }
        if (!run->abort.is_asked) {
            begin_if_due(ticks, run);
        }
        if (run->abort.is_asked && !irx__ticks_await(ticks, run->abort.abandon_at_ms) &&
            IRX__RULE(TICK_ABORT_ABANDON)) {
            abandon(ticks, run);
        }
    }
}
