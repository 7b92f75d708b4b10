/* The problems of an election, of its members and of its feeds. A message depends neither on who asks
 * nor on when, so that all members give the same answer. */
#include "features/problems/problem_rules.h"

#include <string.h>

static bool has_lasted(const irx__problem_facts *facts, int64_t since_ms, int64_t limit_ms)
{
    return since_ms > 0 && facts->now_ms - since_ms >= limit_ms;
}

/* ---- the election ---------------------------------------------------------------------------- */

bool irx__is_cut_off(const irx__problem_facts *facts)
{
    return has_lasted(facts, facts->unanswered_ms, IRX__UNREACHABLE_MS);
}

void irx__add_unreachable(irx__problems *list, const irx__problem_facts *facts)
{
    irx__problems_add(list, IRX__PROBLEM_STORE_UNREACHABLE, facts->place.name, facts->unanswered_ms,
                      IRX__REMEDY(&facts->place, "doctor"),
                      "The store does not answer this process, or refuses its requests. The "
                      "command tests the connection.");
}

void irx__add_unusable_ledger(irx__problems *list, const irx__problem_facts *facts,
                              int64_t since_ms, const char *why)
{
    irx__problems_add(
        list, IRX__PROBLEM_STORE_UNREACHABLE, facts->place.name, since_ms,
        IRX__REMEDY(&facts->place, "jobs"),
        "Jobs and polls cannot be recorded, because %s. The command reads the ledger again.",
        facts->hides_errors ? "their ledger is unusable" : why);
}

/* Since when nobody has led, if that is too long; else 0. The last renewal is dated by another clock, so
 * it counts only once this member has itself seen more than a handover. */
static int64_t vacant_since(irx__problems *list, const irx__problem_facts *facts)
{
    const bool is_dated = facts->renewed_ms > 0 && facts->renewed_ms < facts->leaderless_ms;
    const int64_t since_ms = is_dated ? facts->renewed_ms : facts->leaderless_ms;
    if (has_lasted(facts, facts->leaderless_ms, IRX__HANDOVER_MS) &&
        has_lasted(facts, since_ms, IRX__LEADERLESS_MS)) {
        return since_ms;
    }
    list->is_undecided = list->is_undecided || since_ms > 0 || facts->unanswered_ms > 0;
    return 0;
}

void irx__judge_election(irx__problems *list, const irx__problem_facts *facts)
{
    if (irx__is_cut_off(facts)) {
        irx__add_unreachable(list, facts);
        return;
    }
    const int64_t since_ms = facts->is_between_ticks ? 0 : vacant_since(list, facts);
    if (since_ms > 0) {
        irx__problems_add(
            list, IRX__PROBLEM_NO_LEADER, facts->place.name, since_ms,
            IRX__REMEDY(&facts->place, "members"),
            "No instance leads, so no leader work runs. %s. The command lists the members.",
            facts->awaits_lease
                ? "The candidates are waiting for a former lease to end, as after an "
                  "outage of the store. Leave them running: one is about to be elected"
                : "After an outage of the store, wait for one lease. Otherwise start or "
                  "restart a candidate, unless its log shows that the store refuses writes");
    }
}

static void add_failing_queue(irx__problems *list, const irx__command_place *place,
                              const char *label, const irx__row_note *note)
{
    const bool is_group = note->kind == IRX__NOTE_GROUP_FAILING;
    irx__problems_add(list, IRX__PROBLEM_WORK_FAILING, note->name, note->since_ms,
                      is_group ? IRX__REMEDY(place, "status")
                               : IRX__GUARDED_REMEDY(place, "resign"),
                      "Adds to the queue \"%s\" keep failing or hang on %s, whose log has the "
                      "cause. Check the queue's server first. If it is healthy and the log names "
                      "no other remedy, restart that process%s.",
                      irx__row_note_queue(note), label,
                      is_group ? ". The command lists the owners"
                               : ", or let another instance try with the command, which "
                                 "interrupts the leader's other work");
}

