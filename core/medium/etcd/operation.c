/* Carries out the calls of a seat, one after the other. An operation that changes nothing is answered
 * from a fresh reading. One that does is carried out on what is known of its election, and once more
 * where that was out of date; nothing was applied then, so this is no second try. Decides only what an
 * answer says: FAILED where surely nothing was applied, UNKNOWN where it may have been. */
#include "base/error.h"
#include "medium/etcd/internal.h"
#include "medium/server/answer.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>

static int64_t deadline_of(const irx__etcd_seat *mine)
{
    const irx__call *call = mine->calls.first;
    return call && !call->is_send ? call->op.deadline_ns + IRX__GRACE_NS : IRX_NEVER;
}

static void wake_by(irx_medium *medium, int64_t deadline_ns)
{
    struct ev_loop *loop = medium->server.config.loop;
    if (deadline_ns < medium->earliest_ns) {
        medium->earliest_ns = deadline_ns;
        ev_timer_stop(loop, &medium->deadline);
        ev_now_update(loop);
        ev_timer_set(&medium->deadline, (double)(deadline_ns - irx__clock_boot_ns()) * 1e-9, 0.0);
        ev_timer_start(loop, &medium->deadline);
    }
}

/* Begins with the first call, unless that is under way. */
static void go_on(irx_medium *medium, irx__etcd_seat *mine)
{
    const irx__call *call = mine->calls.first;
    if (!call || mine->is_waiting || mine->is_sent) {
        return;
    }
    mine->is_fresh = false;
    mine->conflicts = 0;
    if (!call->is_send && mine->is_known && !irx__etcd_asks_others(&call->op) &&
        !irx__etcd_is_edit(&call->op)) {
        irx__etcd_guess(medium, mine, &call->op, NULL);
        mine->is_routine = mine->is_guess && call->op.kind == IRX_OP_RENEW && !mine->checks_self;
    }
    wake_by(medium, deadline_of(mine));
    irx__etcd_enqueue(medium, mine, false);
}

/* ---- telling --------------------------------------------------------------------------------- */

/* The first call is over: `result` of an operation, `code` of a message. Its seat may be gone
 * afterwards. */
static void tell(irx_medium *medium, irx__etcd_seat *mine, irx_result *result, int code,
                 const irx_error *why)
{
    const irx_sink *sink = &medium->server.config.sink;
    irx__call *call = mine->calls.first;
    IRX__QUEUE_REMOVE(&mine->calls, call);
    go_on(medium, mine);
    if (!call->is_send) {
        irx__tell_result(medium, mine->seat, &call->op, result, why);
    } else if (call->ticket != 0) {
        sink->sent(sink->owner, mine->seat, call->ticket, code);
    }
    free(call);
}

/* By copies: the next operation may begin before this one is told. */
static void tell_result(irx_medium *medium, irx__etcd_seat *mine)
{
    irx_result result = mine->result;
    irx_error why = mine->why;
    irx__etcd_hand(mine, &result, &why);
    mine->seat->quiet = irx__etcd_take_sight(mine);
    tell(medium, mine, &result, 0, result.error_code ? &why : NULL);
}

static void tell_failure(irx_medium *medium, irx__etcd_seat *mine, irx_outcome outcome,
                         const irx_error *why)
{
    irx_result result = {.status = outcome};
    irx__etcd_forget(mine);
    tell(medium, mine, &result, why->code, why);
}

static void on_deadline(struct ev_loop *loop, ev_timer *timer, int events)
{
    irx_medium *medium = timer->data;
    const int64_t now_ns = irx__clock_boot_ns();
    irx_error why;
    (void)loop;
    (void)events;
    irx__error_set(&why, IRX_ETIMEOUT, "%.160s did not answer in time",
                   medium->server.config.url->shown);
    irx__server_enter(medium);
    medium->earliest_ns = IRX_NEVER;
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        irx__etcd_seat *mine = seat->data;
        if (deadline_of(mine) <= now_ns) {
            irx__etcd_dequeue(medium, mine);
            tell_failure(medium, mine, IRX_RESULT_UNKNOWN, &why);
        } else {
            wake_by(medium, deadline_of(mine));
        }
    }
    irx__server_leave(medium);
}

/* ---- a call's part of a batch ---------------------------------------------------------------- */

static void write_message(const irx_medium *medium, const irx__call *call, irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    if (!irx_id_none(call->to)) {
        irx__etcd_process_key(medium, call->process, key);
        irx__etcd_if_exists(txn, key, true);
    }
    irx__etcd_say(medium, call->seat, call->process, call->bytes, call->length, txn);
}

