/* Writes a batch of direct locks as one request, and reads its rows. An item stays UNKNOWN unless its
 * row is exactly one that the statement gives. */
#include "ledger/lock_batch.h"
#include "medium/postgres/tasks.h"
#include "medium/postgres/transaction.h"
#include "medium/server/record.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { VALUES_MAX = 11 };
enum { COLUMN_EPOCH, COLUMN_STATUS, COLUMN_HOLDER, COLUMN_TERM };
typedef enum element { NAME, SESSION, MODE, CHANNEL } element;

/* Values follow each other in one text, each with its final zero. */
static void add_text(irx__pg_text *to, const char *text)
{
    irx__pg_text_put(to, text, strlen(text) + 1);
}

static void add_number(irx__pg_text *to, int64_t number)
{
    char digits[24];
    snprintf(digits, sizeof digits, "%" PRId64, number);
    add_text(to, digits);
}

static void add_array(irx__pg_text *to, const irx_medium *medium, const irx__lock_batch *batch,
                      element which)
{
    for (size_t i = 0; i < batch->count; i++) {
        const irx__lock_item *item = &batch->items[i];
        char text[IRX_PG_CHANNEL_MAX] = {(char)('0' + item->mode)};
        if (which == SESSION) {
            irx_id_print(item->session, text);
        } else if (which == CHANNEL) {
            irx__pg_election_channel(medium->ledger_oid, item->name, text);
        }
        irx__pg_text_put_element(to, i, which == NAME ? item->name : text);
    }
    add_text(to, "}");
}

static void add_values(irx__pg_text *to, const irx_medium *medium, const irx__pg_task *task)
{
    const irx__lock_batch *batch = task->locks;
    char digits[33];
    add_text(to, irx__id_text(batch->epoch, digits));
    if (batch->op == IRX__OP_FREE) {
        for (element which = NAME; which <= CHANNEL; which++) {
            add_array(to, medium, batch, which);
        }
        return;
    }
    if (batch->op == IRX__OP_RENEW) {
        add_number(to, batch->wall_ms);
        add_array(to, medium, batch, NAME);
        add_array(to, medium, batch, SESSION);
        add_text(to, irx__id_text(batch->process, digits));
        return;
    }
    add_number(to, batch->hold_ns);
    add_number(to, batch->expired_by_ms);
    add_number(to, batch->clock_age_ms);
    add_number(to, batch->epoch_age_ms);
    if (batch->op == IRX__OP_SWEEP) {
        add_text(to, batch->prefix);
        return;
    }
    add_number(to, batch->wall_ms);
    add_text(to, irx__id_text(batch->process, digits));
    add_text(to, task->seat->label);
    add_text(to, irx__takeover_text(batch->takeover));
    add_array(to, medium, batch, NAME);
    add_array(to, medium, batch, SESSION);
}

/* True if the task has gone back in line, to wait for that. A refusal shows when the task is sent. */
static bool prepare_take(irx_medium *medium, irx__pg_task *task)
{
    static const unsigned numbers[] = {IRX_PG_LOCKS + IRX__OP_TAKE, IRX_PG_LOCK_TAKEN};
    irx__pg_connection *connection = irx__pg_command(medium);
    while (!connection->pooled && task->preparations < sizeof numbers / sizeof *numbers) {
        const irx__pg_statement statement =
            irx__pg_statement_of(medium, numbers[task->preparations++]);
        if (!irx__pg_is_prepared(connection, statement.number)) {
            medium->asked_count = 0;
            irx__pg_put_back(medium, task);
            irx__pg_prepare(connection, &statement);
            return true;
        }
    }
    return false;
}

/* The second statement takes the last two values of the first. */
static bool ask_take(irx_medium *medium, const irx__pg_statement *take,
                     const char *const values[VALUES_MAX])
{
    irx__pg_connection *connection = irx__pg_command(medium);
    const irx__pg_statement taken = irx__pg_statement_of(medium, IRX_PG_LOCK_TAKEN);
    irx__pg_text text = {0};
    irx__pg_put_statement(&text, connection, take, VALUES_MAX, values);
    irx__pg_put_statement(&text, connection, &taken, 2, values + VALUES_MAX - 2);
    char *whole = irx__pg_text_end(&text);
    if (!whole) {
        return false;
    }
    irx__pg_say(connection, whole);
    free(whole);
    return true;
}

