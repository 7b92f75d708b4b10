/* The connections to all servers. Decides when they are one store that can be reached: while more than
 * half of them are. Those that are missing are tried again and again meanwhile. It must never tell a
 * server's trouble as everybody's, nor take one server for two. */
#include "base/error.h"
#include "medium/majority/internal.h"

#include <string.h>

/* A missing server is called at every heartbeat, and at least this often. */
#define AGAIN_MOST_S 1.0

/* The engine never sees it change: which server restarted is majority.c's to know. */
static const irx_id EPOCH = {0, 1};

/* A second attempt gives no hope: servers that fail in turn would keep the error from ever being told. */
static int count_links(const irx_medium *medium, irx_channel channel, irx__link least)
{
    int count = 0;
    for (int i = 0; i < medium->count; i++) {
        const irx__part *part = &medium->parts[i];
        count += part->links[channel] >= (part->has_failed[channel] ? IRX_LINK_UP : least) ? 1 : 0;
    }
    return count;
}

static bool is_majority(const irx_medium *medium, int count)
{
    return count > (medium->count - medium->vacant) / 2;
}

/* More than half are connected, perhaps. */
static void look(irx_medium *medium, irx_channel channel)
{
    bool enough = is_majority(medium, count_links(medium, channel, IRX_LINK_UP));
    if (medium->wanted[channel] && !medium->up[channel] && enough) {
        medium->up[channel] = true;
        irx__server_up(medium, channel, channel == IRX_CHANNEL_COMMAND ? EPOCH : medium->process);
    }
}

/* ---- opening and closing --------------------------------------------------------------------- */

static void open_missing(irx_medium *medium, irx_channel channel)
{
    for (int i = 0; i < medium->count; i++) {
        irx__part *part = &medium->parts[i];
        if (part->links[channel] == IRX_LINK_CLOSED && !part->is_vacant) {
            part->links[channel] = IRX_LINK_OPENING;
            medium->kind->class->connect(part->medium, channel, 0);
        }
    }
}

static void close_link(irx__part *part, irx_channel channel)
{
    if (part->links[channel] != IRX_LINK_CLOSED) {
        part->links[channel] = IRX_LINK_CLOSED;
        part->whole->kind->class->disconnect(part->medium, channel);
    }
}

void irx__quorum_disconnect(irx_medium *medium, irx_channel channel)
{
    medium->wanted[channel] = medium->up[channel] = false;
    for (int i = 0; i < medium->count; i++) {
        close_link(&medium->parts[i], channel);
        medium->parts[i].has_failed[channel] = false;
    }
    if (channel == IRX_CHANNEL_COMMAND) {
        irx__quorum_forget(medium);
    }
    if (!medium->wanted[IRX_CHANNEL_COMMAND] && !medium->wanted[IRX_CHANNEL_PRESENCE]) {
        ev_timer_stop(medium->server.config.loop, &medium->attempt);
    }
}

void irx__quorum_connect(irx_medium *medium, irx_channel channel, uint64_t generation)
{
    irx__quorum_disconnect(medium, channel);
    medium->server.generation[channel] = generation;
    medium->wanted[channel] = true;
    if (channel == IRX_CHANNEL_PRESENCE) {
        medium->process = irx__random_id();
    }
    open_missing(medium, channel);
    ev_timer_again(medium->server.config.loop, &medium->attempt);
}

void irx__quorum_call_missing(irx_medium *medium)
{
    for (int channel = 0; channel < 2; channel++) {
        if (medium->wanted[channel]) {
            open_missing(medium, (irx_channel)channel);
        }
    }
}

void irx__quorum_hang_up(irx__part *part)
{
    close_link(part, IRX_CHANNEL_COMMAND);
    close_link(part, IRX_CHANNEL_PRESENCE);
    irx__quorum_unpublished(part);
    look(part->whole, IRX_CHANNEL_COMMAND);
    look(part->whole, IRX_CHANNEL_PRESENCE);
}

static void try_again(struct ev_loop *loop, ev_timer *timer, int events)
{
    (void)loop;
    (void)events;
    irx__quorum_call_missing(timer->data);
}

void irx__quorum_links_init(irx_medium *medium)
{
    const double heartbeat_s = 1e-9 * (double)medium->server.config.heartbeat_ns;
    const bool is_short = heartbeat_s > 0. && heartbeat_s < AGAIN_MOST_S;
    ev_timer_init(&medium->attempt, try_again, 0., is_short ? heartbeat_s : AGAIN_MOST_S);
    medium->attempt.data = medium;
}

