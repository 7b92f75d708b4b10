/* Opens and closes the observers of `check` and of the command's page. They write nothing to the store. */
#include "cli/observers.h"

#include "features/feeds/feed_report.h"
#include "runtime/view.h"

#include <stdlib.h>
#include <string.h>

/* It keeps the command's timeouts, because a shorter one would drop the connection that they share. */
irx_election *cli_observe(const cli_arguments *arguments, const char *url, const char *name)
{
    irx_options options = *arguments->options;
    snprintf(options.settings.name, sizeof options.settings.name, "%s", name);
    options.settings.hidden = true;
    options.settings.ephemeral = false;
    irx_election *election;
    if (!cli_make(url, &options, &election)) {
        return NULL;
    }
    atomic_store(&irx__monitoring_of(election)->is_monitor, true);
    irx_election_start(election);
    return election;
}

void cli_discard_events(irx_election *election, int wait_ms)
{
    for (irx_event *event; irx_election_next_event(election, &event, wait_ms) == 0; wait_ms = 0) {
        irx_event_free(event);
    }
}

void cli_observers_close_first(cli_observer **list)
{
    cli_observer *first = *list;
    *list = first->next;
    irx_election_close(first->election);
    free(first);
}

static bool has(const cli_observer *list, const char *name)
{
    while (list && strcmp(irx__view_of(list->election)->settings.name, name) != 0) {
        list = list->next;
    }
    return list;
}

bool cli_observers_add(cli_observer **list, const cli_arguments *arguments, const char *url,
                       const char *name)
{
    if (has(*list, name)) {
        return true;
    }
    cli_observer *added = malloc(sizeof *added);
    if (!added) {
        cli_say("out of memory for an observer of %s", name);
        return false;
    }
    *added = (cli_observer){.next = *list, .election = cli_observe(arguments, url, name)};
    if (!added->election) {
        free(added);
        return false;
    }
    *list = added;
    return true;
}

bool cli_observe_feeds(cli_observer **list, const cli_arguments *arguments, const char *url,
                       const cli_names *names)
{
    for (cli_observer **link = list; *link;) {
        if (cli_names_have(names, irx__view_of((*link)->election)->settings.name)) {
            link = &(*link)->next;
        } else {
            cli_observers_close_first(link);
        }
    }
    for (size_t i = 0; i < names->count; i++) {
        const char *name = names->names[i];
        if (irx__feed_name_in(name, arguments->options->settings.name) &&
            !cli_observers_add(list, arguments, url, name)) {
            return false;
        }
    }
    return true;
}

bool cli_feed_exists(const cli_observer *feed)
{
    irx__feed_report report;
    const bool exists =
        irx__feed_report_read(feed->election, &report) && (report.document || feed->first.term > 0);
    irx__feed_report_free(&report);
    return exists;
}

void cli_observers_close(cli_observer **list)
{
    while (*list) {
        cli_observers_close_first(list);
    }
}
