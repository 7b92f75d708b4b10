/* Records the leader's polls, all in one write: once a minute, and sooner after a change. It compares each with
 * its record and keeps no flag, so a refused write, a reset and a write by version 0.10 are all repaired. */
#include "ticks/changes/changes.h"

#include <stdlib.h>

enum {
    ROUTINE_MS = 60000,
    SPACED_MS = 5000,
    GATHER_MS = 250 /* the first passes of a term share a write */
};

/* How a poll differs from its record. Each is more urgent than the one before. */
typedef enum news { NO_NEWS, LATER_PASS, CHANGE, CHANGE_FOR_SUCCESSOR } news;

void irx__poll_describe(const irx__poll *poll, const irx__tick_facts *facts,
                        irx__tick_record *record)
{
    const irx__poll_term *term = &poll->term;
    record->by = 0;
    record->poll = (irx__poll_record){.by = facts->token.term, .written_ms = facts->wall_ms};
    if (poll->interval_ms == 0) {
        return;
    }
    record->poll.interval_ms = poll->interval_ms;
    record->poll.began_ms = term->running.is_long ? term->running.began_wall_ms : 0;
    /* Leaders may each die, or be replaced, before their first pass has lasted the limit. */
    const bool is_unproven = !term->is_cleared && IRX__RULE(TICK_POLL_UNPROVEN);
    record->poll.owed_ms =
        term->has_failed || term->is_failing || is_unproven ? term->owed_wall_ms : 0;
    record->poll.silence_ms = irx__poll_silence_ms(poll);
    record->poll.is_failing = term->is_failing;
    record->poll.is_blocked = term->is_blocked;
    record->poll.failed_on = term->failed_on;
    if (term->last.outcome != IRX_JOB_NONE) {
        record->success =
            term->success_wall_ms > 0 ? term->success_wall_ms : irx__last_success(record);
        record->tick = record->at_ms = term->last.began_wall_ms;
        record->duration_ms = term->last.duration_ms;
        record->outcome = term->last.outcome;
        record->term = facts->token.term;
    }
    if (term->last.outcome != IRX_JOB_NONE || term->running.is_long) {
        irx__tick_set_runner(record->runner, facts->label);
    }
}

static news news_of(const irx__ticks *ticks, const irx__poll *poll)
{
    const irx__tick_record *stored = &poll->job->record;
    if (!ticks->facts.holds || ticks->facts.lacks_ledger ||
        (poll->interval_ms == 0 && !poll->job->page) ||
        (poll->interval_ms > 0 && poll->term.token.term != ticks->facts.token.term)) {
        return NO_NEWS;
    }
    irx__tick_record present = *stored;
    irx__poll_describe(poll, &ticks->facts, &present);
    const irx__poll_record *was = &stored->poll, *is = &present.poll;
    const bool is_tight = poll->job->page && poll->job->page->is_tight;
    if ((is->owed_ms > 0) != (was->owed_ms > 0) || (is->owed_ms > 0 && is->by != was->by) ||
        (is->failed_on.count != was->failed_on.count && !is_tight)) {
        return CHANGE_FOR_SUCCESSOR;
    }
    const bool is_later = present.tick != stored->tick;
    if (is->by != was->by || is->interval_ms != was->interval_ms ||
        is->is_failing != was->is_failing || is->is_blocked != was->is_blocked ||
        present.outcome != stored->outcome || (is_later && poll->term.last.is_requested)) {
        return CHANGE;
    }
    return is_later || is->began_ms != was->began_ms ? LATER_PASS : NO_NEWS;
}

static int64_t next_write_ms(irx__ticks *ticks, news most)
{
    const irx__tick_facts *facts = &ticks->facts;
    const int64_t written_ms = ticks->polls_written_ms;
    if (most < CHANGE) {
        ticks->polls_changed_ms = 0;
    } else if (ticks->polls_changed_ms == 0) {
        ticks->polls_changed_ms = facts->now_ms;
    }
    if (!facts->leads) {
        const bool is_last = most == CHANGE_FOR_SUCCESSOR && IRX__RULE(TICK_POLL_HANDOVER);
        return is_last ? facts->now_ms : INT64_MAX;
    }
    if (most < CHANGE) {
        /* A routine pass wakes nobody, so there is a step at this time even without news. */
        const int64_t at_ms = written_ms + ROUTINE_MS;
        return most == NO_NEWS && at_ms <= facts->now_ms ? INT64_MAX : at_ms;
    }
    const int64_t gathered_ms = ticks->polls_changed_ms + GATHER_MS;
    const int64_t spaced_ms =
        written_ms > 0 && IRX__RULE(TICK_POLL_SPACED) ? written_ms + SPACED_MS : 0;
    return spaced_ms > gathered_ms ? spaced_ms : gathered_ms;
}

static void record_poll(irx__ticks *ticks, irx__poll *poll)
{
    irx__job *job = poll->job;
    irx_error error;
    if (job->is_reset || !irx__job_is_known(ticks, job) ||
        irx__job_check_pages(ticks, job, &error) != 0) {
        return;
    }
    const irx__change change = irx__record_stage(ticks, job, nullptr, ticks->facts.wall_ms, &error);
    poll->awaits_write = change == IRX__CHANGE_DEFERRED;
    if (change == IRX__CHANGE_FAILED && !poll->has_reported) {
        poll->has_reported = true;
        ticks->port.report(ticks->port.owner, &error);
    }
    if (change != IRX__CHANGE_STAGED) {
        return;
    }
    ticks->polls_written_ms = ticks->facts.now_ms;
    irx__poll_describe(poll, &ticks->facts, &job->record);
    if (poll->term.failure.at_ms > 0) {
        irx__set_failure(&job->record, &poll->term.failure);
    }
}

static void forget(irx__ticks *ticks, irx__poll *poll)
{
    irx__job *job = poll->job;
    IRX__QUEUE_REMOVE(&ticks->polls, poll);
    free(poll);
    job->poll = nullptr;
    irx__job_tidy(ticks, job);
}

int64_t irx__apply_polls(irx__ticks *ticks)
{
    int64_t wake_ms = INT64_MAX;
    news most = NO_NEWS;
    for (irx__poll *poll = ticks->polls.first, *next; poll; poll = next) {
        next = poll->next;
        const int64_t judged_ms = irx__poll_judge(ticks, poll);
        const news own = news_of(ticks, poll);
        wake_ms = judged_ms < wake_ms ? judged_ms : wake_ms;
        most = own > most ? own : most;
        poll->awaits_write = poll->awaits_write && own != NO_NEWS;
        if (poll->interval_ms == 0 && own == NO_NEWS) {
            forget(ticks, poll);
        }
    }
    if (!ticks->polls.first) {
        return INT64_MAX;
    }
    const int64_t now_ms = ticks->facts.now_ms;
    int64_t write_ms = next_write_ms(ticks, most);
    const bool is_due = write_ms <= now_ms;
    if (is_due) {
        ticks->polls_written_ms = now_ms;
        ticks->polls_changed_ms = 0;
        write_ms = now_ms + SPACED_MS;
    }
    for (irx__poll *poll = ticks->polls.first; poll; poll = poll->next) {
        poll->awaits_write = poll->awaits_write || (is_due && news_of(ticks, poll) != NO_NEWS);
        if (poll->awaits_write) {
            record_poll(ticks, poll);
        }
    }
    return write_ms < wake_ms ? write_ms : wake_ms;
}

bool irx__polls_await_step(const irx__ticks *ticks, int64_t now_ms)
{
    return !ticks->facts.lacks_ledger && now_ms >= ticks->polls_written_ms + ROUTINE_MS;
}
