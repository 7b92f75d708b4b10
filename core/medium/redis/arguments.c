/* Writes an operation as the arguments of its script, in the order that the script's head names. It
 * decides nothing, and must never read a reply: what the sender knows already comes in. */
#include "medium/redis/arguments.h"

#include "base/error.h"
#include "engine/session.h"
#include "medium/redis/target.h"
#include "medium/server/record.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static void add_bytes(irx__redis_arguments *to, const void *bytes, size_t length)
{
    assert(to->count < IRX_REDIS_ARGUMENTS_MAX);
    to->list[to->count] = length > 0 ? bytes : "";
    to->lengths[to->count] = length;
    to->count++;
}

static void add_text(irx__redis_arguments *to, const char *text)
{
    add_bytes(to, text, strlen(text));
}

static void add_id(irx__redis_arguments *to, irx_id id)
{
    assert(to->id_count < IRX_REDIS_IDS_MAX);
    add_text(to, irx__id_text(id, to->ids[to->id_count++]));
}

static void add_number(irx__redis_arguments *to, uint64_t number)
{
    assert(to->number_count < IRX_REDIS_NUMBERS_MAX);
    char *digits = to->numbers[to->number_count++];
    snprintf(digits, sizeof to->numbers[0], "%" PRIu64, number);
    add_text(to, digits);
}

static void add_flag(irx__redis_arguments *to, bool flag)
{
    add_text(to, flag ? "1" : "0");
}

static void add_settings(irx__redis_arguments *to, const irx_op *op)
{
    add_text(to, irx__protocol_text(op->protocol));
    add_text(to, irx__takeover_text(op->takeover));
}

/* Their sessions, one after another. */
static void add_voters(irx__redis_arguments *to, const irx_op *op)
{
    assert(op->voter_count <= IRX_VOTERS_MAX);
    to->voters[0] = '\0';
    for (uint32_t i = 0; i < op->voter_count; i++) {
        irx_id_print(op->voters[i], to->voters + (size_t)32 * i);
    }
    add_text(to, to->voters);
}

static void add_version(irx__redis_arguments *to, irx_version version)
{
    snprintf(to->version, sizeof to->version, "%" PRIu64 "/%" PRIu64, version.term, version.index);
    add_text(to, to->version);
}

static void add_claim(irx__redis_arguments *to, const irx_op *op, const irx_seat *seat)
{
    add_id(to, irx__random_id());
    add_id(to, op->incarnation);
    add_number(to, op->term);
    add_flag(to, op->first_term);
    add_id(to, op->session);
    add_id(to, op->process);
    add_text(to, seat->label);
    add_number(to, op->beat);
    add_number(to, (uint64_t)op->hold_ns);
    add_settings(to, op);
    add_id(to, op->expected.incarnation);
    add_number(to, op->expected.term);
    add_id(to, op->expected.session);
    add_number(to, op->expected.beat);
    add_id(to, op->successor);
    add_version(to, seat->value_version);
    add_flag(to, op->if_expired);
    add_flag(to, op->if_absent);
    if (op->by_votes) {
        add_voters(to, op);
    }
}

/* As scripts/copy.lua compares it: key, beat. */
static void add_copy(irx__redis_arguments *to, const irx_record *copy)
{
    to->copy[0] = '\0';
    if (copy) {
        char incarnation[33];
        char session[33];
        char process[33];
        snprintf(to->copy, sizeof to->copy,
                 "%s/%" PRIu64 "/%s/%s/%" PRId64 "/%d/%" PRIu64 "/%" PRIu64 "/%" PRIu64,
                 irx__id_text(copy->incarnation, incarnation), copy->term,
                 irx__id_text(copy->session, session), irx__id_text(copy->process, process),
                 copy->hold_ns, copy->presence_seen, copy->list, copy->value.term,
                 copy->value.index);
    }
    add_text(to, to->copy);
    add_number(to, copy ? copy->beat : 0);
}

/* What the store tells everybody when it has taken this renewal. */
static void add_beat(irx__redis_arguments *to, const irx_op *op)
{
    const irx_message beat = {
        .kind = IRX_MESSAGE_BEAT,
        .from = op->session,
        .presence = irx_presence_digest(op->process),
        .token = {.term = op->term, .incarnation = op->incarnation},
        .beat = op->beat,
        .hold_ns = op->hold_ns,
    };
    size_t length = irx_message_encode(&beat, to->beat, sizeof to->beat);
    assert(length > 0);
    add_bytes(to, to->beat, length);
}

