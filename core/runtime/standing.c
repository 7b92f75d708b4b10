/* Hands a member's standing to its seat and its engine. */
#include "runtime/standing.h"

#include "placement/placement.h"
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
    e->is_idle = atomic_load(&e->use) == IRX__USE_NONE;
    const irx__preference preference =
        irx__placement_rank(standing->preference, e->is_idle && e->options.candidate, e->preempts);
    e->seat.meta_length =
        irx__work_list_append(e->listed_work, preference, e->meta, standing->meta_length);
    irx__engine_prefer(e->engine, preference,
                       e->options.candidate && standing->is_eligible && !e->stands_down);
    if (e->active) {
        irx__drive_feed(e, &(irx_input){.kind = IRX_IN_META});
    }
}

void irx__standing_follow_use(irx_election *e)
{
    if (e->is_idle != (atomic_load(&e->use) == IRX__USE_NONE)) {
        irx__standing_apply(e);
    }
}

void irx_election_begin_idle(irx_election *e)
{
    irx__use unreported = IRX__USE_UNREPORTED;
    if (e) {
        atomic_compare_exchange_strong(&e->use, &unreported, IRX__USE_NONE);
    }
}

/* The child of a fork has no loop until its next call, which reads the state anew. */
void irx_election_note_use(irx_election *e)
{
    if (e && atomic_load_explicit(&e->use, memory_order_relaxed) != IRX__USE_SEEN &&
        atomic_exchange(&e->use, IRX__USE_SEEN) == IRX__USE_NONE && !atomic_load(&e->forked)) {
        irx__loop_poke(e->loop, e);
    }
}
