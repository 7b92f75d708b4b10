/* Callers that try a lock, and ticks that meet its holder, in the simulated world. */
#include "ticks_groups.h"
#include "ticks_world.h"

static member *const holder = &w.members[0], *const caller = &w.members[1];

static int begin_held(void **state)
{
    (void)state;
    begin_world(1, 0);
    w.is_scripted = true;
    caller->skew_ms = 0;
    return try_lock(holder, HEARTBEAT_MS) != IRX__LOCK_GRANTED;
}

static void a_live_holder_keeps_its_key_and_a_refused_caller_leaves_nothing(void **state)
{
    (void)state;
    caller->skew_ms = DAY_MS;
    for (int i = 0; i < 10; i++) {
        assert_int_equal(try_lock(caller, 2 * HEARTBEAT_MS), IRX__LOCK_TAKEN);
    }
    give_lock_back(holder, holder->locks);
    run_for(TIMEOUT_MS);
    assert_false(w.locks->ledger.has_record);
}

static void requests_of_one_member_take_turns_with_rising_terms(void **state)
{
    (void)state;
    const uint64_t term = holder->locks->term;
    const irx__lock_facts facts = facts_of_key(holder->locks);
    assert_int_equal(irx__lock_judge(&holder->locks->contender, &facts, false, 0, &(int64_t){0}),
                     IRX__LOCK_TAKEN);
    give_lock_back(holder, holder->locks);
    assert_int_equal(try_lock(holder, TIMEOUT_MS), IRX__LOCK_GRANTED);
    assert_true(holder->locks->term > term);
}

static void a_new_process_replaces_a_dead_holder(void **state)
{
    (void)state;
    restart(holder);
    run_for(TIMEOUT_MS);
    assert_int_equal(try_lock(caller, 2 * TIMEOUT_MS), IRX__LOCK_GRANTED);
}

static void a_dead_holder_delays_no_call_of_a_process_that_keeps_trying(void **state)
{
    (void)state;
    restart(holder);
    assert_int_equal(try_lock(caller, HEARTBEAT_MS), IRX__LOCK_TAKEN);
    run_for(TIMEOUT_MS);
    assert_int_equal(try_lock(caller, HEARTBEAT_MS), IRX__LOCK_GRANTED);
}

static void an_earlier_call_does_not_count_after_a_renewal(void **state)
{
    (void)state;
    assert_int_equal(try_lock(caller, HEARTBEAT_MS), IRX__LOCK_TAKEN);
    run_for(2 * TIMEOUT_MS);
    assert_int_equal(try_lock(caller, HEARTBEAT_MS), IRX__LOCK_TAKEN);
}

static void nor_on_a_stale_replica(void **state)
{
    (void)state;
    assert_int_equal(try_lock(caller, HEARTBEAT_MS), IRX__LOCK_TAKEN);
    run_for(2 * TIMEOUT_MS);
    holder->cut_until_ms = INT64_MAX;
    w.locks->ledger.record.beat = caller->locks->sight.beat;
    w.locks->restarts++;
    assert_int_equal(try_lock(caller, 2 * TIMEOUT_MS), IRX__LOCK_GRANTED);
    assert_false(facts_of_key(holder->locks).holds);
}

static void a_clock_that_was_far_ahead_keeps_no_key_taken(void **state)
{
    (void)state;
    restart(holder);
    caller->skew_ms = -DAY_MS;
    assert_int_equal(try_lock(caller, 2 * TIMEOUT_MS), IRX__LOCK_GRANTED);
}

static void a_dead_holder_leaves_nothing_once_its_key_was_used(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed(); seed <= last_seed(60); seed++) {
        begin_world(seed, 0);
        w.is_scripted = true;
        assert_int_equal(try_lock(holder, HEARTBEAT_MS), IRX__LOCK_GRANTED);
        run_for(TIMEOUT_MS);
        if (seed <= 30) {
            restart(holder);
        } else { /* its presence lasts, so no STRIKE removes its row */
            holder->asleep_until_ms = INT64_MAX;
        }
        run_for(TIMEOUT_MS);
        assert_int_equal(try_lock(caller, 2 * TIMEOUT_MS), IRX__LOCK_GRANTED);
        give_lock_back(caller, caller->locks);
        run_for(HEARTBEAT_MS);
        CHECK(!w.locks->ledger.has_record, 0, 0);
    }
}

