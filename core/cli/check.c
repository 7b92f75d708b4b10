/* The verb check: lists an election's problems, and exits with 1 if it has any. It never joins, and it
 * never takes what it could not read for healthy. */
#include "cli/backends.h"
#include "cli/observers.h"
#include "features/problems/problem_rules.h"
#include "features/problems/problems.h"
#include "os/clock.h"
#include "runtime/election.h"

#include <stdlib.h>
#include <string.h>

enum { LOOK_MS = 100, REFUSAL_MS = 200, WATCH_LIMIT_MS = IRX__LEADERLESS_MS + 5000 };

typedef struct check {
    cli_arguments *arguments;
    const irx_medium_class *class;
    irx_url url;
    irx_election *election;
    cli_observer *feeds;
} check;

static int64_t now_ms(void)
{
    return irx__clock_boot_ns() / 1000000;
}

/* ---- reading; each function returns an exit status ------------------------------------------- */

static int name_feeds(const check *c, cli_names *names)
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
    if (arguments->rest_count == 0 && !names->listed) {
        cli_say("the backend did not list its feeds, so none is checked; name them: interrex check "
                "--name NAME FEED...");
    }
    /* It still counts as no-leader, because the store may have lost or removed the election. */
    const char *election = c->election->settings.name;
    if (names->listed && !cli_names_have(names, election) && cli_sight(c->election).term == 0) {
        cli_say("the store has no election named \"%s\"; interrex list shows those that it has",
                election);
    }
    return names->out_of_memory ? CLI_INTERNAL : CLI_DONE;
}

static int await_feed(const check *c, cli_observer *feed)
{
    const int status = cli_await_answer(c->arguments, feed->election);
    irx__feed_report report;
    feed->first = cli_sight(feed->election);
    const bool exists =
        irx__feed_report_read(feed->election, &report) && (report.document || feed->first.term > 0);
    irx__feed_report_free(&report);
    /* A named feed is judged even if the store lacks it, as after a loss of data. */
    const bool is_named = c->arguments->rest_count > 0;
    atomic_store(&feed->election->is_expected_feed, is_named);
    if (status == CLI_DONE && !exists && is_named) {
        cli_say("the store has no feed %s; waiting to see whether an instance starts it",
                feed->election->settings.name);
    }
    return status;
}

static int read_feeds(check *c)
{
    cli_names names = {0};
    char *guest = cli_url_of_guest(c->arguments);
    int status = name_feeds(c, &names);
    if (status == CLI_DONE && !cli_observe_feeds(&c->feeds, c->arguments,
                                                 guest ? guest : cli_url(c->arguments), &names)) {
        status = CLI_USAGE;
    }
    free(guest);
    free(names.names);
    for (cli_observer *feed = c->feeds; feed && status == CLI_DONE; feed = feed->next) {
        status = await_feed(c, feed);
    }
    return status;
}

static int read_all(check *c)
{
    int status;
    c->election = cli_look(c->arguments, &status);
    if (!c->election) {
        return status;
    }
    const cli_sighting first = cli_sight(c->election);
    status = read_feeds(c);
    if (status == CLI_DONE && c->class->has_value) {
        status = cli_read_ledger(c->election);
    }
    if (status == CLI_DONE) {
        irx_status seen;
        cli_await_life(c->election, first, &seen);
        for (const cli_observer *feed = c->feeds; feed; feed = feed->next) {
            cli_await_life(feed->election, feed->first, &seen);
        }
    }
    return status;
}

static void close_all(check *c)
{
    cli_observers_close(&c->feeds);
    irx_election_close(c->election);
    c->election = NULL;
}

/* The command's timeouts are much shorter than a lease, so one late answer is no outage. A silent store
 * gets as long as the members give it. A refusal, which comes sooner than any timeout, is final. */
static int read_with_retries(check *c)
{
    const int64_t until_ms = now_ms() + IRX__UNREACHABLE_MS;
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
static irx__problems watch(irx_election *election)
{
    const int64_t until_ms = now_ms() + WATCH_LIMIT_MS;
    irx__problems list = irx__problems_of(election, true);
    while (list.is_undecided && now_ms() < until_ms) {
        irx__problems_free(&list);
        cli_discard_events(election, LOOK_MS);
        list = irx__problems_of(election, true);
    }
    return list;
}

static irx__problems without_store(const check *c)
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
static irx__problems with_store(const check *c)
{
    irx__problems list = watch(c->election);
    const cli_backend *backend = cli_backend_of(c->class);
    if (list.count > 0 && list.items->kind == IRX__PROBLEM_NO_LEADER && backend->is_full &&
        backend->is_full(&c->arguments->options->settings, &c->url)) {
        cli_say("the store is full, and refuses writes");
        irx__problems_free(&list);
        return without_store(c);
    }
    return list;
}

static int print(const irx__problems *list, bool as_json)
{
    for (size_t i = 0; i < list->count; i++) {
        const irx__problem *problem = &list->items[i];
        char since[IRX__TICK_TEXT_SIZE];
        if (as_json) {
            irx__problem_print(stdout, problem);
            fputc('\n', stdout);
        } else {
            printf("%s: %s, since %s\n  %s\n  %s\n", irx__problem_kind_text(problem->kind),
                   problem->name, irx__tick_text(problem->since_ms / 1000 * 1000, since),
                   problem->message, problem->remedy);
        }
    }
    if (list->is_out_of_memory) {
        cli_say("out of memory: the list of problems is incomplete");
        return CLI_INTERNAL;
    }
    if (list->count == 0 && !as_json) {
        puts("no problems");
    }
    return list->count > 0 ? CLI_NOT_SO : CLI_DONE;
}

int cli_check(cli_arguments *arguments)
{
    for (char **feed = arguments->rest; *feed; feed++) {
        if (strstr(*feed, "://")) {
            cli_say("check does not take \"%s\": pass a URL with --url", cli_masked(*feed));
            return CLI_USAGE;
        }
    }
    check c = {.arguments = arguments};
    int status = cli_read_url(arguments, &c.url, &c.class) ? read_with_retries(&c) : CLI_USAGE;
    if (status == CLI_DONE || status == CLI_UNAVAILABLE) {
        irx__problems list = status == CLI_DONE ? with_store(&c) : without_store(&c);
        status = print(&list, arguments->given[CLI_JSON]);
        irx__problems_free(&list);
    }
    close_all(&c);
    return status;
}
