/* Turns the options of `run` into a request to the job ledger. run.c acts on its answer. */
#include "cli/tick.h"

#include "base/digits.h"
#include "os/clock.h"
#include "runtime/options.h"

#include <string.h>

enum { MINUTE_MS = 60000, EARLY_MS = 5000 };

static bool read_tick(const char *text, int64_t *tick)
{
    uint64_t number;
    if (strcmp(text, "minute") == 0) {
        /* A timer goes by this host's clock, so it is hardly ever early, but can be very late. */
        *tick = (irx__clock_wall_ns() / 1000000 + EARLY_MS) / MINUTE_MS * MINUTE_MS;
        return true;
    }
    const bool is_number = irx__read_number((irx__span){text, strlen(text)}, IRX_TICK_MAX, &number);
    *tick = is_number ? (int64_t)number : 0;
    return is_number;
}

/* -1: it is no policy. */
static int read_overlap(const char *text)
{
    static const char *const words[] = {"allow", "skip", "wait"}; /* as irx_overlap numbers them */
    int overlap = text ? IRX_OVERLAP_WAIT : IRX_OVERLAP_ALLOW;
    while (text && overlap >= 0 && strcmp(text, words[overlap]) != 0) {
        overlap--;
    }
    return overlap;
}

/* 0: it is absent, or no such number. */
static int64_t read_attempts(const char *text)
{
    uint64_t number;
    return text && irx__read_number((irx__span){text, strlen(text)}, IRX_ATTEMPTS_MAX, &number)
               ? (int64_t)number
               : 0;
}

static int64_t read_time(const char *text)
{
    return text ? cli_time(text) : 0;
}

static int check_limits(const char *const *given)
{
    static const cli_key times[] = {CLI_RETRY_DELAY, CLI_TIME_LIMIT};
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        if (given[times[i]] && read_time(given[times[i]]) <= 0) {
            cli_say("--%s is \"%s\": it must be a duration above 0, such as 300ms, 10s or 2m",
                    cli_options[times[i]].name, given[times[i]]);
            return CLI_USAGE;
        }
    }
    if (given[CLI_ATTEMPTS] && read_attempts(given[CLI_ATTEMPTS]) == 0) {
        cli_say("--attempts is \"%s\": it must be a whole number from 1 to %d", given[CLI_ATTEMPTS],
                IRX_ATTEMPTS_MAX);
        return CLI_USAGE;
    }
    if (given[CLI_ATTEMPTS] && given[CLI_ONCE]) {
        cli_say("--attempts cannot be combined with --once, which never runs the command again");
        return CLI_USAGE;
    }
    if (given[CLI_RETRY_DELAY] && !given[CLI_ATTEMPTS]) {
        cli_say("--retry-delay needs --attempts");
        return CLI_USAGE;
    }
    return CLI_DONE;
}

int cli_tick_check(const cli_arguments *arguments)
{
    static const cli_key needs[] = {CLI_RETRY, CLI_JOB, CLI_OVERLAP, CLI_ATTEMPTS, CLI_TIME_LIMIT};
    static const cli_key excluded[] = {CLI_NO_WAIT, CLI_RESTART, CLI_AT_LEAST, CLI_CONFLICT_STATUS};
    const char *text = arguments->given[CLI_TICK];
    int64_t tick;
    for (size_t i = 0; !text && i < sizeof needs / sizeof needs[0]; i++) {
        if (arguments->given[needs[i]]) {
            cli_say("--%s needs --tick", cli_options[needs[i]].name);
            return CLI_USAGE;
        }
    }
    for (size_t i = 0; text && i < sizeof excluded / sizeof excluded[0]; i++) {
        if (arguments->given[excluded[i]]) {
            cli_say("--%s cannot be combined with --tick, which runs the command once and exits "
                    "with 0 if another host ran it",
                    cli_options[excluded[i]].name);
            return CLI_USAGE;
        }
    }
    if (text && !read_tick(text, &tick)) {
        cli_say("--tick is \"%s\": it must be minute, or a whole number from 0 to 2^53 - 1", text);
        return CLI_USAGE;
    }
    if (read_overlap(arguments->given[CLI_OVERLAP]) < 0) {
        cli_say("--overlap is \"%s\": it must be allow, skip or wait",
                arguments->given[CLI_OVERLAP]);
        return CLI_USAGE;
    }
    if (text && !arguments->rest[0]) {
        cli_say("--tick needs a command to run");
        return CLI_USAGE;
    }
    /* The number would be taken for the command, whose failure would use the tick up. */
    if (arguments->given[CLI_RETRY] && read_attempts(arguments->rest[0]) > 0) {
        cli_say("--retry takes no number: use --attempts %s", arguments->rest[0]);
        return CLI_USAGE;
    }
    return check_limits(arguments->given);
}

