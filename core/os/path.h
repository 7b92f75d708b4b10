/* The syntax of paths, and the directories that a platform provides. Paths are UTF-8. */
#ifndef IRX_OS_PATH_H
#define IRX_OS_PATH_H

#include "os/platform.h"

#include <stdbool.h>
#include <stddef.h>

enum { IRX__PATH_MAX = 4096 };

#ifdef IRX_OS_WINDOWS
#define IRX__PATH_SEPARATORS "/\\"
#define IRX__PATH_LIST_SEPARATOR ';' /* as in $PATH */
#define IRX__PATH_ABSOLUTE_RULE "it begins with a drive, such as C:\\"
#else
#define IRX__PATH_SEPARATORS "/"
#define IRX__PATH_LIST_SEPARATOR ':'
#define IRX__PATH_ABSOLUTE_RULE "it begins with /"
#endif

/* The length of the "/" or "C:\" with which an absolute path begins; 0 for a relative one. */
size_t irx__path_root_length(const char *path);

static inline bool irx__path_is_absolute(const char *path)
{
    return irx__path_root_length(path) > 0;
}

/* The length of a path up to and including its last separator; 0 if it has none. */
size_t irx__path_directory_length(const char *path);

/* Turns the decoded path of a URL into the platform's, in place: "/C:/data" becomes "C:/data". */
void irx__path_from_url(char *path);

/* The working directory, which the caller frees. Null with errno. */
char *irx__path_current(void);

/* $HOME, or on Windows without it %USERPROFILE%. Null if there is none. */
const char *irx__path_home(void);

/* Prints the directory in which this user's processes meet by default. No environment variable
 * affects it, since those differ between a terminal, an IDE and a service. -1 with errno. */
int irx__path_rendezvous(char *path, size_t room);

#endif
