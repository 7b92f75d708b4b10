/* A leadership from its first moment to its last: what confirms it, what ends it, and how it is
 * given up.
 *
 * Validity counts from the sending of the confirmed request, never from the reply. At every end the
 * snapshot says no first, then the event follows, and then traffic. This file never decides to
 * claim; claims.c does. */
#include "engine/engine.h"
#include "engine/eviction.h"
#include "engine/moves.h"

#include <string.h>

void irx__lead_sent(irx_engine *e, const irx_op *op)
{
    e->sent[e->sent_next] =
        (irx__sent_beat){.beat = op->beat, .sent_ns = e->flight.sent_ns, .process = op->process};
    e->sent_next = (e->sent_next + 1) % IRX__SENT_BEATS;
    e->beat = op->beat;
}

/* A holder that was replaced for its silence may keep its presence for minutes, and would be first in
 * line at every later failover. Where there is no presence, rows expire. */
static void evict_predecessor(irx_engine *e, const irx_op *op)
{
    const bool was_silent = op->kind == IRX_OP_CLAIM && !irx_id_none(op->expected.session) &&
                            irx_id_equal(op->incarnation, op->expected.incarnation) &&
                            !e->overtakes;
    if (was_silent && e->options.has_presence && IRX__RULE(ALIVE_NOT_DEPOSED)) {
        irx__engine_evict(e, op->expected.session);
    }
}

/* A confirmed claim is no leadership if its lease ran out on the way, if the presence that it was
 * recorded under is gone, or if this member is stopping, stalled or no longer a
 * candidate. The record is ours all the
 * same. */
void irx__lead_begin(irx_engine *e, const irx_record *record)
{
    const irx_op *op = &e->flight.op;
    bool fast = e->options.takeover == IRX_TAKEOVER_FAST && !e->options.kernel && !e->is_steady;
    int64_t sent_ns = IRX__RULE(TIME_FROM_SEND) ? e->flight.sent_ns : e->now_ns;
    int64_t valid_until_ns = e->options.kernel ? IRX_NEVER : irx__lease_end(e, sent_ns);
    assert(!irx__leads(e));
    evict_predecessor(e, op);
    irx__evict_passed_waiters(e, op);
    e->overtakes = false;
    e->claim.until_ns = 0;
    if (e->stopping || e->stalled || (!e->options.candidate && IRX__RULE(INELIGIBLE_YIELDS))) {
        e->release.pending = true;
        e->release.token = (irx_token){record->term, record->incarnation};
        e->release.successor = (irx_id){0};
        e->release.until_ns = 0;
        return;
    }
    if (e->now_ns >= valid_until_ns) {
        irx__trace(e, "the claim was confirmed too late");
        return;
    }
    if (fast && !irx_id_none(op->process) && !irx_id_equal(op->process, e->process) &&
        IRX__RULE(PRESENCE_OF_CLAIM)) {
        irx__trace(e, "the claim was made under a presence that has ended");
        return;
    }
    irx_role previous = e->role;
    e->token = (irx_token){record->term, record->incarnation};
    e->role = IRX_ROLE_LEADER;
    e->ledger_until_ns = valid_until_ns;
    e->valid_until_ns = valid_until_ns; /* the claimant is the only voter, and need not be asked */
    irx__voters_begin(e);
    e->lead_process = op->process;
    memset(e->sent, 0, sizeof e->sent);
    irx__lead_sent(e, op);
    e->renew_at_ns = irx__next_heartbeat(e);
    e->strike_at_ns = e->now_ns;        /* the dead must not keep the next deputy from watching */
    if (e->is_lock && e->others == 0) { /* nobody is to evict, and the release may follow at once */
        e->strike_at_ns += e->options.timeout_ns;
    }
    if (e->is_rowless) {
        e->is_rowless = false;
        e->join_at_ns = e->now_ns + e->options.heartbeat_ns;
    }
    e->rest_until_ns = 0;
    e->successor = (irx_id){0};
    irx__trace(e, "leads term %llu", (unsigned long long)record->term);
    irx__publish(e);
    irx__event(e, IRX_ELECTED);
    irx__tell_leader(e);
    irx__tell_role(e, previous);
}

static bool given_up(irx_reason reason)
{
    return reason == IRX_REASON_RESIGNED || reason == IRX_REASON_TRANSFERRED ||
           reason == IRX_REASON_STOPPED || reason == IRX_REASON_HOST_STALLED;
}

/* A favourite that hangs must cost one stagger, and not let a lower priority lead. A member that
 * lacks its presence probably gets no notifications, and then neither does the favourite. */
static int64_t rest(const irx_engine *e)
{
    const bool is_notified = !e->options.has_presence || !irx_id_none(e->process);
    const bool keeps_rank =
        e->preemption.handed_ns != 0 && is_notified && IRX__RULE(PREEMPT_NO_REST);
    return keeps_rank ? 0 : irx__rest(e);
}

