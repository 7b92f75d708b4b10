/* What a leader does without its connection, and what a lost presence costs it. */
#include "cmocka_all.h"
#include "driver.h"

#include <string.h>

static driver *d;

static int setup_with(irx_takeover takeover)
{
    irx_engine_options options = driver_options();
    options.takeover = takeover;
    d = driver_new(&options);
    return 0;
}

static int setup(void **state)
{
    (void)state;
    return setup_with(IRX_TAKEOVER_FAST);
}

static int setup_safe(void **state)
{
    (void)state;
    return setup_with(IRX_TAKEOVER_SAFE);
}

static int teardown(void **state)
{
    (void)state;
    driver_free(d);
    return 0;
}

/* A lost command connection costs nothing until the deadline; then the reason is cut-off. */
static void cut_off(void **state)
{
    (void)state;
    driver_lead(d);
    driver_channel_down(d, IRX_CHANNEL_COMMAND, 1);
    driver_advance(d, 1480);
    assert_true(driver_leads(d));
    driver_events(d);
    driver_advance(d, 20);
    assert_string_equal(driver_events(d), "defeated cut-off, leader none, role follower");
}

/* Back in time, the first thing sent is a renewal. */
static void a_reconnected_leader_renews_first(void **state)
{
    (void)state;
    driver_lead(d);
    driver_channel_down(d, IRX_CHANNEL_COMMAND, 1);
    driver_advance(d, 400);
    driver_channel_up(d, IRX_CHANNEL_COMMAND, 2, d->epoch);
    assert_true(driver_asks(d, IRX_OP_RENEW));
    driver_ok(d);
    assert_true(driver_asks(d, IRX_OP_JOIN));
    assert_true(driver_leads(d));
}

/* A request that is not answered in a third of the time-out takes the connection with it. */
static void silence_drops_the_connection(void **state)
{
    (void)state;
    driver_lead(d);
    driver_advance(d, 300);
    assert_true(driver_asks(d, IRX_OP_RENEW));
    driver_advance(d, 500);
    bool dropped = false;
    for (size_t i = 0; i < d->outputs.count; i++) {
        dropped |= d->outputs.list[i].kind == IRX_OUT_DISCONNECT;
    }
    assert_true(dropped || driver_traced(d, "not answered in time"));
    assert_true(driver_leads(d));
}

/* So does one of which the medium says so itself. */
static void a_request_that_timed_out_drops_the_connection(void **state)
{
    (void)state;
    driver_lead(d);
    driver_wait(d, 300, NULL);
    assert_true(driver_asks(d, IRX_OP_RENEW));
    driver_fail(d, IRX_RESULT_UNKNOWN, IRX_ETIMEOUT);
    bool dropped = false;
    for (size_t i = 0; i < d->outputs.count; i++) {
        dropped |= d->outputs.list[i].kind == IRX_OUT_DISCONNECT;
    }
    assert_true(dropped);
    assert_true(driver_leads(d));
}

/* Under fast a lost presence ends the term at once; under safe it costs nothing, and the next
 * renewal names the new one. */
static void a_lost_presence_ends_it_under_fast(void **state)
{
    (void)state;
    driver_lead(d);
    driver_events(d);
    driver_channel_down(d, IRX_CHANNEL_PRESENCE, 1);
    assert_string_equal(driver_events(d), "defeated presence-lost, leader none, role follower");
    driver_advance(d, 100);
    driver_channel_down(d, IRX_CHANNEL_PRESENCE, 2);
    driver_advance(d, 1);
    driver_ok(d); /* the store answers, so it is presence alone that is lost */
    assert_non_null(strstr(driver_events(d), "warning UNREACHABLE"));
}

/* Claimed without presence; the renewal that names the new one is not answered, but may have
 * landed: losing that presence ends the term too. */
static void so_does_one_that_an_unanswered_renewal_names(void **state)
{
    (void)state;
    irx_record record = vacant(7);
    driver_do(d, IRX_IN_START);
    driver_channel_down(d, IRX_CHANNEL_PRESENCE, 1);
    driver_channel_up(d, IRX_CHANNEL_COMMAND, 1, d->epoch);
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    driver_ok(d);
    while (d->op.id != 0) {
        driver_ok(d);
    }
    assert_true(driver_leads(d));
    driver_channel_up(d, IRX_CHANNEL_PRESENCE, 2, id_of(101));
    assert_true(driver_asks(d, IRX_OP_RENEW));
    driver_channel_down(d, IRX_CHANNEL_PRESENCE, 2);
    assert_false(driver_leads(d));
}

static void a_lost_presence_costs_nothing_under_safe(void **state)
{
    (void)state;
    driver_lead(d);
    driver_channel_down(d, IRX_CHANNEL_PRESENCE, 1);
    assert_true(driver_leads(d));
    driver_channel_up(d, IRX_CHANNEL_PRESENCE, 2, id_of(101));
    assert_true(driver_asks(d, IRX_OP_RENEW));
    assert_true(irx_id_equal(d->op.process, id_of(101)));
    driver_ok(d);
    assert_true(driver_asks(d, IRX_OP_JOIN));
    assert_true(irx_id_equal(d->op.process, id_of(101)));
}

/* A claim that is confirmed under a presence that has ended meanwhile is no leadership. */
static void a_claim_under_an_old_presence_is_none(void **state)
{
    (void)state;
    irx_record record = vacant(7);
    driver_join(d, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    driver_channel_down(d, IRX_CHANNEL_PRESENCE, 1);
    driver_ok(d);
    assert_false(driver_leads(d));
    assert_true(driver_traced(d, "under a presence that has ended"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
#define SAFE(name) cmocka_unit_test_setup_teardown(name, setup_safe, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(cut_off),
        TEST(a_reconnected_leader_renews_first),
        TEST(silence_drops_the_connection),
        TEST(a_request_that_timed_out_drops_the_connection),
        TEST(a_lost_presence_ends_it_under_fast),
        TEST(so_does_one_that_an_unanswered_renewal_names),
        SAFE(a_lost_presence_costs_nothing_under_safe),
        TEST(a_claim_under_an_old_presence_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
