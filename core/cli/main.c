/* The command `interrex`: finds the verb, reads its options, and leaves the rest to it. */
#include "cli/cli.h"
#include "cli/watchdog.h"
#include "os/terminal.h"
#include "runtime/options.h"

#include <errno.h>
#include <string.h>

const cli_verb cli_verbs[] = {
    {"run", CLI_RUN, "COMMAND [ARGUMENT]...", "run a command only while this process leads", 1,
     INT32_MAX, cli_run},
    {"list", CLI_LIST, "[NAME]...", "list elections and their leaders, by name or pattern", 0,
     INT32_MAX, cli_list},
    {"status", CLI_STATUS, "", "show the current leader", 0, 0, cli_status},
    {"check", CLI_CHECK, "[FEED]...", "list problems with the work, and their remedies", 0,
     INT32_MAX, cli_check},
    {"members", CLI_MEMBERS, "", "list the members", 0, 0, cli_members},
    {"jobs", CLI_JOBS, "", "list the jobs and polls, or run, pause or resume one", 0, 0, cli_jobs},
    {"locks", CLI_LOCKS, "[KEY]", "show who holds a lock or each lock, or release one", 0, 1,
     cli_locks},
    {"feeds", CLI_FEEDS, "[FEED]", "show the feeds, or set the position of one", 0, 1, cli_feeds},
    {"watch", CLI_WATCH, "", "print events until interrupted", 0, 0, cli_watch},
    {"resign", CLI_RESIGN, "", "ask the leader to resign", 0, 0, cli_resign},
    {"transfer", CLI_TRANSFER, "MEMBER", "transfer leadership to a member, by label or id", 1, 1,
     cli_transfer},
    {"send", CLI_SEND, "TEXT", "send a message to members", 1, 1, cli_send},
    {"ask", CLI_ASK, "CALL [JSON]", "run a handler on the leader, and print its answer", 1, 2,
     cli_ask},
    {"value", CLI_VALUE, "", "print the published value", 0, 0, cli_value},
    {"purge", CLI_PURGE, "NAME...", "delete elections that have no members, by name or pattern", 0,
     INT32_MAX, cli_purge},
    {"doctor", CLI_DOCTOR, "", "check the backend and suggest fixes", 0, 0, cli_doctor},
    {"schema", CLI_SCHEMA, "", "print the SQL that creates the PostgreSQL table", 0, 0, cli_schema},
    {"fence", CLI_PRINTS, "redis|postgres|mysql",
     "print the script that rejects writes from stale leaders", 1, 1, cli_fence},
    {"completion", CLI_PRINTS, "bash|zsh|fish", "print a shell completion script", 1, 1,
     cli_completion},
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
    if (strcmp(name, "problems") == 0) {
        cli_say("unknown command problems; did you mean check?");
    } else if (nearest < count) {
        cli_say("unknown command %s; did you mean %s?", cli_masked(name), names[nearest]);
    } else {
        cli_say("unknown command %s; interrex --help lists the commands", cli_masked(name));
    }
    return NULL;
}

static int act(const cli_verb *verb, cli_arguments *arguments)
{
    irx_error error;
    const bool needs_url = !(verb->bit & (CLI_PRINTS | CLI_SCHEMA));
    if (needs_url && (!irx__choose_url(arguments->given[CLI_URL], &error) ||
                      irx__inherit_namespace(&arguments->options->settings, &error) != 0)) {
        cli_say_error(&error);
        return CLI_USAGE;
    }
    return verb->act(arguments);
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
        status = act(verb, &arguments);
    }
    irx_options_free(arguments.options);
    if (status == CLI_DONE && (fflush(stdout) != 0 || ferror(stdout))) {
        cli_say("cannot write the output: %s", strerror(errno));
        return CLI_INTERNAL;
    }
    return status;
}
