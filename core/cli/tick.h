/* The tick that `run` asks the job ledger for: with --tick, and with --at-least where it would give up. */
#ifndef IRX_CLI_TICK_H
#define IRX_CLI_TICK_H

#include "cli/cli.h"

typedef struct cli_tick {
    bool is_used;
    irx_once once;
    uint64_t ticket; /* of the open request; 0: none */
    bool is_granted;
    int64_t attempt; /* that was granted */
} cli_tick;

/* Refuses options that make no tick, or contradict it. 0, or an exit status, and the error was told. */
int cli_tick_check(const cli_arguments *arguments);
/* Takes the tick as of now. */
void cli_tick_init(cli_tick *tick, const cli_arguments *arguments);
/* 0, or an exit status, and the error was told. */
int cli_tick_ask(cli_tick *tick, const cli_arguments *arguments, irx_election *election);
/* Ends the run. True if it counts as interrupted, or has failed with attempts left. */
bool cli_tick_end(cli_tick *tick, irx_election *election, irx_job_outcome outcome);
/* Likewise, by the exit status of a command that has ended by itself. */
bool cli_tick_exited(cli_tick *tick, irx_election *election, int status);

#endif
