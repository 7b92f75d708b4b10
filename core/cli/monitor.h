/* Lets the page and the metrics of `run --candidate=false --http` show the other members' work. */
#ifndef IRX_CLI_MONITOR_H
#define IRX_CLI_MONITOR_H

#include "cli/cli.h"

typedef struct cli_monitor cli_monitor;

/* Both arguments must outlive it. Null: the failure was reported. */
cli_monitor *cli_monitor_begin(const cli_arguments *arguments, irx_election *election);
/* Somebody has asked for the work. It never waits for the store. Both functions accept null. */
void cli_monitor_ask(cli_monitor *monitor, bool wants_locks);
/* Nobody may read the election's state or metrics meanwhile. */
void cli_monitor_end(cli_monitor *monitor);

#endif
