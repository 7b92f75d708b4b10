/* When a database is down, a hundred jobs fail with one message. A crowded page stores that once, in its field
 * `errors`, instead of cutting each copy. */
#include "ticks/state/page_json.h"

#include <string.h>

static bool is_same(const irx__failure *a, const irx__failure *b)
{
    return strcmp(a->message, b->message) == 0 && strcmp(a->name, b->name) == 0;
}

static const irx__failure *present_failure(const irx__job *job)
{
    const irx__tick_record *record = &job->record;
    return record->failure && !job->is_reset && !irx__has_recovered(record) ? record->failure
                                                                            : nullptr;
}

size_t irx__shared_error_index(const irx__shared_errors *shared, const irx__failure *failure)
{
    size_t at = 0;
    while (at < shared->count && !is_same(shared->failures[at], failure)) {
        at++;
    }
    return at;
}

/* Of the jobs from this one on. */
static size_t count_alike(const irx__job *job, const irx__failure *failure)
{
    size_t count = 0;
    for (; job; job = job->next) {
        const irx__failure *other = present_failure(job);
        count += other && is_same(other, failure);
    }
    return count;
}

irx__shared_errors irx__shared_errors_of(const irx__page *page)
{
    irx__shared_errors shared = {};
    size_t counts[IRX__SHARED_ERRORS_MAX] = {};
    for (const irx__job *job = page->jobs.first; job; job = job->next) {
        const irx__failure *failure = present_failure(job);
        if (!failure || irx__shared_error_index(&shared, failure) < shared.count) {
            continue;
        }
        size_t rarest = 0;
        for (size_t i = 1; i < IRX__SHARED_ERRORS_MAX; i++) {
            rarest = counts[i] < counts[rarest] ? i : rarest;
        }
        const size_t count = count_alike(job, failure);
        if (count > 1 && count > counts[rarest]) {
            shared.count += counts[rarest] == 0;
            shared.failures[rarest] = failure;
            counts[rarest] = count;
        }
    }
    return shared;
}

bool irx__shared_errors_add(yyjson_mut_doc *document, yyjson_mut_val *own,
                            const irx__shared_errors *shared)
{
    yyjson_mut_val *array = yyjson_mut_obj_add_arr(document, own, "errors");
    bool ok = array;
    for (size_t i = 0; ok && i < shared->count; i++) {
        yyjson_mut_val *to = yyjson_mut_arr_add_obj(document, array);
        ok = yyjson_mut_obj_add_str(document, to, "name", shared->failures[i]->name) &&
             yyjson_mut_obj_add_str(document, to, "text", shared->failures[i]->message);
    }
    return ok;
}
