/* The medium `local:` or `local:///directory`: elections among the processes of this host, held by
 * the kernel. It decides nothing: operations are carried out in the loop's next turn (turn.c);
 * one that meets another process's writing waits a moment for it, then fails as unavailable. A
 * session's presence is a lock (lock.c), a process's death is heard on its line (line.c, watch.c),
 * changes come as hints (hints.c, news.c), messages over the line (messages.c). The layout of the directory
 * is in root.c. */
#include "base/error.h"
#include "medium/local/files.h"
#include "medium/local/internal.h"
#include "os/file.h"
#include "os/notify.h"
#include "os/socket.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

int irx__local_check(irx_medium *medium, irx_error *error)
{
    bool changed;
    medium->is_resting = false;
    int code = irx__local_root_check(&medium->root, &changed, error);
    medium->is_checked = code == 0;
    if (code != 0 || !changed) {
        return code;
    }
    irx__local_hints_renew(medium);
    if (medium->turn.channels[IRX_CHANNEL_PRESENCE].up) {
        irx__local_line_close(medium);
        irx__local_line_open(medium);
    }
    return 0;
}

/* ---- the turn -------------------------------------------------------------------------------- */

static int open_channel(irx_medium *medium, irx_channel which, irx_id *id, irx_error *why)
{
    int code = irx__local_check(medium, why);
    if (code != 0) {
        return code;
    }
    if (which == IRX_CHANNEL_COMMAND) {
        *id = medium->root.epoch;
        return 0;
    }
    irx__local_line_close(medium);
    irx__local_line_open(medium);
    *id = irx__random_id();
    return 0;
}

static int operate(irx_medium *medium, irx_seat *seat, const irx_op *op, irx_result *result,
                   irx_error *why)
{
    const int code = irx__local_operate(medium, irx__local_seat_of(seat), op, result, why);
    if (op->kind == IRX_OP_READ || op->kind == IRX_OP_RENEW) {
        irx__local_sweep_if_due(irx__local_seat_of(seat));
    }
    return code;
}

static void give_up(irx_medium *medium, irx_seat *seat, const irx_op *op, irx_result *result,
                    irx_error *why)
{
    irx__local_seat *mine = irx__local_seat_of(seat);
    irx__error_set(
        why, IRX_EUNAVAILABLE,
        "%s/%s/lock is held by another process that is making no progress (is it stopped?)",
        medium->root.path, mine->path);
    irx__local_refuse(medium, op, IRX_EUNAVAILABLE, result);
    if (op->kind == IRX_OP_RELEASE && irx_id_equal(mine->presence.session, op->session)) {
        irx__local_presence_drop(&medium->root, mine->path, &mine->presence);
        irx__local_news_note(mine);
    }
}

/* What comes in came by itself. The root was looked at in this turn; the next one looks again. */
static void end_turn(irx_medium *medium)
{
    medium->is_checked = false;
    irx__local_news_spread(medium);
}

static const irx__turn_work work = {
    .open = open_channel,
    .operate = operate,
    .give_up = give_up,
    .send = irx__local_send,
    .gather = end_turn,
    .tell = irx__local_hints_tell,
};

/* ---- the class ------------------------------------------------------------------------------- */

static int local_open(const irx_medium_config *config, irx_medium **medium, irx_error *error)
{
    irx_medium *made = calloc(1, sizeof *made);
    if (!made) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    made->lock_fd = made->notify_fd = -1;
    made->line = irx__random_id();
    int code = irx__local_root_name(&made->root, config->url, config->namespace_name, error);
    if (code == 0) {
        code = irx__turn_begin(made, config, &work, error);
    }
    if (code != 0) {
        free(made);
        return code;
    }
    *medium = made;
    return 0;
}

/* The presence of sessions is theirs, not the channel's: a lock that is given up while its session
 * leads would be a second leader. It ends with LEAVE, RELEASE, another session on the
 * seat, rest, detach. */
static void local_disconnect(irx_medium *medium, irx_channel which)
{
    irx__turn_disconnect(medium, which);
    if (which == IRX_CHANNEL_PRESENCE) {
        irx__local_line_close(medium);
    }
}

static irx_id reply_address(const irx_medium *medium)
{
    return medium->line;
}

