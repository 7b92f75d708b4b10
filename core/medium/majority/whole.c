/* Several independent stores as one: redis+quorum://a,b,c and peers://a,b,c. This file holds the object
 * and its seats, each of which has a place at every store. core/INTERNALS.md explains why it is safe. */
#include "base/error.h"
#include "medium/majority/internal.h"
#include "medium/seat.h"

#include <stdlib.h>
#include <string.h>

/* ---- seats ----------------------------------------------------------------------------------- */

static void leave(irx_medium *medium, irx_seat *seat, int count)
{
    irx__quorum_seat *mine = seat->data;
    for (int i = 0; i < count; i++) {
        medium->kind->class->detach(medium->parts[i].medium, &mine->places[i]);
        irx__seat_drop_members(&mine->places[i]);
        free(mine->places[i].value);
    }
    irx__quorum_forget_publishes(mine);
    free(mine->value);
    irx__server_detach(medium, seat);
}

int irx__quorum_attach(irx_medium *medium, irx_seat *seat, irx_error *error)
{
    irx__quorum_seat *mine = irx__server_attach(medium, seat, sizeof *mine, error);
    if (!mine) {
        return IRX_ENOMEM;
    }
    mine->majority.count = medium->count;
    mine->majority.vacant = medium->vacant;
    for (int i = 0; i < medium->count; i++) {
        irx_seat *place = &mine->places[i];
        memcpy(place->name, seat->name, sizeof place->name);
        memcpy(place->label, seat->label, sizeof place->label);
        place->owner = seat;
        int code = medium->kind->class->attach(medium->parts[i].medium, place, error);
        if (code != 0) {
            leave(medium, seat, i);
            return code;
        }
    }
    return 0;
}

void irx__quorum_detach(irx_medium *medium, irx_seat *seat)
{
    medium->telling = medium->telling == seat ? NULL : medium->telling;
    medium->answered = medium->answered == seat ? NULL : medium->answered;
    leave(medium, seat, medium->count);
}

/* ---- servers that come and go ---------------------------------------------------------------- */

static void count_vacant(irx_medium *medium, int more)
{
    medium->vacant += more;
    for (irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        ((irx__quorum_seat *)seat->data)->majority.vacant = medium->vacant;
    }
}

void irx__quorum_vacate(irx__part *part)
{
    irx_medium *medium = part->whole;
    part->is_vacant = true;
    count_vacant(medium, 1);
    for (irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        irx__quorum_seat *mine = seat->data;
        mine->majority.servers[part - medium->parts] = (irx__majority_server){0};
    }
    irx__quorum_hang_up(part);
}

void irx__quorum_occupy(irx__part *part)
{
    part->is_vacant = false;
    count_vacant(part->whole, -1);
    irx__quorum_call_missing(part->whole);
}

/* ---- life ------------------------------------------------------------------------------------ */

static void hint(void *owner, irx_seat *place)
{
    irx_medium *medium = ((irx__part *)owner)->whole;
    irx__server_enter(medium);
    medium->server.config.sink.hint(medium->server.config.sink.owner, place->owner);
    irx__server_leave(medium);
}

/* Where no messages are carried, members send only the runtime's own. Anything else is a stranger's. */
static void pass_sign(void *owner, irx_seat *place, const void *bytes, size_t length)
{
    irx_message message;
    if (irx_message_decode(bytes, length, &message) == IRX_DECODED &&
        (message.kind == IRX_MESSAGE_SIGN || message.kind == IRX_MESSAGE_PREDECESSOR)) {
        irx__quorum_message(owner, place, bytes, length);
    }
}

static void pass_warning(void *owner, const irx_error *what)
{
    irx_medium *medium = ((irx__part *)owner)->whole;
    const irx_sink *sink = &medium->server.config.sink;
    irx__server_enter(medium);
    sink->warning(sink->owner, what);
    irx__server_leave(medium);
}

static void release(irx_medium *medium)
{
    free(medium);
}

void irx__quorum_close(irx_medium *medium)
{
    irx__quorum_disconnect(medium, IRX_CHANNEL_COMMAND);
    irx__quorum_disconnect(medium, IRX_CHANNEL_PRESENCE);
    for (int i = 0; i < medium->count; i++) {
        if (medium->parts[i].medium) {
            medium->kind->class->close(medium->parts[i].medium);
        }
    }
    irx__server_close(medium);
}

int irx__quorum_open(const irx_medium_config *config, const irx__majority_kind *kind,
                     irx_medium **to, irx_error *error)
{
    irx_medium *medium = calloc(1, sizeof *medium);
    int code = 0;
    *to = NULL;
    if (!medium) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    medium->server = (irx__server){.config = *config, .release = release};
    medium->kind = kind;
    medium->count = kind->split_url(config->url, medium->parts);
    irx__quorum_links_init(medium);
    for (int i = 0; i < medium->count && code == 0; i++) {
        irx__part *part = &medium->parts[i];
        irx_medium_config one = *config;
        one.url = &part->url;
        one.process = &medium->process;
        one.sink = (irx_sink){
            .owner = part,
            .up = irx__quorum_up,
            .down = irx__quorum_down,
            .result = irx__quorum_answer,
            .hint = hint,
            .message = kind->talks ? irx__quorum_message : pass_sign,
            .sent = irx__quorum_sent,
            .warning = pass_warning,
        };
        part->whole = medium;
        medium->vacant += part->is_vacant ? 1 : 0;
        code = kind->class->open(&one, &part->medium, error);
    }
    if (code != 0) {
        irx__quorum_close(medium);
        return code;
    }
    *to = medium;
    return 0;
}

void irx__quorum_log_in(irx_medium *medium)
{
    for (int i = 0; i < medium->count; i++) {
        medium->kind->class->log_in(medium->parts[i].medium);
    }
}

void irx__quorum_forked(irx_medium *medium)
{
    for (int i = 0; i < medium->count; i++) {
        medium->kind->class->forked(medium->parts[i].medium);
    }
}
