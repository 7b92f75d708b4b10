/* Reads a leadership, a vacancy or an obstacle out of what the servers last said. It must never show a
 * server's record as everybody's where less than a majority has it. */
#include "medium/majority/standing.h"

#include "ledger/ledger.h"
#include "medium/majority/heritage.h"

/* Nobody can be leading by this server's record, or nobody but the one who asks. */
static bool is_free(const irx__majority *m, const irx__majority_server *s, irx_id self)
{
    bool was_held =
        s->has_record && (s->record.term > 0 || !irx__rule_counts(m, IRX_MAJORITY_EMPTY));
    return was_held && irx__is_current(m, s) && (!irx__is_held(s) || irx__is_held_by(s, self));
}

bool irx__may_be_taken(const irx__majority *m, const irx__majority_server *s, irx_id self,
                       int64_t now_ns)
{
    bool unchanged =
        now_ns - s->since_ns >= m->longest_hold_ns || !irx__rule_counts(m, IRX_MAJORITY_HOLD);
    bool is_barred = s->barred_ns != 0 && now_ns < s->barred_ns;
    return s->has_record && !is_barred && (is_free(m, s, self) || unchanged);
}

void irx__majority_learn(irx__majority *m, irx__majority_server *s, const irx_result *answer,
                         int64_t now_ns)
{
    const irx_record *now = &answer->record, *before = &s->record;
    bool same =
        irx_id_equal(answer->epoch, s->epoch) && answer->has_record == s->has_record &&
        (!answer->has_record || (irx__same_leadership(now, before) && now->beat == before->beat));
    if (!same) {
        s->since_ns = now_ns;
        s->since_op = answer->id;
        m->waits = false;
    }
    /* The answer to a later write may have overtaken this one. */
    irx_version held = before->value;
    bool is_same_store = irx_id_equal(answer->epoch, s->epoch);
    m->doubts = is_same_store ? m->doubts : 0;
    s->is_original = s->is_original && is_same_store;
    s->epoch = answer->epoch;
    s->has_record = answer->has_record;
    s->record = answer->record;
    if (is_same_store && answer->has_record && irx__version_is_newer(held, now->value)) {
        s->record.value = held;
    }
    /* A claim writes beat 1, and only a leader writes another. */
    if (answer->has_record && now->beat > 1 && now->term > m->highest_led) {
        m->highest_led = now->term;
        m->doubts = 0;
    }
    if (answer->has_record && now->term > m->highest_term) {
        m->highest_term = now->term;
    }
    s->own_term = irx__is_held_by(s, m->op.session) ? now->term : s->own_term;
    /* After a loss of data two may have led one term, and their versions would be taken for each other. */
    if (m->op.kind == IRX_OP_RENEW && now->term == m->op.term && m->highest_term == now->term &&
        s->own_term != now->term && irx__version_ballot(now->value) == now->term) {
        m->highest_led = m->highest_term = now->term + 1;
    }
    if (answer->has_record && now->hold_ns > m->longest_hold_ns) {
        m->longest_hold_ns = now->hold_ns;
    }
}

/* The newest beat of this leadership that so many servers have; 0: so many don't have it. */
static uint64_t find_beat(const irx__majority *m, const irx_record *of, int least)
{
    uint64_t newest = 0;
    for (int i = 0; i < m->count; i++) {
        uint64_t beat = m->servers[i].record.beat;
        int count = 0;
        for (int k = 0; k < m->count; k++) {
            const irx__majority_server *s = &m->servers[k];
            bool has =
                irx__is_held(s) && irx__same_leadership(of, &s->record) && s->record.beat >= beat;
            count += has ? 1 : 0;
        }
        newest = count >= least && beat > newest ? beat : newest;
    }
    return newest;
}

/* The newest beat that any server has. A glance may fall in the middle of a renewal, and a hold counted
 * from then would end before the other servers' holds: the claim would fail, and cost a second hold. So
 * a beat that has only just reached a minority is left to the next glance. */
static uint64_t find_newest_beat(const irx__majority *m, const irx_record *of)
{
    const uint64_t newest = find_beat(m, of, 1);
    bool is_arriving = m->op.glance && find_beat(m, of, irx__majority_least(m)) + 1 == newest;
    for (int i = 0; i < m->count && is_arriving; i++) {
        is_arriving = m->servers[i].record.beat != newest || m->servers[i].since_op == m->op.id;
    }
    return is_arriving ? newest - 1 : newest;
}

