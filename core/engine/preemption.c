/* Decides when a leader hands over to a candidate of higher priority, its *favourite*. The handover
 * is an ordinary transfer.
 *
 * The favourite must have kept its session and presence for a while. If leadership then comes back
 * soon, the next one has to last twice as long as this one did, so a crash loop of any period causes
 * one handover, and not one per crash. */
#include "engine/engine.h"

#define LONGEST_WAIT_NS (600 * 1000 * IRX__MILLISECOND_NS)

/* Without presence, the row of a dead member may stay for six timeouts. */
static int64_t due_at(const irx_engine *e)
{
    const int64_t least_ns = (e->options.has_presence ? 3 : 7) * e->options.timeout_ns;
    const int64_t wait_ns = e->preemption.wait_ns > least_ns ? e->preemption.wait_ns : least_ns;
    return e->preemption.since_ns + (IRX__RULE(PREEMPT_STABLE) ? wait_ns : 0);
}

static void learn(irx_engine *e)
{
    irx__preemption *p = &e->preemption;
    const bool is_back_soon = e->now_ns - p->handed_ns < LONGEST_WAIT_NS;
    const int64_t twice_ns = 2 * (e->now_ns - p->since_ns);
    const int64_t wait_ns = twice_ns < LONGEST_WAIT_NS ? twice_ns : LONGEST_WAIT_NS;
    *p = (irx__preemption){.wait_ns = is_back_soon && IRX__RULE(PREEMPT_LEARNS) ? wait_ns : 0};
}

static bool has_struck_since(const irx_engine *e, int64_t at_ns)
{
    return irx__op_idle(e) && e->flight.op.kind == IRX_OP_STRIKE && e->flight.sent_ns >= at_ns &&
           e->input->kind == IRX_IN_RESULT && e->input->result->id == e->flight.id &&
           e->input->result->status == IRX_RESULT_OK;
}

void irx__preemption_advance(irx_engine *e, const irx_member *favourite)
{
    irx__preemption *p = &e->preemption;
    p->needs_strike = false;
    if (e->role == IRX_ROLE_LEADER && p->handed_ns != 0) {
        learn(e);
    }
    if (e->role != IRX_ROLE_LEADER || !favourite) {
        p->session = (irx_id){0};
        return;
    }
    if (!irx_id_equal(favourite->session, p->session) ||
        !irx_id_equal(favourite->process, p->process)) {
        p->session = favourite->session;
        p->process = favourite->process;
        p->since_ns = e->now_ns;
    }
    if (e->now_ns < due_at(e)) {
        irx__want(e, due_at(e));
    } else if (!has_struck_since(e, due_at(e)) && IRX__RULE(PREEMPT_STRIKES)) {
        p->needs_strike = true; /* the row may be a dead member's */
    } else {
        irx__trace(e, "a candidate of higher priority has been stable: handing over");
        p->handed_ns = e->now_ns;
        irx__drain_begin(e, IRX_REASON_TRANSFERRED, favourite->session);
    }
}
