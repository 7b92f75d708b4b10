/* One member of a group, as a state machine without I/O. The group is an ordinary election, whose
 * member table holds everybody's card. From it this decides which partitions' elections the member
 * takes part in. Those elections alone decide who leads, so nothing here matters for safety. */
#ifndef IRX_PARTITIONS_GROUP_H
#define IRX_PARTITIONS_GROUP_H

#include "engine/sentry.h"
#include "partitions/assign.h"
#include "partitions/card.h"

typedef struct irx__group_facts {
    int64_t now_ns;
    int64_t timeout_ns;
    irx_id session;
    irx_id process; /* this member's presence */
    irx_id epoch;
    irx_id holder;        /* of the group's election */
    bool is_holder_alive; /* it has been seen to renew */
    bool is_connected;
    bool is_willing;       /* a candidate, eligible and not stalled */
    const irx__set *leads; /* the partitions that this member leads */
    irx__verdict verdict;  /* of the sentry on `watched` */
} irx__group_facts;

typedef struct irx__peer {
    irx_id session;
    bool agrees;   /* its card has the same partitions */
    bool is_rival; /* it has other partitions, or is a candidate without any */
    bool is_candidate;
    bool is_down;
    irx__card card;
} irx__peer;

typedef struct irx__group {
    /* Results. */
    irx__card card;   /* to be this member's meta */
    irx__set share;   /* the partitions whose elections it is to take part in */
    size_t watched;   /* the partition that needs a sentry; the number of partitions: none */
    size_t unowned;   /* partitions that no member is known to lead */
    bool is_card_due; /* the step has found that it is time to write it */
    bool is_admitted; /* no live member has other partitions */
    bool is_mismatched;

    uint32_t weight;
    irx__peer *peers; /* in the order of joining */
    irx__claimant *claimants;
    size_t peer_count;
    uint32_t owners[IRX_PARTITIONS_MAX]; /* of each partition, as an index into the peers */
    bool is_planned;                     /* `owners` and all that follows from them are current */
    int64_t card_at_ns;                  /* when a change of the card is to be written */
    irx__group_facts last;
    int64_t rivalled_ns;     /* since when it has led the group beside a rival; 0: it does not */
    int64_t frozen_until_ns; /* the table may lack members that are alive */
    int64_t calm_until_ns;   /* the sentry may be mistaken */
    irx__down suspect;       /* the owner of `watched` */
    bool suspect_leads;      /* by its own card */
    int64_t doubted_ns;      /* since when the sentry has had a verdict */
} irx__group;

/* For each start of the member. The group is zeroed or was begun before. */
void irx__group_begin(irx__group *group, const irx__partition_list *list, uint32_t weight);
void irx__group_free(irx__group *group);

/* Takes a new member table. False without memory: the last one stays. */
bool irx__group_take(irx__group *group, const irx_member *rows, size_t count, const char *metas);
/* To be called when a fact changes, and at least once per heartbeat. */
void irx__group_advance(irx__group *group, const irx__group_facts *facts);

#endif
