/* All arithmetic on time: how long a lease is valid, how long others wait, when things fall due.
 *
 * A deadline of this member's own leadership is rounded down, and a wait for another's is rounded
 * up. Nothing here reads a clock. */
#include "engine/engine.h"

enum { MILLION = 1000000 };

/* A leader's clock may run slow by the drift, so it counts a shorter lease than it promised.
 * Rounded down. */
int64_t irx__lease_end(const irx_engine *e, int64_t sent_ns)
{
    int64_t drift = IRX__RULE(LEASE_DRIFT) ? e->options.drift_ppm : 0;
    int64_t whole = e->options.timeout_ns / MILLION * (MILLION - drift);
    int64_t rest = e->options.timeout_ns % MILLION * (MILLION - drift) / MILLION;
    return sent_ns + whole + rest;
}

/* A waiting member's clock may run fast by the drift, so it waits longer than the lease. Rounded
 * up. */
int64_t irx__own_hold(const irx_engine *e)
{
    int64_t drift = IRX__RULE(HOLD_DRIFT) ? e->options.drift_ppm : 0;
    int64_t whole = e->options.timeout_ns / MILLION * (MILLION + drift);
    int64_t rest = (e->options.timeout_ns % MILLION * (MILLION + drift) + MILLION - 1) / MILLION;
    return whole + rest;
}

/* A member waits for the largest hold that it has seen since its start, its own included. */
int64_t irx__hold(const irx_engine *e)
{
    int64_t own = irx__own_hold(e);
    return IRX__RULE(LARGEST_HOLD) && e->largest_hold_ns > own ? e->largest_hold_ns : own;
}

/* The last moment on the grid that is not after `at_ns`, or `at_ns` itself if that moment has
 * passed. So elections of one process that are due within one step of the grid travel together. */
static int64_t on_grid(const irx_engine *e, int64_t at_ns, int64_t step_ns, int64_t phase_ns)
{
    int64_t since = (at_ns - phase_ns) % step_ns;
    int64_t grid_ns = at_ns - (since < 0 ? since + step_ns : since);
    return grid_ns > e->now_ns ? grid_ns : at_ns;
}

int64_t irx__next_heartbeat(const irx_engine *e)
{
    return on_grid(e, e->now_ns + e->options.heartbeat_ns, e->options.heartbeat_ns,
                   e->options.phase_ns);
}

/* A takeover delay begins at a poll, so a long steady lease must not make the polls rare too. */
static int64_t poll_interval(const irx_engine *e)
{
    const int64_t often_ns = 5 * e->options.heartbeat_ns;
    return e->is_steady && often_ns < e->options.timeout_ns ? often_ns : e->options.timeout_ns;
}

/* Once per interval, give or take 10%, so that members do not march in step. A lock's waiter without
 * a presence, as behind a pooler, is not notified of the release. Nor is a register's next owner of
 * a repair, for which a leader's jobs wait. */
int64_t irx__next_poll(irx_engine *e, bool knows_expiry)
{
    const bool is_unnotified =
        (e->is_lock && irx__rows_outlast(e) && irx_id_none(e->process) && IRX__RULE(LOCK_POLLS)) ||
        (e->overtakes && !irx__claimable_format(e) && IRX__RULE(FORMAT_REPAIR));
    const bool is_rare = e->reads_rarely && !e->options.candidate && !irx_id_none(e->process);
    if (knows_expiry &&
        !is_unnotified) { /* within the known lease, and with the process's others */
        const int64_t step_ns =
            (is_rare ? 4 : 1) * (e->options.timeout_ns - e->options.heartbeat_ns);
        return on_grid(e, e->now_ns + step_ns, step_ns, e->options.phase_ns);
    }
    const int64_t interval_ns = is_unnotified ? e->options.heartbeat_ns
                                : is_rare     ? 4 * e->options.timeout_ns
                                              : poll_interval(e);
    int64_t spread = interval_ns / 5;
    int64_t draw = (int64_t)(irx__random_next(e) % (uint64_t)(spread + 1));
    int64_t at_ns = e->now_ns + interval_ns - spread / 2 + draw;
    return on_grid(e, at_ns, IRX__COALESCE_NS, 0);
}

/* More slots would see a renewal sooner, but split a process's reads into more batches. */
int64_t irx__slots(const irx_engine *e)
{
    const int64_t most = 6, fitting = e->options.heartbeat_ns / IRX__COALESCE_NS;
    return fitting < most ? fitting : most;
}

