/* Messages between members. One server carries each, so that none comes twice: the one that this process
 * keeps, which all others are connected to, or else any that is there. */
#include "medium/majority/internal.h"

static bool is_there(const irx__part *part)
{
    return part->links[IRX_CHANNEL_COMMAND] == IRX_LINK_UP;
}

void irx__quorum_send(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                      uint64_t ticket, const void *bytes, size_t length)
{
    irx__quorum_seat *mine = seat->data;
    irx__part *by = NULL;
    for (int i = 0; i < medium->count; i++) {
        irx__part *part = &medium->parts[i];
        by = is_there(part) && (!by || part->is_own) ? part : by;
    }
    if (by) { /* most of them are there, while we are asked to */
        medium->kind->class->send(by->medium, &mine->places[by - medium->parts], to, process,
                                  ticket, bytes, length);
    }
}

/* Sender and receiver may have only one store in common. */
void irx__quorum_send_sign(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                           uint64_t ticket, const void *bytes, size_t length)
{
    irx__quorum_seat *mine = seat->data;
    for (int i = 0; i < medium->count; i++) {
        if (is_there(&medium->parts[i])) {
            medium->kind->class->send(medium->parts[i].medium, &mine->places[i], to, process,
                                      ticket, bytes, length);
        }
    }
}

void irx__quorum_message(void *owner, irx_seat *place, const void *bytes, size_t length)
{
    irx_medium *medium = ((irx__part *)owner)->whole;
    const irx_sink *sink = &medium->server.config.sink;
    irx__server_enter(medium);
    sink->message(sink->owner, place ? place->owner : NULL, bytes, length);
    irx__server_leave(medium);
}

void irx__quorum_sent(void *owner, irx_seat *place, uint64_t ticket, int code)
{
    irx_medium *medium = ((irx__part *)owner)->whole;
    const irx_sink *sink = &medium->server.config.sink;
    irx__server_enter(medium);
    if (medium->up[IRX_CHANNEL_COMMAND]) {
        sink->sent(sink->owner, place->owner, ticket, code);
    }
    irx__server_leave(medium);
}