static void a_free_key_costs_two_operations_or_four_and_a_refusal_one(void **state)
{
    (void)state;
    assert_int_equal(try_lock(caller, HEARTBEAT_MS), IRX__LOCK_TAKEN);
    give_lock_back(holder, holder->locks);
    run_for(TIMEOUT_MS);
    assert_int_equal(w.locks->operations, (has_plain_store ? 4 : 2) + 1);
}

static void a_newcomer_joins_behind_a_waiter(void **state)
{
    (void)state;
    caller->locks->tried_ms = DAY_MS;
    run_for(HEARTBEAT_MS);
    caller->asleep_until_ms = INT64_MAX;
    give_lock_back(holder, holder->locks);
    assert_int_equal(try_lock(holder, TIMEOUT_MS), IRX__LOCK_GRANTED);
    assert_true(holder->locks->engine.join > caller->locks->engine.join);
}

static void a_key_that_is_deleted_while_a_waiter_joins_is_free_at_once(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed(); seed <= last_seed(30); seed++) {
        begin_world(seed, 0);
        w.is_scripted = true;
        assert_int_equal(try_lock(holder, HEARTBEAT_MS), IRX__LOCK_GRANTED);
        caller->locks->observations.may_roll_back = seed % 2;
        caller->locks->tried_ms = DAY_MS;
        run_for(STEP_MS);
        give_lock_back(holder, holder->locks);
        run_for(TIMEOUT_MS / 2);
        CHECK(caller->locks->term > 0, 0, 0);
    }
}

static void a_silent_store_fails_the_call(void **state)
{
    (void)state;
    caller->cut_until_ms = INT64_MAX;
    assert_int_equal(try_lock(caller, 5 * TIMEOUT_MS), IRX__LOCK_UNANSWERED);
}

static void a_tick_outwaits_a_dead_holder_that_was_seen_alive(void **state)
{
    (void)state;
    depose(0);
    elect(1);
    const call *earlier = ask_with(caller, 0, (irx_once){.tick = tick_of(1)}, IRX_OVERLAP_WAIT);
    run_for(2 * TIMEOUT_MS);
    restart(holder);
    const call *due = ask_with(caller, 0, (irx_once){.tick = tick_of(2)}, IRX_OVERLAP_SKIP);
    run_for(4 * TIMEOUT_MS);
    assert_true(earlier->attempt == 1 && due->attempt == 1);
}

static void a_frozen_holder_costs_no_further_heartbeat(void **state)
{
    (void)state;
    for (int64_t comes_ms = TIMEOUT_MS - HEARTBEAT_MS; comes_ms < TIMEOUT_MS + HEARTBEAT_MS;
         comes_ms += STEP_MS) {
        begin_lock_world(1);
        assert_int_equal(try_lock(holder, HEARTBEAT_MS), IRX__LOCK_GRANTED);
        run_for(TIMEOUT_MS);
        holder->asleep_until_ms = INT64_MAX;
        run_for(comes_ms);
        caller->locks->tried_ms = DAY_MS;
        run_for(has_plain_store ? BOUND_MS : 2 * HEARTBEAT_MS);
        assert_true(holds(caller));
    }
}

static void a_dead_holder_does_not_use_up_the_grace_period(void **state)
{
    (void)state;
    const irx_once once = {.tick = tick_of(1), .grace_ms = TIMEOUT_MS - HEARTBEAT_MS};
    restart(holder);
    elect(1);
    const call *due = ask_with(caller, 0, once, IRX_OVERLAP_SKIP);
    const call *standby = ask_with(&w.members[2], 0, once, IRX_OVERLAP_SKIP);
    run_for(4 * TIMEOUT_MS);
    assert_true(due->attempt == 1 && !standby->is_open && standby->code == 0);
}

