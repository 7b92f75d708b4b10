/* A wake-up on a loopback TCP connection, because select on Windows takes only sockets. */
#include "os/wakeup.h"

#include "os/platform.h"

#ifdef IRX_OS_WINDOWS
#include "os/socket.h"

#include <errno.h>

enum { STRANGERS_MAX = 8, DELIVERY_LIMIT_S = 1 };

static SOCKET new_socket(void)
{
    return WSASocketW(AF_INET, SOCK_STREAM, IPPROTO_TCP, NULL, 0,
                      WSA_FLAG_OVERLAPPED | WSA_FLAG_NO_HANDLE_INHERIT);
}

/* Any local process can connect to the listener, so only the writer's connection is taken. */
static SOCKET accept_writer(SOCKET listener, SOCKET writer)
{
    struct sockaddr_in own, other;
    int length = sizeof own;
    if (getsockname(writer, (struct sockaddr *)&own, &length) != 0) {
        return INVALID_SOCKET;
    }
    for (int i = 0; i < STRANGERS_MAX; i++) {
        const SOCKET reader = accept(listener, (struct sockaddr *)&other, &length);
        if (reader == INVALID_SOCKET ||
            (other.sin_port == own.sin_port && other.sin_addr.s_addr == own.sin_addr.s_addr)) {
            return reader;
        }
        closesocket(reader);
    }
    return INVALID_SOCKET;
}

/* Returns the reading end. */
static SOCKET connect_writer(SOCKET listener, SOCKET writer)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int length = sizeof at;
    const BOOL on = TRUE;
    setsockopt(listener, SOL_SOCKET, SO_EXCLUSIVEADDRUSE, (const char *)&on, sizeof on);
    if (bind(listener, (struct sockaddr *)&at, length) != 0 ||
        getsockname(listener, (struct sockaddr *)&at, &length) != 0 ||
        listen(listener, STRANGERS_MAX) != 0 ||
        connect(writer, (struct sockaddr *)&at, length) != 0) {
        return INVALID_SOCKET;
    }
    return accept_writer(listener, writer);
}

static int prepare(SOCKET end)
{
    const BOOL on = TRUE;
    const struct linger reset = {.l_onoff = 1}; /* closing leaves no port in TIME_WAIT */
    setsockopt(end, IPPROTO_TCP, TCP_NODELAY, (const char *)&on, sizeof on);
    setsockopt(end, SOL_SOCKET, SO_LINGER, (const char *)&reset, sizeof reset);
    SetHandleInformation((HANDLE)end, HANDLE_FLAG_INHERIT, 0);
    return (int)end;
}

int irx__wakeup_open(irx__wakeup *wakeup)
{
    wakeup->fd = wakeup->write_fd = -1;
    atomic_init(&wakeup->pending, false);
    irx__socket_startup();
    const SOCKET listener = new_socket();
    const SOCKET writer = listener != INVALID_SOCKET ? new_socket() : INVALID_SOCKET;
    const SOCKET reader = writer != INVALID_SOCKET ? connect_writer(listener, writer) : writer;
    const int failure = WSAGetLastError();
    closesocket(listener);
    if (reader == INVALID_SOCKET) {
        closesocket(writer);
        return failure == WSAEMFILE ? EMFILE : failure == WSAENOBUFS ? ENOMEM : EIO;
    }
    /* The writer stays blocking, since its buffer cannot fill. Wine refuses a non-blocking send while
     * another thread is still returning from its own. */
    ioctlsocket(reader, (long)FIONBIO, &(u_long){1});
    wakeup->fd = prepare(reader);
    wakeup->write_fd = prepare(writer);
    return 0;
}

void irx__wakeup_signal(irx__wakeup *wakeup)
{
    if (wakeup->fd >= 0 && !atomic_exchange(&wakeup->pending, true) &&
        send((SOCKET)wakeup->write_fd, "", 1, 0) != 1) {
        atomic_store(&wakeup->pending, false); /* or no later signal would be sent either */
    }
}

void irx__wakeup_clear(irx__wakeup *wakeup)
{
    if (wakeup->fd < 0) {
        return;
    }
    const SOCKET reader = (SOCKET)wakeup->fd;
    char signals[8];
    /* The byte may still be on its way, and would leave the socket readable for no reason. */
    if (recv(reader, signals, sizeof signals, 0) < 0 && atomic_load(&wakeup->pending)) {
        fd_set readable = {.fd_count = 1, .fd_array = {reader}};
        select(0, &readable, NULL, NULL, &(struct timeval){.tv_sec = DELIVERY_LIMIT_S});
        recv(reader, signals, sizeof signals, 0);
    }
    atomic_store(&wakeup->pending, false);
}

void irx__wakeup_close(irx__wakeup *wakeup)
{
    if (wakeup->fd >= 0) {
        closesocket((SOCKET)wakeup->fd);
        closesocket((SOCKET)wakeup->write_fd);
    }
    wakeup->fd = wakeup->write_fd = -1;
}
#endif
