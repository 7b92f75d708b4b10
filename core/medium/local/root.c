/* Decides whether a directory may be trusted with elections, and whether it still is the one that
 * its epoch was drawn for. A directory of another user, or one where everybody may write, could be
 * made to show anything: it is refused, and so is one on a file system that locks otherwise than
 * this kernel (file_system.c). An epoch belongs to one device and inode: a directory that
 * was removed, moved in from elsewhere or restored from a copy gets a new one.
 *
 *     <base>/                    0700, $INTERREX_DIR or the platform's default
 *     <base>/<namespace>/        the opened directory
 *         ~epoch                 "interrex-epoch 1 <epoch> <device> <inode>"
 *         ~<32 digits>           a socket for each living process (line.c), 0600
 *         <election>/record      replaced by rename (text.c)
 *         <election>/members     the member table, likewise (table_text.c)
 *         <election>/value       the published value, likewise (value_text.c)
 *         <election>/lock        flock-ed during each operation that writes
 *         <election>/<session>   flock-ed by the session for as long as it is present
 * (lock.c) */
#include "medium/local/root.h"

#include "base/error.h"
#include "base/setting.h"
#include "base/url_parts.h"
#include "base/url_query.h"
#include "medium/local/file_system.h"
#include "medium/local/files.h"
#include "medium/local/text.h"
#include "os/account.h"
#include "os/environment.h"
#include "os/file.h"
#include "os/path.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EPOCH_FILE "~epoch"

enum { EPOCH_TEXT_MAX = 128 };

_Static_assert(sizeof(irx__local_target) <= IRX_TARGET_MAX, "a URL has room for it");

int irx__local_read_url(const char *text, const char *rest, irx_url *url, irx_error *error)
{
    irx__local_target *target = (irx__local_target *)url->target;
    irx__span path;
    (void)text;
    if (*rest == '\0') {
        return 0;
    }
    if (strncmp(rest, "//", 2) != 0 || !irx__path_is_absolute(rest + 2) || rest[3] == '\0') {
        return irx__error_set(
            error, IRX_ECONFIG,
            "url \"%s\": it must be local: or local:///directory, an absolute path", url->shown);
    }
    int failed = irx__url_split_query(url, rest + 2, &path, NULL, NULL, error);
    if (!failed) {
        failed = irx__url_decode(url, "path", path, target->path, sizeof target->path, error);
    }
    if (!failed) {
        irx__path_from_url(target->path);
    }
    return failed;
}

int irx__local_root_name(irx__local_root *root, const irx_url *url, const char *namespace_name,
                         irx_error *error)
{
    const char *path = ((const irx__local_target *)url->target)->path;
    const char *named = path[0] ? path : irx__environment_get("INTERREX_DIR");
    char namespace_path[IRX__LOCAL_NAME_MAX];
    int length = 0;
    *root = (irx__local_root){.fd = -1};
    root->is_default = !named || !*named;
    if (root->is_default) {
        if (irx__path_rendezvous(root->base, sizeof root->base) != 0) {
            return irx__error_set(error, IRX_ECONFIG,
                                  "this user has no default directory (%s): set one with "
                                  "INTERREX_DIR or local:///dir",
                                  strerror(errno));
        }
    } else {
        /* An absolute path stays as it is: other members may use the directory of that name. */
        irx__span base = irx__path_is_absolute(named) ? (irx__span){named, strlen(named)}
                                                      : irx__setting_value(named);
        length = snprintf(root->base, sizeof root->base, "%.*s", (int)base.length, base.text);
    }
    if (length >= (int)sizeof root->base) {
        return irx__error_set(error, IRX_ECONFIG,
                              "the directory of \"%s\" has %d bytes; the limit is %zu", url->shown,
                              length, sizeof root->base - 1);
    }
    if (!irx__path_is_absolute(root->base)) {
        return irx__error_set(error, IRX_ECONFIG,
                              "INTERREX_DIR=\"%s\" must be an absolute path (%s)", root->base,
                              IRX__PATH_ABSOLUTE_RULE);
    }
    irx__local_name(namespace_name, namespace_path);
    snprintf(root->path, sizeof root->path, "%s/%s", root->base, namespace_path);
    return 0;
}

void irx__local_root_close(irx__local_root *root)
{
    irx__file_close(root->fd);
    root->fd = -1;
}

void irx__local_root_forget(irx__local_root *root)
{
    irx__local_root_close(root);
    root->device = root->inode = 0;
}

static int check_owner(int fd, const char *path, irx_error *error)
{
    irx__account_rights rights;
    char user[IRX__ACCOUNT_MAX];
    if (irx__account_rights_of(fd, &rights) != 0) {
        return irx__error_system(error, errno, "inspect", path, "");
    }
    if (!rights.is_owner_trusted) {
        irx__account_name(user);
        return irx__error_set(error, IRX_EAUTH,
                              "directory %s belongs to user %s, not to the current user %s: use "
                              "another one (local:///dir)",
                              path, rights.owner, user);
    }
    if (rights.is_public) {
        return irx__error_set(error, IRX_EAUTH,
                              "directory %s is writable by everyone (%s), so any user could forge "
                              "a leader: use a directory of your own, or %s",
                              path, rights.grant, rights.remedy);
    }
    return 0;
}

int irx__local_root_judge(int fd, const char *path, irx_error *error)
{
    int code = check_owner(fd, path, error);
    return code == 0 ? irx__local_check_file_system(fd, path, error) : code;
}

/* Opens one directory under `at`, which it makes where it is missing. The descriptor, or a negative
 * IRX_E…. */
