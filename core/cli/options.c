/* The command line's options: the command's own, by the table here, and the library's, by the table
 * that every language reads. Whatever can't be meant is refused by name. */
#include "runtime/options.h"

#include "base/digits.h"
#include "base/setting.h"
#include "cli/cli.h"
#include "cli/http.h"
#include "cli/tick.h"
#include "ticks/ticks.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>

const cli_option cli_options[CLI_KEYS + 1] = {
    [CLI_URL] =
        {"url", 'u', "URL", CLI_EVERY | CLI_SCHEMA,
         "the backend's URL; except with schema, it is required unless $INTERREX_URL is set"},
    [CLI_NO_WAIT] = {"no-wait", 'n', NULL, CLI_RUN,
                     "give up if another live process is the leader"},
    [CLI_WAIT] = {"wait", 'w', "TIME", CLI_RUN | CLI_ASK | CLI_JOBS | CLI_FEEDS | CLI_LOCKS,
                  "give up if not elected within this time; with --tick, if no host has run the "
                  "tick by then (60s); with ask, jobs --run or feeds, if there is no answer (30s; "
                  "3s to read a position); with locks --release, if the lock is still held (30s)"},
    [CLI_CONFLICT_STATUS] = {"conflict-exit-code", 'E', "NUMBER", CLI_RUN,
                             "exit status when -n or -w gives up; 1 by default"},
    [CLI_ONCE] = {"once", 0, NULL, CLI_RUN,
                  "exit with 75 when leadership is lost, instead of standing by again"},
    [CLI_RESTART] = {"restart", 0, NULL, CLI_RUN, "restart the command when it exits"},
    [CLI_AT_LEAST] = {"at-least", 0, "TIME", CLI_RUN,
                      "keep leadership for at least this long, even if the command exits sooner"},
    [CLI_TICK] =
        {"tick", 0, "TICK", CLI_RUN | CLI_JOBS,
         "run the command once for this tick among all hosts: minute (for a start up to 55 s "
         "late), or a number; with jobs --run: the past tick to run, such as 2030-01-31T03:00Z"},
    [CLI_RETRY] = {"retry", 0, NULL, CLI_RUN, "with --tick: run it again if it is interrupted"},
    [CLI_ATTEMPTS] = {"attempts", 0, "N", CLI_RUN,
                      "with --tick: run it up to N times if it fails or is interrupted"},
    [CLI_RETRY_DELAY] = {"retry-delay", 0, "TIME", CLI_RUN,
                         "with --attempts: the delay after the first failure, which doubles (1s)"},
    [CLI_TIME_LIMIT] = {"time-limit", 0, "TIME", CLI_RUN,
                        "with --tick: end the command after this long, and exit with 124"},
    [CLI_OVERLAP] = {"overlap", 0, "POLICY", CLI_RUN,
                     "with --tick, while the job is still running anywhere: skip the tick, or wait "
                     "for that run"},
    [CLI_JOB] = {"job", 0, "JOB", CLI_RUN,
                 "with --tick: the job's name; the election's name by default"},
    [CLI_RESET] = {"reset", 0, "JOB", CLI_JOBS,
                   "delete the job's record, so that any tick can run again"},
    [CLI_RUN_NOW] = {"run", 0, "JOB", CLI_JOBS,
                     "start the job or a pass of the poll on the leader now, outside its schedule"},
    [CLI_KEY] = {"key", 0, "KEY", CLI_STATUS | CLI_ASK,
                 "in a group: name the owner of this key, or with ask, call it"},
    [CLI_PAUSE] = {"pause", 0, "JOB", CLI_JOBS,
                   "let no member start a tick of the job, or a pass of the poll"},
    [CLI_UNTIL] = {"until", 0, "TIME", CLI_JOBS,
                   "with --pause: resume after this long, such as 2h, or at this time, such as "
                   "2030-01-31T06:00:00Z"},
    [CLI_RESUME] = {"resume", 0, "JOB", CLI_JOBS, "end the job's pause; its ticks are not made up"},
    [CLI_ABORT] = {"abort", 0, "JOB", CLI_JOBS,
                   "abort the job's run or the poll's pass, and record it as failed"},
    [CLI_RELEASE] = {"release", 0, NULL, CLI_LOCKS,
                     "abort the work that holds the lock of KEY, and then free the key"},
    [CLI_SEEK] = {"seek", 0, "POSITION", CLI_FEEDS, "continue the feed after this position"},
    [CLI_RESET_FEED] = {"reset", 0, NULL, CLI_FEEDS,
                        "delete the feed's position, so that it starts from the beginning"},
    [CLI_IF_NEEDED] = {"if-needed", 0, NULL, CLI_JOBS | CLI_FEEDS | CLI_RESIGN,
                       "do nothing if the problem that this command remedies is over"},
    [CLI_UNFENCE] = {"unfence", 0, NULL, CLI_FEEDS,
                     "let the feed continue after its election's store was restored or replaced"},
    [CLI_QUIET] = {"quiet", 'q', NULL, CLI_RUN, "print errors only; implied by -n, -w and --tick"},
    [CLI_HTTP] = {"http", 0, "ADDRESS", CLI_RUN,
                  "serve GET /leader and /metrics at this address, such as 8080 or 0.0.0.0:8080; "
                  "the command is then optional"},
    [CLI_HTTP_HOST] =
        {"http-host", 0, "NAMES", CLI_RUN,
         "with --http: answer requests for these host names, besides localhost and IP addresses"},
    [CLI_HTTP_DETAILS] = {"http-details", 0, NULL, CLI_RUN,
                          "with --http: show errors, lock keys, labels, metadata and the fencing "
                          "token beyond loopback too"},
    [CLI_TO] = {"to", 't', "WHOM", CLI_SEND,
                "the recipient: leader (the default), followers, all, or a member's label or id"},
    [CLI_DRY_RUN] = {"dry-run", 0, NULL, CLI_PURGE,
                     "list the elections and their leaders, but delete nothing"},
    [CLI_OLDER_THAN] = {"older-than", 0, "TIME", CLI_PURGE,
                        "only elections that have had no leader for this long"},
    [CLI_EXPECT] = {"expect", 0, "NAME", CLI_CHECK,
                    "fail if no running instance has this job, poll or feed for 30s, or if it has "
                    "been paused for a day without an end; repeat it for each"},
    [CLI_JSON] = {"json", 'j', NULL, CLI_LOOKS | CLI_SEND | CLI_DOCTOR | CLI_PURGE,
                  "print JSON, one object per line"},
    [CLI_HELP] = {"help", 'h', NULL, CLI_EVERY | CLI_PRINTS | CLI_SCHEMA, "show this help"},
    [CLI_KEYS] = {0},
};

