/* What doctor says of a directory of this host: which one is meant and why, whether its locks may be
 * trusted, and who would be in another one without knowing. Nothing is made that is not there. */
#include "base/error.h"
#include "cli/doctor/doctor.h"
#include "medium/local/file_system.h"
#include "medium/local/root.h"
#include "medium/registry.h"
#include "os/account.h"
#include "os/file.h"
#include "os/path.h"
#include "os/terminal.h"

#include <errno.h>
#include <string.h>

static const char elsewhere[] =
    "give all members the same directory with $INTERREX_DIR or local:///directory; use "
    "a shared host volume in containers" IRX__TERMINAL_ON_LINUX(
        ", and RuntimeDirectory= in a systemd service");

/* Opens the directory, or the nearest one above it that is there. */
static int open_nearest(char *path)
{
    const int flags = IRX__FILE_READ | IRX__FILE_DIRECTORY | IRX__FILE_FOLLOW;
    const size_t root_length = irx__path_root_length(path);
    int fd;
    while ((fd = irx__file_open(IRX__FILE_CWD, path, flags)) < 0 && strlen(path) > root_length) {
        const size_t length = irx__path_directory_length(path);
        path[length > root_length ? length - 1 : root_length] = '\0';
    }
    return fd;
}

/* What an election judges when it opens the directory, which it makes where it is missing. */
static void tell_locks(doctor *d, const irx__local_root *root)
{
    char path[sizeof root->path];
    irx_error error;
    snprintf(path, sizeof path, "%s", root->path);
    int fd = open_nearest(path);
    bool there = strlen(path) >= strlen(root->base);
    int failed =
        fd < 0 ? irx__error_system(&error, errno, "open directory", path, "")
               : (there ? irx__local_root_judge : irx__local_check_file_system)(fd, path, &error);
    if (failed) {
        doctor_tell(d, "locks", DOCTOR_PROBLEM, elsewhere, "%s", error.text);
    } else if (!irx__file_allows(path, IRX__FILE_WRITE | IRX__FILE_DIRECTORY)) {
        char user[IRX__ACCOUNT_MAX];
        irx__account_name(user);
        doctor_tell(d, "locks", DOCTOR_PROBLEM,
                    "grant write access to the user who runs the members",
                    "user %s cannot write to %s", user, path);
    } else {
        doctor_tell(d, "locks", DOCTOR_OK, NULL, "local kernel locks, in %s%s", path,
                    there ? "" : " (the first member will create the directory)");
    }
    irx__file_close(fd);
}

static void tell_company(doctor *d, const irx__local_root *root)
{
    if (root->is_default) {
        doctor_tell(d, "company", DOCTOR_WARNING, elsewhere,
                    "other users%s and containers each see a different %s, and would elect their "
                    "own leader",
                    IRX__TERMINAL_ON_LINUX(", systemd services with PrivateTmp=yes"), root->base);
        return;
    }
    const char *command = IRX__TERMINAL_IDENTITY_COMMAND;
    irx__file_info info;
    if (command && irx__file_stat_at(IRX__FILE_CWD, root->base, 0, &info) == 0) {
        doctor_tell(d, "company", DOCTOR_OK, NULL,
                    "processes that share it get %ju:%ju from: %s %s", (uintmax_t)info.device,
                    (uintmax_t)info.inode, command, root->base);
    }
}

void doctor_local(doctor *d, const irx_url *url)
{
    const irx__local_target *target = (const irx__local_target *)url->target;
    irx__local_root root;
    irx_error error;
    if (irx__local_root_name(&root, url, d->settings->namespace_name, &error) != 0) {
        doctor_tell_error(d, "directory", DOCTOR_PROBLEM, &error);
        doctor_tell_guarantee(d, &irx__medium_local, NULL);
        return;
    }
    doctor_tell(d, "directory", DOCTOR_OK, NULL, "%s, %s", root.base,
                target->path[0] ? "from the URL"
                : root.is_default
                    ? "the default, because neither the URL nor $INTERREX_DIR names one"
                    : "from $INTERREX_DIR");
    tell_locks(d, &root);
    tell_company(d, &root);
    doctor_tell_guarantee(d, &irx__medium_local, NULL);
}
