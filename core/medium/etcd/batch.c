/* Sends what the seats have to ask, in one transaction at a time. The gateway takes the requests of a
 * connection one after the other and waits for the disk after each, so whatever gathers meanwhile
 * travels together:
 *
 *     if the epoch is the one we know: readings, a nested transaction for each change, the presences
 *
 * Routine renewals have batches of their own, without nesting, which cost etcd far less. They stand or
 * fall together; those that fell go the other way.
 *
 * Decides what fits into a batch. It must never send anything twice that may have been applied. */
#include "medium/etcd/internal.h"
#include "os/libc.h"

#include <stdlib.h>
#include <string.h>

enum {
    /* etcd counts the items of a batch together with those of its longest nested transaction; and one
     * is the list of presences. */
    RESERVED = IRX__ETCD_CALL_ITEMS + 1,
    BYTES = 256 << 10 /* nothing is added to a batch of this size */
};

/* ---- who waits ------------------------------------------------------------------------------- */

void irx__etcd_flush_soon(irx_medium *medium)
{
    if (medium->batch.waiting.first) {
        ev_feed_event(medium->server.config.loop, &medium->batch.flush, EV_CUSTOM);
    }
}

void irx__etcd_enqueue(irx_medium *medium, irx__etcd_seat *mine, bool ahead)
{
    if (ahead) {
        IRX__QUEUE_PREPEND(&medium->batch.waiting, mine);
    } else {
        IRX__QUEUE_APPEND(&medium->batch.waiting, mine);
    }
    mine->is_waiting = true;
    irx__etcd_flush_soon(medium);
}

void irx__etcd_dequeue(irx_medium *medium, irx__etcd_seat *mine)
{
    if (mine->is_waiting) {
        IRX__QUEUE_REMOVE(&medium->batch.waiting, mine);
    }
    if (mine->part) {
        mine->part->mine = NULL;
    }
    mine->is_waiting = false;
    mine->part = NULL;
}

/* The seat of this part, which leaves the batch; null where it has left already. */
static irx__etcd_seat *take_part(irx_medium *medium, size_t index)
{
    irx__etcd_seat *mine = medium->batch.parts[index].mine;
    if (mine) {
        irx__etcd_dequeue(medium, mine);
    }
    return mine;
}

/* ---- the answer ------------------------------------------------------------------------------ */

static void take_error(irx_medium *medium, irx__etcd_meaning meaning, const irx_error *why)
{
    const size_t count = medium->batch.count;
    const bool mended = meaning == IRX_ETCD_LOGIN || (meaning == IRX_ETCD_TOO_MANY && count > 1);
    irx__etcd_suffer(&medium->lanes[IRX_ETCD_COMMAND], meaning, why);
    for (size_t i = 0; i < count; i++) {
        irx__etcd_seat *mine = take_part(medium, i);
        if (mine && mended) {
            irx__etcd_enqueue(medium, mine, true);
        } else if (mine) {
            irx__etcd_call_failed(medium, mine, meaning, why);
        }
    }
}

static void take_answer(irx_medium *medium, irx__etcd_answer *answer)
{
    const irx__etcd_batch *batch = &medium->batch;
    irx__etcd_presences present = {0};
    if (batch->lists && !irx__etcd_learn_presences(medium, answer, batch->items, &present)) {
        irx__etcd_fail(&medium->lanes[IRX_ETCD_COMMAND], IRX_EPROTOCOL,
                       "the list of presences cannot be read");
        return;
    }
    for (size_t i = 0; i < batch->count; i++) {
        irx__etcd_seat *mine = take_part(medium, i);
        if (mine) {
            answer->first = batch->parts[i].first;
            irx__etcd_call_answered(medium, mine, answer, &present);
        }
    }
    free(present.all);
}

static void answered(void *owner, irx__http_request *request, unsigned status, const char *body,
                     size_t length)
{
    irx_medium *medium = owner;
    irx__etcd_answer answer;
    irx__etcd_meaning meaning;
    irx_error why;
    (void)request;
    medium->batch.is_sent = false;
    if (irx__etcd_read_on(&medium->lanes[IRX_ETCD_COMMAND], status, body, length, &answer, &meaning,
                          &why) != 0) {
        take_error(medium, meaning, &why);
    } else if (irx__etcd_is_same(medium, &answer)) {
        if (medium->batch.is_routine) {
            irx__etcd_survey_if_due(medium);
        }
        take_answer(medium, &answer);
    }
    irx__etcd_answer_free(&answer);
    irx__etcd_flush_soon(medium);
}

/* ---- the request ----------------------------------------------------------------------------- */

static bool writes(const irx__etcd_seat *mine)
{
    return mine->is_guess || mine->calls.first->is_send;
}