void irx__engine_note_moving(irx_engine *e, bool is_moving)
{
    e->is_moving = is_moving;
}

/* A member that becomes ineligible is often about to shut down. */
static bool is_move(const irx_engine *e)
{
    if (e->is_overdue && IRX__LEFT_OUT(MOVE_STOPS)) {
        return true;
    }
    const bool is_stop = e->drain_reason == IRX_REASON_STOPPED;
    const bool is_rebalanced = is_stop && e->is_moving;
    const bool is_preempted = !is_stop && e->is_preempted && e->options.candidate;
    return (is_rebalanced || is_preempted) && IRX__RULE(MOVE_WAITS);
}

/* When the lease is released although work still runs. */
static int64_t drain_end(const irx_engine *e)
{
    return e->move_until_ns > e->drain_until_ns ? e->move_until_ns : e->drain_until_ns;
}

/* A stop cuts a move's wait down to a drain limit of its own. The process waits that long for the work in
 * any case, and an earlier release would only put the next owner beside it. */
static void note_move(irx_engine *e)
{
    const int64_t soon_ns = e->now_ns + (IRX__RULE(MOVE_DRAINS) ? e->options.drain_limit_ns : 0);
    if (is_move(e)) {
        e->move_until_ns = e->drain_until_ns + IRX_OVERDUE_LIMIT_MS * IRX__MILLISECOND_NS;
    } else if (soon_ns < e->move_until_ns) {
        e->move_until_ns = soon_ns;
    }
}

/* Without the release, the others wait for a whole steady lease. An application waits for its stop only
 * within the drain limit, and nobody waits for a lock's or a move's. */
static int64_t release_limit(const irx_engine *e)
{
    if (!e->is_steady || IRX__LEFT_OUT(STEADY_RELEASES)) {
        return 0;
    }
    const bool is_awaited =
        e->stopping && !e->is_lock && !e->is_moving && drain_end(e) < e->valid_until_ns;
    return is_awaited ? drain_end(e) : e->valid_until_ns;
}

void irx__lead_end(irx_engine *e, irx_reason reason)
{
    assert(irx__leads(e));
    irx_role previous = e->role;
    irx_token token = e->token;
    const int64_t release_until_ns = release_limit(e);
    irx__trace(e, "term %llu ends: %s", (unsigned long long)token.term, irx_reason_text(reason));
    e->role = IRX_ROLE_FOLLOWER;
    e->token = (irx_token){0};
    e->valid_until_ns = 0;
    e->is_preempted = e->is_overdue = false;
    e->lead_process = (irx_id){0};
    if (IRX__RULE(RELEASE_AFTER_NO)) {
        irx__publish(e);
    }
    irx_output *output = irx__event(e, IRX_DEFEATED);
    output->event.token = token;
    output->event.reason = reason;
    if (irx__held_by_other(e)) {
        output->event.leader.session = e->record.session;
        output->event.leader.term = e->record.term;
        memcpy(output->event.leader.label, e->record.label, sizeof e->record.label);
    }
    irx__tell_leader(e);
    irx__tell_role(e, previous);
    if (given_up(reason)) {
        e->release.pending = true;
        e->release.token = token;
        e->release.successor = e->successor;
        e->release.until_ns = release_until_ns;
        e->release.unsure = 0;
    } else {
        e->must_read = true;
    }
    if (reason == IRX_REASON_RESIGNED || reason == IRX_REASON_TRANSFERRED) {
        e->rest_until_ns = e->now_ns + rest(e);
        e->succeeded = false;
    }
}

/* Compares the record with what this member believes, after every reply. A beat of ours that the
 * record shows was applied, so the lease counts from the sending of the request that carried it,
 * whichever reply told us. */
void irx__lead_verify(irx_engine *e)
{
    if (!irx__leads(e)) {
        return;
    }
    if (e->knowledge == IRX__ABSENT || e->record.term == 0) {
        irx__lead_end(e, IRX_REASON_RECORD_LOST);
        return;
    }
    if (!irx__held_by_self(e) || !irx__same_token(irx__recorded_token(e), e->token)) {
        irx__lead_end(e, IRX_REASON_SUPERSEDED);
        return;
    }
    if (e->options.kernel || (e->flight.op.kind != IRX_OP_RENEW && IRX__LEFT_OUT(READ_CONFIRMS))) {
        return;
    }
    for (size_t i = 0; i < IRX__SENT_BEATS; i++) {
        if (e->sent[i].beat == e->record.beat && e->sent[i].beat != 0) {
            int64_t sent_ns = IRX__RULE(TIME_FROM_SEND) ? e->sent[i].sent_ns : e->now_ns;
            int64_t until_ns = irx__lease_end(e, sent_ns);
            if (until_ns > e->ledger_until_ns) {
                e->ledger_until_ns = until_ns;
                e->lead_process = e->sent[i].process;
            }
        }
    }
    irx__voters_confirm(e);
    irx__validity_update(e);
}

