/* A newcomer that finds a lease or a quarantine that began before it did, against the store's real rules. */
#include "cmocka_all.h"
#include "driver.h"
#include "engine/expiry.h"
#include "engine/glances.h"
#include "engine/session.h"
#include "engine/steady.h"
#include "ledger/ledger.h"

enum { HEARTBEAT_MS = 1000, LEASE_MS = 15000, HOLD_MS = 15075, HOUR_MS = 3600000 };

static driver *d;
static irx__observations seen;
static irx__ledger ledger;
static int64_t store_ahead_ms;
static bool is_holder_present;
static unsigned claims, reads;

static void renew(int64_t ago_ms)
{
    ledger.record.beat = (uint64_t)(d->wall_ns / MS - ago_ms);
    ledger.renewed_ms = d->wall_ns / MS - ago_ms;
}

static void open_member(irx_takeover takeover)
{
    irx_engine_options options = driver_options();
    options.takeover = takeover;
    options.heartbeat_ns = HEARTBEAT_MS * MS;
    options.timeout_ns = LEASE_MS * MS;
    d = driver_new(&options);
    d->wall_ns = INT64_C(1900000000000) * MS;
    seen = (irx__observations){.has_store_clock = true};
    irx__engine_share(d->engine, &seen);
    ledger = (irx__ledger){.has_record = true, .record = held(id_of(2), 7, 1)};
    ledger.record.takeover = takeover;
    ledger.record.hold_ns = HOLD_MS * MS;
    ledger.record.presence_seen = is_holder_present = false;
    store_ahead_ms = claims = 0;
    renew(0);
}

static int setup(void **state)
{
    (void)state;
    open_member(IRX_TAKEOVER_FAST);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    driver_free(d);
    return 0;
}

/* Returns after how long it leads, or `most_ms`. */
static int run(int most_ms)
{
    int ms = 0;
    while (ms < most_ms && !driver_leads(d)) {
        for (int served = 0; d->op.id != 0; served++) {
            const irx__ledger_facts facts = {.epoch = d->epoch,
                                             .unix_ms = d->wall_ns / MS + store_ahead_ms,
                                             .label = "",
                                             .holder_gone = !is_holder_present};
            bool changed = false;
            assert_in_range(served, 0, 10);
            claims += d->op.kind == IRX_OP_CLAIM;
            reads += d->op.kind == IRX_OP_READ;
            driver_answer(d, irx__ledger_apply(&ledger, &d->op, &facts, &changed), &ledger.record);
        }
        const int64_t idle_ms = (irx_engine_deadline(d->engine) - d->now_ns) / MS;
        const int64_t left_ms = idle_ms < most_ms - ms ? idle_ms : most_ms - ms;
        const int step_ms = left_ms < 1 || driver_leads(d) ? 1 : (int)left_ms;
        driver_advance(d, step_ms);
        ms += step_ms;
    }
    return ms;
}

static void join_and_lead_after(int ms)
{
    driver_join(d, &ledger.record);
    assert_in_range(run(2 * LEASE_MS), ms, ms + 50);
}

static void a_lease_that_has_run_out_costs_no_wait(void **state)
{
    (void)state;
    renew(20000);
    join_and_lead_after(0);
    assert_in_range(ledger.record.beat, d->wall_ns / MS - 50, d->wall_ns / MS);
}

static void a_running_lease_costs_its_rest(void **state)
{
    (void)state;
    renew(10000);
    join_and_lead_after(HOLD_MS - 10000 + HEARTBEAT_MS / 2);
}

static void a_step_of_the_stores_clock_ends_no_lease(void **state)
{
    (void)state;
    store_ahead_ms = HOUR_MS;
    join_and_lead_after(HOLD_MS);
}

static void a_step_of_a_members_clock_ends_no_lease(void **state)
{
    (void)state;
    ledger.record.beat -= HOUR_MS;
    join_and_lead_after(HOLD_MS);
    assert_in_range(claims, 2, LEASE_MS / HEARTBEAT_MS + 1);
}

static void a_step_of_a_clock_that_it_shares_with_the_store_ends_no_lease(void **state)
{
    (void)state;
    driver_join(d, &ledger.record);
    d->wall_ns += 7000 * MS;
    assert_in_range(run(2 * LEASE_MS), HOLD_MS, HOLD_MS + 50);
}

