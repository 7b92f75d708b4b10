/* From an operation of the engine to one for each server, and from their answers to one result. What is
 * asked, and what the answers say together, is majority.c's. */
#include "base/error.h"
#include "medium/majority/internal.h"
#include "medium/seat.h"
#include "medium/server/answer.h"
#include "os/clock.h"

/* ---- asking ---------------------------------------------------------------------------------- */

static void hand_over(irx__part *part, const irx_seat *seat, const irx_op *op)
{
    irx__quorum_seat *mine = seat->data;
    irx_seat *place = &mine->places[part - part->whole->parts];
    place->meta = seat->meta;
    place->meta_length = seat->meta_length;
    part->whole->kind->class->submit(part->medium, place, op);
}

static void note_join(irx__quorum_seat *mine, const irx_op *op)
{
    if (op->kind == IRX_OP_JOIN) {
        mine->join = *op;
    } else if ((op->kind == IRX_OP_LEAVE || op->leave) &&
               irx_id_equal(op->session, mine->join.session)) {
        mine->join.id = 0;
    }
}

void irx__quorum_introduce(irx__part *part)
{
    irx_medium *medium = part->whole;
    if (part->links[IRX_CHANNEL_COMMAND] != IRX_LINK_UP ||
        part->links[IRX_CHANNEL_PRESENCE] != IRX_LINK_UP) {
        return; /* it would strike who is not present */
    }
    for (irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        irx_op join = ((irx__quorum_seat *)seat->data)->join;
        if (join.id != 0) {
            join.id = 0; /* nobody waits for it */
            join.epoch = part->epoch;
            join.deadline_ns = irx__clock_boot_ns() + IRX_CONNECT_LIMIT_NS;
            hand_over(part, seat, &join);
        }
    }
}

static void ask_all(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    const irx_result missing = {
        .id = op->id, .status = IRX_RESULT_FAILED, .error_code = IRX_EUNREACHABLE};
    irx__quorum_seat *mine = seat->data;
    irx_op asks[IRX_MAJORITY_SERVERS_MAX], numbered = *op;
    irx_result never;
    if (op->kind == IRX_OP_JOIN && op->join == 0) {
        numbered.join = (uint64_t)(irx__clock_wall_ns() / 1000);
    }
    mine->replaced += mine->majority.op.id != 0 && !mine->majority.decided ? 1 : 0;
    irx__majority_ask(&mine->majority, &numbered, irx__clock_boot_ns(), asks);
    note_join(mine, op->kind == IRX_OP_JOIN ? &mine->majority.op : op);
    for (int i = 0; i < medium->count; i++) {
        irx__part *part = &medium->parts[i];
        if (part->links[IRX_CHANNEL_COMMAND] != IRX_LINK_UP) {
            irx__majority_answer(&mine->majority, i, &missing, 0, &never); /* most are there */
            continue;
        }
        if (irx_id_none(asks[i].epoch)) {
            asks[i].epoch = part->epoch;
        }
        hand_over(part, seat, &asks[i]);
    }
    irx__quorum_spread(medium, seat);
}

void irx__quorum_resume(irx_medium *medium, irx_seat *seat)
{
    irx__quorum_seat *mine = seat->data;
    if (mine->postponed.id != 0) {
        irx_op op = mine->postponed;
        mine->postponed.id = 0;
        ask_all(medium, seat, &op);
    }
}

/* A release must not overtake a publish that the application asked for before it resigned. */
void irx__quorum_submit(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx__quorum_seat *mine = seat->data;
    irx__quorum_resume(medium, seat);
    if (op->kind == IRX_OP_PUBLISH) {
        irx__quorum_publish(medium, seat, op);
    } else if (op->kind == IRX_OP_RELEASE && irx__quorum_holds_back(mine)) {
        mine->postponed = *op;
    } else {
        ask_all(medium, seat, op);
    }
}

/* ---- answers --------------------------------------------------------------------------------- */

/* The longest member table of those that answered, and of these the first: all members that can go by the
 * same one. */
static void take_table(irx_seat *seat)
{
    const irx__quorum_seat *mine = seat->data;
    const irx_seat *longest = NULL;
    for (int i = 0; i < mine->majority.count; i++) {
        const irx_seat *place = &mine->places[i];
        bool answered = mine->majority.servers[i].answered == mine->majority.op.id;
        if (answered && (!longest || place->member_count > longest->member_count)) {
            longest = place;
        }
    }
    if (longest) { /* without memory the seat keeps the old one, until the next answer */
        (void)irx__seat_take_table(seat, &(irx__table){.rows = longest->members,
                                                       .count = longest->member_count,
                                                       .metas = longest->metas});
    }
}

