/* Decides whether a member has caught up. When every voter has, any one of them may restart without
 * costing the leader or the value. It must never say yes on the word of a store that has restarted or
 * fallen silent since. */
#include "medium/majority/caught_up.h"

#include "ledger/ledger.h"
#include "medium/majority/internal.h"
#include "medium/majority/standing.h"

/* ---- the decision ---------------------------------------------------------------------------- */

/* One missed answer is normal: an operation ends as soon as a majority has answered. */
static bool is_witness(const irx__majority *m, const irx__catch_up_facts *facts, int server)
{
    const irx__majority_server *s = &m->servers[server];
    return irx_id_equal(s->epoch, facts->epochs[server]) && s->answered > facts->after_op &&
           s->missed <= 1 && irx__is_held(s) && irx__is_current(m, s);
}

static irx_version newest_value(const irx__majority *m, const irx__catch_up_facts *facts)
{
    irx_version newest = {0, 0};
    for (int i = 0; i < m->count; i++) {
        const irx_version version = m->servers[i].record.value;
        if (is_witness(m, facts, i) && irx__version_is_newer(version, newest)) {
            newest = version;
        }
    }
    return newest;
}

static bool is_in_step(const irx__majority *m, const irx__catch_up_facts *facts, int server,
                       irx_version least)
{
    const irx_record *record = &m->servers[server].record;
    return is_witness(m, facts, server) && irx__same_leadership(record, &m->result.record) &&
           !irx__version_is_newer(least, record->value);
}

/* A member that has caught up may trail a publish by one operation. Otherwise every publish would make
 * the signal flicker, because the stores answer one after another. */
irx__catch_up irx__catch_up_decide(irx__catch_up before, const irx__majority *m,
                                   const irx__catch_up_facts *facts)
{
    irx__catch_up now = {
        .op = m->op.id,
        .newest = newest_value(m, facts),
        .due = before.op == m->op.id ? before.due : before.newest,
    };
    if (before.in_step_op == 0) {
        now.due = now.newest;
    }
    int count = 0;
    for (int i = 0; i < m->count; i++) {
        count += is_in_step(m, facts, i, now.due) ? 1 : 0;
    }
    if (count >= irx__majority_least(m) &&
        (facts->own < 0 || is_in_step(m, facts, facts->own, now.due))) {
        now.in_step_op = before.in_step_op != 0 ? before.in_step_op : m->op.id;
    }
    /* Late answers may have shown that, and the value reaches the application only with a result. */
    now.is_caught_up = !facts->is_changing && now.in_step_op != 0 && m->result.id > now.in_step_op;
    return now;
}

/* ---- in the medium --------------------------------------------------------------------------- */

irx__catching irx__quorum_catch_up(irx_medium *medium, irx_seat *seat, uint64_t after_op)
{
    irx__quorum_seat *mine = seat->data;
    irx__catch_up_facts facts = {
        .own = -1, .after_op = after_op, .is_changing = medium->is_changing};
    for (int i = 0; i < medium->count; i++) {
        const irx__part *part = &medium->parts[i];
        if (part->links[IRX_CHANNEL_COMMAND] == IRX_LINK_UP) {
            facts.epochs[i] = part->epoch;
        }
        facts.own = part->is_own && !part->is_vacant ? i : facts.own;
    }
    const irx__catch_up before = mine->catch_up;
    mine->catch_up = irx__catch_up_decide(before, &mine->majority, &facts);
    if (mine->catch_up.is_caught_up) {
        return IRX__CAUGHT_UP;
    }
    return mine->catch_up.in_step_op != 0 && before.in_step_op == 0 ? IRX__READ_AGAIN : IRX__BEHIND;
}

void irx__quorum_progress(const irx_medium *medium, irx_seat *seat)
{
    const irx_sink *sink = &medium->server.config.sink;
    if (sink->progress) {
        sink->progress(sink->owner, seat);
    }
}

/* The seat may leave while its answer is taken. */
void irx__quorum_answer(void *owner, irx_seat *place, const irx_result *result,
                        const irx_error *why)
{
    irx_medium *medium = ((irx__part *)owner)->whole;
    irx_error no_majority;
    if (result->error_code == IRX_EUNREACHABLE &&
        irx__quorum_explain_failure(owner, place->owner, &no_majority)) {
        why = &no_majority;
    }
    irx__server_enter(medium);
    medium->answered = place->owner;
    irx__quorum_result(owner, place, result, why);
    if (medium->answered) {
        irx__quorum_progress(medium, medium->answered);
    }
    medium->answered = NULL;
    irx__server_leave(medium);
}
