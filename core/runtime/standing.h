/* A member's meta, preference and eligibility, which one JOIN writes together. */
#ifndef IRX_STANDING_H
#define IRX_STANDING_H

#include "runtime/options.h"

/* What a member's row is to say of it. */
typedef struct irx__standing {
    irx__preference preference;
    bool is_eligible;
    size_t meta_length; /* without the preference */
} irx__standing;

irx__standing irx__standing_of(const irx__settings *settings);
/* On the loop thread, or before it knows the election: makes `standing` and `meta` this member's. */
void irx__standing_apply(irx_election *election);

#endif