/* ---- what the servers' media tell ------------------------------------------------------------ */

/* An operator wants to know of it while the others still make up for it. */
static void warn(irx__part *part, const irx_error *why)
{
    const irx_sink *sink = &part->whole->server.config.sink;
    irx_error warning;
    if (part->warned || !sink->warning) {
        return;
    }
    part->warned = true;
    irx__error_set(&warning, why->code, "%.400s; the election continues with the others",
                   why->text);
    sink->warning(sink->owner, &warning);
}

/* An operation that waited for this server would otherwise last until its deadline. A handover meets
 * this case whenever the stopping leader takes its store away while the successor is claiming it. */
static void give_up_answers(irx__part *part, const irx_error *why)
{
    irx_medium *medium = part->whole;
    const ptrdiff_t server = part - medium->parts;
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        irx__quorum_seat *mine = seat->data;
        const irx__majority *m = &mine->majority;
        /* A claim that it has granted still waits for it to take the inherited value. */
        const bool has_granted =
            !m->decided && m->op.kind == IRX_OP_CLAIM && m->servers[server].won;
        const irx_result unknown = {.id = m->op.id | (has_granted ? IRX__OF_LEADER : 0),
                                    .status = IRX_RESULT_UNKNOWN,
                                    .error_code = IRX_EUNREACHABLE};
        if (has_granted || irx__quorum_awaits(m, (int)server)) {
            irx__quorum_answer(part, &mine->places[server], &unknown, why);
        } else {
            irx__quorum_progress(medium, seat);
        }
    }
}

static void lose(irx__part *part, irx_channel channel, const irx_error *why)
{
    irx_medium *medium = part->whole;
    irx__link least = medium->up[channel] ? IRX_LINK_UP : IRX_LINK_OPENING;
    close_link(part, channel);
    part->has_failed[channel] = true;
    if (!is_majority(medium, count_links(medium, channel, least))) {
        irx_error whole;
        irx__quorum_explain_loss(medium, channel, why, &whole);
        irx__quorum_disconnect(medium, channel);
        irx__server_down(medium, channel, &whole);
        return;
    }
    if (medium->up[channel]) {
        warn(part, why);
    }
    if (channel == IRX_CHANNEL_COMMAND) {
        irx__quorum_unpublished(part);
        give_up_answers(part, why);
    }
}

/* The one that is connected already and is the same server as this one, under another name. */
static const irx__part *find_twin(const irx__part *part)
{
    const irx_medium *medium = part->whole;
    for (int i = 0; i < medium->count; i++) {
        const irx__part *other = &medium->parts[i];
        if (other != part && other->links[IRX_CHANNEL_COMMAND] == IRX_LINK_UP &&
            irx_id_equal(other->epoch, part->epoch)) {
            return other;
        }
    }
    return NULL;
}

void irx__quorum_up(void *owner, irx_channel channel, uint64_t generation, irx_id id)
{
    irx__part *part = owner;
    irx_medium *medium = part->whole;
    (void)generation;
    irx__server_enter(medium);
    part->links[channel] = IRX_LINK_UP;
    if (channel == IRX_CHANNEL_COMMAND) {
        part->epoch = id;
        const irx__part *twin = find_twin(part);
        if (twin) {
            irx_error why;
            irx__error_set(&why, IRX_ECONFIG, "%.160s and %.160s are the same server",
                           twin->url.shown, part->url.shown);
            lose(part, channel, &why);
            irx__server_leave(medium);
            return;
        }
        part->warned = false;
    }
    irx__quorum_introduce(part);
    look(medium, channel);
    irx__server_leave(medium);
}

void irx__quorum_down(void *owner, irx_channel channel, uint64_t generation, const irx_error *why)
{
    irx__part *part = owner;
    irx_medium *medium = part->whole;
    (void)generation;
    irx__server_enter(medium);
    part->links[channel] = IRX_LINK_CLOSED;
    lose(part, channel, why);
    irx__server_leave(medium);
}

void irx__quorum_drop(irx__part *part, const irx_error *why)
{
    if (part->links[IRX_CHANNEL_COMMAND] == IRX_LINK_UP) {
        lose(part, IRX_CHANNEL_COMMAND, why);
    }
}
