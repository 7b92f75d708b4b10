/* The verb check: lists the problems of elections, and exits with 1 if there are any. It never joins, and it
 * never takes what it could not read for healthy. */
#include "cli/check.h"

#include "cli/backends.h"
#include "features/jobs/jobs.h"
#include "features/problems/problem_rules.h"
#include "features/problems/problems.h"
#include "os/clock.h"
#include "runtime/view.h"

#include <stdlib.h>
#include <string.h>

enum { LOOK_MS = 100, REFUSAL_MS = 200, WATCH_LIMIT_MS = IRX__LEADERLESS_MS + 5000 };

static int64_t now_ms(void)
{
    return irx__clock_boot_ns() / 1000000;
}

/* ---- reading; each function returns an exit status ------------------------------------------- */

static int name_feeds(const cli_checked *c, cli_names *names)
{
    const cli_arguments *arguments = c->arguments;
    for (char **feed = arguments->rest; *feed; feed++) {
        char name[IRX_NAME_MAX + 1];
        if (snprintf(name, sizeof name, "%s" IRX__FEED_INFIX "%s",
                     arguments->options->settings.name, *feed) > IRX_NAME_MAX) {
            cli_say("the feed's name is too long: NAME.feed.FEED has at most %d characters",
                    IRX_NAME_MAX);
            return CLI_USAGE;
        }
        cli_names_add(names, name);
    }
    if (arguments->rest_count == 0 && !cli_names_read(names, arguments, c->class, &c->url)) {
        return CLI_UNAVAILABLE;
    }
    if (arguments->rest_count == 0 && !names->listed && arguments->expected_count > 0) {
        cli_say("the backend did not list its feeds, so only those of --expect are checked");
    } else if (arguments->rest_count == 0 && !names->listed) {
        cli_say("the backend did not list its feeds, so none is checked; name them: interrex check "
                "--name NAME FEED...");
    }
    /* It still counts as no-leader, because the store may have lost or removed the election. */
    const char *election = irx__view_of(c->election)->settings.name;
    if (names->listed && !cli_names_have(names, election) && cli_sight(c->election).term == 0) {
        cli_say("the store has no election named \"%s\"; interrex list shows those that it has. "
                "If the application has a namespace, pass it with --namespace",
                election);
    }
    return names->out_of_memory ? CLI_INTERNAL : CLI_DONE;
}

static int await_feed(const cli_checked *c, cli_observer *feed)
{
    const int status = cli_await_answer(c->arguments, feed->election);
    feed->first = cli_sight(feed->election);
    /* A named feed is judged even if the store lacks it, as after a loss of data. */
    const bool is_named = c->arguments->rest_count > 0;
    atomic_store(&irx__monitoring_of(feed->election)->is_expected_feed, is_named);
    if (status == CLI_DONE && is_named && !cli_feed_exists(feed)) {
        cli_say("the store has no feed %s; waiting to see whether an instance starts it",
                irx__view_of(feed->election)->settings.name);
    }
    return status;
}

static int read_feeds(cli_checked *c)
{
    cli_names names = {0};
    char *guest = cli_url_of_guest(c->arguments);
    int status = name_feeds(c, &names);
    if (status == CLI_DONE && !cli_observe_feeds(&c->feeds, c->arguments,
                                                 guest ? guest : cli_url(c->arguments), &names)) {
        status = CLI_USAGE;
    }
    c->has_all_feeds = names.listed;
    free(guest);
    free(names.names);
    for (cli_observer *feed = c->feeds; feed && status == CLI_DONE; feed = feed->next) {
        status = await_feed(c, feed);
    }
    return status;
}

/* A ledger that cannot be used is among the election's problems, which name the cause. */
static int read_ledger(irx_election *election)
{
    irx_error why;
    const int status = cli_read_ledger(election);
    return irx__jobs_obstacle(election, &why) > 0 ? CLI_DONE : status;
}

static int read_all(cli_checked *c)
{
    int status;
    c->election = cli_look(c->arguments, &status);
    if (!c->election) {
        return status;
    }
    c->first = cli_sight(c->election);
    status = read_feeds(c);
    if (status == CLI_DONE && c->class->has_value) {
        status = read_ledger(c->election);
    }
    return status;
}

static void close_all(cli_checked *c)
{
    cli_observers_close(&c->feeds);
    irx_election_close(c->election);
    c->election = NULL;
}

/* The command's timeouts are much shorter than a lease, so one late answer is no outage. A silent store
 * gets as long as the members give it. A refusal, which comes sooner than any timeout, is final. */
static int read_with_retries(cli_checked *c, int64_t until_ms)
{
    for (;;) {
        const int64_t began_ms = now_ms();
        const int status = read_all(c);
        if (status != CLI_UNAVAILABLE || now_ms() - began_ms < REFUSAL_MS || now_ms() >= until_ms) {
            return status;
        }
        close_all(c);
    }
}

/* ---- the verdict ----------------------------------------------------------------------------- */

/* One reading cannot tell a handover from an election that nobody will lead. */
static irx__problems watch(cli_checked *c)
{
    irx_status seen;
    cli_await_life(c->election, c->first, &seen);
    for (const cli_observer *feed = c->feeds; feed; feed = feed->next) {
        cli_await_life(feed->election, feed->first, &seen);
    }
    const int64_t until_ms = now_ms() + WATCH_LIMIT_MS;
    for (;;) {
        irx__problems list = irx__problems_and_removed(c->election, IRX__WITH_URL, &c->removed);
        if (!list.is_undecided || now_ms() >= until_ms) {
            return list;
        }
        irx__problems_free(&list);
        irx__problems_free(&c->removed);
        cli_discard_events(c->election, LOOK_MS);
    }
}

