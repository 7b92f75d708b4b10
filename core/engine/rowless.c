/* A lock's first attempt, without a member row. Most keys are free, or are not waited for, and a row only
 * gives a waiter its turn. This file must claim no record but the one that it has just created. */
#include "engine/engine.h"

void irx__engine_begin_rowless(irx_engine *e, bool waits)
{
    assert(!e->running && e->is_lock);
    e->is_rowless = IRX__RULE(LOCK_ROWLESS);
    e->only_tries = !waits;
}

static bool has_created(const irx_engine *e)
{
    const bool is_own =
        e->record.term == 0 && irx_id_equal(e->record.incarnation, e->flight.op.incarnation);
    return e->flight.op.kind == IRX_OP_CREATE && e->knowledge == IRX__PRESENT && !e->must_read &&
           irx__same_epoch(e) && e->now_ns >= irx__claims_absent_from(e) &&
           (is_own || (irx_id_none(e->record.session) && IRX__LEFT_OUT(LOCK_QUEUES)));
}

/* Until the row is written, the holder may release and delete the record. That must not look like a store
 * that has lost it, so the member goes on as one that has only just arrived. */
static void start_afresh(irx_engine *e)
{
    e->is_rowless = false;
    if (IRX__RULE(LOCK_AFRESH)) {
        e->life_seen = e->under_epoch = false;
        e->incarnation_seen = e->mismatched = (irx_id){0};
    }
}

bool irx__rowless_advance(irx_engine *e)
{
    /* A caller that only tries is about to stop this member, unless one that waits has come meanwhile. */
    const int64_t joins_ns = e->received_ns + e->options.heartbeat_ns;
    if (e->knowledge == IRX__UNKNOWN && e->failures == 0) {
        e->listed = true; /* so that a stop deletes the record */
        irx__request_create(e);
    } else if (has_created(e)) {
        irx__request_claim(e, IRX_OP_CLAIM, IRX__BY_RECORD);
    } else if (e->only_tries && irx__engine_sees_recent_beat(e) && e->now_ns < joins_ns) {
        e->listed = false;
        irx__want(e, joins_ns);
    } else {
        start_afresh(e);
    }
    return e->is_rowless;
}
