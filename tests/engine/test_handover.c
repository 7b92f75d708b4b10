/* Leadership given up: draining, release to a named successor, and the pause afterwards. */
#include "cmocka_all.h"
#include "driver.h"

static driver *d;

static int setup(void **state)
{
    (void)state;
    irx_engine_options options = driver_options();
    d = driver_new(&options);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    driver_free(d);
    return 0;
}

/* Resigning without work: draining, then over, in two steps; the snapshot says no before the
 * release leaves. */
static void resigning_without_work(void **state)
{
    (void)state;
    driver_lead(d);
    driver_events(d);
    driver_do(d, IRX_IN_RESIGN);
    assert_false(driver_leads(d));
    assert_int_equal(d->op.id, 0);
    assert_int_equal(irx_engine_deadline(d->engine), d->now_ns);
    driver_do(d, IRX_IN_TIMEOUT);
    assert_string_equal(driver_events(d), "draining resigned, role draining, defeated resigned, "
                                          "leader none, role follower");
    assert_true(driver_asks(d, IRX_OP_RELEASE));
    assert_int_equal(d->op.term, 8);
    assert_true(irx_id_none(d->op.successor));
    assert_false(d->op.leave);
    size_t snapshot = IRX_OUTPUTS_MAX;
    size_t release = 0;
    for (size_t i = 0; i < d->outputs.count; i++) {
        if (d->outputs.list[i].kind == IRX_OUT_SNAPSHOT && snapshot == IRX_OUTPUTS_MAX) {
            snapshot = i;
        }
        if (d->outputs.list[i].kind == IRX_OUT_OP) {
            release = i;
        }
    }
    assert_true(snapshot < release);
}

/* While work runs, check() stays true and renewals go on; is_leader says no. */
static void work_is_waited_for(void **state)
{
    (void)state;
    driver_lead(d);
    d->work = 2;
    driver_do(d, IRX_IN_RESIGN);
    assert_false(driver_leads(d));
    assert_true(d->now_ns < d->snapshot.valid_until_ns);
    int renewals = 0;
    for (int64_t end_ns = d->now_ns + 3000 * MS; d->now_ns < end_ns;) {
        driver_wait(d, 100, NULL);
        renewals += driver_asks(d, IRX_OP_RENEW);
        assert_false(driver_asks(d, IRX_OP_RELEASE));
        if (d->op.id != 0) {
            driver_ok(d);
        }
    }
    assert_true(renewals >= 9);
    d->work = 0;
    driver_do(d, IRX_IN_WAKE);
    assert_true(driver_asks(d, IRX_OP_RELEASE));
}

/* Work that began between the decision and the snapshot is counted: the drain looks again in a
 * later step. */
static void work_that_just_began_is_counted(void **state)
{
    (void)state;
    driver_lead(d);
    driver_do(d, IRX_IN_RESIGN);
    d->work = 1;
    driver_do(d, IRX_IN_TIMEOUT);
    assert_int_equal(d->op.id, 0);
    assert_int_equal(d->snapshot.role, IRX_ROLE_DRAINING);
}

/* At the drain limit it is over, work or not. */
static void the_drain_limit_ends_it(void **state)
{
    (void)state;
    driver_lead(d);
    d->work = 1;
    driver_do(d, IRX_IN_RESIGN);
    int64_t began_ns = d->now_ns;
    while (!driver_asks(d, IRX_OP_RELEASE) && d->now_ns < began_ns + 6000 * MS) {
        if (d->op.id != 0) {
            driver_ok(d);
        }
        driver_wait(d, 10, NULL);
    }
    assert_true(driver_asks(d, IRX_OP_RELEASE));
    assert_in_range(d->now_ns - began_ns, 5000 * MS, 5020 * MS);
}

/* A transfer names its successor; the giver waits its turn for a time-out and a half, though it is
 * the deputy: others may know of the release only by their next poll. */