enum { NAMES_MAX = 64, OF_LIBRARY = 1000 };

/* An onlooker needs no more than where to look, and what a leader does is for `run`. */
bool cli_takes(const irx_option *option, const cli_verb *verb)
{
    static const char *const never[] = {"credentials", "pulse_on_call", "stall_limit",
                                        "hidden",      "start_timeout", NULL};
    static const char *const everywhere[] = {"name", "namespace", "max_members", NULL};
    if (verb->bit & (CLI_PRINTS | CLI_SCHEMA)) {
        return verb->bit == CLI_SCHEMA && strcmp(option->name, "namespace") == 0;
    }
    for (const char *const *name = never; *name; name++) {
        if (strcmp(*name, option->name) == 0) {
            return false;
        }
    }
    for (const char *const *name = everywhere; *name; name++) {
        if (strcmp(*name, option->name) == 0) {
            return true;
        }
    }
    if (strcmp(option->name, "create_table") == 0) {
        return verb->bit == CLI_RUN || verb->bit == CLI_DOCTOR;
    }
    return verb->bit == CLI_RUN || strncmp(option->name, "tls", 3) == 0;
}

bool cli_repeats(const char *option, const cli_verb *verb)
{
    return verb->bit == CLI_CHECK && (strcmp(option, "name") == 0 || strcmp(option, "expect") == 0);
}

const char *cli_name_of(const irx_option *option, char name[32])
{
    size_t i = 0;
    for (; option->name[i] && i < 31; i++) {
        name[i] = option->name[i] == '_' ? '-' : option->name[i];
    }
    name[i] = '\0';
    return name;
}

int64_t cli_time(const char *text)
{
    static const struct {
        const char *name;
        double ms;
    } units[] = {{"", 1e3}, {"ms", 1}, {"s", 1e3}, {"m", 60e3}, {"h", 3600e3}, {"d", 86400e3}};
    const irx__span value = irx__setting_value(text);
    text = value.text;
    char *end;
    bool begins = (*text >= '0' && *text <= '9') || *text == '.';
    double number = begins ? strtod(text, &end) : -1;
    for (size_t i = 0; number >= 0 && i < sizeof units / sizeof units[0]; i++) {
        irx__span unit = {end, value.length - (size_t)(end - text)};
        if (irx__span_is(unit, units[i].name) && number * units[i].ms < 1e15) {
            return (int64_t)(number * units[i].ms + 0.5);
        }
    }
    return -1;
}

