/* Says which tick was not run or not finished, and why. */
#include "ticks/reports/reports.h"

#include "base/digits.h"
#include "base/error.h"
#include "base/utf8.h"
#include "os/libc.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

enum { NAME_SHOWN = 100, EXCERPT_BYTES = 56, EXCERPT_SIZE = EXCERPT_BYTES + 7 };
enum { DROPS_QUIET_MS = 60000 };

const char *irx__tick_text(int64_t tick, char text[IRX__TICK_TEXT_SIZE])
{
    const time_t seconds = (time_t)(tick / 1000);
    struct tm utc;
    if (tick < INT64_C(1000000000000) || tick >= INT64_C(100000000000000) ||
        !gmtime_r(&seconds, &utc)) {
        snprintf(text, IRX__TICK_TEXT_SIZE, "%" PRId64, tick);
        return text;
    }
    const size_t length = strftime(text, IRX__TICK_TEXT_SIZE, "%FT%T", &utc);
    snprintf(text + length, IRX__TICK_TEXT_SIZE - length, tick % 1000 ? ".%03dZ" : "Z",
             (int)(tick % 1000));
    return text;
}

/* How many bytes of a name to show, without cutting a character. */
static int shown(const char *name)
{
    int length = 0;
    while (name[length] && (length < NAME_SHOWN || ((unsigned char)name[length] & 0xc0) == 0x80)) {
        length++;
    }
    return length;
}

static void describe(irx_error *error, int code, const char *job, int64_t tick, const char *what)
{
    char text[IRX__TICK_TEXT_SIZE];
    irx__error_set(error, code, "job \"%.*s\": tick %s %s", shown(job), job,
                   irx__tick_text(tick, text), what);
}

static void report(irx__ticks *ticks, irx__job *job, int64_t tick, const char *what)
{
    irx_error error;
    describe(&error, IRX_EMISSED, job->name, tick, what);
    const uint64_t hash = irx__fnv1a(IRX__FNV1A, error.text, strlen(error.text));
    if (hash == job->reported[0] || hash == job->reported[1]) {
        return;
    }
    job->reported[1] = job->reported[0];
    job->reported[0] = hash;
    ticks->missed++;
    ticks->port.report(ticks->port.owner, &error);
}

/* Only a scheduler knows whether a tick was due between the end of a pause and this one. */
static void report_after_pause(irx__ticks *ticks, irx__job *job, const irx__occurrence *due,
                               bool gives_up)
{
    const int64_t until_ms = job->record.pause.until_ms;
    const int64_t period = gives_up ? 0 : due->next - due->tick;
    char text[IRX__TICK_TEXT_SIZE], what[IRX_ERROR_TEXT_MAX];
    if (until_ms > 0 && due->next > 0 && due->tick - due->window - period >= until_ms) {
        snprintf(what, sizeof what,
                 "is the first to be recorded since a pause ended at %s: any between were missed",
                 irx__tick_text(until_ms, text));
        report(ticks, job, gives_up ? due->next : due->tick, what);
    }
}

static const char *why_missed(const irx__ticks *ticks, const irx__occurrence *due,
                              const irx__tick_record *record)
{
    const irx__drain_note *drain = &ticks->pages[0].drain;
    /* That may have followed a downtime, but also a backlog under a leader. */
    if (!irx__tick_same_schedule(due, record)) {
        return "no leader had run them when the job's schedule changed";
    }
    if (record->next >= drain->from_ms && record->next <= drain->until_ms) {
        return "the last leader was draining, and no other was there to run them in time";
    }
    return record->next >= record->removal.at_ms && record->next <= record->removal.passed_ms
               ? "the job was removed meanwhile"
               : "no leader was there to run them in time";
}

