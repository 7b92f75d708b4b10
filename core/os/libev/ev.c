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

/* Winsock's fd_set is a count and an array, and select takes one of any length. libev allocates and
 * copies only sizeof(fd_set), and FD_SET drops what does not fit, so both steps are replaced. The
 * macros expand inside libev's select backend, where vec_* are the loop's sets and vec_max is spare. */
#include <limits.h>
#include <stddef.h>
#include <string.h>
#include <winsock2.h>

enum { SET_SIZE_AT_FIRST = FD_SETSIZE };

static void *ev_realloc(void *ptr, long size); /* libev's, which aborts without memory */

static size_t set_bytes(size_t sockets)
{
    return offsetof(fd_set, fd_array) + sockets * sizeof(SOCKET);
}

/* All of a loop's sets have room for SET_SIZE_AT_FIRST << *doublings sockets. */
static void add_socket(SOCKET socket, void **to, void **sets[], int *doublings)
{
    if (((fd_set *)*to)->fd_count == (u_int)SET_SIZE_AT_FIRST << *doublings) {
        const size_t bytes = set_bytes((size_t)SET_SIZE_AT_FIRST << ++*doublings);
        for (; *sets; sets++) {
            **sets = ev_realloc(**sets, (long)bytes);
        }
    }
    fd_set *set = *to;
    set->fd_array[set->fd_count++] = socket;
}

static fd_set *copy_set(fd_set *to, const fd_set *from)
{
    return memcpy(to, from, set_bytes(from->fd_count));
}

#undef FD_SET
#define FD_SET(socket, set)                                                                        \
    add_socket(socket, (set) == vec_ri ? &vec_ri : &vec_wi,                                        \
               (void **[]){&vec_ri, &vec_ro, &vec_wi, &vec_wo, &vec_eo, NULL}, &vec_max)
#define select(ignored, readable, writable, failed, timeout)                                       \
    select(0, copy_set(readable, vec_ri), copy_set(writable, vec_wi), copy_set(failed, vec_wi),    \
           timeout)

/* libev asserts that each descriptor is below this, which a SOCKET need not be. */
#undef FD_SETSIZE
#define FD_SETSIZE INT_MAX
#endif

#include <ev.c> /* NOLINT(bugprone-suspicious-include): how libev is embedded */