void irx__etcd_write_call(const irx_medium *medium, irx__etcd_seat *mine, irx__etcd_txn *txn)
{
    const irx__call *call = mine->calls.first;
    if (!call->is_send && !mine->is_guess) {
        irx__etcd_inquire(medium, mine, &call->op, txn);
        return;
    }
    irx__etcd_txn inner = irx__etcd_nest(txn);
    if (call->is_send) {
        write_message(medium, call, &inner);
    } else if (irx__etcd_is_edit(&call->op)) {
        irx__etcd_write_edits(medium, mine, &inner);
    } else {
        irx__etcd_write_conditions(medium, mine, &call->op, &inner);
        irx__etcd_if_beacon(medium, mine, &(irx_id){0}, &inner);
        irx__etcd_write_guess(medium, mine, &call->op, &inner);
    }
    irx__etcd_unnest(txn, &inner);
}

void irx__etcd_call_failed(irx_medium *medium, irx__etcd_seat *mine, irx__etcd_meaning meaning,
                           const irx_error *why)
{
    const bool unclear = meaning == IRX_ETCD_UNCLEAR || meaning == IRX_ETCD_AILING;
    tell_failure(medium, mine, unclear && mine->is_guess ? IRX_RESULT_UNKNOWN : IRX_RESULT_FAILED,
                 why);
}

static void take_reading(irx_medium *medium, irx__etcd_seat *mine, const irx__etcd_answer *answer,
                         const irx__etcd_presences *present)
{
    const irx_op *op = &mine->calls.first->op;
    irx_error why;
    if (irx__etcd_learn(medium, mine, op, answer, &why) != 0) {
        tell_failure(medium, mine, IRX_RESULT_FAILED, &why);
        return;
    }
    mine->is_fresh = true;
    irx__etcd_time_if_due(medium, mine);
    if (mine->is_known) {
        irx__etcd_guess(medium, mine, op, irx__etcd_asks_others(op) ? present : NULL);
    }
    if (mine->is_guess || !mine->is_known) {
        irx__etcd_enqueue(medium, mine, true); /* while what it has read is fresh */
    } else {
        tell_result(medium, mine);
    }
}

/* Of the processes that write the table at once, one succeeds. The others give way, and their engines
 * choose a random delay. A write that serves many seats persists longer, since those delays would
 * split it up. None persists until its deadline, which would cost the connection or delay a renewal. */
static bool gives_way(const irx__etcd_seat *mine, const irx_op *op)
{
    if (!irx__etcd_is_edit(op) && op->kind != IRX_OP_STRIKE) {
        return false;
    }
    const size_t served = irx__etcd_is_edit(op) ? mine->table->editors : 1;
    return mine->conflicts >= served ||
           op->deadline_ns - irx__clock_boot_ns() < mine->seat->timeout_ns / 6;
}

static void take_conflict(irx_medium *medium, irx__etcd_seat *mine)
{
    const irx_op *op = &mine->calls.first->op;
    irx__etcd_take_back(mine, op);
    if (op->kind ==
        IRX_OP_RENEW) { /* the beacon may have ended, and the next attempt must not fail too */
        irx__etcd_leave_beacon(medium, mine);
    }
    mine->conflicts++;
    if (!gives_way(mine, op)) {
        irx__etcd_enqueue(medium, mine, true);
        return;
    }
    irx_result result = {.status = IRX_RESULT_FAILED, .is_contended = true};
    irx_error why;
    irx__error_set(&why, IRX_EUNAVAILABLE,
                   "%.160s: too many processes are changing the members of '%s' at once",
                   medium->server.config.url->shown, mine->seat->name);
    tell(medium, mine, &result, why.code, &why);
}

static void note_lease(irx_medium *medium, irx__etcd_seat *mine, const irx_op *op)
{
    if (op->kind == IRX_OP_RENEW || op->kind == IRX_OP_CLAIM || op->kind == IRX_OP_CLAIM_IF_GONE) {
        mine->renewed_ns = irx__clock_boot_ns();
        irx__etcd_note_holding(medium);
    }
}

