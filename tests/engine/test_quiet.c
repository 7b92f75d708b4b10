/* A standby beside a holder that renews without a write. Its record never changes, and its beat is an hour old. */
#include "cmocka_all.h"
#include "driver.h"
#include "engine/expiry.h"
#include "engine/quiet.h"
#include "engine/steady.h"

enum { HEARTBEAT_MS = 1000, LEASE_MS = 15000, HOLD_MS = 15075, HOUR_MS = 3600000 };

static driver *d;
static irx__observations seen;
static irx_record record;

static void open_member(irx_takeover takeover)
{
    irx_engine_options options = driver_options();
    options.takeover = takeover;
    options.heartbeat_ns = HEARTBEAT_MS * MS;
    options.timeout_ns = LEASE_MS * MS;
    d = driver_new(&options);
    d->now_ns += HOUR_MS * MS;
    d->wall_ns = INT64_C(1900000000000) * MS;
    seen = (irx__observations){.times_steady = true};
    irx__engine_make_steady(d->engine);
    irx__engine_share(d->engine, &seen);
    record = held(id_of(2), 7, (uint64_t)(d->wall_ns / MS - HOUR_MS));
    record.takeover = takeover;
    record.hold_ns = HOLD_MS * MS;
    record.presence_seen = false;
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

static void say(irx__renewals renewals)
{
    irx__engine_note_quiet(d->engine, (irx__quiet){.renewals = renewals});
}

static void say_ended(int64_t ago_ms)
{
    irx__engine_note_quiet(d->engine, (irx__quiet){.renewals = IRX__RENEWALS_ENDED,
                                                   .last_ns = d->now_ns - ago_ms * MS});
}

static void read_now(void)
{
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
}

static void assert_claims_after(int64_t ms)
{
    const int64_t from_ns = d->now_ns;
    driver_wait(d, ms + 100, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    assert_false(d->op.if_expired);
    assert_in_range((d->now_ns - from_ns) / MS, ms, ms + 50);
}

static void a_holder_that_may_renew_stays_the_leader(void **state)
{
    (void)state;
    say(IRX__RENEWALS_POSSIBLE);
    driver_join(d, &record);
    driver_events(d);
    driver_wait(d, INT64_C(4) * LEASE_MS, &record);
    assert_false(driver_asks(d, IRX_OP_CLAIM));
    assert_string_equal(driver_events(d), "");
}

static void the_wait_counts_from_the_reading_that_shows_the_end(void **state)
{
    (void)state;
    say(IRX__RENEWALS_POSSIBLE);
    driver_join(d, &record);
    driver_wait(d, 3000, &record);
    say(IRX__RENEWALS_ENDED);
    read_now();
    assert_claims_after(HOLD_MS);
}

static void a_newcomer_waits_a_whole_lease_if_nothing_has_timed_the_end(void **state)
{
    (void)state;
    say(IRX__RENEWALS_ENDED);
    driver_join(d, &record);
    assert_claims_after(HOLD_MS);
}

static void otherwise_it_waits_for_the_rest(void **state)
{
    (void)state;
    say(IRX__RENEWALS_ENDED);
    driver_join(d, &record);
    say_ended(10000);
    read_now();
    assert_claims_after(HOLD_MS - 10000);
}

static void a_timed_end_shortens_no_quarantine(void **state)
{
    (void)state;
    record.epoch = id_of(77);
    say_ended(10000);
    driver_join(d, &record);
    assert_claims_after(HOLD_MS);
}

static void a_safe_takeover_trusts_no_clock_of_the_stores(void **state)
{
    (void)state;
    driver_free(d);
    open_member(IRX_TAKEOVER_SAFE);
    say_ended(10000);
    driver_join(d, &record);
    assert_claims_after(HOLD_MS);
}

static void only_a_renewal_that_was_seen_is_news(void **state)
{
    (void)state;
    irx_id holder;
    say(IRX__RENEWALS_POSSIBLE);
    driver_join(d, &record);
    const int64_t first_ns = d->now_ns;
    driver_wait(d, 1000, &record);
    read_now();
    assert_int_equal(irx_engine_news(d->engine, &holder), first_ns);
    say(IRX__RENEWALS_SEEN);
    read_now();
    const int64_t seen_ns = d->now_ns;
    driver_wait(d, 1000, &record);
    say(IRX__RENEWALS_ENDED);
    read_now();
    assert_int_equal(irx_engine_news(d->engine, &holder), seen_ns);
}

static void other_settings_stop_a_newcomer_once_a_renewal_was_seen(void **state)
{
    (void)state;
    record.takeover = IRX_TAKEOVER_SAFE;
    say(IRX__RENEWALS_POSSIBLE);
    driver_join(d, &record);
    read_now();
    assert_false(driver_asks(d, IRX_OP_LEAVE));
    say(IRX__RENEWALS_SEEN);
    read_now();
    assert_true(driver_asks(d, IRX_OP_LEAVE));
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_holder_that_may_renew_stays_the_leader),
        TEST(the_wait_counts_from_the_reading_that_shows_the_end),
        TEST(a_newcomer_waits_a_whole_lease_if_nothing_has_timed_the_end),
        TEST(otherwise_it_waits_for_the_rest),
        TEST(a_timed_end_shortens_no_quarantine),
        TEST(a_safe_takeover_trusts_no_clock_of_the_stores),
        TEST(only_a_renewal_that_was_seen_is_news),
        TEST(other_settings_stop_a_newcomer_once_a_renewal_was_seen),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
