/* Words the problem of a poll. Its leader has judged it, in ticks/rules/poll_alarm.c. */
#include "features/problems/problem_rules.h"

#include <stdio.h>
#include <string.h>

enum {
    TAKEN_OVER_MS = 10000, /* by then a new leader has recorded the poll */
    RARE_MS = 60000
};

static bool is_noted_as(const char *poll, const char *noted)
{
    const size_t length = strlen(noted);
    const bool may_be_cut = length >= IRX__NOTE_NAME_CUT_LEAST && length <= IRX__NOTE_NAME_MAX;
    return strncmp(poll, noted, length) == 0 && (poll[length] == '\0' || may_be_cut);
}

/* A note lingers, and says less. It counts only if the record could not be written since. */
static void drop_notes(irx__problems *list, const irx__tick_record *record, bool is_failing)
{
    for (size_t i = list->count; i-- > 0;) {
        const irx__problem *problem = &list->items[i];
        if (problem->kind == IRX__PROBLEM_WORK_FAILING &&
            is_noted_as(record->poll_name, problem->name) &&
            (is_failing || problem->since_ms <= record->poll.written_ms)) {
            irx__problems_remove(list, i);
        }
    }
}

static const char *runner_of(const irx__problem_facts *facts)
{
    return facts->leader ? facts->leader : "no instance";
}

static bool has_failed_on_all(const irx__problem_facts *facts, const irx__poll_record *poll)
{
    bool has = facts->candidates.count > 0;
    for (size_t i = 0; i < facts->candidates.count; i++) {
        has = has && irx__member_set_has(&poll->failed_on, facts->candidates.ids[i]);
    }
    return has;
}

static void add_failed(irx__problems *list, const irx__problem_facts *facts, const char *name,
                       const irx__tick_record *record)
{
    const irx__command_place *place = &facts->place;
    const irx__failure *failure = record->failure;
    const bool is_everywhere = has_failed_on_all(facts, &record->poll);
    char why[IRX__ERROR_NAME_MAX + IRX__MESSAGE_MAX + 8] = "", everywhere[96] = "";
    if (failure && !facts->hides_errors) {
        const char *type = strcmp(failure->name, "Error") == 0 ? "" : failure->name;
        snprintf(why, sizeof why, "%s%s%s%s", *type ? ": " : "", type,
                 *failure->message ? ": " : "", failure->message);
    }
    if (is_everywhere && facts->candidates.count > 1) {
        snprintf(everywhere, sizeof everywhere,
                 ", and has failed on all %zu candidates, so moving it will not help",
                 facts->candidates.count);
    }
    char *remedy;
    const char *advice;
    if (record->poll.interval_ms >= RARE_MS) {
        remedy = IRX__REMEDY(place, "jobs", "--run", name);
        advice = "makes a pass now, without waiting for the interval";
    } else if (is_everywhere || !facts->leader) {
        remedy = IRX__REMEDY(place, "jobs");
        advice = "shows its last error, and the instance's log has them all";
    } else {
        remedy = IRX__GUARDED_REMEDY(place, "resign");
        advice = "lets another instance take over, which interrupts the leader's other work";
    }
    irx__problems_add(list, IRX__PROBLEM_WORK_FAILING, name, record->poll.owed_ms, remedy,
                      "The poll \"%s\" has had no success since a pass failed%s. It now runs on "
                      "%s%s. The command %s.",
                      name, why, runner_of(facts), everywhere, advice);
}

static void add_hung(irx__problems *list, const irx__problem_facts *facts, const char *name,
                     int64_t since_ms)
{
    irx__problems_add(list, IRX__PROBLEM_WORK_FAILING, name, since_ms,
                      IRX__GUARDED_REMEDY(&facts->place, "jobs", "--abort", name),
                      "The poll \"%s\" gets nothing done: a pass has neither ended nor made "
                      "progress. It now runs on %s. Give its queries a timeout, or call progress() "
                      "if the pass is healthy. The command aborts the pass.",
                      name, runner_of(facts));
}

static void add_blocked(irx__problems *list, const irx__problem_facts *facts, const char *name,
                        int64_t since_ms)
{
    irx__problems_add(list, IRX__PROBLEM_WORK_FAILING, name, since_ms,
                      IRX__REMEDY(&facts->place, "members"),
                      "The poll \"%s\" gets nothing done: no pass begins, as when an earlier one "
                      "ignores its abort. It now runs on %s, so restart that process. The command "
                      "lists the members.",
                      name, runner_of(facts));
}

void irx__judge_poll(irx__problems *list, const irx__problem_facts *facts, const char *name,
                     const irx__tick_record *record)
{
    if (record->is_unscheduled && facts->removed) {
        irx__problems_add(facts->removed, IRX__REMOVED_JOB, name, record->at_ms,
                          IRX__GUARDED_REMEDY(&facts->place, "jobs", "--reset", name),
                          "The leader does not have the poll \"%s\" any more. The command deletes "
                          "its record, with any pause.",
                          name);
    }
    const bool is_current =
        record->is_led || !facts->leader || facts->now_ms - facts->elected_ms < TAKEN_OVER_MS;
    const bool is_failing = record->poll.is_failing && is_current;
    drop_notes(list, record, is_failing);
    if (!is_failing || irx__pause_is_on(record, facts->now_ms)) {
        return;
    }
    if (record->poll.is_blocked && record->is_led) {
        add_blocked(list, facts, name, record->poll.owed_ms);
    } else if (record->poll.failed_on.count > 0 || record->outcome == IRX_JOB_FAILED) {
        add_failed(list, facts, name, record);
    } else {
        add_hung(list, facts, name, record->poll.owed_ms);
    }
}
