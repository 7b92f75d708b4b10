/* Windows has no keeper. Its callers refuse to run a command, rather than run one unguarded. */
#include "os/process.h"

#include "os/platform.h"

#ifdef IRX_OS_WINDOWS
#include <errno.h>

const char *irx__process_refusal(void)
{
    return "running a command is not supported on Windows, where it could not be stopped in time";
}

bool irx__process_begin(irx__process_keeper *keeper, const irx__process_plan *plan)
{
    (void)plan;
    *keeper = (irx__process_keeper){.fd = -1};
    errno = ENOTSUP;
    return false;
}

void irx__process_send(const irx__process_keeper *keeper, const irx__process_order *order)
{
    (void)keeper;
    (void)order;
}

int irx__process_take(irx__process_keeper *keeper, irx__process_ended *ended)
{
    (void)keeper;
    (void)ended;
    return -1;
}

void irx__process_end(irx__process_keeper *keeper)
{
    (void)keeper;
}

void irx__process_sweep(irx__process_keeper *keeper)
{
    (void)keeper;
}

void irx__process_reap(void) {}

bool irx__process_follow_parent(int fd, const char *variable)
{
    (void)fd;
    (void)variable;
    return false;
}

bool irx__process_has_parent(void)
{
    return false;
}

#endif
