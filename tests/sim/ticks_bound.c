/* Checks at every step of a random world that no job is kept waiting for longer than a fault may cost.
 * These worlds elect at any time, so a leader that comes later than a lease still gets three heartbeats. */
#include "ticks/state/state.h"
#include "ticks_world.h"

#define REQUESTS_MS (8 * ROUND_TRIP_MS)

void note_fault(int64_t until_ms)
{
    w.disturbed_ms = until_ms > w.disturbed_ms ? until_ms : w.disturbed_ms;
}

/* As bits: the jobs that have a tick waiting on the leader, and no run that could renew their lock. */
static unsigned waiting_jobs(void)
{
    unsigned asked = 0, running = 0;
    for (const member *m = w.members; m < w.members + MEMBERS; m++) {
        const bool leads =
            m - w.members == w.leader && !m->drains && w.now_ms >= m->schedules_from_ms;
        const call *end = m->calls + (is_in_touch(m) ? m->call_count : 0);
        for (const call *c = m->calls + m->first_call; c < end; c++) {
            const bool excludes = c->once.retry || c->overlap != IRX_OVERLAP_ALLOW;
            asked |= (unsigned)(leads && c->is_open && c->index >= 0) << c->job;
            running |= (unsigned)(excludes && c->ends_ms > 0) << c->job;
        }
    }
    return asked & ~running;
}

/* A leader that lacks earlier ticks gives an older candidate the time to take over and run them. */
static int64_t held_back_ms(int job)
{
    const member *m = &w.members[w.leader];
    for (const irx__run *r = irx__first_run(irx__job_get(m->ticks, names[job])); r;
         r = irx__next_run(r)) {
        if (r->order.held_back_term == m->term) {
            return w.patience_ms / 4 * 5;
        }
    }
    return 0;
}

/* A failed run delays its own job on purpose, and so does an abandoned one. */
static bool is_delayed(int job)
{
    const irx__job *found = irx__job_get(w.members[w.leader].ticks, names[job]);
    const irx__run *first = irx__as_run(found->calls.first);
    return w.now_ms < found->awaits_term_until_ms || (first && w.now_ms < first->delay.until_ms);
}

/* The last tick names a next one, which the ledger awaits for a moment and these worlds never ask for. */
static bool awaits_tick_after_last(int job)
{
    const irx__job *found = irx__job_get(w.members[w.leader].ticks, names[job]);
    const irx__run *last = irx__as_run(found->calls.last);
    return w.now_ms < found->gathers_until_ms && last && last->due.next == tick_of(TICKS);
}

void check_bound(void)
{
    const unsigned waiting = waiting_jobs();
    for (int job = 0; job < JOBS; job++) {
        if (!(waiting >> job & 1) || is_delayed(job)) {
            w.served_ms[job] = w.now_ms;
            continue;
        }
        w.served_ms[job] += awaits_tick_after_last(job) ? STEP_MS : 0;
        /* A former leader is recording the end of its run. */
        w.served_ms[job] += w.now_ms < w.members[w.leader].yields_until_ms ? STEP_MS : 0;
        const int64_t waited_ms = w.now_ms - w.served_ms[job] - REQUESTS_MS - held_back_ms(job);
        const int64_t calm_ms = w.now_ms - w.disturbed_ms - REQUESTS_MS;
        if (waited_ms > BOUND_MS - TIMEOUT_MS && calm_ms > BOUND_MS) {
            fail_msg("seed %" PRIu64 ", faults %u: job %d has not resumed at %" PRId64 " ms",
                     w.seed, w.faults, job, w.now_ms);
        }
    }
}
