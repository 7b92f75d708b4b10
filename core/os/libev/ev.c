/* Configures libev for the platform and compiles it. None of these settings changes <ev.h>. A build
 * that links the system's libev leaves this file out. */
#include "os/platform.h"

/* No configure script, and none of the backends that would have to be measured first. */
#define EV_STANDALONE 1
#define EV_USE_IOURING 0
#define EV_USE_LINUXAIO 0

#ifndef IRX_OS_LINUX
/* Without this, libev's timers follow the wall clock on macOS. */
#define EV_USE_MONOTONIC 1

/* Only select: a forked child does not inherit a kqueue, and would close an unrelated descriptor in
 * its place. On POSIX systems libev grows the sets as needed, so FD_SETSIZE is no limit. */
#define EV_USE_SELECT 1
#define EV_USE_POLL 0
#define EV_USE_EPOLL 0
#define EV_USE_EVENTFD 0
#define EV_USE_INOTIFY 0
#define EV_USE_SIGNALFD 0
#define EV_USE_TIMERFD 0
#endif

#ifdef IRX_OS_WINDOWS
/* A watcher's descriptor is the SOCKET itself. */
#define EV_SELECT_IS_WINSOCKET 1
#define EV_FD_TO_WIN32_HANDLE(fd) ((SOCKET)(fd))
#define EV_WIN32_HANDLE_TO_FD(handle) ((int)(handle))
#define EV_WIN32_CLOSE_FD(fd) closesocket((SOCKET)(fd))

/* For Winsock, FD_SETSIZE is how many sockets a set holds. libev also asserts that each descriptor
 * is below it, which a SOCKET is not in a process with a thousand handles. So the sets get their
 * size here, and the assertion sees another value. */
#define FD_SETSIZE 4096
#include <limits.h>
#include <winsock2.h>

static void add_socket(SOCKET socket, fd_set *set)
{
    FD_SET(socket, set);
}

#undef FD_SET
#define FD_SET add_socket
#undef FD_SETSIZE
#define FD_SETSIZE INT_MAX
#endif

#include <ev.c> /* NOLINT(bugprone-suspicious-include): how libev is embedded */
