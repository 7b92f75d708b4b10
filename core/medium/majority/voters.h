/* Lists of voters, and what a store does about a member whose list is out of date.
 *
 * Pure, like majority.h. changes.h is the member's side; core/INTERNALS.md explains both. */
#ifndef IRX_MAJORITY_VOTERS_H
#define IRX_MAJORITY_VOTERS_H

#include "medium/majority/majority.h"

/* The voters, each by the digest of its name. Their order means nothing. */
typedef struct irx__voters {
    size_t count;
    uint64_t names[IRX_MAJORITY_SERVERS_MAX];
} irx__voters;

bool irx__voters_have(const irx__voters *voters, uint64_t name);
size_t irx__voters_shared(const irx__voters *a, const irx__voters *b);
bool irx__voters_equal(const irx__voters *a, const irx__voters *b);
/* Every majority of the one shares a voter with every majority of the other. */
bool irx__voters_overlap(const irx__voters *a, const irx__voters *b);
/* The list after `from` on the way to `to`, with one voter more or less. Every member finds the same. */
irx__voters irx__voters_step(const irx__voters *from, const irx__voters *to);

/* A list and its place among the changes, each of which adds one. 0: it is only known from a
 * process's configuration. */
typedef struct irx__edition {
    uint64_t number;
    irx__voters voters;
} irx__edition;

/* What comes with each request. */
typedef struct irx__stamp {
    irx__edition edition;
    bool seals;   /* the sender leads, and a majority of these voters holds the value */
    bool insists; /* another change waits for the seal */
} irx__stamp;

#endif
