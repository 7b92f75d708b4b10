/* What steady members add to a run: proofs and reports of exits, as runtime/deaths.c passes them on, and the invariant
 * of a plan of maintenance. */
#include "engine/steady.h"

#include "world.h"

static void send_reports(sim_world *w)
{
    while (w->now_ns >= w->down_until_ns) {
        const irx_id process = irx__exits_take_report(&w->sidecar, w->now_ns);
        if (irx_id_none(process)) {
            return;
        }
        if (!w->loses_next_report) {
            sim_bus_report(w, process);
        }
        w->loses_next_report = false;
    }
}

void sim_steady_exit(sim_world *w, int who, int64_t by)
{
    sim_member_die(w, who, SIM_MS);
    if (by != SIM_EXIT_PROVED) {
        w->sidecar.is_of_sidecar = true;
        irx__exits_prove(&w->sidecar, w->last_process[who]);
        w->loses_next_report = by == SIM_EXIT_REPORT_LOST;
        send_reports(w);
    }
    for (int i = 0; i < w->plan->members; i++) {
        if (by == SIM_EXIT_PROVED) {
            irx__exits_prove(&w->known_exits[i], w->last_process[who]);
        }
        /* The sidecar has no timer here, and repeats its report when a member steps. */
        sim_send(w, POST_HINT, i,
                 w->now_ns + (by == SIM_EXIT_PROVED ? SIM_MS : IRX__EXIT_REPEAT_NS));
    }
}

/* Not while the member has twins, which get only its inputs (shadow.c). */
void sim_steady_prove(sim_world *w, int who)
{
    const bool has_twins = w->shadow.left > 0 && w->shadow.who == who;
    const irx__exits *known = &w->known_exits[who];
    send_reports(w);
    for (size_t i = 0; i < known->added && i < IRX__EXITS_MAX && !has_twins; i++) {
        irx__engine_note_death(w->members[who].engine, known->entries[i].process);
    }
}

void sim_steady_struck(sim_world *w, irx_id session)
{
    for (int i = 0; i < w->plan->members && w->plan->is_maintenance; i++) {
        const sim_member *m = &w->members[i];
        if (m->handle && irx_id_equal(irx_engine_session(m->engine), session)) {
            sim_fail(w, SIM_INV_STEADY, "member %d is evicted over an outage", i + 1);
        }
    }
}

/* A handover needs both members to reconnect, which they try at least once per heartbeat. */
void sim_steady_watch(sim_world *w)
{
    int64_t from_ns = w->down_until_ns > w->refuse_until_ns ? w->down_until_ns : w->refuse_until_ns;
    for (int i = 0; i < w->plan->members; i++) {
        w->led_ns = w->now_ns < w->members[i].valid_true_ns ? w->now_ns : w->led_ns;
    }
    from_ns = w->led_ns > from_ns ? w->led_ns : from_ns;
    if (w->led_ns > 0 && w->now_ns - from_ns > 2 * w->plan->heartbeat_ms * SIM_MS) {
        sim_fail(w, SIM_INV_STEADY, "nobody leads for %lld ms, though the store is available",
                 (long long)((w->now_ns - from_ns) / SIM_MS));
    }
}
