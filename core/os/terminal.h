/* The command line and the standard streams. Only the command `interrex` links this. */
#ifndef IRX_OS_TERMINAL_H
#define IRX_OS_TERMINAL_H

#include "os/platform.h"

#include <stdbool.h>
#include <stddef.h>

/* What a user types to print a file's device and inode; null: the platform has no such command. */
#if defined(IRX_OS_WINDOWS)
#define IRX__TERMINAL_IDENTITY_COMMAND NULL
#elif defined(IRX_OS_DARWIN)
#define IRX__TERMINAL_IDENTITY_COMMAND "stat -L -f %d:%i"
#else
#define IRX__TERMINAL_IDENTITY_COMMAND "stat -L -c %d:%i"
#endif

/* A part of a message that would mislead on other systems. */
#ifdef IRX_OS_LINUX
#define IRX__TERMINAL_ON_LINUX(text) text
#else
#define IRX__TERMINAL_ON_LINUX(text) ""
#endif

/* Called first in main(). Makes the standard streams exist and pass UTF-8 and line feeds unchanged.
 * Returns the arguments in UTF-8 and updates *count. Null with errno. */
char **irx__terminal_begin(int *count, char **words);

/* These three are about the standard output. */
bool irx__terminal_is_present(void);
bool irx__terminal_has_colours(void);
size_t irx__terminal_width(void); /* in columns; 0: unknown, or no terminal */

/* Writes a line to the standard error. If that is a full pipe, POSIX systems drop the line instead of
 * waiting; Windows waits. */
void irx__terminal_write_error(const char *line, size_t length);

#endif
