/* Decides on which file systems a directory of elections may be. The guarantee is the kernel's: a
 * lock that one process of this host holds is one that no other gets, until its holder has ended.
 * On a network file system a server grants locks, and takes them back from a client that it does
 * not hear; other hosts see the same files; and whether flock means anything at all is for the
 * mount to say. In user space it is for any program to say. So those are refused. What stacks one
 * local file system on another (overlay) locks in this kernel. */
#include "medium/local/file_system.h"

#include "base/error.h"
#include "os/file_system.h"

#include <errno.h>

int irx__local_check_file_system(int fd, const char *path, irx_error *error)
{
    char name[IRX__FILE_SYSTEM_NAME_MAX];
    int is_foreign = irx__file_system_is_foreign(fd, name);
    if (is_foreign < 0) {
        return irx__error_system(error, errno, "inspect the file system of", path, "");
    }
    if (!is_foreign) {
        return 0;
    }
    return irx__error_set(
        error, IRX_ECONFIG,
        "directory %s is on %s, where locks are not local and two members could lead: use a local "
        "disk or tmpfs (local:///dir, INTERREX_DIR), or a server (redis://, postgres://)",
        path, name);
}