static void a_present_holder_gets_time_to_renew(void **state)
{
    (void)state;
    renew(HOUR_MS);
    is_holder_present = true;
    join_and_lead_after(HEARTBEAT_MS * 3 / 2);
}

static void an_earlier_releases_lease_is_outlasted(void **state)
{
    (void)state;
    renew(HOUR_MS);
    ledger.record.session.hi -= IRX__REVISION - (IRX__REVISION_DATES - 1);
    join_and_lead_after(HOLD_MS);
}

static void a_safe_takeover_trusts_no_wall_clock(void **state)
{
    (void)state;
    driver_free(d);
    open_member(IRX_TAKEOVER_SAFE);
    renew(HOUR_MS);
    join_and_lead_after(HOLD_MS);
}

static void a_quarantine_counts_from_the_first_sight_in_its_process(void **state)
{
    (void)state;
    ledger.record.epoch = id_of(77);
    seen.epoch = d->epoch;
    seen.epoch_ns = d->now_ns - 10000 * MS;
    join_and_lead_after(HOLD_MS - 10000);
}

static void each_epoch_has_its_own_quarantine_however_old_the_record(void **state)
{
    (void)state;
    renew(HOUR_MS);
    ledger.record.epoch = seen.epoch = id_of(77);
    seen.epoch_ns = d->now_ns - 10000 * MS;
    join_and_lead_after(HOLD_MS);
}

static void sight_epoch(int64_t by_stamp_ms, uint64_t by_store_ms)
{
    ledger.record.epoch = id_of(77);
    seen.sighting =
        (irx__sighting){d->epoch, (uint64_t)(d->wall_ns / MS - by_stamp_ms), by_store_ms};
}

static void a_quarantine_counts_from_the_sighting_of_another_process(void **state)
{
    (void)state;
    sight_epoch(10000, 10000);
    join_and_lead_after(HOLD_MS - 10000 + HEARTBEAT_MS / 2);
}

static void a_sighting_that_is_old_by_one_clock_ends_no_quarantine(void **state)
{
    sight_epoch(HOUR_MS, 0);
    join_and_lead_after(HOLD_MS);
    teardown(state);
    setup(state);
    sight_epoch(-HOUR_MS, HOUR_MS);
    join_and_lead_after(HOLD_MS);
}

static void a_sighting_counts_only_back_to_a_step_of_the_members_clock(void **state)
{
    (void)state;
    sight_epoch(HOUR_MS, HOUR_MS);
    seen.knows_wall = true;
    seen.wall_offset_ns = d->wall_ns - d->now_ns - HOUR_MS * MS;
    join_and_lead_after(HOLD_MS);
}

static void a_sighting_of_another_epoch_is_ignored(void **state)
{
    (void)state;
    sight_epoch(HOUR_MS, HOUR_MS);
    seen.sighting.epoch = id_of(78);
    join_and_lead_after(HOLD_MS);
}

static void no_sighting_shortens_the_quarantine_of_a_safe_record(void **state)
{
    for (int is_safe = 0; is_safe < 2; is_safe++) {
        teardown(state);
        open_member(is_safe ? IRX_TAKEOVER_SAFE : IRX_TAKEOVER_FAST);
        ledger.record.takeover = IRX_TAKEOVER_SAFE;
        sight_epoch(HOUR_MS, HOUR_MS);
        join_and_lead_after(HOLD_MS);
    }
}

/* Its first claim is refused, because the holder is still connected. */
static void a_frozen_holder_costs_a_newcomer_only_the_wait_for_its_silence(void **state)
{
    for (int rest_ms = 0; rest_ms < HEARTBEAT_MS; rest_ms += 100) {
        teardown(state);
        setup(state);
        is_holder_present = true;
        renew(HOLD_MS - rest_ms);
        join_and_lead_after(HEARTBEAT_MS * 3 / 2);
    }
}

/* Returns how often a standby reads while a steady holder, whose clock is ahead by that much, renews. */
static unsigned stand_by(int ms, int64_t holder_ahead_ms, bool is_first)
{
    if (!is_first) {
        driver_add_member(d, ledger.record.session, 1);
        driver_add_member(d, id_of(3), 2);
    }
    irx__engine_enable_glances(d->engine);
    irx__engine_make_steady(d->engine);
    ledger.record.session.hi |= IRX__SESSION_STEADY;
    is_holder_present = true;
    ledger.record.beat += (uint64_t)holder_ahead_ms;
    driver_join(d, &ledger.record);
    reads = 0;
    run(ms % HEARTBEAT_MS);
    for (int left = ms / HEARTBEAT_MS; left > 0; left--) {
        renew(0);
        ledger.record.beat += (uint64_t)holder_ahead_ms;
        assert_int_equal(run(left > 1 ? HEARTBEAT_MS : 1), left > 1 ? HEARTBEAT_MS : 1);
    }
    return reads;
}

