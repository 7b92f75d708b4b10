/* Continues a lock that was taken without an engine, as if this member's own claim had just been
 * confirmed. Its lease must still count from the sending of the request that took or last renewed it. */
#include "engine/engine.h"

void irx__engine_adopt(irx_engine *e, irx__grant grant)
{
    assert(!e->running && e->is_lock && e->is_steady);
    e->grant = grant;
    e->is_rowless = false;
}

void irx__adopt_grant(irx_engine *e)
{
    const irx__grant grant = e->grant;
    if (grant.term == 0) {
        return;
    }
    const irx_record record = {
        .format = IRX_FORMAT,
        .protocol = e->options.protocol,
        .takeover = e->options.takeover,
        .incarnation = grant.session,
        .term = grant.term,
        .session = grant.session,
        .beat = (uint64_t)grant.beat,
        .hold_ns = irx__own_hold(e),
        .epoch = grant.epoch,
    };
    e->grant = (irx__grant){0};
    e->session = grant.session;
    e->epoch = grant.epoch;
    /* The first renewal leaves before this election hears of the presence, by which waiters prove an exit. */
    e->process = IRX__RULE(LOCK_ADOPTS_PRESENCE) ? grant.process : (irx_id){0};
    e->flight.op = (irx_op){.kind = IRX_OP_CLAIM, .beat = record.beat};
    e->flight.sent_ns = IRX__RULE(LOCK_ADOPTS_LEASE) ? grant.sent_ns : e->now_ns;
    irx__record_receive(e, &record);
    irx__lead_begin(e, &record);
    e->wall_ns = grant.wall_ns; /* the machine may have been paused since */
    irx__guard_clock(e, e->now_ns - grant.sent_ns);
}