int64_t irx__slot(const irx_engine *e)
{
    return e->options.heartbeat_ns / irx__slots(e);
}

int64_t irx__next_slot(const irx_engine *e)
{
    return on_grid(e, e->now_ns + irx__slot(e), irx__slot(e), e->options.phase_ns);
}

/* A member that resigned lets everybody else go first, even members that learn of it only by their
 * next poll. Where no push comes through, a rest of one time-out would be a race with them.
 * A member with a presence can expect the others to be notified, so those that let a whole lease pass
 * are probably dead or frozen. */
int64_t irx__rest(const irx_engine *e)
{
    const int64_t rest_ns = poll_interval(e) / 2 * 3;
    const int64_t most_ns = e->options.timeout_ns + e->options.heartbeat_ns / 2 * 5;
    const bool is_capped = !irx_id_none(e->process) && most_ns < rest_ns && IRX__RULE(REST_BOUNDED);
    return is_capped ? most_ns : rest_ns;
}

/* An operation without an answer after a third of the time-out counts as lost. That leaves room for
 * a new connection and two more attempts before the lease ends. */
static int64_t operation_limit(const irx_engine *e)
{
    return e->options.timeout_ns / 3;
}

/* A hidden observer has no lease to save, and takes a short time-out only to look more often. */
int64_t irx__answer_limit(const irx_engine *e)
{
    const int64_t least_ns = e->options.hidden ? 1000 * IRX__MILLISECOND_NS : 0;
    return operation_limit(e) > least_ns ? operation_limit(e) : least_ns;
}

/* How long a member names a holder as the leader after the newest news of it. The holder's lease
 * has run out after a hold. The member's own poll may be a tenth late, and its answer takes time;
 * both are added, so that nobody forgets a leader that renews. */
int64_t irx__news_limit(const irx_engine *e)
{
    return irx__hold(e) + e->options.timeout_ns / 10 + operation_limit(e);
}

/* The largest of the last operations' times, at least 1 ms. */
int64_t irx__round_trip(const irx_engine *e)
{
    int64_t largest = IRX__MILLISECOND_NS;
    for (size_t i = 0; i < IRX__ROUND_TRIPS; i++) {
        if (e->round_trips_ns[i] > largest) {
            largest = e->round_trips_ns[i];
        }
    }
    return largest;
}

/* How long a member of this rank lets others go first. A slow answer may be long past, so round trips
 * add one heartbeat at most, which the first four ranks share. */
int64_t irx__stagger(const irx_engine *e, uint32_t rank)
{
    const int64_t steps = (int64_t)rank + 1, least_ns = 5 * IRX__MILLISECOND_NS;
    const int64_t most_ns = e->options.heartbeat_ns / 4 * (steps < 4 ? steps : 4);
    int64_t measured_ns = steps * (2 * irx__round_trip(e) - least_ns);
    if (measured_ns > most_ns && IRX__RULE(STAGGER_BOUNDED)) {
        measured_ns = most_ns;
    }
    return steps * least_ns + (measured_ns > 0 ? measured_ns : 0);
}

/* Enough for a busy host or another region, and well within the rest of the member that transferred. */
int64_t irx__head_start(const irx_engine *e)
{
    const int64_t most_ns = 500 * IRX__MILLISECOND_NS;
    return poll_interval(e) / 2 < most_ns ? poll_interval(e) / 2 : most_ns;
}

/* Full jitter, from the first attempt on: uniform in (0, window], and the window doubles from 20 ms up
 * to min(timeout, 5 s). Elections that share a connection are given the same draw, so that a thousand
 * of them knock once. */
int64_t irx__backoff(const irx_engine *e, uint32_t attempt, uint64_t draw)
{
    int64_t cap = 5000 * IRX__MILLISECOND_NS;
    if (e->options.timeout_ns < cap) {
        cap = e->options.timeout_ns;
    }
    if (e->is_steady && e->options.heartbeat_ns < cap && IRX__RULE(STEADY_RETRIES)) {
        cap = e->options.heartbeat_ns; /* little of the lease is left after a long outage */
    }
    int64_t window = 20 * IRX__MILLISECOND_NS;
    for (uint32_t i = 1; i < attempt && window < cap; i++) {
        window *= 2;
    }
    if (window > cap) {
        window = cap;
    }
    return 1 + (int64_t)(draw % (uint64_t)window);
}
