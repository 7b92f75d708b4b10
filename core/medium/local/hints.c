/* Decides what in an election's directory is worth a hint: a new record or published value, and a
 * session's file that went or was closed, which may be a death (whoever watches that session looks
 * at once) or a row that says something new (irx__local_presence_ring). Where
 * the kernel has no room for such events, hints do not come and the members' polls suffice. Where it
 * has none at all, they come over the lines (news.c). */
#include "base/error.h"
#include "medium/local/internal.h"
#include "os/notify.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* One that others have to know of when it is replaced. */
static bool is_told(const irx__notice *notice)
{
    return strcmp(notice->name, "record") == 0 || strcmp(notice->name, "value") == 0;
}

static void note(irx__local_seat *seat, const irx__notice *notice)
{
    irx_id session;
    if (notice->kind == IRX__NOTICE_UNKNOWN || notice->kind == IRX__NOTICE_ENDED) {
        if (notice->kind == IRX__NOTICE_ENDED) {
            seat->wd = -1;
        }
        seat->hinted = true;
        irx__local_watch_heard(seat);
    } else if (irx_id_parse(notice->name, &session)) {
        seat->hinted = true;
        if (irx_id_equal(session, seat->seat->watched)) {
            irx__local_watch_heard(seat);
        }
    } else if (notice->kind == IRX__NOTICE_RENAMED && is_told(notice)) {
        seat->hinted = true;
    }
}

static void take_notice(void *argument, const irx__notice *notice)
{
    irx_medium *medium = argument;
    for (irx_seat *seat = medium->seats.first; seat; seat = seat->next) {
        irx__local_seat *mine = seat->data;
        if (notice->watch == -1 || notice->watch == mine->wd) {
            note(mine, notice);
            medium->is_hinted = true;
        }
    }
}

void irx__local_hints_tell(irx_medium *medium, const bool *closed)
{
    const irx_sink *sink = &medium->turn.config.sink;
    while (!*closed && medium->is_hinted) {
        irx_seat *seat = medium->seats.first;
        while (seat && !irx__local_seat_of(seat)->hinted) {
            seat = seat->next;
        }
        if (!seat) {
            medium->is_hinted = false;
            return;
        }
        irx__local_seat_of(seat)->hinted = false;
        if (medium->turn.channels[IRX_CHANNEL_COMMAND].up) {
            sink->hint(sink->owner, seat);
        }
    }
}

static void on_heard(struct ev_loop *loop, struct ev_io *watcher, int events)
{
    irx_medium *medium = watcher->data;
    bool closed = false;
    (void)loop;
    (void)events;
    irx__notify_read(medium->notify_fd, take_notice, medium);
    medium->turn.closed = &closed;
    irx__local_hints_tell(medium, &closed);
    if (!closed) {
        medium->turn.closed = NULL;
    }
}

/* Once: polls suffice, later. */
static void warn(irx_medium *medium, const char *what)
{
    const irx_sink *sink = &medium->turn.config.sink;
    irx_error warning;
    if (medium->is_deaf) {
        return;
    }
    medium->is_deaf = true;
    irx__error_set(&warning, IRX_ESYSTEM,
                   "%s: %s; changes in %s will be noticed late (see /proc/sys/fs/inotify)", what,
                   strerror(errno), medium->root.path);
    sink->warning(sink->owner, &warning);
}

static void open_hints(irx_medium *medium)
{
    medium->notify_fd = irx__notify_open();
    medium->spreads_news = medium->notify_fd < 0 && errno == ENOSYS;
    if (medium->spreads_news) {
        return;
    }
    if (medium->notify_fd < 0) {
        warn(medium, "inotify_init1");
        return;
    }
    ev_io_init(&medium->heard, on_heard, medium->notify_fd, EV_READ);
    medium->heard.data = medium;
    ev_io_start(medium->turn.config.loop, &medium->heard);
}

void irx__local_hints_close(irx_medium *medium)
{
    if (medium->notify_fd < 0) {
        return;
    }
    ev_io_stop(medium->turn.config.loop, &medium->heard);
    irx__notify_close(medium->notify_fd);
    medium->notify_fd = -1;
    for (irx_seat *seat = medium->seats.first; seat; seat = seat->next) {
        irx__local_seat_of(seat)->wd = -1;
    }
}

void irx__local_hints_listen(irx__local_seat *seat)
{
    char path[sizeof seat->medium->root.path + IRX__LOCAL_NAME_MAX + 1];
    if (seat->wd >= 0 || seat->medium->notify_fd < 0) {
        return;
    }
    snprintf(path, sizeof path, "%s/%s", seat->medium->root.path, seat->path);
    seat->wd = irx__notify_add(seat->medium->notify_fd, path);
    if (seat->wd < 0 && errno != ENOENT) {
        warn(seat->medium, "inotify_add_watch");
    }
}

/* Seats of one name share one wd. */
void irx__local_hints_ignore(irx__local_seat *seat)
{
    int wd = seat->wd;
    seat->wd = -1;
    for (const irx_seat *other = seat->medium->seats.first; other; other = other->next) {
        if (irx__local_seat_of(other)->wd == wd) {
            return;
        }
    }
    if (wd >= 0) {
        irx__notify_remove(seat->medium->notify_fd, wd);
    }
}

/* A new descriptor has no old events. */
void irx__local_hints_renew(irx_medium *medium)
{
    irx__local_hints_close(medium);
    open_hints(medium);
}
