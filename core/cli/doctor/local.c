/* What doctor says of a directory of this host: which one is meant and why, whether its locks may be
 * trusted, and who would be in another one without knowing. Nothing is made that is not there. */
#include "base/error.h"
#include "cli/doctor/doctor.h"
#include "medium/local/file_system.h"
#include "medium/local/root.h"
#include "medium/registry.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char elsewhere[] = "name one directory for all: by $INTERREX_DIR or "
                                "local:///directory; a systemd service makes one "
                                "by RuntimeDirectory=, containers share a volume of this host";

/* Opens the directory, or the nearest one above it that is there. */
static int open_nearest(char *path)
{
    int fd;
    while ((fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0 && strlen(path) > 1) {
        char *slash = strrchr(path, '/');
        slash[slash == path ? 1 : 0] = '\0';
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
    } else if (access(path, W_OK | X_OK) != 0) {
        doctor_tell(d, "locks", DOCTOR_PROBLEM, "let the user who runs the members write there",
                    "user %u may not write in %s", (unsigned)geteuid(), path);
    } else {
        doctor_tell(d, "locks", DOCTOR_OK, NULL, "this kernel's own, in %s%s", path,
                    there ? "" : ", where the first member makes the directory");
    }
    if (fd >= 0) {
        close(fd);
    }
}

static void tell_company(doctor *d, const irx__local_root *root)
{
    if (root->is_default) {
        doctor_tell(d, "company", DOCTOR_WARNING, elsewhere,
                    "another user, a systemd service with PrivateTmp=yes and each container have "
                    "another %s, and would lead on their own",
                    root->base);
        return;
    }
    struct stat stat;
    if (lstat(root->base, &stat) == 0) {
        doctor_tell(d, "company", DOCTOR_OK, NULL,
                    "whoever shares it gets %ju:%ju from: stat -L -c %%d:%%i %s",
                    (uintmax_t)stat.st_dev, (uintmax_t)stat.st_ino, root->base);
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
                target->path[0]   ? "which the URL names"
                : root.is_default ? "as neither the URL nor $INTERREX_DIR names one"
                                  : "from $INTERREX_DIR");
    tell_locks(d, &root);
    tell_company(d, &root);
    doctor_tell_guarantee(d, &irx__medium_local, NULL);
}