static void a_transfer_names_its_successor(void **state)
{
    (void)state;
    driver_lead(d);
    driver_add_member(d, id_of(2), 90);
    irx_input input = {.kind = IRX_IN_TRANSFER};
    input.transfer.successor = id_of(2);
    driver_events(d);
    driver_input(d, input);
    driver_do(d, IRX_IN_TIMEOUT);
    assert_true(driver_asks(d, IRX_OP_RELEASE));
    assert_true(irx_id_equal(d->op.successor, id_of(2)));
    assert_string_equal(driver_events(d), "draining transferred, role draining, "
                                          "defeated transferred, leader none, role follower");
    driver_ok(d);
    irx_record record = vacant(8);
    driver_wait(d, 2240, &record);
    assert_int_equal(d->op.id, 0);
    driver_wait(d, 50, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

static void a_resignation_may_name_one_too(void **state)
{
    (void)state;
    driver_lead(d);
    driver_add_member(d, id_of(2), 90);
    irx_input input = {.kind = IRX_IN_RESIGN};
    input.transfer.successor = id_of(2);
    driver_events(d);
    driver_input(d, input);
    driver_do(d, IRX_IN_TIMEOUT);
    assert_true(driver_asks(d, IRX_OP_RELEASE));
    assert_true(irx_id_equal(d->op.successor, id_of(2)));
    assert_string_equal(driver_events(d), "draining resigned, role draining, "
                                          "defeated resigned, leader none, role follower");
}

static void a_dead_standby_costs_a_lease_and_three_heartbeats(void **state)
{
    (void)state;
    irx_engine_options options = driver_options();
    options.heartbeat_ns = 100 * MS;
    driver_free(d);
    d = driver_new(&options);
    driver_lead(d);
    driver_add_member(d, id_of(2), 90);
    driver_do(d, IRX_IN_RESIGN);
    driver_do(d, IRX_IN_TIMEOUT);
    driver_ok(d);
    const irx_record record = vacant(8);
    driver_wait(d, 1740, &record);
    assert_int_equal(d->op.id, 0);
    driver_wait(d, 50, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* Gives up term 8, and sees another member lead this term, and leave. */
static irx_record resign_and_see(uint64_t term)
{
    driver_lead(d);
    driver_add_member(d, id_of(2), 90);
    driver_do(d, IRX_IN_RESIGN);
    driver_do(d, IRX_IN_TIMEOUT);
    driver_ok(d);
    irx_record record = held(id_of(2), term, 1);
    driver_wait(d, 100, &record);
    record = vacant(term);
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
    return record;
}

/* Whoever is asked to lead again just after it gave up does so at once. */
static void a_successor_does_not_rest(void **state)
{
    (void)state;
    irx_record record = resign_and_see(9);
    assert_int_equal(d->op.id, 0);
    record.successor = driver_self(d);
    record.beat++;
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* A store that shows an older leadership once more has not had another leader since. */
static void an_old_leadership_ends_no_rest(void **state)
{
    (void)state;
    irx_record record = resign_and_see(7);
    driver_wait(d, 100, &record);
    assert_int_equal(d->op.id, 0);
}

/* Two that resign one after the other must not leave the election to nobody. */
static void a_rest_is_over_once_another_has_led(void **state)
{
    (void)state;
    driver_lead(d);
    driver_add_member(d, id_of(2), 90);
    driver_do(d, IRX_IN_RESIGN);
    driver_do(d, IRX_IN_TIMEOUT);
    driver_ok(d);
    irx_record record = held(id_of(2), 9, 1);
    driver_wait(d, 100, &record);
    record = vacant(9);
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_int_equal(d->op.id, 0); /* a third member would go first */
    driver_wait(d, 20, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* A successor is named by the transfer that asked for it, and by no later end of another term. */
static void a_later_term_names_no_old_successor(void **state)
{
    (void)state;
    irx_engine_options options = driver_options();
    options.stall_limit_ns = 30000 * MS;
    driver_free(d);
    d = driver_new(&options);
    driver_lead(d);
    driver_add_member(d, id_of(2), 90);
    irx_input input = {.kind = IRX_IN_TRANSFER};
    input.transfer.successor = id_of(2);
    driver_input(d, input);
    driver_do(d, IRX_IN_TIMEOUT);
    driver_ok(d);
    irx_record record = vacant(8);
    driver_wait(d, 3000, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    driver_ok(d);
    assert_true(driver_leads(d));
    d->pulse_ns = d->now_ns - 30000 * MS;
    driver_do(d, IRX_IN_WAKE);
    while (d->op.id != 0 && !driver_asks(d, IRX_OP_RELEASE)) {
        driver_ok(d);
    }
    assert_true(driver_asks(d, IRX_OP_RELEASE));
    assert_true(irx_id_none(d->op.successor));
}

/* Nobody else could lead: then the one that resigned goes on without the pause. */
static void alone_there_is_no_pause(void **state)
{
    (void)state;
    driver_lead(d);
    driver_do(d, IRX_IN_RESIGN);
    driver_do(d, IRX_IN_TIMEOUT);
    driver_ok(d);
    irx_record record = vacant(8);
    driver_wait(d, 20, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* Who joined a moment ago may not be known yet: it looks again before it calls itself alone. */
static void alone_is_what_a_reading_after_the_release_says(void **state)
{
    (void)state;
    driver_lead(d);
    driver_do(d, IRX_IN_RESIGN);
    driver_do(d, IRX_IN_TIMEOUT);
    driver_ok(d);
    assert_true(driver_asks(d, IRX_OP_READ));
    driver_add_member(d, id_of(2), 90);
    irx_record record = vacant(8);
    driver_wait(d, 2240, &record);
    assert_int_equal(d->op.id, 0);
}

/* A release that was not answered is sent again; it is guarded by session and term. */
static void a_lost_release_is_sent_again(void **state)
{
    (void)state;
    driver_lead(d);
    driver_do(d, IRX_IN_RESIGN);
    driver_do(d, IRX_IN_TIMEOUT);
    assert_true(driver_asks(d, IRX_OP_RELEASE));
    driver_fail(d, IRX_RESULT_UNKNOWN, IRX_EPROTOCOL);
    driver_advance(d, 21);
    assert_true(driver_asks(d, IRX_OP_RELEASE));
    driver_ok(d);
    assert_false(driver_asks(d, IRX_OP_RELEASE));
}

/* No reply to an earlier renewal revives a leadership that was given up. */
static void an_earlier_renewal_does_not_revive_it(void **state)
{
    (void)state;
    driver_lead(d);
    driver_wait(d, 300, NULL);
    assert_true(driver_asks(d, IRX_OP_RENEW));
    irx_op renewal = d->op;
    driver_do(d, IRX_IN_RESIGN);
    driver_do(d, IRX_IN_TIMEOUT);
    irx_op release = d->op;
    assert_int_equal(release.kind, IRX_OP_RELEASE);
    d->op = renewal;
    driver_ok(d);
    assert_false(driver_leads(d));
    d->op = release;
    driver_ok(d);
    assert_false(driver_leads(d));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(resigning_without_work),
        TEST(work_is_waited_for),
        TEST(work_that_just_began_is_counted),
        TEST(the_drain_limit_ends_it),
        TEST(a_transfer_names_its_successor),
        TEST(a_resignation_may_name_one_too),
        TEST(a_successor_does_not_rest),
        TEST(an_old_leadership_ends_no_rest),
        TEST(a_dead_standby_costs_a_lease_and_three_heartbeats),
        TEST(a_rest_is_over_once_another_has_led),
        TEST(a_later_term_names_no_old_successor),
        TEST(alone_there_is_no_pause),
        TEST(alone_is_what_a_reading_after_the_release_says),
        TEST(a_lost_release_is_sent_again),
        TEST(an_earlier_renewal_does_not_revive_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
