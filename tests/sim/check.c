/* The invariants. Whether a member leads is judged as a caller would, on the member's own clock, at
 * every event; never by the engine's role. */
#include "engine/session.h"
#include "world.h"

#include <stdarg.h>

void sim_fail(sim_world *w, sim_invariant invariant, const char *format, ...)
{
    sim_report *report = w->report;
    if (report->failed != SIM_INV_NONE) {
        return;
    }
    report->failed = invariant;
    report->failed_ms = w->now_ns / SIM_MS;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(report->failure, sizeof report->failure, format, arguments);
    va_end(arguments);
    sim_say(w, "VIOLATED %s: %s", sim_invariant_word(invariant), report->failure);
}

sim_acquisition *sim_acquisition_of(sim_world *w, const sim_member *m)
{
    return m->acquisition != 0 ? &w->acquisitions[m->acquisition - 1] : NULL;
}

/* ---- 1: exclusion ---------------------------------------------------------------------------- */

static bool told_lost(const sim_member *m, irx_id process)
{
    for (size_t i = 0; i < SIM_LOST_MAX; i++) {
        if (!irx_id_none(process) && irx_id_equal(m->lost[i], process)) {
            return true;
        }
    }
    return false;
}

void sim_check_told_lost(sim_world *w, int who, irx_id process)
{
    sim_member *m = &w->members[who];
    if (irx_id_none(process)) {
        return;
    }
    m->lost[m->lost_next] = process;
    m->lost_next = (m->lost_next + 1) % SIM_LOST_MAX;
}

/* The acquisition behind what it believes, as index + 1: it may have been stopped between the
 * snapshot and the event that tells of it. */
static size_t acquired(const sim_world *w, const sim_member *m)
{
    for (size_t i = w->acquisition_count; i > 0 && m->acquisition == 0; i--) {
        if (sim_same_token(w->acquisitions[i - 1].token, m->snapshot.token)) {
            return i;
        }
    }
    return m->acquisition;
}

/* What `fast` gives up, and no more: the older one may go on until it notices. */
static bool excused(const sim_world *w, const sim_member *a, const sim_member *b)
{
    if (w->beyond_drift) {
        return true;
    }
    size_t of_a = acquired(w, a), of_b = acquired(w, b);
    if (of_a == of_b || of_a == 0 || of_b == 0) {
        return false;
    }
    const sim_member *older = of_a < of_b ? a : b;
    const sim_acquisition *lost = &w->acquisitions[(of_a < of_b ? of_a : of_b) - 1];
    bool interrupted = older->held->count > 0; /* in the midst of noticing */
    return lost->excused && (interrupted || older->is_steady || !told_lost(older, lost->process));
}

void sim_check_leaders(sim_world *w)
{
    int first = -1;
    int overlap = 0;
    for (int i = 0; i < w->plan->members; i++) {
        const sim_member *m = &w->members[i];
        if (w->now_ns >= m->valid_true_ns || m->frozen || m->excused_ns > w->now_ns) {
            continue;
        }
        if (first < 0) {
            first = i;
            continue;
        }
        if (!excused(w, &w->members[first], m)) {
            sim_fail(w, SIM_INV_EXCLUSION,
                     "members %d and %d lead at one instant (terms %llu, %llu)", first + 1, i + 1,
                     (unsigned long long)w->members[first].snapshot.token.term,
                     (unsigned long long)m->snapshot.token.term);
        }
        overlap = (first + 1) * 16 + i + 1;
    }
    if (overlap != 0 && overlap != w->overlap) {
        w->report->excused++;
    }
    w->overlap = overlap;
}

/* An answer from which a leader learns that its time is over: from then on nothing excuses it. */
static void notice(sim_world *w, int who, const irx_result *result)
{
    sim_member *m = &w->members[who];
    sim_acquisition *a = sim_acquisition_of(w, m);
    if (!a || !a->excused || m->held->count > 0) {
        return;
    }
    bool own = result->has_record && irx_id_equal(result->record.session, a->session) &&
               result->record.term == a->token.term;
    if ((result->status == IRX_RESULT_EPOCH && !m->is_steady) || !own) {
        a->excused = false;
    }
}

