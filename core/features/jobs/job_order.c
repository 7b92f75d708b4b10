/* A member names the tick that it waits with in its metadata, as {"job":"…","tick":…}, because every
 * backend carries that and removes it with the member. */
#include "features/jobs/job_order.h"

#include "base/json.h"
#include "base/written.h"
#include "features/features.h"
#include "medium/seat.h"
#include "os/clock.h"
#include "os/libc.h"
#include "ticks/ticks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <yyjson/yyjson.h>

void irx__job_order_announce(irx_election *e, const irx_once *once)
{
    irx__written written = {0};
    FILE *to = irx__view_of(e)->was_given_meta ? NULL : irx__written_begin(&written);
    if (!to) {
        return;
    }
    fputs("{\"job\":", to);
    irx__json_text(to, once->job, strlen(once->job));
    fprintf(to, ",\"tick\":%" PRId64 "}", once->tick);
    irx__written_end(&written, to);
    if (written.text) {
        (void)irx_election_set_meta(e, written.text, strlen(written.text), NULL);
    }
    free(written.text);
}

static int64_t tick_of(const irx_election *e, size_t index, const char *job)
{
    const irx_member *row = &irx__view_of(e)->roster.members[index];
    if (!row->candidate || row->meta_length == 0) {
        return IRX__NO_TICK;
    }
    yyjson_doc *document =
        yyjson_read(irx__view_of(e)->roster.table->metas + row->meta_at, row->meta_length, 0);
    yyjson_val *root = yyjson_doc_get_root(document);
    yyjson_val *number = yyjson_obj_get(root, "tick");
    const bool is_tick = yyjson_equals_str(yyjson_obj_get(root, "job"), job) &&
                         yyjson_is_uint(number) && yyjson_get_uint(number) <= IRX_TICK_MAX;
    const int64_t tick = is_tick ? (int64_t)yyjson_get_uint(number) : IRX__NO_TICK;
    yyjson_doc_free(document);
    return tick;
}

int64_t irx__job_order_next(const irx_election *e, const char *job, int64_t after)
{
    int64_t next = IRX__NO_TICK;
    /* A transfer would block this thread until the rest of a partial table has come. */
    for (size_t i = 0; irx__view_of(e)->roster.omitted == 0 && i < irx__view_of(e)->roster.count;
         i++) {
        const int64_t tick = tick_of(e, i, job);
        if (tick != IRX__NO_TICK && tick > after && (next == IRX__NO_TICK || tick < next)) {
            next = tick;
        }
    }
    return next;
}

void irx__job_order_hand_over(irx_election *e, const char *job, int64_t tick, size_t turn)
{
    const irx__election_view *v = irx__view_of(e);
    size_t count = 0;
    for (size_t i = 0; i < v->roster.count; i++) {
        count += tick_of(e, i, job) == tick;
    }
    for (size_t i = 0, seen = 0; count > 0 && i < v->roster.count; i++) {
        if (tick_of(e, i, job) == tick && seen++ == turn % count &&
            irx_election_transfer(e, v->roster.members[i].session) == 0) {
            irx__election_record(e, irx__clock_wall_ns(),
                                 "another member waits with an earlier tick: handing over");
        }
    }
}
