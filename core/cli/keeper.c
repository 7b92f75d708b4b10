/* Decides what the command learns of its leadership, and when it is told to end and killed. */
#include "cli/keeper.h"

#include "cli/cli.h"
#include "interrex_engine.h"
#include "os/clock.h"

#include <inttypes.h>

bool cli_keeper_begin(irx__process_keeper *keeper, char **command, int exit_fd)
{
    const irx__process_plan plan = {command, "INTERREX_STOP_FD", cli_say, exit_fd};
    return irx__process_begin(keeper, &plan);
}

void cli_keeper_start(const irx__process_keeper *keeper, irx_token token, const int64_t *tick,
                      int64_t attempt, int64_t last_success, irx__process_limits limits)
{
    irx__process_order order = {
        .kind = IRX__PROCESS_START,
        .limits = limits,
        .variables = {{"INTERREX_TOKEN", ""},
                      {"INTERREX_TERM", ""},
                      {"INTERREX_TICK", ""},
                      {"INTERREX_LAST_SUCCESS", ""},
                      {"INTERREX_ATTEMPT", ""}},
    };
    const size_t room = sizeof order.variables[0].value;
    cli_token_text(&token, order.variables[0].value);
    snprintf(order.variables[1].value, room, "%" PRIu64, token.term);
    if (last_success >= 0) {
        snprintf(order.variables[3].value, room, "%" PRId64, last_success);
    }
    if (tick) {
        snprintf(order.variables[2].value, room, "%" PRId64, *tick);
        snprintf(order.variables[4].value, room, "%" PRId64, attempt);
    } else {
        order.variables[2].name[0] = '\0';
    }
    irx__process_send(keeper, &order);
}

void cli_keeper_limit(const irx__process_keeper *keeper, irx__process_limits limits)
{
    irx__process_send(keeper, &(irx__process_order){.kind = IRX__PROCESS_LIMIT, .limits = limits});
}

void cli_keeper_signal(const irx__process_keeper *keeper, int number)
{
    irx__process_send(keeper, &(irx__process_order){.kind = IRX__PROCESS_SIGNAL, .signal = number});
}

/* Of the longest time that a leadership had left: the command is told to end, and killed, before it is
 * over. */
enum { TELL_AT_PERCENT = 40, KILL_AT_PERCENT = 15 };

irx__process_limits cli_limits_of(int64_t until_ns, int64_t longest_ns, int64_t drained_ns,
                                  int signal)
{
    irx__process_limits limits = {IRX_NEVER, IRX_NEVER, signal};
    if (until_ns != IRX_NEVER) {
        limits.tell_at_ns = until_ns - longest_ns / 100 * TELL_AT_PERCENT;
        limits.kill_at_ns = until_ns - longest_ns / 100 * KILL_AT_PERCENT;
    }
    if (drained_ns != IRX_NEVER) {
        limits.tell_at_ns = 0;
        limits.kill_at_ns = limits.kill_at_ns < drained_ns ? limits.kill_at_ns : drained_ns;
    }
    return limits;
}

int64_t cli_drained_at(int64_t drain_limit_ns)
{
    return irx__clock_boot_ns() + drain_limit_ns / 100 * (100 - KILL_AT_PERCENT);
}
