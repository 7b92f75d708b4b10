/* Who leads which partitions, read from the members' cards, so that an observer can tell too. */
#ifndef IRX_OWNERSHIP_H
#define IRX_OWNERSHIP_H

#include "interrex.h"
#include "os/libc.h"
#include "partitions/card.h"

#include <stdio.h>

typedef struct irx__owner {
    const irx_member_info *member;
    irx__card card; /* `leads` is empty if it is down */
} irx__owner;

typedef struct irx__ownership {
    size_t count; /* of partitions; 0 in an ordinary election */
    irx__set unowned;
    irx__set unworked;  /* owned, but the work fails or has no handler */
    irx__owner *owners; /* the members that have the group's list, in the order of joining */
    size_t owner_count;
    char (*names)[IRX_NAME_MAX + 1]; /* printable; null if the cards have none */
} irx__ownership;

/* The result points into `members`, and must be freed even after IRX_ENOMEM. */
int irx__ownership_read(irx__ownership *ownership, const irx_election *election,
                        const irx_member_info *members, size_t member_count);
void irx__ownership_free(irx__ownership *ownership);

/* The set's next name, number or range ("4-7") from *at on, which it advances. False at the end. */
bool irx__ownership_next(const irx__ownership *ownership, const irx__set *set, size_t *at,
                         char text[IRX_NAME_MAX + 1]);

/* As JSON, with at most `owners_max` owners; null for an ordinary election. */
void irx__ownership_print(FILE *to, const irx__ownership *ownership, size_t owners_max);

#endif
