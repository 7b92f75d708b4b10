/* Dates the loss of the store and of the leader. A healthy election reads no clock for it. */
#include "runtime/onsets.h"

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
}

/* The holder of a kernel lock does not renew, and is alive for as long as it has a row. */
void irx__onsets_note_leader(irx_election *e)
{
    const irx_id leader = e->leader.session;
    const bool is_gone =
        e->options.kernel && !irx_id_equal(leader, e->session) && !irx__roster_find(e, leader);
    irx__onset_set(&e->onsets.leaderless_ms, irx_id_none(leader) || is_gone);
}

void irx__onsets_note_result(irx_election *e, const irx_result *result)
{
    if (e->owner) {
        return;
    }
    const bool is_dated = e->beat >= DATED_BEAT_LEAST && e->beat <= INT64_MAX;
    atomic_store(&e->onsets.renewed_ms, is_dated ? (int64_t)e->beat : 0);
    irx__onsets_note_leader(e);
    irx__onset_set(&e->onsets.unanswered_ms, result->status == IRX_RESULT_FAILED ||
                                                 result->status == IRX_RESULT_UNKNOWN ||
                                                 !atomic_load(&e->connected));
}
