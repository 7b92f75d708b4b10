/* Decides when something in the file has happened: when the head says so, which is written in one
 * piece after all that it names. Whoever is killed before has changed nothing. A file of another
 * boot begins anew, since nothing was forced to the disk; a copy is another store with the same
 * data, under a new epoch. It must never wait for a lock: who can't have it is told. */
#include "medium/file/store.h"

#include "base/digits.h"
#include "base/error.h"
#include "interrex_engine.h"
#include "os/file.h"
#include "os/notify.h"
#include "os/shared_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Places in the file, which is sparse. The locks are beyond all that is ever written. */
#define RING_AT INT64_C(0x1000)
#define RING_SIZE (UINT64_C(16) << 20)
#define SLOT_AT(slot) ((int64_t)(32 + 64 * (slot)) << 20)
#define SLOT_SIZE (UINT64_C(64) << 20)
#define LOCK_AT (INT64_C(1) << 40)
#define PRESENCE_AT (INT64_C(1) << 61) /* and the same number of bytes */

/* Of the ring, as much as the next writer puts beside before it commits is never read. */
enum { NOTES_AT_ONCE = 2 };
#define NOTE_MAX (sizeof(irx__file_note) + IRX_MESSAGE_HEADER_MAX + IRX_MESSAGE_MAX)

static int fail(const irx__file_store *store, const char *doing, irx_error *error)
{
    return irx__error_system(error, errno, doing, store->path, "");
}

/* ---- locks ----------------------------------------------------------------------------------- */

static int64_t byte_of(irx_id process)
{
    return PRESENCE_AT | (int64_t)(process.lo & (uint64_t)(PRESENCE_AT - 1));
}

int irx__file_appear(irx__file_store *store, irx_id process, irx_error *error)
{
    irx__file_vanish(store);
    if (irx__shared_lock(store->fd, byte_of(process), true) != 0) {
        return fail(store, "lock", error);
    }
    store->process = process;
    return 0;
}

void irx__file_vanish(irx__file_store *store)
{
    if (store->fd >= 0 && !irx_id_none(store->process)) {
        irx__shared_lock(store->fd, byte_of(store->process), false);
    }
    store->process = (irx_id){0, 0};
}

/* Where the kernel does not tell, nobody is taken for dead. */
bool irx__file_is_present(const irx__file_store *store, irx_id process)
{
    if (irx_id_equal(process, store->process)) {
        return true;
    }
    return !irx__shared_is_free(store->fd, byte_of(process));
}

/* ---- the head -------------------------------------------------------------------------------- */

static uint64_t check_of(const irx__file_head *head)
{
    return irx__fnv1a(IRX__FNV1A, head, offsetof(irx__file_head, check));
}

int irx__file_look(irx__file_store *store)
{
    irx__file_head head;
    if (irx__shared_read(store->fd, &head, sizeof head, 0) != sizeof head ||
        head.check != check_of(&head)) {
        return 1;
    }
    store->head = head;
    return 0;
}

int irx__file_commit(irx__file_store *store, irx_error *error)
{
    store->head.commits++;
    store->head.check = check_of(&store->head);
    if (irx__shared_write(store->fd, &store->head, sizeof store->head, 0) != sizeof store->head) {
        return fail(store, "write", error);
    }
    return 0;
}

static int try_lock(irx__file_store *store, irx_error *error)
{
    if (irx__shared_lock(store->fd, LOCK_AT, true) == 0) {
        return 0;
    }
    return errno == EAGAIN || errno == EACCES ? 1 : fail(store, "lock", error);
}

void irx__file_store_unlock(irx__file_store *store)
{
    irx__shared_lock(store->fd, LOCK_AT, false);
}

static int foreign(const irx__file_store *store, irx_error *error)
{
    return irx__error_set(error, IRX_EFOREIGN, "%s is damaged or not ours; move it away",
                          store->path);
}

int irx__file_store_lock(irx__file_store *store, irx_error *error)
{
    int code = try_lock(store, error);
    if (code == 0 && irx__file_look(store) != 0) {
        irx__file_store_unlock(store);
        code = foreign(store, error);
    }
    return code;
}

