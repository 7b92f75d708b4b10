/* Builds operations and sends them, one at a time.
 *
 * This file decides nothing: claims.c and step.c say which operation is due, and results.c says
 * what an answer means. */
#include "engine/engine.h"
#include "engine/postpone.h"

/* Prepares an operation with the fields that all kinds share. An operation that was in flight is
 * abandoned: its reply will be stale. */
static irx_op *begin(irx_engine *e, irx_op_kind kind)
{
    e->flight.kind = (int)kind;
    e->hinted = false; /* its result brings the record as it is after the hint */
    e->flight.id = ++e->last_op_id;
    e->flight.sent_ns = e->now_ns;
    e->flight.deadline_ns = e->now_ns + irx__answer_limit(e);
    e->flight.op = (irx_op){
        .kind = kind,
        .id = e->flight.id,
        .generation = e->channel[IRX_CHANNEL_COMMAND].generation,
        .deadline_ns = e->flight.deadline_ns,
        .epoch = e->epoch,
        .session = e->session,
        .process = e->process,
        .protocol = e->options.protocol,
        .takeover = e->options.takeover,
        .candidate = e->options.candidate,
    };
    return &e->flight.op;
}

static void dispatch(irx_engine *e)
{
    irx__output(e, IRX_OUT_OP)->op = e->flight.op;
    irx__want(e, e->flight.deadline_ns);
}

const irx_op *irx__engine_postpone(irx_engine *e, uint64_t id, int64_t from_ns)
{
    if (irx__op_idle(e) || e->flight.id != id) {
        return NULL;
    }
    const int64_t deadline_ns = from_ns + irx__answer_limit(e);
    if (deadline_ns > e->flight.deadline_ns) {
        e->flight.deadline_ns = e->flight.op.deadline_ns = deadline_ns;
    }
    return &e->flight.op;
}

void irx__engine_note_answering(irx_engine *e, bool is_answering)
{
    e->is_answering = is_answering;
}

void irx__request_lost(irx_engine *e)
{
    if (irx__op_idle(e)) {
        return;
    }
    e->flight.kind = IRX__OP_NONE;
    e->must_read = IRX__RULE(UNKNOWN_READ);
    if (e->role == IRX_ROLE_CANDIDATE) {
        irx__set_role(e, IRX_ROLE_FOLLOWER);
    }
}

void irx__request_read(irx_engine *e)
{
    begin(e, IRX_OP_READ);
    dispatch(e);
}

void irx__request_poll(irx_engine *e)
{
    begin(e, IRX_OP_READ)->routine = irx__held_by_other(e);
    dispatch(e);
}

/* The last glance before a poll is due serves as that poll. */
void irx__request_glance(irx_engine *e)
{
    irx_op *op = begin(e, IRX_OP_READ);
    op->glance = true;
    op->beat_only = e->poll_at_ns > e->now_ns + e->options.heartbeat_ns;
    op->routine = true;
    dispatch(e);
}

void irx__request_create(irx_engine *e)
{
    irx_op *op = begin(e, IRX_OP_CREATE);
    op->incarnation = irx__random_session(e);
    dispatch(e);
}

/* Of several attempts on the same record any may be the one that lands, so the first one's lease counts. */
static void note_claim(irx_engine *e, const irx_op *op)
{
    if (!irx_id_equal(e->claim.epoch, op->epoch) || e->claim.expected_beat != op->expected.beat) {
        e->claim.until_ns = irx__lease_end(e, e->now_ns);
        e->claim.beat = op->beat;
    }
    e->claim.epoch = op->epoch;
    e->claim.has_waited = e->life_seen;
    e->claim.token = (irx_token){op->term, op->incarnation};
    e->claim.expected_beat = op->expected.beat;
}

