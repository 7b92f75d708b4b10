/* Writes and reads a holder's note. A note that is read is foreign input. */
#include "features/locks/lock_note.h"

#include "base/json.h"
#include "base/written.h"
#include "runtime/state.h"
#include "runtime/view.h"
#include "ticks/ticks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <yyjson/yyjson.h>

/* The start of the year 3000, which the dates of every language can hold. */
#define SINCE_MOST_MS UINT64_C(32503680000000)

void irx__lock_note_write(irx_election *e, const char *key, int64_t since_ms, bool is_for_job)
{
    irx__written note = {0};
    FILE *to = irx__written_begin(&note);
    if (!to) {
        return;
    }
    fputs("{\"key\":", to);
    irx__json_text(to, key, strlen(key));
    fprintf(to, ",\"since\":%" PRId64 "%s}", since_ms, is_for_job ? ",\"job\":true" : "");
    if (irx__written_end(&note, to)) {
        irx_election_set_meta(e, note.text, strlen(note.text), NULL);
    }
    free(note.text);
}

irx__lock_note irx__lock_note_read(irx_election *e, irx_id holder)
{
    irx__lock_note note = {0};
    irx_member_info *row;
    if (irx_election_member(e, holder, &row) != 0) {
        irx_status status;
        irx_election_status(e, &status);
        note.is_implied = irx__view_of(e)->class->submit_locks &&
                          irx_id_equal(status.leader.session, holder) &&
                          status.leader.term < SINCE_MOST_MS;
        note.since_ms = note.is_implied ? (int64_t)status.leader.term : 0;
        return note;
    }
    yyjson_doc *document = yyjson_read(row->meta, row->meta_length, 0);
    yyjson_val *fields = yyjson_doc_get_root(document);
    const char *key = yyjson_get_str(yyjson_obj_get(fields, "key"));
    const uint64_t since_ms = yyjson_get_uint(yyjson_obj_get(fields, "since"));
    irx_error ignored;
    if (key && since_ms < SINCE_MOST_MS && irx__tick_check_text("key", key, &ignored) == 0) {
        note.since_ms = (int64_t)since_ms;
        note.is_for_job = yyjson_is_true(yyjson_obj_get(fields, "job"));
        snprintf(note.key, sizeof note.key, "%s", key);
    }
    yyjson_doc_free(document);
    irx_members_free(row);
    return note;
}

void irx__lock_print(FILE *to, const char *key, const irx_leader *holder, int64_t since_ms)
{
    fputs("{\"key\":", to);
    irx__json_text(to, key, strlen(key));
    fputs(",\"holder\":", to);
    irx__state_leader(to, holder);
    if (since_ms > 0) {
        fprintf(to, ",\"since\":%" PRId64 "}", since_ms);
    } else {
        fputs(",\"since\":null}", to);
    }
}
