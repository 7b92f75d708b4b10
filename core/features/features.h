/* The features that an election can have. Each keeps its state in the slot of its index. */
#ifndef IRX_FEATURES_H
#define IRX_FEATURES_H

#include "runtime/view.h"

/* In the order of a turn. Locks come before jobs, which wait for them, and placement follows the jobs, whose
 * findings it needs. The work comes after it and the relay, because it writes their parts of the row. */
enum {
    IRX__FEATURE_CALLS,
    IRX__FEATURE_LOCKS,
    IRX__FEATURE_LOCK_KEY,
    IRX__FEATURE_JOBS,
    IRX__FEATURE_PLACEMENT,
    IRX__FEATURE_RELAY,
    IRX__FEATURE_WORK,
    IRX__FEATURE_GROUP,
    IRX__FEATURE_ROUTES,
    IRX__FEATURE_ADDS,
    IRX__FEATURE_COUNT
};
_Static_assert((int)IRX__FEATURE_COUNT <= (int)IRX__FEATURES_MAX, "raise IRX__FEATURES_MAX");

/* From any thread. Null until the feature is opened. */
static inline void *irx__feature_state(const irx_election *election, size_t index)
{
    return atomic_load(&irx__view_of(election)->features.states[index]);
}

#endif
