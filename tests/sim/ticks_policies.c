/* Seeded worlds with runs that outlast their period, candidates with different jobs and late schedulers.
 * A world has 160 ticks. ticks_members.c checks at every start that the run overlaps no other. */
#include "ticks_groups.h"
#include "ticks_world.h"

enum { SHARE_OF_SEEDS = 4, BACKLOG_END_MS = 3 * END_MS };

/* Worlds take turns in how their schedulers ask. */
static unsigned style_of(uint64_t seed)
{
    return seed % 3 == 0 ? BARE : seed % 3 == 1 ? DECLARED : 0;
}

typedef struct totals {
    int skips;
    int overlaps;
    int takeovers;
} totals;

static totals explore(unsigned faults, void (*check)(int job, int index, const tally *t))
{
    totals sum = {0};
    for (uint64_t seed = first_seed(); seed <= last_seed(seed_count(SHARE_OF_SEEDS)); seed++) {
        begin_world(seed, faults | LONG | TAKE_OVER | style_of(seed));
        run_for(BACKLOG_END_MS);
        for (int job = 0; job < JOBS; job++) {
            bool has_begun = false;
            int64_t started_ms = 0;
            for (int i = 0; i < TICKS; i++) {
                const tally *t = &w.tallies[job][i];
                CHECK(t->starts == 0 || (t->started_ms > started_ms && !t->is_skipped), job, i);
                CHECK(!t->is_skipped || job == SKIPS || job == SKIPS_AND_RETRIES, job, i);
                started_ms = t->starts > 0 ? t->started_ms : started_ms;
                has_begun = has_begun || t->starts > 0 || !(faults & CRASH);
                sum.skips += t->is_skipped;
                if (has_begun && t->is_asked) {
                    check(job, i, t);
                }
            }
            CHECK(!is_locked(job), job, TICKS);
        }
        assert_true(w.lock_warnings <= (faults & NO_LOCKS ? MEMBERS : 0));
        assert_true(w.lock_warnings > 0 || !(faults & NO_LOCKS));
        sum.overlaps += w.overlaps;
        sum.takeovers += w.takeovers;
    }
    assert_true(sum.skips > 0);
    return sum;
}

/* ---- long runs ------------------------------------------------------------------------------- */

static void runs_or_is_skipped(int job, int index, const tally *t)
{
    CHECK(t->is_skipped || (t->starts == 1 && t->is_finished), job, index);
    CHECK(!t->is_reported, job, index);
}

static void long_runs_cost_only_the_ticks_that_they_skip(void **state)
{
    (void)state;
    assert_int_equal(explore(0, runs_or_is_skipped).takeovers, 0);
    const totals sum = explore(HANDOVER, runs_or_is_skipped);
    assert_int_equal(sum.overlaps, 0);
    assert_int_equal(sum.takeovers, 0);
}

static void is_not_missed(int job, int index, const tally *t)
{
    CHECK(t->is_skipped || t->is_finished || (job < FIRST_RETRIED && t->is_reported), job, index);
    CHECK(!t->is_missed, job, index);
}

static void a_runner_that_lives_on_is_not_overlapped(void **state)
{
    (void)state;
    const totals sum = explore(HANDOVER | LINGER, is_not_missed);
    assert_int_equal(sum.overlaps, 0);
    assert_int_equal(sum.takeovers, 0);
}

static void is_accounted_for(int job, int index, const tally *t)
{
    if (t->is_finished || t->is_skipped || t->is_reported) {
        return;
    }
    /* Without a next tick, nothing is left of one whose every caller crashed while it waited. And a
     * skipped tick stands for the earlier ones that its leader never had. */
    bool is_covered = false;
    for (int later = index; later < TICKS; later++) {
        is_covered = is_covered || w.tallies[job][later].is_skipped;
    }
    CHECK((w.faults & BARE) && t->starts == 0 && (!t->is_answered || is_covered), job, index);
}

static void crashes_and_a_failing_store_cause_no_overlap(void **state)
{
    (void)state;
    const unsigned faults = HANDOVER | LINGER | DEPOSE | REFUSE | UNSURE | CRASH | GONE;
    assert_int_equal(explore(faults, is_accounted_for).overlaps, 0);
}

static void only_a_frozen_or_cut_off_runner_is_overlapped(void **state)
{
    (void)state;
    const unsigned faults = HANDOVER | LINGER | DEPOSE | REFUSE | UNSURE | CRASH | PAUSE | CUT;
    assert_true(explore(faults | GONE | PAIR, is_accounted_for).overlaps > 0);
}

static void without_locks_each_member_keeps_its_own_runs_apart(void **state)
{
    (void)state;
    assert_true(explore(HANDOVER | LINGER | NO_LOCKS, is_not_missed).overlaps > 0);
}

