/* Priorities, preemption and eligibility: what the runtime would tell the engine, and what must come of
 * it. The order of candidates is worked out here a second time, from the store's table. */
#include "world.h"

#include <assert.h>

enum { META_BYTES = 64, METAS = 8 * (SIM_PRIORITY_MOST - SIM_PRIORITY_LEAST + 1) };

static char metas[METAS * META_BYTES];

const char *sim_metas(void)
{
    return metas;
}

void sim_meta_point(irx_member *row, irx__preference preference)
{
    const int index = 8 * (irx__preference_given(preference).priority - SIM_PRIORITY_LEAST) +
                      4 * irx__preference_is_idle(preference) + 2 * preference.preempts +
                      preference.is_newest_first;
    assert(index >= 0 && index < METAS);
    row->meta_at = (size_t)index * META_BYTES;
    row->meta_length = (uint32_t)irx__preference_append(preference, metas + row->meta_at, 0);
}

void sim_prefer(sim_world *w, int who, irx__preference preference, bool is_candidate)
{
    sim_member *m = &w->members[who];
    m->preference = preference;
    m->options.candidate = is_candidate;
    irx__engine_prefer(m->engine, preference, is_candidate);
    w->shadow.left = w->shadow.who == who ? 0 : w->shadow.left; /* its twins were not told */
    sim_step(w, who, &(irx_input){.kind = IRX_IN_META});
}

static void note_event(sim_world *w, int who, const irx_input *input, const irx_output *output)
{
    sim_member *m = &w->members[who];
    const bool is_transfer = output->event.reason == IRX_REASON_TRANSFERRED;
    if (output->event.kind == IRX_ELECTED) {
        const int64_t gap_ns = w->preempted_ns != 0 ? w->now_ns - w->preempted_ns : 0;
        if (gap_ns > w->report->longest_handover_ns) {
            w->report->longest_handover_ns = gap_ns;
        }
        w->preempted_ns = 0;
        m->elected_ns = input->now_ns;
    } else if (output->event.kind == IRX_DRAINING) {
        m->is_preempted = is_transfer && input->kind != IRX_IN_TRANSFER;
        w->report->preemptions += m->is_preempted;
        const bool is_brief =
            irx__preference_is_idle(m->preference) && m->options.timeout_ns > 1000 * SIM_MS;
        const int64_t least_ns = 3 * (is_brief ? 1000 * SIM_MS : m->options.timeout_ns);
        if (m->is_preempted && input->now_ns - m->elected_ns < least_ns) {
            sim_fail(w, SIM_INV_HANDOVER, "member %d is preempted without a wait", who + 1);
        }
    } else if (output->event.kind == IRX_DEFEATED && is_transfer && m->is_preempted) {
        w->preempted_ns = w->now_ns;
    }
}

void sim_preference_watch(sim_world *w, int who, const irx_input *input)
{
    for (size_t i = 0; i < w->outputs.count; i++) {
        const irx_output *output = &w->outputs.list[i];
        if (output->kind == IRX_OUT_EVENT) {
            note_event(w, who, input, output);
        }
        if (output->kind == IRX_OUT_SNAPSHOT && output->snapshot.role == IRX_ROLE_LEADER &&
            !w->members[who].options.candidate) {
            sim_fail(w, SIM_INV_HANDOVER, "member %d leads though it is no candidate", who + 1);
        }
    }
}

static const irx_member *candidate_row(const sim_world *w, int who)
{
    const sim_member *m = &w->members[who];
    return m->handle && m->options.candidate && m->stopped == 0 && !sim_open(w, m, SIM_CUT)
               ? irx__table_find(&w->table, irx_engine_session(m->engine))
               : NULL;
}

static bool has_preferences(const sim_world *w)
{
    for (int i = 0; i < w->plan->members; i++) {
        if (!irx__preference_is_default(w->members[i].preference)) {
            return true;
        }
    }
    return false;
}

/* After the table was lost, equal join numbers leave the order open. */
int sim_first_in_line(const sim_world *w, int leader)
{
    int first = -1;
    int64_t best = INT64_MIN;
    for (int i = 0; i < w->plan->members && has_preferences(w); i++) {
        const irx__preference preference = w->members[i].preference;
        const irx_member *row = i != leader ? candidate_row(w, i) : NULL;
        const int64_t score = row ? preference.priority * (INT64_C(1) << 32) +
                                        (preference.is_newest_first ? 1 : -1) * (int64_t)row->join
                                  : INT64_MIN;
        first = score > best ? i : score == best ? -1 : first;
        best = score > best ? score : best;
    }
    return first;
}

/* A leader waits at most twice as long as it has existed, by a clock that may be slow. */
bool sim_awaits_preemption(sim_world *w, int leader, int64_t timeout_ns)
{
    const irx__preference own = w->members[leader].preference;
    for (int i = 0; i < w->plan->members; i++) {
        const irx__preference other = w->members[i].preference;
        const bool relieves = irx__preference_is_idle(own) && !irx__preference_is_idle(other);
        if (other.priority <= own.priority || !(other.preempts || own.preempts || relieves) ||
            !candidate_row(w, i)) {
            continue;
        }
        const int64_t from_ns = w->settled_ns > w->quiet_ns ? w->settled_ns : w->quiet_ns;
        const int64_t due_ns = from_ns + w->settled_ns / 2 * 5 + 12 * timeout_ns;
        w->end_ns = w->end_ns > due_ns + timeout_ns ? w->end_ns : due_ns + timeout_ns;
        if (w->now_ns > due_ns) {
            sim_fail(w, SIM_INV_LIVENESS, "member %d never hands over to member %d", leader + 1,
                     i + 1);
        }
        return true;
    }
    return false;
}
