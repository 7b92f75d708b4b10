/* Decides how a record and a member table lie in a JSON text. Everything is a string there but for
 * what is true or false: numbers of 64 bits survive no other program's reading. Pure: it must never
 * know where a text is kept.
 *
 *     {"format":"1","incarnation":"…","term":"7","session":"…",…}
 *     {"last_join":"2","members":[{"session":"…","join":"2","process":"…","candidate":true,
 *      "label":"worker-1","meta":"<base64>"},…]} */
#include "medium/document/document.h"

#include "base/base64.h"
#include "medium/server/record.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <yyjson/yyjson.h>

/* Labels are bytes to us, whatever they are to others. */
#define WRITING YYJSON_WRITE_ALLOW_INVALID_UNICODE
#define READING YYJSON_READ_ALLOW_INVALID_UNICODE

/* The format of a record that names a beacon. Its beat stands still, so a release that knows no beacons
 * would take it from a living holder. Such a release never claims a record of a newer format. */
#define QUIET_FORMAT "2"
static_assert(IRX_FORMAT == 1, "the next format has to skip QUIET_FORMAT");

enum { BEACON_MOST_S = 600 };

/* ---- printing -------------------------------------------------------------------------------- */

enum { FIELD_MAX = 32 * IRX_VOTERS_MAX + 1 };

static const char *print_number(uint64_t number, char room[FIELD_MAX])
{
    snprintf(room, FIELD_MAX, "%" PRIu64, number);
    return room;
}

static const char *print_voters(const irx_record *record, char room[FIELD_MAX])
{
    room[0] = '\0';
    for (uint32_t i = 0; i < record->voter_count; i++) {
        irx_id_print(record->voters[i], room + (size_t)32 * i);
    }
    return room;
}

static const char *print_field(irx__field field, const irx_record *record, char room[FIELD_MAX])
{
    switch (field) {
    case IRX__FIELD_FORMAT: return print_number(record->format, room);
    case IRX__FIELD_INCARNATION: return irx__id_text(record->incarnation, room);
    case IRX__FIELD_TERM: return print_number(record->term, room);
    case IRX__FIELD_SESSION: return irx__id_text(record->session, room);
    case IRX__FIELD_PROCESS: return irx__id_text(record->process, room);
    case IRX__FIELD_LABEL: return record->label;
    case IRX__FIELD_BEAT: return print_number(record->beat, room);
    case IRX__FIELD_HOLD: return print_number((uint64_t)record->hold_ns, room);
    case IRX__FIELD_PROTOCOL: return irx__protocol_text(record->protocol);
    case IRX__FIELD_TAKEOVER: return irx__takeover_text(record->takeover);
    case IRX__FIELD_PRESENCE_SEEN: return record->presence_seen ? "1" : "0";
    case IRX__FIELD_EPOCH: return irx__id_text(record->epoch, room);
    case IRX__FIELD_SUCCESSOR: return irx__id_text(record->successor, room);
    case IRX__FIELD_VALUE_TERM: return print_number(record->value.term, room);
    case IRX__FIELD_VALUE_INDEX: return print_number(record->value.index, room);
    case IRX__FIELD_LIST: return print_number(record->list, room);
    case IRX__FIELD_VOTERS: return print_voters(record, room);
    case IRX__FIELDS: break;
    }
    return "";
}

static char *print(yyjson_mut_doc *document, bool whole, size_t *length)
{
    char *text = whole ? yyjson_mut_write(document, WRITING, length) : NULL;
    yyjson_mut_doc_free(document);
    return text;
}

static bool add_beacon(yyjson_mut_doc *document, yyjson_mut_val *to, irx__document_leases leases)
{
    char room[FIELD_MAX];
    return yyjson_mut_obj_add_strcpy(document, to, "beacon", irx__id_text(leases.beacon, room)) &&
           yyjson_mut_obj_add_strcpy(document, to, "beacon_ttl",
                                     print_number((uint64_t)leases.beacon_s, room)) &&
           yyjson_mut_obj_add_strcpy(document, to, "stopwatch",
                                     print_number((uint64_t)leases.stopwatch, room));
}

char *irx__document_print_record(const irx_record *record, irx__document_leases leases,
                                 size_t *length)
{
    const bool is_quiet = !irx_id_none(leases.beacon);
    char room[FIELD_MAX];
    yyjson_mut_doc *document = yyjson_mut_doc_new(NULL);
    yyjson_mut_val *root = document ? yyjson_mut_obj(document) : NULL;
    bool whole = root;
    yyjson_mut_doc_set_root(document, root);
    for (int field = 0; whole && field < IRX__FIELDS; field++) {
        const char *text = is_quiet && field == IRX__FIELD_FORMAT
                               ? QUIET_FORMAT
                               : print_field((irx__field)field, record, room);
        whole = yyjson_mut_obj_add_strcpy(document, root, irx__field_names[field], text);
    }
    if (whole && is_quiet) {
        whole = add_beacon(document, root, leases);
    } else if (whole && !irx_id_none(leases.marker)) {
        whole =
            yyjson_mut_obj_add_strcpy(document, root, "marker", irx__id_text(leases.marker, room));
    }
    return print(document, whole, length);
}

static bool add_meta(yyjson_mut_doc *document, yyjson_mut_val *to, const void *meta, size_t length)
{
    char letters[IRX_BASE64_LENGTH(IRX_META_MAX) + 1];
    irx__base64_encode(meta, length, letters);
    return yyjson_mut_obj_add_strcpy(document, to, "meta", letters);
}

