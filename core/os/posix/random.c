/* Draws from the kernel on every call, so a forked child never repeats its parent's bits. */
#include "os/random.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include <errno.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

static ssize_t draw(void *bytes, size_t length)
{
#ifdef IRX_OS_LINUX
    return getrandom(bytes, length, 0);
#else
    const size_t part = length < 256 ? length : 256; /* getentropy refuses more */
    return getentropy(bytes, part) == 0 ? (ssize_t)part : -1;
#endif
}

void irx__random(void *bytes, size_t length)
{
    unsigned char *at = bytes;
    while (length > 0) {
        const ssize_t got = draw(at, length);
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got <= 0) {
            abort();
        }
        at += got;
        length -= (size_t)got;
    }
}
#endif