/* The holder is silent while the tick falls due. Its run is over, but its release comes late. */
static void check_tick_runs_after_late_release(int renewals)
{
    depose(0);
    elect(1);
    holder->asleep_until_ms = w.now_ms + HEARTBEAT_MS;
    const call *due = ask_with(caller, 0, (irx_once){.tick = tick_of(1)}, IRX_OVERLAP_SKIP);
    run_for(HEARTBEAT_MS);
    assert_true(due->is_open);
    run_for(renewals == 0 ? 0 : renewals * HEARTBEAT_MS - HEARTBEAT_MS / 2);
    give_lock_back(holder, holder->locks);
    run_for(TIMEOUT_MS);
    assert_int_equal(due->attempt, renewals < 2);
    assert_true(!due->is_open && due->code == 0);
}

static void a_late_release_skips_no_tick(void **state)
{
    (void)state;
    check_tick_runs_after_late_release(0);
}

static void nor_does_one_renewal_before_it(void **state)
{
    (void)state;
    check_tick_runs_after_late_release(1);
}

static void two_renewals_skip_the_tick(void **state)
{
    (void)state;
    check_tick_runs_after_late_release(2);
}

/* The world's claims are often too quick to show the state between a release and the next claim. */
static void one_renewal_is_neither_silence_nor_with_a_release_a_run(void **state)
{
    (void)state;
    const irx_id own = {1, 1}, other = {2, 2};
    const irx__lock_facts facts = {.now_ns = 5 * HEARTBEAT_MS * MS / 2,
                                   .heartbeat_ns = HEARTBEAT_MS * MS,
                                   .is_connected = true};
    irx__contender contender;
    irx__contender_begin(&contender, 0);
    irx__contender_see(&contender, own, other, 1);
    assert_int_equal(irx__lock_judge_job(&contender, &facts, true), IRX__LOCK_SILENT);
    irx__contender_see(&contender, own, other, 2);
    assert_int_equal(irx__lock_judge_job(&contender, &facts, true), IRX__LOCK_PENDING);
    irx__contender_see(&contender, own, (irx_id){0}, 3);
    assert_int_equal(irx__lock_judge_job(&contender, &facts, true), IRX__LOCK_PENDING);
}

/* The run ends during a delay on its member's link, and a renewal that was under way arrives late. */
static void a_renewal_before_a_tick_was_due_does_not_count_for_it(void **state)
{
    (void)state;
    depose(0);
    elect(1);
    const call *during = ask_with(caller, 0, (irx_once){.tick = tick_of(1)}, IRX_OVERLAP_SKIP);
    for (int i = 0; i < 100 && caller->locks->contender.renewals == 0; i++) {
        run_for(STEP_MS);
    }
    holder->asleep_until_ms = w.now_ms + 2 * HEARTBEAT_MS;
    const call *after = ask_with(caller, 0, (irx_once){.tick = tick_of(2)}, IRX_OVERLAP_SKIP);
    for (int i = 0; i < 100 && during->is_open; i++) {
        run_for(STEP_MS);
    }
    give_lock_back(holder, holder->locks);
    run_for(TIMEOUT_MS);
    assert_true(!during->is_open && during->code == 0 && during->attempt == 0);
    assert_int_equal(after->attempt, 1);
}

static void ticks_more_frequent_than_renewals_are_skipped_too(void **state)
{
    (void)state;
    depose(0);
    elect(1);
    enum { COUNT = 20, PER_HEARTBEAT = 2, WAITING_MAX = 4 * PER_HEARTBEAT };
    const call *calls[COUNT];
    for (int i = 0; i < COUNT; i++) {
        calls[i] = ask_with(caller, 0, (irx_once){.tick = i + 1}, IRX_OVERLAP_SKIP);
        run_for(HEARTBEAT_MS / PER_HEARTBEAT);
        assert_true(i < WAITING_MAX || !calls[i - WAITING_MAX]->is_open);
    }
    run_for(4 * HEARTBEAT_MS);
    for (int i = 0; i < COUNT; i++) {
        assert_true(!calls[i]->is_open && calls[i]->code == 0 && calls[i]->attempt == 0);
    }
}

