/* A poll is failing once a success has been owed for its limit. One is owed from when a pass is due until a
 * pass returns, so this one rule covers a hang, a rare poll's single failure and failures of any speed. */
#include "ticks/rules/rules.h"

#include <string.h>

enum {
    SERIES_PASSES = 20,
    LONG_PASS_MS = 5000,
    BLOCKED_MS = 30000,   /* more than the usual delay after a failure */
    VACANT_MS = 60000,    /* more than a failover takes */
    EARLY_MS = 100,       /* more than a timer errs by */
    NOTED_AFTER_MS = 6000 /* by then the record, which says more, has been written */
};

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static void owe_from(irx__poll_term *term, int64_t at_ms, const irx__tick_facts *facts)
{
    term->owed_ms = at_ms;
    term->owed_wall_ms = irx__wall_time(facts, at_ms);
}

static void clear(irx__poll_term *term, int64_t owed_ms, const irx__tick_facts *facts)
{
    owe_from(term, owed_ms, facts);
    term->has_failed = term->is_failing = term->is_blocked = false;
    term->is_cleared = true;
    term->failed_on.count = 0;
}

bool irx__poll_enter_term(irx__poll *poll, const irx__tick_facts *facts)
{
    const irx_token *token = &poll->term.token;
    const bool is_same = token->term == facts->token.term &&
                         irx_id_equal(token->incarnation, facts->token.incarnation);
    if (facts->leads && !is_same) {
        const bool is_back = poll->term.has_failed && IRX__RULE(TICK_POLL_BACK) &&
                             facts->wall_ms - poll->term.failure.at_ms < poll->limit_ms;
        poll->term = (irx__poll_term){.token = facts->token,
                                      .began_ms = facts->now_ms,
                                      .due_ms = facts->now_ms,
                                      .former_owed_ms = is_back ? poll->term.owed_ms : INT64_MAX};
        owe_from(&poll->term, facts->now_ms, facts);
    }
    return facts->leads || (facts->holds && is_same);
}

int64_t irx__poll_silence_ms(const irx__poll *poll)
{
    return later(poll->silences_ms[0], poll->silences_ms[1]);
}

bool irx__poll_is_paused(const irx__poll *poll, int64_t wall_ms)
{
    return irx__pause_lasts(&poll->pause, wall_ms) && IRX__RULE(TICK_POLL_PAUSE);
}

/* ---- a pass ---------------------------------------------------------------------------------- */

static void begin(irx__poll_term *term, const irx__tick_facts *facts)
{
    term->running =
        (irx__pass){.began_wall_ms = facts->wall_ms,
                    .began_ms = facts->now_ms,
                    .progressed_ms = facts->now_ms,
                    .is_requested = term->was_paused || facts->now_ms + EARLY_MS < term->due_ms};
    if (facts->now_ms < term->owed_ms) {
        owe_from(term, facts->now_ms, facts);
    }
}

static void end_silence(irx__pass *pass, int64_t now_ms)
{
    pass->silence_ms = later(pass->silence_ms, now_ms - pass->progressed_ms);
    pass->progressed_ms = now_ms;
}

/* A pass may add the same job and then fail, again and again. */
static void progress(irx__poll *poll, const irx__tick_facts *facts)
{
    irx__poll_term *term = &poll->term;
    end_silence(&term->running, facts->now_ms);
    const bool may_relapse = term->has_failed && IRX__RULE(TICK_POLL_RELAPSE) &&
                             facts->now_ms - term->running.began_ms < poll->limit_ms / 2;
    if (!may_relapse && IRX__RULE(TICK_POLL_PROGRESS)) {
        clear(term, facts->now_ms, facts);
    }
}

static void end(irx__poll *poll, irx_job_outcome outcome, int64_t now_ms)
{
    irx__poll_term *term = &poll->term;
    end_silence(&term->running, now_ms);
    term->last = term->running;
    term->last.outcome = outcome;
    term->last.duration_ms = now_ms - term->last.began_ms;
    term->running = (irx__pass){};
    term->due_ms = now_ms + poll->interval_ms;
}

