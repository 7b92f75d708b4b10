/* Reads the rows that the statements answer. Decides what is well-formed, nothing else. Whatever
 * cells come, this must not crash, read past an end, or accept a number or an identifier that is
 * not exactly one. */
#include "medium/postgres/answer.h"

#include "base/error.h"
#include "medium/postgres/members.h"
#include "medium/postgres/value.h"
#include "medium/server/record.h"

#include <string.h>

/* The columns of every operation's answer, in their order. */
enum column {
    COLUMN_INDEX,
    COLUMN_STATUS,
    COLUMN_PRESENT, /* the store's epoch */
    COLUMN_JOIN,
    COLUMN_RECORD, /* its fields from format to value_index; incarnation NULL: there is none */
    COLUMN_MEMBERS_VERSION = COLUMN_RECORD + IRX__FIELD_VALUE_INDEX + 1,
    COLUMN_MEMBERS,
    COLUMN_VALUE,
    COLUMN_COUNT
};

/* The columns of the greeting, in their order. */
enum greeting_column {
    GREETING_EPOCH,
    GREETING_LEDGER,
    GREETING_STANDBY,
    GREETING_DURABLE,
    GREETING_BACKEND,
    GREETING_MISSING,
    GREETING_REMEDY,
    GREETING_READ_ONLY,
    GREETING_COUNT
};

static irx__span cell_of(const irx__pg_rows *rows, int row, int column)
{
    irx__span cell = {0};
    cell.text = rows->cell(rows->source, row, column, &cell.length);
    if (!cell.text) {
        cell.length = 0;
    }
    return cell;
}

/* Also FULL and BUSY, which are not results of the ledger. */
static bool read_status(irx__span word, irx_outcome *status, bool *busy)
{
    *busy = irx__span_is(word, "BUSY");
    if (*busy || irx__span_is(word, "FULL")) {
        *status = IRX_RESULT_FAILED;
        return true;
    }
    return irx__read_outcome(word, status);
}

static int read_record(const irx__pg_rows *rows, int row, const char *ledger, const char *name,
                       irx_record *record, irx_error *error)
{
    for (int field = 0; field <= IRX__FIELD_VALUE_INDEX; field++) {
        irx__span cell = cell_of(rows, row, COLUMN_RECORD + field);
        if (!irx__read_field((irx__field)field, cell, record)) {
            return irx__pg_foreign(error, ledger, name,
                                   field == IRX__FIELD_HOLD ? "hold_ns" : irx__field_names[field],
                                   cell);
        }
    }
    return 0;
}

/* The published value, of which only a record of ours can speak. */
static int read_value(irx__span cell, const char *ledger, const char *name, irx__answer *answer,
                      irx_error *error)
{
    if (!answer->result.has_record) {
        return irx__answer_senseless(error, "a value has no record");
    }
    if (cell.length / 2 > IRX_VALUE_MAX || answer->result.record.value.term == 0) {
        return irx__pg_foreign(error, ledger, name, "value", cell);
    }
    int code = irx__answer_begin_value(answer, cell.length / 2, error);
    if (code == 0 && !irx__read_hex(cell, answer->value)) {
        code = irx__pg_foreign(error, ledger, name, "value", cell);
    }
    return code;
}

/* What comes before the record. */
static int read_head(const irx__pg_rows *rows, int row, size_t count, const char *ledger,
                     const char *name, irx__pg_whose *whose, irx_result *result, irx_error *error)
{
    uint64_t index = 0;
    if (rows->columns != COLUMN_COUNT || row < 0 || row >= rows->rows) {
        return irx__answer_senseless(error, "it has unexpected columns");
    }
    if (count == 0 ||
        !irx__read_exact_number(cell_of(rows, row, COLUMN_INDEX), count - 1, &index)) {
        return irx__answer_senseless(error, "it does not match the request");
    }
    whose->index = (size_t)index;
    irx__span status = cell_of(rows, row, COLUMN_STATUS);
    if (!read_status(status, &result->status, &whose->busy)) {
        return irx__answer_senseless(error, "it has no known status");
    }
    if (irx__span_is(status, "FULL")) {
        return irx__error_set(error, IRX_EFULL, "the member table of \"%.100s\" in %.132s is full",
                              name, ledger);
    }
    if (!irx__read_id(cell_of(rows, row, COLUMN_PRESENT), false, &result->epoch)) {
        return irx__answer_senseless(error, "it has no epoch");
    }
    if (!irx__read_exact_number(cell_of(rows, row, COLUMN_JOIN), IRX__NUMBER_MAX, &result->join)) {
        return irx__answer_senseless(error, "a join number is not a number");
    }
    return 0;
}

/* The member table and the published value, where they are told. What a newer format changed of
 * them is not ours to judge. */