/* ---- reading --------------------------------------------------------------------------------- */

typedef struct known {
    struct option rows[NAMES_MAX]; /* as getopt_long takes them */
    char names[NAMES_MAX][32];
    char letters[64];
    size_t count;
    bool seen[NAMES_MAX];
} known;

static void add(known *all, const char *name, int argument, int value)
{
    all->rows[all->count++] = (struct option){name, argument, NULL, value};
}

static void list(known *all, const cli_verb *verb)
{
    *all = (known){0};
    char *letter = all->letters;
    if (verb->bit == CLI_RUN) {
        *letter++ = '+'; /* behind the command's name come the command's options */
    }
    *letter++ = ':';
    for (int key = 0; key < CLI_KEYS; key++) {
        const cli_option *option = &cli_options[key];
        if (!(option->verbs & verb->bit)) {
            continue;
        }
        add(all, option->name, option->argument ? required_argument : no_argument, key);
        if (option->letter) {
            *letter++ = option->letter;
            *letter = ':';
            letter += option->argument ? 1 : 0;
            *letter = '\0';
        }
    }
    const irx_option *option;
    for (int i = 0; (option = irx_option_at((size_t)i)) != 0; i++) {
        if (cli_takes(option, verb)) {
            int argument = option->kind == IRX_OPTION_FLAG ? optional_argument : required_argument;
            add(all, cli_name_of(option, all->names[all->count]), argument, OF_LIBRARY + i);
        }
    }
}

static int refuse_unknown(const known *all, const cli_verb *verb, const char *word)
{
    const char *names[NAMES_MAX];
    for (size_t i = 0; i < all->count; i++) {
        names[i] = all->rows[i].name;
    }
    size_t nearest = all->count;
    if (strncmp(word, "--", 2) == 0) {
        char name[32];
        snprintf(name, sizeof name, "%.*s", (int)strcspn(word + 2, "="), word + 2);
        nearest = irx_nearest_name(name, names, all->count);
    }
    if (nearest < all->count) {
        cli_say("%s has no option %s; did you mean --%s?", verb->name, cli_masked(word),
                names[nearest]);
    } else {
        cli_say("%s has no option %s; interrex %s --help lists them", verb->name, cli_masked(word),
                verb->name);
    }
    return CLI_USAGE;
}

/* The library wants times in whole milliseconds, and says itself what is wrong with anything else. */
static void set(irx_options *options, const irx_option *option, const char *value)
{
    char text[24];
    int64_t ms = option->kind == IRX_OPTION_MILLISECONDS && value ? cli_time(value) : -1;
    if (ms >= 0) {
        snprintf(text, sizeof text, "%lld", (long long)ms);
        value = text;
    }
    irx_options_set(options, option->key, value ? value : "true");
}

static int find_row(const known *all, int value)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->rows[i].val == value) {
            return (int)i;
        }
    }
    return -1;
}

static int key_of(int value)
{
    for (int key = 0; key < CLI_KEYS; key++) {
        if (value > CLI_KEYS && value == cli_options[key].letter) {
            return key;
        }
    }
    return value;
}

static int check_values(const cli_arguments *arguments, const cli_verb *verb)
{
    const char *status = arguments->given[CLI_CONFLICT_STATUS];
    uint64_t number;
    if (status && !irx__read_number((irx__span){status, strlen(status)}, 255, &number)) {
        cli_say("--%s is \"%s\": it must be a number from 0 to 255",
                cli_options[CLI_CONFLICT_STATUS].name, status);
        return CLI_USAGE;
    }
    static const cli_key times[] = {CLI_WAIT, CLI_AT_LEAST, CLI_OLDER_THAN};
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        const char *text = arguments->given[times[i]];
        if (text && cli_time(text) < 0) {
            cli_say("--%s is \"%s\": it must be a duration, such as 1.5, 300ms, 10s or 2m",
                    cli_options[times[i]].name, text);
            return CLI_USAGE;
        }
    }
    const char *hosts = arguments->given[CLI_HTTP_HOST];
    if ((hosts || arguments->given[CLI_HTTP_DETAILS]) && !arguments->given[CLI_HTTP]) {
        cli_say("--http-%s needs --http", hosts ? "host" : "details");
        return CLI_USAGE;
    }
    if (hosts && !cli_http_hosts_check(hosts)) {
        return CLI_USAGE;
    }
    return strcmp(verb->name, "jobs") == 0 ? CLI_DONE : cli_tick_check(arguments);
}

