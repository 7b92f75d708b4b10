/* Locks that are renewed without an election, as those of jobs are. */
#include "ticks_groups.h"
#include "ticks_world.h"

static member *const holder = &w.members[0], *const caller = &w.members[1];

static int begin_held(void **state)
{
    (void)state;
    begin_lock_world(1);
    return try_lock(holder, HEARTBEAT_MS) != IRX__LOCK_GRANTED;
}

static void await_renewal(void)
{
    for (holder->locks->holds_renewal = true; !holder->locks->direct.is_sent;) {
        run_for(STEP_MS);
    }
}

static void it_takes_one_request_per_heartbeat_and_no_row(void **state)
{
    (void)state;
    w.locks->operations = 0;
    run_for(20 * HEARTBEAT_MS);
    assert_true(holds(holder) && !holder->locks->engine.running);
    assert_in_range(w.locks->operations, 19, 21);
    assert_int_equal(try_lock(caller, HEARTBEAT_MS), IRX__LOCK_TAKEN);
}

static void a_waiter_makes_it_an_election_with_the_same_term(void **state)
{
    (void)state;
    run_for(2 * TIMEOUT_MS);
    const uint64_t term = term_of_key(holder->locks);
    await_row(caller);
    run_exclusively(4 * HEARTBEAT_MS);
    assert_true(holds(holder) && holder->locks->engine.joined);
    assert_int_equal(term_of_key(holder->locks), term);
}

static void a_holder_that_is_cut_off_ends_before_the_next_begins(void **state)
{
    (void)state;
    run_for(2 * TIMEOUT_MS);
    holder->cut_until_ms = INT64_MAX;
    w.locks->ledger.record.process = (irx_id){0};
    run_for(3 * TIMEOUT_MS);
    assert_false(holds(holder));
}

static void an_unstored_renewal_extends_no_lease(void **state)
{
    (void)state;
    await_renewal();
    const int64_t until_ns = holder->locks->direct.until_ns;
    holder->cut_until_ms = INT64_MAX;
    holder->locks->holds_renewal = false;
    run_for(until_ns / MS - w.now_ms + STEP_MS);
    assert_false(holds(holder));
}

static void a_late_answer_extends_it_from_the_sending(void **state)
{
    (void)state;
    await_renewal();
    const int64_t sent_ms = w.now_ms;
    run_for(2 * HEARTBEAT_MS);
    const int64_t until_ns = holder->locks->direct.until_ns;
    holder->locks->holds_renewal = false;
    holder->locks->holds_next = true;
    run_for(STEP_MS);
    assert_in_range(holder->locks->direct.until_ns, until_ns + 1, (sent_ms + TIMEOUT_MS) * MS);
}

static void a_record_that_has_gone_ends_it_at_the_next_renewal(void **state)
{
    (void)state;
    run_for(TIMEOUT_MS);
    w.locks->ledger = (irx__ledger){0};
    run_for(2 * HEARTBEAT_MS);
    assert_false(holds(holder));
}

static void it_outlasts_a_lost_answer_and_a_step_back_of_its_clock(void **state)
{
    (void)state;
    await_renewal();
    holder->locks->holds_renewal = false;
    holder->locks->loses_answer = true;
    holder->skew_ms = -DAY_MS;
    run_for(3 * TIMEOUT_MS);
    assert_true(holds(holder));
}

static void it_outlasts_a_reset_and_a_restart_without_an_election(void **state)
{
    (void)state;
    await_renewal();
    holder->locks->holds_renewal = false;
    reset_connection(holder);
    run_for(2 * HEARTBEAT_MS);
    w.locks->restarts++;
    run_for(HEARTBEAT_MS / 2);
    assert_int_equal(w.locks->ledger.record.epoch.lo, w.locks->restarts);
    run_for(3 * TIMEOUT_MS);
    assert_true(holds(holder) && !holder->locks->engine.running);
}

/* When the renewal after one that left at 0 is due, with the default pace. */
static int64_t due_ms_after(int64_t round_trip_ms, bool is_serial)
{
    irx__direct direct = {.state = IRX__DIRECT_HELD, .is_renewing = true, .until_ns = 14000 * MS};
    const irx__direct_facts facts = {.now_ns = round_trip_ms * MS,
                                     .wall_ns = round_trip_ms * MS,
                                     .lease_ns = 15000 * MS,
                                     .heartbeat_ns = 1000 * MS,
                                     .options = &(irx_engine_options){},
                                     .is_serial = is_serial,
                                     .needs_no_row = true};
    irx__direct_answer(&direct, &(irx__lock_item){.status = IRX__ITEM_DONE}, &facts, nullptr);
    return direct.due_ns / MS;
}

static void a_slow_store_gets_fewer_renewals(void **state)
{
    (void)state;
    assert_int_equal(due_ms_after(100, true), 1000);
    assert_int_equal(due_ms_after(400, true), 2000);
    assert_int_equal(due_ms_after(5000, true), 3000);
    assert_int_equal(due_ms_after(800, false), 1000);
}

#define HELD(name) cmocka_unit_test_setup_teardown(name, begin_held, end_world)

int run_lock_renewal_worlds(void)
{
    static const struct CMUnitTest tests[] = {
        HELD(it_takes_one_request_per_heartbeat_and_no_row),
        HELD(a_waiter_makes_it_an_election_with_the_same_term),
        HELD(a_holder_that_is_cut_off_ends_before_the_next_begins),
        HELD(an_unstored_renewal_extends_no_lease),
        HELD(a_late_answer_extends_it_from_the_sending),
        HELD(a_record_that_has_gone_ends_it_at_the_next_renewal),
        HELD(it_outlasts_a_lost_answer_and_a_step_back_of_its_clock),
        HELD(it_outlasts_a_reset_and_a_restart_without_an_election),
        cmocka_unit_test(a_slow_store_gets_fewer_renewals),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
