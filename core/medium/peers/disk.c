/* Replaces a file so that a power cut leaves the old one or the new one: write beside it, sync, rename, sync the
 * directory. A background job does that, since a sync may take seconds and the loop renews leaderships. */
#include "medium/peers/disk.h"

#include "base/error.h"
#include "os/file.h"
#include "os/job.h"

#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

enum { NAME_SIZE = 32 };

/* Shared by the loop and the job; the last of the two to let go frees it. */
struct irx__disk {
    atomic_int holders;
    int directory_fd, lock_fd;
    bool is_locked;
    irx__job_thread *job; /* null: no write is under way */
    char *bytes;          /* these three are the job's while it runs */
    size_t length;
    int outcome; /* errno of the last write */
    struct ev_loop *loop;
    irx__disk_written *written;
    void *owner;
    char directory[IRX__DIRECTORY_SIZE], file[NAME_SIZE], beside[NAME_SIZE];
    char path[IRX__DIRECTORY_SIZE + NAME_SIZE];
};

static void close_descriptors(const irx__disk *disk)
{
    irx__file_close(disk->directory_fd);
    irx__file_close(disk->lock_fd);
}

static void let_go(void *data)
{
    irx__disk *disk = data;
    if (atomic_fetch_sub(&disk->holders, 1) == 1) {
        irx__disk_unlock(disk); /* a child may have a copy of the descriptor */
        close_descriptors(disk);
        free(disk);
    }
}

static int fail(const irx__disk *disk, int number, const char *doing, irx_error *error)
{
    return irx__error_system(error, number, doing, disk->directory, disk->file);
}

/* ---- writing --------------------------------------------------------------------------------- */

/* 0 or errno. */
static int replace(const irx__disk *disk)
{
    int at = disk->directory_fd, outcome = 0;
    int fd =
        irx__file_open(at, disk->beside, IRX__FILE_WRITE | IRX__FILE_CREATE | IRX__FILE_TRUNCATE);
    if (fd < 0) {
        return errno;
    }
    if (irx__file_write(fd, disk->bytes, disk->length) != 0 || irx__file_sync(fd) != 0 ||
        irx__file_rename(at, disk->beside, disk->file) != 0 || irx__file_sync_name(at, fd) != 0) {
        outcome = errno;
        irx__file_remove(at, disk->beside);
    }
    irx__file_close(fd);
    return outcome;
}

static void work(void *data)
{
    irx__disk *disk = data;
    disk->outcome = replace(disk);
    free(disk->bytes);
}

static void done(void *data)
{
    irx__disk *disk = data;
    irx_error why;
    disk->job = NULL;
    if (disk->outcome != 0) {
        fail(disk, disk->outcome, "write", &why);
    }
    disk->written(disk->owner, disk->outcome != 0 ? &why : NULL);
}

int irx__disk_write(irx__disk *disk, char *bytes, size_t length, irx_error *error)
{
    static const irx__job_steps steps = {work, done, let_go};
    disk->bytes = bytes;
    disk->length = length;
    atomic_fetch_add(&disk->holders, 1);
    int status = irx__job_start(disk->loop, &steps, disk, &disk->job);
    if (status != 0) {
        atomic_fetch_sub(&disk->holders, 1);
        free(bytes);
        return fail(disk, status, "start a thread to write", error);
    }
    return 0;
}

/* ---- reading --------------------------------------------------------------------------------- */

int irx__disk_read(const irx__disk *disk, char **bytes, size_t *length, irx_error *error)
{
    irx__file_info about;
    int fd = irx__file_open(disk->directory_fd, disk->file, IRX__FILE_READ);
    if (fd < 0) {
        return errno == ENOENT ? 0 : fail(disk, errno, "read", error);
    }
    *bytes = irx__file_stat(fd, &about) == 0 ? malloc((size_t)about.size + 1) : NULL;
    ptrdiff_t got = *bytes ? irx__file_read(fd, *bytes, (size_t)about.size) : -1;
    *length = got > 0 ? (size_t)got : 0;
    int code = got < 0 ? fail(disk, errno, "read", error) : 0;
    irx__file_close(fd);
    return code;
}

const char *irx__disk_path(const irx__disk *disk)
{
    return disk->path;
}

int irx__disk_lock(irx__disk *disk, irx_error *error)
{
    disk->is_locked = disk->is_locked || irx__file_lock(disk->lock_fd, true) == 0;
    if (disk->is_locked) {
        return 0;
    }
    if (errno != EWOULDBLOCK) {
        return fail(disk, errno, "lock", error);
    }
    return irx__error_set(error, IRX_EUNAVAILABLE,
                          "%.240s is in use by another member with the same self: this member "
                          "cannot vote until that one is closed",
                          disk->path);
}

void irx__disk_unlock(irx__disk *disk)
{
    if (disk->is_locked) {
        irx__file_unlock(disk->lock_fd);
    }
    disk->is_locked = false;
}

/* ---- life ------------------------------------------------------------------------------------ */

/* A new directory lasts once its parent is synced. Leaves errno where it fails. */
static int open_directory(const char *path)
{
    const int flags = IRX__FILE_READ | IRX__FILE_DIRECTORY | IRX__FILE_FOLLOW;
    bool is_new = irx__file_make_directory(IRX__FILE_CWD, path) == 0;
    int fd = is_new || errno == EEXIST ? irx__file_open(IRX__FILE_CWD, path, flags) : -1;
    int parent = is_new && fd >= 0 ? irx__file_open(fd, "..", flags) : -1;
    if (parent >= 0) {
        irx__file_sync_name(parent, fd);
        irx__file_close(parent);
    }
    return fd;
}

int irx__disk_open(struct ev_loop *loop, const char *directory, uint64_t name,
                   irx__disk_written *written, void *owner, irx__disk **to, irx_error *error)
{
    char lock[NAME_SIZE];
    irx__disk *disk = malloc(sizeof *disk);
    if (!disk) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    *disk =
        (irx__disk){.holders = 1, .lock_fd = -1, .loop = loop, .written = written, .owner = owner};
    snprintf(disk->directory, sizeof disk->directory, "%s", directory);
    snprintf(disk->file, sizeof disk->file, "%016" PRIx64 ".state", name);
    snprintf(disk->beside, sizeof disk->beside, "%016" PRIx64 ".new", name);
    snprintf(lock, sizeof lock, "%016" PRIx64 ".lock", name);
    snprintf(disk->path, sizeof disk->path, "%s/%s", directory, disk->file);
    if ((disk->directory_fd = open_directory(directory)) < 0 ||
        (disk->lock_fd = irx__file_open(disk->directory_fd, lock,
                                        IRX__FILE_READ | IRX__FILE_WRITE | IRX__FILE_CREATE)) < 0) {
        int code = fail(disk, errno, "open", error);
        let_go(disk);
        return code;
    }
    *to = disk;
    return 0;
}

void irx__disk_close(irx__disk *disk)
{
    if (disk) {
        irx__job_abandon(disk->job);
        let_go(disk);
    }
}

void irx__disk_forked(const irx__disk *disk)
{
    if (disk) {
        irx__job_forked(disk->job);
        close_descriptors(disk);
    }
}
