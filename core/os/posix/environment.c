/* The environment on POSIX systems. */
#include "os/environment.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifdef IRX_OS_DARWIN /* environ(7): a shared library has no direct access to it */
#include <crt_externs.h>
#define environ (*_NSGetEnviron())
#endif

const char *irx__environment_get(const char *name)
{
    return getenv(name);
}

bool irx__environment_list(void (*each)(void *argument, const char *variable), void *argument)
{
    for (char **variable = environ; variable && *variable; variable++) {
        each(argument, *variable);
    }
    return true;
}

bool irx__environment_sets(const char *variable, const char *name)
{
    const size_t length = strlen(name);
    return strncmp(variable, name, length) == 0 && variable[length] == '=';
}
#endif
