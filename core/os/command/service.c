/* Speaks systemd's notification protocol: a datagram of lines, to a socket that the environment
 * names. */
#include "os/service.h"

#ifdef __linux__
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static struct sockaddr_un manager;
static socklen_t manager_length; /* 0: there is none */

int64_t irx__service_begin(void)
{
    const char *path = getenv("NOTIFY_SOCKET");
    const char *watchdog_us = getenv("WATCHDOG_USEC");
    size_t length = path ? strlen(path) : 0;
    if (length > 1 && length < sizeof manager.sun_path) {
        manager.sun_family = AF_UNIX;
        memcpy(manager.sun_path, path, length);
        if (*path == '@') {
            manager.sun_path[0] = '\0'; /* an abstract name */
        }
        manager_length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
    }
    int64_t every_ns = watchdog_us ? atoll(watchdog_us) * 1000 / 2 : 0;
    unsetenv("NOTIFY_SOCKET");
    unsetenv("WATCHDOG_USEC");
    unsetenv("WATCHDOG_PID");
    return every_ns > 0 ? every_ns : 0;
}

void irx__service_notify(const char *format, ...)
{
    if (manager_length == 0) {
        return;
    }
    char text[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        ssize_t sent = sendto(fd, text, strlen(text), MSG_NOSIGNAL | MSG_DONTWAIT,
                              (struct sockaddr *)&manager, manager_length);
        (void)sent;
        close(fd);
    }
}

#else

int64_t irx__service_begin(void)
{
    return 0;
}

void irx__service_notify(const char *format, ...)
{
    (void)format;
}

#endif
