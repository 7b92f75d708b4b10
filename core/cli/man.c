/* The verb man: prints the manual page interrex(1), whose commands, options and exit statuses come from the
 * tables. The rest of its text is here. */
#include "cli/cli.h"

#include <string.h>

/* Running text: a hyphen that people copy, a backslash, and a line that looks like a request. */
static void print_text(const char *text)
{
    if (*text == '.' || *text == '\'') {
        fputs("\\&", stdout);
    }
    for (; *text; text++) {
        if (*text == '\\') {
            fputs("\\e", stdout);
        } else if (*text == '-') {
            fputs("\\-", stdout);
        } else {
            putchar(*text);
        }
    }
}

static void print_styled(char style, const char *text)
{
    printf("\\f%c", style);
    print_text(text);
    fputs("\\fR", stdout);
}

/* ---- from the tables ------------------------------------------------------------------------- */

static void print_commands(void)
{
    for (const cli_verb *verb = cli_verbs; verb->name; verb++) {
        fputs(".TP\n", stdout);
        print_styled('B', verb->name);
        if (*verb->operands) {
            putchar(' ');
            print_styled('I', verb->operands);
        }
        putchar('\n');
        print_text(verb->help);
        putchar('\n');
    }
}

/* Which commands take an option, unless all do that know an election. */
static void print_takers(unsigned verbs)
{
    const char *before = " (";
    for (const cli_verb *verb = cli_verbs; verb->name; verb++) {
        if ((verbs & CLI_EVERY) != CLI_EVERY && (verbs & verb->bit)) {
            printf("%s%s", before, verb->name);
            before = ", ";
        }
    }
    puts(*before == ',' ? ")" : "");
}

static void print_options(bool of_library)
{
    cli_entry entry;
    for (size_t i = 0; cli_entry_at(i, &entry); i++) {
        const cli_option *option = &entry.option;
        if (!option->verbs || entry.of_library != of_library) {
            continue;
        }
        fputs(".TP\n", stdout);
        if (option->letter) {
            printf("\\fB\\-%c\\fR, ", option->letter);
        }
        fputs("\\fB\\-\\-", stdout);
        print_text(option->name);
        fputs("\\fR", stdout);
        if (option->argument) {
            fputs(option->argument[0] == '=' ? "" : " ", stdout);
            print_styled('I', option->argument);
        }
        putchar('\n');
        print_text(option->help);
        print_takers(option->verbs);
    }
}

static void print_exit_statuses(void)
{
    static const struct {
        int status;
        const char *meaning;
    } rows[] = {
        {CLI_DONE, "Success."},
        {CLI_NOT_SO,
         "There is no leader, no value, or no such member. run: another process is the leader. "
         "check: there is a problem, or expected work is missing."},
        {CLI_USAGE, "The command line is invalid."},
        {CLI_UNAVAILABLE, "The backend is unreachable, or a member did not respond."},
        {CLI_INTERNAL, "Internal error."},
        {CLI_LOST, "run \\-\\-once or \\-\\-tick: leadership ended before the command finished, or "
                   "no host ran the tick in time."},
        {126, "run: the command cannot be executed; 127: it was not found; 128 and above: a signal "
              "ended it."},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        printf(".TP\n\\fB%d\\fR\n%s\n", rows[i].status, rows[i].meaning);
    }
}

/* ---- the page -------------------------------------------------------------------------------- */

static const char begins[] =
    ".TH INTERREX 1 \"\" \"Interrex " IRX_VERSION "\" \"User Commands\"\n"
    ".SH NAME\n"
    "interrex \\- run a command on the elected leader, and inspect elections\n"
    ".SH SYNOPSIS\n"
    "\\fBinterrex run \\-\\-name\\fR \\fINAME\\fR [\\fIOPTION\\fR]... \\fB\\-\\-\\fR "
    "\\fICOMMAND\\fR [\\fIARGUMENT\\fR]...\n"
    ".br\n"
    "\\fBinterrex\\fR \\fICOMMAND\\fR [\\fIOPTION\\fR]... [\\fIOPERAND\\fR]\n"
    ".SH DESCRIPTION\n"
    "The processes in an election choose a leader. The others stand by, and one of them takes over "
    "when the leader exits, hangs or is disconnected. Two leaders can overlap briefly, for "
    "example if the store loses its data; \\fBinterrex doctor\\fR reports the guarantee that a "
    "backend gives. An election is identified by its name and the URL of its backend, such as a "
    "local directory, Redis or PostgreSQL.\n"
    ".PP\n"
    "\\fBinterrex run\\fR joins an election, and runs a command only while it is the leader. The "
    "other commands inspect an election without joining it, or send requests to its members, "
    "whichever language those are written in.\n"
    ".SH COMMANDS\n";

