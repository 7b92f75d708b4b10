/* What reaches a member: the network's and the store's letters, and what its application asks. It
 * hands each to the engine as the runtime would. */
#include "world.h"

#include <string.h>

static void share_sighting(sim_world *w, int who)
{
    const int64_t store_ms = w->now_ns / SIM_MS - w->clock_back_ms;
    if (!irx_id_equal(w->sighting.epoch, w->epoch)) {
        w->sighting = (irx__sighting){w->epoch, (uint64_t)(sim_wall(w, who) / SIM_MS), 0};
        w->sighted_ms = store_ms;
    }
    w->sighting.store_age_ms = store_ms > w->sighted_ms ? (uint64_t)(store_ms - w->sighted_ms) : 0;
    w->members[who].observations.sighting = w->sighting;
}

static void come_up(sim_world *w, const sim_post *p)
{
    sim_member *m = &w->members[p->member];
    if (!m->opening[p->channel] || p->generation != m->generation[p->channel]) {
        return;
    }
    m->opening[p->channel] = false;
    m->up[p->channel] = true;
    m->attempts[p->channel] = 0;
    m->ready_ns = w->now_ns;
    irx_input input = {.kind = IRX_IN_MEDIUM_UP};
    input.up.channel = p->channel;
    input.up.generation = p->generation;
    if (p->channel == IRX_CHANNEL_PRESENCE) {
        m->process = w->last_process[p->member] = sim_draw_id(w);
        sim_name(w, m->process, 'p', p->member);
        sim_store_presence_begin(w, m->process);
        input.up.id = m->process;
    } else {
        input.up.id = m->epoch = sim_store_identify(w);
        share_sighting(w, p->member);
    }
    sim_step(w, p->member, &input);
}

static void go_down(sim_world *w, const sim_post *p)
{
    sim_member *m = &w->members[p->member];
    bool echo = p->number == 1;
    if (p->generation != m->generation[p->channel]) {
        return;
    }
    if (!echo && !m->up[p->channel] && !m->opening[p->channel]) {
        return;
    }
    m->opening[p->channel] = m->up[p->channel] = m->dead[p->channel] = false;
    if (p->channel == IRX_CHANNEL_PRESENCE) {
        sim_check_told_lost(w, p->member, m->process);
        sim_member_presence_ends(w, p->member, 0);
    }
    irx_input input = {.kind = IRX_IN_MEDIUM_DOWN};
    input.down.channel = p->channel;
    input.down.generation = p->generation;
    input.down.attempt = ++m->attempts[p->channel];
    input.down.draw = sim_draw(&w->random, 0);
    input.down.error_code = IRX_EUNREACHABLE;
    sim_step(w, p->member, &input);
}

static void probe(sim_world *w, const sim_post *p)
{
    sim_member *m = &w->members[p->member];
    if (p->number != m->watch_number || irx_id_none(m->watched)) {
        return;
    }
    bool alive = m->up[IRX_CHANNEL_COMMAND] && !m->dead[IRX_CHANNEL_COMMAND];
    if (!alive || sim_request_lost(w, p->member) || sim_reply_lost(w, p->member)) {
        sim_send(w, POST_PROBE, p->member, w->now_ns + m->watch_every_ns)->number = p->number;
        return;
    }
    int64_t delay_ns = sim_latency(w, p->member) + sim_latency(w, p->member);
    sim_post *told = sim_send(w, POST_GONE, p->member, w->now_ns + delay_ns);
    told->id = m->watched;
    told->number = m->watch_number;
}

static void gone(sim_world *w, const sim_post *p)
{
    sim_member *m = &w->members[p->member];
    if (p->number != m->watch_number || irx_id_none(m->watched)) {
        return;
    }
    m->watched = (irx_id){0};
    irx_input input = {.kind = IRX_IN_GONE};
    input.gone.process = p->id;
    sim_step(w, p->member, &input);
}

static void take_table(sim_member *m, sim_post *p)
{
    if (p->rows_version == 0 || p->result.id != m->last_op ||
        p->generation != m->generation[IRX_CHANNEL_COMMAND]) {
        return;
    }
    m->rows_version = p->rows_version;
    m->row_count = p->row_count;
    if (p->row_count > 0) {
        memcpy(m->rows, p->rows, p->row_count * sizeof *m->rows);
    }
}

static void reply(sim_world *w, sim_post *p)
{
    sim_member *m = &w->members[p->member];
    if (!m->handle || (w->plan->servers > 0 && !sim_several_answer(w, p))) {
        return;
    }
    if (!irx_id_none(p->result.epoch) && p->generation == m->generation[IRX_CHANNEL_COMMAND]) {
        m->epoch = p->result.epoch;
    }
    if (sim_register_asked(&p->result)) {
        sim_register_answer(w, p);
        return;
    }
    take_table(m, p);
    if (w->plan->servers == 0) {
        sim_register_view(w, p->member, p);
    }
    irx_input input = {.kind = IRX_IN_RESULT};
    input.result = &p->result;
    sim_check_result(w, p->member, p, true);
    sim_step(w, p->member, &input);
    sim_check_result(w, p->member, p, false);
}

/* The application's word. A stopped process has none. */
void sim_member_ask(sim_world *w, int who, irx_input *input)
{
    if (w->members[who].stopped == 0) {
        sim_step(w, who, input);
    }
}

static void wake(sim_world *w, int who)
{
    irx_input input = {.kind = IRX_IN_WAKE};
    sim_step(w, who, &input);
}

/* A letter to a member that runs. */
void sim_member_take(sim_world *w, sim_post *p)
{
    sim_member *m = &w->members[p->member];
    irx_input input = {.kind = IRX_IN_HINT};
    switch (p->kind) {
    case POST_REPLY: reply(w, p); break;
    case POST_HINT: sim_step(w, p->member, &input); break;
    case POST_MESSAGE: sim_bus_take(w, p); break;
    case POST_UP: come_up(w, p); break;
    case POST_DOWN: go_down(w, p); break;
    case POST_PROBE: probe(w, p); break;
    case POST_GONE: gone(w, p); break;
    case POST_WORK_END:
        if (m->work > 0) {
            m->work--;
        }
        if (m->role == IRX_ROLE_DRAINING) {
            wake(w, p->member);
        }
        break;
    case POST_PULSE:
        if (sim_open(w, m, SIM_SILENCE)) {
            break;
        }
        m->silent = false;
        if (m->snapshot.stalled) {
            wake(w, p->member);
        }
        break;
    default: break;
    }
}
