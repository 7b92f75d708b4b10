/* Endpoints as Unix sockets. An address has room for about a hundred bytes, fewer than many directories' paths,
 * so it leads through a short alias of the directory. */
#include "os/endpoint.h"

#include "os/file.h"
#include "os/random.h"
#include "os/socket.h"

#ifdef IRX_OS_POSIX
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { ALIAS_MAX = 48, ADDRESS_MAX = 104 /* sun_path on macOS */ };

typedef struct route {
    irx__address address;
    char link[ALIAS_MAX]; /* to be removed afterwards; may be empty */
} route;

static void end_route(const route *way)
{
    const int before = errno;
    if (way->link[0]) {
        unlink(way->link);
    }
    errno = before;
}

static bool begin_route(const irx__endpoint_place *place, const char *name, route *way)
{
    char path[ADDRESS_MAX];
    way->link[0] = '\0';
#ifdef IRX_OS_LINUX
    snprintf(path, sizeof path, "/proc/self/fd/%d/%s", place->directory, name);
#else
    if (snprintf(path, sizeof path, "%s/%s", place->path, name) >= (int)sizeof path) {
        /* /tmp is sticky: no other user can replace the link while it is in use. */
        uint64_t number;
        irx__random(&number, sizeof number);
        snprintf(way->link, sizeof way->link, "/tmp/interrex-link-%016" PRIx64, number);
        if (symlink(place->path, way->link) != 0) {
            errno = ENAMETOOLONG;
            return false;
        }
        snprintf(path, sizeof path, "%s/%s", way->link, name);
    }
#endif
    return irx__address_of_path(path, &way->address);
}

int irx__endpoint_listen(irx__endpoint *endpoint, const irx__endpoint_place *place)
{
    char beside[IRX__ENDPOINT_NAME_MAX + 4];
    route way;
    *endpoint = (irx__endpoint){.file = -1};
    snprintf(beside, sizeof beside, "%s.new", place->name);
    if (!begin_route(place, beside, &way)) {
        return -1;
    }
    int fd = irx__socket_bind(&way.address);
    end_route(&way);
    if (fd < 0) {
        return -1;
    }
    /* Whatever the umask is. */
    if (fchmodat(place->directory, beside, 0600, 0) == 0 && (fd = irx__socket_listen(fd)) >= 0 &&
        irx__file_rename(place->directory, beside, place->name) == 0) {
        return fd;
    }
    const int number = errno;
    irx__file_remove(place->directory, beside);
    if (fd >= 0) {
        irx__socket_close(fd);
    }
    errno = number;
    return -1;
}

void irx__endpoint_remove(irx__endpoint *endpoint, const irx__endpoint_place *place)
{
    (void)endpoint;
    irx__file_remove(place->directory, place->name);
}

int irx__endpoint_connect(const irx__endpoint_place *place)
{
    route way;
    if (!begin_route(place, place->name, &way)) {
        return -1;
    }
    const int fd = irx__socket_connect(&way.address, 0);
#ifdef IRX_OS_PORTABLE /* macOS also refuses when the backlog is full */
    if (fd < 0 && errno == ECONNREFUSED) {
        errno = irx__socket_is_abandoned(&way.address) ? ECONNREFUSED : EAGAIN;
    }
#endif
    end_route(&way);
    return fd;
}

void irx__endpoint_sweep(const irx__endpoint_place *place)
{
    const int fd = irx__endpoint_connect(place);
    if (fd >= 0) {
        irx__socket_close(fd);
    } else if (errno == ECONNREFUSED) {
        irx__file_remove(place->directory, place->name);
    }
}
#endif
