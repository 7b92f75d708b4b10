/* Decides which lease a lock request gets. A key's election runs with that of its first request. The
 * record's takeover word stays the owner's, so that callers with different options can share a key. */
#include "base/error.h"
#include "features/locks/lock_table.h"

#include <inttypes.h>

#define MILLISECOND_NS INT64_C(1000000)

/* A timeout that the application has set is its locks' lease too. */
irx__lease irx__lock_lease(const irx_election *owner, irx_lock_options options)
{
    const irx__election_view *v = irx__view_of(owner);
    const bool is_steady = v->class->has_steady && !options.fast_takeover;
    irx__lease lease = {v->options.timeout_ns, is_steady};
    if (options.lease_ms > 0 && !v->class->kernel) {
        lease.timeout_ns = options.lease_ms * MILLISECOND_NS;
    } else if (is_steady && v->settings.timeout_ms == 0) {
        lease.timeout_ns = IRX__STEADY_LEASE_MS * MILLISECOND_NS;
    } else if (options.fast_takeover) { /* as if the election had that option */
        irx__settings settings = v->settings;
        settings.takeover = IRX_TAKEOVER_FAST;
        const irx__pace pace = irx__pace_of(&settings, v->class);
        const int64_t least_ms = 3 * pace.heartbeat_ms;
        lease.timeout_ns =
            (pace.timeout_ms > least_ms ? pace.timeout_ms : least_ms) * MILLISECOND_NS;
    }
    return lease;
}

int irx__lock_check_options(const irx_election *owner, irx_lock_options options, irx_error *error)
{
    const irx__election_view *v = irx__view_of(owner);
    const int64_t least_ms = 3 * irx__heartbeat_beside(owner, 0) / MILLISECOND_NS;
    const int64_t timeout_ms = v->options.timeout_ns / MILLISECOND_NS;
    if (options.lease_ms != 0 &&
        (options.lease_ms < least_ms || options.lease_ms > IRX_TIMEOUT_MOST_MS)) {
        return irx__error_set(error, IRX_ECONFIG,
                              "the lock's lease is %" PRId64 " ms: it must be from %" PRId64
                              " ms (three heartbeats) to %d ms; it is renewed, so it need not "
                              "cover the work",
                              options.lease_ms, least_ms, IRX_TIMEOUT_MOST_MS);
    }
    if (!options.fast_takeover || v->class->kernel) {
        return 0;
    }
    if (v->options.takeover != IRX_TAKEOVER_FAST) {
        return irx__error_set(error, IRX_ECONFIG,
                              "the lock's takeover is fast, but its election's is safe, by its "
                              "options or its backend: set a short lease instead");
    }
    /* The others would take over while a holder that is cut off still trusts its lease. */
    if (v->class->leases_presence && options.lease_ms > timeout_ms) {
        return irx__error_set(error, IRX_ECONFIG,
                              "the lock's lease is %" PRId64 " ms: with takeover fast on %s: it "
                              "must not exceed the election's timeout of %" PRId64 " ms",
                              options.lease_ms, v->class->schemes[0], timeout_ms);
    }
    return 0;
}

bool irx__lock_has_lease(const irx__lock *lock)
{
    const irx_election *e = lock->key->election;
    return irx__view_of(e)->options.timeout_ns == lock->lease.timeout_ns &&
           irx__view_of(e)->is_steady == lock->lease.is_steady;
}

enum { CROWD_MIN = 64, RENEWALS_PER_LEASE = 15 };

/* Frequent renewals show others sooner that a lock's holder lives, but those of a crowd would fill the
 * connection. A multiple of the owner's heartbeat keeps them in the owner's batches. */
static int64_t heartbeat_of(const irx_election *owner, irx__lease lease, size_t opening)
{
    const int64_t own_ns = irx__heartbeat_beside(owner, lease.timeout_ns);
    const int64_t enough_ns = lease.timeout_ns / RENEWALS_PER_LEASE;
    const int64_t most_ns = IRX__STEADY_LEASE_MS * MILLISECOND_NS / RENEWALS_PER_LEASE;
    const int64_t beats = (enough_ns < most_ns ? enough_ns : most_ns) / own_ns;
    const bool has_slack = lease.timeout_ns > irx__view_of(owner)->options.timeout_ns && beats > 1;
    return has_slack && irx__view_of(owner)->hub->active + opening >= CROWD_MIN ? beats * own_ns
                                                                                : own_ns;
}

void irx__lock_apply_lease(const irx__lock_key *key, irx__lease lease, size_t opening)
{
    irx__child_set_lease(key->election, lease, heartbeat_of(key->locks->owner, lease, opening));
}
