/* Decides which elections share a medium. Each gets a seat at the hub of its place and settings;
 * the first election makes the hub, and the last one ends it. This file tells no election
 * anything. */
#include "base/error.h"
#include "runtime/election.h"
#include "runtime/hub.h"
#include "runtime/login.h"

#include <stdlib.h>
#include <string.h>

static bool same_place(const irx__hub *hub, const irx_election *e)
{
    return hub->class == e->class && memcmp(hub->url.target, e->url->target, IRX_TARGET_MAX) == 0 &&
           irx__access_equal(&hub->access, &e->settings.access);
}

static unsigned part_of(const irx_election *e)
{
    return e->class->part ? e->class->part(e->url, e->seat.name) : 0;
}

/* An election that is held beside another shares its connections, whatever its own lease. */
static const irx_engine_options *pace_of(const irx_election *e)
{
    return e->owner ? &e->owner->options : &e->options;
}

static int64_t timeout_of(const irx_election *e)
{
    return e->class->leases_presence ? pace_of(e)->timeout_ns : 0;
}

static irx__hub *find_hub(const irx_election *e)
{
    irx__hub *hub = e->class->receive ? NULL : e->loop->hubs;
    unsigned part = part_of(e);
    while (hub &&
           !(same_place(hub, e) && hub->part == part &&
             strcmp(hub->namespace_name, e->settings.namespace_name) == 0 &&
             hub->heartbeat_ns == pace_of(e)->heartbeat_ns && hub->timeout_ns == timeout_of(e) &&
             hub->max_members == e->settings.max_members &&
             hub->create_table == e->settings.create_table)) {
        hub = hub->next;
    }
    return hub;
}

static void free_hub(irx__hub *hub)
{
    irx__access_drop(&hub->access);
    irx__login_close(hub);
    irx__exit_watch_free(hub->exits);
    irx__liveness_free(&hub->liveness);
    free(hub);
}

static int make_hub(const irx_election *e, irx__hub **hub, irx_error *error)
{
    irx__hub *made = calloc(1, sizeof *made);
    if (!made) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    made->loop = e->loop;
    made->url = *e->url;
    made->access = e->settings.access;
    irx__access_hold(&made->access);
    memcpy(made->namespace_name, e->settings.namespace_name, sizeof made->namespace_name);
    made->heartbeat_ns = pace_of(e)->heartbeat_ns;
    made->timeout_ns = timeout_of(e);
    made->max_members = e->settings.max_members;
    made->create_table = e->settings.create_table;
    made->promised = e->class->guarantee_safe;
    made->class = e->class;
    made->part = part_of(e);
    irx__login_init(made);
    irx_medium_config config = {
        .url = &made->url,
        .access = &made->access,
        .login = &made->asking.login,
        .namespace_name = made->namespace_name,
        .part = made->part,
        .heartbeat_ns = made->heartbeat_ns,
        .timeout_ns = made->timeout_ns,
        .max_members = made->max_members,
        .create_table = made->create_table,
        .loop = e->loop->ev,
        .sink = irx__hub_sink(made),
    };
    int failed = made->class->open(&config, &made->medium, error);
    if (failed) {
        free_hub(made);
        return failed;
    }
    made->next = e->loop->hubs;
    e->loop->hubs = made;
    *hub = made;
    return 0;
}

static void end_if_empty(irx__hub *hub)
{
    if (hub->elections) {
        return;
    }
    irx__hub **link = &hub->loop->hubs;
    while (*link != hub) {
        link = &(*link)->next;
    }
    *link = hub->next;
    hub->class->close(hub->medium);
    free_hub(hub);
}

int irx__hub_join(irx_election *e, irx_error *error)
{
    irx__hub *hub = find_hub(e);
    int failed = hub ? 0 : make_hub(e, &hub, error);
    if (failed) {
        return failed;
    }
    e->seat.timeout_ns = e->options.timeout_ns;
    failed = hub->class->attach(hub->medium, &e->seat, error);
    if (failed) {
        end_if_empty(hub);
        return failed;
    }
    irx__access_drop(&e->settings.access); /* the hub's is the same, and one copy is enough */
    e->settings.access = hub->access;
    irx__access_hold(&e->settings.access);
    e->hub = hub;
    e->next_in_hub = hub->elections;
    e->link_in_hub = &hub->elections;
    if (hub->elections) {
        hub->elections->link_in_hub = &e->next_in_hub;
    }
    hub->elections = e;
    irx__hub_keep_promise(e);
    return 0;
}

void irx__hub_leave(irx_election *e)
{
    irx__hub *hub = e->hub;
    irx__hub_begin(hub);
    *e->link_in_hub = e->next_in_hub;
    if (e->next_in_hub) {
        e->next_in_hub->link_in_hub = e->link_in_hub;
    }
    hub->in_flight -= e->in_flight;
    if (e->active) {
        hub->active--;
    }
    e->hub = NULL;
    hub->class->detach(hub->medium, &e->seat);
    irx__hub_end(hub);
    end_if_empty(hub);
}