void irx__report_before_write(irx__ticks *ticks, irx__job *job, const irx__occurrence *due,
                              bool gives_up)
{
    const irx__tick_record *record = &job->record;
    const int64_t last_missed = due->tick - (gives_up ? 0 : 1);
    const int64_t promised = irx__tick_promised(due, record);
    char text[IRX__TICK_TEXT_SIZE], what[IRX_ERROR_TEXT_MAX];
    if (!irx__tick_continues(due, record)) {
        return;
    }
    if (irx__tick_is_ahead(due, record, ticks->facts.wall_ms)) {
        report(ticks, job, record->is_brief ? record->next : record->tick,
               "is recorded, but lies in the future and is ignored: check the instances' clocks");
    } else if (promised == 0 || promised > last_missed - due->window) {
        return;
    } else if (irx__pause_spans(record, promised)) {
        report_after_pause(ticks, job, due, gives_up);
    } else {
        const bool is_paused =
            record->pause.from_ms > promised && record->pause.from_ms <= due->tick;
        snprintf(what, sizeof what, "was missed, as were any others %s %s: %s",
                 gives_up && !is_paused ? "up to" : "before",
                 irx__tick_text(is_paused ? record->pause.from_ms : due->tick, text),
                 why_missed(ticks, due, record));
        report(ticks, job, promised, what);
        if (is_paused) {
            report_after_pause(ticks, job, due, gives_up);
        }
    }
}

/* The record names only the last skipped tick. The process of the command that wrote it knew of no
 * earlier one, so it has neither counted nor reported this tick. */
static void report_covered_by_skip(irx__ticks *ticks, const irx__run *run,
                                   const irx__tick_record *record)
{
    const int64_t tick = run->due.tick;
    if (tick > record->tick) {
        irx__report_tick(
            ticks, run->call.job, tick, IRX_ESKIPPED,
            "was skipped, together with a later tick, because the job was still running");
    } else if (irx__steps_pass_over(record, tick)) {
        report(ticks, run->call.job, tick,
               "was not run: it was skipped, or a later tick was started first");
    }
}

/* Where the schedule is known, the leader has reported the gap already, unless it had no record to
 * measure it from. */
void irx__report_overtaken(irx__ticks *ticks, const irx__run *run, const irx__tick_record *record)
{
    const irx__occurrence *due = &run->due;
    const bool is_unnoticed = due->next == 0 || (run->is_first && IRX__RULE(TICK_FIRST));
    if (irx__pause_spans(record, due->tick) ||
        (record->schedule && !irx__tick_same_schedule(due, record))) {
        return;
    }
    if (irx__run_is_due(run) && is_unnoticed && due->window == 0 && due->tick > record->skipped &&
        irx__steps_pass_over(record, due->tick) && IRX__RULE(TICK_OVERTAKEN)) {
        report(ticks, run->call.job, due->tick, "was missed: a later tick was started first");
    } else if (ticks->facts.asks_once && due->window == 0 && due->tick < record->skipped) {
        report_covered_by_skip(ticks, run, record);
    }
}

void irx__report_removed(irx__ticks *ticks, irx__job *job)
{
    char text[IRX__TICK_TEXT_SIZE], what[IRX_ERROR_TEXT_MAX];
    snprintf(what, sizeof what, "was missed, as were any others up to %s, when the job was removed",
             irx__tick_text(job->record.removal.at_ms, text));
    report(ticks, job, job->record.misses.gaps->first, what);
}

void irx__report_left(irx__ticks *ticks, const irx__run *run)
{
    if (IRX__RULE(TICK_LEFT)) {
        report(ticks, run->call.job, run->due.tick,
               "was not recorded: the leader does not use the job ledger; check that it schedules "
               "this job");
    }
}

