/* The verb run: has the keeper run a command while this process leads. It decides when the command
 * begins and until when it may run; the keeper ends it. Whatever a leadership's end asks of the command
 * happens before somebody else can lead. Without a command it leads for an application that asks it by
 * HTTP. */
#include "cli/run.h"

#include "cli/http.h"
#include "features/jobs/job_backend.h"
#include "features/jobs/job_order.h"
#include "features/jobs/jobs.h"
#include "interrex_engine.h"
#include "os/clock.h"
#include "os/service.h"
#include "os/signals.h"
#include "runtime/options.h"
#include "runtime/state.h"

#include <errno.h>
#include <string.h>

/* -n looks this often for a sign of life of the record's holder, and waits this many timeouts for its
 * leadership to come back. */
enum { LOOK_MS = 50, LOOK_UNHURRIED_MS = 500, REGAIN_TIMEOUTS = 3 };

static void tell(cli_runner *r, const char *what, const char *whom)
{
    if (!r->quiet && !r->leaving) {
        cli_say("%s: %s%s", r->name, whom, what);
    }
    irx__service_notify("STATUS=%s%s", whom, what);
}

static void tell_elected(cli_runner *r, uint64_t term)
{
    irx_succession began;
    const bool has_predecessor = irx_election_succession(r->election, term, &began) == 0 &&
                                 began.reason != IRX_SUCCESSION_FIRST;
    tell(r, has_predecessor ? began.text : "", has_predecessor ? "leading: it " : "leading");
}

static void leader_known(cli_runner *r, const irx_leader *leader)
{
    irx_status status;
    irx_election_status(r->election, &status);
    if (irx_id_equal(leader->session, status.session)) {
        return;
    }
    bool led = !irx_id_none(leader->session);
    if (!r->arguments->options->settings.candidate) {
        tell(r, led ? " leads" : "", led ? leader->label : "no leader");
    } else if (led || r->led_by_other) {
        tell(r, led ? " leads, standing by" : ", standing by", led ? leader->label : "no leader");
    }
    r->led_by_other = led;
    if (led && r->arguments->given[CLI_NO_WAIT]) {
        /* A dead holder is named too, until it is replaced. */
        if (status.guarantee != IRX_GUARANTEE_KERNEL) {
            r->look_ns = 0;
        } else if (cli_has_row(r->election, leader->session)) {
            r->give_up_ns = 0;
        }
    }
}

static void take_event(cli_runner *r, const irx_event *event)
{
    switch (event->kind) {
    case IRX_STARTED:
        r->started = true;
        r->unreachable_ns = IRX_NEVER;
        irx__service_notify("READY=1");
        break;
    case IRX_ELECTED:
        r->leads = true;
        r->led_by_other = false;
        r->give_up_ns = r->look_ns = r->unreachable_ns = IRX_NEVER;
        tell_elected(r, event->token.term);
        if (r->tick.is_used && r->tick.once.tick == 0 && !r->arguments->given[CLI_TICK]) {
            cli_run_ask(r);
        }
        break;
    case IRX_DRAINING:
        if (cli_run_is_under(r, event->token) && r->drained_ns == IRX_NEVER) {
            r->drained_ns = cli_drained_at(r->drain_limit_ns);
        }
        break;
    case IRX_DEFEATED:
        r->leads = false;
        tell(r, irx_reason_text(event->reason), "leadership has ended: ");
        if (r->arguments->given[CLI_ONCE] && !r->running) {
            cli_run_leave(r, CLI_LOST);
        }
        if (r->arguments->given[CLI_NO_WAIT] && r->longest_ns > 0) {
            r->unreachable_ns = irx__clock_boot_ns() + REGAIN_TIMEOUTS * r->longest_ns;
        }
        break;
    case IRX_SETTLED: cli_run_answered(r, event); break;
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
        cli_run_leave(r, CLI_UNAVAILABLE); /* by itself, after an error that was told */
        break;
    default: break;
    }
}

static void take_events(cli_runner *r)
{
    irx_event *event;
    while (irx_election_next_event(r->election, &event, 0) == 0) {
        take_event(r, event);
        irx_event_free(event);
    }
}

