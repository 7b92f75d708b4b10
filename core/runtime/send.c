/* Hands a message to the medium, the application's or the protocol's own: finds the presence that
 * its receiver is reached under, and encodes it. It decides nothing about messages, and
 * keeps none. */
#include "engine/member.h"
#include "runtime/election.h"

static const irx_member *find_row(const irx_election *e, irx_id session)
{
    return irx__member_find(e->seat.members, e->seat.member_count, session);
}

irx_id irx__own_process(const irx_election *e)
{
    const irx__hub_channel *presence = &e->hub->channels[IRX_CHANNEL_PRESENCE];
    return presence->state == IRX__HUB_UP ? presence->id : (irx_id){0, 0};
}

/* The presence that vouches for this member's messages. A receiver that doubts a message reads the
 * member table and must find the presence there, so it has to be one that the member's row is known
 * to name. Until then none vouches. */
irx_id irx__own_presence(const irx_election *e)
{
    if (e->hub->class->kernel) {
        return e->session;
    }
    const irx_member *row = find_row(e, e->session);
    bool named = row && irx_id_equal(row->process, irx__own_process(e));
    return named ? row->process : (irx_id){0, 0};
}

/* The presence of a session: by its row, or, where none came yet, by the record that it holds. */
static bool find_process(const irx_election *e, irx_id session, irx_id *process)
{
    const irx_member *row = find_row(e, session);
    *process = row ? row->process : e->holder_process;
    return row || irx_id_equal(e->holder, session);
}

irx_id irx__process_of(const irx_election *e, irx_id session)
{
    irx_id process;
    if (e->class->kernel) {
        return session;
    }
    return find_process(e, session, &process) ? process : (irx_id){0, 0};
}

static bool is_up(const irx_election *e)
{
    return e->hub->channels[IRX_CHANNEL_COMMAND].state == IRX__HUB_UP;
}

int irx__send_message(irx_election *e, const irx_message *message, uint64_t ticket)
{
    irx_id process = {0, 0};
    const bool is_unknown = !irx_id_none(message->to) && !find_process(e, message->to, &process);
    return is_unknown && e->class->send && is_up(e)
               ? IRX_ENOMEMBER
               : irx__send_message_to(e, message, process, ticket);
}

int irx__send_message_to(irx_election *e, const irx_message *message, irx_id process,
                         uint64_t ticket)
{
    irx__hub *hub = e->hub;
    if (!hub->class->send) {
        return IRX_EUNSUPPORTED;
    }
    if (!is_up(e)) {
        return IRX_EUNREACHABLE;
    }
    unsigned char *bytes = e->loop->message;
    size_t length = irx_message_encode(message, bytes, sizeof e->loop->message);
    if (length == 0) {
        return IRX_ETOOLARGE;
    }
    atomic_fetch_add_explicit(&e->counters.messages_sent, 1, memory_order_relaxed);
    if (ticket) {
        e->in_flight++;
        hub->in_flight++;
    }
    hub->class->send(hub->medium, &e->seat, message->to, process, ticket, bytes, length);
    return 0;
}

/* It names its receiver's presence itself, because a hidden observer has no row. */
void irx__post_message(irx_election *e, irx_message *message, irx_id process)
{
    unsigned char bytes[IRX_MESSAGE_HEADER_MAX + IRX_LABEL_MAX];
    message->from = e->session;
    const size_t length = irx_message_encode(message, bytes, sizeof bytes);
    const irx_medium_class *class = e->class;
    if ((class->send || class->send_sign) && is_up(e)) {
        (class->send ? class->send : class->send_sign)(e->hub->medium, &e->seat, message->to,
                                                       process, 0, bytes, length);
    }
}

void irx__election_notify_leader(irx_election *e)
{
    irx__post_message(e, &(irx_message){.kind = IRX_MESSAGE_ROW, .to = e->holder},
                      irx__process_of(e, e->holder));
}
