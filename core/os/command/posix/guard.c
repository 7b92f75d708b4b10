/* The keeper's own process. It knows two moments: at one the command is told to end, at the other it is
 * killed with all that it started. The caller moves both on for as long as leadership is renewed;
 * where it can't, because it was killed or stopped, they come. This file must never wait for anything
 * but the next of them. */
#include "os/command/posix/guard.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include "interrex_engine.h"
#include "os/clock.h"
#include "os/command/posix/family.h"
#include "os/signals.h"
#include "os/socket.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NOT_EXECUTABLE = 126, NOT_FOUND = 127 }; /* as shells say it */

/* How often a family that is not adopted is checked. This also catches the end of a machine's sleep. */
#define POLL_NS INT64_C(50000000)

typedef struct guard {
    int fd;
    const irx__process_plan *plan;
    sigset_t signals; /* as this program was started with */
    bool is_running;
    irx__family family;
    irx__process_limits limits;
    bool told;
    bool reports_orphans;
    int stop_fd; /* what is written there the command can read */
} guard;

/* ---- the command ----------------------------------------------------------------------------- */

static void report(const guard *g, bool has_ended)
{
    const irx__guard_report sent = {
        .group = g->is_running ? g->family.group : 0,
        .has_ended = has_ended,
        .ended = {.status = g->family.status, .told = g->told, .orphans = g->is_running},
    };
    irx__socket_send(g->fd, &sent, sizeof sent);
}

_Noreturn static void become_command(guard *g, const irx__process_order *order, int stop_fd)
{
    char **command = g->plan->command, text[16];
    g->family.group = getpid();
    report(g, false); /* from here, because the keeper may be killed at any moment */
    /* A standby learns of the leader's exit at once, and on a busy host it may act before the keeper. */
    irx__family_die_with_writer(g->plan->exit_fd);
    for (int i = 0; i < IRX__PROCESS_VARIABLES && order->variables[i].name[0]; i++) {
        setenv(order->variables[i].name, order->variables[i].value, 1);
    }
    snprintf(text, sizeof text, "%d", stop_fd);
    setenv(g->plan->stop_variable, text, 1);
    signal(SIGCHLD, SIG_DFL);
    signal(SIGPIPE, SIG_DFL);
    pthread_sigmask(SIG_SETMASK, &g->signals, NULL);
    execvp(command[0], command);
    int number = errno;
    g->plan->say("cannot run %s: %s", command[0], strerror(number));
    _exit(number == ENOENT ? NOT_FOUND : NOT_EXECUTABLE);
}

static void finish(guard *g)
{
    close(g->stop_fd);
    g->is_running = false;
    report(g, true);
}

static void reap(guard *g)
{
    const irx__family before = g->family;
    if (irx__family_reap(&g->family)) {
        finish(g);
    } else if (g->family.child != before.child || g->family.group != before.group) {
        report(g, g->reports_orphans && g->family.child != before.child);
    }
}

/* An order that comes after its leadership is over, since this machine slept, starts nothing. */
static void start(guard *g, const irx__process_order *order)
{
    int ends[2] = {-1, -1};
    g->told = irx__clock_boot_ns() >= g->limits.tell_at_ns;
    g->is_running = true;
    g->family = (irx__family){.status = NOT_EXECUTABLE, .witness = -1};
    const pid_t child = g->told || pipe(ends) != 0 ? -1 : irx__family_fork(&g->family);
    if (child == 0) {
        close(ends[1]);
        become_command(g, order, ends[0]);
    }
    close(ends[0]);
    g->stop_fd = ends[1];
    if (child < 0) {
        finish(g);
    }
}

static void tell(guard *g)
{
    if (!g->told) {
        g->told = true;
        ssize_t written = write(g->stop_fd, "stop\n", 5);
        (void)written;
        irx__family_signal(&g->family, g->limits.signal);
        irx__family_signal(&g->family, SIGCONT);
    }
}

static void kill_all(guard *g)
{
    if (!irx__family_kill(&g->family)) {
        g->plan->say("a process that %s started could not be killed and is still running: it has "
                     "left the process group, or belongs to another user",
                     g->plan->command[0]);
    }
}

/* ---- the two moments ------------------------------------------------------------------------- */

static int64_t keep_limits(guard *g)
{
    int64_t now_ns = irx__clock_boot_ns();
    if (now_ns >= g->limits.kill_at_ns) {
        tell(g);
        kill_all(g);
        finish(g);
        return IRX_NEVER;
    }
    if (now_ns >= g->limits.tell_at_ns) {
        tell(g);
    }
    const int64_t next_ns = g->told ? g->limits.kill_at_ns : g->limits.tell_at_ns;
    return IRX__FAMILY_IS_ADOPTED || next_ns < now_ns + POLL_NS ? next_ns : now_ns + POLL_NS;
}

/* False: the caller is gone. */
static bool obey(guard *g)
{
    irx__process_order order;
    ssize_t length = recv(g->fd, &order, sizeof order, MSG_DONTWAIT);
    if (length != sizeof order) {
        return length < 0 && (errno == EINTR || errno == EAGAIN);
    }
    if (order.kind == IRX__PROCESS_SIGNAL) {
        if (g->is_running) {
            irx__family_signal(&g->family, order.signal);
        }
        return true;
    }
    if (order.kind == IRX__PROCESS_ORPHANS) {
        g->reports_orphans = true;
        return true;
    }
    g->limits = order.limits;
    if (order.kind == IRX__PROCESS_START) {
        start(g, &order);
    }
    return true;
}

_Noreturn void irx__guard_run(int fd, const irx__process_plan *plan)
{
    guard g = {.fd = fd, .plan = plan};
    pthread_sigmask(SIG_BLOCK, NULL, &g.signals);
    bool served = irx__signals_block(); /* they are for the caller, which passes them on */
    signal(SIGPIPE, SIG_IGN);
    setsid(); /* a terminal that stops its foreground job must not stop the keeper */
    irx__family_adopt();
    while (served) {
        irx__signals_fd orders[] = {{.fd = fd}, {.fd = -1}};
        irx__signals_wait(orders, g.is_running ? keep_limits(&g) : IRX_NEVER);
        if (g.is_running) {
            reap(&g);
        }
        served = !orders[0].is_ready || obey(&g);
    }
    if (g.is_running) {
        kill_all(&g);
    }
    _exit(0);
}

#endif
