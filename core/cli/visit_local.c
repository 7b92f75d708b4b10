/* Reads the names of the elections in a local directory. It creates nothing. */
#include "cli/names.h"
#include "medium/local/escape.h"
#include "medium/local/root.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

static void tell_name(const char *start, const char *end, cli_tell_name *tell, void *to)
{
    char escaped[2 * NAME_MAX + 1], name[IRX_NAME_MAX + 1];
    snprintf(escaped, sizeof escaped, "%s%s", start, end);
    if (irx__unescape_text(escaped, strlen(escaped), name, sizeof name)) {
        tell(to, name, strlen(name), 0);
    }
}

/* A long name is split over two directories: the first ends in "~" and is `start` for the second.
 * Returns 0 or an errno. */
// NOLINTNEXTLINE(misc-no-recursion): two levels at most
static int read_directory(const char *path, const char *start, cli_tell_name *tell, void *to)
{
    DIR *directory = opendir(path);
    if (!directory) {
        return errno == ENOENT ? 0 : errno;
    }
    int failure = 0;
    for (struct dirent *entry; !failure && (entry = readdir(directory));) {
        char inner[PATH_MAX], *last = entry->d_name + strlen(entry->d_name) - 1;
        struct stat status;
        snprintf(inner, sizeof inner, "%s/%s", path, entry->d_name);
        if (entry->d_name[0] == '.' || lstat(inner, &status) != 0 || !S_ISDIR(status.st_mode)) {
            continue;
        }
        if (*last != '~') {
            tell_name(start, entry->d_name, tell, to);
        } else if (!*start) {
            char first[NAME_MAX + 1];
            snprintf(first, sizeof first, "%.*s", (int)(last - entry->d_name), entry->d_name);
            failure = *first ? read_directory(inner, first, tell, to) : 0;
        }
    }
    closedir(directory);
    return failure;
}

bool cli_list_local(cli_names *all, const irx__settings *settings, const irx_url *url)
{
    irx__local_root root;
    irx_error error;
    if (irx__local_root_name(&root, url, settings->namespace_name, &error) != 0) {
        cli_say_error(&error);
        return false;
    }
    const int failure = read_directory(root.path, "", cli_names_take, all);
    if (failure) {
        cli_say("cannot read %s: %s", root.path, strerror(failure));
    }
    return !failure;
}
