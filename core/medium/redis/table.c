/* Keeps a copy of the member table current with what scripts/members.lua sends: the whole table, or
 * its front, or the rows that changed. It must never apply changes to a version that they do not start from. */
#include "medium/redis/table.h"

#include "base/error.h"
#include "medium/redis/value.h"

#include <stdlib.h>
#include <string.h>

enum { CHANGES_PART = 7, ID_DIGITS = 32 };
enum { VERSIONS, REMOVED, COUNT, PARTS };

/* `versions` is ";<version>:" for each state of the table that the changes have passed. The rows come
 * as they are now, so they apply to any of these. */
static bool passes(irx__span versions, const char *version)
{
    const size_t length = strlen(version);
    for (bool more = length > 0; more;) {
        irx__span entry;
        more = irx__span_cut(&versions, ';', &entry);
        if (entry.length == length + 1 && memcmp(entry.text, version, length) == 0) {
            return true;
        }
    }
    return false;
}

static int id_order(const void *left, const void *right)
{
    const irx_id *a = left;
    const irx_id *b = right;
    if (a->hi != b->hi) {
        return a->hi < b->hi ? -1 : 1;
    }
    return a->lo < b->lo ? -1 : a->lo > b->lo;
}

/* Fills `sessions` with those that were removed or written, sorted. False if one is no id. */
static bool list_changed(irx__span removed, const irx__answer *written, irx_id *sessions)
{
    size_t count = 0;
    for (; count < removed.length / ID_DIGITS; count++) {
        const irx__span digits = {removed.text + count * ID_DIGITS, ID_DIGITS};
        if (!irx__read_id(digits, false, &sessions[count])) {
            return false;
        }
    }
    for (size_t i = 0; i < written->member_count; i++) {
        sessions[count++] = written->members[i].session;
    }
    qsort(sessions, count, sizeof *sessions, id_order);
    return true;
}

static size_t meta_bytes(const irx_member *rows, size_t count)
{
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++) {
        bytes += rows[i].meta_length;
    }
    return bytes;
}

static void append(irx__answer *to, size_t *used, const irx_member *row, const char *metas)
{
    irx_member *copy = &to->members[to->member_count++];
    *copy = *row;
    copy->meta_at = *used;
    if (row->meta_length > 0) {
        memcpy(to->metas + *used, metas + row->meta_at, row->meta_length);
        *used += row->meta_length;
    }
}

/* Both lists are sorted, and so is the result. */
static void merge(irx__answer *to, const irx__shared_table *old, const irx__answer *written,
                  const irx_id *changed, size_t changed_count)
{
    size_t next = 0, used = 0;
    for (size_t i = 0; i < old->count; i++) {
        const irx_member *row = &old->rows[i];
        if (bsearch(&row->session, changed, changed_count, sizeof *changed, id_order)) {
            continue;
        }
        while (next < written->member_count &&
               irx__member_order(&written->members[next], row) < 0) {
            append(to, &used, &written->members[next++], written->metas);
        }
        append(to, &used, row, old->metas);
    }
    while (next < written->member_count) {
        append(to, &used, &written->members[next++], written->metas);
    }
}

/* Makes the whole table in *whole, which is to be freed after a failure too. */
static int apply(const irx__shared_table *old, irx__span removed, const irx__answer *written,
                 irx__answer *whole, irx_error *error)
{
    const size_t count = removed.length / ID_DIGITS + written->member_count;
    const size_t metas =
        meta_bytes(old->rows, old->count) + meta_bytes(written->members, written->member_count);
    irx_id *changed = calloc(count + 1, sizeof *changed);
    if (!changed) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for %zu changed members", count);
    }
    if (!list_changed(removed, written, changed)) {
        free(changed);
        return irx__answer_senseless(error, "a removed member has no valid id");
    }
    int code = irx__answer_begin_members(whole, old->count + written->member_count, metas, error);
    if (code == 0) {
        merge(whole, old, written, changed, count);
    }
    free(changed);
    return code;
}

static int out_of_step(irx_error *error)
{
    return irx__error_set(error, IRX_EPROTOCOL,
                          "the server's changes to the member table do not fit the local copy; the "
                          "table is read again");
}

static int read_changes(irx__redis_table *table, const redisReply *changes,
                        const irx__answer *written, irx__answer *whole, irx_error *error)
{
    if (!irx__redis_is_array(changes, PARTS) || !irx__redis_is_text(changes->element[VERSIONS]) ||
        !irx__redis_is_text(changes->element[REMOVED]) ||
        changes->element[REMOVED]->len % ID_DIGITS != 0 ||
        changes->element[COUNT]->type != REDIS_REPLY_INTEGER) {
        return irx__answer_senseless(error, "the changes to the member table are malformed");
    }
    if (!table->rows || !passes(irx__redis_text(changes->element[VERSIONS]), table->version)) {
        return out_of_step(error);
    }
    int code =
        apply(table->rows, irx__redis_text(changes->element[REMOVED]), written, whole, error);
    if (code == 0 && whole->member_count > IRX_REDIS_MEMBERS_MAX) {
        return irx__answer_senseless(error, "the member table has more than 16384 rows");
    }
    if (code == 0 && (long long)whole->member_count != changes->element[COUNT]->integer) {
        table->version[0] = '\0'; /* rows were edited without a new version, as by an operator */
        return out_of_step(error);
    }
    return code;
}

/* Takes the members out of `whole`. */
static int replace(irx__redis_table *table, irx__answer *whole, const char *version, size_t omitted,
                   irx_error *error)
{
    irx__shared_table *rows =
        irx__shared_table_new(whole->members, whole->member_count, whole->metas);
    if (!rows) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a member table");
    }
    rows->omitted = omitted;
    whole->members = NULL;
    whole->metas = NULL;
    irx__shared_table_drop(table->rows);
    table->rows = rows;
    memcpy(table->version, version, sizeof table->version);
    return 0;
}

static int read_front(irx__redis_table *table, long long count, irx__answer *answer,
                      irx_error *error)
{
    if (count <= (long long)answer->member_count || count > IRX_REDIS_MEMBERS_MAX) {
        return irx__answer_senseless(error, "the number of members does not fit their table");
    }
    return replace(table, answer, answer->version, (size_t)count - answer->member_count, error);
}

static int update(irx__redis_table *table, const redisReply *reply, irx__answer *answer,
                  irx_error *error)
{
    const bool replaces_front = answer->has_members && table->rows && table->rows->omitted > 0;
    if (strcmp(table->version, answer->version) == 0 && !replaces_front) {
        return 0;
    }
    if (!answer->has_members) {
        return out_of_step(error);
    }
    if (reply->elements <= CHANGES_PART) {
        return replace(table, answer, answer->version, 0, error);
    }
    if (reply->element[CHANGES_PART]->type == REDIS_REPLY_INTEGER) {
        return read_front(table, reply->element[CHANGES_PART]->integer, answer, error);
    }
    irx__answer whole = {0};
    int code = read_changes(table, reply->element[CHANGES_PART], answer, &whole, error);
    if (code == 0) {
        code = replace(table, &whole, answer->version, 0, error);
    }
    irx__answer_free(&whole);
    return code;
}

int irx__redis_table_update(irx__redis_table *table, const redisReply *reply, irx__answer *answer,
                            irx_error *error)
{
    int code = update(table, reply, answer, error);
    free(answer->members);
    free(answer->metas);
    answer->members = NULL;
    answer->metas = NULL;
    answer->member_count = 0;
    answer->has_members = false;
    return code;
}