/* ---- opening --------------------------------------------------------------------------------- */

/* The head of a file that begins here and now. */
static int fresh_head(const irx__file_store *store, irx__file_head *head, irx_error *error)
{
    irx__file_info stat;
    int fd = irx__file_open(IRX__FILE_CWD, "/proc/sys/kernel/random/boot_id", IRX__FILE_READ);
    *head = (irx__file_head){.epoch = irx__random_id()};
    ptrdiff_t got = fd >= 0 ? irx__file_read(fd, head->boot, sizeof head->boot - 1) : -1;
    if (fd >= 0) {
        irx__file_close(fd);
    }
    if (got <= 0 || irx__file_stat(store->fd, &stat) != 0) {
        return fail(store, "look at", error);
    }
    if (!stat.is_regular) {
        return foreign(store, error);
    }
    snprintf(head->title, sizeof head->title, "interrex-file 1 %zu %zu", sizeof(irx_record),
             sizeof(irx_member));
    head->device = stat.device;
    head->inode = stat.inode;
    return 0;
}

static bool is_current(const irx__file_head *head, const irx__file_head *fresh)
{
    return strcmp(head->boot, fresh->boot) == 0 && head->device == fresh->device &&
           head->inode == fresh->inode;
}

/* Makes the head what it should be. The lock is held. */
static int settle_head(irx__file_store *store, const irx__file_head *fresh, irx_error *error)
{
    char title[sizeof fresh->title];
    ptrdiff_t got = irx__shared_read(store->fd, title, sizeof title, 0);
    if (got != 0 && (got != sizeof title || memcmp(title, fresh->title, sizeof title) != 0)) {
        return foreign(store, error);
    }
    bool readable = got != 0 && irx__file_look(store) == 0;
    if (readable && is_current(&store->head, fresh)) {
        return 0;
    }
    if (readable && strcmp(store->head.boot, fresh->boot) == 0) {
        store->head.epoch = fresh->epoch;
        store->head.device = fresh->device;
        store->head.inode = fresh->inode;
    } else {
        store->head = *fresh;
    }
    return irx__file_commit(store, error);
}

static int find_head(irx__file_store *store, irx_error *error)
{
    irx__file_head fresh;
    int code = fresh_head(store, &fresh, error);
    if (code != 0 || (irx__file_look(store) == 0 && is_current(&store->head, &fresh))) {
        return code;
    }
    code = try_lock(store, error);
    if (code == 1) {
        return irx__error_set(error, IRX_EUNAVAILABLE, "%s is being written", store->path);
    }
    if (code == 0) {
        code = settle_head(store, &fresh, error);
        irx__file_store_unlock(store);
    }
    return code;
}

static int open_ears(irx__file_store *store, irx_error *error)
{
    if (store->inotify_fd < 0) {
        store->inotify_fd = irx__notify_open();
    }
    if (store->wd >= 0) {
        irx__notify_remove(store->inotify_fd, store->wd);
    }
    store->wd = irx__shared_watch(store->inotify_fd, store->path);
    return store->wd >= 0 ? 0 : fail(store, "listen to", error);
}

static bool is_here(const irx__file_store *store)
{
    irx__file_info now;
    return store->fd >= 0 &&
           irx__file_stat_at(IRX__FILE_CWD, store->path, IRX__FILE_FOLLOW, &now) == 0 &&
           now.device == store->head.device && now.inode == store->head.inode;
}

int irx__file_store_open(irx__file_store *store, irx_error *error)
{
    const irx_id process = store->process;
    if (is_here(store)) {
        return 0;
    }
    if (store->fd >= 0) {
        irx__file_close(store->fd);
    }
    store->fd = irx__file_open(IRX__FILE_CWD, store->path,
                               IRX__FILE_READ | IRX__FILE_WRITE | IRX__FILE_CREATE);
    if (store->fd < 0) {
        return fail(store, "open", error);
    }
    int code = open_ears(store, error);
    if (code == 0) {
        code = find_head(store, error);
    }
    if (code == 0 && !irx_id_none(process)) {
        code = irx__file_appear(store, process, error);
    }
    if (code != 0) {
        irx__file_close(store->fd);
        store->fd = -1;
    }
    store->heard = store->head.noted;
    return code;
}

