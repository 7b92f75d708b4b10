/* Positioned reads and writes, open file description locks and inotify. */
#include "os/shared_file.h"

#include "os/platform.h"

#ifdef IRX_OS_LINUX

#include <fcntl.h>
#include <sys/inotify.h>
#include <unistd.h>

ptrdiff_t irx__shared_read(int fd, void *bytes, size_t length, int64_t at)
{
    return pread(fd, bytes, length, at);
}

ptrdiff_t irx__shared_write(int fd, const void *bytes, size_t length, int64_t at)
{
    return pwrite(fd, bytes, length, at);
}

int irx__shared_lock(int fd, int64_t at, bool locks)
{
    struct flock lock = {.l_type = locks ? F_WRLCK : F_UNLCK, .l_start = at, .l_len = 1};
    return fcntl(fd, F_OFD_SETLK, &lock);
}

bool irx__shared_is_free(int fd, int64_t at)
{
    struct flock lock = {.l_type = F_WRLCK, .l_start = at, .l_len = 1};
    return fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type == F_UNLCK;
}

int irx__shared_watch(int notify_fd, const char *path)
{
    return inotify_add_watch(notify_fd, path, IN_MODIFY);
}

#endif
