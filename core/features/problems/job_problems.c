/* The problems of a job, judged by its record in the ledger. */
#include "features/problems/problem_rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define START_OR_RESET                                                                             \
    "Start an instance that has it. If the job was removed, the command "                          \
    "deletes its record, and skips the ticks that are due"
#define ABORT_EFFECT "which is not attempted again"

typedef struct job {
    irx__problems *list;
    const irx__problem_facts *facts;
    const char *name;
    const irx__tick_record *record;
    irx__past_run runs[IRX__RUNS_KEPT];
    size_t undone; /* how many of these follow the last success */
    irx__older_runs older;
    int64_t longest_ms; /* of the recent successes; 0: none is known */
} job;

static void read_history(job *j)
{
    j->undone = irx__recent_runs(j->record, j->runs);
    j->older = irx__runs_before(j->record, IRX__RUNS_KEPT);
    j->longest_ms = j->older.success_ms;
    for (size_t i = j->undone; i-- > 0;) {
        if (j->runs[i].outcome == IRX_JOB_DONE) {
            const int64_t ms = j->runs[i].duration_ms > 0 ? j->runs[i].duration_ms : 1;
            j->longest_ms = ms > j->longest_ms ? ms : j->longest_ms;
            j->undone = i;
        }
    }
}

/* The ticks of runOnce need not be times, and the leader has no function to run for them. */
static bool has_scheduler(const job *j)
{
    return j->record->schedule;
}

/* Only the latest run is dated. An earlier one started at about its tick, if that is a time. */
static int64_t start_of(const job *j, int64_t tick)
{
    const irx__tick_record *record = j->record;
    const bool is_time =
        has_scheduler(j) || llabs(record->at_ms - record->tick) <= IRX_GRACE_DEFAULT_MS;
    return is_time && tick < record->tick ? tick : record->at_ms;
}

static int64_t first_undone(const job *j)
{
    return j->older.first > 0 ? j->older.first : j->runs[j->undone - 1].tick;
}

/* Like a scheduled run, a manual one makes up for no later tick than its own. */
static bool was_run_manually(const job *j, int64_t tick, int64_t after_ms)
{
    const irx__manual_run *run = &j->record->manual;
    return run->outcome == IRX_JOB_DONE && run->at_ms >= after_ms &&
           (run->tick == 0 || run->tick >= tick);
}

static bool is_running(const irx__tick_record *record)
{
    return record->outcome == IRX_JOB_RUNNING || record->manual.outcome == IRX_JOB_RUNNING;
}

static void add_undone(const job *j, irx__problem_kind kind, int64_t since_ms, int64_t tick,
                       const char *what, const char *why)
{
    const irx__command_place *place = &j->facts->place;
    char text[IRX__TICK_TEXT_SIZE];
    irx__tick_text(tick, text);
    char *remedy;
    const char *advice;
    if (j->record->is_unscheduled) {
        remedy = IRX__GUARDED_REMEDY(place, "jobs", "--reset", j->name);
        advice = "No instance schedules it. " START_OR_RESET;
    } else if (has_scheduler(j)) {
        remedy = IRX__GUARDED_REMEDY(place, "jobs", "--run", j->name, "--tick", text);
        advice = kind == IRX__PROBLEM_JOB_MISSED
                     ? "The command runs that tick now, and no other"
                     : "The command runs that tick again, which repeats any work that it had done";
    } else {
        remedy = IRX__REMEDY(place, "jobs");
        advice = "The command shows its recent runs";
    }
    irx__problems_add(j->list, kind, j->name, since_ms, remedy, "The job \"%s\" %s %s%s%s. %s.",
                      j->name, what, text, *why ? ": " : "", why, advice);
}

/* IRX__NO_TICK: none since the last success. A tick that has attempts left has not failed. */
static int64_t last_failed(const job *j)
{
    const irx__tick_record *record = j->record;
    const bool is_open = record->outcome != IRX_JOB_FAILED || record->attempts.again_ms > 0;
    for (size_t i = 0; i < j->undone; i++) {
        if (j->runs[i].outcome == IRX_JOB_FAILED && !(is_open && j->runs[i].tick == record->tick)) {
            return j->runs[i].tick;
        }
    }
    return j->older.failed > 0 ? j->older.failed : IRX__NO_TICK;
}

/* A failure lasts through later runs until one is done. */
static bool judge_failure(const job *j)
{
    const int64_t tick = last_failed(j);
    if (tick == IRX__NO_TICK || was_run_manually(j, tick, start_of(j, tick))) {
        return false;
    }
    const irx__failure *failure = j->record->failure;
    const int64_t first = first_undone(j);
    char why[IRX__ERROR_NAME_MAX + IRX__MESSAGE_MAX + 32] = "";
    if (failure && failure->tick >= first && !j->facts->hides_errors) {
        const char *type = strcmp(failure->name, "Error") == 0 ? "" : failure->name;
        const bool is_other = failure->tick != tick && (*type || *failure->message);
        snprintf(why, sizeof why, is_other ? "its latest error is \"%s%s%s\"" : "%s%s%s", type,
                 *type && *failure->message ? ": " : "", failure->message);
    }
    const bool is_dated = failure && failure->tick == tick && first == tick;
    add_undone(j, IRX__PROBLEM_JOB_FAILED, is_dated ? failure->at_ms : start_of(j, first), tick,
               "failed at the tick", why);
    return true;
}

