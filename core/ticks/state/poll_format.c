/* The field `poll` of a record: {"by":7,"at":…,"every":1000,"owed":…,"failing":true,"on":[…]}. */
#include "ticks/state/page_json.h"

irx__poll_record irx__poll_record_of(yyjson_val *object)
{
    if (!object) {
        return (irx__poll_record){};
    }
    irx__poll_record poll = {
        .by = (uint64_t)number_of(object, "by", 0),
        .written_ms = number_of(object, "at", 0),
        .interval_ms = number_of(object, "every", 0),
        .began_ms = number_of(object, "began", 0),
        .owed_ms = number_of(object, "owed", 0),
        .silence_ms = number_of(object, "silence", 0),
        .is_failing = yyjson_is_true(yyjson_obj_get(object, "failing")),
        .is_blocked = yyjson_is_true(yyjson_obj_get(object, "blocked")),
    };
    yyjson_arr_iter each = yyjson_arr_iter_with(yyjson_obj_get(object, "on"));
    for (yyjson_val *id; (id = yyjson_arr_iter_next(&each));) {
        irx__member_set_add(&poll.failed_on, (uint32_t)yyjson_get_uint(id));
    }
    return poll;
}

bool irx__poll_record_add(yyjson_mut_doc *document, yyjson_mut_val *record,
                          const irx__poll_record *poll, bool is_tight)
{
    const struct {
        const char *key;
        int64_t value;
    } numbers[] = {
        {"by", (int64_t)poll->by},    {"at", is_tight ? 0 : poll->written_ms},
        {"every", poll->interval_ms}, {"began", is_tight ? 0 : poll->began_ms},
        {"owed", poll->owed_ms},      {"silence", is_tight ? 0 : poll->silence_ms},
    };
    yyjson_mut_val *to = yyjson_mut_obj_add_obj(document, record, "poll");
    bool ok = to && (!poll->is_failing || yyjson_mut_obj_add_true(document, to, "failing")) &&
              (!poll->is_blocked || yyjson_mut_obj_add_true(document, to, "blocked"));
    for (size_t i = 0; ok && i < sizeof numbers / sizeof numbers[0]; i++) {
        ok = numbers[i].value == 0 ||
             yyjson_mut_obj_add_int(document, to, numbers[i].key, numbers[i].value);
    }
    const irx__member_set *on = &poll->failed_on;
    return ok && (on->count == 0 || is_tight ||
                  yyjson_mut_obj_add_val(document, to, "on",
                                         yyjson_mut_arr_with_uint32(document, on->ids, on->count)));
}
