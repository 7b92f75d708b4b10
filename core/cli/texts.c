/* The verbs that print what the library would have a server run: schema, fence. */
#include "cli/backends.h"
#include "cli/cli.h"
#include "medium/postgres/statement.h"
#include "medium/postgres/target.h"
#include "runtime/options.h"

#include <stdlib.h>

/* The environment does not count, so that a migration prints the same everywhere. */
static bool read_schema(const cli_arguments *arguments, irx_url *url)
{
    const irx_medium_class *class;
    if (!arguments->given[CLI_URL]) {
        return true;
    }
    if (!cli_read_url(arguments, url, &class)) {
        return false;
    }
    if (class->schemes != irx__pg_schemes) {
        cli_say("%s is not a PostgreSQL URL, and no other backend needs a table", url->shown);
        return false;
    }
    return true;
}

int cli_schema(cli_arguments *arguments)
{
    irx_url url = {0};
    if (!read_schema(arguments, &url)) {
        return CLI_USAGE;
    }
    const char *schema = irx__pg_target_of(&url)->schema,
               *space = arguments->options->settings.namespace_name;
    char *text = irx__pg_schema_text(schema, space, arguments->given[CLI_URL]);
    if (!text) {
        cli_say("PostgreSQL cannot have this table: a namespace has up to 56 bytes, and neither it "
                "nor the schema may contain the quote $interrex$");
        return CLI_USAGE;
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