void sim_check_result(sim_world *w, int who, const sim_post *post, bool before)
{
    sim_member *m = &w->members[who];
    const irx_result *r = &post->result;
    bool current = r->id == m->last_op && r->generation == m->generation[IRX_CHANNEL_COMMAND] &&
                   m->up[IRX_CHANNEL_COMMAND];
    if (before && !current) {
        w->report->stale_replies++;
    }
    if (!before && current) {
        m->last_op = 0; /* the same again is stale */
    }
    if (!current || r->status == IRX_RESULT_FAILED || r->status == IRX_RESULT_UNKNOWN) {
        return;
    }
    if (r->has_record) {
        m->read_ns = sim_local(w, m);
    }
    if (!before) {
        notice(w, who, r);
        return;
    }
    int64_t took_ns = (w->now_ns - m->op_sent_ns) / 1000 * (1000000 + m->rate_ppm) / 1000;
    if (took_ns <= m->options.timeout_ns / 3) { /* others measure a pause, not the network */
        m->round_trips_ns[m->round_trip_next] = took_ns;
        m->round_trip_next = (m->round_trip_next + 1) % 8;
    }
    if (m->jump_unseen) { /* it becomes somebody new first, and drops the answer */
        return;
    }
    m->term_seen = r->has_record ? r->record.term : 0;
    m->holder = r->has_record ? r->record.session : (irx_id){0};
    m->holder_process = r->has_record ? r->record.process : (irx_id){0};
    if (!r->has_record) {
        return;
    }
    bool vacant = irx_id_none(r->record.session);
    if (vacant && !m->sees_vacant) {
        m->vacant_ns = w->now_ns;
    }
    m->sees_vacant = vacant;
    if (r->record.term > m->highest_seen) {
        m->highest_seen = r->record.term;
    }
    bool other = !irx_id_none(m->incarnation_seen) &&
                 !irx_id_equal(m->incarnation_seen, r->record.incarnation);
    m->life_seen = m->life_seen || other || !irx_id_none(r->record.session);
    m->incarnation_seen = r->record.incarnation;
}

/* ---- messages -------------------------------------------------------------------------------- */

/* A message that is about a leadership which this member knows to be over, or under another
 * presence than its sender's row names (who sends a BEAT is the store), or that nobody
 * asked for. */
static bool says_nothing(const sim_world *w, const sim_member *m, const irx_message *message)
{
    if (w->plan->protocol != IRX_PROTOCOL_QUORUM || message->token.term < m->term_seen) {
        return true;
    }
    return message->kind != IRX_MESSAGE_BEAT &&
           !irx_message_genuine(message, m->rows, m->row_count);
}

/* Before a message is taken. */
void sim_check_message(sim_world *w, int who, const irx_message *message)
{
    sim_member *m = &w->members[who];
    if (message->kind == IRX_MESSAGE_BEAT) {
        m->window_beats++;
    }
    if (says_nothing(w, m, message)) {
        sim_shadow_begin(w, who, message->kind);
    }
}

/* ---- 2: tokens ------------------------------------------------------------------------------- */

/* No end of a presence excuses an overlap with a steady lease. */
static void excuse_earlier(sim_world *w, const irx_op *op)
{
    for (size_t i = 0; i < w->acquisition_count; i++) {
        sim_acquisition *a = &w->acquisitions[i];
        a->excused |= op->kind != IRX_OP_CLAIM_IF_GONE || !irx__session_is_steady(a->session);
    }
}

/* Under `fast` two may lead in two cases: the store itself saw the holder's presence end, under the
 * epoch of the record; or the record was lost, and the claimant never saw life under this name.
 * A fenced holder may be replaced early within its epoch. */
static bool fast_allows(const sim_world *w, int who, const irx_op *op, const irx_record *before)
{
    if (w->plan->takeover != IRX_TAKEOVER_FAST) {
        return false;
    }
    if (op->kind == IRX_OP_CLAIM_IF_GONE || (w->plan->is_fenced && before->term > 0)) {
        return irx_id_equal(before->epoch, w->epoch);
    }
    return before->term == 0 && !w->members[who].life_seen;
}

/* A CLAIM was applied; w->ledger is what it made of `before`. */
void sim_check_claim(sim_world *w, int who, const irx_op *op, const irx_record *before)
{
    const irx_record *record = &w->ledger.record;
    sim_member *m = &w->members[who];
    sim_rests_are_over(w, who, irx_id_equal(before->successor, op->session));
    if (w->clock_back_ms == 0 && record->term <= w->highest_term) {
        sim_fail(w, SIM_INV_TOKENS, "member %d acquires term %llu after term %llu", who + 1,
                 (unsigned long long)record->term, (unsigned long long)w->highest_term);
    }
    if (op->first_term && record->term <= m->highest_seen) {
        sim_fail(w, SIM_INV_TOKENS, "member %d acquires term %llu, and has seen term %llu", who + 1,
                 (unsigned long long)record->term, (unsigned long long)m->highest_seen);
    }
    if (record->term > w->highest_term) {
        w->highest_term = record->term;
    }
    for (size_t i = w->acquisition_count; i-- > 0;) {
        if (irx_id_equal(w->acquisitions[i].session, before->session)) {
            w->acquisitions[i].process = before->process;
            break;
        }
    }
    if (fast_allows(w, who, op, before)) {
        excuse_earlier(w, op);
    }
    if (w->acquisition_count == SIM_TOKENS_MAX) {
        sim_fail(w, SIM_INV_BOUNDS, "more than %d acquisitions", SIM_TOKENS_MAX);
        return;
    }
    w->acquisitions[w->acquisition_count++] = (sim_acquisition){
        .token = {record->term, record->incarnation},
        .session = record->session,
        .process = record->process,
        .member = who,
        .epoch_number = w->epoch_number,
    };
    if (op->kind == IRX_OP_CLAIM_IF_GONE) {
        w->report->elected_if_gone++;
    }
    if (op->by_votes) {
        w->report->elected_by_votes++;
    }
}

