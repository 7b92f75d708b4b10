/* The problems of a job, judged by its record in the ledger. */
#include "features/problems/problem_rules.h"

#include <string.h>

typedef struct job {
    irx__problems *list;
    const irx__problem_facts *facts;
    const char *name;
    const irx__tick_record *record;
} job;

/* The ticks of runOnce need not be times, and the leader has no function to run for them. */
static bool has_scheduler(const job *j)
{
    return j->record->schedule;
}

static bool was_run_manually(const job *j, int64_t after_ms)
{
    return j->record->manual.outcome == IRX_JOB_DONE && j->record->manual.at_ms >= after_ms;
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
        remedy = IRX__REMEDY(place, "jobs", "--reset", j->name);
        advice = "No instance schedules the job. If it was removed, the command deletes its record";
    } else if (has_scheduler(j)) {
        remedy = IRX__REMEDY(place, "jobs", "--run", j->name, "--tick", text);
        advice = "The command runs that tick now";
    } else {
        remedy = IRX__REMEDY(place, "jobs");
        advice = "The command shows its recent runs";
    }
    irx__problems_add(j->list, kind, j->name, since_ms, remedy, "The job \"%s\" %s %s%s%s. %s.",
                      j->name, what, text, *why ? ": " : "", why, advice);
}

/* A failure lasts through later runs until one is done. A tick that has attempts left has not failed. */
static bool judge_failure(const job *j)
{
    const irx__tick_record *record = j->record;
    const bool is_open = record->outcome != IRX_JOB_FAILED || record->attempts.again_ms > 0;
    irx__past_run runs[IRX__RUNS_KEPT];
    const size_t count = irx__recent_runs(record, runs);
    const irx__past_run *newest = NULL, *oldest = NULL;
    for (size_t i = 0; i < count && runs[i].outcome != IRX_JOB_DONE; i++) {
        if (runs[i].outcome == IRX_JOB_FAILED && !(is_open && runs[i].tick == record->tick)) {
            oldest = &runs[i];
            newest = newest ? newest : oldest;
        }
    }
    if (!newest) {
        return false;
    }
    const irx__failure *failure =
        record->failure && record->failure->tick == newest->tick ? record->failure : NULL;
    const int64_t started_ms = newest != runs && has_scheduler(j) ? newest->tick : record->at_ms;
    const int64_t failed_ms = failure ? failure->at_ms : started_ms;
    if (was_run_manually(j, started_ms)) {
        return false;
    }
    char why[sizeof failure->name + sizeof ": " + sizeof failure->message] = "";
    if (failure) {
        const char *type = strcmp(failure->name, "Error") == 0 ? "" : failure->name;
        snprintf(why, sizeof why, "%s%s%s", type, *type && *failure->message ? ": " : "",
                 failure->message);
    }
    add_undone(j, IRX__PROBLEM_JOB_FAILED,
               oldest != newest && has_scheduler(j) ? oldest->tick : failed_ms, newest->tick,
               "failed at the tick", why);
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
        facts->now_ms - from_ms >= IRX__INTERRUPTED_MS && !was_run_manually(j, record->at_ms)) {
        add_undone(j, IRX__PROBLEM_JOB_FAILED, ended_ms, record->tick, "did not finish the tick",
                   "its instance stopped or lost the leadership");
    }
}

static void judge_gap(const job *j)
{
    static const char *const causes[IRX__GAP_CAUSES] = {
        [IRX__GAP_NO_LEADER] = "there was no leader",
        [IRX__GAP_STORE] = "the store failed",
        [IRX__GAP_RUNNING] = "an earlier run had not finished",
        [IRX__GAP_NOT_ASKED] = "the leader did not request it",
    };
    const irx__gap *gap = j->record->misses.gaps;
    if (gap->count > 0 && j->record->tick < gap->end - 1 && !was_run_manually(j, gap->end - 1)) {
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
        remedy = IRX__REMEDY(place, "jobs", "--reset", j->name);
        advice = "no instance schedules it. If it was removed, the command deletes its record";
    } else if (is_running(j->record) || j->record->is_blocked || j->record->attempts.again_ms > 0) {
        remedy = IRX__REMEDY(place, "jobs", "--abort", j->name);
        advice = "an earlier run has not finished. The command aborts that run";
    } else {
        remedy = IRX__REMEDY(place, "resign");
        advice = "the leader has not started it. The command lets another instance take over";
    }
    irx__problems_add(j->list, IRX__PROBLEM_JOB_OVERDUE, j->name, j->facts->now_ms - overdue_ms,
                      remedy, "The job \"%s\" is overdue: %s.", j->name, advice);
}

static int64_t longest_success_ms(const irx__tick_record *record)
{
    irx__past_run runs[IRX__RUNS_KEPT];
    int64_t longest_ms = 0;
    for (size_t i = irx__recent_runs(record, runs); i-- > 0;) {
        if (runs[i].outcome == IRX_JOB_DONE && runs[i].duration_ms > longest_ms) {
            longest_ms = runs[i].duration_ms;
        }
    }
    return longest_ms;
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
    const int64_t age_ms = j->facts->now_ms - started_ms;
    if (age_ms >= (skips >= IRX__SKIPPING_TICKS ? IRX__SKIPPING_MS : IRX__SKIPPING_ONCE_MS) &&
        age_ms >= 2 * longest_success_ms(record)) {
        irx__problems_add(j->list, IRX__PROBLEM_JOB_SKIPPING, j->name, started_ms,
                          IRX__REMEDY(&j->facts->place, "jobs", "--abort", j->name),
                          "The job \"%s\" skips its ticks, because one run has not finished. The "
                          "command aborts that run.",
                          j->name);
    }
}

void irx__judge_job(irx__problems *list, const irx__problem_facts *facts, const char *name,
                    const irx__tick_record *record)
{
    const job j = {list, facts, name, record};
    if (irx__pause_is_on(record, facts->now_ms)) {
        return;
    }
    if (!judge_failure(&j)) {
        judge_interruption(&j);
    }
    judge_gap(&j);
    judge_lateness(&j);
    judge_skips(&j);
}
