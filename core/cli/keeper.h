/* What `run` and the watchdog ask of the keeper (os/process.h), and the limits that they give it. */
#ifndef IRX_CLI_KEEPER_H
#define IRX_CLI_KEEPER_H

#include "interrex_types.h"
#include "os/process.h"

/* The limits under a leadership that ends at `until_ns`, and has had `longest_ns` left at most. Once it
 * is being given up, the command has until `drained_ns`. Either time may be IRX_NEVER. */
irx__process_limits cli_limits_of(int64_t until_ns, int64_t longest_ns, int64_t drained_ns,
                                  int signal);
/* That `drained_ns`, for a drain that begins now. */
int64_t cli_drained_at(int64_t drain_limit_ns);

/* As irx__process_begin. */
bool cli_keeper_begin(irx__process_keeper *keeper, char **command, int exit_fd);
/* Starts the command under this leadership, and for this attempt at a tick unless that is null.
 * `last_success` is negative if there is none. */
void cli_keeper_start(const irx__process_keeper *keeper, irx_token token, const int64_t *tick,
                      int64_t attempt, int64_t last_success, irx__process_limits limits);
/* Replaces the limits of the command that runs. */
void cli_keeper_limit(const irx__process_keeper *keeper, irx__process_limits limits);
/* Passes a signal on to the command. */
void cli_keeper_signal(const irx__process_keeper *keeper, int number);

#endif