/* A renewal has moved the record into a new epoch. Nobody may have been granted a later term, except a
 * newcomer that found the record lost. */
void sim_check_carried(sim_world *w)
{
    const irx_token token = {w->ledger.record.term, w->ledger.record.incarnation};
    for (size_t i = 0; i + 1 < w->acquisition_count; i++) {
        const sim_acquisition *a = &w->acquisitions[i];
        if (!sim_same_token(a->token, token)) {
            continue;
        }
        w->is_revived |= a->excused || w->beyond_drift;
        if (!w->is_revived) {
            sim_fail(w, SIM_INV_TOKENS,
                     "term %llu enters a new epoch after a later one was granted",
                     (unsigned long long)token.term);
        }
    }
}

/* The record is another than before: whose time is over? */
void sim_check_record(sim_world *w)
{
    size_t recent = w->acquisition_count > 16 ? w->acquisition_count - 16 : 0;
    for (size_t i = recent; i < w->acquisition_count; i++) {
        sim_acquisition *a = &w->acquisitions[i];
        const irx_record *r = &w->ledger.record;
        if (!w->ledger.has_record || r->term == 0) {
            a->lost = true;
        } else if (r->term != a->token.term || !irx_id_equal(r->session, a->session) ||
                   !irx_id_equal(r->incarnation, a->token.incarnation)) {
            a->superseded = true;
        }
    }
}

void sim_check_elected(sim_world *w, int who, irx_token token)
{
    sim_member *m = &w->members[who];
    irx_id session = irx_engine_session(m->engine);
    if (m->led.term != 0) {
        sim_fail(w, SIM_INV_ORDER, "member %d is elected twice without a defeat", who + 1);
    }
    m->led = token;
    m->acquisition = 0;
    for (size_t i = 0; i < w->acquisition_count; i++) {
        sim_acquisition *a = &w->acquisitions[i];
        if (!sim_same_token(a->token, token)) {
            continue;
        }
        if (a->elected || !irx_id_equal(a->session, session)) {
            sim_fail(w, SIM_INV_TOKENS, "the token of term %llu is handed out twice",
                     (unsigned long long)token.term);
        }
        a->elected = true;
        m->acquisition = i + 1;
    }
    if (m->acquisition == 0) {
        sim_fail(w, SIM_INV_TOKENS, "member %d is elected with a token that the store never gave",
                 who + 1);
    }
    w->report->elected++;
}

/* ---- 3: fencing ------------------------------------------------------------------------------ */

/* A resource that compares tokens takes the newest acquisition's writes, and none of an older one
 * once it has seen a newer. */
void sim_check_write(sim_world *w, int who, irx_token token)
{
    sim_member *m = &w->members[who];
    if (token.term == 0) {
        return;
    }
    size_t number = 0;
    for (size_t i = w->acquisition_count; i > 0 && number == 0; i--) {
        if (sim_same_token(w->acquisitions[i - 1].token, token)) {
            number = i;
        }
    }
    bool taken = token.term > w->accepted.term || sim_same_token(token, w->accepted);
    if (taken) {
        if (number < w->accepted_acquisition && w->clock_back_ms == 0 &&
            !sim_several_may_go_back(w)) {
            sim_fail(w, SIM_INV_FENCING, "term %llu is taken, acquired before term %llu",
                     (unsigned long long)token.term, (unsigned long long)w->accepted.term);
        }
        w->accepted = token;
        w->accepted_acquisition = number;
        return;
    }
    w->report->refused_writes++;
    const irx_record *r = &w->ledger.record;
    bool holder =
        w->ledger.has_record && sim_same_token(token, (irx_token){r->term, r->incarnation}) &&
        irx_id_equal(r->session, irx_engine_session(m->engine)) && irx_id_equal(w->epoch, r->epoch);
    bool noticed = number > 0 && !w->acquisitions[number - 1].excused && m->excused_ns <= w->now_ns;
    bool judged = w->clock_back_ms == 0 && !w->beyond_drift; /* else it may believe for too long */
    judged = judged && !sim_several_may_go_back(w);
    if (holder && noticed && w->now_ns < m->valid_true_ns && judged) {
        sim_fail(w, SIM_INV_FENCING, "the holder's term %llu is refused after term %llu",
                 (unsigned long long)token.term, (unsigned long long)w->accepted.term);
    }
}
