/* The invariants of what a member tells its application, and of how much it asks of the store. */
#include "world.h"

enum { OPERATIONS_A_SECOND = 150, MESSAGES_A_SECOND = 200, SPINS = 64 };

/* ---- 5 and 6: what is told ------------------------------------------------------------------- */

void sim_check_snapshot(sim_world *w, int who, const irx_snapshot *snapshot, int64_t step_ns)
{
    sim_member *m = &w->members[who];
    const irx_snapshot *last = &m->snapshot;
    if (last->token.term != 0 && sim_same_token(last->token, snapshot->token) &&
        last->valid_until_ns <= step_ns && snapshot->valid_until_ns > step_ns) {
        sim_fail(w, SIM_INV_ORDER, "term %llu of member %d had expired and revives",
                 (unsigned long long)last->token.term, who + 1);
    }
    if (last->token.term != 0 && snapshot->token.term == 0) {
        m->ended_ns = last->valid_until_ns;
    }
    m->snapshot = *snapshot;
    m->valid_true_ns =
        snapshot->valid_until_ns == 0 ? INT64_MIN : sim_true(m, snapshot->valid_until_ns);
    if (w->now_ns < m->valid_true_ns && m->excused_ns <= w->now_ns && m->led.term != 0) {
        sim_check_write(w, who, snapshot->token);
    }
}

static bool others_known(const sim_member *m)
{
    irx_id self = irx_engine_session(m->engine);
    for (size_t i = 0; i < m->row_count; i++) {
        if (m->rows[i].candidate && !irx_id_equal(m->rows[i].session, self)) {
            return true;
        }
    }
    return false;
}

static bool has_cause(const sim_world *w, int who, irx_reason reason, int64_t step_ns)
{
    const sim_member *m = &w->members[who];
    const sim_acquisition *a = &w->acquisitions[m->acquisition - 1];
    switch (reason) {
    case IRX_REASON_RESIGNED:
    case IRX_REASON_TRANSFERRED:
    case IRX_REASON_STOPPED: return m->told_draining;
    case IRX_REASON_EXPIRED:
    case IRX_REASON_CUT_OFF: return step_ns >= m->ended_ns;
    case IRX_REASON_PRESENCE_LOST:
        return w->plan->takeover == IRX_TAKEOVER_FAST && !irx_id_none(m->lost[0]) && !m->is_steady;
    case IRX_REASON_SUPERSEDED: return a->superseded;
    case IRX_REASON_RECORD_LOST: return a->lost;
    case IRX_REASON_STORE_CHANGED: return w->epoch_number > a->epoch_number && !m->is_steady;
    case IRX_REASON_CLOCK_JUMP: return m->jump_unseen || m->has_stepped;
    case IRX_REASON_HOST_STALLED:
        return m->options.stall_limit_ns > 0 && m->silent &&
               step_ns - m->pulse_ns >= m->options.stall_limit_ns;
    default: return false;
    }
}

/* Until when the member has to wait for its work. A move that is cut short keeps one drain limit. */
static int64_t drain_end(sim_member *m, int64_t now_ns)
{
    const int64_t limit_ns = m->drain_since_ns + m->options.drain_limit_ns;
    if (m->is_preempted && !m->told_stop && m->options.candidate) {
        m->move_until_ns = limit_ns + IRX_OVERDUE_LIMIT_MS * SIM_MS;
    } else if (now_ns + m->options.drain_limit_ns < m->move_until_ns) {
        m->move_until_ns = now_ns + m->options.drain_limit_ns;
    }
    return m->move_until_ns > limit_ns ? m->move_until_ns : limit_ns;
}