void irx__file_store_close(irx__file_store *store)
{
    if (store->fd >= 0) {
        irx__file_close(store->fd);
    }
    if (store->inotify_fd >= 0) {
        irx__notify_close(store->inotify_fd);
    }
    store->fd = store->inotify_fd = -1;
}

/* ---- the document ---------------------------------------------------------------------------- */

/* Reads or writes all of it, or fails with errno. */
static bool transfer(int fd, bool writes, void *bytes, size_t length, int64_t at)
{
    ptrdiff_t moved = 1;
    for (size_t done = 0; done < length && moved > 0; done += (size_t)moved) {
        char *from = (char *)bytes + done;
        int64_t place = at + (int64_t)done;
        moved = writes ? irx__shared_write(fd, from, length - done, place)
                       : irx__shared_read(fd, from, length - done, place);
    }
    return moved > 0;
}

int irx__file_store_read(irx__file_store *store, unsigned char **bytes, irx_error *error)
{
    const irx__file_head head = store->head;
    *bytes = head.length <= SLOT_SIZE ? malloc(head.length + 1) : NULL;
    if (!*bytes) {
        return irx__error_set(error, IRX_ENOMEM, "no memory for %s", store->path);
    }
    bool whole = transfer(store->fd, false, *bytes, head.length, SLOT_AT(head.slot));
    if (irx__file_look(store) == 0 && memcmp(&head, &store->head, sizeof head) == 0 && whole) {
        return 0;
    }
    free(*bytes);
    *bytes = NULL;
    return 1;
}

int irx__file_store_write(irx__file_store *store, void *bytes, size_t length, irx_error *error)
{
    uint64_t slot = 1 - store->head.slot;
    if (length > SLOT_SIZE) {
        return irx__error_set(error, IRX_EFULL, "%s has no room for %zu bytes", store->path,
                              length);
    }
    if (!transfer(store->fd, true, bytes, length, SLOT_AT(slot))) {
        return fail(store, "write", error);
    }
    store->head.slot = slot;
    store->head.length = length;
    return 0;
}

/* ---- notes ----------------------------------------------------------------------------------- */

/* The ring's end may lie in the middle of the bytes. */
static bool transfer_note(const irx__file_store *store, bool writes, void *bytes, size_t length,
                          uint64_t position)
{
    uint64_t at = position % RING_SIZE;
    size_t first = length < RING_SIZE - at ? length : (size_t)(RING_SIZE - at);
    return transfer(store->fd, writes, bytes, first, RING_AT + (int64_t)at) &&
           transfer(store->fd, writes, (char *)bytes + first, length - first, RING_AT);
}

int irx__file_note_down(irx__file_store *store, irx__file_note *note, void *bytes, irx_error *error)
{
    uint64_t at = store->head.noted;
    if (!transfer_note(store, true, note, sizeof *note, at) ||
        !transfer_note(store, true, bytes, note->length, at + sizeof *note)) {
        return fail(store, "write", error);
    }
    store->head.noted = at + sizeof *note + note->length;
    return 0;
}

/* Whatever is so old that a writer may be at it already. */
static bool is_lost(const irx__file_store *store)
{
    return store->head.noted - store->heard > RING_SIZE - NOTES_AT_ONCE * NOTE_MAX;
}

int irx__file_listen(irx__file_store *store, unsigned char **notes, size_t *length)
{
    *notes = NULL;
    *length = 0;
    if (irx__file_look(store) != 0) {
        return 0; /* it is being written: that will be heard */
    }
    const uint64_t until = store->head.noted, from = store->heard;
    bool lost = is_lost(store);
    if (!lost && until > from) {
        *notes = malloc((size_t)(until - from));
        bool whole = *notes && transfer_note(store, false, *notes, (size_t)(until - from), from);
        if (irx__file_look(store) == 0) {
            lost = !whole || is_lost(store);
            *length = (size_t)(until - from);
        }
    }
    if (lost || *length > 0) {
        store->heard = until;
    }
    if (lost) {
        *length = 0;
    }
    return lost;
}
