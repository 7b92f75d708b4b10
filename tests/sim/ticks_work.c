/* Supervised work beside jobs: which runs a resignation waits for, and when a standby reports its leader. */
#include "placement/missing_work.h"
#include "ticks_fixture.h"
#include "ticks_groups.h"

enum { END_MS = 30000, NEVER = 2 * END_MS, STEP_MS = 10, BOUND_MS = 10000 };

static void a_run_counts_from_its_write_to_its_end_or_that_of_its_leadership(void **state)
{
    (void)state;
    f.delays_writes = true;
    const request *run = ASK(.tick = 1);
    assert_true(irx__ticks_has_run(f.ticks, TERM));
    f.delays_writes = false;
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(has_started(run, 1) && irx__ticks_has_run(f.ticks, TERM));
    assert_false(irx__ticks_has_run(f.ticks, TERM + 1));
    assert_int_equal(end_request(run, IRX_JOB_DONE), 0);
    assert_false(irx__ticks_has_run(f.ticks, TERM));
}

static void a_move_holds_new_runs_back_until_it_is_made_or_given_up(void **state)
{
    (void)state;
    const request *first = ASK(.tick = 1);
    f.facts.holds_runs = true;
    const request *held = ASK(.job = "b", .tick = 1);
    pass_time(IRX_GRACE_DEFAULT_MS / 4);
    assert_int_equal(end_request(first, IRX_JOB_DONE), 0);
    assert_true(held->is_open && !irx__ticks_has_run(f.ticks, TERM));
    f.facts.holds_runs = false;
    advance();
    assert_true(has_started(held, 1));
}

static void a_long_run_holds_the_others_back_once_for_half_of_their_grace(void **state)
{
    (void)state;
    const request *lasting = ASK(.tick = 1);
    f.facts.holds_runs = true;
    const request *held = ASK(.job = "b", .tick = 1, .grace_ms = 8000);
    const request *patient = ASK(.job = "c", .tick = 1);
    pass_time(3999);
    assert_true(held->is_open);
    pass_time(2);
    assert_true(has_started(held, 1) && has_started(patient, 1));
    assert_true(has_started(ASK(.job = "d", .tick = 1), 1));
    assert_int_equal(end_request(lasting, IRX_JOB_DONE), 0);
    assert_true(ASK(.job = "e", .tick = 1)->is_open);
}

static void a_list_keeps_the_meta_and_never_hides_work(void **state)
{
    (void)state;
    const irx__work_list own = {.count = 2,
                                .digests = {irx__work_digest("a"), irx__work_digest("b")}};
    for (size_t length = 0; length <= IRX_META_MAX; length++) {
        char meta[IRX_META_MAX];
        memset(meta, '1', length);
        const irx__preference preference = {.priority = length < 100 ? 7 : 0};
        const size_t stored = irx__work_list_append(&own, preference, meta, length);
        const irx_member row = {.meta_length = (uint32_t)stored};
        const irx__work_list read = irx__work_list_of(&row, meta);
        assert_int_equal(irx__work_list_strip(meta, stored), length);
        assert_true(irx__preference_equals(irx__preference_of(&row, meta), preference));
        assert_false(irx__work_list_lacks(&read, own.digests[0]) ||
                     irx__work_list_lacks(&read, own.digests[1]) ||
                     irx__work_list_lacks(&read, IRX__WORK_UNNAMED));
        assert_int_equal(irx__work_list_lacks(&read, irx__work_digest("c")),
                         length + 128 <= IRX_META_MAX);
    }
}

static void no_list_means_no_work(void **state)
{
    (void)state;
    const irx__work_list read = irx__work_list_of(&(irx_member){0}, NULL);
    assert_true(irx__work_list_lacks(&read, IRX__WORK_UNNAMED));
    assert_true(irx__work_list_lacks(&read, IRX__WORK_QUEUE));
}

typedef struct scenario {
    int64_t lists_ms;        /* when the leader's row gets the work */
    int64_t silent_until_ms; /* it does not renew before */
    int64_t replaced_ms;     /* when the second term begins */
} scenario;

/* When the standby reports its leader. */
static int64_t simulate(scenario s, int64_t heartbeat_ms, int64_t poll_ms)
{
    irx__missing_work missing = {0};
    irx__missing_facts facts = {0};
    int64_t beats = 0, seen = 0;
    bool reads = true;
    for (int64_t now = STEP_MS; now < END_MS; now += STEP_MS) {
        const uint64_t before = facts.lacking_term;
        facts.now_ms = now;
        beats += now >= s.silent_until_ms && now % heartbeat_ms == 0;
        if (reads || now % poll_ms == 0) {
            facts.read_ms = now;
            facts.renewed_ms = beats > seen ? now : facts.renewed_ms;
            facts.lacking_term = now >= s.lists_ms ? 0U : 1U + (now >= s.replaced_ms);
            seen = beats;
        }
        reads = (facts.lacking_term != before || now == missing.wake_ms) &&
                irx__missing_work_advance(&missing, &facts);
        if (missing.is_confirmed) {
            return now;
        }
    }
    return NEVER;
}

static void only_a_live_leader_without_the_work_is_reported_and_in_time(void **state)
{
    (void)state;
    for (int64_t beat = 100; beat <= 4000; beat += 300) {
        for (int64_t poll = 100; poll <= 15000; poll += 1490) {
            assert_in_range(simulate((scenario){NEVER, 0, 0}, beat, poll), 0, BOUND_MS);
            assert_int_equal(simulate((scenario){4900, 0, 0}, beat, poll), NEVER);
            assert_int_equal(simulate((scenario){8900, 0, 4000}, beat, poll), NEVER);
            assert_int_equal(simulate((scenario){NEVER, NEVER, 0}, beat, poll), NEVER);
            assert_int_equal(simulate((scenario){9900, 9000, 0}, beat, poll), NEVER);
        }
    }
}

int run_work_cases(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_run_counts_from_its_write_to_its_end_or_that_of_its_leadership),
        CASE(a_move_holds_new_runs_back_until_it_is_made_or_given_up),
        CASE(a_long_run_holds_the_others_back_once_for_half_of_their_grace),
        CASE(a_list_keeps_the_meta_and_never_hides_work),
        CASE(no_list_means_no_work),
        CASE(only_a_live_leader_without_the_work_is_reported_and_in_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
