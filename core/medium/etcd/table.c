/* The member table of an election, of which all its seats in this process share one copy. Decides
 * when that copy is replaced. It must never hold anything that etcd has not confirmed: a change is
 * made on a draft. */
#include "medium/document/document.h"
#include "medium/etcd/internal.h"

#include <stdlib.h>
#include <string.h>

bool irx__etcd_share_table(irx_medium *medium, irx__etcd_seat *mine)
{
    for (irx_seat *seat = medium->server.seats.first; seat && !mine->table; seat = seat->next) {
        if (strcmp(seat->name, mine->seat->name) == 0) {
            mine->table = ((irx__etcd_seat *)seat->data)->table;
        }
    }
    if (!mine->table) {
        mine->table = calloc(1, sizeof *mine->table);
    }
    if (mine->table) {
        mine->table->seats++;
    }
    return mine->table;
}

void irx__etcd_leave_table(irx__etcd_seat *mine)
{
    if (--mine->table->seats == 0) {
        irx__etcd_clear_table(mine->table);
        irx__table_free(&mine->table->draft);
        free(mine->table);
    }
    mine->table = NULL;
}

void irx__etcd_clear_table(irx__etcd_table *table)
{
    irx__shared_table_drop(table->shared);
    table->shared = NULL;
    table->view = (irx__table){0};
    table->revision = 0;
}

int irx__etcd_adopt_table(irx__etcd_table *table, irx__table *confirmed, int64_t revision)
{
    irx__shared_table *shared =
        irx__shared_table_new(confirmed->rows, confirmed->count, confirmed->metas);
    if (!shared) {
        return IRX_ENOMEM;
    }
    irx__shared_table_drop(table->shared);
    table->shared = shared;
    table->view = *confirmed;
    table->revision = revision;
    *confirmed = (irx__table){0};
    return 0;
}

int irx__etcd_learn_table(irx__etcd_table *table, const irx__etcd_answer *answer, size_t item)
{
    irx__etcd_found found;
    irx__table read = {0};
    if (!irx__etcd_find_newer(answer, item, table->revision, &found)) {
        return IRX_EPROTOCOL;
    }
    if (found.count == 0) {
        irx__etcd_clear_table(table);
    }
    if (!found.told) {
        return 0;
    }
    int code = found.value ? irx__document_read_table((irx__span){found.value, found.length}, &read)
                           : IRX_ENOMEM;
    free(found.value);
    if (code == 0) {
        code = irx__etcd_adopt_table(table, &read, found.revision);
    }
    irx__table_free(&read);
    return code;
}

int irx__etcd_draft_table(const irx__etcd_table *table, irx__table *draft)
{
    const size_t count = table->view.count;
    irx__table_free(draft);
    if (irx__table_copy(&table->view, &draft->rows, &draft->metas) != 0) {
        return IRX_ENOMEM;
    }
    draft->count = draft->capacity = count;
    draft->last_join = table->view.last_join;
    if (count > 0) {
        const irx_member *last = &draft->rows[count - 1];
        draft->metas_used = draft->metas_room = last->meta_at + last->meta_length;
    }
    return 0;
}

void irx__etcd_hand(const irx__etcd_seat *mine, irx_result *result, irx_error *why)
{
    const irx__etcd_table *table = mine->table;
    irx_seat *seat = mine->seat;
    irx__kept kept = mine->kept;
    kept.table = table->view;
    if (table->shared &&
        !irx__table_equals(&table->view, seat->members, seat->member_count, seat->metas)) {
        irx__seat_share_members(seat, table->shared);
    }
    irx__kept_hand(&kept, seat, result, why);
}
