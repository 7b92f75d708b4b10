/* Decides when a leader hands over to a candidate of higher priority, a *favourite*. The handover is
 * an ordinary transfer.
 *
 * The favourite must have kept its session and presence for a while. If leadership then comes back
 * soon, the next one has to last twice as long as this one did, so a crash loop costs each leader one
 * handover, and not one per crash.
 *
 * The best favourite may never become stable. So the one that joined first is timed too, and gets its
 * turn a little later.
 *
 * To an idle leader, every candidate that has work is a favourite. That work does not run meanwhile, and
 * the handover interrupts none. So its wait is short, and grows only while no favourite takes over. */
#include "engine/engine.h"

#define LONGEST_WAIT_NS (600000 * IRX__MILLISECOND_NS)
#define IDLE_LONGEST_WAIT_NS (60000 * IRX__MILLISECOND_NS)
/* Members that first use their leadership at the same tick do so within this time, and keep their leader. */
#define IDLE_WAIT_NS (3000 * IRX__MILLISECOND_NS)

/* Without presence, the row of a dead member may stay for six timeouts. */
static int64_t least_wait(const irx_engine *e)
{
    const int64_t stable_ns = (e->options.has_presence ? 3 : 7) * e->options.timeout_ns;
    if (irx__is_idle(e) && IDLE_WAIT_NS < stable_ns && IRX__RULE(IDLE_SOON)) {
        return IDLE_WAIT_NS;
    }
    return IRX__RULE(PREEMPT_STABLE) ? stable_ns : 0;
}

static void learn(irx_engine *e)
{
    irx__preemption *p = &e->preemption;
    const bool is_back_soon = e->now_ns - p->handed_ns < LONGEST_WAIT_NS;
    const int64_t twice_ns = 2 * (e->now_ns - p->best.since_ns);
    const int64_t most_ns =
        irx__is_idle(e) && IRX__RULE(IDLE_RETRIES) ? IDLE_LONGEST_WAIT_NS : LONGEST_WAIT_NS;
    const int64_t wait_ns = twice_ns < most_ns ? twice_ns : most_ns;
    *p = (irx__preemption){.wait_ns = is_back_soon && IRX__RULE(PREEMPT_LEARNS) ? wait_ns : 0,
                           .digest = p->digest};
}

/* A favourite has come, gone or led, so the next offer may be taken. */
static void forget(irx_engine *e, uint64_t digest)
{
    irx__preemption *p = &e->preemption;
    if (irx__is_idle(e) && e->role != IRX_ROLE_DRAINING && digest != p->digest &&
        IRX__RULE(IDLE_FORGETS)) {
        p->wait_ns = p->handed_ns = 0;
        p->digest = digest;
    }
}

static bool is_of(const irx__favourite *timed, const irx_member *row)
{
    return irx_id_equal(timed->session, row->session) && irx_id_equal(timed->process, row->process);
}

static irx__favourite timed(const irx_engine *e, const irx_member *row)
{
    const irx__preemption *p = &e->preemption;
    return is_of(&p->best, row)     ? p->best
           : is_of(&p->oldest, row) ? p->oldest
                                    : (irx__favourite){row->session, row->process, e->now_ns};
}

static bool has_struck_since(const irx_engine *e, int64_t at_ns)
{
    return irx__op_idle(e) && e->flight.op.kind == IRX_OP_STRIKE && e->flight.sent_ns >= at_ns &&
           e->input->kind == IRX_IN_RESULT && e->input->result->id == e->flight.id &&
           e->input->result->status == IRX_RESULT_OK;
}

/* A standby asks for the leadership with the highest preference when the leader lacks one of its jobs. It
 * would miss a tick if the leader waited for overdue work. */
static bool is_for_job(const irx_engine *e, irx__favourite favourite)
{
    const irx_member *row = irx__members_find(e, favourite.session);
    const irx__preference preference = irx__preference_of(row, e->metas);
    return preference.priority == IRX_PRIORITY_MAX && preference.preempts &&
           IRX__RULE(MOVE_NOT_FOR_JOB);
}

static void consider(irx_engine *e, irx__favourite favourite, int64_t due_ns)
{
    irx__preemption *p = &e->preemption;
    if (e->now_ns < due_ns) {
        irx__want(e, due_ns);
    } else if (!has_struck_since(e, due_ns) && IRX__RULE(PREEMPT_STRIKES)) {
        p->needs_strike = true; /* the row may be a dead member's */
    } else {
        irx__trace(e, "%s: handing over",
                   irx__is_idle(e) ? "this member is idle, and a candidate has work"
                                   : "a candidate of higher priority has been stable");
        p->best = favourite;
        p->handed_ns = e->now_ns;
        e->is_preempted = !is_for_job(e, favourite);
        irx__drain_begin(e, IRX_REASON_TRANSFERRED, favourite.session);
    }
}

/* Nobody announces a new member, and a leader's other reads are a timeout apart. */
bool irx__preemption_reads(irx_engine *e)
{
    const bool is_due = irx__is_idle(e) && e->options.timeout_ns > IDLE_WAIT_NS &&
                        e->now_ns - e->preemption.read_ns >= IDLE_WAIT_NS && IRX__RULE(IDLE_READS);
    e->preemption.read_ns = is_due ? e->now_ns : e->preemption.read_ns;
    return is_due;
}

void irx__preemption_advance(irx_engine *e, irx__favourites favourites)
{
    irx__preemption *p = &e->preemption;
    p->needs_strike = false;
    forget(e, favourites.digest);
    if (e->role == IRX_ROLE_LEADER && p->handed_ns != 0) {
        learn(e);
    }
    if (e->role != IRX_ROLE_LEADER || !favourites.best) {
        p->best.session = p->oldest.session = (irx_id){0};
        return;
    }
    const irx__favourite best = timed(e, favourites.best), oldest = timed(e, favourites.oldest);
    p->best = best;
    p->oldest = oldest;
    const int64_t wait_ns = p->wait_ns > least_wait(e) ? p->wait_ns : least_wait(e);
    const int64_t oldest_due_ns = oldest.since_ns + wait_ns + least_wait(e);
    if (oldest_due_ns < best.since_ns + wait_ns && IRX__RULE(PREEMPT_OLDEST)) {
        consider(e, oldest, oldest_due_ns);
    } else {
        consider(e, best, best.since_ns + wait_ns);
    }
}