/* etcd checks all conditions before it makes any change, and refuses a key that is written twice. */
static bool collides(const irx__etcd_batch *batch, const irx__etcd_seat *mine)
{
    for (size_t i = 0; i < batch->count && writes(mine); i++) {
        const irx__etcd_seat *other = batch->parts[i].mine;
        if (writes(other) && strcmp(other->seat->name, mine->seat->name) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_full(const irx__etcd_batch *batch, size_t items, const irx__etcd_txn *txn)
{
    return batch->count > 0 &&
           (items + IRX__ETCD_CALL_ITEMS + RESERVED > batch->items_max || ftell(txn->to) > BYTES);
}

static void add_part(irx_medium *medium, irx__etcd_seat *mine, size_t first)
{
    irx__etcd_dequeue(medium, mine);
    mine->part = &medium->batch.parts[medium->batch.count++];
    *mine->part = (irx__etcd_part){mine, first};
}

static void write_renewals(irx_medium *medium, irx__etcd_txn *txn)
{
    irx__etcd_batch *batch = &medium->batch;
    size_t items = 0;
    for (irx__etcd_seat *mine = batch->waiting.first; mine && !is_full(batch, items, txn);
         mine = mine->next) {
        if (mine->is_routine && !collides(batch, mine)) {
            add_part(medium, mine, 0);
            items += 1u + mine->is_hinted + mine->effect.beats;
            irx__etcd_write_conditions(medium, mine, &mine->calls.first->op, txn);
        }
    }
    irx__etcd_then(txn);
    for (size_t i = 0; i < batch->count; i++) {
        irx__etcd_seat *mine = batch->parts[i].mine;
        batch->parts[i].first = txn->items;
        irx__etcd_write_guess(medium, mine, &mine->calls.first->op, txn);
    }
}

/* True if any of them writes. */
static bool write_calls(irx_medium *medium, irx__etcd_txn *txn)
{
    irx__etcd_batch *batch = &medium->batch;
    bool any = false;
    for (irx__etcd_seat *mine = batch->waiting.first; mine && !is_full(batch, txn->items, txn);
         mine = mine->next) {
        if (mine->is_routine || collides(batch, mine)) {
            continue;
        }
        const irx__call *call = mine->calls.first;
        add_part(medium, mine, txn->items);
        any = any || writes(mine);
        batch->lists = batch->lists || (!writes(mine) && irx__etcd_asks_others(&call->op));
        irx__etcd_write_call(medium, mine, txn);
    }
    batch->items = txn->items;
    return any;
}

/* Calls that contend for a key go ahead again and again, so renewals have every other turn. */
static bool renews_next(const irx__etcd_batch *batch)
{
    const irx__etcd_seat *mine = batch->waiting.first;
    while (!batch->is_routine && !mine->is_routine && mine->next) {
        mine = mine->next;
    }
    return mine->is_routine;
}

static void write_batch(irx_medium *medium, irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    irx__etcd_key(medium, "epoch", "", key);
    irx__etcd_if_revision(txn, key, medium->epoch_revision);
    medium->batch.count = 0;
    medium->batch.lists = false;
    medium->batch.is_routine = renews_next(&medium->batch);
    if (medium->batch.is_routine) {
        write_renewals(medium, txn);
        return;
    }
    irx__etcd_then(txn);
    const bool any_writes = write_calls(medium, txn);
    if (medium->batch.lists) {
        irx__etcd_key(medium, "news/process/", "", key);
        irx__etcd_list(txn, key);
    }
    /* etcd's quota overlooks nested transactions, and would let us fill its disk. It does count a
     * change in the other branch, which is only taken when the epoch has changed. */
    if (any_writes) {
        irx__etcd_else(txn);
        irx__etcd_key(medium, "quota", "", key);
        irx__etcd_put(txn, key, (irx__etcd_bytes){"", 0}, 0);
    }
}

static void on_flush(struct ev_loop *loop, ev_timer *flush, int events)
{
    irx_medium *medium = flush->data;
    irx__etcd_lane *lane = &medium->lanes[IRX_ETCD_COMMAND];
    irx__etcd_txn txn;
    (void)loop;
    (void)events;
    if (medium->batch.is_sent || !medium->batch.waiting.first || !lane->is_ready) {
        return;
    }
    irx__http_request *request = calloc(1, sizeof *request);
    if (!request || !irx__etcd_txn_begin(&txn)) {
        free(request);
        irx__etcd_fail(lane, IRX_ENOMEM, "out of memory for an operation");
        return;
    }
    write_batch(medium, &txn);
    request->answer = answered;
    medium->batch.is_sent = true;
    char *body = irx__etcd_txn_end(&txn) ? txn.text : NULL;
    irx__etcd_send(lane, request, "/v3/kv/txn", body, txn.length);
}

void irx__etcd_batch_init(irx_medium *medium)
{
    irx__etcd_batch *batch = &medium->batch;
    batch->items_max = IRX__ETCD_ITEMS_MAX;
    ev_init(&batch->flush, on_flush);
    ev_set_priority(&batch->flush, EV_MINPRI);
    batch->flush.data = medium;
}

void irx__etcd_batch_end(irx_medium *medium)
{
    medium->batch.is_sent = false;
    ev_clear_pending(medium->server.config.loop, &medium->batch.flush);
}
