/* Decides what happens when accept fails. It must never leave the socket watched then: the waiting
 * connection keeps it readable, and the loop would spin. */
#include "os/listener.h"

#include "os/socket.h"

#include <errno.h>

#define REST_S 0.1

static void on_ready(struct ev_loop *loop, struct ev_io *ready, int events)
{
    irx__listener *listener = ready->data;
    (void)events;
    if (listener->hooks->make_room && !listener->hooks->make_room(listener->owner)) {
        ev_io_stop(loop, ready);
        return;
    }
    int fd = irx__socket_accept(ready->fd);
    if (fd >= 0) {
        listener->hooks->accepted(listener->owner, fd);
    } else if (errno != EAGAIN) {
        ev_io_stop(loop, ready);
        ev_timer_set(&listener->rest, REST_S, 0.);
        ev_timer_start(loop, &listener->rest);
    }
}

static void on_rested(struct ev_loop *loop, struct ev_timer *rest, int events)
{
    (void)loop;
    (void)events;
    irx__listener_resume(rest->data);
}

void irx__listener_open(irx__listener *listener, struct ev_loop *loop, int fd,
                        const irx__listener_hooks *hooks, void *owner)
{
    *listener = (irx__listener){.loop = loop, .hooks = hooks, .owner = owner};
    ev_io_init(&listener->ready, on_ready, fd, EV_READ);
    ev_init(&listener->rest, on_rested);
    listener->ready.data = listener->rest.data = listener;
    ev_io_start(loop, &listener->ready);
}

int irx__listener_socket(const irx__listener *listener)
{
    return listener->loop ? listener->ready.fd : -1;
}

void irx__listener_resume(irx__listener *listener)
{
    if (listener->loop) {
        ev_timer_stop(listener->loop, &listener->rest);
        ev_io_start(listener->loop, &listener->ready);
    }
}

void irx__listener_close(irx__listener *listener)
{
    if (listener->loop) {
        ev_timer_stop(listener->loop, &listener->rest);
        ev_io_stop(listener->loop, &listener->ready);
    }
    irx__listener_forked(listener);
}

void irx__listener_forked(irx__listener *listener)
{
    if (listener->loop) {
        irx__socket_close(listener->ready.fd);
        listener->loop = NULL;
    }
}
