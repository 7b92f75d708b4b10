/* The verbs that print what the library would have a server run: schema, fence. */
#include "cli/cli.h"

#include <stdlib.h>

int cli_schema(cli_arguments *arguments)
{
    size_t room = irx_schema(NULL, NULL, NULL, 0) + 1;
    char *text = malloc(room);
    (void)arguments;
    if (!text || irx_schema(NULL, NULL, text, room) == 0) {
        free(text);
        return CLI_INTERNAL;
    }
    fputs(text, stdout);
    free(text);
    return CLI_DONE;
}

int cli_fence(cli_arguments *arguments)
{
    const char *text = irx_fence(arguments->rest[0]);
    if (!text) {
        cli_say("no fencing script for %s: choose redis, postgres or mysql", arguments->rest[0]);
        return CLI_USAGE;
    }
    fputs(text, stdout);
    return CLI_DONE;
}