void irx__etcd_call_answered(irx_medium *medium, irx__etcd_seat *mine,
                             const irx__etcd_answer *answer, const irx__etcd_presences *present)
{
    const irx__call *call = mine->calls.first;
    const irx__etcd_answer inner = mine->is_routine ? *answer : irx__etcd_nested(answer);
    irx_error why;
    if (!call->is_send && !mine->is_guess) {
        take_reading(medium, mine, answer, present);
    } else if (!inner.root) {
        irx__answer_senseless(&why, "a transaction response is incomplete");
        tell_failure(medium, mine, IRX_RESULT_UNKNOWN, &why);
    } else if (call->is_send) {
        tell(medium, mine, NULL, irx__etcd_succeeded(&inner) ? 0 : IRX_ENOMEMBER, NULL);
    } else if (!irx__etcd_succeeded(&inner)) {
        take_conflict(medium, mine);
    } else if (irx__etcd_settle(medium, mine, &call->op, &inner, &why) != 0) {
        tell_failure(medium, mine, IRX_RESULT_UNKNOWN, &why);
    } else {
        note_lease(medium, mine, &call->op);
        tell_result(medium, mine);
    }
}

/* ---- calls ----------------------------------------------------------------------------------- */

static bool is_applications(const irx__call *call)
{
    return call->is_send || call->op.kind == IRX_OP_PUBLISH;
}

/* Moves the last call ahead of the messages and publishes before it, each of which takes a round
 * trip. The first call stays, because it is under way. */
static void overtake(irx__calls *calls)
{
    irx__call *call = calls->last;
    irx__call *passed = call;
    while (passed->previous && passed->previous->previous && is_applications(passed->previous)) {
        passed = passed->previous;
    }
    while (passed != call) {
        irx__call *next = passed->next;
        IRX__QUEUE_REMOVE(calls, passed);
        IRX__QUEUE_APPEND(calls, passed);
        passed = next;
    }
}

void irx__etcd_submit(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx__etcd_seat *mine = seat->data;
    if (!medium->is_up) {
        return; /* its end is told, or about to be */
    }
    irx__etcd_refresh_beacon(medium, seat, op);
    irx__etcd_refresh_marker(medium, op); /* beside a beacon too: a lock's claim needs it at once */
    irx__etcd_sweep_if_due(medium, mine);
    if (irx__calls_append(&mine->calls, seat, op) != 0) {
        irx__etcd_fail(&medium->lanes[IRX_ETCD_COMMAND], IRX_ENOMEM,
                       "out of memory for an operation");
    } else if (op->kind == IRX_OP_RENEW || op->kind == IRX_OP_READ || op->kind == IRX_OP_STRIKE) {
        overtake(&mine->calls);
    }
    go_on(medium, mine);
}

void irx__etcd_send_message(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                            uint64_t ticket, const void *bytes, size_t length)
{
    irx__etcd_seat *mine = seat->data;
    if (!medium->is_up) {
        return;
    }
    if (irx__calls_append_send(&mine->calls, seat, to, process, ticket, bytes, length) != 0) {
        irx__etcd_fail(&medium->lanes[IRX_ETCD_COMMAND], IRX_ENOMEM, "out of memory for a message");
    }
    go_on(medium, mine);
}

static bool is_sign_to(const irx__call *call, irx_id to, irx_id process)
{
    irx_message message;
    return call->is_send && irx_id_equal(call->to, to) && irx_id_equal(call->process, process) &&
           irx_message_decode(call->bytes, call->length, &message) == IRX_DECODED &&
           message.kind == IRX_MESSAGE_SIGN;
}

/* Signs fall due by the clock, however slowly etcd writes them, so a new one takes the place of one
 * that waits. The first call stays, because it is under way. */
void irx__etcd_send_sign(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                         uint64_t ticket, const void *bytes, size_t length)
{
    const irx__etcd_seat *mine = seat->data;
    for (irx__call *call = mine->calls.last; call && call->previous; call = call->previous) {
        if (call->length == length && call->ticket == ticket && is_sign_to(call, to, process)) {
            memcpy(call->bytes, bytes, length);
            return;
        }
    }
    irx__etcd_send_message(medium, seat, to, process, ticket, bytes, length);
}

void irx__etcd_drop(irx_medium *medium, irx__etcd_seat *mine)
{
    irx__etcd_dequeue(medium, mine);
    irx__calls_drop(&mine->calls, NULL);
    irx__etcd_sweep_drop(medium, mine);
    irx__etcd_forget(mine);
}

void irx__etcd_operations_init(irx_medium *medium)
{
    medium->earliest_ns = IRX_NEVER;
    ev_init(&medium->deadline, on_deadline);
    ev_set_priority(&medium->deadline, EV_MINPRI); /* after an answer of the same round */
    medium->deadline.data = medium;
}