void irx__judge_note(irx__problems *list, const irx__problem_facts *facts, const char *label,
                     const irx__row_note *note)
{
    const irx__command_place *place = &facts->place;
    const char *name = note->name[0] ? note->name : place->name;
    if (note->kind == IRX__NOTE_FAILING && facts->has_moved) {
        irx__problems_add(list, IRX__PROBLEM_WORK_FAILING, name, note->since_ms,
                          IRX__REMEDY(place, "status"),
                          "The leader work \"%s\" kept failing on %s, whose log has the errors. "
                          "Another instance leads now, which the command shows. If the work has "
                          "stalled there and ignores its abort, restart that process. Otherwise "
                          "this clears by itself.",
                          name, label);
        return;
    }
    if (irx__row_note_queue(note)) {
        add_failing_queue(list, place, label, note);
        return;
    }
    switch (note->kind) {
    case IRX__NOTE_FAILING:
        irx__problems_add(list, IRX__PROBLEM_WORK_FAILING, name, note->since_ms,
                          IRX__GUARDED_REMEDY(place, "resign"),
                          "The leader work \"%s\" keeps failing on %s, whose log has the "
                          "errors. The command lets another instance take over, which interrupts "
                          "the leader's other work.",
                          name, label);
        break;
    case IRX__NOTE_GROUP_FAILING:
        irx__problems_add(list, IRX__PROBLEM_WORK_FAILING, name, note->since_ms,
                          IRX__REMEDY(place, "status"),
                          "The listing of keys, or the work of some partitions or keys, keeps "
                          "failing on %s, whose log has their names and the errors. The command "
                          "lists the owners.",
                          label);
        break;
    case IRX__NOTE_STALLED:
        if (!irx__stall_has_expired(note, facts->now_ms)) {
            irx__problems_add(list, IRX__PROBLEM_WORK_FAILING, label[0] ? label : place->name,
                              note->since_ms, IRX__REMEDY(place, "members"),
                              "The application of the candidate %s is stalled, so it cannot take "
                              "over any work. It hangs in a call, or its event loop is blocked. "
                              "Restart that process. The command lists the members.",
                              label);
        }
        break;
    case IRX__NOTE_LACKING:
        if (!note->name[0]) {
            irx__problems_add(
                list, IRX__PROBLEM_JOB_CONFLICT, name, note->since_ms,
                IRX__REMEDY(place, "members"),
                "The leader may lack supervised work of %s, whose log has the "
                "details. Move the work that differs to another election, or give all "
                "candidates the same work. The command lists the members.",
                label);
            break;
        }
        irx__problems_add(
            list, IRX__PROBLEM_JOB_CONFLICT, name, note->since_ms, IRX__REMEDY(place, "members"),
            "The leader lacks the supervised work \"%s\" of %s, so nobody runs it. "
            "That instance's log says why it cannot take over. Move the work that differs "
            "to another election, or give all candidates the same work. The command lists "
            "the members.",
            name, label);
        break;
    case IRX__NOTE_CONFLICT:
        irx__problems_add(
            list, IRX__PROBLEM_JOB_CONFLICT, name, note->since_ms, IRX__REMEDY(place, "jobs"),
            "A candidate has jobs that the leader lacks, so they cannot run. Its log "
            "says why it cannot take over. Move the work that differs to another "
            "election, or give all candidates the same work. The command names the jobs that "
            "differ.");
        break;
    case IRX__NOTE_LOSS:
        irx__problems_add(list, IRX__PROBLEM_STORE_LOST_DATA, name, note->since_ms,
                          IRX__REMEDY(place, "doctor"),
                          "The store has lost data of this election, so work may have run twice. "
                          "The command checks the store's settings.");
        break;
    default: irx__judge_relayed(list, facts, note); break;
    }
}

void irx__judge_partitions(irx__problems *list, const irx__problem_facts *facts, size_t unowned,
                           size_t unworked, int64_t since_ms)
{
    if (unowned + unworked == 0) {
        return;
    }
    if (!has_lasted(facts, since_ms, IRX__PARTITION_IDLE_MS)) {
        list->is_undecided = true;
        return;
    }
    irx__problems_add(list, IRX__PROBLEM_PARTITION_IDLE, facts->place.name, since_ms,
                      IRX__REMEDY(&facts->place, "status"),
                      "Partitions are not worked on: %d without an owner, and %d whose handler "
                      "fails or is missing. The command lists them and their owners.",
                      (int)unowned, (int)unworked);
}

