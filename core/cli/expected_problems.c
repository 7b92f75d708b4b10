/* Words what `check --expect` has found. It must never claim more than the store shows, nor leave any advice
 * to delete the record of expected work. */
#include "cli/check.h"
#include "features/feeds/feed_report.h"
#include "features/jobs/jobs.h"
#include "features/problems/problems.h"
#include "runtime/view.h"

#include <string.h>

#define DEPLOY_OR_DROP "or drop its --expect if it was removed on purpose"

/* ---- the known names ------------------------------------------------------------------------- */

typedef struct known {
    char text[600]; /* it shares a message with a name of 1 KiB */
    size_t omitted;
} known;

static void add_known(known *names, const char *name)
{
    const size_t used = strlen(names->text), room = sizeof names->text - used;
    if (strlen(name) + sizeof ", \"\"" > room) {
        names->omitted++;
    } else {
        snprintf(names->text + used, room, "%s\"%s\"", used > 0 ? ", " : "", name);
    }
}

static void add_known_job(void *names, const char *job, const irx__tick_record *record)
{
    (void)record;
    add_known(names, job);
}

static void add_unrecorded(cli_checked *all, size_t count, const cli_expected *it,
                           const irx__command_place *place)
{
    known names = {0};
    bool has_all_feeds = true;
    for (const cli_checked *c = all; c < all + count; c++) {
        has_all_feeds = has_all_feeds && c->has_all_feeds;
        for (const cli_observer *feed = c->feeds; feed; feed = feed->next) {
            if (cli_feed_exists(feed)) {
                add_known(&names, irx__feed_name_in(irx__view_of(feed->election)->settings.name,
                                                    irx__view_of(c->election)->settings.name));
            }
        }
        irx__jobs_each(c->election, add_known_job, &names);
    }
    char more[40] = "";
    if (names.omitted > 0) {
        snprintf(more, sizeof more, "%s%zu more", *names.text ? " and " : "", names.omitted);
    }
    irx__problems_add(
        &all->problems, IRX__MISSING_WORK, it->name, it->since_ms, IRX__REMEDY(place, "members"),
        "No job, poll or feed \"%s\" is recorded in %s. Known names%s: %s%s. Correct the name, or "
        "deploy "
        "an instance that has it. Loops are never recorded. %s. The command lists the "
        "instances.",
        it->name, count > 1 ? "any of these elections" : "this election",
        has_all_feeds ? "" : ", apart from unlisted feeds",
        *names.text || *more ? names.text : "none", more,
        all->class->has_value ? "A new job is recorded once an instance that has it leads"
                              : "This store records no jobs");
}

/* ---- the lists ------------------------------------------------------------------------------- */

static void drop(irx__problems *list, const char *name, irx__problem_kind first,
                 irx__problem_kind last)
{
    for (size_t i = list->count; i-- > 0;) {
        const irx__problem *problem = &list->items[i];
        if (problem->kind >= first && problem->kind <= last && strcmp(problem->name, name) == 0) {
            irx__problems_remove(list, i);
        }
    }
    irx__problems_sort(list);
}

/* Work that has moved to another election, or from a job to a feed, leaves a record that may go. */
static void drop_deletions(cli_checked *c, const cli_expected *it, cli_presence presence)
{
    const bool is_found = presence >= CLI_WORK_UNDECLARED;
    if (!is_found || (c == it->where && it->is_feed)) {
        drop(&c->removed, it->name, IRX__REMOVED_FEED, IRX__REMOVED_FEED);
    }
    if (!is_found || (c == it->where && !it->is_feed)) {
        drop(&c->removed, it->name, IRX__REMOVED_JOB, IRX__REMOVED_JOB);
    }
    /* These are effects of the absence, and their advice is to purge or to reset. */
    if (presence == CLI_WORK_UNOWNED || presence == CLI_WORK_UNSCHEDULED) {
        drop(&c->problems, it->name, IRX__PROBLEM_FEED_UNOWNED, IRX__PROBLEM_FEED_UNOWNED);
    }
    if (presence == CLI_WORK_UNSCHEDULED) {
        drop(&c->problems, it->name, IRX__PROBLEM_JOB_SKIPPING, IRX__PROBLEM_JOB_MISSED);
    }
}

