/* The syntax of paths. It must never touch a file. */
#include "os/path.h"

#include "os/environment.h"

#include <string.h>

static bool is_separator(char c)
{
    return c && strchr(IRX__PATH_SEPARATORS, c);
}

size_t irx__path_root_length(const char *path)
{
#ifdef IRX_OS_WINDOWS
    const int letter = path[0] | 0x20;
    if (letter >= 'a' && letter <= 'z' && path[1] == ':' && is_separator(path[2])) {
        return 3;
    }
#endif
    return is_separator(path[0]) ? 1 : 0;
}

size_t irx__path_directory_length(const char *path)
{
    size_t length = strlen(path);
    while (length > 0 && !is_separator(path[length - 1])) {
        length--;
    }
    return length;
}

void irx__path_from_url(char *path)
{
    if (path[0] == '/' && irx__path_root_length(path + 1) > 1) {
        memmove(path, path + 1, strlen(path));
    }
}

const char *irx__path_home(void)
{
    const char *home = irx__environment_get("HOME");
#ifdef IRX_OS_WINDOWS
    home = home && home[0] ? home : irx__environment_get("USERPROFILE");
#endif
    return home && home[0] ? home : NULL;
}