static void steady_standbys_read_rarely(void **state)
{
    assert_in_range(stand_by(150000, 0, true), 9, 11);
    assert_int_equal(claims, 0);
    teardown(state);
    setup(state);
    assert_in_range(stand_by(150000, 0, false), 9, 11);
    assert_int_equal(claims, 0);
}

static unsigned stand_by_fenced(int ms, bool is_first)
{
    irx__engine_set_fenced(d->engine, true);
    ledger.record.hold_ns = INT64_C(2) * HEARTBEAT_MS * MS;
    return stand_by(ms, 0, is_first);
}

static void a_fenced_holder_is_replaced_after_two_and_a_half_heartbeats(void **state)
{
    for (int ms = 20000; ms < 26000; ms += 370) {
        teardown(state);
        setup(state);
        assert_in_range(stand_by_fenced(ms, true), 7, 14);
        assert_int_equal(claims, 0);
        assert_in_range(run(LEASE_MS), HEARTBEAT_MS * 5 / 2 - 10, HEARTBEAT_MS * 5 / 2 + 50);
        assert_int_equal(ledger.record.hold_ns, INT64_C(2) * HEARTBEAT_MS * MS);
        driver_advance(d, LEASE_MS - HEARTBEAT_MS);
        assert_true(driver_leads(d));
    }
}

static void its_other_standbys_read_as_rarely_as_any(void **state)
{
    (void)state;
    assert_in_range(stand_by_fenced(150000, false), 9, 11);
}

static void it_gets_that_time_again_after_an_outage(void **state)
{
    (void)state;
    stand_by_fenced(20000, true);
    driver_advance(d, INT64_C(4) * HEARTBEAT_MS); /* the standby's read stays unanswered too */
    assert_in_range(run(LEASE_MS), HEARTBEAT_MS * 5 / 2, HEARTBEAT_MS * 5 / 2 + 50);
}

static const int64_t SKEWS_MS[] = {-HOUR_MS, -12000, -4000, -1500, -600, 0,
                                   400,      900,    1400,  2000,  6000, HOUR_MS};

static void they_take_over_in_time_with_any_skew(void **state)
{
    for (size_t i = 0; i < sizeof SKEWS_MS / sizeof *SKEWS_MS; i++) {
        for (int ms = 20000; ms < 36000; ms += 1130) {
            for (int is_first = 0; is_first < 2; is_first++) {
                teardown(state);
                setup(state);
                stand_by(ms, SKEWS_MS[i], is_first);
                assert_in_range(run(3 * LEASE_MS), LEASE_MS, LEASE_MS + 3 * HEARTBEAT_MS);
            }
        }
    }
}

static void the_first_does_even_if_a_clock_steps_near_the_crash(void **state)
{
    /* A longer step forward passes for a pause of the machine, and ends the connections. */
    static const int64_t STEPS_MS[] = {-HOUR_MS, -6000, -2000, 600, 2000, 4000, 6000};
    for (size_t i = 0; i < sizeof STEPS_MS / sizeof *STEPS_MS; i++) {
        for (int ms = 20000; ms < 24000; ms += 370) {
            for (int is_holders = 0; is_holders < 2; is_holders++) {
                teardown(state);
                setup(state);
                stand_by(ms, 0, true);
                ledger.record.beat += is_holders && STEPS_MS[i] > 0 ? (uint64_t)STEPS_MS[i] : 0;
                const int before_ms = run(8000);
                d->wall_ns += is_holders ? 0 : STEPS_MS[i] * MS;
                store_ahead_ms = is_holders ? 0 : -STEPS_MS[i];
                /* A holder that dies at once cannot announce its step. */
                const int64_t unannounced_ms = is_holders && STEPS_MS[i] > 0 ? STEPS_MS[i] : 0;
                assert_in_range(before_ms + run(3 * LEASE_MS), LEASE_MS,
                                LEASE_MS + 3 * HEARTBEAT_MS + unannounced_ms);
            }
        }
    }
}

