/* Helper programs on POSIX systems. Each leads a process group of its own. */
#include "os/child.h"

#include "os/file.h"
#include "os/path.h"

#ifdef IRX_OS_POSIX
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static const char *locate(const char *command, const char *directories, char path[IRX__PATH_MAX])
{
    if (strchr(command, '/')) {
        return command;
    }
    for (const char *at = directories; *at; at += strspn(at, ":")) {
        const size_t length = strcspn(at, ":");
        struct stat about;
        snprintf(path, IRX__PATH_MAX, "%.*s/%s", (int)length, at, command);
        if (*at == '/' && stat(path, &about) == 0 && S_ISREG(about.st_mode) &&
            access(path, X_OK) == 0) {
            return path;
        }
        at += length;
    }
    return NULL;
}

static bool make_pipe(int ends[2])
{
#ifdef IRX_OS_LINUX
    return pipe2(ends, O_CLOEXEC) == 0;
#else
    return pipe(ends) == 0 && fcntl(ends[0], F_SETFD, FD_CLOEXEC) == 0 &&
           fcntl(ends[1], F_SETFD, FD_CLOEXEC) == 0;
#endif
}

static int spawn(const char *path, char *const *arguments, char *const *environment,
                 const int outputs[2], pid_t *pid)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                              POSIX_SPAWN_SETPGROUP);
    posix_spawn_file_actions_init(&files);
    int failed = posix_spawn_file_actions_adddup2(&files, outputs[0], STDOUT_FILENO);
    failed = failed ? failed : posix_spawn_file_actions_adddup2(&files, outputs[1], STDERR_FILENO);
    failed =
        failed ? failed : posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
    failed = failed ? failed : posix_spawn(pid, path, &files, &attributes, arguments, environment);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    return failed;
}

int irx__child_start(irx__child *child, char *const *arguments, char *const *environment,
                     const char *search_path)
{
    char found[IRX__PATH_MAX];
    const char *path = locate(arguments[0], search_path, found);
    int out[2] = {-1, -1}, err[2] = {-1, -1};
    pid_t pid = 0;
    if (!path) {
        return ENOENT;
    }
    const int failed = make_pipe(out) && make_pipe(err)
                           ? spawn(path, arguments, environment, (int[]){out[1], err[1]}, &pid)
                           : errno;
    irx__file_close(out[1]);
    irx__file_close(err[1]);
    *child = (irx__child){.process = pid, .pipes = {out[0], err[0]}};
    if (failed) {
        irx__child_close(child);
    }
    return failed;
}

bool irx__child_runs(const irx__child *child, irx__child_end *end)
{
    int status = 0;
    if (waitpid(child->process, &status, WNOHANG) == 0) {
        return true;
    }
    *end = WIFSIGNALED(status) ? (irx__child_end){.signal = WTERMSIG(status)}
                               : (irx__child_end){.status = (uint32_t)WEXITSTATUS(status)};
    return false;
}

/* An application that reaps all its children may have freed the process id. */
void irx__child_kill(const irx__child *child)
{
    siginfo_t ignored;
    if (waitid(P_PID, (id_t)child->process, &ignored, WEXITED | WNOHANG | WNOWAIT) == 0) {
        kill(-child->process, SIGKILL);
    }
}

void irx__child_await_output(const irx__child *child, int ms)
{
    poll((struct pollfd[]){{child->pipes[0], POLLIN, 0}, {child->pipes[1], POLLIN, 0}}, 2, ms);
}

size_t irx__child_read(irx__child *child, irx__child_stream stream, char *to, size_t room)
{
    struct pollfd ready = {child->pipes[stream], POLLIN, 0};
    const ssize_t got = poll(&ready, 1, 0) == 1 ? read(ready.fd, to, room) : -1;
    if (got == 0) {
        close(ready.fd);
        child->pipes[stream] = -1;
    }
    return got > 0 ? (size_t)got : 0;
}

void irx__child_close(const irx__child *child)
{
    irx__file_close(child->pipes[0]);
    irx__file_close(child->pipes[1]);
}
#endif
