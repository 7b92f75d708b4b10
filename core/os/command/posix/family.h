/* A command and all that it has started.
 *
 * On Linux, a process that leaves the command's group and loses its parent becomes a child of this one,
 * so all of them can be found and killed. Portable POSIX can signal only the group. There the others are
 * noticed, but not found, by a pipe that they inherit. */
#ifndef IRX_OS_FAMILY_H
#define IRX_OS_FAMILY_H

#include "os/platform.h"

#include <stdbool.h>
#include <sys/types.h>

/* Whether every process of a family can be killed, and the end of the last one raises SIGCHLD. */
#ifdef IRX_OS_LINUX
#define IRX__FAMILY_IS_ADOPTED true
#else
#define IRX__FAMILY_IS_ADOPTED false
#endif

typedef struct irx__family {
    pid_t child; /* the command's own process; 0: it has ended */
    pid_t group; /* 0: it is empty */
    int status;  /* of `child`, as a shell reports it */
    int witness; /* the pipe's reading end, until it has no writers; else -1 */
} irx__family;

/* As fork. The child leads a new process group. */
pid_t irx__family_fork(irx__family *family);

void irx__family_signal(const irx__family *family, int number);

/* Collects the processes that have ended. True: none is left. */
bool irx__family_reap(irx__family *family);

/* Kills all of them, and waits until they are gone. False: one is out of reach, and still runs. */
bool irx__family_kill(irx__family *family);

/* ---- what Linux adds ------------------------------------------------------------------------- */

/* From now on the orphans among this process's descendants become its children. */
void irx__family_adopt(void);

/* Has this process killed when its parent dies. */
void irx__family_die_with_parent(void);

/* Has the kernel kill this process's group when the pipe behind `fd` loses its last writer, for as long
 * as another process keeps `fd` open. Nothing may be written to that pipe. */
void irx__family_die_with_writer(int fd);

/* Signals the children of this process that are not in the family's group. */
void irx__family_signal_strays(const irx__family *family, int number);

#endif