static void take_signals(cli_runner *r)
{
    for (irx__signal one; irx__signals_next(&one);) {
        if (one.meaning == IRX__SIGNAL_CHILD) {
            irx__process_reap();
        } else if (r->running && one.meaning != IRX__SIGNAL_STOP) {
            cli_keeper_signal(&r->keeper, one.number);
        } else if (one.meaning != IRX__SIGNAL_OTHER) {
            r->signal = one.number;
            r->leave_ns = 0;
            cli_sidecar_note_signal(&r->sidecar, one.number);
            cli_run_leave(r, 128 + one.number);
        }
    }
}

static void take_keeper(cli_runner *r)
{
    irx__process_ended ended;
    int taken = r->keeper.fd < 0 ? 0 : irx__process_take(&r->keeper, &ended);
    if (taken > 0 && r->tick.once.retry && ended.status != 0 && !ended.told) {
        const int64_t until_ns = irx__clock_boot_ns() + IRX__SIGNAL_GRACE_MS * MILLISECOND_NS;
        while (!r->leaving && irx__clock_boot_ns() < until_ns) {
            irx__signals_wait((irx__signals_fd[]){{.fd = -1}, {.fd = -1}}, until_ns);
            take_signals(r);
        }
        ended.told = r->leaving;
    }
    if (taken > 0) {
        cli_run_ended(r, &ended);
    } else if (taken < 0) {
        cli_say("the command's supervisor process was killed, so the command was killed too");
        irx__process_end(&r->keeper);
        irx__process_sweep(&r->keeper);
        if (r->running && r->tick.is_used) {
            cli_tick_end(&r->tick, r->election, IRX_JOB_INTERRUPTED);
        } else if (r->running) {
            irx_election_work_end(r->election);
        }
        r->running = false;
        cli_run_leave(r, CLI_INTERNAL);
    }
}

/* ---- the loop -------------------------------------------------------------------------------- */

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* -n gives up on a holder that renews, or that releases: its job has then just run. */
static void look_for_life(cli_runner *r, int64_t now_ns)
{
    if (r->arguments->given[CLI_NO_WAIT] && !r->running && irx__state_sees_life(r->election)) {
        r->look_ns = IRX_NEVER;
        cli_run_leave(r, cli_run_conflict(r));
    } else if (now_ns >= r->look_ns) {
        const int every_ms = cli_is_unhurried(r->arguments) ? LOOK_UNHURRIED_MS : LOOK_MS;
        r->look_ns = now_ns + every_ms * MILLISECOND_NS;
        irx__state_look_again(r->election);
    }
}

/* What is due now; gives when to look again. */
static int64_t advance(cli_runner *r, bool *stopping)
{
    int64_t now_ns = irx__clock_boot_ns();
    int64_t next_ns = r->watchdog_ns > 0 ? now_ns + r->watchdog_ns : IRX_NEVER;
    if (now_ns >= r->unreachable_ns) {
        r->unreachable_ns = IRX_NEVER;
        cli_run_leave(r, CLI_UNAVAILABLE);
    }
    if (!r->leads && !r->leaving && now_ns >= r->give_up_ns) {
        irx_status status;
        irx_election_status(r->election, &status);
        if (r->started && status.connected && !r->led_by_other && r->arguments->given[CLI_WAIT]) {
            cli_say("%s: no leader yet; a new election can take a full --timeout, so increase -w",
                    r->name);
        }
        cli_run_leave(r, !status.connected ? CLI_UNAVAILABLE : cli_run_conflict(r));
    }
    look_for_life(r, now_ns);
    cli_run_begin(r);
    next_ns = earlier(next_ns, cli_sidecar_look(&r->sidecar, now_ns));
    const bool stays = !*stopping && cli_sidecar_stays(&r->sidecar, now_ns);
    if (r->leaving && !*stopping && !stays && (now_ns >= r->leave_ns || !r->leads)) {
        *stopping = true;
        irx__service_notify("STOPPING=1");
        irx_election_stop(r->election);
    }
    if (r->running) {
        if (r->drained_ns == IRX_NEVER && cli_run_is_aborted(r)) {
            r->drained_ns = cli_drained_at(r->drain_limit_ns);
        }
        irx__process_limits limits = cli_run_limits(r);
        cli_keeper_limit(&r->keeper, limits);
        if (limits.tell_at_ns != IRX_NEVER) {
            next_ns = earlier(next_ns, now_ns + r->longest_ns * CLI_LOOK_PERCENT / 100);
        }
    } else if (r->leads && !r->leaving && (!r->tick.is_used || r->tick.is_granted)) {
        next_ns = earlier(next_ns, r->begin_ns);
    }
    if (r->leaving && !*stopping && !stays) {
        next_ns = earlier(next_ns, r->leave_ns);
    }
    if (r->leaving) {
        return earlier(next_ns, cli_sidecar_deadline(&r->sidecar));
    }
    next_ns = earlier(next_ns, r->look_ns);
    return r->leads ? next_ns : earlier(next_ns, earlier(r->give_up_ns, r->unreachable_ns));
}

