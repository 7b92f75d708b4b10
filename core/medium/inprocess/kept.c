/* Decides nothing but what the ledger's rules say of the record, and the table's of its rows. It
 * must never look at a file or a connection: whether a process is present is the store's
 * to know. */
#include "medium/inprocess/kept.h"

#include "base/error.h"
#include "medium/seat.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>

static bool is_present(const irx__kept_store *store, irx_id process)
{
    return !irx_id_none(process) && store->is_present(store->store, process);
}

/* ---- the member table ------------------------------------------------------------------------ */

/* STRIKE: true if a row went. A row without a presence can not be seen to end. */
static bool strike(irx__table *table, const irx__kept_store *store)
{
    size_t before = table->count;
    for (size_t i = table->count; i-- > 0;) {
        if (!irx_id_none(table->rows[i].process) && !is_present(store, table->rows[i].process)) {
            irx__table_remove(table, table->rows[i].session);
        }
    }
    return table->count != before;
}

/* By which the others see something else than before. */
static bool is_seen(irx_op_kind kind)
{
    return kind == IRX_OP_CLAIM || kind == IRX_OP_CLAIM_IF_GONE || kind == IRX_OP_RELEASE ||
           kind == IRX_OP_PUBLISH || kind == IRX_OP_FORGET;
}

static int apply_table(irx__table *table, const irx_seat *seat, const irx_op *op,
                       const irx__kept_store *store, irx_result *result, irx__kept_effect *effect,
                       irx_error *why)
{
    const irx__joiner who = {op->process, seat->label, seat->meta, seat->meta_length};
    bool changed = false;
    int code = 0;
    switch (op->kind) {
    case IRX_OP_JOIN:
        code = irx__table_join(table, op, &who, store->max_members, &result->join, &changed, why);
        effect->pushes = changed && op->push;
        break;
    case IRX_OP_LEAVE: changed = effect->pushes = irx__table_remove(table, op->session); break;
    case IRX_OP_STRIKE: changed = effect->pushes = strike(table, store); break;
    case IRX_OP_RELEASE:
        changed = op->leave && irx__table_remove(table, op->session);
        effect->pushes = effect->pushes || changed;
        break;
    case IRX_OP_CLAIM_IF_GONE:
        changed = result->status == IRX_RESULT_OK && irx__table_remove(table, op->expected.session);
        break;
    default: break;
    }
    effect->rows = changed;
    return code;
}

/* ---- an operation ---------------------------------------------------------------------------- */

static void refuse(irx_result *result, irx_outcome status, irx_error *why, const irx_seat *seat)
{
    result->status = status;
    result->error_code =
        irx__error_set(why, IRX_ENOMEM, "out of memory for the data of '%s'", seat->name);
}

/* Room for a value of any length: one of no bytes is a value too. */
static void *copy_value(const void *bytes, size_t length)
{
    void *copy = malloc(length + 1);
    if (copy && length > 0) {
        memcpy(copy, bytes, length);
    }
    return copy;
}

static void keep_value(irx__kept *kept, void *value, size_t length)
{
    free(kept->value);
    kept->value = value;
    kept->value_length = length;
}

void irx__kept_operate(irx__kept *kept, const irx_seat *seat, const irx_op *op,
                       const irx__kept_store *store, irx_result *result, irx__kept_effect *effect,
                       irx_error *why)
{
    irx__ledger *ledger = &kept->ledger;
    const irx__ledger_facts facts = {
        .epoch = store->epoch,
        .unix_ms = irx__clock_wall_ns() / 1000000,
        .label = seat->label,
        .process = op->process,
        .sender_present = is_present(store, op->process),
        .holder_gone = ledger->has_record && !is_present(store, ledger->record.process),
        .deserted = kept->table.count == 0,
    };
    *effect = (irx__kept_effect){0};
    void *value = op->kind == IRX_OP_PUBLISH ? copy_value(op->data, op->length) : NULL;
    if (op->kind == IRX_OP_PUBLISH && !value) {
        irx__ledger_answer(ledger, op, IRX_RESULT_FAILED, store->epoch, result);
        refuse(result, IRX_RESULT_FAILED, why, seat);
        return;
    }
    irx_outcome status = irx__ledger_apply(ledger, op, &facts, &effect->record);
    if (value && effect->record) {
        keep_value(kept, value, op->length);
    } else {
        free(value);
    }
    if (op->kind == IRX_OP_FORGET && effect->record) {
        irx__kept_free(kept);
    }
    irx__ledger_answer(ledger, op, status, store->epoch, result);
    effect->pushes = effect->record && is_seen(op->kind);
    effect->beats = effect->record && op->kind == IRX_OP_RENEW &&
                    ledger->record.protocol == IRX_PROTOCOL_QUORUM;
    if (status == IRX_RESULT_EPOCH) {
        return;
    }
    result->error_code = apply_table(&kept->table, seat, op, store, result, effect, why);
    if (result->error_code != 0) {
        result->status = IRX_RESULT_FAILED;
    }
}

void irx__kept_hand(const irx__kept *kept, irx_seat *seat, irx_result *result, irx_error *why)
{
    irx_version version = kept->ledger.record.value;
    bool newer = kept->ledger.has_record && irx__version_is_newer(version, seat->value_version);
    void *value = newer ? copy_value(kept->value, kept->value_length) : NULL;
    if (irx__seat_take_table(seat, &kept->table) != 0 || (newer && !value)) {
        refuse(result, IRX_RESULT_UNKNOWN, why, seat);
    }
    if (value) {
        irx__seat_take_value(seat, version, value, kept->value_length);
    }
}

size_t irx__kept_beat(const irx__kept *kept, const irx_op *op,
                      unsigned char bytes[IRX_MESSAGE_HEADER_MAX])
{
    const irx_record *record = &kept->ledger.record;
    const irx_message beat = {
        .kind = IRX_MESSAGE_BEAT,
        .from = op->session,
        .presence = irx_presence_digest(op->process),
        .token = {record->term, record->incarnation},
        .beat = record->beat,
        .hold_ns = record->hold_ns,
    };
    return irx_message_encode(&beat, bytes, IRX_MESSAGE_HEADER_MAX);
}

void irx__kept_free(irx__kept *kept)
{
    irx__table_free(&kept->table);
    free(kept->value);
    *kept = (irx__kept){0};
}
