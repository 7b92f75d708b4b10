/* While a partition moves, the cards of two members name it. An owner gives it up as soon as another
 * member has claimed it, so a claim says more about the next call than leading does. */
#include "partitions/routes.h"

#include <stdlib.h>

irx__routes *irx__routes_new(size_t count, uint64_t digest)
{
    irx__routes *routes = calloc(1, sizeof *routes + count * sizeof routes->of[0]);
    if (routes) {
        routes->count = count;
        routes->digest = digest;
    }
    return routes;
}

void irx__routes_add(irx__routes *routes, irx_id session, const irx__card *card)
{
    if (card->count != routes->count || card->digest != routes->digest) {
        return;
    }
    for (size_t p = 0; p < routes->count; p++) {
        irx__route *route = &routes->of[p];
        const bool leads = irx__set_has(&card->leads, p);
        const bool claims = irx__set_has(&card->claims, p) && !irx__set_has(&card->declines, p);
        const uint8_t rank = (uint8_t)(2 * claims + leads);
        if (rank > 0 && rank >= route->target_rank) {
            route->target = session;
            route->target_rank = rank;
        }
        if (leads && rank >= route->owner_rank) {
            route->owner = session;
            route->owner_rank = rank;
        }
    }
}
