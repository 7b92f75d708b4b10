/* What the files that read and print a page share. */
#ifndef IRX_TICKS_PAGE_JSON_H
#define IRX_TICKS_PAGE_JSON_H

#include "ticks/state/state.h"

#include <yyjson/yyjson.h>

/* Inlined, the comparison with a constant key needs no call. A standby reads every page after each write. */
static yyjson_inline int64_t number_of(yyjson_val *object, const char *key, int64_t otherwise)
{
    yyjson_val *value = yyjson_obj_get(object, key);
    return yyjson_is_uint(value) && yyjson_get_uint(value) <= IRX_TICK_MAX ? yyjson_get_sint(value)
                                                                           : otherwise;
}

/* poll_format.c. `object` may be null. */
irx__poll_record irx__poll_record_of(yyjson_val *object);
/* With `is_tight`, only what its alarm needs. False without memory. */
bool irx__poll_record_add(yyjson_mut_doc *document, yyjson_mut_val *record,
                          const irx__poll_record *poll, bool is_tight);

/* shared_errors.c: the errors that most jobs of a page have in common. */
enum { IRX__SHARED_ERRORS_MAX = 4 };
typedef struct irx__shared_errors {
    size_t count;
    const irx__failure *failures[IRX__SHARED_ERRORS_MAX];
} irx__shared_errors;

/* Only those of jobs that have not recovered. */
irx__shared_errors irx__shared_errors_of(const irx__page *page);
/* Its place among them, or else their count. */
size_t irx__shared_error_index(const irx__shared_errors *shared, const irx__failure *failure);
/* Adds them to the page's own entry. False without memory. */
bool irx__shared_errors_add(yyjson_mut_doc *document, yyjson_mut_val *own,
                            const irx__shared_errors *shared);

#endif
