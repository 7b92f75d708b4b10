/* Runs one command under one leadership that the parent process holds. The parent reports its
 * deadline, and this file turns that into the keeper's limits. It never opens an election, so it
 * needs none of the parent's settings or credentials.
 *
 *   interrex --watchdog                  prints the protocol's version
 *   interrex --watchdog FD TERM INCARNATION DRAIN_LIMIT_MS COMMAND [ARGUMENT]...
 *
 * A package can be replaced under a running parent, so both sides must work with the previous release.
 * The variable _INTERREX_EXIT_FD has the `exit_fd` of os/process.h.
 *
 * FD is a stream socket with one message in each line:
 *
 *   until NS      the deadline on the boot-time clock; the first one starts the command
 *   drain 0       the leadership is being given up
 *   signal N      pass this signal on
 *
 * The only reply is "ended STATUS" or "stopped STATUS"; the second means that the command was ended
 * because of the leadership. The socket closes when no process of the command is left. */
#include "cli/watchdog.h"

#include "base/digits.h"
#include "cli/cli.h"
#include "cli/keeper.h"
#include "interrex_engine.h"
#include "os/clock.h"
#include "os/environment.h"
#include "os/signals.h"
#include "os/socket.h"

#include <errno.h>
#include <string.h>

/* A fork of the parent may hold the socket open after the parent has died. */
#define PARENT_CHECK_NS INT64_C(100000000)
#define EXIT_VARIABLE "_INTERREX_EXIT_FD"

typedef struct watchdog {
    int fd;
    char input[256]; /* the start of a line whose end has not arrived */
    size_t input_length;
    irx__process_keeper keeper;
    irx_token token;
    int64_t drain_limit_ns;
    int64_t until_ns;   /* the leadership's deadline */
    int64_t longest_ns; /* the most time that it had left */
    int64_t drained_ns; /* when a command that was asked to end is killed */
    bool started;
    bool ended;
    irx__process_ended outcome; /* of the command's own process */
} watchdog;

static bool read_number(const char *text, uint64_t most, uint64_t *number)
{
    return irx__read_number((irx__span){text, strlen(text)}, most, number);
}

static irx__process_limits limits_of(const watchdog *w)
{
    return cli_limits_of(w->until_ns, w->longest_ns, w->drained_ns, SIGTERM);
}

static void drain(watchdog *w)
{
    if (w->drained_ns == IRX_NEVER) {
        w->drained_ns = cli_drained_at(w->drain_limit_ns);
        cli_keeper_limit(&w->keeper, limits_of(w));
    }
}

static void renew(watchdog *w, int64_t until_ns)
{
    int64_t left_ns = until_ns - irx__clock_boot_ns();
    w->until_ns = until_ns;
    if (until_ns != IRX_NEVER && left_ns > w->longest_ns) {
        w->longest_ns = left_ns;
    }
    if (w->started) {
        cli_keeper_limit(&w->keeper, limits_of(w));
    } else {
        w->started = true;
        cli_keeper_start(&w->keeper, w->token, NULL, 0, -1, limits_of(w));
    }
}

/* False: the message is unknown, or cancels the command before its start. */
static bool take_message(watchdog *w, irx__span rest)
{
    irx__span word;
    uint64_t number;
    if (!irx__span_cut(&rest, ' ', &word) || !irx__read_number(rest, INT64_MAX, &number)) {
        return false;
    }
    if (irx__span_is(word, "until")) {
        renew(w, (int64_t)number);
    } else if (irx__span_is(word, "drain")) {
        drain(w);
    } else if (irx__span_is(word, "signal") && number < NSIG) {
        if (!w->started) {
            w->ended = true;
            w->outcome.status = 128 + (int)number;
            return false;
        }
        cli_keeper_signal(&w->keeper, (int)number);
    } else {
        return false;
    }
    return true;
}

/* False: the parent is gone, or take_message says so. */
static bool take_parent(watchdog *w)
{
    const ssize_t length =
        irx__socket_receive(w->fd, w->input + w->input_length, sizeof w->input - w->input_length);
    if (length <= 0) {
        return length < 0 && errno == EAGAIN;
    }
    irx__span rest = {w->input, w->input_length + (size_t)length}, line;
    while (irx__span_cut(&rest, '\n', &line)) {
        if (!take_message(w, line)) {
            return false;
        }
    }
    memmove(w->input, line.text, line.length);
    w->input_length = line.length;
    return line.length < sizeof w->input;
}

/* False: nothing of the command is left, or the keeper is gone. */
static bool take_keeper(watchdog *w)
{
    irx__process_ended ended;
    int taken = irx__process_take(&w->keeper, &ended);
    if (taken <= 0) {
        return taken == 0;
    }
    if (!w->ended) {
        w->ended = true;
        w->outcome = ended;
    }
    /* Orphans of a command that has ended must not keep a leadership in which nothing works. */
    if (ended.orphans) {
        drain(w);
    }
    return ended.orphans;
}

static void reply(const watchdog *w)
{
    char message[32];
    int length = snprintf(message, sizeof message, "%s %d\n", w->outcome.told ? "stopped" : "ended",
                          w->outcome.status);
    irx__socket_send(w->fd, message, (size_t)length);
}

static int watch(watchdog *w, char **command, int exit_fd)
{
    /* systemd signals every process of a service. Only the parent acts on that. */
    if (!cli_keeper_begin(&w->keeper, command, exit_fd) || !irx__signals_block()) {
        cli_say("cannot start the watchdog: %s", strerror(errno));
        return CLI_INTERNAL;
    }
    irx__process_send(&w->keeper, &(irx__process_order){.kind = IRX__PROCESS_ORPHANS});
    for (bool going = true; going && irx__process_has_parent();) {
        irx__signals_fd ready[] = {{.fd = w->keeper.fd}, {.fd = w->fd}};
        irx__signals_wait(ready, irx__clock_boot_ns() + PARENT_CHECK_NS);
        going = ready[0].is_ready ? take_keeper(w) : !ready[1].is_ready || take_parent(w);
    }
    irx__process_end(&w->keeper);
    irx__process_sweep(&w->keeper);
    if (!w->ended) {
        return CLI_INTERNAL;
    }
    reply(w);
    return CLI_DONE;
}

int cli_watchdog(int count, char **words)
{
    if (irx__process_refusal()) {
        cli_say("%s", irx__process_refusal());
        return CLI_USAGE;
    }
    if (count == 0) {
        puts("interrex watchdog 3");
        return CLI_DONE;
    }
    watchdog w = {.drained_ns = IRX_NEVER};
    uint64_t fd, exit_fd, drain_limit_ms;
    const char *exit_text = irx__environment_get(EXIT_VARIABLE);
    if (count < 5 || !read_number(words[0], INT32_MAX, &fd) || !exit_text ||
        !read_number(exit_text, INT32_MAX, &exit_fd) ||
        !read_number(words[1], UINT64_MAX, &w.token.term) ||
        !irx_id_parse(words[2], &w.token.incarnation) ||
        !read_number(words[3], INT64_MAX / 2000000, &drain_limit_ms) ||
        !irx__process_follow_parent((int)fd, EXIT_VARIABLE)) {
        cli_say("--watchdog is internal to the Interrex packages; use interrex run");
        return CLI_USAGE;
    }
    w.fd = (int)fd;
    w.drain_limit_ns = (int64_t)drain_limit_ms * 1000000;
    return watch(&w, words + 4, (int)exit_fd);
}
