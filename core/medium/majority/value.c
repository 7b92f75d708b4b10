/* The published value among several servers. Its leader numbers it and writes it to all of them. It lasts,
 * and is shown, once a majority has it. What a server forgot, or never heard, the leader of the day
 * brings it with a renewal: so a value outlives whoever published it. */
#include "medium/majority/internal.h"
#include "medium/majority/standing.h"
#include "medium/seat.h"
#include "medium/server/answer.h"

#include <stdlib.h>
#include <string.h>

/* ---- what there is --------------------------------------------------------------------------- */

/* At any server, as far as its bytes are here. */
static const irx_seat *find_newest(const irx__quorum_seat *mine)
{
    const irx_seat *newest = &mine->places[0];
    for (int i = 1; i < mine->majority.count; i++) {
        const irx_seat *place = &mine->places[i];
        newest =
            irx__version_is_newer(place->value_version, newest->value_version) ? place : newest;
    }
    return newest;
}

/* Whoever has a newer one had this one, or needs it no more. */
static bool has_majority(const irx__majority *m, irx_version version)
{
    int count = 0;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        count += s->has_record && !irx__version_is_newer(version, s->record.value) ? 1 : 0;
    }
    return count >= irx__majority_least(m);
}

/* A leader has asked a majority, and takes the newest of all: whatever was published is among it. */
irx_version irx__quorum_take_value(irx_seat *seat, bool leads)
{
    const irx__quorum_seat *mine = seat->data;
    const irx_seat *shown = NULL;
    irx_version version = {0, 0};
    for (int i = 0; i < mine->majority.count; i++) {
        const irx_seat *place = &mine->places[i];
        if (irx__version_is_newer(place->value_version, version) &&
            (leads || has_majority(&mine->majority, place->value_version))) {
            shown = place;
            version = place->value_version;
        }
    }
    if (shown && irx__version_is_newer(version, seat->value_version)) {
        void *copy = malloc(shown->value_length + 1);
        if (copy) { /* else the next answer brings it */
            memcpy(copy, shown->value, shown->value_length);
            irx__seat_take_value(seat, version, copy, shown->value_length);
        }
    }
    return version;
}

/* ---- publishing ------------------------------------------------------------------------------ */

/* A publish that was given up may still arrive somewhere, so its version is never used again. */
static irx_version next_version(const irx__quorum_seat *mine, uint64_t term)
{
    irx_version last = find_newest(mine)->value_version;
    last = irx__version_is_newer(mine->numbered, last) ? mine->numbered : last;
    return (irx_version){term, last.term == term ? last.index + 1 : 1};
}

static int count_asked(const irx__majority *m, const irx__publish *publish)
{
    int count = 0;
    for (int i = 0; i < m->count; i++) {
        count += publish->asked[i] ? 1 : 0;
    }
    return count;
}

/* Tells its end as soon as it is certain, and keeps it until every server has answered. */
static void settle(irx_medium *medium, irx_seat *seat, irx__publish *publish, irx_outcome last)
{
    irx__quorum_seat *mine = seat->data;
    const irx__majority *m = &mine->majority;
    int asked = count_asked(m, publish), least = irx__majority_least(m);
    bool done = publish->done >= least;
    bool tells = !publish->told && (done || publish->done + asked < least);
    irx_op op = publish->op;
    irx_result result = m->result;
    result.status = done                                       ? IRX_RESULT_OK
                    : publish->done > 0 || publish->is_unclear ? IRX_RESULT_UNKNOWN
                                                               : last;
    result.record.value = op.version;
    publish->told = publish->told || tells;
    if (asked == 0) {
        IRX__QUEUE_REMOVE(&mine->publishes, publish);
        free(publish);
    }
    if (tells) {
        irx__tell_result(medium, seat, &op, &result, NULL);
    }
}

void irx__quorum_publish(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx__quorum_seat *mine = seat->data;
    irx__publish *publish = calloc(1, sizeof *publish);
    if (!publish) {
        return; /* its end is told with the connection's */
    }
    publish->op = *op;
    publish->op.version = mine->numbered = next_version(mine, op->term);
    IRX__QUEUE_APPEND(&mine->publishes, publish);
    for (int i = 0; i < medium->count; i++) {
        irx__part *part = &medium->parts[i];
        irx_op ask = publish->op;
        publish->asked[i] = part->links[IRX_CHANNEL_COMMAND] == IRX_LINK_UP;
        if (publish->asked[i]) {
            ask.epoch = part->epoch;
            medium->kind->class->submit(part->medium, &mine->places[i], &ask);
        }
    }
}

void irx__quorum_spread(irx_medium *medium, irx_seat *seat, const irx_op *renewal)
{
    irx__quorum_seat *mine = seat->data;
    const irx_seat *newest = find_newest(mine);
    irx_op op = *renewal;
    op.kind = IRX_OP_PUBLISH;
    op.id = 0; /* nobody waits for it */
    op.version = newest->value_version;
    op.data = newest->value;
    op.length = newest->value_length;
    for (int i = 0; i < medium->count; i++) {
        irx__part *part = &medium->parts[i];
        const irx__majority_server *s = &mine->majority.servers[i];
        if (part->links[IRX_CHANNEL_COMMAND] == IRX_LINK_UP && irx__is_held_by(s, op.session) &&
            irx__version_is_newer(op.version, s->record.value)) {
            op.epoch = part->epoch;
            medium->kind->class->submit(part->medium, &mine->places[i], &op);
        }
    }
}

/* ---- answers --------------------------------------------------------------------------------- */

bool irx__quorum_published(irx_medium *medium, irx_seat *seat, int server, const irx_result *answer)
{
    irx__quorum_seat *mine = seat->data;
    irx__publish *publish = mine->publishes.first;
    while (publish && publish->op.id != answer->id) {
        publish = publish->next;
    }
    if (!publish && answer->id != 0) {
        return false;
    }
    if (answer->has_record) {
        mine->majority.servers[server].record.value = answer->record.value;
    }
    if (publish) {
        publish->asked[server] = false;
        publish->done += answer->status == IRX_RESULT_OK ? 1 : 0;
        publish->is_unclear = publish->is_unclear || answer->status == IRX_RESULT_UNKNOWN;
        settle(medium, seat, publish, answer->status);
    }
    return true;
}

/* Whoever is told may leave; then nothing more is said. */
void irx__quorum_unpublished(irx__part *part)
{
    irx_medium *medium = part->whole;
    int server = (int)(part - medium->parts);
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        irx__publish *publish = ((irx__quorum_seat *)seat->data)->publishes.first, *next;
        medium->telling = seat;
        for (; medium->telling && publish; publish = next) {
            next = publish->next;
            if (publish->asked[server]) {
                publish->asked[server] = false;
                publish->is_unclear = true;
                settle(medium, seat, publish, IRX_RESULT_UNKNOWN);
            }
        }
        medium->telling = NULL;
    }
}

void irx__quorum_forget_publishes(irx__quorum_seat *mine)
{
    while (mine->publishes.first) {
        irx__publish *first = mine->publishes.first;
        IRX__QUEUE_REMOVE(&mine->publishes, first);
        free(first);
    }
}
