/* Decides at which addresses a peer listens. It must never remove a file that is no abandoned socket. */
#include "medium/peers/listener.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* At its own address alone where that is a loopback address, as another peer may have the same port at the
 * next one. Else on every address of this machine: a name may lead to one that only a router knows. Leaves
 * errno where it fails. */
static int listen_at_port(const irx__url_server *self)
{
    bool alone = irx__peers_is_loopback(self->host);
    bool six = strchr(self->host, ':') || !alone;
    struct sockaddr_in6 at6 = {.sin6_family = AF_INET6, .sin6_port = htons(self->port)};
    struct sockaddr_in at4 = {.sin_family = AF_INET, .sin_port = htons(self->port)};
    int one = 1, zero = 0;
    at6.sin6_addr = alone ? in6addr_loopback : in6addr_any;
    at4.sin_addr.s_addr = htonl(alone ? INADDR_LOOPBACK : INADDR_ANY);
    if (alone) {
        inet_pton(AF_INET, self->host, &at4.sin_addr); /* a name leaves it as it is */
    }
    for (int family = six ? AF_INET6 : AF_INET;; family = AF_INET) {
        int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &zero, sizeof zero);
        const void *at = family == AF_INET6 ? (const void *)&at6 : &at4;
        if (fd >= 0 && bind(fd, at, family == AF_INET6 ? sizeof at6 : sizeof at4) == 0 &&
            listen(fd, SOMAXCONN) == 0) {
            return fd;
        }
        int why = errno;
        if (fd >= 0) {
            close(fd);
        }
        errno = why;
        if (alone || family == AF_INET) { /* a machine may have no IPv6 */
            return -1;
        }
    }
}

/* A socket's file outlives its process. */
static bool is_abandoned(const struct sockaddr_un *at)
{
    struct stat about;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return false;
    }
    bool is = lstat(at->sun_path, &about) == 0 && S_ISSOCK(about.st_mode) &&
              connect(fd, (const void *)at, sizeof *at) != 0 && errno == ECONNREFUSED;
    close(fd);
    return is;
}

static int listen_at_path(const char *path)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    memcpy(at.sun_path, path, strnlen(path, sizeof at.sun_path - 1));
    if (is_abandoned(&at)) {
        unlink(path);
    }
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && (bind(fd, (const void *)&at, sizeof at) != 0 || listen(fd, SOMAXCONN) != 0)) {
        int why = errno;
        close(fd);
        errno = why;
        return -1;
    }
    return fd;
}

int irx__peers_listen(const irx__url_server *self)
{
    return irx__peers_is_path(self) ? listen_at_path(self->host) : listen_at_port(self);
}