static void check_defeated(sim_world *w, int who, const irx_output *o, int64_t step_ns)
{
    sim_member *m = &w->members[who];
    irx_reason reason = o->event.reason;
    bool given_up = reason == IRX_REASON_RESIGNED || reason == IRX_REASON_TRANSFERRED ||
                    reason == IRX_REASON_STOPPED;
    if (m->led.term == 0 || !sim_same_token(m->led, o->event.token)) {
        sim_fail(w, SIM_INV_ORDER, "member %d is defeated without having been elected", who + 1);
        return;
    }
    w->report->defeated[reason]++;
    if (w->calm) {
        sim_quiet_lost(w, who, reason);
    }
    if (w->plan->is_maintenance && !given_up) {
        sim_fail(w, SIM_INV_STEADY, "member %d loses its term (%s) over an outage", who + 1,
                 irx_reason_text(reason));
    }
    if (!has_cause(w, who, reason, step_ns)) {
        sim_fail(w, SIM_INV_LATE, "member %d loses term %llu (%s) without its cause", who + 1,
                 (unsigned long long)m->led.term, irx_reason_text(reason));
    }
    if (given_up && m->work > 0 && step_ns < drain_end(m, step_ns)) {
        sim_fail(w, SIM_INV_DRAIN, "member %d gives term %llu up while work runs", who + 1,
                 (unsigned long long)m->led.term);
    }
    bool succeeded = w->acquisitions[m->acquisition - 1].superseded; /* before it gave up */
    bool rests =
        reason == IRX_REASON_RESIGNED || (reason == IRX_REASON_TRANSFERRED && !m->is_preempted);
    if (rests && !succeeded) {
        const int64_t often_ns = 5 * m->options.heartbeat_ns;
        const bool polls_often = m->is_steady && often_ns < m->options.timeout_ns;
        m->rest_until_ns = step_ns + (polls_often ? often_ns : m->options.timeout_ns) / 2 * 3;
        const int64_t most_ns = step_ns + m->options.timeout_ns + m->options.heartbeat_ns / 2 * 5;
        if (!irx_id_none(m->process) && most_ns < m->rest_until_ns) {
            m->rest_until_ns = most_ns;
        }
    }
    m->led = (irx_token){0};
    m->told_draining = false;
    m->acquisition = 0;
}

/* That member's claim was applied: whoever gave up before may follow it. So may the member itself,
 * under the session of its next life, too, if it was named successor or knew of nobody else. */
void sim_rests_are_over(sim_world *w, int leader, bool named)
{
    if (named || !others_known(&w->members[leader])) {
        w->members[leader].rest_until_ns = 0;
    }
    for (int i = 0; i < w->plan->members; i++) {
        if (i != leader) {
            w->members[i].rest_until_ns = 0;
        }
    }
    w->clone.member.rest_until_ns = 0;
}

void sim_check_event(sim_world *w, int who, const irx_output *o, int64_t step_ns)
{
    sim_member *m = &w->members[who];
    switch (o->event.kind) {
    case IRX_STARTED:
        if (m->started) {
            sim_fail(w, SIM_INV_ORDER, "member %d started twice", who + 1);
        }
        m->started = true;
        w->report->started++;
        break;
    case IRX_ELECTED:
        sim_check_elected(w, who, o->event.token);
        sim_name(w, irx_engine_session(m->engine), 's', who);
        if (step_ns < m->rest_until_ns && others_known(m)) {
            sim_fail(w, SIM_INV_HANDOVER, "member %d leads again though it gave up just now",
                     who + 1);
        }
        m->rest_until_ns = 0;
        if (w->now_ns < m->valid_true_ns) {
            sim_check_write(w, who, o->event.token);
        }
        if (w->calm) {
            sim_quiet_led(w, who);
        }
        break;
    case IRX_DRAINING:
        if (m->led.term == 0 || m->told_draining) {
            sim_fail(w, SIM_INV_ORDER, "member %d drains out of turn", who + 1);
        }
        m->told_draining = true;
        m->drain_since_ns = step_ns;
        m->move_until_ns = 0;
        w->report->draining++;
        break;
    case IRX_DEFEATED: check_defeated(w, who, o, step_ns); break;
    case IRX_LEADER: m->named = o->event.leader.session; break;
    case IRX_ROLE:
        if (o->event.previous != m->role) {
            sim_fail(w, SIM_INV_ORDER, "member %d was %s, not %s", who + 1, irx_role_text(m->role),
                     irx_role_text(o->event.previous));
        }
        m->role = o->event.role;
        break;
    case IRX_STOPPED:
        if (m->led.term != 0) {
            sim_fail(w, SIM_INV_ORDER, "member %d stopped while it leads", who + 1);
        }
        w->report->stopped++;
        break;
    default: break;
    }
}

/* Before they are carried out: the snapshot comes before the event, and that before traffic. */
static void check_order(sim_world *w, int who, const irx_outputs *outputs)
{
    irx_token published = w->members[who].snapshot.token;
    for (size_t i = 0; i < outputs->count; i++) {
        const irx_output *o = &outputs->list[i];
        if (o->kind == IRX_OUT_SNAPSHOT) {
            published = o->snapshot.token;
        }
        bool defeated = o->kind == IRX_OUT_EVENT && o->event.kind == IRX_DEFEATED;
        bool release = o->kind == IRX_OUT_OP && o->op.kind == IRX_OP_RELEASE;
        if ((defeated || release) && published.term != 0) {
            sim_fail(w, SIM_INV_ORDER, "member %d %s while its snapshot still says yes", who + 1,
                     release ? "releases" : "is told of its defeat");
        }
        bool elected = o->kind == IRX_OUT_EVENT && o->event.kind == IRX_ELECTED;
        if (elected && !sim_same_token(published, o->event.token)) {
            sim_fail(w, SIM_INV_ORDER, "member %d is elected before its snapshot says so", who + 1);
        }
    }
}

