/* Which seats share a copy of a member table, and for how long the copies and the server's note of
 * what it last sent (scripts/members.lua) can be relied on. */
#include "base/error.h"
#include "medium/redis/internal.h"

#include <stdlib.h>
#include <string.h>

void irx__redis_new_reader(irx_medium *medium)
{
    medium->reader = irx__random_id();
}

bool irx__redis_share_table(irx_medium *medium, irx_seat *seat)
{
    irx__redis_seat *mine = seat->data;
    for (const irx_seat *other = medium->server.seats.first; other && !mine->table;
         other = other->next) {
        if (other != seat && strcmp(other->name, seat->name) == 0) {
            mine->table = ((const irx__redis_seat *)other->data)->table;
        }
    }
    if (!mine->table) {
        mine->table = calloc(1, sizeof *mine->table);
        if (!mine->table) {
            return false;
        }
        IRX__QUEUE_APPEND(&medium->tables, mine->table);
    }
    mine->table->seats++;
    return true;
}

/* Once a process has the whole table, changes are cheaper than the front. */
bool irx__redis_takes_front(const irx_seat *seat)
{
    const irx__redis_seat *mine = seat->data;
    const irx__redis_table *table = mine->table;
    return seat->front_suffices && !mine->lacks_log && table->seats == 1 &&
           (!table->rows || table->rows->omitted > 0);
}

const char *irx__redis_table_version(const irx_seat *seat)
{
    const irx__redis_table *table = ((const irx__redis_seat *)seat->data)->table;
    const bool is_partial = table->rows && table->rows->omitted > 0;
    return is_partial && !irx__redis_takes_front(seat) ? "" : table->version;
}

static void free_table(irx__redis_table *table)
{
    irx__shared_table_drop(table->rows);
    free(table);
}

void irx__redis_leave_table(irx_medium *medium, const irx_seat *seat)
{
    irx__redis_table *table = ((const irx__redis_seat *)seat->data)->table;
    irx__redis_new_reader(medium); /* replies to this seat are skipped from now on */
    if (--table->seats == 0) {
        IRX__QUEUE_REMOVE(&medium->tables, table);
        free_table(table);
    }
}

void irx__redis_distrust_tables(irx_medium *medium)
{
    for (irx__redis_table *table = medium->tables.first; table; table = table->next) {
        table->version[0] = '\0';
    }
}

void irx__redis_free_tables(irx_medium *medium)
{
    for (irx__redis_table *table = medium->tables.first, *next; table; table = next) {
        next = table->next;
        free_table(table);
    }
}
