/* Hidden observers of an election's feeds and locks. While they are open, the core includes those feeds in the
 * election's problems, state and metrics. */
#ifndef IRX_CLI_OBSERVERS_H
#define IRX_CLI_OBSERVERS_H

#include "cli/names.h"

typedef struct cli_observer {
    struct cli_observer *next;
    irx_election *election;
    cli_sighting first; /* these two are for the caller's use */
    bool has_started;
} cli_observer;

/* Starts an observer of this election, without waiting for the store. Null: the failure was reported. */
irx_election *cli_observe(const cli_arguments *arguments, const char *url, const char *name);
/* Discards its events, after waiting this long for the first. */
void cli_discard_events(irx_election *election, int wait_ms);

/* Adds an observer of this election, unless the list has one. False if that failed, which was reported. */
bool cli_observers_add(cli_observer **list, const cli_arguments *arguments, const char *url,
                       const char *name);
void cli_observers_close_first(cli_observer **list);
/* Makes the list observe exactly the feeds among `names`. False if one failed, which was reported. */
bool cli_observe_feeds(cli_observer **list, const cli_arguments *arguments, const char *url,
                       const cli_names *names);
/* Whether the store shows that this feed has ever had an owner. */
bool cli_feed_exists(const cli_observer *feed);
void cli_observers_close(cli_observer **list);

#endif