/* A rolling deploy can interrupt several runs too, so the job first gets time for a success. */
static bool judge_repeated_interruptions(const job *j)
{
    const irx__tick_record *record = j->record;
    if (record->interruptions + (record->outcome == IRX_JOB_INTERRUPTED) < IRX__INTERRUPTIONS) {
        return false;
    }
    int64_t tick = first_undone(j);
    const int64_t since_ms = start_of(j, tick);
    const int64_t age_ms = j->facts->now_ms - since_ms;
    const bool is_dated = since_ms != record->at_ms;
    for (size_t i = j->undone; i-- > 0;) {
        tick = j->runs[i].outcome == IRX_JOB_INTERRUPTED ? j->runs[i].tick : tick;
    }
    if ((is_dated && (age_ms < IRX__INTERRUPTED_MS || age_ms < 2 * j->longest_ms)) ||
        was_run_manually(j, tick, start_of(j, tick))) {
        return false;
    }
    add_undone(j, IRX__PROBLEM_JOB_FAILED, since_ms, tick, "did not finish the tick",
               "its instances keep stopping or losing the leadership while it runs");
    return true;
}

/* After a deploy, the new leader gets time to repeat the run or to start the next one. */
static void judge_interruption(const job *j)
{
    const irx__tick_record *record = j->record;
    const irx__problem_facts *facts = j->facts;
    const int64_t ended_ms = record->at_ms + (record->duration_ms > 0 ? record->duration_ms : 0);
    const int64_t from_ms = ended_ms > facts->elected_ms ? ended_ms : facts->elected_ms;
    if (record->outcome == IRX_JOB_INTERRUPTED &&
        (facts->leaderless_ms == 0 || facts->is_between_ticks) &&
        facts->now_ms - from_ms >= IRX__INTERRUPTED_MS &&
        !was_run_manually(j, record->tick, record->at_ms)) {
        add_undone(
            j, IRX__PROBLEM_JOB_FAILED, ended_ms, record->tick, "did not finish the tick",
            "its instance stopped or lost the leadership, although the run may have finished");
    }
}

static void judge_gap(const job *j)
{
    static const char *const causes[IRX__GAP_CAUSES] = {
        [IRX__GAP_NO_LEADER] = "there was no leader",
        [IRX__GAP_STORE] = "the store failed",
        [IRX__GAP_RUNNING] = "an earlier run had not finished",
        [IRX__GAP_NOT_ASKED] = "the leader lacked the job, or was blocked",
    };
    const irx__gap *gap = j->record->misses.gaps;
    if (gap->count > 0 && j->record->tick < gap->end - 1 &&
        irx__last_success(j->record) < gap->first &&
        !was_run_manually(j, gap->first, gap->end - 1)) {
        add_undone(j, IRX__PROBLEM_JOB_MISSED, has_scheduler(j) ? gap->first : j->record->at_ms,
                   gap->first,
                   gap->count > 1 ? "missed several ticks, beginning with" : "missed the tick",
                   causes[gap->cause]);
    }
}

static void judge_lateness(const job *j)
{
    const irx__command_place *place = &j->facts->place;
    const int64_t overdue_ms = irx__overdue_ms(j->record, j->facts->now_ms);
    if (overdue_ms < IRX__OVERDUE_MS) {
        return;
    }
    char *remedy;
    const char *advice;
    if (j->facts->leaderless_ms > 0) {
        remedy = IRX__REMEDY(place, "members");
        advice = "there is no leader. The command lists the members";
    } else if (j->record->is_unscheduled) {
        remedy = IRX__GUARDED_REMEDY(place, "jobs", "--reset", j->name);
        advice = "no instance schedules it. " START_OR_RESET;
    } else if (j->record->awaits_drain && !is_running(j->record)) {
        remedy = IRX__REMEDY(place, "jobs");
        advice = "the leader is draining, so it waits for the next leader. The command shows any "
                 "job that is still running";
    } else if (is_running(j->record) || j->record->is_blocked || j->record->attempts.again_ms > 0) {
        remedy = IRX__GUARDED_REMEDY(place, "jobs", "--abort", j->name);
        advice = "an earlier run has not finished. The command aborts that run, " ABORT_EFFECT;
    } else {
        remedy = IRX__GUARDED_REMEDY(place, "resign");
        advice = "the leader has not started it. The command lets another instance take over, "
                 "which interrupts the leader's other work";
    }
    irx__problems_add(j->list, IRX__PROBLEM_JOB_OVERDUE, j->name, j->facts->now_ms - overdue_ms,
                      remedy, "The job \"%s\" is overdue: %s.", j->name, advice);
}