bool irx__pg_ask_locks(irx_medium *medium, irx__pg_task *task)
{
    const bool takes = task->locks->op == IRX__OP_TAKE;
    if (takes && prepare_take(medium, task)) {
        return true;
    }
    irx__pg_text text = {0};
    add_values(&text, medium, task);
    const size_t length = text.used;
    char *memory = irx__pg_text_end(&text);
    if (!memory) {
        return false;
    }
    const char *values[VALUES_MAX];
    int count = 0;
    for (size_t at = 0; at < length; at += strlen(memory + at) + 1) {
        values[count++] = memory + at;
    }
    const irx__pg_statement statement =
        irx__pg_statement_of(medium, IRX_PG_LOCKS + (unsigned)task->locks->op);
    bool is_sent = true;
    if (takes) {
        is_sent = ask_take(medium, &statement, values);
    } else {
        irx__pg_ask(irx__pg_command(medium), &statement, count, values);
    }
    free(memory);
    return is_sent;
}

/* ---- the answer ------------------------------------------------------------------------------ */

static irx__span cell_of(const irx__pg_rows *rows, int row, int column)
{
    irx__span cell = {0};
    if (row < rows->rows && column < rows->columns) {
        cell.text = rows->cell(rows->source, row, column, &cell.length);
    }
    return cell.text ? cell : (irx__span){0};
}

static irx__item_status read_item(const irx__pg_rows *rows, int row, irx__lock_op op,
                                  irx__lock_item *item)
{
    const uint64_t most = op == IRX__OP_RENEW  ? IRX__ITEM_FAILED
                          : op == IRX__OP_TAKE ? IRX__ITEM_CONTENDED
                                               : IRX__ITEM_EARLY;
    uint64_t status;
    if (!irx__read_exact_number(cell_of(rows, row, COLUMN_STATUS), most, &status)) {
        return IRX__ITEM_UNKNOWN;
    }
    if (status == IRX__ITEM_HELD) {
        irx__span fields[IRX__HOLDER_FIELDS];
        for (int i = 0; i < IRX__HOLDER_FIELDS; i++) {
            fields[i] = cell_of(rows, row, COLUMN_HOLDER + i);
        }
        return irx__read_holder(fields, item) ? IRX__ITEM_HELD : IRX__ITEM_CONTENDED;
    }
    const bool has_term = irx__read_exact_number(cell_of(rows, row, COLUMN_TERM), IRX__NUMBER_MAX,
                                                 &item->holder.term) &&
                          item->holder.term > 0;
    const bool needs_term = op == IRX__OP_TAKE && status == IRX__ITEM_DONE;
    return needs_term && !has_term ? IRX__ITEM_UNKNOWN : (irx__item_status)status;
}

bool irx__pg_tell_locks(irx__lock_batch *batch, const irx__pg_outcome *outcome)
{
    const irx__pg_rows *rows = outcome->rows;
    irx_id epoch;
    const bool has_epoch = rows && irx__read_id(cell_of(rows, 0, COLUMN_EPOCH), false, &epoch);
    const bool is_another = has_epoch && !irx_id_equal(epoch, batch->epoch);
    if (is_another) {
        batch->epoch = epoch;
        irx__lock_batch_set_all(batch, IRX__ITEM_EPOCH);
    } else if (has_epoch) {
        batch->has_more =
            batch->op == IRX__OP_SWEEP && irx__span_is(cell_of(rows, 0, COLUMN_STATUS), "1");
        for (size_t i = 0; i < batch->count; i++) {
            batch->items[i].status = read_item(rows, (int)i, batch->op, &batch->items[i]);
        }
    } else if (!rows && outcome->harmless) {
        irx__lock_batch_set_all(batch, IRX__ITEM_FAILED);
    }
    batch->answered(batch);
    return is_another;
}