/* A presence that was not seen yet has to be looked for, and a quorum's beat to be pushed. */
static bool changes_beat_alone(const irx_op *op, const irx_record *copy)
{
    return op->beat > copy->beat && (copy->presence_seen || irx__session_is_steady(op->session)) &&
           irx_id_equal(op->process, copy->process) && op->hold_ns == copy->hold_ns &&
           irx_id_equal(op->epoch, copy->epoch) && op->protocol != IRX_PROTOCOL_QUORUM &&
           copy->protocol != IRX_PROTOCOL_QUORUM;
}

static void add_renew(irx__redis_arguments *to, const irx_op *op, const irx_record *copy)
{
    add_id(to, op->incarnation);
    add_number(to, op->term);
    add_id(to, op->session);
    add_number(to, op->beat);
    add_number(to, (uint64_t)op->hold_ns);
    add_id(to, op->process);
    if (copy) {
        add_version(to, copy->value);
    } else {
        add_text(to, "");
    }
    if (copy && changes_beat_alone(op, copy)) {
        add_number(to, copy->beat);
    } else {
        add_text(to, "");
    }
    if (op->protocol == IRX_PROTOCOL_QUORUM) {
        add_beat(to, op);
        add_number(to, op->list);
        if (op->list_changed) {
            add_voters(to, op);
        }
    }
}

/* A seat that has its table to itself sends one request at a time, which names the version it has. */
static void add_reader(irx__redis_arguments *to, const irx_medium *medium, const irx_seat *seat,
                       const irx_op *op)
{
    const irx__redis_seat *mine = seat->data;
    if (irx__redis_takes_front(seat)) {
        to->reader[0] = '?';
        irx_id_print(op->session, to->reader + 1);
        add_text(to, to->reader);
    } else {
        add_id(to, mine->table->seats > 1 ? medium->reader : (irx_id){0, 0});
    }
}

/* Spares a STRIKE the scan of a small table, as the census does for a large one. */
static void add_processes(irx__redis_arguments *to, const irx_seat *seat)
{
    const irx__shared_table *rows = ((const irx__redis_seat *)seat->data)->table->rows;
    const bool is_small = rows && rows->omitted == 0 && rows->count <= IRX_REDIS_PROCESSES_MAX;
    size_t length = 0;
    for (size_t i = 0; is_small && i < rows->count; i++) {
        if (!irx_id_none(rows->rows[i].process)) {
            irx_id_print(rows->rows[i].process, to->processes + length);
            length += 32;
            to->processes[length++] = ' ';
        }
    }
    add_bytes(to, to->processes, length);
}

static void add_join(irx__redis_arguments *to, const irx_medium *medium, const irx_seat *seat,
                     const irx_op *op)
{
    add_text(to, irx__redis_table_version(seat));
    add_version(to, seat->value_version);
    add_id(to, op->session);
    add_number(to, op->join);
    add_id(to, op->process);
    add_flag(to, op->candidate);
    add_text(to, seat->label);
    add_bytes(to, seat->meta, seat->meta_length);
    add_flag(to, op->push);
    add_number(to, medium->server.config.max_members);
    add_reader(to, medium, seat, op);
}