void irx__request_claim(irx_engine *e, irx_op_kind kind, irx__grounds grounds)
{
    const irx_record *r = &e->record;
    bool renew_incarnation = !irx__same_epoch(e) && IRX__RULE(QUARANTINE_INCARNATION);
    /* A former primary that still takes writes may hand out the term after a carried one. */
    bool first =
        r->term == 0 || renew_incarnation || (e->is_term_carried && IRX__RULE(STEADY_TERM));
    uint64_t known = IRX__RULE(FIRST_TERM) ? e->largest_term : 0;
    irx_op *op = begin(e, kind);
    op->incarnation = renew_incarnation ? irx__random_session(e) : r->incarnation;
    op->first_term = first;
    op->term = (first ? known : r->term) + 1;
    op->beat = irx__stamped_beat(e, r->beat + 1);
    op->hold_ns = irx__stated_hold(e);
    op->expected.incarnation = r->incarnation;
    op->expected.term = r->term;
    op->expected.session = r->session;
    op->expected.beat = IRX__RULE(EXPECTED_BEAT) ? r->beat : UINT64_MAX;
    op->if_expired = grounds == IRX__BY_EXPIRY;
    op->if_absent = op->if_expired && irx__expiry_needs_absence(e);
    if (grounds == IRX__BY_VOTES) {
        irx__votes_spend(e, op);
    }
    note_claim(e, op);
    dispatch(e);
    irx__set_role(e, IRX_ROLE_CANDIDATE);
}

void irx__request_strike(irx_engine *e)
{
    begin(e, IRX_OP_STRIKE);
    e->is_neighbour_gone = false;
    dispatch(e);
}

void irx__request_join(irx_engine *e)
{
    irx_op *op = begin(e, IRX_OP_JOIN);
    op->join = e->join;
    op->push = e->joined; /* an old row is written again only for a new meta */
    /* In a steady group the others watch for the exit of the presence that the row names. */
    op->push |= e->is_steady && e->watches_neighbour && e->listed && IRX__RULE(SHARE_REJOINS);
    /* A steady leader outlasts its presence, and calls go to the one that its row names. So do
     * the probes for one that has stood down in order to stop. */
    const bool is_callee = irx__leads(e) || (!e->options.candidate && e->release.token.term != 0);
    op->push |= e->is_steady && !e->is_lock && !e->watches_neighbour && is_callee &&
                IRX__RULE(STEADY_ANNOUNCES);
    e->listed = true;
    e->meta_sent = e->meta;
    dispatch(e);
    e->join_at_ns = e->now_ns + e->options.heartbeat_ns;
}

void irx__request_renew(irx_engine *e)
{
    irx_op *op = begin(e, IRX_OP_RENEW);
    op->incarnation = e->token.incarnation;
    op->term = e->token.term;
    op->beat = irx__stamped_beat(e, e->beat + (IRX__RULE(UNUSED_BEAT) ? 1 : 0));
    op->hold_ns = irx__stated_hold(e);
    irx__voters_write(e, op);
    irx__validity_update(e);
    if (IRX__RULE(SHORTER_FIRST)) {
        irx__publish(e);
    }
    e->renew_at_ns = irx__next_heartbeat(e);
    irx__lead_sent(e, op);
    dispatch(e);
}

void irx__request_last_renewal(irx_engine *e)
{
    irx_op *op = begin(e, IRX_OP_RENEW);
    op->incarnation = e->release.token.incarnation;
    op->term = e->release.token.term;
    op->beat = ++e->beat;
    op->hold_ns = irx__stated_hold(e);
    e->farewells += e->stopping;
    dispatch(e);
}

void irx__request_release(irx_engine *e)
{
    irx_op *op = begin(e, IRX_OP_RELEASE);
    op->incarnation = e->release.token.incarnation;
    op->term = e->release.token.term;
    op->successor = e->release.successor;
    op->leave = e->stopping;
    e->claim.until_ns = 0;
    e->release.unsure++;
    e->farewells += e->stopping;
    dispatch(e);
}

void irx__request_leave(irx_engine *e)
{
    begin(e, IRX_OP_LEAVE);
    e->farewells++;
    dispatch(e);
}

bool irx__request_eviction(irx_engine *e)
{
    const irx_id session = irx__eviction_take(e);
    if (irx_id_none(session)) {
        return false;
    }
    char text[9];
    irx__trace(e, "evicts %s", irx__short(session, text));
    begin(e, IRX_OP_LEAVE)->session = session;
    e->hinted = true; /* the result brings no table */
    dispatch(e);
    return true;
}

void irx__request_forget(irx_engine *e)
{
    begin(e, IRX_OP_FORGET);
    e->farewells++;
    dispatch(e);
}