static void so_does_the_second_if_its_clock_steps(void **state)
{
    static const int64_t STEPS_MS[] = {-HOUR_MS, -6000, -2000, 600, 1000, 6000};
    for (size_t i = 0; i < sizeof STEPS_MS / sizeof *STEPS_MS; i++) {
        for (int ms = 20000; ms < 36000; ms += 1130) {
            teardown(state);
            setup(state);
            stand_by(ms, 0, false);
            const int before_ms = run(8000);
            d->wall_ns += STEPS_MS[i] * MS;
            /* A step forward is the store's too, which then ends the lease too early. */
            store_ahead_ms = STEPS_MS[i] < 0 ? -STEPS_MS[i] : 0;
            assert_in_range(before_ms + run(3 * LEASE_MS), LEASE_MS, LEASE_MS + 3 * HEARTBEAT_MS);
        }
    }
}

/* The holder's clock has stepped back by an hour, and later the store's steps forward. The second standby
 * then goes by its poll of every five heartbeats. */
static void a_beat_that_stands_still_ends_no_lease(void **state)
{
    for (int renewals = 20; renewals < 36; renewals++) {
        teardown(state);
        setup(state);
        stand_by(20000, HOUR_MS, false);
        for (int i = 0; i < renewals; i++) {
            ledger.record.beat++;
            ledger.renewed_ms = d->wall_ns / MS;
            run(HEARTBEAT_MS);
        }
        is_holder_present = false;
        store_ahead_ms = HOUR_MS;
        assert_in_range(HEARTBEAT_MS + run(3 * LEASE_MS), LEASE_MS, LEASE_MS + 6 * HEARTBEAT_MS);
    }
}

static void a_holder_announces_a_step_once_a_later_renewal_is_stored(void **state)
{
    (void)state;
    irx__engine_make_steady(d->engine);
    driver_lead(d);
    d->wall_ns += 3000 * MS;
    const uint64_t stepped_ms = (uint64_t)(d->wall_ns / MS);
    for (int ms = 0; ms < 5 * HEARTBEAT_MS; ms++) {
        driver_advance(d, 1);
        if (d->op.id != 0) {
            driver_ok(d);
        }
    }
    assert_int_equal(d->sends, 1);
    assert_int_equal(d->sent.kind, IRX_MESSAGE_BEAT);
    assert_in_range(d->sent.beat, stepped_ms, stepped_ms + HEARTBEAT_MS);
}

static void a_standby_reads_at_that_announcement(void **state)
{
    (void)state;
    stand_by(20000, 0, false);
    driver_message(d, (irx_message){.kind = IRX_MESSAGE_BEAT, .from = ledger.record.session});
    assert_true(driver_asks(d, IRX_OP_READ));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(steady_standbys_read_rarely),
        TEST(they_take_over_in_time_with_any_skew),
        TEST(a_fenced_holder_is_replaced_after_two_and_a_half_heartbeats),
        TEST(its_other_standbys_read_as_rarely_as_any),
        TEST(it_gets_that_time_again_after_an_outage),
        TEST(the_first_does_even_if_a_clock_steps_near_the_crash),
        TEST(so_does_the_second_if_its_clock_steps),
        TEST(a_beat_that_stands_still_ends_no_lease),
        TEST(a_holder_announces_a_step_once_a_later_renewal_is_stored),
        TEST(a_standby_reads_at_that_announcement),
        TEST(a_lease_that_has_run_out_costs_no_wait),
        TEST(a_running_lease_costs_its_rest),
        TEST(a_step_of_the_stores_clock_ends_no_lease),
        TEST(a_step_of_a_members_clock_ends_no_lease),
        TEST(a_step_of_a_clock_that_it_shares_with_the_store_ends_no_lease),
        TEST(a_present_holder_gets_time_to_renew),
        TEST(an_earlier_releases_lease_is_outlasted),
        TEST(a_safe_takeover_trusts_no_wall_clock),
        TEST(a_quarantine_counts_from_the_first_sight_in_its_process),
        TEST(each_epoch_has_its_own_quarantine_however_old_the_record),
        TEST(a_quarantine_counts_from_the_sighting_of_another_process),
        TEST(a_sighting_that_is_old_by_one_clock_ends_no_quarantine),
        TEST(a_sighting_counts_only_back_to_a_step_of_the_members_clock),
        TEST(a_sighting_of_another_epoch_is_ignored),
        TEST(no_sighting_shortens_the_quarantine_of_a_safe_record),
        TEST(a_frozen_holder_costs_a_newcomer_only_the_wait_for_its_silence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
