/* Decides how a process lets others notice its death and say something to it: it listens on a
 * stream socket, and whoever connects sees a hang-up when the process ends, however it ends. A
 * hang-up proves nothing (the lock does); it only says when to look. What callers say are frames
 * (frame.c); one who says anything else is hung up on. */
#include "base/error.h"
#include "medium/local/internal.h"
#include "os/file.h"
#include "os/socket.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { READ_ROOM = 16384, STRANGERS_MAX = 64 };

static irx__endpoint_place place_of(const irx__local_root *root, irx_id line)
{
    irx__endpoint_place place = {root->fd, root->path, "~"};
    irx_id_print(line, place.name + 1);
    return place;
}

int irx__local_line_call(const irx__local_root *root, irx_id line)
{
    const irx__endpoint_place place = place_of(root, line);
    return irx__endpoint_connect(&place);
}

typedef struct line_visitor {
    irx_medium *medium;
    void (*each)(irx_medium *medium, irx_id line);
} line_visitor;

static void visit_file(void *argument, const char *name)
{
    const line_visitor *visitor = argument;
    irx_id line;
    if (name[0] == '~' && irx_id_parse(name + 1, &line)) {
        visitor->each(visitor->medium, line);
    }
}

void irx__local_each_line(irx_medium *medium, void (*each)(irx_medium *medium, irx_id line))
{
    irx__file_list(medium->root.fd, ".", visit_file, &(line_visitor){medium, each});
}

/* ---- who calls us ---------------------------------------------------------------------------- */

static void hang_up(irx__local_listener *listener)
{
    IRX__QUEUE_REMOVE(&listener->medium->listeners, listener);
    ev_io_stop(listener->medium->turn.config.loop, &listener->readable);
    irx__socket_close(listener->fd);
    free(listener->come);
    free(listener);
}

/* Room for what is to come: a frame of `size`, and some more where frames are small. */
static bool make_room(irx__local_listener *listener, size_t size)
{
    size_t room = size > READ_ROOM ? size : READ_ROOM;
    if (listener->room >= room) {
        return true;
    }
    unsigned char *come = realloc(listener->come, room);
    if (!come) {
        return false;
    }
    listener->come = come;
    listener->room = room;
    return true;
}

/* Takes the whole frames out of what came. False: it is none of ours. */
static bool take_frames(irx__local_listener *listener)
{
    const irx__endpoint *endpoint = &listener->medium->endpoint;
    size_t at = listener->is_stranger ? endpoint->secret_length : 0;
    irx__frame frame;
    irx__framed framed;
    if (listener->count < at) {
        return true;
    }
    if (listener->is_stranger && !irx__endpoint_admits(endpoint, listener->come)) {
        return false;
    }
    listener->is_stranger = false;
    while ((framed = irx__frame_read(listener->come + at, listener->count - at, &frame)) ==
           IRX__FRAMED) {
        if (irx__local_news_take(listener->medium, &frame)) {
            listener->brought_news = true;
        } else {
            irx__local_take_frame(listener->medium, &frame);
        }
        at += frame.size;
    }
    listener->count -= at;
    memmove(listener->come, listener->come + at, listener->count);
    if (framed == IRX__FRAMED_PARTLY && listener->count > 0) {
        return make_room(listener, frame.size);
    }
    /* Most callers are silent for most of the time. */
    free(listener->come);
    listener->come = NULL;
    listener->room = 0;
    return framed != IRX__FRAMED_FOREIGN;
}

/* One reading at a time, so that one caller does not keep the loop from the others. */
static void on_listener(struct ev_loop *loop, struct ev_io *watcher, int events)
{
    irx__local_listener *listener = watcher->data;
    (void)loop;
    (void)events;
    if (!make_room(listener, IRX__FRAME_HEAD)) {
        hang_up(listener);
        return;
    }
    ssize_t got = irx__socket_receive(listener->fd, listener->come + listener->count,
                                      listener->room - listener->count);
    if (got < 0 && errno == EAGAIN) {
        return;
    }
    listener->count += got > 0 ? (size_t)got : 0;
    if (got <= 0 && listener->brought_news) {
        irx__local_news_lost(listener->medium);
    }
    if (got <= 0 || !take_frames(listener)) {
        hang_up(listener);
    }
}

/* Where every user can connect, silent connections must not use up this process's sockets. */
static void limit_strangers(const irx_medium *medium)
{
    irx__local_listener *oldest = NULL;
    unsigned count = 0;
    for (irx__local_listener *one = medium->listeners.first; one; one = one->next) {
        oldest = one->is_stranger ? one : oldest;
        count += one->is_stranger;
    }
    if (count >= STRANGERS_MAX) {
        hang_up(oldest);
    }
}

static void on_call(void *owner, int fd)
{
    irx_medium *medium = owner;
    const bool is_stranger = medium->endpoint.secret_length > 0;
    irx__local_listener *listener = malloc(sizeof *listener);
    if (!listener) {
        irx__socket_close(fd);
        return;
    }
    if (is_stranger) {
        limit_strangers(medium);
    }
    *listener = (irx__local_listener){.medium = medium, .fd = fd, .is_stranger = is_stranger};
    IRX__QUEUE_PREPEND(&medium->listeners, listener);
    ev_io_init(&listener->readable, on_listener, fd, EV_READ);
    listener->readable.data = listener;
    ev_io_start(medium->turn.config.loop, &listener->readable);
}

/* ---- our own line ---------------------------------------------------------------------------- */

static void sweep(irx_medium *medium, irx_id line)
{
    const irx__endpoint_place place = place_of(&medium->root, line);
    irx__endpoint_sweep(&place);
}

/* Once: watchers ask, and messages may be lost. */
static void warn(irx_medium *medium, int number)
{
    const irx_sink *sink = &medium->turn.config.sink;
    irx_error warning;
    if (medium->is_mute) {
        return;
    }
    medium->is_mute = true;
    irx__error_set(&warning, IRX_ESYSTEM,
                   "cannot create a socket in %s (%s): crashes will be noticed late, and this "
                   "process cannot receive messages",
                   medium->root.path, irx__socket_strerror(number));
    sink->warning(sink->owner, &warning);
}

void irx__local_line_open(irx_medium *medium)
{
    static const irx__listener_hooks hooks = {.accepted = on_call};
    const irx__endpoint_place place = place_of(&medium->root, medium->line);
    irx__local_each_line(medium, sweep);
    int fd = irx__endpoint_listen(&medium->endpoint, &place);
    if (fd < 0) {
        warn(medium, errno);
        return;
    }
    irx__listener_open(&medium->called, medium->turn.config.loop, fd, &hooks, medium);
}

void irx__local_line_close(irx_medium *medium)
{
    while (medium->listeners.first) {
        hang_up(medium->listeners.first);
    }
    irx__messages_drop(&medium->turn.inbox, NULL);
    if (irx__listener_socket(&medium->called) >= 0) {
        const irx__endpoint_place place = place_of(&medium->root, medium->line);
        irx__endpoint_remove(&medium->endpoint, &place);
        irx__listener_close(&medium->called);
    }
}