static const char options_begin[] =
    ".SH OPTIONS\n"
    "Arguments after \\-\\- are not options. Times are in seconds, or take a unit: 300ms, 1.5s, "
    "2m, 1h, 1d. An option that applies to only some commands lists them.\n";

static const char environment[] =
    ".SH ENVIRONMENT\n"
    ".TP\n"
    "\\fBINTERREX_URL\\fR\n"
    "The backend's URL, unless \\-\\-url is given. There is no default.\n"
    ".TP\n"
    "\\fBINTERREX_NAMESPACE\\fR\n"
    "The namespace, unless \\-\\-namespace is given. The command schema ignores it.\n"
    ".TP\n"
    "\\fBINTERREX_DIR\\fR\n"
    "The directory for a local: URL that has no path.\n"
    ".PP\n"
    "\\fBinterrex run\\fR sets these for its command:\n"
    ".TP\n"
    "\\fBINTERREX_TERM\\fR\n"
    "The number of this leadership, which is higher than that of the previous one.\n"
    ".TP\n"
    "\\fBINTERREX_TOKEN\\fR\n"
    "The fencing token: the term, a hyphen, and the incarnation of the election's record. A "
    "resource can use it to reject writes from a stale leader.\n"
    ".TP\n"
    "\\fBINTERREX_TICK\\fR\n"
    "With \\-\\-tick: the tick, which for minute is a Unix time in milliseconds.\n"
    ".TP\n"
    "\\fBINTERREX_ATTEMPT\\fR\n"
    "With \\-\\-tick: 1, and one more each time the tick is run again.\n"
    ".TP\n"
    "\\fBINTERREX_LAST_SUCCESS\\fR\n"
    "With \\-\\-tick: the latest tick whose command succeeded, or empty if there is none.\n"
    ".TP\n"
    "\\fBINTERREX_STOP_FD\\fR\n"
    "A file descriptor that becomes readable when the command must stop.\n"
    ".SH EXIT STATUS\n"
    "\\fBinterrex run\\fR exits with the status of its command, or 128 plus the number of the "
    "signal that ended it. Otherwise:\n";

static const char ends[] =
    ".SH EXAMPLES\n"
    "Run a report on one of several machines that all have this line in their crontab:\n"
    ".PP\n"
    ".nf\n"
    ".RS\n"
    "interrex run \\-\\-tick minute \\-\\-name nightly \\-\\-url redis://db \\-\\- ./report.sh\n"
    ".RE\n"
    ".fi\n"
    ".PP\n"
    "Keep a worker running as long as any machine is up:\n"
    ".PP\n"
    ".nf\n"
    ".RS\n"
    "interrex run \\-\\-restart \\-\\-name worker \\-\\-url redis://db \\-\\- ./worker\n"
    ".RE\n"
    ".fi\n"
    ".PP\n"
    "Show the leader, and make it resign before its machine shuts down:\n"
    ".PP\n"
    ".nf\n"
    ".RS\n"
    "export INTERREX_URL=redis://db.example\n"
    "interrex status \\-\\-name worker\n"
    "interrex resign \\-\\-name worker\n"
    ".RE\n"
    ".fi\n"
    ".SH SEE ALSO\n"
    "\\fBflock\\fR(1), \\fBcrontab\\fR(5), \\fBsystemd.service\\fR(5)\n";

int cli_man(cli_arguments *arguments)
{
    (void)arguments;
    fputs(begins, stdout);
    print_commands();
    fputs(options_begin, stdout);
    print_options(false);
    fputs(".SS Election options\n", stdout);
    print_options(true);
    fputs(environment, stdout);
    print_exit_statuses();
    fputs(ends, stdout);
    return CLI_DONE;
}
