/* For each partition, the member that leads it and the member that calls should go to, from their cards. */
#ifndef IRX_PARTITIONS_ROUTES_H
#define IRX_PARTITIONS_ROUTES_H

#include "partitions/card.h"

typedef struct irx__route {
    irx_id owner;  /* none: no card leads it */
    irx_id target; /* none: no card leads or claims it */
    uint8_t owner_rank;
    uint8_t target_rank;
} irx__route;

typedef struct irx__routes {
    size_t count;
    uint64_t digest;
    irx__route of[];
} irx__routes;

/* For this list, without any member. The caller frees it; null without memory. */
irx__routes *irx__routes_new(size_t count, uint64_t digest);
/* In the order of joining. A card with another list is ignored. */
void irx__routes_add(irx__routes *routes, irx_id session, const irx__card *card);

/* drain.c: does this call go to a partition's present owner even if that is draining? */
bool irx__drain_is_reached(bool is_nested, bool is_from_drain);

#endif
