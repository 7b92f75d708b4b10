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

/* What is known of the application's use of its leadership. */
typedef enum irx__use { IRX__USE_UNREPORTED, IRX__USE_NONE, IRX__USE_SEEN } irx__use;

irx__standing irx__standing_of(const irx__settings *settings);
/* On the loop thread, or before it knows the election: makes `standing` and `meta` this member's. */
void irx__standing_apply(irx_election *election);
/* On the loop thread: applies it again if the member has become idle, or is idle no more. */
void irx__standing_follow_use(irx_election *election);

#endif
