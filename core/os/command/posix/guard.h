/* What the caller's side of os/process.h shares with the keeper's. They talk over a stream socket, in
 * structures small enough to be sent whole: orders one way, reports the other. */
#ifndef IRX_OS_GUARD_H
#define IRX_OS_GUARD_H

#include "os/process.h"

typedef struct irx__guard_report {
    int group; /* the command's process group, which the caller kills if the keeper dies; or 0 */
    bool has_ended;
    irx__process_ended ended;
} irx__guard_report;

/* The keeper's whole life, in its own process. Ends when the other end of `fd` closes. */
_Noreturn void irx__guard_run(int fd, const irx__process_plan *plan);

#endif