void cli_tick_init(cli_tick *tick, const cli_arguments *arguments)
{
    const char *const *given = arguments->given;
    const bool gives_up = given[CLI_NO_WAIT] || given[CLI_WAIT];
    *tick = (cli_tick){
        .is_used = given[CLI_TICK] ||
                   (given[CLI_AT_LEAST] && gives_up && !given[CLI_RESTART] && arguments->rest[0]),
        .once = {.job = given[CLI_JOB] ? given[CLI_JOB] : arguments->options->settings.name,
                 .retry = given[CLI_RETRY] || given[CLI_ATTEMPTS]},
    };
    if (given[CLI_TICK]) {
        const int64_t wait_ms = given[CLI_WAIT] ? cli_time(given[CLI_WAIT]) : 0;
        read_tick(given[CLI_TICK], &tick->once.tick);
        tick->once.grace_ms = given[CLI_WAIT] && wait_ms == 0 ? 1 : wait_ms;
    } else if (tick->is_used) {
        tick->once.window = cli_time(given[CLI_AT_LEAST]);
    }
}

int cli_tick_ask(cli_tick *tick, const cli_arguments *arguments, irx_election *election)
{
    irx_error error;
    if (!arguments->given[CLI_TICK]) {
        tick->once.tick = irx__clock_wall_ns() / 1000000;
    }
    const irx_once_request request = {
        .size = sizeof request,
        .overlap = (irx_overlap)read_overlap(arguments->given[CLI_OVERLAP]),
        .once = tick->once,
        .attempts = read_attempts(arguments->given[CLI_ATTEMPTS]),
        .retry_delay_ms = read_time(arguments->given[CLI_RETRY_DELAY]),
        .time_limit_ms = read_time(arguments->given[CLI_TIME_LIMIT]),
    };
    const int code = irx_election_once_request(election, &request, &tick->ticket, &error);
    if (code == IRX_EUNSUPPORTED && !arguments->given[CLI_TICK]) {
        tick->is_used = false; /* --at-least still holds the leadership */
    } else if (code != 0) {
        cli_say_error(&error);
        return code == IRX_ECONFIG || code == IRX_EUNSUPPORTED ? CLI_USAGE : CLI_UNAVAILABLE;
    }
    return CLI_DONE;
}

static bool note_end(cli_tick *tick, int code)
{
    tick->ticket = 0;
    tick->is_granted = false;
    return code != 0;
}

bool cli_tick_end(cli_tick *tick, irx_election *election, irx_job_outcome outcome)
{
    return note_end(tick, irx_election_once_end(election, tick->ticket, outcome));
}

bool cli_tick_exited(cli_tick *tick, irx_election *election, int status)
{
    if (status == 0) {
        return cli_tick_end(tick, election, IRX_JOB_DONE);
    }
    char message[64];
    snprintf(message, sizeof message, "the command exited with status %d", status);
    return note_end(tick, irx_election_once_fail(election, tick->ticket, NULL, message));
}