static int read_rest(const irx__pg_rows *rows, int row, const char *ledger, const char *name,
                     irx__answer *answer, irx_error *error)
{
    irx__span version = cell_of(rows, row, COLUMN_MEMBERS_VERSION);
    irx__span members = cell_of(rows, row, COLUMN_MEMBERS);
    irx__span value = cell_of(rows, row, COLUMN_VALUE);
    uint64_t number;
    int code = 0;
    if (answer->result.has_record && answer->result.record.format > IRX_FORMAT) {
        return 0;
    }
    if (version.text && !irx__read_exact_number(version, INT64_MAX, &number)) {
        return irx__pg_foreign(error, ledger, name, "members_version", version);
    }
    if (version.text) {
        memcpy(answer->version, version.text, version.length);
    }
    if (members.text) {
        code = irx__pg_read_members(members, ledger, name, answer, error);
    }
    if (code == 0 && value.text) {
        code = read_value(value, ledger, name, answer, error);
    }
    return code;
}

int irx__pg_read_answer(const irx__pg_rows *rows, int row, size_t count, const char *ledger,
                        const char *name, irx__pg_whose *whose, irx__answer *answer,
                        irx_error *error)
{
    irx_result *result = &answer->result;
    memset(answer, 0, sizeof *answer);
    result->status = IRX_RESULT_UNKNOWN;
    *whose = (irx__pg_whose){0};
    int code = read_head(rows, row, count, ledger, name, whose, result, error);
    if (code != 0) {
        return code;
    }
    result->has_record = cell_of(rows, row, COLUMN_RECORD + (int)IRX__FIELD_INCARNATION).text;
    if (result->has_record) {
        code = read_record(rows, row, ledger, name, &result->record, error);
    } else if (result->status == IRX_RESULT_CONFLICT || result->status == IRX_RESULT_STALE) {
        code = irx__answer_senseless(error, "it has no record");
    }
    if (code == 0) {
        code = read_rest(rows, row, ledger, name, answer, error);
    }
    if (code != 0) {
        irx__answer_free(answer);
    }
    return code;
}

/* As much of a text as there is room for. */
static void copy_text(irx__span cell, char *text, size_t room)
{
    size_t length = cell.length < room ? cell.length : room - 1;
    if (length > 0) {
        memcpy(text, cell.text, length);
    }
    text[length] = '\0';
}

int irx__pg_read_greeting(const irx__pg_rows *rows, irx__pg_greeting *greeting, irx_error *error)
{
    irx__span part[GREETING_COUNT];
    uint64_t ledger = 0;
    uint64_t backend = 0;

    *greeting = (irx__pg_greeting){0};
    if (rows->rows != 1 || rows->columns != GREETING_COUNT) {
        return irx__answer_senseless(error, "the handshake has unexpected columns");
    }
    for (int i = 0; i < GREETING_COUNT; i++) {
        part[i] = cell_of(rows, 0, i);
    }
    if ((part[GREETING_EPOCH].text &&
         !irx__read_id(part[GREETING_EPOCH], false, &greeting->epoch)) ||
        (part[GREETING_LEDGER].text &&
         !irx__read_exact_number(part[GREETING_LEDGER], UINT32_MAX, &ledger)) ||
        !irx__read_flag(part[GREETING_STANDBY], &greeting->standby) ||
        !irx__read_flag(part[GREETING_DURABLE], &greeting->durable) ||
        !irx__read_exact_number(part[GREETING_BACKEND], INT32_MAX, &backend) ||
        !part[GREETING_REMEDY].text ||
        !irx__read_flag(part[GREETING_READ_ONLY], &greeting->read_only)) {
        return irx__answer_senseless(error, "a part of the handshake is invalid");
    }
    if ((ledger != 0 && !greeting->standby) == irx_id_none(greeting->epoch)) {
        return irx__answer_senseless(error,
                                     "the handshake has no epoch, or an epoch without a table");
    }
    greeting->ledger_oid = (uint32_t)ledger;
    greeting->backend = (int)backend;
    copy_text(part[GREETING_MISSING], greeting->missing, sizeof greeting->missing);
    greeting->was_dropped = strcmp(greeting->missing, "table") == 0;
    greeting->lacks_marker = strcmp(greeting->missing, "marker") == 0;
    greeting->is_in_public = greeting->was_dropped || strcmp(greeting->missing, "in public") == 0;
    greeting->is_beside_public = strcmp(greeting->missing, "beside public") == 0;
    greeting->is_beside_interrex = strcmp(greeting->missing, "beside interrex") == 0;
    if (ledger == 0 || greeting->lacks_marker) {
        greeting->missing[0] = '\0';
    }
    copy_text(part[GREETING_REMEDY], greeting->remedy, sizeof greeting->remedy);
    return 0;
}

bool irx__pg_read_sighting(const irx__pg_rows *rows, irx__sighting *sighting)
{
    return rows->rows == 1 && rows->columns >= 2 &&
           irx__read_number(cell_of(rows, 0, 0), IRX__SIGHTING_MAX_MS, &sighting->wall_ms) &&
           irx__read_number(cell_of(rows, 0, 1), IRX__SIGHTING_MAX_MS, &sighting->store_age_ms);
}
