/* Hands a member's standing to its seat and its engine. */
#include "runtime/standing.h"

#include "runtime/drive.h"
#include "runtime/election.h"

#include <string.h>

irx__standing irx__standing_of(const irx__settings *settings)
{
    return (irx__standing){
        .preference = irx__settings_preference(settings),
        .is_eligible = true,
        .meta_length = strlen(settings->meta),
    };
}

void irx__standing_apply(irx_election *e)
{
    const irx__standing *standing = &e->standing;
    const irx__preference highest = {IRX_PRIORITY_MAX, true, standing->preference.is_newest_first};
    const irx__preference preference =
        e->preempts && irx__preference_fits(highest, standing->meta_length) ? highest
                                                                            : standing->preference;
    e->seat.meta_length =
        irx__work_list_append(e->listed_work, preference, e->meta, standing->meta_length);
    irx__engine_prefer(e->engine, preference,
                       e->options.candidate && standing->is_eligible && !e->stands_down);
    if (e->active) {
        irx__drive_feed(e, &(irx_input){.kind = IRX_IN_META});
    }
}
