/* What the application tells the ledger of its polls, and asks about them. None of it waits for a page. */
#include "ticks/changes/changes.h"

#include <stdlib.h>

enum { LIMIT_LEAST_MS = 60000, LIMITS_PER_PROGRESS_TIMEOUT = 5, UNREAD_MS = 2000 };

/* Null if this member has none of this name. */
static irx__poll *find(const irx__ticks *ticks, const char *name)
{
    char key[IRX__POLL_KEY_SIZE];
    const irx__job *job = irx__job_find(ticks, irx__poll_key(name, key));
    return job && job->poll && job->poll->interval_ms > 0 ? job->poll : nullptr;
}

bool irx__ticks_declare_poll(irx__ticks *ticks, const char *name, int64_t interval_ms,
                             int64_t progress_timeout_ms)
{
    char key[IRX__POLL_KEY_SIZE];
    irx__job *job = irx__job_get(ticks, irx__poll_key(name, key));
    if (job && !job->poll && (job->poll = calloc(1, sizeof *job->poll))) {
        job->poll->job = job;
        IRX__QUEUE_APPEND(&ticks->polls, job->poll);
    }
    if (!job || !job->poll) {
        return false;
    }
    const int64_t limit_ms = progress_timeout_ms / LIMITS_PER_PROGRESS_TIMEOUT;
    job->poll->interval_ms = interval_ms;
    job->poll->limit_ms = limit_ms > LIMIT_LEAST_MS ? limit_ms : LIMIT_LEAST_MS;
    job->poll->term = (irx__poll_term){};
    return true;
}

irx_poll_hold irx__ticks_poll_hold(irx__ticks *ticks, const char *name,
                                   const irx__tick_facts *facts)
{
    irx__poll *poll = find(ticks, name);
    irx_error error;
    if (!poll || !irx__poll_enter_term(poll, facts)) {
        return IRX_POLL_FREE;
    }
    if (!poll->knows_record) {
        irx__poll_read_record(ticks, poll); /* it may have been declared since the last step */
    }
    if (irx__poll_is_paused(poll, facts->wall_ms)) {
        return IRX_POLL_PAUSED;
    }
    const bool is_coming = !poll->knows_record && !facts->lacks_ledger &&
                           irx__ticks_check(ticks, &error) == 0 && IRX__RULE(TICK_POLL_UNREAD);
    const bool is_late =
        facts->now_ms - poll->term.began_ms >= UNREAD_MS && IRX__RULE(TICK_POLL_UNREAD_ENDS);
    return is_coming && !is_late ? IRX_POLL_UNREAD : IRX_POLL_FREE;
}

bool irx__ticks_note_pass(irx__ticks *ticks, const char *name, irx_pass_event event,
                          const irx__failure *failure, const irx__tick_facts *facts)
{
    irx__poll *poll = find(ticks, name);
    return poll && (irx__poll_note(poll, event, failure, facts) ||
                    (event == IRX_PASS_DONE && irx__polls_await_step(ticks, facts->now_ms)));
}

bool irx__ticks_pass_is_aborted(irx__ticks *ticks, const char *name)
{
    const irx__poll *poll = find(ticks, name);
    return poll && poll->term.running.is_aborted;
}

bool irx__ticks_has_polls(const irx__ticks *ticks)
{
    return ticks->polls.first;
}
