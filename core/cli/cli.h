/* The command `interrex`: its verbs, and what they were given on the command line. */
#ifndef IRX_CLI_H
#define IRX_CLI_H

#include "interrex.h"
#include "os/libc.h"

#include <stdio.h>

/* Exit statuses beside those of the command that `run` runs; those of <sysexits.h> where there is one. */
enum {
    CLI_DONE = 0,
    CLI_NOT_SO = 1, /* nobody leads, no value, nobody there; run: somebody else leads */
    CLI_USAGE = 64,
    CLI_UNAVAILABLE = 69, /* the store, or an answer */
    CLI_INTERNAL = 70,
    CLI_LOST = 75 /* run --once, --tick: the command was interrupted, or nobody ran it */
};

/* The options that belong to the command, by their rows in options.c. Those of the library follow
 * from its own table. */
typedef enum cli_key {
    CLI_URL,
    CLI_NO_WAIT,
    CLI_WAIT,
    CLI_CONFLICT_STATUS,
    CLI_ONCE,
    CLI_RESTART,
    CLI_AT_LEAST,
    CLI_TICK,
    CLI_RETRY,
    CLI_ATTEMPTS,
    CLI_RETRY_DELAY,
    CLI_TIME_LIMIT,
    CLI_OVERLAP,
    CLI_JOB,
    CLI_RESET,
    CLI_RUN_NOW,
    CLI_KEY,
    CLI_PAUSE,
    CLI_UNTIL,
    CLI_RESUME,
    CLI_ABORT,
    CLI_RELEASE,
    CLI_SEEK,
    CLI_RESET_FEED,
    CLI_IF_NEEDED,
    CLI_UNFENCE,
    CLI_QUIET,
    CLI_HTTP,
    CLI_HTTP_HOST,
    CLI_HTTP_DETAILS,
    CLI_TO,
    CLI_DRY_RUN,
    CLI_OLDER_THAN,
    CLI_EXPECT,
    CLI_JSON,
    CLI_HELP,
    CLI_KEYS
} cli_key;

/* Verbs as bits, for the table of options. */
typedef enum cli_verb_bit {
    CLI_RUN = 1,
    CLI_STATUS = 2,
    CLI_MEMBERS = 4,
    CLI_WATCH = 8,
    CLI_RESIGN = 16,
    CLI_TRANSFER = 32,
    CLI_SEND = 64,
    CLI_VALUE = 128,
    CLI_DOCTOR = 256,
    CLI_PURGE = 512,
    CLI_JOBS = 1024,
    CLI_LIST = 2048,
    CLI_ASK = 4096,
    CLI_LOCKS = 8192,
    CLI_FEEDS = 16384,
    CLI_CHECK = 32768,
    CLI_LOOKS = CLI_STATUS | CLI_MEMBERS | CLI_WATCH | CLI_JOBS | CLI_LIST | CLI_LOCKS | CLI_FEEDS |
                CLI_CHECK,
    CLI_EVERY = 65535,
    CLI_PRINTS = 1 << 16, /* man and completion, which know no election */
    CLI_SCHEMA = 1 << 17  /* it needs only an election's place */
} cli_verb_bit;

enum { CLI_ELECTIONS_MAX = 64, CLI_EXPECTED_MAX = 256 };

typedef struct cli_arguments {
    const char *given[CLI_KEYS]; /* null: not given; a switch: "" */
    irx_options *options;
    const char *elections[CLI_ELECTIONS_MAX]; /* each --name of check */
    size_t election_count;
    const char *expected[CLI_EXPECTED_MAX]; /* each --expect */
    size_t expected_count;
    char **rest; /* ends with a null */
    int rest_count;
} cli_arguments;

typedef struct cli_verb {
    const char *name;
    cli_verb_bit bit;
    const char *operands; /* "COMMAND [ARGUMENT]…", or "" */
    const char *help;     /* what it does, as a line of the verbs' list */
    int rest_least;
    int rest_most;
    int (*act)(cli_arguments *arguments); /* gives the exit status */
} cli_verb;

extern const cli_verb cli_verbs[]; /* the last one has no name */

/* options.c. An option of the command; the last one has no name. */
typedef struct cli_option {
    const char *name;
    char letter;
    const char *argument; /* null: a switch */
    unsigned verbs;
    const char *help;
} cli_option;

extern const cli_option cli_options[CLI_KEYS + 1];

/* True for an option of the library that means something on a command line. */
bool cli_takes(const irx_option *option, const cli_verb *verb);
/* Its name there: "stall-limit". */
const char *cli_name_of(const irx_option *option, char name[32]);
/* True for an option that the verb takes several times. */
bool cli_repeats(const char *option, const cli_verb *verb);
/* Reads what follows the verb. 0, or an exit status, and the error was told. */
int cli_read(int count, char **words, const cli_verb *verb, cli_arguments *arguments);
/* Milliseconds of "300ms", "1.5s", "2m", "1h", "1d" or seconds; -1: none of these. */
int64_t cli_time(const char *text);