static bool is_store_unreachable(const cli_checked *all, size_t count)
{
    for (const cli_checked *c = all; c < all + count; c++) {
        if (c->problems.count > 0 && c->problems.items->kind == IRX__PROBLEM_STORE_UNREACHABLE) {
            return true;
        }
    }
    return false;
}

static void report(cli_checked *all, size_t count, const cli_expected *it, cli_presence presence)
{
    cli_checked *c = all + (it->where - all);
    const irx__command_place place =
        irx__command_place_of(&irx__view_of(c->election)->settings, c->url.shown);
    const char *cause = NULL;
    switch (presence) {
    case CLI_WORK_UNRECORDED: add_unrecorded(all, count, it, &place); break;
    case CLI_WORK_UNREAD:
        irx__problems_add(&c->problems, IRX__MISSING_WORK, it->name, it->since_ms,
                          IRX__REMEDY(&place, "doctor"),
                          "The expected work \"%s\" cannot be found, because the store does not "
                          "answer or refuses a request. The command tests the connection.",
                          it->name);
        break;
    case CLI_WORK_LEADERLESS:
        cause = "its election has no leader. Start an instance that has it";
        break;
    case CLI_WORK_UNOWNED:
        cause = "no instance owns it. Start or deploy one that has it, " DEPLOY_OR_DROP;
        break;
    case CLI_WORK_UNSCHEDULED:
        cause = it->is_poll
                    ? "the leader does not have it. Give it to every candidate, " DEPLOY_OR_DROP
                    : "no instance schedules it as a candidate. Start or deploy one that has "
                      "it, " DEPLOY_OR_DROP;
        break;
    case CLI_WORK_UNDECLARED:
        cli_say("cannot tell whether an instance has the job \"%s\": it is recorded without a "
                "schedule, as by runOnce or run --tick",
                it->name);
        break;
    case CLI_WORK_UNMARKED:
    case CLI_WORK_UNTOLD:
        cli_say("cannot tell yet whether an instance has the job \"%s\": the leader is new, or "
                "the members have not listed all their jobs",
                it->name);
        break;
    case CLI_WORK_UNCONFIRMED:
    case CLI_WORK_PRESENT: break;
    }
    const char *kind = it->is_feed ? "feed" : it->is_poll ? "poll" : "job";
    if (cause) {
        irx__problems_add(
            &c->problems, IRX__MISSING_WORK, it->name, it->since_ms, IRX__REMEDY(&place, "members"),
            "The expected %s \"%s\" does not run: %s. The command lists the instances.", kind,
            it->name, cause);
    } else if (it->paused_ms > 0) {
        irx__problems_add(
            &c->problems, IRX__MISSING_WORK, it->name, it->paused_ms,
            IRX__REMEDY(&place, "jobs", "--resume", it->name),
            "The expected %s \"%s\" has been paused for over a day, without an end. "
            "If that is meant, give the pause one with --until, or drop the --expect. "
            "The command ends the pause.",
            kind, it->name);
    }
}

void cli_report_expected(const cli_expected *expected, cli_checked *all, size_t count)
{
    /* The work may be in the election that could not be read, and that is a problem already. */
    const bool is_known = !is_store_unreachable(all, count);
    for (size_t i = 0; i < all->arguments->expected_count; i++) {
        const cli_expected *it = &expected[i];
        const bool fails_anyway = it->presence == CLI_WORK_UNMARKED &&
                                  irx__problems_name_job(&it->where->problems, it->name);
        const cli_presence presence = fails_anyway ? CLI_WORK_UNSCHEDULED : it->presence;
        for (cli_checked *c = all; c < all + count; c++) {
            drop_deletions(c, it, presence);
        }
        if (is_known) {
            report(all, count, it, presence);
        }
    }
    for (cli_checked *c = all; c < all + count; c++) {
        irx__problems_sort(&c->problems);
    }
}