static void succeed(irx__poll *poll, const irx__tick_facts *facts)
{
    irx__poll_term *term = &poll->term;
    end(poll, IRX_JOB_DONE, facts->now_ms);
    clear(term, term->due_ms, facts);
    term->success_wall_ms = term->last.began_wall_ms;
    if (poll->series_length++ == SERIES_PASSES) {
        poll->silences_ms[1] = poll->silences_ms[0];
        poll->silences_ms[0] = 0;
        poll->series_length = 1;
    }
    poll->silences_ms[0] = later(poll->silences_ms[0], term->last.silence_ms);
}

static void fail(irx__poll *poll, const irx__failure *failure, const irx__tick_facts *facts)
{
    irx__poll_term *term = &poll->term;
    end(poll, IRX_JOB_FAILED, facts->now_ms);
    term->has_failed = true;
    /* A member that keeps taking the leadership back for its job would otherwise fail unreported. */
    if (!term->is_cleared && term->former_owed_ms < term->owed_ms) {
        owe_from(term, term->former_owed_ms, facts);
    }
    irx__member_set_add(&term->failed_on, facts->short_id);
    term->failure = failure ? *failure : (irx__failure){};
    term->failure.tick = term->last.began_wall_ms;
    term->failure.at_ms = facts->wall_ms;
    irx__tick_set_runner(term->failure.runner, facts->label);
}

bool irx__poll_note(irx__poll *poll, irx_pass_event event, const irx__failure *failure,
                    const irx__tick_facts *facts)
{
    irx__poll_term *term = &poll->term;
    /* A pass that returns during a drain may have stopped early. */
    if (!irx__poll_enter_term(poll, facts) || (!facts->leads && event != IRX_PASS_FAILED)) {
        return false;
    }
    if (event == IRX_PASS_BEGAN) {
        begin(term, facts);
        return term->running.is_requested || term->is_blocked;
    }
    if (term->running.began_wall_ms == 0) {
        return false;
    }
    const bool was_troubled = term->has_failed || term->is_failing || !term->is_cleared;
    if (event == IRX_PASS_PROGRESSED) {
        progress(poll, facts);
        return was_troubled && !term->has_failed;
    }
    const bool is_routine = !was_troubled && term->last.outcome == IRX_JOB_DONE &&
                            !term->running.is_requested && event == IRX_PASS_DONE;
    if (event == IRX_PASS_DONE) {
        succeed(poll, facts);
    } else {
        fail(poll, failure, facts);
    }
    return !is_routine;
}

/* ---- the step -------------------------------------------------------------------------------- */

void irx__poll_read_record(const irx__ticks *ticks, irx__poll *poll)
{
    const irx__job *job = poll->job;
    irx_error error;
    if (!job->page && (!irx__pages_were_read(ticks) || irx__ticks_check(ticks, &error) != 0)) {
        /* A stopped member misses what operators do meanwhile. */
        poll->knows_record = poll->knows_record && !ticks->facts.is_stopping;
        return;
    }
    const bool is_newer = job->record.abort_mark > poll->abort_mark && IRX__RULE(TICK_POLL_ABORT);
    if (is_newer && poll->knows_record && poll->term.running.began_wall_ms > 0) {
        poll->term.running.is_aborted = true;
    }
    poll->abort_mark = later(poll->abort_mark, job->record.abort_mark);
    poll->pause = job->record.pause;
    poll->knows_record = !job->page || job->page->was_read;
}

