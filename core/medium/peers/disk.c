/* Replaces a file so that a power cut leaves the old one or the new one: write beside it, sync, rename, sync the
 * directory. A short-lived thread does that, since a sync may take seconds and the loop renews leaderships. The
 * thread must never touch the loop: a descriptor wakes it. */
#include "medium/peers/disk.h"

#include "base/error.h"

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NAME_SIZE = 32 };

/* Shared by the loop and the thread; the last of the two to let go frees it. */
struct irx__disk {
    atomic_int holders;
    atomic_int outcome; /* errno of the last write */
    int directory_fd, lock_fd, wake_fd;
    char *bytes; /* the thread's while it runs */
    size_t length;
    struct ev_loop *loop;
    ev_io wake;
    irx__disk_written *written;
    void *owner;
    char directory[IRX__DIRECTORY_SIZE], file[NAME_SIZE], beside[NAME_SIZE];
    char path[IRX__DIRECTORY_SIZE + NAME_SIZE];
};

static void close_descriptors(const irx__disk *disk)
{
    const int fds[] = {disk->directory_fd, disk->lock_fd, disk->wake_fd};
    for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++) {
        if (fds[i] >= 0) {
            close(fds[i]);
        }
    }
}

static void let_go(irx__disk *disk)
{
    if (atomic_fetch_sub(&disk->holders, 1) == 1) {
        flock(disk->lock_fd, LOCK_UN); /* a child may have a copy of the descriptor */
        close_descriptors(disk);
        free(disk);
    }
}

static int fail(const irx__disk *disk, int number, const char *doing, irx_error *error)
{
    return irx__error_system(error, number, doing, disk->directory, disk->file);
}

/* ---- writing --------------------------------------------------------------------------------- */

static bool write_all(int fd, const char *bytes, size_t length)
{
    while (length > 0) {
        ssize_t written = write(fd, bytes, length);
        if (written < 0) {
            return false;
        }
        bytes += written;
        length -= (size_t)written;
    }
    return true;
}

/* 0 or errno. */
static int replace(const irx__disk *disk)
{
    int at = disk->directory_fd, outcome = 0;
    int fd = openat(at, disk->beside, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return errno;
    }
    if (!write_all(fd, disk->bytes, disk->length) || fsync(fd) != 0 ||
        renameat(at, disk->beside, at, disk->file) != 0 || fsync(at) != 0) {
        outcome = errno;
        unlinkat(at, disk->beside, 0);
    }
    close(fd);
    return outcome;
}

/* Like the loop's thread, which starts it, this one takes no signals. */
static void *work(void *argument)
{
    irx__disk *disk = argument;
    int outcome = replace(disk);
    free(disk->bytes);
    atomic_store(&disk->outcome, outcome);
    eventfd_write(disk->wake_fd, 1);
    let_go(disk);
    return NULL;
}

static void woken(struct ev_loop *loop, ev_io *wake, int events)
{
    irx__disk *disk = wake->data;
    eventfd_t count;
    irx_error why;
    (void)loop;
    (void)events;
    if (eventfd_read(disk->wake_fd, &count) != 0) {
        return;
    }
    int outcome = atomic_load(&disk->outcome);
    if (outcome != 0) {
        fail(disk, outcome, "write", &why);
    }
    disk->written(disk->owner, outcome != 0 ? &why : NULL);
}

int irx__disk_write(irx__disk *disk, char *bytes, size_t length, irx_error *error)
{
    pthread_t thread;
    disk->bytes = bytes;
    disk->length = length;
    atomic_fetch_add(&disk->holders, 1);
    int status = pthread_create(&thread, NULL, work, disk);
    if (status != 0) {
        atomic_fetch_sub(&disk->holders, 1);
        free(bytes);
        return fail(disk, status, "start a thread to write", error);
    }
    pthread_detach(thread);
    return 0;
}

/* ---- reading --------------------------------------------------------------------------------- */

int irx__disk_read(const irx__disk *disk, char **bytes, size_t *length, irx_error *error)
{
    struct stat about;
    int fd = openat(disk->directory_fd, disk->file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        return errno == ENOENT ? 0 : fail(disk, errno, "read", error);
    }
    *bytes = fstat(fd, &about) == 0 ? malloc((size_t)about.st_size + 1) : NULL;
    *length = 0;
    ssize_t got = -1;
    while (*bytes && (got = read(fd, *bytes + *length, (size_t)about.st_size - *length)) > 0) {
        *length += (size_t)got;
    }
    int code = got < 0 ? fail(disk, errno, "read", error) : 0;
    close(fd);
    return code;
}

const char *irx__disk_path(const irx__disk *disk)
{
    return disk->path;
}

int irx__disk_lock(irx__disk *disk, irx_error *error)
{
    if (flock(disk->lock_fd, LOCK_EX | LOCK_NB) == 0) {
        return 0;
    }
    if (errno != EWOULDBLOCK) {
        return fail(disk, errno, "lock", error);
    }
    return irx__error_set(error, IRX_EUNAVAILABLE,
                          "%.240s is in use by another member with the same self: this one votes "
                          "once that one is closed",
                          disk->path);
}

void irx__disk_unlock(irx__disk *disk)
{
    flock(disk->lock_fd, LOCK_UN);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* A new directory lasts once its parent is synced. Leaves errno where it fails. */
static int open_directory(const char *path)
{
    bool is_new = mkdir(path, 0700) == 0;
    int fd = is_new || errno == EEXIST ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    int parent = is_new && fd >= 0 ? openat(fd, "..", O_RDONLY | O_CLOEXEC) : -1;
    if (parent >= 0) {
        fsync(parent);
        close(parent);
    }
    return fd;
}

int irx__disk_open(struct ev_loop *loop, const char *directory, uint64_t name,
                   irx__disk_written *written, void *owner, irx__disk **to, irx_error *error)
{
    char lock[NAME_SIZE];
    irx__disk *disk = malloc(sizeof *disk);
    if (!disk) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a medium");
    }
    *disk = (irx__disk){.holders = 1,
                        .lock_fd = -1,
                        .wake_fd = -1,
                        .loop = loop,
                        .written = written,
                        .owner = owner};
    snprintf(disk->directory, sizeof disk->directory, "%s", directory);
    snprintf(disk->file, sizeof disk->file, "%016" PRIx64 ".state", name);
    snprintf(disk->beside, sizeof disk->beside, "%016" PRIx64 ".new", name);
    snprintf(lock, sizeof lock, "%016" PRIx64 ".lock", name);
    snprintf(disk->path, sizeof disk->path, "%s/%s", directory, disk->file);
    if ((disk->directory_fd = open_directory(directory)) < 0 ||
        (disk->lock_fd = openat(disk->directory_fd, lock, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW,
                                0600)) < 0 ||
        (disk->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0) {
        int code = fail(disk, errno, "open", error);
        let_go(disk);
        return code;
    }
    ev_io_init(&disk->wake, woken, disk->wake_fd, EV_READ);
    disk->wake.data = disk;
    ev_io_start(loop, &disk->wake);
    *to = disk;
    return 0;
}

void irx__disk_close(irx__disk *disk)
{
    if (disk) {
        ev_io_stop(disk->loop, &disk->wake);
        let_go(disk);
    }
}

void irx__disk_forked(const irx__disk *disk)
{
    if (disk) {
        close_descriptors(disk);
    }
}
