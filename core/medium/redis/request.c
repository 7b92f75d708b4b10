/* Sends operations. Decides which share a call of their script (scripts/batch.lua): those of one
 * kind that different elections submit in one round of the loop. All keys of a medium are in one
 * slot of a cluster, so any may go together. It must never let anything overtake an operation of its own
 * election, nor hold one back beyond that round. */
#include "medium/redis/request.h"

#include "ledger/ledger.h"
#include "medium/redis/arguments.h"
#include "medium/redis/poll.h"
#include "medium/redis/target.h"
#include "os/clock.h"

#include <stdio.h>
#include <stdlib.h>

/* READ, STRIKE: all that the seat has is as its record says, the bytes of the value too. */
static bool may_be_brief(const irx_seat *seat, const irx_op *op)
{
    const irx__redis_seat *mine = seat->data;
    const irx_record *record = &mine->last.record;
    switch (op->kind) {
    case IRX_OP_READ:
    case IRX_OP_STRIKE:
        return mine->known && !irx__version_is_newer(record->value, seat->value_version);
    case IRX_OP_RENEW:
        return mine->known && irx_id_equal(record->incarnation, op->incarnation) &&
               record->term == op->term && irx_id_equal(record->session, op->session);
    default: return false;
    }
}

static unsigned replicas_of(const irx_medium *medium)
{
    return irx__redis_target_of(medium->server.config.url)->replicas;
}

/* Behind the operation, on the same connection: the answer counts the replicas that have all that the
 * server held then, since the script has written something in any case. Half of the time is left for it
 * to arrive. */
void irx__redis_ask_replicas(irx_medium *medium, int64_t deadline_ns)
{
    if (replicas_of(medium) == 0) {
        return;
    }
    char count[12], limit_ms[24];
    int64_t left_ms = (deadline_ns - irx__clock_boot_ns()) / 2 / 1000000;
    snprintf(count, sizeof count, "%u", replicas_of(medium));
    snprintf(limit_ms, sizeof limit_ms, "%lld",
             left_ms > 0 ? (long long)left_ms : 1); /* 0: for ever */
    irx__redis_say(irx__redis_command(medium), NULL,
                   (const char *const[]){"WAIT", count, limit_ms, NULL});
}

static void write_call(irx__redis_arguments *to, const irx_medium *medium, irx__redis_op *request)
{
    const irx__redis_seat *mine = request->seat->data;
    request->may_be_brief = may_be_brief(request->seat, &request->op);
    request->base.paired = replicas_of(medium) > 0;
    irx__redis_arguments_of(to, medium, request->seat, &request->op,
                            request->may_be_brief ? &mine->last.record : NULL);
}

void irx__redis_send_op(irx_medium *medium, irx__redis_op *request)
{
    const irx__redis_seat *mine = request->seat->data;
    const int64_t deadline_ns = request->op.deadline_ns; /* the request is given away */
    request->is_batched = false;
    request->is_poll = request->is_poll && may_be_brief(request->seat, &request->op) &&
                       (replicas_of(medium) == 0 || request->op.beat_only);
    if (request->is_poll) {
        irx__redis_send_poll(irx__redis_command(medium), &request->base, mine->key,
                             request->op.beat_only);
        return;
    }
    irx__redis_arguments to;
    write_call(&to, medium, request);
    irx__redis_send(irx__redis_command(medium), &request->base, to.count, to.list, to.lengths);
    irx__redis_ask_replicas(medium, deadline_ns);
}

/* ---- batches --------------------------------------------------------------------------------- */

static irx__redis_table *table_of(const irx_seat *seat)
{
    return ((const irx__redis_seat *)seat->data)->table;
}

/* False without memory; nothing was taken then. */
static bool send_together(irx_medium *medium, irx__redis_op *const *requests, size_t count)
{
    irx__redis_arguments *calls = malloc(count * sizeof *calls);
    irx__redis_joined *joined = calls ? malloc(sizeof *joined) : NULL;
    if (!joined) {
        free(calls);
        return false;
    }
    int64_t deadline_ns = IRX_NEVER;
    for (size_t i = 0; i < count; i++) {
        write_call(&calls[i], medium, requests[i]);
        requests[i]->is_batched = true;
        requests[i]->is_poll = false;
        if (requests[i]->op.deadline_ns < deadline_ns) {
            deadline_ns = requests[i]->op.deadline_ns;
        }
    }
    irx__redis_join_arguments(joined, calls, count, requests[0]->op.kind);
    irx__redis_connection *connection = irx__redis_command(medium);
    requests[0]->base.sharers = count;
    irx__redis_send(connection, &requests[0]->base, joined->count, joined->list, joined->lengths);
    for (size_t i = 1; i < count; i++) {
        irx__redis_await(connection, &requests[i]->base);
    }
    irx__redis_ask_replicas(medium, deadline_ns);
    free(joined);
    free(calls);
    return true;
}

static size_t empty(irx__redis_batch *batch)
{
    const size_t count = batch->count;
    for (size_t i = 0; i < count; i++) {
        table_of(batch->requests[i]->seat)->is_gathered = false;
    }
    batch->count = 0;
    return count;
}

static void send_batch(irx_medium *medium, irx__redis_batch *batch)
{
    const size_t count = empty(batch);
    if (count > 1 && send_together(medium, batch->requests, count)) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        irx__redis_send_op(medium, batch->requests[i]);
    }
}

static void send_batches(irx_medium *medium)
{
    send_batch(medium, &medium->batches[IRX_OP_RENEW]);
    for (int kind = 0; kind < IRX_OP_KINDS; kind++) {
        send_batch(medium, &medium->batches[kind]);
    }
}

static void on_gathered(struct ev_loop *loop, ev_timer *watcher, int events)
{
    (void)loop;
    (void)events;
    send_batches(watcher->data);
}

/* A batch has one epoch, and as many arguments for each election. */
static bool goes_with(const irx_op *op, const irx_op *first)
{
    return irx_id_equal(op->epoch, first->epoch) && op->protocol == first->protocol &&
           op->list_changed == first->list_changed;
}

void irx__redis_gather(irx_medium *medium, irx__redis_op *request)
{
    irx__redis_batch *batch = &medium->batches[request->op.kind];
    if (batch->count == IRX_REDIS_BATCH_MAX ||
        (batch->count > 0 && !goes_with(&request->op, &batch->requests[0]->op))) {
        send_batch(medium, batch);
    }
    batch->requests[batch->count++] = request;
    table_of(request->seat)->is_gathered = true;
    ev_feed_event(medium->server.config.loop, &medium->gathered, EV_TIMER);
}

void irx__redis_keep_order(irx_medium *medium, const irx_seat *seat)
{
    if (table_of(seat)->is_gathered) {
        send_batches(medium);
    }
}

static void drop(irx__redis_batch *batch)
{
    for (size_t left = empty(batch); left > 0; left--) {
        free(batch->requests[left - 1]);
    }
}

void irx__redis_drop_batches(irx_medium *medium)
{
    for (int kind = 0; kind < IRX_OP_KINDS; kind++) {
        drop(&medium->batches[kind]);
    }
    ev_clear_pending(medium->server.config.loop, &medium->gathered);
}

void irx__redis_batches_init(irx_medium *medium)
{
    ev_init(&medium->gathered, on_gathered);
    medium->gathered.data = medium;
}
