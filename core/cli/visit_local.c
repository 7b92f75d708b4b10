/* Reads the names of the elections in a local directory. It creates nothing. */
#include "cli/names.h"
#include "medium/local/escape.h"
#include "medium/local/root.h"
#include "os/file.h"
#include "os/path.h"

#include <errno.h>
#include <string.h>

enum { ENTRY_MAX = 255 };

/* A long name is split over two directories: the first ends in "~" and is `start` for the second. */
typedef struct directory {
    cli_names *all;
    const char *path;
    const char *start;
    int failure; /* an errno */
} directory;

static int read_directory(cli_names *all, const char *path, const char *start);

static void take_entry(void *argument, const char *entry)
{
    directory *d = argument;
    char inner[IRX__PATH_MAX], escaped[2 * ENTRY_MAX + 1], name[IRX_NAME_MAX + 1];
    irx__file_info info;
    snprintf(inner, sizeof inner, "%s/%s", d->path, entry);
    if (d->failure || *entry == '.' || irx__file_stat_at(IRX__FILE_CWD, inner, 0, &info) != 0 ||
        !info.is_directory) {
        return;
    }
    snprintf(escaped, sizeof escaped, "%s%s", d->start, entry);
    const size_t length = strlen(escaped);
    if (escaped[length - 1] != '~') {
        if (irx__unescape_text(escaped, length, name, sizeof name)) {
            cli_names_take(d->all, name, strlen(name), 0);
        }
    } else if (!*d->start && length > 1) {
        escaped[length - 1] = '\0';
        d->failure = read_directory(d->all, inner, escaped);
    }
}

/* Returns 0 or an errno. */
static int read_directory(cli_names *all, const char *path, const char *start)
{
    directory d = {all, path, start, 0};
    if (irx__file_list(IRX__FILE_CWD, path, take_entry, &d) != 0) {
        return errno == ENOENT ? 0 : errno;
    }
    return d.failure;
}

bool cli_list_local(cli_names *all, const irx__settings *settings, const irx_url *url)
{
    irx__local_root root;
    irx_error error;
    if (irx__local_root_name(&root, url, settings->namespace_name, &error) != 0) {
        cli_say_error(&error);
        return false;
    }
    const int failure = read_directory(all, root.path, "");
    if (failure) {
        cli_say("cannot read %s: %s", root.path, strerror(failure));
    }
    return !failure;
}