/* ---- 7: bounds ------------------------------------------------------------------------------- */

static void count_operations(sim_world *w, sim_member *m, int who, const irx_outputs *outputs)
{
    if (w->now_ns - m->window_ns >= 1000 * SIM_MS) {
        m->window_ns = w->now_ns;
        m->window_ops = m->window_messages = m->window_beats = 0;
    }
    for (size_t i = 0; i < outputs->count; i++) {
        if (outputs->list[i].kind == IRX_OUT_OP) {
            m->window_ops++;
            m->op_sent_ns = w->now_ns;
        }
        m->window_messages += outputs->list[i].kind == IRX_OUT_SEND ? 1 : 0;
    }
    if (m->window_messages > MESSAGES_A_SECOND + m->window_beats) {
        sim_fail(w, SIM_INV_BOUNDS,
                 "member %d sends %u messages in a second, and received %u beats", who + 1,
                 m->window_messages, m->window_beats);
    }
    if (m->window_ops > OPERATIONS_A_SECOND) {
        sim_fail(w, SIM_INV_BOUNDS, "member %d sends more than %d operations in a second", who + 1,
                 OPERATIONS_A_SECOND);
    }
}

void sim_check_outputs(sim_world *w, int who, irx_input_kind kind, const irx_outputs *outputs)
{
    sim_member *m = &w->members[who];
    if (outputs->count > w->report->most_outputs) {
        w->report->most_outputs = outputs->count;
    }
    if (outputs->count > IRX_OUTPUTS_MAX) {
        sim_fail(w, SIM_INV_BOUNDS, "%zu outputs of one step", outputs->count);
    }
    if (kind == IRX_IN_TIMEOUT) {
        m->spins = w->now_ns - m->spin_ns < 1000 ? m->spins + 1 : 0;
        m->spin_ns = w->now_ns;
    }
    if (m->spins > SPINS) {
        sim_fail(w, SIM_INV_BOUNDS, "member %d asks to be woken again and again", who + 1);
    }
    if (kind == IRX_IN_RESULT || kind == IRX_IN_MESSAGE) {
        m->news_ns = sim_local(w, m);
    }
    count_operations(w, m, who, outputs);
    check_order(w, who, outputs);
}

/* Nothing came in for longer than any hold, a late poll and its answer: then nobody but itself is a
 * leader that it knows. */
static void check_named(sim_world *w, int who, const irx_input *input)
{
    sim_member *m = &w->members[who];
    int64_t longest_ns = 0;
    for (int i = 0; i < w->plan->members; i++) {
        int64_t timeout_ns = w->plan->timeout_ms[i] * SIM_MS;
        longest_ns = timeout_ns > longest_ns ? timeout_ns : longest_ns;
    }
    int64_t limit_ns = longest_ns / 1000000 * (1000000 + w->plan->drift_ppm) + SIM_MS +
                       m->options.timeout_ns / 10 + m->options.timeout_ns / 3;
    bool other = !irx_id_none(m->named) && !irx_id_equal(m->named, irx_engine_session(m->engine));
    if (other && input->now_ns - m->news_ns > limit_ns) {
        sim_fail(w, SIM_INV_LATE, "member %d still names a leader without news for %lld ms",
                 who + 1, (long long)((input->now_ns - m->news_ns) / SIM_MS));
    }
}

/* After a step whose outputs are all carried out. */
void sim_check_step(sim_world *w, int who, const irx_input *input, const irx_outputs *outputs)
{
    sim_member *m = &w->members[who];
    (void)outputs;
    check_named(w, who, input);
    m->jump_unseen = false;
    m->excused_ns = 0;
    int64_t stall_ns = m->options.stall_limit_ns;
    if (stall_ns > 0 && input->now_ns - input->pulse_ns >= stall_ns &&
        m->snapshot.token.term != 0) {
        sim_fail(w, SIM_INV_HOST, "member %d leads though its application is silent", who + 1);
    }
    const bool is_draining = m->role == IRX_ROLE_DRAINING;
    const bool is_late = input->now_ns >= m->drain_since_ns + m->options.drain_limit_ns;
    if (is_draining && input->now_ns >= drain_end(m, input->now_ns)) {
        sim_fail(w, SIM_INV_DRAIN, "member %d still drains after its limit", who + 1);
    } else if (m->snapshot.is_overdue != (is_draining && is_late)) {
        sim_fail(w, SIM_INV_DRAIN, "member %d does not abort its work at the limit", who + 1);
    }
}
