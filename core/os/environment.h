/* The environment of this process, in UTF-8. On Windows the C runtime has a copy of its own, which is in
 * another encoding and misses what Node.js sets. */
#ifndef IRX_OS_ENVIRONMENT_H
#define IRX_OS_ENVIRONMENT_H

#include <stdbool.h>

/* As getenv. */
const char *irx__environment_get(const char *name);

/* Calls `each` with every "NAME=value". False if memory ran out. */
bool irx__environment_list(void (*each)(void *argument, const char *variable), void *argument);

/* Whether "NAME=value" sets `name`. Windows ignores case. */
bool irx__environment_sets(const char *variable, const char *name);

#endif