static void add_operation(irx__redis_arguments *to, const irx_medium *medium, const irx_seat *seat,
                          const irx_op *op, const irx_record *copy)
{
    switch (op->kind) {
    case IRX_OP_READ:
    case IRX_OP_STRIKE:
        add_copy(to, copy);
        add_text(to, irx__redis_table_version(seat));
        add_version(to, seat->value_version);
        add_reader(to, medium, seat, op);
        if (op->kind == IRX_OP_STRIKE) {
            add_processes(to, seat);
        }
        break;
    case IRX_OP_CREATE:
        add_id(to, irx__random_id());
        add_id(to, op->incarnation);
        add_settings(to, op);
        break;
    case IRX_OP_JOIN: add_join(to, medium, seat, op); break;
    case IRX_OP_LEAVE: /* changes must not be sent against a front */
        add_text(to, irx__redis_takes_front(seat) ? "" : irx__redis_table_version(seat));
        add_id(to, op->session);
        break;
    case IRX_OP_CLAIM:
    case IRX_OP_CLAIM_IF_GONE: add_claim(to, op, seat); break;
    case IRX_OP_RENEW: add_renew(to, op, copy); break;
    case IRX_OP_RELEASE:
        add_id(to, op->incarnation);
        add_number(to, op->term);
        add_id(to, op->session);
        add_id(to, op->successor);
        add_flag(to, op->leave);
        break;
    case IRX_OP_PUBLISH:
        add_id(to, op->incarnation);
        add_number(to, op->term);
        add_id(to, op->session);
        add_bytes(to, op->data, op->length);
        add_version(to, seat->value_version);
        if (op->version.term > 0) {
            add_number(to, op->version.term);
            add_number(to, op->version.index);
        }
        break;
    case IRX_OP_FORGET: break;
    }
}

/* All that a script may touch: a cluster, and servers that are only like Redis, have to know. */
static void add_keys(irx__redis_arguments *to, const irx_medium *medium,
                     const irx__redis_seat *mine)
{
    const char *record = mine->key;
    bool for_replicas = irx__redis_target_of(medium->server.config.url)->replicas > 0;
    snprintf(to->keys[0], sizeof to->keys[0], "%s:members", record);
    snprintf(to->keys[1], sizeof to->keys[1], "%s:replicas", medium->space);
    snprintf(to->keys[2], sizeof to->keys[2], "%s:log", record);
    add_text(to, for_replicas ? "5" : "4");
    add_text(to, record);
    add_text(to, to->keys[0]);
    add_text(to, medium->store_key);
    add_text(to, mine->lacks_log ? record : to->keys[2]);
    if (for_replicas) {
        add_text(to, to->keys[1]);
    }
}

void irx__redis_arguments_of(irx__redis_arguments *to, const irx_medium *medium,
                             const irx_seat *seat, const irx_op *op, const irx_record *copy)
{
    const irx__redis_seat *mine = seat->data;
    to->count = to->id_count = to->number_count = 0;
    add_text(to, "EVALSHA");
    add_text(to, medium->shas[op->kind]);
    add_keys(to, medium, mine);
    add_text(to, medium->space);
    add_id(to, op->epoch);
    to->own_at = to->count;
    add_operation(to, medium, seat, op, copy);
    add_text(to, medium->traits);
}

/* ---- batches --------------------------------------------------------------------------------- */

/* Places in a call, as add_keys writes it. */
enum { KEY_COUNT = 2, RECORD_KEY, MEMBERS_KEY, STORE_KEY, LOG_KEY };

static void join_range(irx__redis_joined *to, const irx__redis_arguments *call, int from, int end)
{
    for (int at = from; at < end; at++) {
        to->list[to->count] = call->list[at];
        to->lengths[to->count++] = call->lengths[at];
    }
}

void irx__redis_join_arguments(irx__redis_joined *to, const irx__redis_arguments *calls,
                               size_t count, irx_op_kind kind)
{
    const bool needs_members =
        kind != IRX_OP_RENEW && kind != IRX_OP_CREATE && kind != IRX_OP_CLAIM;
    const int keys_end = calls->own_at - 2, last = calls->count - 1;
    to->count = 0;
    join_range(to, calls, 0, keys_end);
    for (size_t i = 1; i < count; i++) {
        join_range(to, &calls[i], RECORD_KEY, needs_members ? STORE_KEY : MEMBERS_KEY);
        join_range(to, &calls[i], LOG_KEY, LOG_KEY + needs_members);
    }
    to->list[KEY_COUNT] = to->key_count;
    to->lengths[KEY_COUNT] =
        (size_t)snprintf(to->key_count, sizeof to->key_count, "%d", to->count - RECORD_KEY);
    join_range(to, calls, keys_end, last);
    for (size_t i = 1; i < count; i++) {
        assert(calls[i].count == calls->count);
        join_range(to, &calls[i], calls->own_at, last);
    }
    to->list[to->count] = to->traits;
    to->lengths[to->count++] = (size_t)snprintf(to->traits, sizeof to->traits, "%s BATCH %zu %d",
                                                calls->list[last], count, needs_members ? 3 : 1);
}
