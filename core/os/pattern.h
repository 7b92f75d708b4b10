/* Shell patterns. Only the command `interrex` links this. */
#ifndef IRX_OS_PATTERN_H
#define IRX_OS_PATTERN_H

#include <stdbool.h>

/* As fnmatch without flags, in the C locale. */
bool irx__pattern_matches(const char *pattern, const char *text);

#endif
