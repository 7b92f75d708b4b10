/* Keeps one member table per election, however many seats this process has there. An answer brings
 * the rows once, and names their version to the other seats. This file must never give a seat another
 * version than its answer names. */
#include "medium/postgres/internal.h"

#include <string.h>

bool irx__pg_table_keep(irx__pg_table *table, irx__answer *answer)
{
    if (!answer->has_members) {
        return true;
    }
    irx__shared_table *members =
        irx__shared_table_new(answer->members, answer->member_count, answer->metas);
    if (!members) {
        return false;
    }
    answer->members = NULL;
    answer->metas = NULL;
    answer->has_members = false;
    irx__shared_table_drop(table->members);
    table->members = members;
    memcpy(table->version, answer->version, sizeof table->version);
    table->is_stored = strcmp(table->version, "0") != 0;
    return true;
}

bool irx__pg_table_hand(const irx__pg_table *table, const irx__answer *answer, irx_seat *seat)
{
    if (answer->version[0] == '\0') {
        return true;
    }
    if (!table->members) { /* a question without a version says 0: nobody has ever joined */
        const bool is_empty = strcmp(answer->version, "0") == 0;
        if (is_empty && seat->member_count > 0) { /* its rows are an earlier connection's */
            irx__seat_take_members(seat, NULL, 0, NULL);
        }
        return is_empty;
    }
    if (strcmp(answer->version, table->version) != 0) {
        return false;
    }
    irx__seat_share_members(seat, table->members);
    return true;
}

void irx__pg_table_forget(irx__pg_table *table)
{
    irx__shared_table_drop(table->members);
    *table = (irx__pg_table){0};
}
