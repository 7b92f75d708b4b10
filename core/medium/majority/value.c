/* The bytes of the published value among several servers: sends them where heritage.c says, and hands them
 * to the seat. It must never write a version with the bytes of another one. */
#include "medium/majority/internal.h"
#include "medium/majority/standing.h"
#include "medium/seat.h"
#include "medium/server/answer.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>

static void *copy_of(const void *bytes, size_t length)
{
    void *copy = malloc(length + 1);
    if (copy && length > 0) {
        memcpy(copy, bytes, length);
    }
    return copy;
}

/* ---- what there is --------------------------------------------------------------------------- */

irx_version irx__quorum_take_value(irx_seat *seat)
{
    const irx__quorum_seat *mine = seat->data;
    const irx_seat *shown = NULL;
    for (int i = 0; i < mine->majority.count; i++) {
        const irx_seat *place = &mine->places[i];
        if ((!shown || irx__version_is_newer(place->value_version, shown->value_version)) &&
            irx__majority_shows(&mine->majority, place->value_version)) {
            shown = place;
        }
    }
    irx_version version = shown ? irx__version_origin(shown->value_version) : (irx_version){0, 0};
    if (shown && irx__version_is_newer(version, seat->value_version)) {
        void *copy = copy_of(shown->value, shown->value_length);
        if (copy) { /* else the next answer brings it */
            irx__seat_take_value(seat, version, copy, shown->value_length);
        }
    }
    return version;
}

/* These are the bytes of m->writes. Without memory it is not sent until it is another one. */
static void keep(irx__quorum_seat *mine, const void *bytes, size_t length)
{
    void *copy = copy_of(bytes, length);
    if (copy) {
        free(mine->value);
        mine->value = copy;
        mine->value_length = length;
        mine->value_version = mine->majority.writes;
    }
}

/* What was inherited is copied at once: a place keeps only the newest that its server showed. */
static bool has_bytes(irx__quorum_seat *mine)
{
    const irx__majority *m = &mine->majority;
    if (irx__same_version(mine->value_version, m->source)) {
        mine->value_version = m->writes;
    }
    for (int i = 0; i < m->count && !irx__same_version(mine->value_version, m->writes); i++) {
        if (irx__same_version(mine->places[i].value_version, m->source)) {
            keep(mine, mine->places[i].value, mine->places[i].value_length);
        }
    }
    return irx__same_version(mine->value_version, m->writes);
}

/* ---- writing --------------------------------------------------------------------------------- */

static uint32_t find_reachable(const irx_medium *medium)
{
    uint32_t reachable = 0;
    for (int i = 0; i < medium->count; i++) {
        bool is_up = medium->parts[i].links[IRX_CHANNEL_COMMAND] == IRX_LINK_UP;
        reachable |= is_up ? irx__server_bit(i) : 0;
    }
    return reachable;
}

static void write_to(irx_medium *medium, irx_seat *seat, uint32_t stores, const irx_op *what)
{
    irx__quorum_seat *mine = seat->data;
    for (int i = 0; i < medium->count; i++) {
        if ((stores & irx__server_bit(i)) != 0) {
            irx_op op = irx__majority_write(&mine->majority, i, what->version);
            op.id = what->id;
            op.deadline_ns = irx__clock_boot_ns() + seat->timeout_ns / 3; /* as the engine's */
            op.epoch = medium->parts[i].epoch;
            op.data = what->data;
            op.length = what->length;
            medium->kind->class->submit(medium->parts[i].medium, &mine->places[i], &op);
        }
    }
}

static void write_kept(irx_medium *medium, irx_seat *seat, uint32_t stores, uint64_t id)
{
    const irx__quorum_seat *mine = seat->data;
    const irx_op op = {.id = IRX__OF_LEADER | id,
                       .version = mine->value_version,
                       .data = mine->value,
                       .length = mine->value_length};
    write_to(medium, seat, stores, &op);
}

void irx__quorum_spread(irx_medium *medium, irx_seat *seat)
{
    irx__quorum_seat *mine = seat->data;
    if (has_bytes(mine)) {
        uint32_t stores = irx__majority_spread(&mine->majority) & find_reachable(medium);
        write_kept(medium, seat, stores, mine->majority.op.id);
    }
}

