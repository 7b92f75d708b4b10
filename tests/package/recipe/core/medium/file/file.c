/* The medium `file:///path`: elections among the processes of this host that share one file, with
 * no server. It decides nothing: operations are carried out in the loop's next turn (operation.c).
 * Whoever shares the file is woken by whatever is written to it (notes.c), but a death leaves no
 * trace there: who is watched is looked at from time to time. How the file lies is in store.c, how
 * an election lies in it in document.c. */
#include "base/error.h"
#include "base/url_parts.h"
#include "base/url_query.h"
#include "medium/file/internal.h"
#include "os/notify.h"

#include <stdlib.h>
#include <string.h>

static void ignore(void *argument, const irx__notice *notice)
{
    (void)argument;
    (void)notice;
}

static void on_heard(struct ev_loop *loop, struct ev_io *watcher, int events)
{
    irx_medium *medium = watcher->data;
    (void)loop;
    (void)events;
    irx__notify_read(medium->store.inotify_fd, ignore, NULL);
    irx__turn_wake(medium);
}

static int open_channel(irx_medium *medium, irx_channel which, irx_id *id, irx_error *why)
{
    irx__file_store *store = &medium->store;
    int code = irx__file_store_open(store, why);
    if (code != 0) {
        return code;
    }
    if (!ev_is_active(&medium->heard)) {
        ev_io_set(&medium->heard, store->inotify_fd, EV_READ);
        ev_io_start(medium->turn.config.loop, &medium->heard);
    }
    irx__file_gather(medium); /* what was said while this channel was down is not for it */
    *id = which == IRX_CHANNEL_COMMAND ? store->head.epoch : irx__random_id();
    return which == IRX_CHANNEL_COMMAND ? 0 : irx__file_appear(store, *id, why);
}

static const irx__turn_work turn_work = {
    .open = open_channel,
    .operate = irx__file_operate,
    .give_up = irx__file_give_up,
    .send = irx__file_send,
    .gather = irx__file_gather,
    .tell = irx__file_tell_hints,
};

static void file_disconnect(irx_medium *medium, irx_channel which)
{
    irx__turn_disconnect(medium, which);
    if (which == IRX_CHANNEL_PRESENCE) {
        irx__file_vanish(&medium->store);
    }
}

/* ---- seats ----------------------------------------------------------------------------------- */

static void on_watch(struct ev_loop *loop, struct ev_timer *timer, int events)
{
    irx__file_seat *mine = timer->data;
    irx_medium *medium = mine->medium;
    const irx_sink *sink = &medium->turn.config.sink;
    const irx_id process = mine->seat->watched;
    (void)events;
    if (medium->store.fd < 0 || irx__file_is_present(&medium->store, process)) {
        return;
    }
    ev_timer_stop(loop, timer);
    mine->seat->watched = (irx_id){0, 0};
    sink->gone(sink->owner, mine->seat, process);
}

static void file_unwatch(irx_medium *medium, irx_seat *seat)
{
    irx__file_seat *mine = seat->data;
    ev_timer_stop(medium->turn.config.loop, &mine->watch);
    seat->watched = (irx_id){0, 0};
}

static void file_watch(irx_medium *medium, irx_seat *seat, irx_id process, int64_t every_ns)
{
    irx__file_seat *mine = seat->data;
    file_unwatch(medium, seat);
    seat->watched = process;
    ev_timer_set(&mine->watch, 0., (double)every_ns / 1e9);
    ev_timer_start(medium->turn.config.loop, &mine->watch);
}

static int file_attach(irx_medium *medium, irx_seat *seat, irx_error *error)
{
    irx__file_seat *mine = calloc(1, sizeof *mine);
    if (!mine) {
        return irx__error_set(error, IRX_ENOMEM, "no memory for election '%s'", seat->name);
    }
    mine->medium = medium;
    mine->seat = seat;
    mine->id = irx__random_id();
    strcpy(mine->key.namespace_name, medium->turn.config.namespace_name);
    strcpy(mine->key.name, seat->name);
    ev_timer_init(&mine->watch, on_watch, 0., 0.);
    mine->watch.data = mine;
    IRX__QUEUE_PREPEND(&medium->seats, seat);
    seat->data = mine;
    return 0;
}

static void file_detach(irx_medium *medium, irx_seat *seat)
{
    irx__turn_detach(medium, seat);
    if (!medium->turn.is_fork) {
        file_unwatch(medium, seat);
    }
    IRX__QUEUE_REMOVE(&medium->seats, seat);
    free(seat->data);
}

/* ---- the class ------------------------------------------------------------------------------- */

/* What a URL says. */
typedef struct file_target {
    char path[IRX__FILE_PATH_MAX];
} file_target;

_Static_assert(sizeof(file_target) <= IRX_TARGET_MAX, "a URL has room for it");

static int file_read_url(const char *text, const char *rest, irx_url *url, irx_error *error)
{
    file_target *target = (file_target *)url->target;
    irx__span path;
    (void)text;
    if (strncmp(rest, "///", 3) != 0 || rest[3] == '\0') {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": it must be file:///path, an absolute path", url->shown);
    }
    int failed = irx__url_split_query(url, rest + 2, &path, NULL, NULL, error);
    if (failed) {
        return failed;
    }
    return irx__url_decode(url, "path", path, target->path, sizeof target->path, error);
}

static int file_open(const irx_medium_config *config, irx_medium **medium, irx_error *error)
{
    const file_target *target = (const file_target *)config->url->target;
    irx_medium *made = calloc(1, sizeof *made);
    if (!made) {
        return irx__error_set(error, IRX_ENOMEM, "no memory for a medium");
    }
    int code = irx__turn_begin(made, config, &turn_work, error);
    if (code != 0) {
        free(made);
        return code;
    }
    made->store = (irx__file_store){.fd = -1, .inotify_fd = -1, .wd = -1};
    memcpy(made->store.path, target->path, sizeof made->store.path);
    ev_init(&made->heard, on_heard);
    made->heard.data = made;
    *medium = made;
    return 0;
}

static void file_close(irx_medium *medium)
{
    if (!medium->turn.is_fork) {
        ev_io_stop(medium->turn.config.loop, &medium->heard);
    }
    irx__file_store_close(&medium->store);
    irx__turn_close(medium);
    free(medium);
}

static void file_forked(irx_medium *medium)
{
    irx__turn_forked(medium);
    irx__file_store_close(&medium->store);
}

static const char *const schemes[] = {"file", NULL};
static const char *const forms[] = {"file:///", NULL};

const irx_medium_class irx__medium_file = {
    .schemes = schemes,
    .forms = forms,
    .read_url = file_read_url,
    .has_presence = true,
    .has_value = true,
    .has_quorum = true,
    .guarantee_fast = IRX_GUARANTEE_EXCLUSIVE,
    .guarantee_safe = IRX_GUARANTEE_EXCLUSIVE,
    .open = file_open,
    .connect = irx__turn_connect,
    .disconnect = file_disconnect,
    .attach = file_attach,
    .detach = file_detach,
    .submit = irx__turn_submit,
    .watch = file_watch,
    .unwatch = file_unwatch,
    .send = irx__turn_send,
    .close = file_close,
    .forked = file_forked,
};
