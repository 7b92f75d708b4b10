/* A point in time on the command line. */
#ifndef CLI_MOMENT_H
#define CLI_MOMENT_H

#include <stdbool.h>
#include <stdint.h>

/* Reads a duration from `now_ms`, or an RFC 3339 time whose seconds may be left out, as Unix
 * milliseconds above 0. */
bool cli_read_moment(const char *text, int64_t now_ms, int64_t *at_ms);
/* Reads a tick as `interrex jobs` prints it: such a time, or Unix milliseconds. */
bool cli_read_tick(const char *text, int64_t *tick);

#endif