/* ---- feeds ----------------------------------------------------------------------------------- */

static int64_t first_known(int64_t first_ms, int64_t second_ms, int64_t third_ms)
{
    return first_ms > 0 ? first_ms : second_ms > 0 ? second_ms : third_ms;
}

static char *show_feed(const irx__problem_facts *facts, const char *name)
{
    char parent[IRX_NAME_MAX + 1];
    irx__command_place place = facts->place;
    const size_t length = strlen(place.name) - strlen(IRX__FEED_INFIX) - strlen(name);
    snprintf(parent, sizeof parent, "%.*s", (int)length, place.name);
    place.name = parent;
    return *name == '-' ? IRX__REMEDY(&place, "feeds", "--", name)
                        : IRX__REMEDY(&place, "feeds", name);
}

static void judge_failing_feed(irx__problems *list, const irx__problem_facts *facts,
                               const char *name, const irx__feed_report *report)
{
    static const char command[] = "interrex feeds ";
    /* An owner of version 0.5 dates only its latest error. */
    const int64_t since_ms =
        first_known(report->failing_at_ms, report->progress_at_ms, facts->elected_ms);
    if (!report->is_stopped && since_ms > 0 && !has_lasted(facts, since_ms, IRX__FEED_FAILING_MS)) {
        return;
    }
    /* The owner's remedy names the store, and is code where no command can do it. */
    const bool has_own = facts->place.url && report->advice && report->remedy &&
                         strncmp(report->remedy, command, sizeof command - 1) == 0;
    const char *error = report->cause ? report->cause : report->error;
    irx__problems_add(
        list, report->is_stopped ? IRX__PROBLEM_FEED_STOPPED : IRX__PROBLEM_FEED_FAILING, name,
        first_known(since_ms, report->error_at_ms, facts->now_ms),
        has_own ? strdup(report->remedy) : show_feed(facts, name),
        "The feed \"%s\" %s%s%.500s. %.500s%s", name,
        report->is_stopped ? "is stopped" : "keeps failing", facts->hides_errors ? "" : ": ",
        facts->hides_errors ? "" : error,
        has_own ? report->advice : "The command shows the error and any way to continue",
        has_own ? ":" : ".");
}

static void judge_owned_feed(irx__problems *list, const irx__problem_facts *facts, const char *name,
                             const irx__feed_report *report)
{
    const int64_t full_ms =
        first_known(report->full_at_ms, report->progress_at_ms, facts->elected_ms);
    const int64_t complete_ms =
        first_known(report->complete_at_ms, report->progress_at_ms, facts->now_ms);
    if (report->is_failing) {
        judge_failing_feed(list, facts, name, report);
    } else if (has_lasted(facts, report->crashing_at_ms, IRX__FEED_FAILING_MS)) {
        irx__problems_add(
            list, IRX__PROBLEM_FEED_FAILING, name, report->crashing_at_ms, show_feed(facts, name),
            "The owners of the feed \"%s\" keep crashing or losing their lease before "
            "it makes progress. Read their logs: the next event may be the cause. The "
            "command shows its position.",
            name);
    } else if (report->is_hung) {
        irx__problems_add(
            list, IRX__PROBLEM_FEED_HUNG, name, complete_ms,
            IRX__GUARDED_REMEDY(&facts->place, "resign"),
            "The source of the feed \"%s\" neither yields nor reports progress. The "
            "command restarts it from the stored position, on another instance if there is one.",
            name);
    } else if (report->is_full && has_lasted(facts, full_ms, IRX__FEED_FULL_MS)) {
        irx__problems_add(list, IRX__PROBLEM_FEED_FULL, name, full_ms, show_feed(facts, name),
                          "The feed \"%s\" waits for room in its queue. Start or add workers. The "
                          "command shows its position.",
                          name);
    } else if (has_lasted(facts, report->untaken_at_ms, IRX__FEED_FULL_MS)) {
        irx__problems_add(list, IRX__PROBLEM_FEED_FULL, name, report->untaken_at_ms,
                          show_feed(facts, name),
                          "Jobs are due in the queue of the feed \"%s\", and no worker has taken "
                          "or run any for %d min. Start its workers. This clears when one takes a "
                          "job. The command shows the feed's position.",
                          name, IRX__FEED_FULL_MS / 60000);
    } else if (report->has_lag && report->lag_ms >= IRX__FEED_BEHIND_MS) {
        irx__problems_add(list, IRX__PROBLEM_FEED_BEHIND, name, complete_ms, show_feed(facts, name),
                          "The feed \"%s\" is %.0f min behind its source. Repeat the command to "
                          "see whether it is catching up.",
                          name, (double)report->lag_ms / 60e3);
    }
}

