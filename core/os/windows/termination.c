/* Windows ends a process without a signal, so there is nothing to catch. */
#include "os/termination.h"

#include "os/platform.h"

#ifdef IRX_OS_WINDOWS
int irx__termination_watch(int64_t drain_limit_ms, void (*drain)(void))
{
    (void)drain_limit_ms;
    (void)drain;
    return 0;
}

void irx__termination_unwatch(void) {}

void irx__termination_catch(irx__signal signal, bool replaces_handler)
{
    (void)signal;
    (void)replaces_handler;
}

void irx__termination_delegate(irx__signal signal, bool holds)
{
    (void)signal;
    (void)holds;
}

void irx__termination_pass(void) {}

unsigned irx__termination_delegated(void)
{
    return 0;
}

bool irx__termination_has_begun(void)
{
    return false;
}

void irx__termination_end(void) {}
#endif
