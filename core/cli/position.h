/* A feed's position on the command line. */
#ifndef IRX_CLI_POSITION_H
#define IRX_CLI_POSITION_H

#include "features/feeds/feed_report.h"

/* Reads `typed` as a position of that kind; with IRX__POSITION_NONE its spelling decides. The result
 * points into `typed`. With `allows_text`, the owner judges a text in place of an integer.
 * False if it does not fit, which was reported. */
bool cli_read_position(const char *typed, irx__position_kind kind, bool allows_text,
                       irx__position *position);
/* To the standard output, as one would type it; "-" for none. */
void cli_print_position(const irx__position *position);

#endif