static bool is_recent(const irx__problem_facts *facts, int64_t at_ms)
{
    return at_ms > 0 && !has_lasted(facts, at_ms, IRX__LOSS_NOTED_MS);
}

/* The feed runs on through all of these. They share a kind, so only the gravest is listed. */
static void judge_losses(irx__problems *list, const irx__problem_facts *facts, const char *name,
                         const irx__feed_report *report)
{
    const bool is_reading = !report->is_stopped && !report->is_full; /* else it sees no growth */
    if (is_recent(facts, report->source_lost_at_ms)) {
        irx__problems_add(list, IRX__PROBLEM_STORE_LOST_DATA, name, report->source_lost_at_ms,
                          show_feed(facts, name),
                          "The stream of the feed \"%s\" has lost entries that the feed had "
                          "counted and not delivered, so they get no job. Add them again if you "
                          "can. This clears after %d min. The command shows their range.",
                          name, IRX__LOSS_NOTED_MS / 60000);
    } else if (is_reading && has_lasted(facts, report->rewound_at_ms, IRX__REWOUND_MS)) {
        irx__problems_add(list, IRX__PROBLEM_STORE_LOST_DATA, name, report->rewound_at_ms,
                          show_feed(facts, name),
                          "The stream of the feed \"%s\" has gone back and has not grown since, so "
                          "the feed may be reading an old copy. Check its database. This clears "
                          "when the stream gets a new entry, or its lost ones return. The command "
                          "shows the positions.",
                          name);
    } else if (is_recent(facts, report->lost_at_ms)) {
        irx__problems_add(
            list, IRX__PROBLEM_STORE_LOST_DATA, name, report->lost_at_ms, show_feed(facts, name),
            "The queue's store has lost the position of the feed \"%s\", so jobs are "
            "added again. If its stream is in that store too, the waiting jobs in between are "
            "lost instead. Check its persistence. The command shows the positions.",
            name);
    }
}

/* The command purge reads its name as a pattern, and keeps an election that has members again. */
static char *purge_feed(const irx__problem_facts *facts)
{
    char pattern[2 * IRX_NAME_MAX + 1] = "", *end = pattern;
    irx__command_place place = facts->place;
    for (const char *from = place.name; *from; from++) {
        if (strchr("*?[\\", *from)) {
            *end++ = '\\';
        }
        *end++ = *from;
    }
    place.name = pattern;
    return IRX__REMEDY(&place, "purge");
}

void irx__judge_feed(irx__problems *list, const irx__problem_facts *facts, const char *name,
                     const irx__feed_report *report)
{
    if (facts->is_retired && facts->removed) {
        irx__problems_add(facts->removed, IRX__REMOVED_FEED, name, facts->renewed_ms,
                          purge_feed(facts),
                          "No instance has the feed \"%s\" any more. The command deletes its "
                          "record. Its position stays in the queue's store.",
                          name);
    }
    if (facts->is_retired || irx__is_cut_off(facts)) {
        return;
    }
    judge_losses(list, facts, name, report);
    const int64_t since_ms = vacant_since(list, facts);
    if (since_ms == 0) {
        judge_owned_feed(list, facts, name, report);
        return;
    }
    irx__problems_add(list, IRX__PROBLEM_FEED_UNOWNED, name, since_ms,
                      IRX__REMEDY(&facts->place, "members"),
                      "No instance runs the feed \"%s\". Start one that has it, or if the feed was "
                      "removed, delete its election with interrex purge. The command lists its "
                      "members.",
                      name);
}