/* A member whose claim was granted at a risk says so. */
static void warn(irx_medium *medium, const irx_seat *seat, irx__risk risk)
{
    const irx_sink *sink = &medium->server.config.sink;
    irx_error warning;
    if (risk == IRX_RISK_TERMS) {
        irx__error_set(&warning, IRX_ESTATE,
                       "'%s' had a leader in a lower term than an earlier one, because most voters "
                       "lost their data and the wall clocks differ; it continues in a higher term. "
                       "Synchronize the clocks, or have the voters save their state",
                       seat->name);
    } else if (risk == IRX_RISK_VALUE && !medium->kind->keeps_no_value) {
        irx__error_set(&warning, IRX_EUNREACHABLE,
                       "'%s' elects a leader although a voter is missing and another has lost its "
                       "data: a published value that only these had is lost. Have the voters save "
                       "their state to prevent this",
                       seat->name);
    } else {
        return;
    }
    sink->warning(sink->owner, &warning);
}

/* The engine hears of those that another operation replaced, too, since somebody may wait for their
 * end. Whoever is told may leave; then nothing more is said. */
static void tell(irx_medium *medium, irx_seat *seat, irx_result *result, const irx_error *why)
{
    static const irx_error replaced = {.code = IRX_ESTATE, .text = "another operation came first"};
    irx__quorum_seat *mine = seat->data;
    irx_op op = mine->majority.op;
    take_table(seat);
    result->record.value = irx__quorum_take_value(seat);
    while (medium->telling && mine->replaced > 0) {
        irx_op old = {.generation = op.generation};
        mine->replaced--;
        irx__tell_failure(medium, seat, &old, IRX_RESULT_UNKNOWN, &replaced);
    }
    /* After a change of the voters, the answer that ends a hopeless operation may be a good one. */
    static const irx_error missing = {.code = IRX_EUNREACHABLE,
                                      .text = "no majority of the voters responds"};
    bool has_failed = result->status == IRX_RESULT_FAILED || result->status == IRX_RESULT_UNKNOWN;
    why = has_failed && result->error_code == 0 ? &missing : result->error_code != 0 ? why : NULL;
    if (medium->telling) {
        irx__tell_result(medium, seat, &op, result, why);
    }
}

static void take(irx_medium *medium, irx_seat *seat, int server, const irx_result *answer,
                 const irx_error *why)
{
    const irx_sink *sink = &medium->server.config.sink;
    irx__quorum_seat *mine = seat->data;
    irx__majority *m = &mine->majority;
    irx_result result, written = *answer;
    irx__verdict verdict =
        irx__quorum_written(seat, server, &written)
            ? irx__majority_written(m, server, &written, &result)
            : irx__majority_answer(m, server, answer, irx__clock_boot_ns(), &result);
    irx__quorum_spread(medium, seat);
    medium->telling = seat;
    irx__risk risk = m->risk;
    m->risk = IRX_RISK_NONE;
    warn(medium, seat, risk);
    if ((verdict == IRX_VERDICT_LOST || verdict == IRX_VERDICT_NEWS) && medium->telling) {
        sink->hint(sink->owner, seat);
    }
    if ((verdict == IRX_VERDICT_LOST || verdict == IRX_VERDICT_RESULT) && medium->telling) {
        tell(medium, seat, &result, why);
    }
    if (medium->telling) {
        irx__quorum_settle(medium, seat);
    }
    medium->telling = NULL;
}

void irx__quorum_result(void *owner, irx_seat *place, const irx_result *result,
                        const irx_error *why)
{
    irx__part *part = owner;
    irx_medium *medium = part->whole;
    bool silent = result->error_code == IRX_ETIMEOUT;
    int server = (int)(part - medium->parts);
    irx__server_enter(medium);
    take(medium, place->owner, server, result, why);
    if (silent) {
        irx__quorum_drop(part, why);
    }
    irx__server_leave(medium);
}

void irx__quorum_forget(irx_medium *medium)
{
    medium->telling = NULL;
    for (irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        irx__quorum_seat *mine = seat->data;
        mine->majority.decided = true;
        mine->replaced = 0;
        mine->postponed.id = 0;
        mine->join.id = 0; /* the engine joins anew, perhaps as another session */
        irx__quorum_forget_publishes(mine);
    }
}
