/* The caller's side on Linux and macOS: forks the keeper and talks to it. */
#include "os/process.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include "os/command/posix/family.h"
#include "os/command/posix/guard.h"
#include "os/file.h"
#include "os/socket.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

/* The limit of open files can be a billion, and the kernel's table grows to the highest in use. */
enum { EXIT_WRITER_BELOW = 4096 };

const char *irx__process_refusal(void)
{
    return NULL;
}

static void prepare(int fd)
{
    fcntl(fd, F_SETFD, FD_CLOEXEC);
#ifdef SO_NOSIGPIPE
    setsockopt(fd, SOL_SOCKET, SO_NOSIGPIPE, &(int){1}, sizeof(int));
#endif
}

/* Linux releases the descriptors of a dying process from the highest down. With the highest number,
 * the pipe closes before the connections and file locks whose end lets a standby take over. */
static bool open_exit_pipe(int ends[2])
{
    if (pipe(ends) != 0) {
        return false;
    }
    const long limit = sysconf(_SC_OPEN_MAX);
    int number = limit > 0 && limit < EXIT_WRITER_BELOW ? (int)limit : EXIT_WRITER_BELOW;
    while (--number > ends[1]) {
        const int high = fcntl(ends[1], F_DUPFD, number);
        if (high >= 0) {
            close(ends[1]);
            ends[1] = high;
        }
    }
    fcntl(ends[1], F_SETFD, FD_CLOEXEC);
    return true;
}

static bool fork_keeper(irx__process_keeper *keeper, const irx__process_plan *plan)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) {
        return false;
    }
    prepare(ends[0]);
    prepare(ends[1]);
    irx__family_adopt();
    const pid_t pid = fork();
    if (pid == 0) {
        close(ends[0]);
        irx__file_close(keeper->exit_pipe[1]);
        irx__guard_run(ends[1], plan);
    }
    irx__socket_close(ends[1]);
    if (pid < 0) {
        irx__socket_close(ends[0]);
        return false;
    }
    keeper->fd = ends[0];
    keeper->pid = pid;
    return true;
}

static void close_exit_pipe(const irx__process_keeper *keeper)
{
    irx__file_close(keeper->exit_pipe[1]);
    irx__file_close(keeper->exit_pipe[0]);
}

bool irx__process_begin(irx__process_keeper *keeper, const irx__process_plan *plan)
{
    *keeper = (irx__process_keeper){.fd = -1, .exit_pipe = {plan->exit_fd, -1}};
    int *ends = keeper->exit_pipe;
    if ((ends[0] < 0 && !open_exit_pipe(ends)) || fcntl(ends[0], F_SETFD, FD_CLOEXEC) != 0) {
        return false;
    }
    irx__process_plan completed = *plan;
    completed.exit_fd = ends[0];
    const bool has_begun = fork_keeper(keeper, &completed);
    if (!has_begun) {
        close_exit_pipe(keeper);
    }
    return has_begun;
}

void irx__process_send(const irx__process_keeper *keeper, const irx__process_order *order)
{
    irx__socket_send(keeper->fd, order, sizeof *order);
}

int irx__process_take(irx__process_keeper *keeper, irx__process_ended *ended)
{
    irx__guard_report report;
    ssize_t length;
    while ((length = recv(keeper->fd, &report, sizeof report, MSG_DONTWAIT)) == sizeof report) {
        keeper->group = report.group;
        if (report.has_ended) {
            *ended = report.ended;
            return 1;
        }
    }
    return length < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : -1;
}

void irx__process_end(irx__process_keeper *keeper)
{
    if (keeper->pid == 0) {
        return;
    }
    int status;
    close(keeper->fd);
    close_exit_pipe(keeper);
    if (waitpid(keeper->pid, &status, 0) > 0 && WIFEXITED(status)) {
        keeper->group = 0; /* it has killed the group, whose number is free for others */
    }
    keeper->fd = -1;
    keeper->pid = 0;
}

void irx__process_sweep(irx__process_keeper *keeper)
{
    irx__family_kill(&(irx__family){.group = keeper->group, .witness = -1});
    keeper->group = 0;
}

void irx__process_reap(void)
{
    while (waitpid(-1, NULL, WNOHANG) > 0) {
        continue;
    }
}

static pid_t parent;

bool irx__process_follow_parent(int fd, const char *variable)
{
    unsetenv(variable);
    parent = getppid();
    irx__family_die_with_parent();
    return fcntl(fd, F_SETFD, FD_CLOEXEC) == 0;
}

bool irx__process_has_parent(void)
{
    return getppid() == parent;
}

#endif
