/* Tells a poll's record from a job's. */
#include "ticks/records/records.h"

#include <string.h>

/* Not by its own fields, which version 0.10 drops when it writes the page. */
const char *irx__poll_name_of(const char *name, const irx__tick_record *record)
{
    const size_t length = strlen(IRX__POLL_PREFIX);
    const bool is_poll = strncmp(name, IRX__POLL_PREFIX, length) == 0 && !record->schedule &&
                         irx__last_owner(record) == 0;
    return is_poll ? name + length : nullptr;
}

bool irx__poll_is_run_by(const irx__tick_record *record, uint64_t term)
{
    return record->poll.by == term && record->poll.interval_ms > 0;
}

bool irx__member_set_has(const irx__member_set *set, uint32_t id)
{
    size_t at = 0;
    while (at < set->count && set->ids[at] != id) {
        at++;
    }
    return at < set->count;
}

void irx__member_set_add(irx__member_set *set, uint32_t id)
{
    if (set->count < IRX__FAILED_ON_MAX && !irx__member_set_has(set, id)) {
        set->ids[set->count++] = id;
    }
}
