/* Does with heritage.c what value.c does, without the bytes, and judges what applications are told: no
 * leader begins with less than was acknowledged or shown, nothing of an earlier term turns up under it,
 * what was refused is never shown, and in the end everybody has the same. */
#include "world.h"

#include <string.h>

#define OF_PUBLISH (UINT64_C(1) << 63)
#define OF_LEADER (UINT64_C(1) << 62)
#define VERSION(v) (unsigned long long)(v).term, (unsigned long long)(v).index

/* ---- judging --------------------------------------------------------------------------------- */

/* Nothing is promised of a value that was lost by all servers that stay. */
static void look_for_loss(sim_world *w)
{
    bool is_kept = !w->values.lost_a_value;
    for (int i = 0; i < IRX_MAJORITY_SERVERS_MAX; i++) {
        is_kept = is_kept ||
                  ((sim_voters_last(w->plan) & irx__server_bit(i)) != 0 &&
                   !irx__version_is_newer(w->values.stored, w->servers[i].ledger.record.value));
    }
    w->values.is_excused = w->values.is_excused || !is_kept;
}

void sim_value_wiped(sim_world *w, const irx_record *before)
{
    w->values.was_wiped = true;
    w->values.lost_a_value = w->values.lost_a_value || before->value.term > 0;
    look_for_loss(w);
}

/* The application of this member is shown a version, or told that its publish succeeded. */
static void tell(sim_world *w, int who, irx_version stored)
{
    sim_values *v = &w->values;
    sim_member *m = &w->members[who];
    irx_version version = irx__version_origin(stored);
    v->stored = irx__version_is_newer(stored, v->stored) ? stored : v->stored;
    look_for_loss(w);
    if (!irx__version_is_newer(version, m->view)) {
        return;
    }
    sim_say(w, "%d has value {%llu, %llu}", who + 1, VERSION(version));
    m->view = version;
    v->told = irx__version_is_newer(version, v->told) ? version : v->told;
    for (size_t i = 0; i < SIM_REFUSALS_MAX; i++) {
        if (irx__same_version(version, v->refused[i])) {
            sim_fail(w, SIM_INV_REGISTER, "member %d is shown {%llu, %llu}, which was refused",
                     who + 1, VERSION(version));
        }
    }
    if (!v->is_excused && version.term < v->term && irx__version_is_newer(version, v->inherited)) {
        sim_fail(w, SIM_INV_REGISTER,
                 "member %d is shown {%llu, %llu}, though term %llu began with {%llu, %llu}",
                 who + 1, VERSION(version), (unsigned long long)v->term, VERSION(v->inherited));
    }
}

void sim_value_elected(sim_world *w, int who, uint64_t term)
{
    sim_values *v = &w->values;
    irx_version view = w->members[who].view;
    if (!v->is_excused && irx__version_is_newer(v->told, view)) {
        sim_fail(w, SIM_INV_REGISTER, "member %d is elected with {%llu, %llu} after {%llu, %llu}",
                 who + 1, VERSION(view), VERSION(v->told));
    }
    v->term = term;
    v->inherited = view;
}

/* Whatever was lost before, what this leader publishes must reach every server that answers. */
void sim_value_settled(sim_world *w, int leader)
{
    uint64_t term = w->members[leader].led.term;
    for (int i = 0; i < IRX_MAJORITY_SERVERS_MAX; i++) {
        const sim_server *s = &w->servers[i];
        uint64_t ballot = irx__version_ballot(s->ledger.record.value);
        if ((sim_voters_last(w->plan) & irx__server_bit(i)) != 0 && s->down_until_ns != IRX_NEVER &&
            (s->led_term > term || ballot > term)) {
            sim_fail(w, SIM_INV_TOKENS,
                     "member %d stays in term %llu; server %d knows a higher one", leader + 1,
                     (unsigned long long)term, i + 1);
        }
    }
    for (int i = 0; i < w->plan->members && !w->values.is_excused; i++) {
        const sim_member *m = &w->members[i];
        if (m->handle && !irx__same_version(m->view, w->values.told)) {
            sim_fail(w, SIM_INV_REGISTER, "member %d stays with {%llu, %llu} after {%llu, %llu}",
                     i + 1, VERSION(m->view), VERSION(w->values.told));
        }
    }
}

/* ---- writing --------------------------------------------------------------------------------- */

static void write_to(sim_world *w, int who, uint32_t servers, irx_version version, uint64_t id)
{
    const irx__majority *m = &w->members[who].servers;
    for (int i = 0; i < m->count; i++) {
        if ((servers & w->members[who].voters & irx__server_bit(i)) != 0) {
            irx_op op = irx__majority_write(m, i, version);
            op.id = id;
            sim_several_send(w, who, i, &op);
        }
    }
}

static void spread(sim_world *w, int who)
{
    irx__majority *m = &w->members[who].servers;
    write_to(w, who, irx__majority_spread(m), m->writes, OF_LEADER | m->op.id);
}

