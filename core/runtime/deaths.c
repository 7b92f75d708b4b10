/* Decides whose exit is watched, and passes each exit on to the engines. Only a process that was watching
 * beforehand hears of it at once, so a member also watches those whose leases it may want later. */
#include "runtime/deaths.h"

#include "engine/eviction.h"
#include "engine/session.h"
#include "engine/steady.h"
#include "runtime/drive.h"
#include "runtime/election.h"

static bool evict_exited(irx_election *e)
{
    bool evicts = false;
    for (size_t i = 0; i < e->seat.member_count; i++) {
        const irx_member *row = &e->seat.members[i];
        if (irx__exit_watch_has_exited(e->hub->exits, row->process)) {
            irx__engine_evict(e->engine, row->session);
            evicts = true;
        }
    }
    return evicts;
}

static bool note_holder(irx_election *e)
{
    const bool is_news = irx__exit_watch_has_exited(e->hub->exits, e->holder_process) &&
                         irx__engine_note_death(e->engine, e->holder_process);
    /* The store may see the exit only after the next holder has left, and a row keeps the election stored. */
    if (is_news && e->owner && e->options.ephemeral) {
        irx__engine_evict(e->engine, e->holder);
    }
    return is_news;
}

static bool evicts_on_exit(const irx_election *e)
{
    return e->is_steady && atomic_load(&e->tracks_members);
}

static void on_process_exit(void *owner)
{
    irx__hub *hub = owner;
    irx__hub_begin(hub);
    for (irx_election *e = hub->elections; e; e = e->next_in_hub) {
        const bool evicts = e->active && evicts_on_exit(e) && evict_exited(e);
        if (e->active && (note_holder(e) || evicts)) {
            irx__drive_feed(e, &(irx_input){.kind = IRX_IN_WAKE});
        }
    }
    irx__hub_end(hub);
}

/* Without a watch, leases still run out. */
static bool open_watch(irx__hub *hub)
{
    if (!hub->exits && hub->class->has_steady && hub->access.links != IRX_LINKS_OFF) {
        hub->exits = irx__exit_watch_new(hub->loop->ev, on_process_exit, hub);
    }
    return hub->exits;
}

void irx__deaths_note_presence(irx__hub *hub, irx_id process)
{
    if (!irx_id_none(process) && open_watch(hub)) {
        irx__exit_watch_register(hub->exits, process);
    }
}

static bool has_exited(irx__hub *hub, irx_id process)
{
    if (open_watch(hub)) {
        irx__exit_watch_add(hub->exits, process);
    }
    return irx__exit_watch_has_exited(hub->exits, process);
}

void irx__deaths_look(irx_election *e)
{
    irx__hub *hub = e->hub;
    const bool matters = e->is_steady || irx__session_is_steady(e->holder) || hub->watches_exits;
    if (!matters || !e->active || e->options.hidden || !open_watch(hub)) {
        return;
    }
    irx__exit_watch_offer(hub->exits, irx__own_process(e));
    for (size_t i = 0; atomic_load(&e->tracks_members) && i < e->seat.member_count; i++) {
        irx__exit_watch_add(hub->exits, e->seat.members[i].process);
    }
    /* An outage may have swallowed the first attempt. */
    if (evicts_on_exit(e) && evict_exited(e)) {
        irx__drive_feed(e, &(irx_input){.kind = IRX_IN_WAKE});
    }
    if (!irx_id_equal(e->holder, e->session) && has_exited(hub, e->holder_process) &&
        note_holder(e)) {
        irx__drive_feed(e, &(irx_input){.kind = IRX_IN_WAKE});
    }
}

bool irx__deaths_watch(irx_election *e, irx_id holder)
{
    irx__hub *hub = e->hub;
    if (!open_watch(hub)) {
        return false;
    }
    irx__exit_watch_offer(hub->exits, irx__own_process(e));
    return !irx_id_none(holder) && has_exited(hub, holder);
}
