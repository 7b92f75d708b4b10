/* The beat of a steady lock is its holder's Unix time in milliseconds, so one reading shows whether the
 * lease is likely to last. That may refuse a caller, but must never by itself allow a claim. */
#include "engine/tries.h"

#include "engine/engine.h"
#include "engine/session.h"

bool irx__beat_is_recent(uint64_t beat, int64_t hold_ns, int64_t wall_ns)
{
    const int64_t age_ms = wall_ns / IRX__MILLISECOND_NS - (int64_t)beat;
    const int64_t hold_ms = hold_ns / IRX__MILLISECOND_NS;
    return age_ms < hold_ms && (age_ms > -hold_ms || IRX__LEFT_OUT(LOCK_STAMP_AHEAD));
}

bool irx__engine_sees_recent_beat(const irx_engine *e)
{
    const irx_record *record = &e->record;
    if (!e->running || !irx__held_by_other(e) || !irx__session_is_steady(record->session) ||
        irx_id_equal(e->dead, record->session) || e->now_ns >= e->sight_ns + irx__hold(e)) {
        return false;
    }
    return irx__beat_is_recent(record->beat, record->hold_ns, e->wall_ns);
}

/* The holder's heartbeat is not recorded, and may be longer than this member's. Glances pause just
 * before the second heartbeat of silence. */
bool irx__engine_sees_silence(const irx_engine *e)
{
    const int64_t silent_ns = e->received_ns - e->sight_ns;
    return silent_ns >= e->options.heartbeat_ns * 3 / 2 && silent_ns >= e->record.hold_ns / 10;
}

int64_t irx__engine_hold(const irx_engine *e)
{
    return irx__hold(e);
}

void irx__engine_save_sight(const irx_engine *e, irx__sight *sight)
{
    if (irx__held_by_other(e) && e->under_epoch) {
        *sight =
            (irx__sight){e->epoch, e->record.session, e->record.term, e->record.beat, e->sight_ns};
    }
}

void irx__engine_recall(irx_engine *e, irx__sight sight)
{
    assert(!e->running);
    e->recalled = sight;
}

/* A member that had stayed, and not read in between, would count from the same moment. */
int64_t irx__first_sight(const irx_engine *e)
{
    const irx__sight *sight = &e->recalled;
    const bool is_same = irx__held_by_other(e) && irx_id_equal(sight->session, e->record.session) &&
                         sight->term == e->record.term &&
                         (sight->beat == e->record.beat || IRX__LEFT_OUT(LOCK_RECALL_BEAT)) &&
                         (irx_id_equal(sight->epoch, e->epoch) || IRX__LEFT_OUT(LOCK_RECALL_EPOCH));
    return is_same && IRX__RULE(LOCK_RECALL) ? sight->at_ns : e->now_ns;
}
