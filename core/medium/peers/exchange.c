/* It knows no connection, and no network. */
#include "medium/peers/exchange.h"

#include "base/error.h"
#include "medium/peers/peers.h"
#include "medium/seat.h"
#include "medium/server/answer.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>

static const irx_medium_config *config_of(const irx_medium *medium)
{
    return &((const irx__server *)medium)->config;
}

irx__asked *irx__exchange_begin(irx_medium *medium, irx__asked_queue *queue, irx_seat *seat,
                                const irx_op *op, irx__ask *ask)
{
    irx__asked *asked = malloc(sizeof *asked);
    if (!asked) {
        return NULL;
    }
    *asked = (irx__asked){.seat = seat, .op = *op};
    IRX__QUEUE_APPEND(queue, asked);
    *ask = (irx__ask){
        .meta = seat->meta,
        .meta_length = seat->meta_length,
        .table = ((irx__place *)seat->data)->table,
        .value = seat->value_version,
        .op = *op,
    };
    irx__full_name(ask->name, config_of(medium)->namespace_name, seat->name);
    memcpy(ask->label, seat->label, sizeof ask->label);
    const irx__keeper *keeper = irx__keeper_beside(config_of(medium));
    if (keeper) {
        irx__keeper_sign(keeper, ask);
    }
    return asked;
}

void irx__exchange_end(irx_medium *medium, const irx__asked *asked, irx__reply *reply)
{
    const irx_url *url = config_of(medium)->url;
    irx_seat *seat = asked->seat;
    irx__keeper *keeper = irx__keeper_beside(config_of(medium));
    if (keeper && reply->is_twin) {
        irx__keeper_abstain(keeper);
    }
    if (seat && reply->has_table) {
        ((irx__place *)seat->data)->table = reply->table;
        irx__seat_take_members(seat, reply->members, reply->member_count, reply->metas);
        reply->members = NULL;
        reply->metas = NULL;
    }
    if (seat && reply->has_value) {
        irx__seat_take_value(seat, reply->result.record.value, reply->value, reply->value_length);
        reply->value = NULL;
    }
    irx__reply_free(reply);
    if (seat) {
        irx_error why;
        irx__error_set(&why, reply->result.error_code, "%.160s: %.200s", url->shown, reply->why);
        irx__tell_result(medium, seat, &asked->op, &reply->result,
                         reply->result.error_code != 0 ? &why : NULL);
    }
}

void irx__exchange_leave(irx__asked_queue *queue, const irx_seat *seat)
{
    for (irx__asked *at = queue->first; at; at = at->next) {
        at->seat = at->seat == seat ? NULL : at->seat;
    }
}

void irx__exchange_forget(irx__asked_queue *queue)
{
    while (queue->first) {
        irx__asked *first = queue->first;
        IRX__QUEUE_REMOVE(queue, first);
        free(first);
    }
}

void irx__exchange_arm(const irx__asked_queue *queue, struct ev_loop *loop,
                       struct ev_timer *deadline)
{
    ev_timer_stop(loop, deadline);
    if (queue->first) {
        int64_t left_ns = queue->first->op.deadline_ns + IRX__GRACE_NS - irx__clock_boot_ns();
        ev_now_update(loop);
        ev_timer_set(deadline, left_ns > 0 ? (double)left_ns * 1e-9 : 0., 0.);
        ev_timer_start(loop, deadline);
    }
}

bool irx__exchange_is_for(const irx_medium *medium, const irx_seat *seat, const char *name)
{
    char own[IRX__FULL_NAME_SIZE];
    irx__full_name(own, config_of(medium)->namespace_name, seat->name);
    return strcmp(own, name) == 0;
}

void irx__exchange_hint(irx_medium *medium, irx__wire *frame)
{
    const irx_sink *sink = &config_of(medium)->sink;
    char name[IRX__FULL_NAME_SIZE];
    irx__wire_text(frame, name, sizeof name);
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        if (!frame->bad && irx__exchange_is_for(medium, seat, name)) {
            sink->hint(sink->owner, seat);
        }
    }
}
