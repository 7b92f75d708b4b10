/* The verb run: has the keeper run a command while this process leads. It decides when the command
 * begins and until when it may run; the keeper ends it. Whatever a leadership's end asks of the command
 * happens before somebody else can lead. Without a command it leads for an application that asks it by
 * HTTP. */
#include "base/clock.h"
#include "cli/cli.h"
#include "cli/family.h"
#include "cli/http.h"
#include "cli/keeper.h"
#include "cli/notify.h"
#include "cli/signals.h"
#include "interrex_engine.h"
#include "runtime/options.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define MILLISECOND_NS INT64_C(1000000)
#define SECOND_NS (1000 * MILLISECOND_NS)

/* Of the longest time that this leadership had left: the command is told to end, and killed, before it
 * is over. */
enum { TELL_AT_PERCENT = 40, KILL_AT_PERCENT = 15, LOOK_PERCENT = 10 };

/* A command that is run again waits longer each time, unless it ran for a while. */
enum { PAUSE_LEAST_S = 1, PAUSE_MOST_S = 60, RAN_WELL_S = 10 };

typedef struct run {
    const cli_arguments *arguments;
    irx_election *election;
    const char *name; /* of the election */
    bool quiet;
    cli_keeper keeper;
    int64_t drain_limit_ns;
    int64_t watchdog_ns; /* 0: none */

    int64_t give_up_ns;     /* if this process does not lead by then */
    int64_t unreachable_ns; /* likewise, if no other host of the URL has answered */
    bool started;
    bool led_by_other; /* which was told */
    bool leads;
    bool running;
    irx_token token;    /* of the leadership under which the command began */
    int64_t longest_ns; /* that any leadership here had left */
    int64_t drained_ns; /* when it has to be without work, as it is given up */
    int signal;         /* what the command is told to end with */
    int64_t began_ns;
    int64_t begin_ns; /* the next start is not before; without a command never */
    int64_t pause_s;

    bool leaving; /* the exit status is known */
    int64_t leave_ns;
    int exit_status;
    bool stopped;
} run;

static void leave(run *r, int exit_status)
{
    if (!r->leaving) {
        r->leaving = true;
        r->exit_status = exit_status;
    }
}

/* ---- limits ---------------------------------------------------------------------------------- */

/* What is told of a leadership may come when this process leads anew. */
static bool is_ours(const run *r, irx_token token)
{
    return token.term == r->token.term && irx_id_equal(token.incarnation, r->token.incarnation);
}

static cli_limits limits_now(run *r)
{
    irx_status status;
    int64_t now_ns = irx__clock_boot_ns();
    irx_election_status(r->election, &status);
    if (!is_ours(r, status.token)) {
        return (cli_limits){0, 0, r->signal};
    }
    cli_limits limits = {IRX_NEVER, IRX_NEVER, r->signal};
    if (status.remaining_ms != INT64_MAX) {
        int64_t left_ns = status.remaining_ms * MILLISECOND_NS;
        r->longest_ns = left_ns > r->longest_ns ? left_ns : r->longest_ns;
        limits.tell_at_ns = now_ns + left_ns - r->longest_ns * TELL_AT_PERCENT / 100;
        limits.kill_at_ns = now_ns + left_ns - r->longest_ns * KILL_AT_PERCENT / 100;
    }
    if (r->drained_ns != IRX_NEVER) {
        limits.tell_at_ns = 0;
        limits.kill_at_ns = limits.kill_at_ns < r->drained_ns ? limits.kill_at_ns : r->drained_ns;
    }
    return limits;
}

static void begin_command(run *r)
{
    int64_t now_ns = irx__clock_boot_ns();
    if (r->running || r->leaving || now_ns < r->begin_ns ||
        irx_election_work_begin(r->election, &r->token) != 0) {
        return;
    }
    r->drained_ns = IRX_NEVER;
    cli_limits limits = limits_now(r);
    if (limits.tell_at_ns <= now_ns) { /* it would be told to end at once: only a renewal helps */
        irx_election_work_end(r->election);
        r->begin_ns = now_ns + r->longest_ns * LOOK_PERCENT / 100;
        return;
    }
    r->running = true;
    r->began_ns = now_ns;
    r->leave_ns = now_ns;
    if (r->arguments->given[CLI_AT_LEAST]) {
        r->leave_ns += cli_time(r->arguments->given[CLI_AT_LEAST]) * MILLISECOND_NS;
    }
    cli_keeper_start(&r->keeper, r->token, limits);
}