/* help.c */
/* The rest of a line that is at this column, broken at spaces; width 0: not broken. */
void cli_wrap(FILE *to, const char *text, size_t column, size_t width);
void cli_help(FILE *to);
void cli_help_verb(FILE *to, const cli_verb *verb);
/* Any option as people are told of it. Must not be copied: it points into itself. */
typedef struct cli_entry {
    cli_option
        option; /* `argument` is "a|b" for one of these, "FILE", or "=false" for a switch that is on */
    bool of_library;
    char name[32];
    char argument[48];
} cli_entry;
/* The options one after another, from index 0 on: the command's own, then the library's. False behind the
 * last. */
bool cli_entry_at(size_t index, cli_entry *entry);

/* say.c. One line on the standard error, never waiting for its reader. */
void cli_say(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* As fprintf, but with bidirectional controls written as in JSON. All text that has a name in it goes through this. */
void cli_print(FILE *to, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Writes somebody else's bytes to the standard output, with '?' for control characters. */
void cli_print_foreign(const void *bytes, size_t length, bool keep_lines);
/* A misplaced argument, which may be a URL, without its credentials. Valid until the next call. */
const char *cli_masked(const char *word);
/* An error of the library, with options as the command line calls them. */
void cli_say_error(const irx_error *error);
/* A fencing token as resources get it: "7-4cd2…". */
enum { CLI_TOKEN_SIZE = 56 };
const char *cli_token_text(const irx_token *token, char text[CLI_TOKEN_SIZE]);

/* place.c: where elections are held, as given or by the environment; empty if neither says. */
const char *cli_url(const cli_arguments *arguments);
/* Has the election a lease of many seconds without being asked: a steady one, or the medium's own? */
bool cli_has_long_lease(const cli_arguments *arguments);
/* Has the medium a slower pace of its own, as Kubernetes has? */
bool cli_is_unhurried(const cli_arguments *arguments);
/* How long the URL's other hosts get to answer, after this error of the first one. */
int64_t cli_grace_ns(const cli_arguments *arguments, int code);
/* A URL of peers without what would make this process one of them, to be freed; null for any other. */
char *cli_url_of_guest(const cli_arguments *arguments);

/* onlooker.c: opens an election where the URL says. False where that fails; it was told why. */
bool cli_make(const char *url, const irx_options *options, irx_election **election);
/* The same, and waits until the store has answered. Null, with the exit status, where
 * that fails; it was told why. */
irx_election *cli_open(cli_arguments *arguments, bool hidden, int *exit_status);
/* The same, only to be looked at. Where several stores name no leader yet it waits a moment. */
irx_election *cli_look(cli_arguments *arguments, int *exit_status);
/* The wait of cli_open, for an election that was just started. Returns the exit status. */
int cli_await_answer(const cli_arguments *arguments, irx_election *election);
/* Waits until the leader was heard of anew, or not for so long that nobody leads. */
void cli_look_again(irx_election *election, irx_status *status);
/* The same in two steps, so that several elections can be waited for together. */
typedef struct cli_sighting {
    uint64_t term;
    int64_t renewed_ns;
} cli_sighting;
cli_sighting cli_sight(irx_election *election);
void cli_await_life(irx_election *election, cli_sighting first, irx_status *status);
size_t cli_member_count(irx_election *election);
/* Where the kernel excludes, nothing is renewed: a holder lives for as long as it has a row. */
bool cli_has_row(irx_election *election, irx_id session);
/* Finds a member by its label, its id or how that begins; tells why there is none. */
bool cli_find_member(irx_election *election, const char *word, irx_member_info *found);

/* call.c: the timeout that --wait gives a call. 0: it is no time to wait, which was reported. */
int64_t cli_call_wait(const cli_arguments *arguments, int64_t default_ms);
/* Reports the error in a call's answer, and returns the exit status for it. */
int cli_call_failed(const irx_event *answer);

/* jobs.c: waits until the job ledger is read. Returns the exit status; a failure was reported. */
int cli_read_ledger(irx_election *election);

/* masked_job.c: if the option names a job as a status page shows it, with masked credentials, gives it the
 * job's whole name. Returns the exit status; a failure was reported. */
int cli_unmask_job(cli_arguments *arguments, cli_key key, irx_election *election);

/* needed.c: whether jobs or resign is to act, given --if-needed. `tick` is that of --run. If not, that was
 * reported, and *exit_status is set. */
bool cli_is_needed(const cli_arguments *arguments, irx_election *election, int64_t tick,
                   int *exit_status);

/* The verbs. */
int cli_run(cli_arguments *arguments);
int cli_list(cli_arguments *arguments);
int cli_status(cli_arguments *arguments);
int cli_check(cli_arguments *arguments);
int cli_members(cli_arguments *arguments);
int cli_jobs(cli_arguments *arguments);
int cli_locks(cli_arguments *arguments);
int cli_feeds(cli_arguments *arguments);
int cli_watch(cli_arguments *arguments);
int cli_resign(cli_arguments *arguments);
int cli_transfer(cli_arguments *arguments);
int cli_send(cli_arguments *arguments);
int cli_ask(cli_arguments *arguments);
/* `jobs --run`. */
int cli_run_now(cli_arguments *arguments);
int cli_value(cli_arguments *arguments);
int cli_purge(cli_arguments *arguments);
int cli_doctor(cli_arguments *arguments);
int cli_schema(cli_arguments *arguments);
int cli_fence(cli_arguments *arguments);
int cli_completion(cli_arguments *arguments);
int cli_man(cli_arguments *arguments);

#endif
