/* Elections that the library holds for itself, beside one of the application's. They share its backend
 * and connections, and appear in no metric. */
#include "base/error.h"
#include "engine/register.h"
#include "runtime/election.h"

#include <stdio.h>
#include <string.h>

/* A lease that will do for the fast profile does beside a steady election too. */
int64_t irx__heartbeat_beside(const irx_election *owner, int64_t lease_ns)
{
    const int64_t own_ns = owner->options.heartbeat_ns;
    if (!owner->is_steady || owner->settings.heartbeat_ms) {
        return own_ns;
    }
    const int64_t least_ns = IRX__FAST_HEARTBEAT_MS * INT64_C(1000000);
    const int64_t enough_ns = lease_ns / 5 > least_ns ? lease_ns / 5 : least_ns;
    return enough_ns < own_ns ? enough_ns : own_ns;
}

irx_election *irx__election_beside(irx_election *owner, const char *name, size_t part,
                                   irx__lease lease, irx_error *error)
{
    irx_election *e = irx__election_allocate(owner->features.table);
    if (!e) {
        irx__error_set(error, IRX_ENOMEM, "out of memory for an election");
        return NULL;
    }
    e->owner = owner;
    e->part = part;
    e->recorder.is_off = true; /* no application can ask for its history */
    e->loop = owner->loop;
    e->url = owner->url;
    e->class = owner->class;
    e->settings = owner->settings;
    irx__access_hold(&e->settings.access);
    snprintf(e->settings.name, sizeof e->settings.name, "%s", name);
    memset(e->settings.meta, 0, sizeof e->settings.meta);
    e->settings.priority = 0;
    e->settings.preempt = false;
    e->settings.successor = 0;
    e->settings.start_timeout_ms = 0;
    e->options = owner->options;
    e->options.heartbeat_ns = irx__heartbeat_beside(owner, lease.timeout_ns);
    e->options.timeout_ns = lease.timeout_ns;
    e->is_steady = lease.is_steady;
    e->options.protocol = IRX_PROTOCOL_LEASE;
    e->options.stall_limit_ns = 0;
    e->options.ephemeral = false; /* its only candidate stops at every handover */
    irx__election_prepare(e);
    e->seat.listens_late = true;
    if (irx__election_attach(e, error) != 0) {
        irx__election_release(e, false);
        return NULL;
    }
    IRX__QUEUE_APPEND(&owner->children, e);
    return e;
}

bool irx__election_is_beside(const irx_election *e, const irx_election *other)
{
    return e->class == other->class &&
           strcmp(e->settings.namespace_name, other->settings.namespace_name) == 0 &&
           memcmp(e->url->target, other->url->target, IRX_TARGET_MAX) == 0;
}

void irx__election_recast(irx_election *e, bool is_candidate, bool overtakes)
{
    e->options.candidate = is_candidate;
    e->options.hidden = !is_candidate;
    irx__engine_recast(e->engine, is_candidate, overtakes);
}

bool irx__election_is_at_rest(const irx_election *e)
{
    return !e || (!e->active && e->pending == 0);
}

void irx__election_retire(irx_election *e)
{
    e->features.is_closed = true;
    e->events.ready = NULL;
    IRX__QUEUE_REMOVE(&e->owner->children, e);
    IRX__QUEUE_APPEND(&e->owner->retired, e);
    irx__feature_wake_by(e->owner, 0);
}
