/* Starts, signals and kills a command with all that it has started. */
#include "os/command/posix/family.h"

#ifdef IRX_OS_POSIX
#include "os/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Shell scripts use the descriptors below this one by number. */
enum { WITNESS_FD_MIN = 10 };

/* How long killed processes get to disappear, before those that remain count as out of reach. */
#define KILL_WITHIN_NS INT64_C(1000000000)

#ifdef IRX_OS_PORTABLE
void irx__family_adopt(void) {}

void irx__family_die_with_parent(void) {}

void irx__family_die_with_writer(int fd)
{
    (void)fd;
}

void irx__family_signal_strays(const irx__family *family, int number)
{
    if (family->child > 0 && getpgid(family->child) != family->group) {
        kill(family->child, number);
    }
}
#endif

static void close_witness(irx__family *family)
{
    if (family->witness >= 0) {
        close(family->witness);
        family->witness = -1;
    }
}

pid_t irx__family_fork(irx__family *family)
{
    int ends[2] = {-1, -1};
    if (!IRX__FAMILY_IS_ADOPTED && pipe(ends) != 0) {
        return -1;
    }
    const pid_t child = fork();
    if (child == 0) {
        setpgid(0, 0);
        irx__family_die_with_parent();
    } else if (child > 0) {
        setpgid(child, child); /* whichever of the two comes first */
        family->child = family->group = child;
    }
    family->witness = ends[0];
    if (ends[0] >= 0) {
        fcntl(ends[0], F_SETFL, O_NONBLOCK);
        if (child != 0 || fcntl(ends[1], F_DUPFD, WITNESS_FD_MIN) >= 0) {
            close(ends[1]);
        }
    }
    if (child <= 0) {
        close_witness(family);
    }
    return child;
}

void irx__family_signal(const irx__family *family, int number)
{
    if (family->group > 0) {
        killpg(family->group, number);
    }
    irx__family_signal_strays(family, number);
}

bool irx__family_reap(irx__family *family)
{
    int status;
    pid_t process;
    while ((process = waitpid(-1, &status, WNOHANG)) > 0) {
        if (process == family->child) {
            family->child = 0;
            family->status = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
        }
    }
    const bool has_children = process == 0 || errno != ECHILD;
    /* For a group of zombies, macOS gives EPERM. */
    if (family->child == 0 && family->group > 0 && killpg(family->group, 0) != 0) {
        family->group = 0;
    }
    char byte;
    if (family->witness >= 0 && read(family->witness, &byte, 1) == 0) {
        close_witness(family);
    }
    if (IRX__FAMILY_IS_ADOPTED) {
        return !has_children;
    }
    return family->child == 0 && family->group == 0 && family->witness < 0;
}

bool irx__family_kill(irx__family *family)
{
    const int64_t until_ns = irx__clock_boot_ns() + KILL_WITHIN_NS;
    bool is_late = false;
    while (!irx__family_reap(family) && !is_late) {
        irx__family_signal(family, SIGKILL);
        is_late = irx__clock_boot_ns() > until_ns && family->child == 0 && !IRX__FAMILY_IS_ADOPTED;
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    }
    const bool is_gone = family->witness < 0;
    close_witness(family);
    return is_gone;
}

#endif
