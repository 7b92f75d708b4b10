/* Another list of partitions sends most keys to a partition whose checkpoint says nothing about them. So a group that has
 * both keys and checkpoints stores its list, as its own election's value, and a member with another one does not start. */
#include "features/groups/key_map.h"

#include "base/error.h"
#include "features/groups/grouping.h"

static bool read_stored(const irx__grouping *g, irx__card *stored)
{
    const irx_value *value = irx__view_of(g->election)->value;
    return value && irx__card_read(value->data, value->length, stored);
}

int irx__key_map_check(const irx__grouping *g, irx_error *error)
{
    irx__card stored;
    if (!read_stored(g, &stored) ||
        (stored.count == g->group.card.count && stored.digest == g->group.card.digest)) {
        return 0;
    }
    const char *name = irx__view_of(g->election)->settings.name;
    return irx__error_set(
        error, IRX_EMISMATCH,
        "\"%.64s\" has checkpoints for %zu partitions whose number, names or order differ, so keys "
        "would get those of other keys. Keep the former list, or delete the checkpoints: interrex "
        "purge --url URL --namespace NAMESPACE '%.64s' '%.64s/*'",
        name, stored.count, name, name);
}

static bool has_keys_and_checkpoints(const irx__group *group)
{
    irx__key_use use = group->card.key_use;
    for (size_t i = 0; i < group->peer_count; i++) {
        use.maps_keys |= group->peers[i].card.key_use.maps_keys;
        use.has_checkpoint |= group->peers[i].card.key_use.has_checkpoint;
    }
    return use.maps_keys && use.has_checkpoint;
}

irx__key_use irx__key_map_advance(irx__grouping *g, int64_t now_ns)
{
    irx_election *e = g->election;
    irx__key_use use = g->group.card.key_use;
    use.maps_keys = atomic_load(&g->maps_keys);
    if (now_ns < g->key_map_at_ns || !irx__view_of(e)->started || irx__view_of(e)->value) {
        return use;
    }
    g->key_map_at_ns = now_ns + irx__view_of(e)->options.heartbeat_ns;
    use.has_checkpoint = use.has_checkpoint || irx__election_has_checkpoint(e);
    if (irx__holds(e, nullptr) && has_keys_and_checkpoints(&g->group)) {
        const irx__card list = {.count = g->group.card.count, .digest = g->group.card.digest};
        char text[IRX__CARD_MAX];
        const size_t length = irx__card_print(&list, &g->list, text);
        (void)(length > 0 && irx_election_publish(e, text, length, nullptr));
    }
    return use;
}

void irx__key_map_note_use(irx_election *e)
{
    irx__grouping *g = e ? irx__grouping_of(e) : nullptr;
    if (g) {
        atomic_store(&g->maps_keys, true);
    }
}
