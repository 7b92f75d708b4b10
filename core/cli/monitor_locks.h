/* The locks on the command's page. All on the monitor's thread. */
#ifndef IRX_CLI_MONITOR_LOCKS_H
#define IRX_CLI_MONITOR_LOCKS_H

#include "cli/observers.h"

/* It begins as zeros. */
typedef struct cli_monitor_locks {
    cli_names names;
    size_t next; /* the first name that has not been looked at */
    cli_observer *observers;
    char *shown; /* the election's `observed_locks` */
} cli_monitor_locks;

/* Takes over a listing of the store. */
void cli_monitor_locks_take(cli_monitor_locks *locks, cli_names names);
/* Updates the election's page, without waiting for the store. */
void cli_monitor_locks_advance(cli_monitor_locks *locks, const cli_arguments *arguments,
                               irx_election *election);
void cli_monitor_locks_clear(cli_monitor_locks *locks, irx_election *election);

#endif
