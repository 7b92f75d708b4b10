/* The host name and the process id on POSIX systems. */
#include "os/machine.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include <unistd.h>

bool irx__machine_name(char *name, size_t size)
{
    const bool known = gethostname(name, size) == 0;
    name[size - 1] = '\0';
    return known && name[0] != '\0';
}

int64_t irx__machine_process_id(void)
{
    return getpid();
}
#endif