static int local_attach(irx_medium *medium, irx_seat *seat, irx_error *error)
{
    irx__local_seat *made = calloc(1, sizeof *made);
    if (!made) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for election '%s'", seat->name);
    }
    made->medium = medium;
    made->seat = seat;
    made->presence.fd = made->wd = -1;
    irx__local_name(seat->name, made->path);
    irx__local_watch_init(made);
    IRX__QUEUE_PREPEND(&medium->seats, seat);
    seat->data = made;
    return 0;
}

static void leave_directory(irx_medium *medium, irx__local_seat *mine)
{
    irx__local_unwatch(mine);
    irx__local_sweep_drop(mine);
    if (mine->presence.fd >= 0) {
        irx__local_news_note(mine);
    }
    irx__local_presence_drop(&medium->root, mine->path, &mine->presence);
    irx__local_news_spread(medium);
    irx__local_hints_ignore(mine);
    irx__local_remove_if_empty(mine); /* a reader makes it, to listen to it */
}

/* A stopped election may stay open until a garbage collector closes it, and a user has only 128
 * inotify instances by default. The next connection opens everything again. */
static void local_rest(irx_medium *medium)
{
    if (medium->is_resting || medium->turn.is_fork) {
        return;
    }
    medium->is_resting = true;
    medium->is_checked = false;
    irx__local_hints_close(medium);
    for (const irx_seat *seat = medium->seats.first; seat; seat = seat->next) {
        leave_directory(medium, irx__local_seat_of(seat));
    }
    irx__local_links_rest(medium);
    irx__local_root_forget(&medium->root);
}

static void local_detach(irx_medium *medium, irx_seat *seat)
{
    irx__local_seat *mine = irx__local_seat_of(seat);
    irx__turn_detach(medium, seat);
    if (!medium->turn.is_fork) {
        leave_directory(medium, mine);
    }
    IRX__QUEUE_REMOVE(&medium->seats, seat);
    seat->data = NULL;
    free(mine);
}

static void local_watch(irx_medium *medium, irx_seat *seat, irx_id process, int64_t every_ns)
{
    (void)medium;
    irx__local_watch(irx__local_seat_of(seat), process, every_ns);
}

static void local_unwatch(irx_medium *medium, irx_seat *seat)
{
    (void)medium;
    irx__local_unwatch(irx__local_seat_of(seat));
}

static void local_close(irx_medium *medium)
{
    assert(!medium->seats.first); /* detached before, by contract */
    irx__turn_close(medium);
    if (!medium->turn.is_fork) {
        irx__local_hints_close(medium);
        irx__local_line_close(medium);
        irx__local_links_close(medium);
    }
    irx__local_root_close(&medium->root);
    free(medium);
}

/* Only closes: an unlock here would be the parent's, whose lock it is. What is in memory stays. */
static void shut(int *fd)
{
    irx__file_close(*fd);
    *fd = -1;
}

static void shut_socket(int *fd)
{
    if (*fd >= 0) {
        irx__socket_close(*fd);
    }
    *fd = -1;
}

static void local_forked(irx_medium *medium)
{
    irx__turn_forked(medium);
    for (irx_seat *seat = medium->seats.first; seat; seat = seat->next) {
        shut(&irx__local_seat_of(seat)->presence.fd);
    }
    for (irx__local_link *link = medium->links.first; link; link = link->next) {
        shut_socket(&link->fd);
    }
    for (irx__local_listener *one = medium->listeners.first; one; one = one->next) {
        shut_socket(&one->fd);
    }
    shut(&medium->lock_fd);
    irx__listener_forked(&medium->called);
    irx__notify_close(medium->notify_fd);
    medium->notify_fd = -1;
    shut(&medium->root.fd);
}

static const char *local_place(const irx_medium *medium)
{
    return medium->root.base;
}

static const char *const schemes[] = {"local", NULL};
static const char *const forms[] = {"local:", NULL};

const irx_medium_class irx__medium_local = {
    .schemes = schemes,
    .forms = forms,
    .read_url = irx__local_read_url,
    .has_presence = true,
    .has_value = true,
    .kernel = true,
    .forgets = true,
    .guarantee_fast = IRX_GUARANTEE_KERNEL,
    .guarantee_safe = IRX_GUARANTEE_KERNEL,
    .open = local_open,
    .place = local_place,
    .connect = irx__turn_connect,
    .disconnect = local_disconnect,
    .rest = local_rest,
    .attach = local_attach,
    .detach = local_detach,
    .submit = irx__turn_submit,
    .watch = local_watch,
    .unwatch = local_unwatch,
    .send = irx__turn_send,
    .reply_address = reply_address,
    .close = local_close,
    .forked = local_forked,
};