static void go(cli_runner *r)
{
    bool stopping = false;
    while ((!r->stopped || r->running) &&
           irx__clock_boot_ns() < cli_sidecar_deadline(&r->sidecar)) {
        irx__signals_fd ready[] = {{.fd = irx_election_event_fd(r->election)},
                                   {.fd = r->keeper.fd}};
        irx__signals_wait(ready, advance(r, &stopping));
        irx__service_notify("WATCHDOG=1");
        take_signals(r);
        take_keeper(r);
        take_events(r);
    }
}

int cli_run(cli_arguments *arguments)
{
    if (arguments->rest[0] && irx__process_refusal()) {
        cli_say("%s; use run --http without a command, a library, or WSL", irx__process_refusal());
        return CLI_USAGE;
    }
    bool patient = !arguments->given[CLI_NO_WAIT] && !arguments->given[CLI_WAIT] &&
                   !arguments->given[CLI_TICK];
    cli_runner r = {
        .arguments = arguments,
        .name = arguments->options->settings.name,
        .quiet = arguments->given[CLI_QUIET] || !patient,
        .watchdog_ns = irx__service_begin(),
        .drain_limit_ns = arguments->options->settings.drain_limit_ms * MILLISECOND_NS,
        .give_up_ns = IRX_NEVER,
        .unreachable_ns = IRX_NEVER,
        .look_ns = IRX_NEVER,
        .signal = SIGTERM,
        .pause_s = CLI_PAUSE_LEAST_S,
        .keeper = {.fd = -1},
        .begin_ns = arguments->rest[0] ? 0 : IRX_NEVER,
    };
    cli_tick_init(&r.tick, arguments);
    if (arguments->given[CLI_WAIT] && !arguments->given[CLI_TICK]) {
        r.give_up_ns = irx__clock_boot_ns() + cli_time(arguments->given[CLI_WAIT]) * MILLISECOND_NS;
    }
    if (arguments->rest[0] && !cli_keeper_begin(&r.keeper, arguments->rest, -1)) {
        cli_say("cannot create a process for the command: %s", strerror(errno));
        return CLI_INTERNAL;
    }
    if (!irx__signals_catch()) {
        cli_say("cannot catch signals: %s", strerror(errno));
        irx__process_end(&r.keeper);
        return CLI_INTERNAL;
    }
    if (!cli_make(arguments->given[CLI_URL], arguments->options, &r.election)) {
        irx__process_end(&r.keeper);
        return CLI_USAGE;
    }
    if (arguments->given[CLI_TICK]) {
        irx__jobs_ask_once(r.election, arguments->given[CLI_WAIT]);
        irx__job_order_announce(r.election, &r.tick.once);
    } else if (arguments->rest[0] && irx_election_work_declare(r.election, NULL, true)) {
        cli_say("out of memory: a leader without a command will not be reported");
    }
    cli_http *http = NULL;
    const char *address = arguments->given[CLI_HTTP];
    const bool only_shows =
        address && !arguments->options->settings.candidate && !arguments->given[CLI_TICK];
    cli_monitor *monitor = only_shows ? cli_monitor_begin(arguments, r.election) : NULL;
    if (!address || (http = cli_http_begin(arguments, r.election, monitor, &r.exit_status)) != 0) {
        if (only_shows) {
            r.sidecar = cli_sidecar_begin(r.election, r.name, r.quiet);
        }
        irx_election_start(r.election);
        if (arguments->given[CLI_TICK]) {
            cli_run_ask(&r);
        }
        go(&r);
    }
    cli_http_end(http);
    cli_monitor_end(monitor);
    irx_election_close(r.election);
    irx__process_end(&r.keeper);
    return r.exit_status;
}
