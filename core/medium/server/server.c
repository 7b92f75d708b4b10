/* The life of a medium behind connections, and its seats. Decides when it may be freed, and that a
 * walk over the seats survives whatever those who are told do. It knows no connection: what is said
 * on one is its medium's. */
#include "medium/server/server.h"

#include "base/error.h"
#include "os/socket.h"

#include <stdlib.h>

static irx__server *server_of(irx_medium *medium)
{
    return (irx__server *)medium; /* which begins with it */
}

/* ---- life ------------------------------------------------------------------------------------ */

void irx__server_enter(void *medium)
{
    server_of(medium)->depth++;
}

void irx__server_leave(void *medium)
{
    irx__server *server = server_of(medium);
    if (--server->depth == 0 && server->closed) {
        free(server->watched);
        server->release(medium);
    }
}

void irx__server_close(irx_medium *medium)
{
    irx__server_enter(medium);
    server_of(medium)->closed = true;
    irx__server_leave(medium);
}

void irx__server_forked(irx_medium *medium)
{
    irx__server *server = server_of(medium);
    irx__line_forked(&server->lines[0]);
    irx__line_forked(&server->lines[1]);
    for (size_t i = 0; i < server->watched_count; i++) {
        if (server->watched[i].link) {
            irx__socket_close(server->watched[i].link->fd);
        }
    }
}

/* ---- channels -------------------------------------------------------------------------------- */

void irx__server_up(const irx_medium *medium, irx_channel channel, irx_id id)
{
    const irx__server *server = (const irx__server *)medium;
    const irx_sink *sink = &server->config.sink;
    sink->up(sink->owner, channel, server->generation[channel], id);
}

void irx__server_down(const irx_medium *medium, irx_channel channel, const irx_error *why)
{
    const irx__server *server = (const irx__server *)medium;
    const irx_sink *sink = &server->config.sink;
    sink->down(sink->owner, channel, server->generation[channel], why);
}

/* ---- lines ----------------------------------------------------------------------------------- */

void irx__server_present(irx_medium *medium, irx_id process, int beside)
{
    irx__server *server = server_of(medium);
    const irx__access *access = server->config.access;
    if (access->links != IRX_LINKS_OFF) {
        irx__line_open(&server->lines[0], server->config.loop, process);
    }
    if (access->links == IRX_LINKS_TCP) {
        irx__line_open_tcp(&server->lines[1], server->config.loop, process, beside,
                           (uint16_t)access->links_port);
    }
}

void irx__server_absent(irx_medium *medium)
{
    irx__server *server = server_of(medium);
    irx__line_close(&server->lines[0], server->config.loop);
    irx__line_close(&server->lines[1], server->config.loop);
}

/* ---- seats ----------------------------------------------------------------------------------- */

void *irx__server_attach(irx_medium *medium, irx_seat *seat, size_t size, irx_error *error)
{
    seat->data = calloc(1, size);
    if (!seat->data) {
        irx__error_set(error, IRX_ENOMEM, "out of memory for election \"%.128s\"", seat->name);
        return NULL;
    }
    IRX__QUEUE_PREPEND(&server_of(medium)->seats, seat);
    return seat->data;
}

void irx__server_detach(irx_medium *medium, irx_seat *seat)
{
    irx__server *server = server_of(medium);
    irx__server_unwatch(medium, seat);
    if (server->cursor == seat) {
        server->cursor = seat->next;
    }
    IRX__QUEUE_REMOVE(&server->seats, seat);
    free(seat->data);
    seat->data = NULL;
}

irx_seat *irx__server_first(irx_medium *medium)
{
    server_of(medium)->cursor = server_of(medium)->seats.first;
    return irx__server_next(medium);
}

irx_seat *irx__server_next(irx_medium *medium)
{
    irx__server *server = server_of(medium);
    irx_seat *seat = server->cursor;
    server->cursor = seat ? seat->next : NULL;
    return seat;
}

void irx__server_hear(const irx_medium *medium, irx_seat *seat, const void *bytes, size_t length)
{
    const irx_sink *sink = &((const irx__server *)medium)->config.sink;
    if (length == 0) {
        sink->hint(sink->owner, seat);
    } else {
        sink->message(sink->owner, seat, bytes, length);
    }
}