static int check_rest(const cli_arguments *arguments, const cli_verb *verb)
{
    if (arguments->rest_count < verb->rest_least && !arguments->given[CLI_HTTP]) {
        cli_say("%s is missing an argument: interrex %s [OPTION]... %s", verb->name, verb->name,
                verb->operands);
        return CLI_USAGE;
    }
    if (arguments->rest_count > verb->rest_most) {
        const char *word = arguments->rest[verb->rest_most];
        cli_say("%s does not take \"%s\": %s", verb->name, cli_masked(word),
                verb->rest_most == 0 && strstr(word, "://")
                    ? "pass a URL with --url"
                    : "quote an argument that contains spaces");
        return CLI_USAGE;
    }
    const irx_error *error = irx_options_error(arguments->options);
    if (error) {
        cli_say_error(error);
        return CLI_USAGE;
    }
    const bool awaits_leading = arguments->rest_count > 0 || arguments->given[CLI_WAIT] ||
                                arguments->given[CLI_NO_WAIT] || arguments->given[CLI_TICK];
    if (!arguments->options->settings.candidate && awaits_leading) {
        cli_say("--candidate=false never leads: use it with --http, and without a command, -n, -w "
                "or --tick");
        return CLI_USAGE;
    }
    return check_values(arguments, verb);
}

/* False if the list is full. */
static bool add_once(const char **names, size_t *count, size_t most, const char *name)
{
    for (size_t i = 0; i < *count; i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    if (*count == most) {
        return false;
    }
    names[(*count)++] = name;
    return true;
}

static bool add_election(cli_arguments *arguments, const char *name)
{
    if (!add_once(arguments->elections, &arguments->election_count, CLI_ELECTIONS_MAX, name)) {
        cli_say("check takes at most %d names", CLI_ELECTIONS_MAX);
        return false;
    }
    return true;
}

static bool add_expected(cli_arguments *arguments, const char *name)
{
    irx_error error;
    if (irx__tick_check_text("value of --expect", name, &error) != 0) {
        cli_say("%s: give the name of a job or feed", error.text);
        return false;
    }
    if (!add_once(arguments->expected, &arguments->expected_count, CLI_EXPECTED_MAX, name)) {
        cli_say("check takes --expect at most %d times", CLI_EXPECTED_MAX);
        return false;
    }
    return true;
}

int cli_read(int count, char **words, const cli_verb *verb, cli_arguments *arguments)
{
    known all;
    list(&all, verb);
    bool has_profile = false;
    opterr = 0;
    int value;
    while ((value = getopt_long(count, words, all.letters, all.rows, NULL)) != -1) {
        const char *word = words[optind - 1];
        if (value == '?') {
            char letter[] = {'-', (char)optopt, '\0'};
            return refuse_unknown(&all, verb, optopt > ' ' && optopt < 0x7f ? letter : word);
        }
        if (value == ':') {
            cli_say("%s needs a value: see interrex %s --help", word, verb->name);
            return CLI_USAGE;
        }
        value = key_of(value);
        int row = find_row(&all, value);
        if (cli_repeats(all.rows[row].name, verb)) {
            if (!(value == CLI_EXPECT ? add_expected : add_election)(arguments, optarg)) {
                return CLI_USAGE;
            }
        } else if (all.seen[row]) {
            cli_say("--%s is given twice", all.rows[row].name);
            return CLI_USAGE;
        }
        all.seen[row] = true;
        has_profile = has_profile || strcmp(all.rows[row].name, "profile") == 0;
        if (value >= OF_LIBRARY) {
            set(arguments->options, irx_option_at((size_t)(value - OF_LIBRARY)), optarg);
        } else {
            arguments->given[value] = optarg ? optarg : "";
        }
    }
    /* A command takes longer to end than a function. */
    if (verb->bit == CLI_RUN && !has_profile && !cli_has_long_lease(arguments)) {
        irx_options_set(arguments->options, "profile", "wide");
    }
    arguments->rest = words + optind;
    arguments->rest_count = count - optind;
    return arguments->given[CLI_HELP] ? CLI_DONE : check_rest(arguments, verb);
}
