/* A backfill: more ticks of one job wait than a step visits. A standby asks for them, and may then be elected. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

enum { COUNT = 250, QUEUED_MOST = IRX_BACKLOG_MAX + 10 };

static request *asked[COUNT + 1]; /* by tick */

/* A stride of 1 rises, and one of COUNT - 1 falls. */
static void ask_all(irx_overlap overlap, bool retry, int stride)
{
    follow(9);
    for (int i = 0; i < COUNT; i++) {
        const int tick = 1 + i * stride % COUNT;
        asked[tick] = submit((irx_once){.tick = tick, .retry = retry}, overlap);
    }
}

static size_t count_queued(void)
{
    size_t count = 0;
    for (const irx__call *call = irx__job_get(f.ticks, "a")->calls.first; call; call = call->next) {
        count++;
    }
    return count;
}

static void expect_runs(int first, int last)
{
    for (int tick = first; tick <= last; tick++) {
        assert_true(has_started(asked[tick], 1));
        end_request(asked[tick], IRX_JOB_DONE);
    }
}

static void expect_only_runs_from(int first)
{
    lead(10);
    expect_runs(first, COUNT);
    for (int tick = 1; tick < first; tick++) {
        assert_true(is_declined(asked[tick]));
    }
    assert_false(irx__ticks_has_calls(f.ticks));
}

static void a_crowd_runs_oldest_first_in_whichever_order_it_came(void **state)
{
    const int strides[] = {1, COUNT - 1, 77};
    for (size_t i = 0; i < 6; i++) {
        end_case(state);
        begin_case(state);
        ask_all(IRX_OVERLAP_ALLOW, i % 2, strides[i / 2]);
        assert_in_range(count_queued(), 1, QUEUED_MOST);
        expect_only_runs_from(1);
    }
}

static void with_wait_the_latest_backlog_of_a_crowd_runs(void **state)
{
    (void)state;
    ask_all(IRX_OVERLAP_WAIT, false, 1);
    expect_only_runs_from(COUNT - IRX_BACKLOG_MAX + 1);
}

static void with_skip_the_newest_of_a_crowd_runs(void **state)
{
    (void)state;
    ask_all(IRX_OVERLAP_SKIP, false, 1);
    expect_only_runs_from(COUNT);
}

static void a_scheduler_s_later_tick_does_not_pass_a_crowd(void **state)
{
    (void)state;
    ask_all(IRX_OVERLAP_ALLOW, false, 1);
    const request *later = ASK(.tick = COUNT + 1, .schedule = "r");
    /* One step finds it elected, and the whole queue covered. */
    f.facts.leads = f.facts.holds = true;
    f.facts.leader_term = f.facts.token.term = f.page_term = 10;
    set_page("{'a':{'outcome':'done','tick':120,'term':9}}");
    expect_runs(121, COUNT);
    assert_true(has_started(later, 1));
}

static void a_crowd_times_out_together(void **state)
{
    (void)state;
    ask_all(IRX_OVERLAP_ALLOW, false, 1);
    pass_time(IRX_GRACE_DEFAULT_MS - 1);
    assert_true(asked[1]->is_open && asked[COUNT]->is_open);
    pass_time(1);
    assert_true(has_failed(asked[COUNT], IRX_ETIMEOUT, "") && !irx__ticks_has_calls(f.ticks));
}

static void the_wait_for_a_lease_does_not_count_for_a_crowd(void **state)
{
    (void)state;
    f.facts.lease_wait_ends_ms = f.facts.now_ms + IRX_GRACE_DEFAULT_MS;
    ask_all(IRX_OVERLAP_ALLOW, true, 1);
    pass_time(IRX_GRACE_DEFAULT_MS + 1000);
    f.facts.lease_wait_ends_ms = 0;
    expect_only_runs_from(1);
}

static void a_crowd_is_answered_by_the_record_a_withdrawal_or_a_stop(void **state)
{
    (void)state;
    ask_all(IRX_OVERLAP_ALLOW, false, 1);
    end_request(asked[COUNT - 1], IRX_JOB_NONE);
    assert_true(!asked[COUNT - 1]->is_open && count_queued() <= QUEUED_MOST);
    set_page("{'a':{'outcome':'done','tick':120,'term':9}}");
    assert_true(is_declined(asked[120]) && asked[121]->is_open);
    f.facts.is_stopping = true;
    advance();
    assert_true(has_failed(asked[COUNT], IRX_ESTOPPED, "") && !irx__ticks_has_calls(f.ticks));
}

/* ---- the far end of a backlog ---------------------------------------------------------------- */

enum { BACKLOG = 50 };

static void ask_behind_a_run(void)
{
    for (int tick = 1; tick <= BACKLOG; tick++) {
        asked[tick] = ASK_AS(WAIT, .tick = tick);
    }
}

static void a_backlog_rests_and_runs_in_order(void **state)
{
    (void)state;
    ask_behind_a_run();
    for (int tick = 1; tick <= BACKLOG; tick++) {
        assert_in_range(count_queued(), 1, 5);
        pass_time(IRX_GRACE_DEFAULT_MS);
        expect_runs(tick, tick);
    }
    assert_false(irx__ticks_has_calls(f.ticks));
}

static void a_resting_tick_is_answered_by_a_withdrawal_a_pause_or_a_stop(void **state)
{
    ask_behind_a_run();
    end_request(asked[BACKLOG - 1], IRX_JOB_NONE);
    assert_true(!asked[BACKLOG - 1]->is_open && asked[BACKLOG]->is_open);
    set_page("{'a':{'outcome':'running','tick':1,'term':5,'paused':1}}");
    assert_true(is_declined(asked[BACKLOG]));
    end_case(state);
    begin_case(state);
    ask_behind_a_run();
    f.facts.is_stopping = true;
    advance();
    assert_true(has_failed(asked[BACKLOG], IRX_ESTOPPED, ""));
}

int run_crowd_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_crowd_runs_oldest_first_in_whichever_order_it_came),
        CASE(with_wait_the_latest_backlog_of_a_crowd_runs),
        CASE(with_skip_the_newest_of_a_crowd_runs),
        CASE(a_scheduler_s_later_tick_does_not_pass_a_crowd),
        CASE(a_crowd_times_out_together),
        CASE(a_backlog_rests_and_runs_in_order),
        CASE(a_resting_tick_is_answered_by_a_withdrawal_a_pause_or_a_stop),
        CASE(the_wait_for_a_lease_does_not_count_for_a_crowd),
        CASE(a_crowd_is_answered_by_the_record_a_withdrawal_or_a_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
