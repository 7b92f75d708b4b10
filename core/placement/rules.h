/* What the files of this folder share. */
#ifndef IRX_PLACEMENT_RULES_H
#define IRX_PLACEMENT_RULES_H

#include "engine/member.h"
#include "engine/rules.h"
#include "placement/placement.h"

/* True until that time, for which it then asks to be called. */
bool irx__placement_awaits(irx__placement_plan *plan, const irx__placement_facts *facts,
                           int64_t at_ms);
const irx_member *irx__placement_row(const irx__placement_facts *facts, irx_id session);

/* takeover.c */
void irx__placement_stand_by(irx__placement *placement, const irx__placement_facts *facts,
                             irx__placement_plan *plan);
/* Would this leader hand its leadership back to the member that it has replaced? */
bool irx__placement_would_hand_back(const irx__placement *placement,
                                    const irx__placement_facts *facts);

/* handover.c */
void irx__placement_lead(irx__placement *placement, const irx__placement_facts *facts,
                         irx__placement_plan *plan);
/* Does another member lead through this one's handover, without having asked for it? */
bool irx__placement_has_strayed(irx__placement *placement, const irx__placement_facts *facts);
void irx__placement_watch_failures(irx__placement *placement, const irx__placement_facts *facts);

#endif