/* May the record name this process? A renewal without an answer may have landed. */
bool irx__lead_recorded(const irx_engine *e, irx_id process)
{
    if (irx_id_none(process)) {
        return false;
    }
    bool recorded = irx_id_equal(e->lead_process, process);
    for (size_t i = 0; i < IRX__SENT_BEATS && IRX__RULE(PRESENCE_SENT); i++) {
        bool unanswered = e->sent[i].beat > e->record.beat;
        recorded = recorded || (unanswered && irx_id_equal(e->sent[i].process, process));
    }
    return recorded;
}

/* A steady leader's lease goes on, because the others quarantine its record. Its next answer shows whether
 * the store still has that record. */
void irx__lead_epoch_over(irx_engine *e)
{
    if (e->is_steady && IRX__RULE(STEADY_RESUMES)) {
        e->renew_at_ns = e->now_ns;
    } else if (irx__leads(e) && IRX__RULE(EPOCH_STEP_DOWN)) {
        irx__lead_end(e, IRX_REASON_STORE_CHANGED);
    }
}

void irx__lead_deadline(irx_engine *e)
{
    if (irx__leads(e) && e->now_ns >= e->valid_until_ns) {
        bool unheard = e->now_ns < e->ledger_until_ns; /* only acknowledgements are wanting */
        bool up = e->channel[IRX_CHANNEL_COMMAND].up;
        irx__lead_end(e, up && !unheard ? IRX_REASON_EXPIRED : IRX_REASON_CUT_OFF);
    }
}

/* Leadership is given up in two steps. In the first the application takes no new work and finishes
 * what runs, while renewals go on. */
void irx__drain_begin(irx_engine *e, irx_reason reason, irx_id successor)
{
    if (e->role == IRX_ROLE_DRAINING && reason == IRX_REASON_STOPPED) {
        e->drain_reason = reason;
        return;
    }
    if (e->role != IRX_ROLE_LEADER) {
        /* A shutdown may resign first and stop afterwards. Both must fit into one drain limit. */
        if (reason == IRX_REASON_STOPPED && !e->is_lock && drain_end(e) < e->release.until_ns) {
            e->release.until_ns = drain_end(e);
        }
        return;
    }
    e->drain_reason = reason;
    e->successor = successor;
    e->drain_until_ns = e->now_ns + e->options.drain_limit_ns;
    e->move_until_ns = 0;
    e->drain_published = false;
    irx__trace(e, "gives up term %llu (%s)", (unsigned long long)e->token.term,
               irx_reason_text(reason));
    e->role = IRX_ROLE_DRAINING;
    irx__publish(e);
    irx__event(e, IRX_DRAINING)->event.reason = reason;
    irx__tell_role(e, IRX_ROLE_LEADER);
}

/* The next owner would otherwise begin beside work that ignores its abort, and do that work again. */
static void await_overdue(irx_engine *e)
{
    const int64_t until_ns = e->move_until_ns;
    if (e->now_ns >= until_ns && IRX__RULE(MOVE_LIMIT)) {
        irx_output *warning = irx__event(e, IRX_WARNING);
        warning->event.error.code = IRX_ETIMEOUT;
        warning->event.reason = e->drain_reason;
        irx__lead_end(e, e->drain_reason);
        return;
    }
    if (!e->is_overdue) {
        irx__trace(e, "work still runs at the drain limit: aborts it, and keeps the lease");
        e->is_overdue = true;
        irx__publish(e);
        irx__event(e, IRX_OVERDUE)->event.reason = e->drain_reason;
    }
    if (e->now_ns < until_ns) {
        irx__want(e, until_ns);
    }
}

/* The count of running work is trusted only if it was read after the draining snapshot was
 * published, that is, in a later step. Then a thread that begins work either sees the snapshot say
 * no, or is counted here. */
void irx__drain_advance(irx_engine *e)
{
    if (e->role != IRX_ROLE_DRAINING) {
        return;
    }
    bool counted = e->drain_published || IRX__LEFT_OUT(DRAIN_SEES_WORK);
    e->drain_published = true;
    note_move(e);
    if (counted && e->input->work == 0) {
        irx__lead_end(e, e->drain_reason);
        return;
    }
    if (e->now_ns < e->drain_until_ns || !counted || IRX__LEFT_OUT(DRAIN_LIMIT)) {
        irx__want(e, counted ? e->drain_until_ns : e->now_ns);
    } else if (is_move(e) || e->now_ns < e->move_until_ns) {
        await_overdue(e);
    } else {
        irx__trace(e, "work still runs at the drain limit");
        irx__lead_end(e, e->drain_reason);
    }
}
