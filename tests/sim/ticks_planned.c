/* Seeded worlds whose schedulers work as the bindings' do, with the defaults of a job that has `retry`. Every tick has to
 * finish or use up its attempts. A report excuses nothing. */
#include "ticks_groups.h"
#include "ticks_world.h"

enum {
    ATTEMPTS = 3,
    DRAIN_MS = 150,
    FAULTS = REFUSE | UNSURE | CRASH | PAUSE | CUT | PAIR | DEPOSE
};

static call *ask_as(member *m, int job, irx_once_mode mode, int64_t tick)
{
    const int64_t next = tick + (tick < tick_of(TICKS - 1) ? PERIOD_MS : DAY_MS);
    const irx_once once = {.mode = mode,
                           .tick = tick,
                           .next = next,
                           .schedule = "r",
                           .retry = true,
                           .grace_ms = w.grace_ms};
    return ask_with(m, job, once, IRX_OVERLAP_WAIT);
}

static void ask_for_owed(member *m, int job)
{
    irx_owed owed;
    assert_true(irx__ticks_owed(m->ticks, (uint64_t)(m->plans[job] - m->calls) + 1, &owed));
    if (owed.again) {
        ask_as(m, job, IRX_ONCE_RUN, owed.again);
    }
    for (int i = 0; i < TICKS; i++) {
        if (tick_of(i) >= owed.from && tick_of(i) < owed.until) {
            ask_as(m, job, IRX_ONCE_RUN, tick_of(i));
        }
    }
}

void follow_plans(member *m)
{
    const int64_t index = (w.now_ms + m->skew_ms) / PERIOD_MS;
    const int64_t due = tick_of(index < TICKS ? (int)index : TICKS - 1);
    if (m->stops || (m->plans[0] && w.now_ms < m->schedules_from_ms)) {
        return;
    }
    for (int job = 0; job < JOBS; job++) {
        if (m->plans[job] && due > m->asked) {
            ask_as(m, job, IRX_ONCE_RUN, due);
        }
        const bool is_answered = m->plans[job] && !m->plans[job]->is_open && draw(2);
        if (is_answered) {
            ask_for_owed(m, job);
        }
        if (is_answered || !m->plans[job]) {
            m->plans[job] = ask_as(m, job, IRX_ONCE_SCHEDULE, due);
        }
    }
    m->asked = due;
}

static void replace(member *first, member *end, int64_t down_ms)
{
    for (member *m = first; m < end; m++) {
        m->stops = m->drains = true;
        if (m - w.members == w.leader) {
            w.drains_until_ms = w.now_ms + DRAIN_MS;
        }
    }
    run_for(DRAIN_MS);
    for (member *m = first; m < end; m++) {
        if (m - w.members == w.leader) {
            depose(0);
        }
        restart(m);
        m->stops = false;
        m->asleep_until_ms = w.now_ms + down_ms + draw(300);
    }
    note_fault(w.now_ms);
}

static void deploy_in_turn(void)
{
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        replace(m, m + 1, 0);
        run_for(draw(600));
    }
}

static void deploy_at_once(void)
{
    replace(w.members, w.members + MEMBERS, draw(1500));
}

static void deploy_either_way(void)
{
    (draw(2) ? deploy_in_turn : deploy_at_once)();
}

/* The others stand by, or are replaced before or after the end of the drain. */
static void drain_beyond_grace(void)
{
    if (w.leader < 0 || w.works_until_ms > 0) {
        return;
    }
    member *leader = &w.members[w.leader];
    leader->stops = leader->drains = true;
    w.drains_until_ms = INT64_MAX;
    w.works_until_ms = w.now_ms + 2 * w.grace_ms;
    run_for(w.grace_ms + draw(w.grace_ms));
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        if (m != leader && draw(4) > 0) {
            restart(m);
            m->asleep_until_ms = draw(2) ? 0 : w.works_until_ms + draw(300);
        }
    }
    while (leader->holds_until_ms > w.now_ms) {
        run_for(STEP_MS);
    }
    restart(leader);
    leader->stops = false;
}

static void block_applications(void)
{
    w.members[draw(MEMBERS)].schedules_from_ms = w.now_ms + 3 * w.patience_ms;
}

static void check_ticks(void)
{
    for (int job = 0; job < JOBS; job++) {
        for (int i = 1; i < TICKS; i++) {
            const tally *t = &w.tallies[job][i];
            CHECK(t->is_finished || t->is_exhausted, job, i);
            CHECK(t->failures <= ATTEMPTS || (w.faults & CRASH), job, i);
        }
    }
    CHECK(w.takeovers == 0, 0, 0);
}

static void explore(unsigned faults, int64_t grace_ms, void (*event)(void))
{
    for (uint64_t seed = first_seed(); seed <= last_seed(seed_count(4)); seed++) {
        begin_world(seed, PLANNED | TAKE_OVER);
        for (int job = 0; job < JOBS; job++) {
            w.limits[job] =
                (irx_once_request){.attempts = ATTEMPTS, .retry_delay_ms = 100, .catch_up = 1};
        }
        w.defects[0] = THROWS;
        w.grace_ms = grace_ms;
        run_for(3 * (int64_t)PERIOD_MS); /* nothing is owed before a job's first record */
        w.faults |= faults;
        while (w.now_ms < FAULTS_END_MS) {
            run_for(draw(2000));
            event();
        }
        run_for(END_MS + FAULTS_END_MS);
        check_ticks();
    }
}

static void deploys_lose_no_tick(void **state)
{
    (void)state;
    explore(0, 0, deploy_either_way);
}

static void deploys_amid_crashes_freezes_and_outages_lose_no_tick(void **state)
{
    (void)state;
    explore(FAULTS | HANDOVER | LINGER, 0, deploy_either_way);
}

static void blocked_applications_lose_no_tick_and_cause_no_takeover(void **state)
{
    (void)state;
    explore(HANDOVER | REFUSE, 0, block_applications);
}

static void a_drain_that_outlasts_the_grace_loses_no_tick(void **state)
{
    (void)state;
    explore(0, 3 * (int64_t)SHORT_GRACE_MS / 2, drain_beyond_grace);
}

int run_planned_worlds(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(deploys_lose_no_tick, end_world),
        cmocka_unit_test_teardown(deploys_amid_crashes_freezes_and_outages_lose_no_tick, end_world),
        cmocka_unit_test_teardown(a_drain_that_outlasts_the_grace_loses_no_tick, end_world),
        cmocka_unit_test_teardown(blocked_applications_lose_no_tick_and_cause_no_takeover,
                                  end_world),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
