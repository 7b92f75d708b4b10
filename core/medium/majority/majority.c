/* Decides which servers a member may take, and when it has a majority. Whether an operation applies
 * is decided by each server, and when to claim by the engine. */
#include "medium/majority/heritage.h"
#include "medium/majority/standing.h"
#include "medium/seat.h"

/* ---- asking ---------------------------------------------------------------------------------- */

/* A claim of one server's record, exactly as this member knows it. */
static void claim(const irx__majority *m, irx__majority_server *s, const irx_op *op, irx_op *ask)
{
    *ask = *op;
    ask->kind = IRX_OP_CLAIM;
    ask->expected.incarnation = s->record.incarnation;
    ask->expected.term = s->record.term;
    ask->expected.session = s->record.session;
    ask->expected.beat = irx__rule_counts(m, IRX_MAJORITY_EXACT) ? s->record.beat : UINT64_MAX;
    s->claimed = true;
}

/* Servers without a record get one that was never held. */
static void ask_create(const irx__majority *m, const irx_op *op, irx_op *asks)
{
    for (int i = 0; i < m->count; i++) {
        if (!m->servers[i].has_record) {
            asks[i].kind = IRX_OP_CREATE;
            asks[i].incarnation = op->incarnation;
        }
    }
}

/* The engine's hold starts when a majority has shown a renewal. If one of those servers then falls
 * silent, as a leader's own peer does, the claim needs another, whose hold started a little later. */
static bool opens_soon(const irx__majority *m, const irx_op *op, int64_t now_ns)
{
    int count = 0;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        int64_t then_ns = now_ns + (irx__is_held(s) ? m->longest_hold_ns / 4 : 0);
        count += irx__is_awaited(s) && irx__may_be_taken(m, s, op->session, then_ns) ? 1 : 0;
    }
    return count >= irx__majority_least(m);
}

/* A claim goes to a majority or to nobody. Where too few of them still have their data, each gives the
 * first term that its wall clock allows, and the next claim makes them one. */
static void ask_claim(irx__majority *m, const irx_op *op, int64_t now_ns, irx_op *asks)
{
    uint32_t open = 0;
    int count = 0, sound = 0;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        if (irx__is_awaited(s) && irx__may_be_taken(m, s, op->session, now_ns)) {
            open |= irx__server_bit(i);
            count++;
            sound += irx__has_lost_data(m, s) ? 0 : 1;
        }
    }
    if (count < irx__majority_least(m) && opens_soon(m, op, now_ns)) {
        return; /* refused: the engine tries again shortly, instead of after another hold */
    }
    open = count < irx__majority_least(m) ? 0 : irx__heritage_plan(m, open, now_ns);
    if (open == 0) {
        m->waits = true;
        return;
    }
    irx_op ask = *op;
    ask.beat = 1; /* which tells a term that was only claimed from one that was led */
    ask.first_term = sound < irx__majority_least(m) && irx__rule_counts(m, IRX_MAJORITY_FLOOR);
    if (m->highest_term >= ask.term && irx__rule_counts(m, IRX_MAJORITY_HIGHEST)) {
        ask.term = m->highest_term + 1;
    }
    for (int i = 0; i < m->count; i++) {
        if ((open & irx__server_bit(i)) != 0) {
            claim(m, &m->servers[i], &ask, &asks[i]);
        }
    }
}

/* A renewal goes to the servers that the leader has. It takes those that it lacks, as anybody may, and
 * at once where a server lost its data, or is new: whoever had it before has no majority now. */
static void ask_renew(irx__majority *m, const irx_op *op, int64_t now_ns, irx_op *asks)
{
    for (int i = 0; i < m->count; i++) {
        irx__majority_server *s = &m->servers[i];
        bool own = irx__is_held_by(s, op->session) && s->record.term == op->term &&
                   irx_id_equal(s->record.incarnation, op->incarnation);
        if (own && irx__is_current(m, s)) {
            asks[i] = *op;
        } else if (s->has_record && !irx__is_outranked(m, op->term) &&
                   (irx__has_lost_data(m, s) || irx__may_be_taken(m, s, op->session, now_ns)) &&
                   irx__rule_counts(m, IRX_MAJORITY_REGAIN)) {
            claim(m, s, op, &asks[i]);
        }
    }
}

/* What a missing server said last may be of a term that is long over. */
static int count_held_by(const irx__majority *m, irx_id session)
{
    int count = 0;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        count += irx__is_held_by(s, session) && irx__is_awaited(s) ? 1 : 0;
    }
    return count;
}

/* What is left of a claim that took less than a majority is released. What was handed to the engine
 * as a leadership is not: only the engine gives that up. */
