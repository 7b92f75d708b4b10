/* Reads a record and a member table as scripts/record.lua answers them. Decides which rows of a
 * table are ours; it must never take a record that lacks a field. */
#include "medium/redis/record.h"

#include "medium/redis/value.h"
#include "medium/server/record.h"

#include <stdio.h>
#include <string.h>

int irx__redis_read_record(const redisReply *list, const char *key, irx_record *record,
                           irx_error *error)
{
    if (!irx__redis_is_array(list, IRX__FIELDS)) {
        return irx__answer_senseless(error, "a record is not a list of its fields");
    }
    for (int field = 0; field < IRX__FIELDS; field++) {
        const redisReply *found = list->element[field];
        if (!irx__read_field((irx__field)field, irx__redis_text(found), record)) {
            return irx__redis_foreign(error, key, irx__field_names[field], found);
        }
    }
    return 0;
}

/* "join process|- 0|1 label", and after a line's end the meta where there is one. */
static bool read_row(irx__span session, irx__span row, irx_member *member, irx__span *meta)
{
    irx__span join, process, candidate, label;
    if (!irx__span_cut(&row, ' ', &join) || !irx__span_cut(&row, ' ', &process) ||
        !irx__span_cut(&row, ' ', &candidate)) {
        return false;
    }
    bool has_meta = irx__span_cut(&row, '\n', &label);
    *meta = row;
    member->meta_length = (uint32_t)row.length;
    return has_meta == (row.length > 0) && row.length <= IRX_META_MAX &&
           irx__read_id(session, false, &member->session) &&
           irx__read_exact_number(join, IRX__NUMBER_MAX, &member->join) &&
           (irx__span_is(process, "-") || irx__read_id(process, false, &member->process)) &&
           irx__read_flag(candidate, &member->candidate) && irx__read_label(label, member->label);
}

/* All that the metas can be long together; the rows are not yet known to be any. */
static size_t metas_room(const redisReply *list)
{
    size_t room = 0;
    for (size_t i = 1; i < list->elements; i += 2) {
        irx__span row = irx__redis_text(list->element[i]), line;
        irx__span_cut(&row, '\n', &line);
        room += row.length;
    }
    return room;
}

/* Reads the rows that are there; there is room for them. */
static int read_rows(const redisReply *list, const char *key, irx__answer *answer, irx_error *error)
{
    size_t used = 0;
    for (size_t i = 0; i < list->elements; i += 2) {
        irx__span session = irx__redis_text(list->element[i]);
        irx_member *member = &answer->members[answer->member_count];
        irx__span meta;
        if (session.length > 0 && session.text[0] == '#') {
            continue; /* a counter of the table's own */
        }
        if (!read_row(session, irx__redis_text(list->element[i + 1]), member, &meta)) {
            char members_key[256];
            char field[IRX__SHOWN_MAX];
            irx__show(session, field);
            snprintf(members_key, sizeof members_key, "%.240s:members", key);
            return irx__redis_foreign(error, members_key, field, list->element[i + 1]);
        }
        if (meta.length > 0) {
            member->meta_at = used;
            memcpy(answer->metas + used, meta.text, meta.length);
            used += meta.length;
        }
        answer->member_count++;
    }
    return 0;
}

int irx__redis_read_members(const redisReply *list, const char *key, irx__answer *answer,
                            irx_error *error)
{
    size_t rows = list->elements / 2;
    if (!irx__redis_is_array(list, 0) || list->elements % 2 != 0 || rows > IRX_REDIS_MEMBERS_MAX) {
        return irx__answer_senseless(error, "a member table is not a list of at most 16384 rows");
    }
    int code = irx__answer_begin_members(answer, rows, metas_room(list), error);
    if (code == 0) {
        code = read_rows(list, key, answer, error);
    }
    if (code == 0) {
        irx__answer_end_members(answer);
    }
    return code;
}
