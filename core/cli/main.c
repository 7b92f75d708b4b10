/* The command `interrex`: finds the verb, reads its options, and leaves the rest to it. */
#include "cli/cli.h"
#include "cli/watchdog.h"
#include "os/terminal.h"

#include <errno.h>
#include <string.h>

const cli_verb cli_verbs[] = {
    {"run", CLI_RUN, "COMMAND [ARGUMENT]...", "run a command only while this process leads", 1,
     INT32_MAX, cli_run},
    {"list", CLI_LIST, "[NAME]...", "the elections and their leaders, by name or pattern", 0,
     INT32_MAX, cli_list},
    {"status", CLI_STATUS, "", "who leads", 0, 0, cli_status},
    {"members", CLI_MEMBERS, "", "who takes part", 0, 0, cli_members},
    {"jobs", CLI_JOBS, "", "the last run of each scheduled job", 0, 0, cli_jobs},
    {"watch", CLI_WATCH, "", "what happens, until it is interrupted", 0, 0, cli_watch},
    {"resign", CLI_RESIGN, "", "have the leader give leadership up", 0, 0, cli_resign},
    {"transfer", CLI_TRANSFER, "MEMBER", "have the leader hand over to a member, by label or id", 1,
     1, cli_transfer},
    {"send", CLI_SEND, "TEXT", "send a message to members", 1, 1, cli_send},
    {"value", CLI_VALUE, "", "print the value that the leaders published", 0, 0, cli_value},
    {"purge", CLI_PURGE, "NAME...",
     "have the store forget elections that nobody takes part in, by name or pattern", 0, INT32_MAX,
     cli_purge},
    {"doctor", CLI_DOCTOR, "", "what is right and wrong with the store, and how to mend it", 0, 0,
     cli_doctor},
    {"schema", CLI_PRINTS, "", "print the SQL of the table that elections need in PostgreSQL", 0, 0,
     cli_schema},
    {"fence", CLI_PRINTS, "redis|postgres|mysql",
     "print what has a store refuse writes of a leader of before", 1, 1, cli_fence},
    {"completion", CLI_PRINTS, "bash|zsh|fish", "print what completes this command in a shell", 1,
     1, cli_completion},
    {"man", CLI_PRINTS, "", "print the manual page: interrex man | man -l -", 0, 0, cli_man},
    {0},
};

static const cli_verb *find(const char *name)
{
    const char *names[32];
    size_t count = 0;
    for (const cli_verb *verb = cli_verbs; verb->name; verb++) {
        if (strcmp(verb->name, name) == 0) {
            return verb;
        }
        names[count++] = verb->name;
    }
    size_t nearest = irx_nearest_name(name, names, count);
    if (nearest < count) {
        cli_say("there is no command %s; did you mean %s?", cli_masked(name), names[nearest]);
    } else {
        cli_say("there is no command %s; interrex --help lists them", cli_masked(name));
    }
    return NULL;
}

int main(int count, char **words)
{
    words = irx__terminal_begin(&count, words);
    if (!words) {
        cli_say("cannot read the command line: %s", strerror(errno));
        return CLI_INTERNAL;
    }
    const char *first = count > 1 ? words[1] : "";
    if (strcmp(first, "--help") == 0 || strcmp(first, "-h") == 0 || strcmp(first, "help") == 0) {
        cli_help(stdout);
        return CLI_DONE;
    }
    if (strcmp(first, "--version") == 0) {
        puts("interrex " IRX_VERSION);
        return CLI_DONE;
    }
    if (strcmp(first, "--watchdog") == 0) {
        return cli_watchdog(count - 2, words + 2);
    }
    if (count < 2) {
        cli_help(stderr);
        return CLI_USAGE;
    }
    const cli_verb *verb = find(first);
    if (!verb) {
        return CLI_USAGE;
    }
    cli_arguments arguments = {.options = irx_options_new()};
    int status = cli_read(count - 1, words + 1, verb, &arguments);
    if (status == CLI_DONE && arguments.given[CLI_HELP]) {
        cli_help_verb(stdout, verb);
    } else if (status == CLI_DONE) {
        status = verb->act(&arguments);
    }
    irx_options_free(arguments.options);
    if (status == CLI_DONE && (fflush(stdout) != 0 || ferror(stdout))) {
        cli_say("the output can't be written: %s", strerror(errno));
        return CLI_INTERNAL;
    }
    return status;
}
