/* An election that is a group of partitions: the state machine of partitions/group.h, joined to the
 * election's member table and the application. */
#ifndef IRX_GROUPING_H
#define IRX_GROUPING_H

#include "features/features.h"
#include "partitions/group.h"

/* Unused places are zero. Calls go to any further suspects until those are evicted. */
typedef struct irx__suspects {
    irx_id sessions[16];
} irx__suspects;

typedef struct irx__grouping {
    /* fixed */
    irx_election *election;
    irx__partition_list list;
    uint32_t weight;
    bool prefers_newest;
    /* Null, or runs the partitions' elections on the loop thread: says which of them lead, and follows
     * a new share. */
    void (*look)(void *runner, irx__set *leads);
    void (*follow)(void *runner, const irx__set *share);
    void *runner;

    atomic_bool maps_keys;

    /* under the election's lock */
    irx__following following;
    irx__set leads;
    irx__set failing;
    irx__key_counts keys;
    bool lacks_handler;
    bool is_asking; /* the loop thread waits for the application to fetch the share */
    int64_t responded_ns;
    size_t unowned;
    size_t unworked;
    irx__suspects suspects;
    uint64_t suspects_version;

    /* the loop thread's own */
    irx__group group;
    bool has_new_rows;
    bool has_joined;      /* but IRX_STARTED waits until it is admitted */
    uint64_t meta_number; /* of the outbox, at the last step */
    bool was_cut_off;     /* a connection has failed since the start */
    size_t most_led;      /* since memory was last returned */
    int64_t high_ns;      /* when it last led nearly as many */
    int64_t trim_at_ns;   /* 0: none is planned */
    int64_t key_map_at_ns;
    int64_t step_at_ns;
} irx__grouping;

/* From any thread. Null unless the election is a group. */
static inline irx__grouping *irx__grouping_of(const irx_election *e)
{
    return atomic_load(&irx__view_of(e)->tracks_members) ? irx__feature_state(e, IRX__FEATURE_GROUP)
                                                         : NULL;
}

/* owners.c, on the loop thread and under the lock: true if the suspects have changed. */
bool irx__owners_note_suspects(irx__grouping *grouping);

/* key_map.c, on the loop thread. The first refuses a list that the stored checkpoints are not for. The second stores the
 * list when that is due, and returns what this member's card is to say. */
int irx__key_map_check(const irx__grouping *grouping, irx_error *error);
irx__key_use irx__key_map_advance(irx__grouping *grouping, int64_t now_ns);

#endif