/* A leader in between may have succeeded without recording it, as one of version 0.10 does. */
static void inherit(irx__poll *poll, const irx__tick_facts *facts)
{
    const irx__poll_record *record = &poll->job->record.poll;
    irx__poll_term *term = &poll->term;
    if (record->by == term->token.term || record->by == 0) {
        return;
    }
    poll->silences_ms[1] = later(poll->silences_ms[1], record->silence_ms);
    const bool is_predecessors = record->by + 1 == term->token.term ||
                                 (record->by == poll->seen_terms[1] && IRX__RULE(TICK_POLL_JUMP)) ||
                                 IRX__LEFT_OUT(TICK_POLL_PREDECESSOR);
    const bool has_failed = record->is_failing || record->failed_on.count > 0 ||
                            poll->job->record.outcome == IRX_JOB_FAILED;
    /* Without a failure, an old debt only shows that the application was down. */
    const bool is_stale = !has_failed && IRX__RULE(TICK_POLL_DOWNTIME) &&
                          facts->wall_ms - record->written_ms > poll->limit_ms + VACANT_MS;
    if (record->owed_ms == 0 || term->is_cleared || !is_predecessors || is_stale ||
        IRX__LEFT_OUT(TICK_POLL_INHERITS)) {
        return;
    }
    term->has_failed = term->has_failed || has_failed;
    if (record->owed_ms < term->owed_wall_ms) {
        term->owed_ms = facts->now_ms - (facts->wall_ms - record->owed_ms);
        term->owed_wall_ms = record->owed_ms;
    }
    for (size_t i = 0; i < record->failed_on.count; i++) {
        irx__member_set_add(&term->failed_on, record->failed_on.ids[i]);
    }
}

/* Returns the time of the next change that no pass causes. */
static int64_t judge_term(irx__poll *poll, const irx__tick_facts *facts)
{
    irx__poll_term *term = &poll->term;
    const bool is_paused = irx__poll_is_paused(poll, facts->wall_ms);
    inherit(poll, facts);
    if (is_paused || term->was_paused) {
        clear(term, later(term->due_ms, facts->now_ms), facts);
    }
    term->was_paused = is_paused;
    term->running.is_long =
        term->running.began_wall_ms > 0 && facts->now_ms - term->running.began_ms >= LONG_PASS_MS;
    if (is_paused) {
        const int64_t until_ms = poll->pause.until_ms;
        return until_ms > 0 ? facts->now_ms + (until_ms - facts->wall_ms) : INT64_MAX;
    }
    const bool may_be_usual = !term->has_failed && IRX__RULE(TICK_POLL_USUAL);
    const int64_t failing_ms =
        term->owed_ms + later(poll->limit_ms, may_be_usual ? 2 * irx__poll_silence_ms(poll) : 0);
    if (!term->is_failing && facts->now_ms >= failing_ms && IRX__RULE(TICK_POLL_OWED)) {
        term->is_failing = true;
        term->failing_ms = facts->now_ms;
    }
    const int64_t blocked_ms =
        term->running.began_wall_ms > 0 ? INT64_MAX : term->due_ms + BLOCKED_MS;
    const int64_t noted_ms = term->failing_ms + NOTED_AFTER_MS;
    term->is_blocked = term->is_failing && facts->now_ms >= blocked_ms;
    return !term->is_failing ? failing_ms : facts->now_ms < noted_ms ? noted_ms : blocked_ms;
}

int64_t irx__poll_judge(irx__ticks *ticks, irx__poll *poll)
{
    const irx__tick_facts *facts = &ticks->facts;
    const bool is_run = poll->interval_ms > 0 && irx__poll_enter_term(poll, facts);
    if (facts->leader_term > 0 && facts->leader_term != poll->seen_terms[0]) {
        poll->seen_terms[1] = poll->seen_terms[0];
        poll->seen_terms[0] = facts->leader_term;
    }
    irx__poll_read_record(ticks, poll);
    const int64_t at_ms = is_run ? judge_term(poll, facts) : INT64_MAX;
    const bool is_noted = is_run && poll->term.is_failing &&
                          facts->now_ms >= poll->term.failing_ms + NOTED_AFTER_MS &&
                          IRX__RULE(TICK_POLL_NOTE);
    if (is_noted != poll->is_noted) {
        poll->is_noted = is_noted;
        ticks->port.note_failing(ticks->port.owner, poll->job->name + strlen(IRX__POLL_PREFIX),
                                 is_noted);
    }
    return at_ms > facts->now_ms ? at_ms : INT64_MAX;
}