void irx__report_skipped(irx__ticks *ticks, const irx__run *run)
{
    irx_error error;
    const bool is_full = irx__ticks_queue_up(&run->options);
    /* A job that lags skips before each of its runs, and has been reported for that. */
    const bool is_known =
        run->call.job->slow_runs == IRX__LAGGING_RUNS && run->call.job->has_skipped;
    if (run->call.job->skip_term != ticks->facts.token.term && !ticks->facts.asks_once &&
        !is_known) {
        run->call.job->has_skipped = true;
        run->call.job->skip_term = ticks->facts.token.term;
        describe(&error, IRX_ESKIPPED, run->call.job->name, run->due.tick,
                 run->overlap.is_superseded ? "was skipped, as are all waiting ticks but the newest"
                 : is_full ? "was skipped, because too many ticks wait for the job's run; so may "
                             "further ones be"
                           : "was skipped, because the job is still running; so are further ticks "
                             "until that run ends");
        ticks->port.report(ticks->port.owner, &error);
    }
}

/* The part of a text around the byte `at`, in whole characters. */
static const char *excerpt(const char *text, size_t at, char part[EXCERPT_SIZE])
{
    const bool is_early = at < EXCERPT_BYTES * 3 / 4 || strlen(text) <= EXCERPT_BYTES;
    const char *from = is_early ? text : text + at - EXCERPT_BYTES / 2;
    while (((unsigned char)*from & 0xc0) == 0x80) {
        from++;
    }
    int length = (int)strnlen(from, EXCERPT_BYTES);
    while (((unsigned char)from[length] & 0xc0) == 0x80) {
        length--;
    }
    snprintf(part, EXCERPT_SIZE, "%s%.*s%s", is_early ? "" : "...", length, from,
             from[length] ? "..." : "");
    irx__make_printable(part);
    return part;
}

void irx__report_differing(irx__ticks *ticks, const irx__job *job, const char *own)
{
    const char *other = job->record.schedule;
    size_t at = 0;
    while (own[at] && own[at] == other[at]) {
        at++;
    }
    char name[EXCERPT_SIZE], here[EXCERPT_SIZE], there[EXCERPT_SIZE];
    irx_error error;
    irx__error_set(&error, IRX_ECONFIG,
                   "job \"%s\": the schedules differ: \"%s\" here, \"%s\" on the leader. The "
                   "leader's applies, so a failover can repeat or omit a run. Give all instances "
                   "one schedule, and use jitter instead of a random time",
                   excerpt(job->name, 0, name), excerpt(own, at, here), excerpt(other, at, there));
    ticks->port.report(ticks->port.owner, &error);
}

void irx__report_renamed(irx__ticks *ticks, const irx__job *job, const irx__job *former)
{
    char name[EXCERPT_SIZE], other[EXCERPT_SIZE], tick[IRX__TICK_TEXT_SIZE];
    irx_error error;
    irx__error_set(&error, IRX_ESKIPPED,
                   "job \"%s\" is taken for a new name of \"%s\", which has the same schedule and "
                   "is not scheduled here. It skips the ticks that ran under that name, up to %s",
                   excerpt(job->name, 0, name), excerpt(former->name, 0, other),
                   irx__tick_text(former->record.tick, tick));
    ticks->port.report(ticks->port.owner, &error);
}

void irx__report_no_lock(irx__ticks *ticks, const irx__run *run, const irx_error *why)
{
    irx_error error;
    irx__error_set(&error, why->code,
                   "job \"%.*s\" and any others run without a lock, so a run may overlap one that "
                   "a former leader has not finished: %s",
                   shown(run->call.job->name), run->call.job->name, why->text);
    ticks->port.report(ticks->port.owner, &error);
}

static void report_attempt(irx__ticks *ticks, irx__job *job, int64_t tick, const char *runner,
                           uint32_t attempt)
{
    char what[IRX_ERROR_TEXT_MAX];
    snprintf(what, sizeof what,
             "was interrupted: %s stopped or lost leadership before attempt %" PRIu32
             " finished, or could not record its end; the run may have finished",
             *runner ? runner : "its runner", attempt);
    report(ticks, job, tick, what);
}

