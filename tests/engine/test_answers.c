/* What a member does after an answer that is not the one it hoped for: none, a late one, a refusal,
 * a full table. */
#include "cmocka_all.h"
#include "driver.h"
#include "engine/register.h"

static driver *d;

static int setup(void **state)
{
    (void)state;
    irx_engine_options options = driver_options();
    d = driver_new(&options);
    return 0;
}

static int setup_safe(void **state)
{
    (void)state;
    irx_engine_options options = driver_options();
    options.takeover = IRX_TAKEOVER_SAFE;
    d = driver_new(&options);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    driver_free(d);
    return 0;
}

/* An unknown claim is followed by a READ, never by another claim. */
static void after_unknown_comes_a_read(void **state)
{
    (void)state;
    irx_record record = vacant(7);
    driver_join(d, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    driver_fail(d, IRX_RESULT_UNKNOWN, IRX_EPROTOCOL);
    assert_int_equal(d->op.id, 0); /* not at the speed of the wire */
    driver_advance(d, 21);
    assert_true(driver_asks(d, IRX_OP_READ));
}

/* A store may answer every READ and fail at every write, as an API server with a broken webhook does. */
static void the_read_after_unknown_ends_no_back_off(void **state)
{
    (void)state;
    irx_record record = vacant(7);
    unsigned claims = 0;
    driver_join(d, &record);
    for (const int64_t end_ns = d->now_ns + 3000 * MS; d->now_ns < end_ns; claims++) {
        assert_true(driver_asks(d, IRX_OP_CLAIM));
        driver_fail(d, IRX_RESULT_UNKNOWN, IRX_EUNAVAILABLE);
        driver_wait(d, 2000, &record);
    }
    assert_in_range(claims, 5, 20);
}

static void a_leader_whose_row_is_refused_asks_once_per_heartbeat(void **state)
{
    (void)state;
    unsigned joins = 0;
    driver_lead(d);
    driver_do(d, IRX_IN_META);
    for (int ms = 0; ms < 3000; ms++) {
        if (driver_asks(d, IRX_OP_JOIN)) {
            joins++;
            driver_fail(d, IRX_RESULT_FAILED, IRX_EAUTH);
        } else if (d->op.id != 0) {
            driver_ok(d);
        }
        driver_advance(d, 1);
    }
    assert_true(driver_leads(d));
    assert_in_range(joins, 5, 11);
}

/* A reply to an operation that was given up changes nothing. */
static void a_stale_reply_changes_nothing(void **state)
{
    (void)state;
    irx_record record = vacant(7);
    driver_join(d, &record);
    irx_op claim = d->op;
    driver_channel_down(d, IRX_CHANNEL_COMMAND, 1);
    driver_advance(d, 100);
    driver_channel_up(d, IRX_CHANNEL_COMMAND, 2, d->epoch);
    assert_true(driver_asks(d, IRX_OP_JOIN));
    irx_op join = d->op;
    record = held(driver_self(d), 8, 4);
    d->op = claim;
    d->generation = 1;
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_false(driver_leads(d));
    assert_true(driver_traced(d, "a stale reply is dropped"));
    d->op = join;
    d->generation = 2;
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* A hint causes a READ and nothing else. */
static void a_hint_causes_a_read(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    driver_join(d, &record);
    driver_do(d, IRX_IN_HINT);
    assert_true(driver_asks(d, IRX_OP_READ));
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_int_equal(d->op.id, 0);
}

/* A refused operation is tried again after a back-off, and told once. */
static void a_refusal_backs_off(void **state)
{
    (void)state;
    irx_record record = vacant(7);
    driver_join(d, &record);
    driver_events(d);
    driver_fail(d, IRX_RESULT_FAILED, IRX_EFULL);
    assert_int_equal(d->op.id, 0);
    driver_advance(d, 25);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    driver_fail(d, IRX_RESULT_FAILED, IRX_EFULL);
    assert_string_equal(driver_events(d), "error FULL, role follower, role candidate, "
                                          "role follower");
}

static void a_leader_repeats_a_refused_renewal_within_a_heartbeat(void **state)
{
    (void)state;
    driver_lead(d);
    int64_t asked_ns = d->now_ns;
    for (; driver_leads(d); driver_advance(d, 1)) {
        assert_in_range(d->now_ns - asked_ns, 0, 301 * MS);
        if (d->op.id != 0) {
            asked_ns = d->now_ns;
            driver_fail(d, IRX_RESULT_FAILED, IRX_EUNAVAILABLE);
        }
    }
}

static void hints_do_not_delay_the_claim_of_a_register(void **state)
{
    (void)state;
    irx_record record = held(id_of(2), 7, 3);
    irx__engine_recast(d->engine, true, true);
    driver_do(d, IRX_IN_START);
    driver_up(d);
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

static void a_leaders_register_asks_again_within_a_heartbeat(void **state)
{
    (void)state;
    irx__engine_recast(d->engine, true, true);
    driver_do(d, IRX_IN_START);
    driver_up(d);
    for (int i = 0; i < 20; i++) {
        driver_fail(d, IRX_RESULT_FAILED, IRX_EUNAVAILABLE);
        driver_wait(d, 300, NULL);
        assert_true(driver_asks(d, IRX_OP_JOIN));
    }
}

/* No notification announces the repair. */
static void a_leaders_register_is_claimed_soon_after_its_format_is_repaired(void **state)
{
    (void)state;
    irx_record record = held(id_of(2), 7, 3);
    record.format = IRX_FORMAT + 1;
    irx__engine_recast(d->engine, true, true);
    driver_add_member(d, id_of(2), 1); /* so that it is not the first standby, which reads often */
    driver_add_member(d, id_of(3), 2);
    driver_join(d, &record);
    assert_int_equal(d->op.id, 0);
    record.format = IRX_FORMAT;
    driver_wait(d, 330, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* The hint is not spent before a READ has shown what it was about: the next poll may be far off. */
static void a_refused_reading_keeps_its_hint(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    driver_join(d, &record);
    driver_do(d, IRX_IN_HINT);
    assert_true(driver_asks(d, IRX_OP_READ));
    driver_fail(d, IRX_RESULT_FAILED, IRX_EUNAVAILABLE);
    assert_int_equal(d->op.id, 0);
    driver_advance(d, 100);
    assert_true(driver_asks(d, IRX_OP_READ));
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_int_equal(d->op.id, 0);
}

/* With all members of a full table dead, nobody but a newcomer could strike them. Only where that
 * makes no room it is trouble. */
static void a_full_table_is_rid_of_the_dead_first(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    driver_do(d, IRX_IN_START);
    driver_up(d);
    driver_events(d);
    for (int round = 0; round < 2; round++) {
        assert_true(driver_asks(d, IRX_OP_JOIN));
        driver_fail(d, IRX_RESULT_FAILED, IRX_EFULL);
        assert_true(driver_asks(d, IRX_OP_STRIKE));
        assert_string_equal(driver_events(d), "");
        driver_answer(d, IRX_RESULT_OK, &record);
        assert_true(driver_asks(d, IRX_OP_JOIN));
        if (round == 1) {
            break;
        }
        assert_string_equal(driver_events(d), "leader other");
        driver_fail(d, IRX_RESULT_FAILED, IRX_EFULL);
        assert_int_equal(d->op.id, 0);
        assert_string_equal(driver_events(d), "error FULL");
        driver_advance(d, 100); /* and so again */
        assert_true(driver_asks(d, IRX_OP_STRIKE));
        driver_answer(d, IRX_RESULT_OK, &record);
        driver_answer(d, IRX_RESULT_OK, &record); /* the JOIN */
        assert_true(irx_engine_deadline(d->engine) > d->now_ns);
        d->member_count = 0; /* struck in its turn: it begins anew, with the JOIN */
        driver_do(d, IRX_IN_HINT);
        driver_answer(d, IRX_RESULT_OK, &record);
        driver_advance(d, 400);
        driver_events(d);
    }
}

/* Struck while it was away, a member joins again under its old number. */
static void a_struck_member_joins_again(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    driver_join(d, &record);
    driver_advance(d, 400);
    d->member_count = 0;
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_true(driver_asks(d, IRX_OP_JOIN));
    assert_int_equal(d->op.join, 50);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
#define SAFE(name) cmocka_unit_test_setup_teardown(name, setup_safe, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(after_unknown_comes_a_read),
        TEST(the_read_after_unknown_ends_no_back_off),
        TEST(a_leader_whose_row_is_refused_asks_once_per_heartbeat),
        TEST(a_stale_reply_changes_nothing),
        SAFE(a_hint_causes_a_read),
        TEST(a_refusal_backs_off),
        TEST(a_leader_repeats_a_refused_renewal_within_a_heartbeat),
        TEST(hints_do_not_delay_the_claim_of_a_register),
        TEST(a_leaders_register_asks_again_within_a_heartbeat),
        TEST(a_leaders_register_is_claimed_soon_after_its_format_is_repaired),
        SAFE(a_refused_reading_keeps_its_hint),
        SAFE(a_full_table_is_rid_of_the_dead_first),
        SAFE(a_struck_member_joins_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
