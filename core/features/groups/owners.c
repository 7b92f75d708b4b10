/* Reads the cards of a member table once, when a key is first looked up in it. What this member itself leads
 * is known without its card. */
#include "features/groups/owners.h"

#include "features/features.h"
#include "features/groups/grouping.h"
#include "features/groups/key_map.h"
#include "medium/seat.h"
#include "partitions/routes.h"

#include <stdlib.h>
#include <string.h>

/* Under the election's lock. */
typedef struct route_cache {
    irx__routes *routes;
    uint64_t version; /* of the roster */
    uint64_t suspects_version;
} route_cache;

static void destroy(void *state)
{
    free(((route_cache *)state)->routes);
}

const irx__feature irx__routes_feature = {.size = sizeof(route_cache), .destroy = destroy};

static bool read_card(const irx_election *e, const irx_member *row, irx__card *card)
{
    return row && row->meta_length > 0 &&
           irx__card_read(irx__view_of(e)->roster.table->metas + row->meta_at, row->meta_length,
                          card);
}

/* Rows with another list may be left over. As at a join, the group's leader has the valid one. */
static irx__routes *new_routes(const irx_election *e)
{
    const irx__election_view *v = irx__view_of(e);
    const irx__grouping *own = irx__grouping_of(e);
    if (own) {
        return irx__routes_new(own->list.count, own->list.digest);
    }
    irx__card card;
    bool is_card = read_card(e, irx__roster_find(e, v->leader.session), &card);
    for (size_t i = 0; !is_card && i < v->roster.count; i++) {
        is_card = read_card(e, &v->roster.members[i], &card);
    }
    return is_card ? irx__routes_new(card.count, card.digest) : NULL;
}

bool irx__owners_note_suspects(irx__grouping *g)
{
    irx__suspects found = {0};
    const size_t room = sizeof found.sessions / sizeof *found.sessions;
    for (size_t i = 0, count = 0; i < g->group.peer_count && count < room; i++) {
        if (g->group.peers[i].hearing == IRX__OVERDUE) {
            found.sessions[count++] = g->group.peers[i].session;
        }
    }
    const bool is_new = memcmp(&found, &g->suspects, sizeof found) != 0;
    g->suspects = found;
    g->suspects_version += is_new;
    return is_new;
}

/* A call to a suspect would probably end with an unknown outcome, so it waits for the next owner. */
static void drop_claims_of_suspect(const irx__grouping *g, irx_id session, irx__card *card)
{
    for (size_t i = 0; g && i < sizeof g->suspects.sessions / sizeof session; i++) {
        if (irx_id_equal(g->suspects.sessions[i], session)) {
            card->claims = (irx__set){0};
        }
    }
}

/* Under the lock. */
static irx__route route_of(irx_election *e, const void *key, size_t length)
{
    const irx__election_view *v = irx__view_of(e);
    route_cache *cache = irx__feature_open(e, IRX__FEATURE_ROUTES);
    const irx__grouping *g = irx__grouping_of(e);
    const uint64_t suspects_version = g ? g->suspects_version : 0;
    if (cache && (!cache->routes || cache->suspects_version != suspects_version ||
                  cache->version != v->roster.version)) {
        free(cache->routes);
        *cache = (route_cache){new_routes(e), v->roster.version, suspects_version};
        for (size_t i = 0; cache->routes && i < v->roster.count; i++) {
            const irx_member *row = &v->roster.members[i];
            irx__card card;
            if (!irx_id_equal(row->session, v->session) && read_card(e, row, &card)) {
                drop_claims_of_suspect(g, row->session, &card);
                irx__routes_add(cache->routes, row->session, &card);
            }
        }
    }
    return cache && cache->routes
               ? cache->routes->of[irx_partition_of(key, length, cache->routes->count)]
               : (irx__route){0};
}

/* Under the lock. Null if it is no group. */
static const irx__grouping *current_grouping(irx_election *e)
{
    irx__grouping *g = irx__grouping_of(e);
    if (g && g->look) {
        g->look(g->runner, &g->leads);
    }
    return g;
}

/* Under the lock. */
static bool leads(const irx_election *e, const irx__grouping *g, size_t partition,
                  bool even_draining)
{
    return partition < g->list.count && irx__set_has(&g->leads, partition) &&
           (even_draining ||
            (irx__view_of(e)->wanted && irx__set_has(&g->following.runs, partition)));
}

static bool leads_key(irx_election *e, const void *key, size_t length, bool even_draining)
{
    const irx__grouping *g = current_grouping(e);
    irx__key_map_note_use(e);
    return g && leads(e, g, irx_partition_of(key, length, g->list.count), even_draining);
}

irx_id irx__owners_locate(irx_election *e, irx__call_frame *request)
{
    const void *key = request->key;
    const size_t length = request->key_length, within = request->within_partition - 1;
    irx__election_lock(e);
    const irx__grouping *g = current_grouping(e);
    request->is_nested = g && within == irx_partition_of(key, length, g->list.count);
    request->is_from_drain = g && leads(e, g, within, true) && !leads(e, g, within, false);
    irx_id target = irx__view_of(e)->session;
    if (!leads_key(e, key, length,
                   irx__drain_is_reached(request->is_nested, request->is_from_drain))) {
        const irx__route route = route_of(e, key, length);
        target = request->is_from_drain && !irx_id_none(route.owner) ? route.owner : route.target;
    }
    irx__election_unlock(e);
    return target;
}

bool irx__owners_is_here(irx_election *e, const irx__call_frame *request, bool is_nested)
{
    irx__election_lock(e);
    const bool is_here = leads_key(e, request->key, request->key_length,
                                   irx__drain_is_reached(is_nested, request->is_from_drain));
    irx__election_unlock(e);
    return is_here;
}

bool irx__owners_has_partition(irx_election *e)
{
    const irx__grouping *g = current_grouping(e);
    return g && irx__set_next(&g->leads, 0, g->list.count) < g->list.count;
}

int irx_election_owner(irx_election *e, const void *key, size_t length, irx_member_info **owner)
{
    *owner = NULL;
    const int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    irx__election_lock(e);
    const irx_id session = leads_key(e, key, length, true) ? irx__view_of(e)->session
                           : irx__view_of(e)->wanted       ? route_of(e, key, length).owner
                                                           : (irx_id){0, 0};
    irx__election_unlock(e);
    return irx_election_member(e, session, owner);
}