static uint64_t id_of(const sim_publisher *p, size_t at)
{
    const irx__majority_publish *state = &p->publishes[at].state;
    return p->publishes[at].id |
           (irx__same_version(state->writing, state->version) ? 0 : OF_LEADER);
}

static void forget(sim_publisher *p, size_t at)
{
    p->count--;
    memmove(&p->publishes[at], &p->publishes[at + 1], (p->count - at) * sizeof p->publishes[0]);
}

static void settle(sim_world *w, int who)
{
    irx__majority *m = &w->members[who].servers;
    sim_publisher *p = &w->members[who].publisher;
    for (size_t i = 0; i < p->count;) {
        irx__majority_publish *state = &p->publishes[i].state;
        state->asked &= w->members[who].voters;
        irx__progress progress = irx__majority_progress(m, state, w->members[who].voters);
        if (progress == IRX_PROGRESS_SEND) {
            write_to(w, who, state->asked, state->writing, id_of(p, i));
        } else if (progress == IRX_PROGRESS_DONE) {
            w->report->acknowledged_publishes++;
            tell(w, who, state->version);
        } else if (progress == IRX_PROGRESS_REFUSED) {
            w->values.refused[w->values.refusals++ % SIM_REFUSALS_MAX] = state->version;
        }
        if (progress == IRX_PROGRESS_SEND || progress == IRX_PROGRESS_WAITS) {
            i++;
        } else {
            forget(p, i);
        }
    }
}

void sim_value_publish(sim_world *w, int who, const irx_op *op)
{
    irx__majority *m = &w->members[who].servers;
    sim_publisher *p = &w->members[who].publisher;
    if (op->term != m->won_term) {
        return; /* the runtime refuses it */
    }
    if (p->count == SIM_PUBLISHES_MAX) {
        forget(p, 0); /* its deadline has passed */
    }
    p->publishes[p->count].id = op->id;
    p->publishes[p->count++].state = irx__majority_number(m, op->term);
    settle(w, who);
}

void sim_value_asked(sim_world *w, int who)
{
    const irx__majority *m = &w->members[who].servers;
    spread(w, who);
    if (m->op.kind == IRX_OP_CLAIM && m->doubts > 0) {
        w->values.doubted_ns = w->now_ns;
    }
    bool publishes = w->plan->publishing > 0 && m->op.kind == IRX_OP_RENEW && !w->calm;
    for (int i = 0; i < 2 && publishes; i++) {
        if ((int)sim_draw(&w->random, 100) < w->plan->publishing) {
            sim_register_publish(w, who);
        }
    }
}

/* ---- answers --------------------------------------------------------------------------------- */

static void show(sim_world *w, int who)
{
    const sim_member *m = &w->members[who];
    irx_version shown = {0, 0};
    for (int i = 0; i < m->servers.count; i++) {
        irx_version place = m->publisher.places[i];
        if (irx__version_is_newer(place, shown) && irx__majority_shows(&m->servers, place)) {
            shown = place;
        }
    }
    tell(w, who, shown);
}

/* A claim may go ahead without witnesses: after its wait, or where no server that answers has a value. */
static void note_claim(sim_world *w, const irx__majority *m)
{
    bool is_blind = true;
    for (int i = 0; i < m->count && m->risk != IRX_RISK_VALUE; i++) {
        const irx__majority_server *s = &m->servers[i];
        is_blind = is_blind && (s->answered != m->op.id || s->record.value.term == 0);
    }
    bool is_lower = m->won_term <= w->highest_term && w->plan->ahead_ms > 0;
    w->values.is_excused = w->values.is_excused || (is_blind && w->values.lost_a_value) ||
                           (is_lower && w->values.was_wiped);
}

irx__verdict sim_value_answer(sim_world *w, int who, int server, const irx_result *answer,
                              irx_result *result)
{
    sim_member *member = &w->members[who];
    irx__majority *m = &member->servers;
    sim_publisher *p = &member->publisher;
    if (answer->has_record && irx__version_is_newer(answer->record.value, p->places[server])) {
        p->places[server] = answer->record.value;
    }
    for (size_t i = 0; i < p->count; i++) {
        p->publishes[i].state.asked &= answer->id == id_of(p, i) ? ~irx__server_bit(server) : ~0U;
    }
    irx_result written = *answer;
    written.id &= ~OF_LEADER;
    bool had_taken = m->has_taken;
    irx__verdict verdict =
        (answer->id & (OF_PUBLISH | OF_LEADER)) != 0
            ? irx__majority_written(m, server, &written, result)
            : irx__majority_answer(m, server, answer, sim_local(w, member), result);
    if (m->has_taken && !had_taken) {
        note_claim(w, m);
    }
    spread(w, who);
    if (verdict == IRX_VERDICT_RESULT || verdict == IRX_VERDICT_LOST) {
        show(w, who);
    }
    settle(w, who);
    return verdict;
}
