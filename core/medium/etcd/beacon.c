/* Decides when a steady holder renews without a write. Its record then names a beacon, which is a marker
 * with a short lease, and a renewal only checks that the beacon exists and the record is unchanged. All
 * elections of a process share the beacon, so it must never be refreshed for a record whose renewals have
 * stopped. core/INTERNALS.md has the argument. */
#include "engine/session.h"
#include "medium/etcd/internal.h"
#include "medium/sweep.h"
#include "os/clock.h"

#include <string.h>

static const int64_t SECOND_NS = 1000000000;

/* It lasts for two heartbeats, so that one late refresh costs no write. */
static int64_t beacon_ttl_s(const irx_medium *medium)
{
    return (2 * medium->server.config.heartbeat_ns + SECOND_NS - 1) / SECOND_NS;
}

/* A failover takes longer by the beacon's lease, which etcd may lengthen, and by the half second in which
 * etcd notices its end. That has to fit into three heartbeats and two seconds. */
static bool is_beacon_prompt(const irx_medium *medium)
{
    const int64_t heartbeat_ns = medium->server.config.heartbeat_ns;
    return 2 * heartbeat_ns >= SECOND_NS &&
           medium->beacon.granted_s * SECOND_NS <= 3 * heartbeat_ns + SECOND_NS * 3 / 2;
}

/* Callers and sweeps judge a lock by its beat, and voters need to hear each one. */
static bool may_be_quiet(const irx_medium *medium, const irx_seat *seat, const irx_op *op)
{
    return op->kind == IRX_OP_RENEW && irx__session_is_steady(op->session) &&
           op->protocol == IRX_PROTOCOL_LEASE && !strstr(seat->name, IRX__SWEEP_INFIX) &&
           is_beacon_prompt(medium);
}

/* ---- keeping the beacon ---------------------------------------------------------------------- */

void irx__etcd_leave_beacon(irx_medium *medium, const irx__etcd_seat *mine)
{
    if (!irx_id_none(mine->relies_on) && irx_id_equal(mine->relies_on, medium->beacon.id)) {
        medium->beacon.epoch = (irx_id){0}; /* so the next refresh makes another one */
    }
}

static void leave_if_any_has_stopped(irx_medium *medium, int64_t now_ns)
{
    for (const irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        const irx__etcd_seat *mine = seat->data;
        if (now_ns - mine->renewed_ns > medium->beacon.granted_s * SECOND_NS) {
            irx__etcd_leave_beacon(medium, mine);
        }
    }
}

void irx__etcd_refresh_beacon(irx_medium *medium, const irx_seat *seat, const irx_op *op)
{
    if (!may_be_quiet(medium, seat, op)) {
        return;
    }
    const int64_t now_ns = irx__clock_boot_ns();
    if (irx__etcd_marker_is_due(medium, &medium->beacon, now_ns)) {
        leave_if_any_has_stopped(medium, now_ns);
        irx__etcd_keep_marker(medium, &medium->beacon, beacon_ttl_s(medium), true);
    }
    if (op->takeover == IRX_TAKEOVER_FAST &&
        irx__etcd_marker_is_due(medium, &medium->stopwatch, now_ns)) {
        irx__etcd_keep_marker(medium, &medium->stopwatch, IRX__ETCD_STOPWATCH_S, false);
    }
}

/* ---- naming it ------------------------------------------------------------------------------- */

irx__document_leases irx__etcd_beacon_for(const irx_medium *medium, const irx_seat *seat,
                                          const irx_op *op)
{
    const irx__etcd_marker *beacon = &medium->beacon;
    const int64_t now_ns = irx__clock_boot_ns();
    if (!may_be_quiet(medium, seat, op) || !irx__etcd_outlasts(medium, beacon, now_ns)) {
        return (irx__document_leases){0};
    }
    irx__document_leases leases = {.beacon = beacon->id, .beacon_s = beacon->granted_s};
    if (op->takeover == IRX_TAKEOVER_FAST) {
        /* Readers count on a refresh of the stopwatch within `beacon_s` before each renewal. */
        const int64_t left_s = IRX__ETCD_STOPWATCH_S - leases.beacon_s;
        if (!irx__etcd_outlasts(medium, &medium->stopwatch,
                                now_ns + left_s * IRX__ETCD_LEASE_SECOND_NS)) {
            return (irx__document_leases){0};
        }
        leases.stopwatch = medium->stopwatch.lease;
    }
    return leases;
}

void irx__etcd_if_beacon(const irx_medium *medium, const irx__etcd_seat *mine, irx_id *checked,
                         irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    const irx_id beacon = mine->leases.beacon;
    if (mine->calls.first->op.kind == IRX_OP_RENEW && !irx_id_none(beacon) &&
        !irx_id_equal(beacon, *checked)) {
        *checked = beacon;
        irx__etcd_process_key(medium, beacon, key);
        irx__etcd_if_exists(txn, key, true);
    }
}