static void ask_read(const irx__majority *m, const irx_op *op, irx_op *asks)
{
    bool lost = count_held_by(m, op->session) < irx__majority_least(m) &&
                irx__rule_counts(m, IRX_MAJORITY_GIVE_BACK);
    for (int i = 0; i < m->count; i++) {
        const irx_record *r = &m->servers[i].record;
        bool led = r->term == m->led.term && irx_id_equal(r->incarnation, m->led.incarnation);
        if (lost && irx__is_held_by(&m->servers[i], op->session) && !led) {
            asks[i].kind = IRX_OP_RELEASE;
            asks[i].incarnation = r->incarnation;
            asks[i].term = r->term;
        }
    }
}

/* A JOIN that got no answer may have written its row. Under a new number the member would rank itself
 * later than the others rank it, and nobody would be the first standby. */
static void keep_join_number(irx__majority *m)
{
    if (!irx_id_equal(m->joiner, m->op.session)) {
        m->joiner = m->op.session;
        m->join = m->op.join;
    }
    m->op.join = m->join;
}

void irx__majority_ask(irx__majority *m, const irx_op *op, int64_t now_ns,
                       irx_op asks[IRX_MAJORITY_SERVERS_MAX])
{
    const irx_id own = m->op.session;
    irx_op read = *op;
    read.kind = IRX_OP_READ;
    m->longest_hold_ns = op->hold_ns > m->longest_hold_ns ? op->hold_ns : m->longest_hold_ns;
    for (int i = 0; i < m->count; i++) {
        irx__majority_server *s = &m->servers[i];
        s->missed = s->answered == m->op.id ? 0 : s->missed + 1;
        s->claimed = s->won = false;
        asks[i] = read;
    }
    m->op = *op;
    m->decided = m->unclear = m->has_taken = false;
    if (op->kind == IRX_OP_JOIN) {
        keep_join_number(m);
    }
    if (op->kind == IRX_OP_CLAIM || op->kind == IRX_OP_RENEW) {
        m->sent = m->refused = 0;
    }
    switch (op->kind) {
    case IRX_OP_READ: ask_read(m, op, asks); break;
    case IRX_OP_CREATE: ask_create(m, op, asks); break;
    case IRX_OP_CLAIM:
        ask_create(m, op, asks);
        ask_claim(m, op, now_ns, asks);
        break;
    case IRX_OP_RENEW:
        ask_create(m, op, asks);
        ask_renew(m, op, now_ns, asks);
        irx__heritage_renew(m);
        break;
    default:
        for (int i = 0; i < m->count; i++) {
            asks[i] = m->op;
        }
        break;
    }
    for (int i = 0; i < m->count; i++) {
        asks[i].epoch = m->servers[i].epoch;
    }
    /* An eviction names another session. Answers and publishes are still this member's. */
    if (op->kind == IRX_OP_LEAVE && !irx_id_none(own)) {
        m->op.session = own;
    }
}

/* ---- answers --------------------------------------------------------------------------------- */

/* The claim was granted by a majority, and in one term. */
static bool is_granted(const irx__majority *m, const irx_result *result)
{
    int count = 0;
    for (int i = 0; i < m->count; i++) {
        count += m->servers[i].won ? 1 : 0;
    }
    return count >= irx__majority_least(m) && result->has_record &&
           irx_id_equal(result->record.session, m->op.session);
}

/* And a majority holds what its leader inherits. */
static bool is_won(const irx__majority *m, const irx_result *result)
{
    return is_granted(m, result) && m->has_taken && irx__heritage_is_secure(m);
}

/* Fewer than a majority answer this operation, whatever is still to come. */
static bool is_hopeless(const irx__majority *m)
{
    int count = 0;
    for (int i = 0; i < m->count; i++) {
        count += m->servers[i].failed != m->op.id ? 1 : 0;
    }
    return count < irx__majority_least(m);
}

/* Can no answer that is still to come change the outcome? */
static bool is_decided(const irx__majority *m, const irx_result *result)
{
    int answered = 0, awaited = 0, claims = 0;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        bool now = s->answered == m->op.id;
        bool later = !now && irx__is_awaited(s);
        answered += now ? 1 : 0;
        awaited += later ? 1 : 0;
        claims += s->won || (s->claimed && later) ? 1 : 0;
    }
    if (answered < irx__majority_least(m)) {
        return is_hopeless(m);
    }
    switch (m->op.kind) {
    case IRX_OP_CLAIM:
        if (m->has_taken) {
            return !is_granted(m, result) || is_won(m, result) || irx__heritage_is_hopeless(m);
        }
        return claims < irx__majority_least(m) || awaited == 0;
    case IRX_OP_RENEW:
        return awaited == 0 || (result->has_record && result->record.beat >= m->op.beat &&
                                irx_id_equal(result->record.session, m->op.session));
    default: return true;
    }
}