static int shell_status(int status)
{
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

static void command_ended(run *r, const cli_ended *ended)
{
    int64_t now_ns = irx__clock_boot_ns();
    irx_election_work_end(r->election);
    r->running = false;
    if (ended->told && !r->leaving) {
        if (r->arguments->given[CLI_ONCE]) {
            leave(r, CLI_LOST);
        }
    } else if (r->arguments->given[CLI_RESTART] && !r->leaving) {
        int status = shell_status(ended->status);
        bool ran_well = now_ns - r->began_ns >= RAN_WELL_S * SECOND_NS;
        r->pause_s = ran_well ? PAUSE_LEAST_S : r->pause_s;
        r->begin_ns = now_ns + r->pause_s * SECOND_NS;
        if (!r->quiet) {
            cli_say("%s: the command ended with status %d, and starts again in %d s", r->name,
                    status, (int)r->pause_s);
        }
        r->pause_s = 2 * r->pause_s < PAUSE_MOST_S ? 2 * r->pause_s : PAUSE_MOST_S;
    } else {
        r->leaving = true;
        r->exit_status = shell_status(ended->status);
    }
}

/* ---- what happens ---------------------------------------------------------------------------- */

static void tell(run *r, const char *what, const char *whom)
{
    if (!r->quiet && !r->leaving) {
        cli_say("%s: %s%s", r->name, whom, what);
    }
    cli_notify("STATUS=%s%s", whom, what);
}

static void leader_known(run *r, const irx_leader *leader)
{
    irx_status status;
    irx_election_status(r->election, &status);
    if (irx_id_equal(leader->session, status.session)) {
        return;
    }
    bool led = !irx_id_none(leader->session);
    if (led || r->led_by_other) {
        tell(r, " leads, standing by", led ? leader->label : "nobody");
    }
    r->led_by_other = led;
    if (led && r->arguments->given[CLI_NO_WAIT]) {
        r->give_up_ns = 0;
    }
}

static void take_event(run *r, const irx_event *event)
{
    switch (event->kind) {
    case IRX_STARTED:
        r->started = true;
        r->unreachable_ns = IRX_NEVER;
        cli_notify("READY=1");
        break;
    case IRX_ELECTED:
        r->leads = true;
        r->led_by_other = false;
        r->give_up_ns = IRX_NEVER;
        tell(r, "leading", "");
        break;
    case IRX_DRAINING:
        if (is_ours(r, event->token)) {
            r->drained_ns =
                irx__clock_boot_ns() + r->drain_limit_ns * (100 - KILL_AT_PERCENT) / 100;
        }
        break;
    case IRX_DEFEATED:
        r->leads = false;
        tell(r, irx_reason_text(event->reason), "leadership has ended: ");
        if (r->arguments->given[CLI_ONCE] && !r->running) {
            leave(r, CLI_LOST);
        }
        break;
    case IRX_LEADER: leader_known(r, &event->leader); break;
    case IRX_WARNING: cli_say_error(&event->error); break;
    case IRX_ERROR:
        cli_say_error(&event->error);
        if (r->arguments->given[CLI_NO_WAIT] && !r->leads) {
            r->unreachable_ns = irx__clock_boot_ns() +
                                (r->started ? 0 : cli_grace_ns(r->arguments, event->error.code));
        }
        break;
    case IRX_STOPPED:
        r->stopped = true;
        leave(r, CLI_UNAVAILABLE); /* by itself, after an error that was told */
        break;
    default: break;
    }
}

static void take_events(run *r)
{
    irx_event *event;
    while (irx_election_next_event(r->election, &event, 0) == 0) {
        take_event(r, event);
        irx_event_free(event);
    }
}

static void take_signals(run *r)
{
    int number;
    while ((number = cli_signal_next()) != 0) {
        bool ends = number == SIGTERM || number == SIGINT || number == SIGQUIT;
        if (number == SIGCHLD) {
            while (waitpid(-1, NULL, WNOHANG) > 0) {
                continue; /* as the first process of a container this one gets everybody's orphans */
            }
        } else if (r->running && !ends) {
            cli_keeper_signal(&r->keeper, number);
        } else if (ends || number == SIGHUP) {
            r->signal = number;
            r->leave_ns = 0;
            leave(r, 128 + number);
        }
    }
}

static void take_keeper(run *r)
{
    cli_ended ended;
    int taken = r->keeper.fd < 0 ? 0 : cli_keeper_take(&r->keeper, &ended);
    if (taken > 0) {
        command_ended(r, &ended);
    } else if (taken < 0) {
        cli_say("the process that keeps the command was killed, so the command was, too");
        cli_family_kill(0, 0, NULL);
        close(r->keeper.fd);
        r->keeper.fd = -1;
        if (r->running) {
            irx_election_work_end(r->election);
        }
        r->running = false;
        leave(r, CLI_INTERNAL);
    }
}

/* ---- the loop -------------------------------------------------------------------------------- */

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* What is due now; gives when to look again. */
static int64_t advance(run *r, bool *stopping)
{
    int64_t now_ns = irx__clock_boot_ns();
    int64_t next_ns = r->watchdog_ns > 0 ? now_ns + r->watchdog_ns : IRX_NEVER;
    if (now_ns >= r->unreachable_ns) {
        r->unreachable_ns = IRX_NEVER;
        leave(r, CLI_UNAVAILABLE);
    }
    if (!r->leads && !r->leaving && now_ns >= r->give_up_ns) {
        const char *conflict = r->arguments->given[CLI_CONFLICT_STATUS];
        irx_status status;
        irx_election_status(r->election, &status);
        if (r->started && status.connected && !r->led_by_other && r->arguments->given[CLI_WAIT]) {
            cli_say(
                "%s: nobody leads yet; a new election may need a whole --timeout, so give -w more",
                r->name);
        }
        leave(r, !status.connected ? CLI_UNAVAILABLE : conflict ? atoi(conflict) : CLI_NOT_SO);
    }
    begin_command(r);
    if (r->leaving && !*stopping && (now_ns >= r->leave_ns || !r->leads)) {
        *stopping = true;
        cli_notify("STOPPING=1");
        irx_election_stop(r->election);
    }
    if (r->running) {
        cli_limits limits = limits_now(r);
        cli_keeper_limit(&r->keeper, limits);
        if (limits.tell_at_ns != IRX_NEVER) {
            next_ns = earlier(next_ns, now_ns + r->longest_ns * LOOK_PERCENT / 100);
        }
    } else if (r->leads && !r->leaving) {
        next_ns = earlier(next_ns, r->begin_ns);
    }
    if (r->leaving && !*stopping) {
        next_ns = earlier(next_ns, r->leave_ns);
    }
    return r->leads ? next_ns : earlier(next_ns, earlier(r->give_up_ns, r->unreachable_ns));
}

static void go(run *r)
{
    bool stopping = false;
    while (!r->stopped || r->running) {
        struct pollfd ready[] = {{.fd = irx_election_event_fd(r->election), .events = POLLIN},
                                 {.fd = r->keeper.fd, .events = POLLIN}};
        cli_wait(ready, 2, advance(r, &stopping));
        cli_notify("WATCHDOG=1");
        take_signals(r);
        take_keeper(r);
        take_events(r);
    }
}

int cli_run(cli_arguments *arguments)
{
    bool patient = !arguments->given[CLI_NO_WAIT] && !arguments->given[CLI_WAIT];
    run r = {
        .arguments = arguments,
        .name = arguments->options->settings.name,
        .quiet = arguments->given[CLI_QUIET] || !patient,
        .watchdog_ns = cli_notify_begin(),
        .drain_limit_ns = arguments->options->settings.drain_limit_ms * MILLISECOND_NS,
        .give_up_ns = IRX_NEVER,
        .unreachable_ns = IRX_NEVER,
        .signal = SIGTERM,
        .pause_s = PAUSE_LEAST_S,
        .keeper = {.fd = -1},
        .begin_ns = arguments->rest[0] ? 0 : IRX_NEVER,
    };
    if (arguments->given[CLI_WAIT]) {
        r.give_up_ns = irx__clock_boot_ns() + cli_time(arguments->given[CLI_WAIT]) * MILLISECOND_NS;
    }
    cli_family_adopt();
    if (arguments->rest[0] && !cli_keeper_begin(&r.keeper, arguments->rest)) {
        cli_say("no process for the command: %s", strerror(errno));
        return CLI_INTERNAL;
    }
    cli_signals_begin(
        (const int[]){SIGCHLD, SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2, SIGWINCH, 0});
    if (!cli_make(arguments->given[CLI_URL], arguments->options, &r.election)) {
        cli_keeper_end(&r.keeper);
        return CLI_USAGE;
    }
    cli_http *http = NULL;
    const char *address = arguments->given[CLI_HTTP];
    if (!address || (http = cli_http_begin(address, r.election, &r.exit_status)) != 0) {
        irx_election_start(r.election);
        go(&r);
    }
    cli_http_end(http);
    irx_election_close(r.election);
    cli_keeper_end(&r.keeper);
    return r.exit_status;
}
