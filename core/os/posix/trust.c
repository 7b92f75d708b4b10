/* Certificate authorities on Linux and macOS. The temporary file has no name, so a process that is
 * killed leaves nothing behind; its path leads through its descriptor. */
#include "os/trust.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX

#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#ifdef IRX_OS_LINUX
#include <sys/syscall.h>
#endif

/* Debian and Alpine, Red Hat, SUSE, an older Red Hat, macOS. */
static const char *const bundles[] = {
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/cert.pem",
};

const char *irx__trust_system(void)
{
    for (size_t i = 0; i < sizeof bundles / sizeof bundles[0]; i++) {
        if (access(bundles[i], R_OK) == 0) {
            return bundles[i];
        }
    }
    return NULL;
}

static bool is_in_home(const char *home, const char *name)
{
    char path[1024];
    snprintf(path, sizeof path, "%s/.postgresql/%s", home, name);
    return access(path, F_OK) == 0;
}

/* Older versions of libpq ignore $HOME. */
bool irx__trust_has_libpq_file(const char *name)
{
    const char *home = getenv("HOME");
    char buffer[4096];
    struct passwd entry;
    struct passwd *user = NULL;
    if (home && is_in_home(home, name)) {
        return true;
    }
    return getpwuid_r(geteuid(), &entry, buffer, sizeof buffer, &user) == 0 && user &&
           is_in_home(user->pw_dir, name);
}

#ifdef IRX_OS_LINUX

#define DESCRIPTORS "/proc/self/fd"

static int create_nameless(void)
{
    enum { CLOSE_ON_EXEC = 1 };
    return (int)syscall(SYS_memfd_create, "interrex-ca", CLOSE_ON_EXEC);
}

#else

#define DESCRIPTORS "/dev/fd"

static int create_in(const char *directory)
{
    char path[1024]; /* if it is cut short, mkostemp rejects it */
    snprintf(path, sizeof path, "%s/interrex-ca-XXXXXX", directory);
    const int fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0) {
        unlink(path);
    }
    return fd;
}

/* macOS's tmpfile would give this thread's signal mask to every thread of the process. */
static int create_nameless(void)
{
    const char *preferred = getenv("TMPDIR");
    const int fd = preferred && preferred[0] ? create_in(preferred) : -1;
    return fd >= 0 ? fd : create_in("/tmp");
}

#endif

int irx__trust_file_open(irx__trust_file *file)
{
    *file = (irx__trust_file){.fd = create_nameless()};
    if (file->fd < 0) {
        return -1;
    }
    snprintf(file->path, sizeof file->path, DESCRIPTORS "/%d", file->fd);
    return 0;
}

/* On macOS, opening /dev/fd/N duplicates the descriptor, so every reader shares its offset. */
void irx__trust_file_rewind(const irx__trust_file *file)
{
    if (file->path[0] != '\0') {
        (void)lseek(file->fd, 0, SEEK_SET);
    }
}

void irx__trust_file_close(irx__trust_file *file)
{
    if (file->path[0] != '\0') {
        close(file->fd);
        file->path[0] = '\0';
    }
}

#endif