/* A server that the leader took with a renewal lacks what its claim wrote into `successor`. */
static irx_id find_claim_note(const irx__majority *m, const irx_record *of)
{
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        if (irx__is_held(s) && irx__same_leadership(of, &s->record) &&
            !irx_id_none(s->record.successor)) {
            return s->record.successor;
        }
    }
    return (irx_id){0, 0};
}

/* The leadership that a majority shows, if there is one. To its leader it shows the newest beat that
 * a majority has, and to everybody else the newest of all, which is a sign of life. */
static bool find_leadership(const irx__majority *m, irx_record *record)
{
    for (int i = 0; i < m->count; i++) {
        const irx_record *one = &m->servers[i].record;
        if (irx__is_held(&m->servers[i]) && find_beat(m, one, irx__majority_least(m)) > 0) {
            bool own = irx_id_equal(one->session, m->op.session);
            if (own && irx__is_outranked(m, one->term)) {
                return false; /* its records are free to it: it steps down, and claims higher */
            }
            *record = *one;
            record->successor = find_claim_note(m, one);
            record->beat = own && irx__rule_counts(m, IRX_MAJORITY_CONFIRMED)
                               ? find_beat(m, one, irx__majority_least(m))
                               : find_newest_beat(m, one);
            record->epoch = m->op.epoch;
            return true;
        }
    }
    return false;
}

/* A leader whose majority lost its data, or grew, is about to take the servers without any. Until it has
 * them it is shown what was confirmed before: no new deadline, and no loss. */
static bool find_regaining(const irx__majority *m, irx_record *record)
{
    int own = 0, blank = 0;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        bool answered = s->answered == m->op.id;
        own += answered && irx__is_held_by(s, m->op.session) && irx__is_current(m, s) ? 1 : 0;
        blank += answered && irx__has_lost_data(m, s) ? 1 : 0;
    }
    *record = m->known; /* operations may have failed since, while the new server was connecting */
    /* A leader also reads between its renewals: after a hint, or with a change of the member table. */
    const irx_op_kind kind = m->op.kind;
    const bool reads = kind == IRX_OP_READ || kind == IRX_OP_JOIN || kind == IRX_OP_STRIKE;
    bool leads =
        kind == IRX_OP_RENEW ? record->term == m->op.term : reads && record->term == m->led.term;
    return leads && own > 0 && own + blank >= irx__majority_least(m) &&
           irx_id_equal(record->session, m->op.session) && !irx__is_outranked(m, record->term);
}

/* Where a majority is free, the newest of its records, as a vacant one: it names the successor. */
static bool find_vacancy(const irx__majority *m, irx_record *record)
{
    int count = 0;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        if (is_free(m, s, m->op.session)) {
            *record = count == 0 || s->record.term > record->term ? s->record : *record;
            count++;
        }
    }
    record->session = record->process = (irx_id){0, 0};
    record->epoch = m->op.epoch;
    return count >= irx__majority_least(m);
}

/* Else the one of those that are not free that changed last, where a majority has a record at all: when
 * the engine has waited for it, it has waited for all. */
static bool find_obstacle(const irx__majority *m, irx_record *record)
{
    int count = 0;
    int64_t changed_ns = INT64_MIN;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        count += s->has_record ? 1 : 0;
        if (s->has_record && !is_free(m, s, m->op.session) && s->since_ns >= changed_ns) {
            changed_ns = s->since_ns;
            *record = s->record;
        }
    }
    record->epoch = m->op.epoch;
    return count >= irx__majority_least(m);
}

/* A record of another epoch makes the engine wait for a hold after its last change. Each claim that had
 * too few witnesses is such a change, or the engine would claim again at once. */
void irx__majority_show(const irx__majority *m, irx_result *result)
{
    irx_record *record = &result->record;
    bool clear = find_leadership(m, record) || find_regaining(m, record) || find_vacancy(m, record);
    result->has_record = clear || find_obstacle(m, record);
    record->contested = !clear;
    if (m->waits) {
        record->epoch = (irx_id){m->doubts, 0};
    }
}
