/* Endpoints as loopback ports. Every user can connect to a port, so a caller proves that it could read the
 * endpoint's file. The listener keeps that file locked: after its end the port may be any other program's, and
 * must never be called. */
#include "os/endpoint.h"

#include "os/file.h"
#include "os/random.h"
#include "os/socket.h"

#ifdef IRX_OS_WINDOWS
#include <errno.h>
#include <string.h>

/* The kernel completes a loopback connection without the listener, so this is only a safety net. */
enum { CONNECT_MAX_US = 250000 };

/* The content of the file. */
typedef struct card {
    unsigned char port[2]; /* most significant byte first */
    unsigned char secret[IRX__ENDPOINT_SECRET_MAX];
} card;

static int publish(irx__endpoint *endpoint, const irx__endpoint_place *place, uint16_t port)
{
    char beside[IRX__ENDPOINT_NAME_MAX + 4];
    card written = {.port = {(unsigned char)(port >> 8), (unsigned char)port}};
    memcpy(written.secret, endpoint->secret, sizeof written.secret);
    snprintf(beside, sizeof beside, "%s.new", place->name);
    const int file = irx__file_open(place->directory, beside,
                                    IRX__FILE_WRITE | IRX__FILE_CREATE | IRX__FILE_TRUNCATE);
    if (file < 0) {
        return -1;
    }
    if (irx__file_lock(file, true) == 0 && irx__file_write(file, &written, sizeof written) == 0 &&
        irx__file_rename(place->directory, beside, place->name) == 0) {
        endpoint->file = file;
        return 0;
    }
    const int number = errno;
    irx__file_close(file);
    irx__file_remove(place->directory, beside);
    errno = number;
    return -1;
}

int irx__endpoint_listen(irx__endpoint *endpoint, const irx__endpoint_place *place)
{
    irx__address address;
    *endpoint = (irx__endpoint){.secret_length = sizeof endpoint->secret, .file = -1};
    irx__random(endpoint->secret, sizeof endpoint->secret);
    irx__address_parse("127.0.0.1", 0, &address);
    const int fd = irx__socket_listen(irx__socket_bind(&address));
    if (fd >= 0 && (!irx__socket_address(fd, &address) ||
                    publish(endpoint, place, irx__address_port(&address)) != 0)) {
        irx__socket_close(fd);
        return -1;
    }
    return fd;
}

void irx__endpoint_remove(irx__endpoint *endpoint, const irx__endpoint_place *place)
{
    irx__file_unlock(endpoint->file);
    irx__file_close(endpoint->file);
    endpoint->file = -1;
    irx__file_remove(place->directory, place->name);
}

/* Fails with ECONNREFUSED if the listener has ended. */
static int read_card(const irx__endpoint_place *place, card *read)
{
    const int file = irx__file_open(place->directory, place->name, IRX__FILE_READ);
    ptrdiff_t got = -1;
    if (file < 0) {
        return -1;
    }
    if (irx__file_lock(file, false) == 0) {
        irx__file_unlock(file);
        errno = ECONNREFUSED;
    } else if (errno == EWOULDBLOCK) {
        errno = EIO;
        got = irx__file_read(file, read, sizeof *read);
    }
    irx__file_close(file);
    return got == (ptrdiff_t)sizeof *read ? 0 : -1;
}

static bool await_connection(int fd)
{
    fd_set connected = {1, {(SOCKET)fd}}, failed = connected;
    return select(0, NULL, &connected, &failed, &(struct timeval){0, CONNECT_MAX_US}) == 1 &&
           connected.fd_count == 1;
}

int irx__endpoint_connect(const irx__endpoint_place *place)
{
    card read;
    irx__address address;
    if (read_card(place, &read) != 0) {
        return -1;
    }
    irx__address_parse("127.0.0.1", (uint16_t)(read.port[0] << 8 | read.port[1]), &address);
    const int fd = irx__socket_connect(&address, 0);
    if (fd >= 0) {
        setsockopt((SOCKET)fd, IPPROTO_TCP, TCP_NODELAY, (const char *)&(BOOL){TRUE}, sizeof(BOOL));
        if (await_connection(fd) &&
            irx__socket_send(fd, read.secret, sizeof read.secret) == (ssize_t)sizeof read.secret) {
            return fd;
        }
        irx__socket_close(fd);
    }
    errno = EAGAIN; /* the lock says that it lives, and a full backlog refuses too */
    return -1;
}

void irx__endpoint_sweep(const irx__endpoint_place *place)
{
    card read;
    if (read_card(place, &read) != 0 && errno == ECONNREFUSED) {
        irx__file_remove(place->directory, place->name);
    }
}
#endif
