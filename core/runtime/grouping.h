/* An election that is a group of partitions: the state machine of partitions/group.h, joined to the
 * election's member table and the application. */
#ifndef IRX_GROUPING_H
#define IRX_GROUPING_H

#include "interrex.h"
#include "partitions/group.h"

#include <ev.h>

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

    /* under the election's lock */
    irx__set share;
    bool is_share_stale; /* the application may have seen another one */
    irx__set leads;
    irx__set failing;
    irx__key_counts keys;
    bool lacks_handler;
    bool is_asking; /* the loop thread waits for the application to fetch the share */
    int64_t responded_ns;
    size_t unowned;
    size_t unworked;

    /* the loop thread's own */
    irx__group group;
    bool has_new_rows;
    bool has_joined; /* but IRX_STARTED waits until it is admitted */
    bool is_closed;
    bool was_cut_off;   /* a connection has failed since the start */
    size_t most_led;    /* since memory was last returned */
    int64_t high_ns;    /* when it last led nearly as many */
    int64_t trim_at_ns; /* 0: none is planned */
    ev_timer timer;
} irx__grouping;

/* On the loop thread. Each does nothing for an election that is no group. */

/* Before the engine's start: writes the first card. */
void irx__grouping_start(irx_election *election);
/* Something has happened to this election. */
void irx__grouping_wake(irx_election *election);
/* Ends the timer; also in a forked child. */
void irx__grouping_close(irx_election *election, bool is_forked);
/* From any thread: has the share announced again. irx_election_share hides it while the member is
 * ineligible, which may have ended before the loop thread heard of it. */
void irx__grouping_repeat_share(irx_election *election);
/* When no other thread can reach the election any more. */
void irx__grouping_free(irx_election *election);

#endif