/* ---- takeover -------------------------------------------------------------------------------- */

static void begin_with_one_clock(uint64_t seed)
{
    begin_world(seed, TAKE_OVER | style_of(seed));
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        m->skew_ms = 0;
    }
}

static void check_ticks_ran_in_time(void)
{
    for (int job = 0; job < JOBS; job++) {
        for (int i = 0; i < TICKS; i++) {
            const tally *t = &w.tallies[job][i];
            CHECK(t->starts == 1 && t->is_finished && !t->is_reported, job, i);
            CHECK(t->started_ms <= tick_of(i) - EPOCH_MS + 3 * TIMEOUT_MS, job, i);
        }
    }
}

static void a_job_that_the_leader_lacks_runs_within_three_timeouts(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed(); seed <= last_seed(seed_count(SHARE_OF_SEEDS)); seed++) {
        begin_with_one_clock(seed);
        w.members[0].jobs = (unsigned)draw(ALL_JOBS);
        run_for(END_MS);
        check_ticks_ran_in_time();
        CHECK(w.takeovers == 1, 0, 0);
    }
}

static void a_leader_that_schedules_late_costs_no_tick(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed(); seed <= last_seed(seed_count(SHARE_OF_SEEDS)); seed++) {
        begin_with_one_clock(seed);
        run_for(1000 + draw(1000));
        while (w.members[0].needs.is_busy) {
            run_for(STEP_MS);
        }
        restart(&w.members[0]);
        w.members[0].schedules_from_ms = w.now_ms + draw(4 * TIMEOUT_MS);
        elect(0);
        run_for(END_MS);
        check_ticks_ran_in_time();
        CHECK(w.takeovers <= 1, 0, 0);
    }
}

static void different_jobs_cause_a_conflict_and_at_most_one_handover(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed(); seed <= last_seed(seed_count(SHARE_OF_SEEDS)); seed++) {
        begin_world(seed, TAKE_OVER | style_of(seed));
        const unsigned shared = (unsigned)draw(4) << 2;
        for (int i = 0; i < MEMBERS; i++) {
            w.members[i].jobs = shared | 1u << (i < 2 ? i : draw(2));
        }
        w.members[0].schedules_from_ms = draw(2) * draw(2000);
        w.members[0].asked = 0;
        run_for((int64_t)TICKS * PERIOD_MS + TIMEOUT_MS);
        CHECK(w.takeovers <= 1, 0, 0);
        const unsigned led = w.members[w.leader].jobs;
        for (int i = 0; i < MEMBERS; i++) {
            const member *m = &w.members[i];
            CHECK((m->plan.job_conflict == IRX__CONFLICT_NONE) == (m->jobs == led), i, 0);
        }
        for (int job = 0; job < JOBS; job++) {
            CHECK(w.tallies[job][TICKS - 1].starts == (int)(led >> job & 1), job, TICKS - 1);
        }
    }
}

static void jobs_that_take_turns_run_each_tick_once(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed(); seed <= last_seed(seed_count(SHARE_OF_SEEDS)); seed++) {
        begin_world(seed, TAKE_OVER | DECLARED | UNLIKE);
        const unsigned shared = (unsigned)draw(4) << 2;
        for (int i = 0; i < MEMBERS; i++) {
            w.members[i].jobs = shared | 1u << (i < 2 ? i : draw(2));
            w.members[i].skew_ms = 0;
        }
        run_for(END_MS);
        for (int job = 0; job < JOBS; job++) {
            for (int i = 0; ((shared | 3) >> job & 1) && i < TICKS; i++) {
                const tally *t = &w.tallies[job][i];
                CHECK(t->starts == 1 && t->is_finished && !t->is_reported, job, i);
            }
        }
    }
}

#define SEEDED(name) cmocka_unit_test_teardown(name, end_world)

int run_policy_worlds(void)
{
    static const struct CMUnitTest tests[] = {
        SEEDED(a_job_that_the_leader_lacks_runs_within_three_timeouts),
        SEEDED(a_leader_that_schedules_late_costs_no_tick),
        SEEDED(different_jobs_cause_a_conflict_and_at_most_one_handover),
        SEEDED(jobs_that_take_turns_run_each_tick_once),
        SEEDED(long_runs_cost_only_the_ticks_that_they_skip),
        SEEDED(a_runner_that_lives_on_is_not_overlapped),
        SEEDED(crashes_and_a_failing_store_cause_no_overlap),
        SEEDED(only_a_frozen_or_cut_off_runner_is_overlapped),
        SEEDED(without_locks_each_member_keeps_its_own_runs_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