static bool add_row(yyjson_mut_doc *document, yyjson_mut_val *rows, const irx__table *table,
                    const irx_member *row)
{
    char room[FIELD_MAX];
    yyjson_mut_val *to = yyjson_mut_arr_add_obj(document, rows);
    bool whole =
        to &&
        yyjson_mut_obj_add_strcpy(document, to, "session", irx__id_text(row->session, room)) &&
        yyjson_mut_obj_add_strcpy(document, to, "join", print_number(row->join, room)) &&
        yyjson_mut_obj_add_strcpy(document, to, "process", irx__id_text(row->process, room)) &&
        yyjson_mut_obj_add_bool(document, to, "candidate", row->candidate) &&
        yyjson_mut_obj_add_strcpy(document, to, "label", row->label);
    return whole && (row->meta_length == 0 ||
                     add_meta(document, to, table->metas + row->meta_at, row->meta_length));
}

char *irx__document_print_table(const irx__table *table, size_t *length)
{
    char room[FIELD_MAX];
    yyjson_mut_doc *document = yyjson_mut_doc_new(NULL);
    yyjson_mut_val *root = document ? yyjson_mut_obj(document) : NULL;
    bool whole = root && yyjson_mut_obj_add_strcpy(document, root, "last_join",
                                                   print_number(table->last_join, room));
    yyjson_mut_val *rows = whole ? yyjson_mut_obj_add_arr(document, root, "members") : NULL;
    whole = rows;
    yyjson_mut_doc_set_root(document, root);
    for (size_t i = 0; whole && i < table->count; i++) {
        whole = add_row(document, rows, table, &table->rows[i]);
    }
    return print(document, whole, length);
}

/* ---- reading --------------------------------------------------------------------------------- */

static irx__span text_of(yyjson_val *object, const char *name)
{
    yyjson_val *found = yyjson_obj_get(object, name);
    return (irx__span){yyjson_get_str(found), yyjson_is_str(found) ? yyjson_get_len(found) : 0};
}

static yyjson_doc *parse(irx__span text)
{
    return yyjson_read(text.text, text.length, READING);
}

static irx__document_leases read_leases(yyjson_val *root)
{
    irx_id id;
    uint64_t beacon_s, stopwatch;
    if (irx__span_is(text_of(root, "format"), QUIET_FORMAT) &&
        irx__read_id(text_of(root, "beacon"), false, &id) &&
        irx__read_exact_number(text_of(root, "beacon_ttl"), BEACON_MOST_S, &beacon_s) &&
        irx__read_exact_number(text_of(root, "stopwatch"), INT64_MAX, &stopwatch)) {
        return (irx__document_leases){
            .beacon = id, .beacon_s = (int64_t)beacon_s, .stopwatch = (int64_t)stopwatch};
    }
    const bool has_marker = irx__read_id(text_of(root, "marker"), false, &id);
    return (irx__document_leases){.marker = has_marker ? id : (irx_id){0}};
}

int irx__document_read_record(irx__span text, irx_record *record, irx__document_leases *leases)
{
    yyjson_doc *document = parse(text);
    yyjson_val *root = yyjson_doc_get_root(document);
    irx_record read = {0};
    bool ours = root;
    if (leases) {
        *leases = read_leases(root);
    }
    for (int field = 0; ours && field < IRX__FIELDS; field++) {
        irx__span found = text_of(root, irx__field_names[field]);
        ours = found.text && irx__read_field((irx__field)field, found, &read);
        if (leases && !irx_id_none(leases->beacon)) {
            read.format = IRX_FORMAT;
        } else if (read.format > IRX_FORMAT) {
            ours = true; /* what it lacks or has is not ours to judge */
        }
    }
    yyjson_doc_free(document);
    if (!ours) {
        return IRX_EFOREIGN;
    }
    *record = read;
    return 0;
}

static bool read_row(yyjson_val *from, irx_member *row, char meta[IRX_META_MAX])
{
    const irx__span letters = text_of(from, "meta");
    yyjson_val *candidate = yyjson_obj_get(from, "candidate");
    size_t length = 0;
    *row = (irx_member){.candidate = yyjson_get_bool(candidate)};
    if (letters.text && !irx__base64_decode(letters.text, meta, IRX_META_MAX, &length)) {
        return false;
    }
    row->meta_length = (uint32_t)length;
    return yyjson_is_bool(candidate) &&
           irx__read_id(text_of(from, "session"), false, &row->session) &&
           irx__read_id(text_of(from, "process"), true, &row->process) &&
           irx__read_exact_number(text_of(from, "join"), IRX__NUMBER_MAX, &row->join) &&
           irx__read_label(text_of(from, "label"), row->label);
}

static int read_rows(yyjson_val *rows, irx__table *table)
{
    char meta[IRX_META_MAX];
    yyjson_val *from;
    size_t i, count;
    if (!yyjson_is_arr(rows)) {
        return IRX_EFOREIGN;
    }
    yyjson_arr_foreach(rows, i, count, from)
    {
        irx_member row;
        if (!read_row(from, &row, meta) || irx__table_find(table, row.session)) {
            return IRX_EFOREIGN;
        }
        if (irx__table_put(table, &row, meta, NULL) != 0) {
            return IRX_ENOMEM;
        }
    }
    return 0;
}

int irx__document_read_table(irx__span text, irx__table *table)
{
    yyjson_doc *document = parse(text);
    yyjson_val *root = yyjson_doc_get_root(document);
    uint64_t last_join = 0;
    int code = irx__read_exact_number(text_of(root, "last_join"), IRX__NUMBER_MAX, &last_join)
                   ? read_rows(yyjson_obj_get(root, "members"), table)
                   : IRX_EFOREIGN;
    yyjson_doc_free(document);
    if (code != 0) {
        irx__table_free(table);
    } else if (last_join > table->last_join) {
        table->last_join = last_join;
    }
    return code;
}