/* What the engine is told of an operation that is decided. */
static irx__verdict conclude(irx__majority *m, const irx_result *last, irx_result *result)
{
    bool claims = m->op.kind == IRX_OP_CLAIM;
    m->decided = true;
    if (is_hopeless(m)) {
        result->has_record = false;
        result->status = m->unclear ? IRX_RESULT_UNKNOWN : IRX_RESULT_FAILED;
        result->error_code = last->error_code;
    } else if (claims && is_won(m, result)) {
        m->led = (irx_token){result->record.term, result->record.incarnation};
        m->doubts = 0;
    } else if (claims) {
        result->status = IRX_RESULT_CONFLICT;
        return IRX_VERDICT_LOST;
    }
    return IRX_VERDICT_RESULT;
}

/* Does the engine know what the answers show? A beat that it has not seen makes no difference. */
static bool is_told(const irx__majority *m, const irx_result *now)
{
    const irx_result *before = &m->result;
    return now->has_record == before->has_record &&
           (!now->has_record || (irx__same_leadership(&now->record, &before->record) &&
                                 irx_id_equal(now->record.epoch, before->record.epoch)));
}

/* What all answers so far come to. */
static irx__verdict judge(irx__majority *m, const irx_result *last, irx_result *result)
{
    *result = (irx_result){
        .id = m->op.id,
        .generation = m->op.generation,
        .epoch = m->op.epoch,
        .join = m->op.join,
    };
    irx__majority_show(m, result);
    bool done = result->has_record || !irx__op_needs_record(m->op.kind);
    result->status = done ? IRX_RESULT_OK : IRX_RESULT_ABSENT;
    if (m->op.kind == IRX_OP_CLAIM && !m->decided && !m->has_taken && is_granted(m, result)) {
        m->has_taken = irx__heritage_take(m, &result->record);
    }
    if (!m->decided && !is_decided(m, result)) {
        return IRX_VERDICT_NONE;
    }
    if (!is_hopeless(m)) {
        irx__heritage_answered(m);
    }
    if (m->decided && is_told(m, result)) {
        return IRX_VERDICT_NONE;
    }
    irx__verdict verdict = m->decided ? IRX_VERDICT_NEWS : conclude(m, last, result);
    m->result = *result;
    if (!is_hopeless(m)) {
        m->known = result->has_record ? result->record : (irx_record){0};
    }
    return verdict;
}

irx__verdict irx__majority_answer(irx__majority *m, int server, const irx_result *answer,
                                  int64_t now_ns, irx_result *result)
{
    irx__majority_server *s = &m->servers[server];
    bool told = answer->status != IRX_RESULT_FAILED && answer->status != IRX_RESULT_UNKNOWN;
    if (answer->has_record) {
        irx__heritage_note(m, answer->record.value);
    }
    if (answer->id <= s->answered || (!told && answer->id != m->op.id)) {
        return IRX_VERDICT_NONE;
    }
    if (told) {
        irx__majority_learn(m, s, answer, now_ns);
        m->waits = m->waits && irx__is_awaited(s); /* the claim had left this one out */
        s->answered = answer->id;
        s->missed = 0;
    } else {
        s->failed = answer->id;
        s->barred_ns =
            answer->error_code == IRX_ECONFIG ? now_ns + m->longest_hold_ns : s->barred_ns;
        s->missed = IRX__MISSED_MOST + 1;
        m->unclear = m->unclear || answer->status == IRX_RESULT_UNKNOWN;
    }
    bool late = answer->id != m->op.id;
    if (late && !m->decided) {
        return IRX_VERDICT_NONE; /* the one under way is told with it */
    }
    if (!late) {
        s->won = s->claimed && answer->status == IRX_RESULT_OK;
    }
    return judge(m, answer, result);
}

irx__verdict irx__majority_written(irx__majority *m, int server, const irx_result *answer,
                                   irx_result *result)
{
    irx__majority_server *s = &m->servers[server];
    bool told = answer->status != IRX_RESULT_FAILED && answer->status != IRX_RESULT_UNKNOWN;
    if (answer->has_record) {
        irx__heritage_note(m, answer->record.value);
    }
    if (told && answer->has_record && irx_id_equal(answer->epoch, s->epoch) &&
        irx__version_is_newer(answer->record.value, s->record.value)) {
        s->record.value = answer->record.value;
    }
    if (answer->id == m->op.id && (!told || irx__version_is_newer(m->writes, s->record.value))) {
        m->refused |= irx__server_bit(server);
    }
    return m->has_taken && !m->decided ? judge(m, answer, result) : IRX_VERDICT_NONE;
}
