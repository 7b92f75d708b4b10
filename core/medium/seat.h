/* What every medium does when an answer brings something newer for a seat. */
#ifndef IRX_SEAT_H
#define IRX_SEAT_H

#include "ledger/ledger.h"
#include "ledger/table.h"
#include "medium/medium.h"

/* A member table that several seats and rosters read. It never changes, and any thread may drop it. */
typedef struct irx__shared_table {
    _Atomic size_t users;
    irx_member *rows; /* in the order of irx__member_order */
    size_t count;
    size_t omitted; /* rows that the backend left out, see irx_seat.front_suffices */
    char *metas;
} irx__shared_table;

/* Compares two rows by join number, then by session, as qsort expects. */
int irx__member_order(const void *left, const void *right);

/* Takes what was malloc'ed, with the caller as its one user. Null without memory: nothing is taken. */
irx__shared_table *irx__shared_table_new(irx_member *rows, size_t count, char *metas);
/* The last user frees it. Null is fine. */
void irx__shared_table_drop(irx__shared_table *table);

/* Makes the seat a user of this table, unless it is one already. */
void irx__seat_share_members(irx_seat *seat, irx__shared_table *table);
/* Makes the caller a user of the seat's table. Null without memory. */
irx__shared_table *irx__seat_hold_members(irx_seat *seat);
/* Leaves the seat without a table. */
void irx__seat_drop_members(irx_seat *seat);

/* Does an answer of this kind and status carry the published value, where the seat has an older
 * one? Whoever published has it already. A new leader needs it before it starts to work. */
bool irx__op_brings_value(irx_op_kind kind, irx_outcome status);
bool irx__op_changes_rows(irx_op_kind kind);
/* JOIN, LEAVE and STRIKE are about the member table: they are OK without a record too. */
bool irx__op_needs_record(irx_op_kind kind);

/* Both take what was malloc'ed. A value that is not newer than the seat's is freed. */
void irx__seat_take_members(irx_seat *seat, irx_member *members, size_t count, char *metas);
void irx__seat_take_value(irx_seat *seat, irx_version version, void *value, size_t length);

/* Gives a seat a copy of the table, unless it has the same rows already. IRX_ENOMEM leaves the seat
 * as it was. */
int irx__seat_take_table(irx_seat *seat, const irx__table *table);

#endif
