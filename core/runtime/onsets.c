/* Dates the loss of the store and of the leader. A healthy election reads no clock for it. */
#include "runtime/onsets.h"

#include "engine/session.h"
#include "os/clock.h"
#include "runtime/election.h"

/* A beat before the year 2001 is a mere count. */
#define DATED_BEAT_LEAST UINT64_C(1000000000000)

void irx__onset_set(_Atomic int64_t *onset_ms, bool holds)
{
    if (holds != (atomic_load(onset_ms) != 0)) {
        atomic_store(onset_ms, holds ? irx__clock_wall_ns() / 1000000 : 0);
    }
}

void irx__onsets_start(irx_election *e)
{
    atomic_store(&e->onsets.unanswered_ms, irx__clock_wall_ns() / 1000000);
    atomic_store(&e->onsets.leaderless_ms, 0);
    atomic_store(&e->onsets.renewed_ms, 0);
    atomic_store(&e->onsets.idle_ms, 0);
    e->onsets.is_write_refused = e->onsets.has_lease_lapsed = false;
}

/* The holder of a kernel lock does not renew, and is alive for as long as it has a row. */
void irx__onsets_note_leader(irx_election *e)
{
    const irx_id leader = e->leader.session;
    const bool is_gone =
        e->options.kernel && !irx_id_equal(leader, e->session) && !irx__roster_find(e, leader);
    const bool has_lapsed = e->onsets.has_lease_lapsed && !irx_id_equal(leader, e->session);
    irx__onset_set(&e->onsets.leaderless_ms, irx_id_none(leader) || is_gone || has_lapsed);
}

/* A store that restarts with its data still names the former leader, and the members wait for a hold before they
 * claim. Only a steady leader continues in the new epoch, and only while its lease lasts. The command needs no
 * such guess, because it waits for a renewal. */
static bool has_lease_lapsed(const irx_election *e, const irx_record *record)
{
    if (e->options.hidden || e->options.kernel || irx_id_none(record->epoch) ||
        irx_id_none(e->epoch) || irx_id_equal(record->epoch, e->epoch)) {
        return false;
    }
    const int64_t renewed_ms = atomic_load(&e->onsets.renewed_ms);
    const int64_t lease_ns = atomic_load(&e->is_fenced) ? e->options.timeout_ns : record->hold_ns;
    return !irx__session_is_steady(record->session) ||
           (renewed_ms > 0 && irx__clock_wall_ns() / 1000000 - renewed_ms > lease_ns / 1000000);
}

static bool has_failed(const irx_result *result)
{
    return result->status == IRX_RESULT_FAILED || result->status == IRX_RESULT_UNKNOWN;
}

/* A store that is full or read-only still answers reads, and may allow deletions. Only a written lease
 * shows that it works again, whoever wrote it. A member that no longer claims cannot tell. */
static void note_write(irx_election *e, irx_op_kind kind, const irx_result *result)
{
    irx__onsets *o = &e->onsets;
    const bool writes_lease = kind == IRX_OP_CREATE || kind == IRX_OP_CLAIM ||
                              kind == IRX_OP_CLAIM_IF_GONE || kind == IRX_OP_RENEW;
    const bool is_led = e->options.kernel ? atomic_load(&o->leaderless_ms) == 0
                                          : e->beat != o->beat && !irx_id_none(e->holder);
    o->beat = e->beat;
    if (writes_lease && has_failed(result) && !result->is_contended) {
        o->is_write_refused = true;
    } else if ((writes_lease && result->status == IRX_RESULT_OK) || is_led ||
               !e->standing.is_eligible || e->snapshot.last.stalled) {
        o->is_write_refused = false;
    }
}

/* Its Unix time, or 0 if that is unknown. */
static int64_t last_renewal_ms(const irx_election *e)
{
    const irx__quiet *quiet = &e->seat.quiet;
    if (quiet->last_ns != 0) {
        return (irx__clock_wall_ns() - (irx__clock_boot_ns() - quiet->last_ns)) / 1000000;
    }
    const bool is_dated = quiet->renewals == IRX__RENEWALS_WRITTEN && e->beat >= DATED_BEAT_LEAST &&
                          e->beat <= INT64_MAX;
    return is_dated ? (int64_t)e->beat : 0;
}

void irx__onsets_note_result(irx_election *e, irx_op_kind kind, const irx_result *result)
{
    if (e->owner) {
        return;
    }
    atomic_store(&e->onsets.renewed_ms, last_renewal_ms(e));
    if (result->has_record) {
        e->onsets.has_lease_lapsed = has_lease_lapsed(e, &result->record);
    }
    irx__onsets_note_leader(e);
    note_write(e, kind, result);
    irx__onset_set(&e->onsets.unanswered_ms,
                   has_failed(result) || e->onsets.is_write_refused || !atomic_load(&e->connected));
}