void irx__report_interrupted(irx__ticks *ticks, irx__job *job)
{
    if (job->record.attempts.is_unstarted) {
        report(ticks, job, job->record.tick,
               "was interrupted before its function was called, because the job was removed or "
               "replaced. It runs if an instance has the job again in time");
    } else {
        report_attempt(ticks, job, job->record.tick, job->record.runner, job->record.attempt);
    }
}

void irx__report_manual_interrupted(irx__ticks *ticks, irx__job *job)
{
    const irx__manual_run *run = &job->record.manual;
    char what[IRX_ERROR_TEXT_MAX];
    snprintf(what, sizeof what,
             "was interrupted: %s stopped or lost leadership before this manual run finished",
             run->runner[0] ? run->runner : "its runner");
    report(ticks, job, run->at_ms, what);
}

void irx__report_dropped(irx__ticks *ticks, const irx__job *job)
{
    if (ticks->facts.now_ms < ticks->room.quiet_until_ms) {
        return;
    }
    ticks->room.quiet_until_ms = ticks->facts.now_ms + DROPS_QUIET_MS;
    irx_error error;
    irx__error_set(&error, IRX_EFULL,
                   "the job ledger is full: to make room for new jobs, the oldest records of "
                   "removed jobs are dropped, beginning with \"%.*s\"",
                   shown(job->name), job->name);
    ticks->port.report(ticks->port.owner, &error);
}

void irx__report_given_up(irx__ticks *ticks, irx__job *job, const char *why)
{
    char what[IRX_ERROR_TEXT_MAX];
    snprintf(what, sizeof what, "has failed: %s", why);
    report(ticks, job, job->record.tick, what);
}

void irx__report_tick(irx__ticks *ticks, const irx__job *job, int64_t tick, int code,
                      const char *what)
{
    irx_error error;
    describe(&error, code, job->name, tick, what);
    ticks->port.report(ticks->port.owner, &error);
}

void irx__report_run(irx__ticks *ticks, const irx__run *run, int code, const char *what)
{
    const int64_t manual_tick = run->manual.tick > 0 ? run->manual.tick : run->manual.at_ms;
    const int64_t tick = run->purpose == IRX__FOR_MANUAL ? manual_tick : run->due.tick;
    irx__report_tick(ticks, run->call.job, tick, code, what);
}

void irx__report_cut_short(irx__ticks *ticks, const irx__run *run)
{
    report_attempt(ticks, run->call.job, run->due.tick, ticks->facts.label, run->start.attempt);
}

void irx__report_left_open(irx__ticks *ticks, irx__job *job)
{
    char text[IRX__TICK_TEXT_SIZE], what[IRX_ERROR_TEXT_MAX];
    snprintf(what, sizeof what,
             "was interrupted, as were any others before %s that were still running: %s stopped or "
             "lost leadership",
             irx__tick_text(job->record.tick, text),
             job->record.runner[0] ? job->record.runner : "their runner");
    report(ticks, job, job->record.open, what);
}

void irx__describe_timeout(irx_error *error, const irx__call *call, int64_t tick, bool retries,
                           const char *cause)
{
    const bool was_started = call->job->record.tick == tick && retries;
    irx_error what;
    irx__error_set(&what, IRX_ETIMEOUT, "was not %s within %" PRId64 " ms: %s",
                   was_started ? "finished" : "run", call->grace_ms, cause);
    describe(error, IRX_ETIMEOUT, call->job->name, tick, what.text);
}

void irx__describe_delay(irx_error *error, const irx__run *run, const char *cause)
{
    char text[IRX_ERROR_TEXT_MAX];
    snprintf(text, sizeof text, "%s. It is made up later, unless a newer tick becomes due first",
             cause);
    irx__describe_timeout(error, &run->call, run->due.tick, run->options.retry, text);
}

void irx__describe_manual_timeout(irx_error *error, const irx__call *call, const char *cause)
{
    const char *job = call->job->name;
    irx__error_set(error, IRX_ETIMEOUT, "job \"%.*s\" was not started within %" PRId64 " ms: %s",
                   shown(job), job, call->grace_ms, cause);
}
