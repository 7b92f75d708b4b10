/* Asks a feed's owner through the members' metadata, for stores that carry no calls. */
#ifndef IRX_CLI_FEED_REQUEST_H
#define IRX_CLI_FEED_REQUEST_H

#include "cli/cli.h"
#include "features/feeds/feed_report.h"

/* Joins the election that `arguments` names, until `owner` has answered or the call's time is over.
 * Returns the exit status; a failure was reported. `answer` may be null. */
int cli_feed_request(cli_arguments *arguments, irx_id owner, const irx_call *call,
                     yyjson_doc **answer);

#endif