/* Whether a run is unusually long, given that `ticks` later ones have come due during it. */
static bool outlasts_ticks(const job *j, int64_t age_ms, int64_t ticks)
{
    return age_ms >= (ticks >= IRX__SKIPPING_TICKS ? IRX__SKIPPING_MS : IRX__SKIPPING_ONCE_MS) &&
           age_ms >= 2 * j->longest_ms;
}

/* A job whose runs always outlast its period skips ticks by design. */
static void judge_skips(const job *j)
{
    const irx__tick_record *record = j->record;
    const bool is_manual = record->outcome != IRX_JOB_RUNNING;
    const int64_t started_ms = is_manual ? record->manual.at_ms : record->at_ms;
    const int64_t span = record->skipped - (is_manual ? started_ms : record->tick);
    if (!is_running(record) || span <= 0) {
        return;
    }
    const int64_t period = record->next - record->skipped;
    const int64_t skips = period > 0 ? span / period : record->skips;
    if (outlasts_ticks(j, j->facts->now_ms - started_ms, skips)) {
        irx__problems_add(j->list, IRX__PROBLEM_JOB_SKIPPING, j->name, started_ms,
                          IRX__GUARDED_REMEDY(&j->facts->place, "jobs", "--abort", j->name),
                          "The job \"%s\" skips its ticks, because one run has not finished. The "
                          "command aborts that run, " ABORT_EFFECT
                          ". Skipped ticks are not made up.",
                          j->name);
    }
}

/* A run that holds no tick up: its job allows overlap, or is not due again yet. */
static void judge_hang(const job *j)
{
    const irx__tick_record *record = j->record;
    int64_t running = 0, tick = record->tick;
    for (size_t i = 0; i < j->undone; i++) {
        if (j->runs[i].outcome == IRX_JOB_RUNNING) {
            running++;
            tick = j->runs[i].tick;
        }
    }
    if (running == 0 || j->facts->leaderless_ms > 0) {
        return;
    }
    if (j->older.first > 0 && record->open != IRX__NO_TICK && record->open < tick) {
        tick = record->open > j->older.first ? record->open : j->older.first;
    }
    /* A tick that a new leader catches up on is older than its run. */
    const int64_t started_ms = start_of(j, tick);
    const int64_t since_ms = started_ms > j->facts->elected_ms ? started_ms : j->facts->elected_ms;
    const int64_t age_ms = j->facts->now_ms - since_ms;
    /* Without a success to compare with, runs may overlap by design. */
    const bool is_known = j->longest_ms > 0;
    if (outlasts_ticks(j, age_ms, is_known ? running - 1 : 0) &&
        (running > 1 || (is_known && age_ms >= IRX__LONE_RUN_FACTOR * j->longest_ms))) {
        irx__problems_add(
            j->list, IRX__PROBLEM_JOB_OVERDUE, j->name, since_ms,
            IRX__GUARDED_REMEDY(&j->facts->place, "jobs", "--abort", j->name),
            "The job \"%s\" is overdue: a run has lasted unusually long, and no later "
            "one has succeeded. The command aborts its runs, which are not attempted again.",
            j->name);
    }
}

bool irx__tick_needs_rerun(const irx__tick_record *record, int64_t tick)
{
    job j = {.record = record};
    read_history(&j);
    if (tick <= irx__last_success(record) || record->manual.outcome == IRX_JOB_RUNNING) {
        return false;
    }
    for (const irx__gap *gap = record->misses.gaps; gap < record->misses.gaps + IRX__GAPS_KEPT;
         gap++) {
        if (gap->count > 0 && tick >= gap->first && tick < gap->end && tick != record->tick) {
            return !was_run_manually(&j, tick, gap->end - 1);
        }
    }
    const bool is_open = record->outcome == IRX_JOB_RUNNING || record->attempts.again_ms > 0;
    return j.undone > 0 && tick >= first_undone(&j) &&
           (tick < record->tick || (tick == record->tick && !is_open)) &&
           !was_run_manually(&j, tick, start_of(&j, tick));
}

void irx__judge_job(irx__problems *list, const irx__problem_facts *facts, const char *name,
                    const irx__tick_record *record)
{
    job j = {.list = list, .facts = facts, .name = name, .record = record};
    /* Just after an election, a standby may still turn out to have the job. */
    if (record->is_retired && record->is_unscheduled && facts->removed) {
        irx__problems_add(
            facts->removed, IRX__REMOVED_JOB, name, record->at_ms,
            IRX__GUARDED_REMEDY(&facts->place, "jobs", "--reset", name),
            "The leader no longer has the job \"%s\". If it was removed on "
            "purpose, the command deletes its record, with its history and any pause.",
            name);
    }
    if (record->is_retired || irx__pause_is_on(record, facts->now_ms)) {
        return;
    }
    read_history(&j);
    judge_gap(&j);
    const size_t count = list->count;
    if (j.undone > 0 && !judge_failure(&j) && !judge_repeated_interruptions(&j)) {
        judge_interruption(&j);
    }
    judge_lateness(&j);
    judge_skips(&j);
    if (list->count == count) {
        judge_hang(&j);
    }
}
