/* Notifications through inotify, and their absence on other platforms. */
#include "os/notify.h"

#include "os/platform.h"

#include <errno.h>

#ifdef IRX_OS_LINUX
#include <sys/inotify.h>
#include <unistd.h>

int irx__notify_open(void)
{
    return inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
}

void irx__notify_close(int fd)
{
    if (fd >= 0) {
        close(fd);
    }
}

int irx__notify_add(int fd, const char *directory)
{
    return inotify_add_watch(fd, directory,
                             IN_MOVED_TO | IN_DELETE | IN_CLOSE_WRITE | IN_DELETE_SELF |
                                 IN_MOVE_SELF | IN_ONLYDIR);
}

void irx__notify_remove(int fd, int watch)
{
    inotify_rm_watch(fd, watch);
}

static irx__notice_kind kind_of(uint32_t mask)
{
    return mask & IN_IGNORED                                        ? IRX__NOTICE_ENDED
           : mask & (IN_DELETE_SELF | IN_MOVE_SELF | IN_Q_OVERFLOW) ? IRX__NOTICE_UNKNOWN
           : mask & IN_MOVED_TO                                     ? IRX__NOTICE_RENAMED
                                                                    : IRX__NOTICE_LEFT;
}

void irx__notify_read(int fd, void (*each)(void *argument, const irx__notice *notice),
                      void *argument)
{
    _Alignas(struct inotify_event) char buffer[8192];
    const ssize_t length = read(fd, buffer, sizeof buffer);
    for (ssize_t at = 0; at < length;) {
        const struct inotify_event *event = (const struct inotify_event *)(buffer + at);
        each(argument,
             &(irx__notice){kind_of(event->mask), event->wd, event->len > 0 ? event->name : ""});
        at += (ssize_t)(sizeof *event + event->len);
    }
}

#else

int irx__notify_open(void)
{
    errno = ENOSYS;
    return -1;
}

void irx__notify_close(int fd)
{
    (void)fd;
}

int irx__notify_add(int fd, const char *directory)
{
    (void)fd;
    (void)directory;
    return irx__notify_open();
}

void irx__notify_remove(int fd, int watch)
{
    (void)fd;
    (void)watch;
}

void irx__notify_read(int fd, void (*each)(void *argument, const irx__notice *notice),
                      void *argument)
{
    (void)fd;
    (void)each;
    (void)argument;
}
#endif
