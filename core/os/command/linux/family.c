/* Ties a command's life to other processes, and finds those that have left its group. */
#include "os/command/posix/family.h"

#ifdef IRX_OS_LINUX
#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

void irx__family_adopt(void)
{
    prctl(PR_SET_CHILD_SUBREAPER, 1);
}

void irx__family_die_with_parent(void)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
}

void irx__family_die_with_writer(int fd)
{
    if (fcntl(fd, F_SETOWN, -getpgrp()) == 0 && fcntl(fd, F_SETSIG, SIGKILL) == 0) {
        fcntl(fd, F_SETFL, O_ASYNC);
    }
    /* A writer that has already gone raises no signal. */
    if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 0) > 0) {
        kill(getpid(), SIGKILL);
    }
}

/* The parent of a process, by the second field behind its name, which may hold anything; -1: it is
 * gone. */
static pid_t parent_of(pid_t process)
{
    char path[40], line[512];
    snprintf(path, sizeof path, "/proc/%ld/stat", (long)process);
    FILE *file = fopen(path, "re");
    if (!file) {
        return -1;
    }
    size_t length = fread(line, 1, sizeof line - 1, file);
    fclose(file);
    line[length] = '\0';
    const char *behind_name = strrchr(line, ')');
    const size_t skipped = strlen(") S "); /* the state */
    const bool is_whole = behind_name && strlen(behind_name) > skipped;
    return is_whole ? (pid_t)strtol(behind_name + skipped, NULL, 10) : -1;
}

void irx__family_signal_strays(const irx__family *family, int number)
{
    DIR *processes = opendir("/proc");
    if (!processes) {
        return;
    }
    for (struct dirent *entry; (entry = readdir(processes)) != 0;) {
        const pid_t process = (pid_t)strtol(entry->d_name, NULL, 10);
        if (process > 0 && parent_of(process) == getpid() && getpgid(process) != family->group) {
            kill(process, number);
        }
    }
    closedir(processes);
}

#endif