static int open_directory(int at, const char *path, const char *shown, int extra_flags,
                          irx_error *error)
{
    int flags = IRX__FILE_READ | IRX__FILE_DIRECTORY | extra_flags;
    int fd = irx__file_open(at, path, flags);
    if (fd < 0 && errno == ENOENT) {
        if (irx__file_make_directory(at, path) != 0 && errno != EEXIST) {
            return irx__error_system(error, errno, "create directory", shown, "");
        }
        fd = irx__file_open(at, path, flags);
    }
    if (fd < 0) {
        return irx__error_system(error, errno, "open directory", shown, "");
    }
    int code = irx__local_root_judge(fd, shown, error);
    if (code != 0) {
        irx__file_close(fd);
        return code;
    }
    return fd;
}

/* ---- epoch ----------------------------------------------------------------------------------- */

static void print_identity(const irx__local_root *root, irx_id epoch, char text[EPOCH_TEXT_MAX])
{
    char digits[33];
    irx_id_print(epoch, digits);
    snprintf(text, EPOCH_TEXT_MAX, "interrex-epoch 1 %s %ju %ju\n", digits, (uintmax_t)root->device,
             (uintmax_t)root->inode);
}

/* 0 with *epoch, 1 where it is missing or belongs to another directory. */
static int read_epoch(const irx__local_root *root, irx_id *epoch, irx_error *error)
{
    static const char title[] = "interrex-epoch 1 ";
    char expected[EPOCH_TEXT_MAX], digits[33];
    char *text;
    int code = irx__local_read(root->fd, EPOCH_FILE, 4096, &text, root->path, error);
    if (code != 0) {
        return code;
    }
    irx_id read;
    bool ours = false;
    if (strncmp(text, title, sizeof title - 1) == 0 && strlen(text) > sizeof title + 31) {
        memcpy(digits, text + sizeof title - 1, 32);
        digits[32] = '\0';
        if (irx_id_parse(digits, &read)) {
            print_identity(root, read, expected);
            ours = strcmp(text, expected) == 0;
        }
    }
    free(text);
    if (ours) {
        *epoch = read;
    }
    return ours ? 0 : 1;
}

/* Puts a fresh epoch in place of none or of another directory's. Where several begin at once, one
 * of them wins. */
static int draw_epoch(const irx__local_root *root, irx_error *error)
{
    char text[EPOCH_TEXT_MAX], digits[33], beside[48];
    print_identity(root, irx__random_id(), text);
    irx_id_print(irx__random_id(), digits);
    snprintf(beside, sizeof beside, EPOCH_FILE ".%s", digits);
    int code = irx__local_replace(root->fd, beside, text, strlen(text), root->path, error);
    if (code != 0) {
        return code;
    }
    irx_id other;
    if (irx__file_rename_new(root->fd, beside, EPOCH_FILE) != 0) {
        int number = errno;
        if (number != EEXIST) {
            code = irx__error_system(error, number, "make", root->path, EPOCH_FILE);
        } else if (read_epoch(root, &other, NULL) != 0 &&
                   irx__file_rename(root->fd, beside, EPOCH_FILE) != 0) {
            code = irx__error_system(error, errno, "replace", root->path, EPOCH_FILE);
        }
        irx__file_remove(root->fd, beside);
    }
    return code;
}

static int find_epoch(irx__local_root *root, irx_error *error)
{
    int code = read_epoch(root, &root->epoch, error);
    if (code == 1) {
        code = draw_epoch(root, error);
        if (code == 0) {
            code = read_epoch(root, &root->epoch, error);
        }
        if (code == 1) {
            code = irx__error_set(error, IRX_EUNAVAILABLE, "%s/%s keeps changing while it is read",
                                  root->path, EPOCH_FILE);
        }
    }
    return code;
}

/* ---- the directory --------------------------------------------------------------------------- */

static int open_root(irx__local_root *root, irx_error *error)
{
    irx__file_info stat;
    /* A default path that is a link is somebody's trap in /tmp; a link that was named was meant. */
    int base = open_directory(IRX__FILE_CWD, root->base, root->base,
                              root->is_default ? 0 : IRX__FILE_FOLLOW, error);
    if (base < 0) {
        return base;
    }
    const char *name = root->path + strlen(root->base) + 1;
    int code = strchr(name, '/') ? irx__local_make(base, name, root->base, error) : 0;
    int fd = code != 0 ? code : open_directory(base, name, root->path, 0, error);
    irx__file_close(base);
    if (fd < 0) {
        return fd;
    }
    if (irx__file_stat(fd, &stat) != 0) {
        irx__file_close(fd);
        return irx__error_system(error, errno, "inspect", root->path, "");
    }
    root->fd = fd;
    root->device = stat.device;
    root->inode = stat.inode;
    return 0;
}

static bool is_in_place(const irx__local_root *root)
{
    irx__file_info stat;
    return root->fd >= 0 && irx__file_stat_at(IRX__FILE_CWD, root->path, 0, &stat) == 0 &&
           stat.device == root->device && stat.inode == root->inode;
}

int irx__local_root_check(irx__local_root *root, bool *changed, irx_error *error)
{
    uint64_t device = root->device;
    uint64_t inode = root->inode;
    int code = 0;
    if (!is_in_place(root)) {
        irx__local_root_close(root);
        code = open_root(root, error);
    }
    *changed = device != root->device || inode != root->inode;
    if (code == 0) {
        code = find_epoch(root, error);
    }
    if (code != 0) {
        irx__local_root_close(root);
    }
    return code;
}
