/* Sends what the seats have to ask, in one transaction at a time. The gateway takes the requests of a
 * connection one after the other and waits for the disk after each, so whatever gathers meanwhile
 * travels together:
 *
 *     if the epoch is the one we know: readings, a nested transaction for each change, the presences
 *
 * The seats of one election share a reading, and their JOINs and LEAVEs share a change.
 *
 * Routine renewals have batches of their own, without nesting, which cost etcd far less. They stand or
 * fall together; those that fell go the other way.
 *
 * Decides what fits into a batch. It must never send anything twice that may have been applied. */
#include "medium/etcd/internal.h"
#include "os/libc.h"

#include <stdlib.h>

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
    if (mine->is_sent) {
        IRX__QUEUE_REMOVE(&medium->batch.sent, mine);
    }
    mine->is_waiting = mine->is_sent = false;
}

/* The next seat of the batch, which leaves it; null after the last. */
static irx__etcd_seat *take_sent(irx_medium *medium)
{
    irx__etcd_seat *mine = medium->batch.sent.first;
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
    for (irx__etcd_seat *mine = take_sent(medium); mine; mine = take_sent(medium)) {
        if (mended) {
            irx__etcd_enqueue(medium, mine, true);
        } else {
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
    for (irx__etcd_seat *mine = take_sent(medium); mine; mine = take_sent(medium)) {
        answer->first = mine->first;
        irx__etcd_call_answered(medium, mine, answer, &present);
    }
    free(present.all);
}

/* The renewal of a steady lease is routine only with a beacon. */
static bool renews(const irx__etcd_batch *batch)
{
    for (const irx__etcd_seat *mine = batch->sent.first; mine; mine = mine->next) {
        const irx__call *call = mine->calls.first;
        if (call && !call->is_send && call->op.kind == IRX_OP_RENEW) {
            return true;
        }
    }
    return false;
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
        if (renews(&medium->batch)) {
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
    return writes(mine) && mine->table->written_in == batch->number;
}

/* Can one part serve the first calls of both? */
static bool goes_with(const irx__etcd_seat *mine, const irx__etcd_seat *other)
{
    const irx__call *call = mine->calls.first, *its = other->calls.first;
    if (other->table != mine->table || call->is_send || its->is_send ||
        other->is_guess != mine->is_guess) {
        return false;
    }
    return mine->is_guess
               ? irx__etcd_is_edit(&call->op) && irx__etcd_is_edit(&its->op)
               : irx__etcd_shares_reading(&call->op) && irx__etcd_shares_reading(&its->op);
}

static bool is_full(const irx__etcd_batch *batch, size_t items, const irx__etcd_txn *txn)
{
    return batch->count > 0 &&
           (items + IRX__ETCD_CALL_ITEMS + RESERVED > batch->items_max || ftell(txn->to) > BYTES);
}

static void add_seat(irx_medium *medium, irx__etcd_seat *mine, size_t first)
{
    irx__etcd_batch *batch = &medium->batch;
    irx__etcd_dequeue(medium, mine);
    IRX__QUEUE_APPEND(&batch->sent, mine);
    mine->is_sent = true;
    mine->first = first;
    if (writes(mine)) {
        mine->table->written_in = batch->number;
    } else if (irx__etcd_asks_others(&mine->calls.first->op)) {
        batch->lists = true;
    }
}

/* Begins a part with this seat and all that go with it, so that the seats are answered in the order of
 * the items and a shared table never goes back. Returns the next seat that still waits. */
static irx__etcd_seat *add_part(irx_medium *medium, irx__etcd_seat *mine, size_t first)
{
    irx__etcd_seat *after = mine->next;
    medium->batch.count++;
    add_seat(medium, mine, first);
    for (irx__etcd_seat *other = after, *next; other && mine->table->seats > 1; other = next) {
        next = other->next;
        if (goes_with(mine, other)) {
            after = other == after ? next : after;
            add_seat(medium, other, first);
        }
    }
    return after;
}

static void write_renewals(irx_medium *medium, irx__etcd_txn *txn)
{
    irx__etcd_batch *batch = &medium->batch;
    size_t items = 0;
    irx_id beacon = {0};
    for (irx__etcd_seat *mine = batch->waiting.first, *next; mine && !is_full(batch, items, txn);
         mine = next) {
        next = mine->next;
        if (mine->is_routine && !collides(batch, mine)) {
            next = add_part(medium, mine, 0);
            items += 1u + mine->is_hinted + mine->effect.beats;
            irx__etcd_write_conditions(medium, mine, &mine->calls.first->op, txn);
            irx__etcd_if_beacon(medium, mine, &beacon, txn);
        }
    }
    irx__etcd_then(txn);
    for (irx__etcd_seat *mine = batch->sent.first; mine; mine = mine->next) {
        mine->first = txn->items;
        irx__etcd_write_guess(medium, mine, &mine->calls.first->op, txn);
    }
}

/* Does an edit of this election wait for its reading? */
static bool has_unread_edit(const irx__etcd_batch *batch, const irx__etcd_table *table)
{
    for (const irx__etcd_seat *other = batch->waiting.first; other; other = other->next) {
        if (other->table == table && !writes(other) && irx__etcd_is_edit(&other->calls.first->op)) {
            return true;
        }
    }
    return false;
}

/* A write sends the whole table, so it waits for one batch in which further edits are read. Otherwise
 * two groups would take turns to read and to write, and never merge. */
static bool defers(const irx__etcd_batch *batch, const irx__etcd_seat *mine)
{
    irx__etcd_table *table = mine->table;
    if (!mine->is_guess || !irx__etcd_is_edit(&mine->calls.first->op) || table->seats == 1) {
        return false;
    }
    if (table->deferred_in == 0 && has_unread_edit(batch, table)) {
        table->deferred_in = batch->number;
    }
    return table->deferred_in == batch->number;
}

/* True if any of them writes. */
static bool write_calls(irx_medium *medium, irx__etcd_txn *txn)
{
    irx__etcd_batch *batch = &medium->batch;
    bool any = false;
    for (irx__etcd_seat *mine = batch->waiting.first, *next;
         mine && !is_full(batch, txn->items, txn); mine = next) {
        next = mine->next;
        if (!mine->is_routine && !collides(batch, mine) && !defers(batch, mine)) {
            next = add_part(medium, mine, txn->items);
            any = any || writes(mine);
            irx__etcd_write_call(medium, mine, txn);
        }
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
    medium->batch.number++;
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
