/* Decides when an exit is reported. Nothing acknowledges a report, so each is sent a fixed number of
 * times, and an idle process sends none. */
#include "liveness/exits.h"

#include "engine/rules.h"
#include "interrex_engine.h"

static size_t count_of(const irx__exits *exits)
{
    return exits->added < IRX__EXITS_MAX ? exits->added : IRX__EXITS_MAX;
}

bool irx__exits_include(const irx__exits *exits, irx_id process)
{
    for (size_t i = 0; i < count_of(exits); i++) {
        if (irx_id_equal(exits->entries[i].process, process)) {
            return true;
        }
    }
    return false;
}

static void add(irx__exits *exits, irx_id process, int64_t report_at_ns)
{
    if (!irx_id_none(process) && !irx__exits_include(exits, process)) {
        exits->entries[exits->added++ % IRX__EXITS_MAX] = (irx__exit){process, 0, report_at_ns};
        exits->has_news = true;
    }
}

void irx__exits_prove(irx__exits *exits, irx_id process)
{
    add(exits, process, IRX__RULE(EXIT_REPORTED) ? 0 : IRX_NEVER);
}

void irx__exits_hear(irx__exits *exits, irx_id process)
{
    add(exits, process, IRX_NEVER);
}

int64_t irx__exits_next_report(const irx__exits *exits)
{
    int64_t next_ns = IRX_NEVER;
    for (const irx__exit *it = exits->entries; it < exits->entries + count_of(exits); it++) {
        if (it->report_at_ns < next_ns) {
            next_ns = it->report_at_ns;
        }
    }
    return next_ns;
}

irx_id irx__exits_take_report(irx__exits *exits, int64_t now_ns)
{
    const unsigned most = exits->is_of_sidecar ? IRX__EXIT_REPORTS_OF_SIDECAR : IRX__EXIT_REPORTS;
    for (irx__exit *it = exits->entries; it < exits->entries + count_of(exits); it++) {
        if (it->report_at_ns <= now_ns) {
            const bool repeats = ++it->reports_sent < most && IRX__RULE(EXIT_REPEATED);
            it->report_at_ns = repeats ? now_ns + IRX__EXIT_REPEAT_NS : IRX_NEVER;
            return it->process;
        }
    }
    return (irx_id){0, 0};
}
