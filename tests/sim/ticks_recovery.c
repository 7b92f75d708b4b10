/* Seeded worlds in which one fault follows another. After each, every job starts within one lease and three
 * heartbeats of the fault or of the store's return, although its grace period is shorter than a lease.
 * The next leader is elected after one lease, which the simulator of elections checks. */
#include "ticks_groups.h"
#include "ticks_world.h"

enum { FAULTS_PER_WORLD = 8, GRACE_MS = 4 * HEARTBEAT_MS };
enum { KILL, FREEZE, ISOLATE, KILL_ALL, OUTAGE, LAGGING_FAILOVER, KINDS };

/* The jobs have no policy, `skip`, `wait` and `retry`. The ticks are counters, and have no tallies. */
static void ask_for_all(member *m, int64_t tick, int64_t grace_ms, call *calls[JOBS])
{
    static const irx_overlap overlaps[JOBS] = {IRX_OVERLAP_ALLOW, IRX_OVERLAP_SKIP,
                                               IRX_OVERLAP_WAIT, IRX_OVERLAP_ALLOW};
    for (int job = 0; job < JOBS; job++) {
        const irx_once once = {.tick = tick, .grace_ms = grace_ms, .retry = job == JOBS - 1};
        calls[job] = ask_with(m, job, once, overlaps[job]);
    }
}

static void start_long_runs(int64_t tick, call *runs[JOBS])
{
    ask_for_all(&w.members[w.leader], tick, 0, runs);
    for (int64_t left_ms = TIMEOUT_MS + draw(TIMEOUT_MS); left_ms > 0; left_ms -= STEP_MS) {
        run_for(STEP_MS);
        for (int job = 0; job < JOBS; job++) {
            runs[job]->ends_ms = runs[job]->attempt > 0 ? INT64_MAX : 0;
        }
    }
    for (int job = 0; job < JOBS; job++) {
        CHECK(runs[job]->attempt == 1, job, (int)tick);
    }
}

static void end_runs(call *runs[JOBS])
{
    for (int job = 0; job < JOBS; job++) {
        runs[job]->ends_ms = w.now_ms;
        runs[job]->once.retry = false; /* the next tick replaces it */
    }
}

/* The store returns in a new epoch, which each process learns through its election. */
static void restart_store(call *runs[JOBS], bool lags)
{
    irx__ledger earlier[JOBS];
    for (int job = 0; job < JOBS; job++) {
        earlier[job] = w.locks[job].ledger;
    }
    end_runs(runs);
    run_for(lags ? 2 * HEARTBEAT_MS : 0);
    const int64_t outage_ms = TIMEOUT_MS + draw(2 * TIMEOUT_MS);
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        m->cut_until_ms = w.now_ms + outage_ms;
    }
    depose(TIMEOUT_MS);
    run_for(outage_ms);
    for (int job = 0; job < JOBS; job++) {
        w.locks[job].ledger = earlier[job];
        w.locks[job].restarts++;
        for (member *m = w.members; m < w.members + MEMBERS; m++) {
            m->locks[job].observations.epoch = (irx_id){1, w.locks[job].restarts};
            m->locks[job].observations.epoch_ns = w.now_ms * MS;
        }
    }
}

static void inject(int kind, call *runs[JOBS])
{
    member *leader = &w.members[w.leader];
    if (kind >= OUTAGE) {
        restart_store(runs, kind == LAGGING_FAILOVER);
        return;
    }
    depose(TIMEOUT_MS);
    leader->asleep_until_ms = kind == FREEZE ? w.now_ms + 2 * BOUND_MS : 0;
    leader->cut_until_ms = kind == ISOLATE ? w.now_ms + 2 * BOUND_MS : 0;
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        if (kind == KILL_ALL || (kind == KILL && m == leader)) {
            restart(m);
        }
    }
}

/* This store strikes no rows, so those of dead members pile up. Each gets two round trips to go first. */
static int64_t stagger_ms(const member *m)
{
    int64_t rank = 0;
    for (const lock_key *key = m->locks; key < m->locks + JOBS; key++) {
        rank = key->engine.rank > rank ? key->engine.rank : rank;
    }
    return rank * 2 * STEP_MS;
}

static void recover_from(int kind, int64_t tick)
{
    call *runs[JOBS], *next[JOBS];
    const bool stays_away = kind == FREEZE || kind == ISOLATE;
    const int successor = (w.leader + 1 + (int)draw(MEMBERS - stays_away)) % MEMBERS;
    start_long_runs(tick, runs);
    inject(kind, runs);
    w.lease_ends_ms = w.now_ms + TIMEOUT_MS;
    ask_for_all(&w.members[successor], tick + 1, GRACE_MS, next);
    run_for(TIMEOUT_MS);
    elect(successor);
    run_for(BOUND_MS - TIMEOUT_MS + (w.is_near ? 0 : ROUND_TRIP_MS));
    run_for(stagger_ms(&w.members[successor]));
    for (int job = 0; job < JOBS; job++) {
        if (next[job]->attempt != 1) {
            fail_msg("seed %" PRIu64 ", fault %d: job %d has not resumed (%s)", w.seed, kind, job,
                     next[job]->is_open ? "it waits" : w.report);
        }
    }
    if (stays_away) {
        end_runs(runs);
    }
    run_for(4 * BOUND_MS);
}

static void jobs_resume_within_a_lease_and_three_heartbeats(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed(); seed <= last_seed(seed_count(4)); seed++) {
        begin_world(seed, 0);
        w.is_scripted = true;
        w.is_near = seed % 2 == 0;
        for (member *m = w.members; m < w.members + MEMBERS; m++) {
            m->skew_ms = draw(HEARTBEAT_MS / 4);
        }
        for (int64_t round = 1; round <= FAULTS_PER_WORLD; round++) {
            recover_from((int)draw(KINDS), 2 * round);
        }
    }
}

int run_recovery_worlds(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(jobs_resume_within_a_lease_and_three_heartbeats, end_world),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
