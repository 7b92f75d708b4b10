/* Whether a member of a majority backend has caught up. Pure, like majority.h. */
#ifndef IRX_MAJORITY_CAUGHT_UP_H
#define IRX_MAJORITY_CAUGHT_UP_H

#include "medium/majority/majority.h"

/* What the answers themselves do not tell. */
typedef struct irx__catch_up_facts {
    irx_id epochs[IRX_MAJORITY_SERVERS_MAX]; /* of each connected store; none: not connected */
    int own;                                 /* the store that this process keeps; -1: none */
    uint64_t after_op;                       /* answers up to this operation are out of date */
    bool is_changing;                        /* a change of the voters is not complete */
} irx__catch_up_facts;

/* Carried from one decision to the next; all zero at first. */
typedef struct irx__catch_up {
    bool is_caught_up;
    uint64_t in_step_op; /* under way when the stores were first seen in step; 0: they are not */
    uint64_t op;         /* under way at the last decision */
    irx_version newest;  /* value that a store had then */
    irx_version due;     /* the same, one operation earlier */
} irx__catch_up;

/* Caught up: a majority of the stores, this process's own among them, have the same leader and its
 * newest value, no change of the voters is under way, and the member has been given a result since. */
irx__catch_up irx__catch_up_decide(irx__catch_up before, const irx__majority *m,
                                   const irx__catch_up_facts *facts);

#endif