static irx__problems without_store(const cli_checked *c)
{
    irx__problems list = {0};
    const irx__problem_facts facts = {
        .place = irx__command_place_of(&c->arguments->options->settings, c->url.shown),
        .unanswered_ms = irx__clock_wall_ns() / 1000000,
    };
    irx__add_unreachable(&list, &facts);
    return list;
}

/* The command writes nothing, so it sees only the effect of a store that refuses the members' writes. */
static irx__problems with_store(cli_checked *c)
{
    irx__problems list = watch(c);
    const cli_backend *backend = cli_backend_of(c->class);
    if (list.count > 0 && list.items->kind == IRX__PROBLEM_NO_LEADER && backend->is_full &&
        backend->is_full(&c->arguments->options->settings, &c->url)) {
        cli_say("the store is full, and refuses writes");
        irx__problems_free(&list);
        return without_store(c);
    }
    return list;
}

static void select_election(cli_arguments *arguments, size_t index)
{
    if (index < arguments->election_count) {
        irx_options_set(arguments->options, "name", arguments->elections[index]);
    }
}

/* All are opened before any is watched, so that their waits overlap. */
static int judge_all(cli_arguments *arguments, cli_checked *all, size_t count)
{
    int64_t until_ms = now_ms() + IRX__UNREACHABLE_MS;
    for (size_t i = 0; i < count; i++) {
        cli_checked *c = &all[i];
        c->arguments = arguments;
        select_election(arguments, i);
        const int status = cli_read_url(arguments, &c->url, &c->class)
                               ? read_with_retries(c, until_ms)
                               : CLI_USAGE;
        if (status == CLI_UNAVAILABLE) {
            close_all(c);
        } else if (status == CLI_DONE) {
            until_ms = now_ms() + IRX__UNREACHABLE_MS;
        } else {
            return status;
        }
    }
    cli_expected expected[CLI_EXPECTED_MAX];
    cli_watch_expected(expected, all, count);
    for (size_t i = 0; i < count; i++) {
        select_election(arguments, i);
        all[i].problems = all[i].election ? with_store(&all[i]) : without_store(&all[i]);
    }
    cli_report_expected(expected, all, count);
    return CLI_DONE;
}

/* ---- printing -------------------------------------------------------------------------------- */

/* `election` is null if only one is checked. */
static void print_list(FILE *to, const irx__problems *list, const char *election, bool as_json)
{
    for (size_t i = 0; i < list->count; i++) {
        const irx__problem *problem = &list->items[i];
        char since[IRX__TICK_TEXT_SIZE];
        if (as_json) {
            irx__problem_print(to, problem, election);
            fputc('\n', to);
            continue;
        }
        cli_print(to, "%s: %s", irx__problem_kind_text(problem->kind), problem->name);
        if (election && strcmp(election, problem->name) != 0) {
            cli_print(to, " in %s", election);
        }
        if (problem->kind < IRX__REMOVED_FEED) {
            cli_print(to, ", since %s", irx__tick_text(problem->since_ms / 1000 * 1000, since));
        }
        cli_print(to, "\n  %s\n  %s\n", problem->message, problem->remedy);
    }
}

static int print(const cli_arguments *arguments, const cli_checked *all, size_t count)
{
    const bool as_json = arguments->given[CLI_JSON];
    size_t problems = 0;
    for (size_t i = 0; i < count; i++) {
        print_list(stdout, &all[i].problems, count > 1 ? arguments->elections[i] : NULL, as_json);
        problems += all[i].problems.count;
        if (all[i].problems.is_out_of_memory) {
            cli_say("out of memory: the list of problems is incomplete");
            return CLI_INTERNAL;
        }
    }
    if (problems == 0 && !as_json) {
        puts("no problems");
    }
    /* A monitor takes each line of JSON for a problem. */
    for (size_t i = 0; i < count; i++) {
        print_list(as_json ? stderr : stdout, &all[i].removed,
                   count > 1 ? arguments->elections[i] : NULL, false);
    }
    return problems > 0 ? CLI_NOT_SO : CLI_DONE;
}

int cli_check(cli_arguments *arguments)
{
    for (char **feed = arguments->rest; *feed; feed++) {
        if (strstr(*feed, "://")) {
            cli_say("check does not take \"%s\": pass a URL with --url", cli_masked(*feed));
            return CLI_USAGE;
        }
    }
    const size_t count = arguments->election_count > 1 ? arguments->election_count : 1;
    if (count > 1 && arguments->rest_count > 0) {
        cli_say("feeds can be named only with a single --name");
        return CLI_USAGE;
    }
    cli_checked *all = calloc(count, sizeof *all);
    if (!all) {
        cli_say("out of memory");
        return CLI_INTERNAL;
    }
    int status = judge_all(arguments, all, count);
    if (status == CLI_DONE) {
        status = print(arguments, all, count);
    }
    for (size_t i = 0; i < count; i++) {
        irx__problems_free(&all[i].problems);
        irx__problems_free(&all[i].removed);
        close_all(&all[i]);
    }
    free(all);
    return status;
}