static void act_at_random(member *m)
{
    lock_key *key = m->locks;
    if (key->term > 0 && draw(8) == 0) {
        give_lock_back(m, key);
    } else if (key->tried_ms == 0 && draw(4) == 0) {
        key->tried_ms = w.now_ms + draw(2) * draw(TIMEOUT_MS);
    } else if (happens(CRASH, 300)) {
        restart(m);
        m->skew_ms = (draw(3) - 1) * draw(3 * TIMEOUT_MS);
    } else if (happens(PAUSE, 300)) {
        m->asleep_until_ms = w.now_ms + draw(2 * TIMEOUT_MS);
    } else if (happens(CUT, 300)) {
        m->cut_until_ms = w.now_ms + draw(2 * TIMEOUT_MS);
    }
}

static void no_fault_and_no_wall_clock_gives_a_key_two_holders(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed(); seed <= last_seed(seed_count(8)); seed++) {
        begin_world(seed, seed % 4 ? CRASH | PAUSE | CUT : 0);
        w.is_scripted = true;
        uint64_t term = 0;
        int64_t held_ms = 0;
        while (w.now_ms < END_MS) {
            int holders = 0;
            run_for(STEP_MS);
            for (member *m = w.members; m < w.members + MEMBERS; m++) {
                if (facts_of_key(m->locks).holds) {
                    CHECK(++holders == 1 && term_of_key(m->locks) >= term, 0, 0);
                    term = term_of_key(m->locks);
                    held_ms = w.now_ms;
                }
                if (w.now_ms >= m->asleep_until_ms) {
                    act_at_random(m);
                }
            }
            CHECK(w.faults || w.now_ms < held_ms + TIMEOUT_MS, 0, 0);
        }
        CHECK(held_ms > END_MS - TIMEOUT_MS, 0, 0);
    }
}

#define HELD(name) cmocka_unit_test_setup_teardown(name, begin_held, end_world)

int run_lock_worlds(void)
{
    static const struct CMUnitTest tests[] = {
        HELD(a_live_holder_keeps_its_key_and_a_refused_caller_leaves_nothing),
        HELD(requests_of_one_member_take_turns_with_rising_terms),
        HELD(a_new_process_replaces_a_dead_holder),
        HELD(a_frozen_holder_costs_no_further_heartbeat),
        HELD(a_tick_outwaits_a_dead_holder_that_was_seen_alive),
        HELD(a_dead_holder_does_not_use_up_the_grace_period),
        HELD(a_late_release_skips_no_tick),
        HELD(nor_does_one_renewal_before_it),
        HELD(two_renewals_skip_the_tick),
        cmocka_unit_test(one_renewal_is_neither_silence_nor_with_a_release_a_run),
        HELD(a_renewal_before_a_tick_was_due_does_not_count_for_it),
        HELD(ticks_more_frequent_than_renewals_are_skipped_too),
        HELD(a_dead_holder_delays_no_call_of_a_process_that_keeps_trying),
        HELD(an_earlier_call_does_not_count_after_a_renewal),
        HELD(nor_on_a_stale_replica),
        HELD(a_clock_that_was_far_ahead_keeps_no_key_taken),
        cmocka_unit_test_teardown(a_dead_holder_leaves_nothing_once_its_key_was_used, end_world),
        HELD(a_free_key_costs_two_operations_or_four_and_a_refusal_one),
        HELD(a_newcomer_joins_behind_a_waiter),
        cmocka_unit_test_teardown(a_key_that_is_deleted_while_a_waiter_joins_is_free_at_once,
                                  end_world),
        HELD(a_silent_store_fails_the_call),
        cmocka_unit_test_teardown(no_fault_and_no_wall_clock_gives_a_key_two_holders, end_world),
    };
    has_plain_store = true;
    int failed = cmocka_run_group_tests(tests, NULL, NULL) + run_lock_event_worlds();
    has_plain_store = false;
    are_locks_of_jobs = true;
    failed += cmocka_run_group_tests(tests, NULL, NULL) + run_lock_renewal_worlds();
    are_locks_of_jobs = false;
    return failed + cmocka_run_group_tests(tests, NULL, NULL) + run_lock_event_worlds() +
           run_direct_lock_worlds();
}