/* ---- publishing ------------------------------------------------------------------------------ */

static bool is_sent(const irx__publish *publish)
{
    return irx__same_version(publish->state.writing, publish->state.version);
}

/* The stamp of no value carries the bytes of the first publish: a member of an older release, which
 * takes it for a value, then shows nothing that the application did not publish. */
static irx__progress advance(irx_medium *medium, irx_seat *seat, irx__publish *publish)
{
    irx__quorum_seat *mine = seat->data;
    irx__majority *m = &mine->majority;
    irx_version before = m->writes;
    irx__progress progress = irx__majority_progress(m, &publish->state, find_reachable(medium));
    if (progress != IRX_PROGRESS_SEND) {
        return progress;
    }
    if (!irx__same_version(before, m->writes)) {
        keep(mine, publish->op.data, publish->op.length);
    }
    if (is_sent(publish)) {
        write_to(medium, seat, publish->state.asked, &publish->op);
    } else if (has_bytes(mine)) {
        write_kept(medium, seat, publish->state.asked, publish->op.id);
    } else {
        publish->state.asked = 0;
    }
    return IRX_PROGRESS_WAITS;
}

void irx__quorum_publish(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx__quorum_seat *mine = seat->data;
    irx__publish *publish = calloc(1, sizeof *publish);
    if (!publish) {
        return; /* its end is told with the connection's */
    }
    publish->state = irx__majority_number(&mine->majority, op->term);
    publish->op = *op;
    publish->op.version = publish->state.version;
    IRX__QUEUE_APPEND(&mine->publishes, publish);
    (void)advance(medium, seat, publish); /* an end is told later than this call */
}

bool irx__quorum_holds_back(const irx__quorum_seat *mine)
{
    return mine->publishes.last && !is_sent(mine->publishes.last);
}

static void tell(irx_medium *medium, irx_seat *seat, irx__publish *publish, irx__progress end)
{
    irx__quorum_seat *mine = seat->data;
    irx_op op = publish->op;
    irx_result result = mine->majority.result;
    result.status = end == IRX_PROGRESS_DONE      ? IRX_RESULT_OK
                    : end == IRX_PROGRESS_UNKNOWN ? IRX_RESULT_UNKNOWN
                                                  : IRX_RESULT_STALE;
    result.record.value = op.version;
    IRX__QUEUE_REMOVE(&mine->publishes, publish);
    free(publish);
    irx__tell_result(medium, seat, &op, &result, NULL);
}

/* Whoever is told may leave, or publish again; so the list is read anew after each. */
void irx__quorum_settle(irx_medium *medium, irx_seat *seat)
{
    irx__quorum_seat *mine = seat->data;
    medium->telling = seat;
    for (irx__publish *publish = mine->publishes.first; publish;) {
        irx__progress progress = advance(medium, seat, publish);
        if (progress == IRX_PROGRESS_WAITS) {
            publish = publish->next;
            continue;
        }
        tell(medium, seat, publish, progress);
        publish = medium->telling ? mine->publishes.first : NULL;
    }
    if (medium->telling && !irx__quorum_holds_back(mine)) {
        irx__quorum_resume(medium, seat);
    }
}

/* ---- answers --------------------------------------------------------------------------------- */

bool irx__quorum_written(irx_seat *seat, int server, irx_result *answer)
{
    irx__quorum_seat *mine = seat->data;
    if ((answer->id & (IRX__OF_PUBLISH | IRX__OF_LEADER)) == 0) {
        return false;
    }
    for (irx__publish *publish = mine->publishes.first; publish; publish = publish->next) {
        if (answer->id == (publish->op.id | (is_sent(publish) ? 0 : IRX__OF_LEADER))) {
            publish->state.asked &= ~irx__server_bit(server);
        }
    }
    answer->id &= ~IRX__OF_LEADER;
    return true;
}

void irx__quorum_unpublished(irx__part *part)
{
    irx_medium *medium = part->whole;
    uint32_t server = irx__server_bit((int)(part - medium->parts));
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        irx__quorum_seat *mine = seat->data;
        for (irx__publish *publish = mine->publishes.first; publish; publish = publish->next) {
            publish->state.asked &= ~server;
        }
        irx__quorum_settle(medium, seat);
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
