/* Hands what an answer brought to a seat: the member table, the published value. Decides which of
 * two values is the newer one; it must never keep what was replaced. */
#include "medium/seat.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

bool irx__op_brings_value(irx_op_kind kind, irx_outcome status)
{
    const bool is_claim = kind == IRX_OP_CLAIM || kind == IRX_OP_CLAIM_IF_GONE;
    return kind == IRX_OP_READ || kind == IRX_OP_JOIN || kind == IRX_OP_STRIKE ||
           (status == IRX_RESULT_OK ? is_claim : kind == IRX_OP_PUBLISH);
}

bool irx__op_changes_rows(irx_op_kind kind)
{
    return kind == IRX_OP_JOIN || kind == IRX_OP_LEAVE || kind == IRX_OP_STRIKE;
}

bool irx__op_needs_record(irx_op_kind kind)
{
    return !irx__op_changes_rows(kind) && kind != IRX_OP_FORGET;
}

int irx__member_order(const void *left, const void *right)
{
    const irx_member *a = left;
    const irx_member *b = right;
    if (a->join != b->join) {
        return a->join < b->join ? -1 : 1;
    }
    if (a->session.hi != b->session.hi) {
        return a->session.hi < b->session.hi ? -1 : 1;
    }
    return a->session.lo < b->session.lo ? -1 : a->session.lo > b->session.lo;
}

irx__shared_table *irx__shared_table_new(irx_member *rows, size_t count, char *metas)
{
    irx__shared_table *table = malloc(sizeof *table);
    if (!table) {
        return NULL;
    }
    for (size_t i = 1; i < count; i++) {
        if (irx__member_order(&rows[i - 1], &rows[i]) > 0) {
            qsort(rows, count, sizeof *rows, irx__member_order);
            break;
        }
    }
    atomic_init(&table->users, 1);
    table->rows = rows;
    table->count = count;
    table->omitted = 0;
    table->metas = metas;
    return table;
}

void irx__shared_table_drop(irx__shared_table *table)
{
    if (table && atomic_fetch_sub(&table->users, 1) == 1) {
        free(table->rows);
        free(table->metas);
        free(table);
    }
}

void irx__seat_drop_members(irx_seat *seat)
{
    if (seat->shared) {
        irx__shared_table_drop(seat->shared);
    } else {
        free(seat->members);
        free(seat->metas);
    }
    seat->shared = NULL;
    seat->members = NULL;
    seat->member_count = 0;
    seat->metas = NULL;
}

void irx__seat_take_members(irx_seat *seat, irx_member *members, size_t count, char *metas)
{
    irx__seat_drop_members(seat);
    seat->members = members;
    seat->member_count = count;
    seat->metas = metas;
    seat->members_changed = true;
}

void irx__seat_share_members(irx_seat *seat, irx__shared_table *table)
{
    if (seat->shared != table) {
        atomic_fetch_add(&table->users, 1);
        irx__seat_take_members(seat, table->rows, table->count, table->metas);
        seat->shared = table;
    }
}

irx__shared_table *irx__seat_hold_members(irx_seat *seat)
{
    if (!seat->shared) {
        seat->shared = irx__shared_table_new(seat->members, seat->member_count, seat->metas);
    }
    if (seat->shared) {
        atomic_fetch_add(&seat->shared->users, 1);
    }
    return seat->shared;
}

void irx__seat_take_value(irx_seat *seat, irx_version version, void *value, size_t length)
{
    if (!irx__version_is_newer(version, seat->value_version)) {
        free(value);
        return;
    }
    free(seat->value);
    seat->value = value;
    seat->value_length = length;
    seat->value_version = version;
    seat->value_changed = true;
}

int irx__seat_take_table(irx_seat *seat, const irx__table *table)
{
    irx_member *rows;
    char *metas;
    if (irx__table_equals(table, seat->members, seat->member_count, seat->metas)) {
        return 0;
    }
    if (irx__table_copy(table, &rows, &metas) != 0) {
        return IRX_ENOMEM;
    }
    irx__seat_take_members(seat, rows, table->count, metas);
    return 0;
}
