/* When a member claims, and when it must not: vacant, held, never-held and foreign records. */
#include "cmocka_all.h"
#include "driver.h"
#include "engine/session.h"

#include <string.h>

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

/* A deputy claims a vacant record at once, with the next term, and leads when it is confirmed. */
static void vacant_is_claimed_at_once(void **state)
{
    (void)state;
    irx_record record = vacant(7);
    driver_join(d, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    assert_int_equal(d->op.term, 8);
    assert_false(d->op.first_term);
    assert_true(irx_id_equal(d->op.expected.incarnation, record.incarnation));
    assert_int_equal(d->op.expected.term, 7);
    assert_int_equal(d->op.expected.beat, 3);
    assert_true(irx_id_none(d->op.expected.session));
    assert_string_equal(driver_events(d), "role follower, started, role candidate");
    driver_ok(d);
    assert_string_equal(driver_events(d), "elected 8, leader self, role leader");
    assert_true(driver_leads(d));
    assert_true(driver_traced(d, "leads term 8"));
}

/* There is no record: one is created, never held, and claimed. Its first term is above every term
 * known. */
static void absent_is_created_first(void **state)
{
    (void)state;
    driver_join(d, NULL);
    assert_true(driver_asks(d, IRX_OP_CREATE));
    irx_id incarnation = d->op.incarnation;
    driver_ok(d);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    assert_true(irx_id_equal(d->op.incarnation, incarnation));
    assert_true(d->op.first_term);
    assert_int_equal(d->op.term, 1);
}

/* A record that lost its life: the first term of the new one is above the highest this member has
 * seen. */
static void first_term_is_above_every_term_known(void **state)
{
    (void)state;
    irx_record record = held(id_of(2), 41, 3);
    driver_join(d, &record);
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_ABSENT, NULL);
    assert_true(driver_asks(d, IRX_OP_CREATE));
    record = never_held();
    record.incarnation = d->op.incarnation;
    driver_ok(d);
    driver_wait(d, 2000, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    assert_true(d->op.first_term);
    assert_int_equal(d->op.term, 42);
}

/* A held record that stays unchanged is claimed a hold after it was first received, not before, and
 * only when a READ from after the hold still shows it. */
static void unchanged_for_a_hold(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    driver_join(d, &record);
    int64_t sight_ns = d->now_ns;
    driver_wait(d, 1507, &record);
    assert_int_equal(d->op.id, 0);
    driver_advance(d, 1);
    assert_true(driver_asks(d, IRX_OP_READ));
    assert_true(d->now_ns - sight_ns >= 1507500000);
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    assert_int_equal(d->op.expected.beat, 3);
}

/* Any change is a new sight: the hold counts anew. */
static void a_renewal_is_a_new_sight(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    driver_join(d, &record);
    driver_advance(d, 1000);
    driver_do(d, IRX_IN_HINT);
    record.beat = 4;
    driver_answer(d, IRX_RESULT_OK, &record);
    driver_wait(d, 1500, &record);
    assert_int_equal(d->op.id, 0);
    driver_wait(d, 20, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* Receiving the same record again and again neither shortens nor lengthens the wait. */
static void the_same_again_is_no_sight(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    driver_join(d, &record);
    int64_t sight_ns = d->now_ns;
    while (d->now_ns - sight_ns < 1500 * MS) {
        driver_do(d, IRX_IN_HINT);
        assert_true(driver_asks(d, IRX_OP_READ));
        driver_answer(d, IRX_RESULT_OK, &record);
        assert_false(driver_asks(d, IRX_OP_CLAIM));
        driver_advance(d, 50);
        if (driver_asks(d, IRX_OP_READ)) {
            driver_answer(d, IRX_RESULT_OK, &record);
        }
        assert_false(driver_asks(d, IRX_OP_CLAIM));
    }
    driver_wait(d, 20, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* A leader with a longer hold is given its time, also once it is no longer the leader. */
static void the_largest_hold_seen_counts(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    record.hold_ns = 4000 * MS;
    driver_join(d, &record);
    driver_advance(d, 10);
    driver_do(d, IRX_IN_HINT);
    record = safe_record(held(id_of(3), 8, 4));
    driver_answer(d, IRX_RESULT_OK, &record);
    driver_wait(d, 3990, &record);
    assert_false(driver_asks(d, IRX_OP_CLAIM));
    driver_wait(d, 20, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* Under safe a never-held record is claimed a hold after it was first received as such. */
static void never_held_waits_under_safe(void **state)
{
    (void)state;
    irx_record record = safe_record(never_held());
    driver_join(d, &record);
    driver_wait(d, 1500, &record);
    assert_false(driver_asks(d, IRX_OP_CLAIM));
    driver_wait(d, 20, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* That wait begins anew when the record was absent in between: a newcomer after a wipe knows
 * nothing. */
static void never_held_counts_anew(void **state)
{
    (void)state;
    irx_record record = safe_record(never_held());
    driver_join(d, &record);
    driver_wait(d, 1000, &record);
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_ABSENT, NULL);
    assert_true(driver_asks(d, IRX_OP_CREATE));
    driver_answer(d, IRX_RESULT_CONFLICT, &record);
    driver_wait(d, 1400, &record);
    assert_false(driver_asks(d, IRX_OP_CLAIM));
    driver_wait(d, 200, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* Under fast it is claimed at once, unless this session saw a living election of this
 * name before. */
static void never_held_is_claimed_at_once_under_fast(void **state)
{
    (void)state;
    irx_record record = never_held();
    driver_join(d, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

static void never_held_waits_after_life(void **state)
{
    (void)state;
    irx_record record = held(id_of(2), 7, 3);
    driver_join(d, &record);
    driver_do(d, IRX_IN_HINT);
    irx_record empty = never_held();
    empty.incarnation = id_of(77);
    driver_answer(d, IRX_RESULT_OK, &empty);
    driver_wait(d, 1500, &empty);
    assert_false(driver_asks(d, IRX_OP_CLAIM));
    driver_wait(d, 20, &empty);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* A record of another epoch, vacant or not, is claimed only after a hold, and gets a new
 * incarnation. */
static void quarantine(void **state)
{
    (void)state;
    irx_record record = vacant(7);
    record.epoch = id_of(66);
    driver_join(d, &record);
    driver_wait(d, 1500, &record);
    assert_false(driver_asks(d, IRX_OP_CLAIM));
    driver_wait(d, 20, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    assert_true(d->op.first_term);
    assert_int_equal(d->op.term, 8);
    assert_false(irx_id_equal(d->op.incarnation, record.incarnation));
    assert_true(irx_id_equal(d->op.expected.incarnation, record.incarnation));
}

/* A new epoch makes the record received under it a new sight. */
static void a_new_epoch_counts_anew(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    driver_join(d, &record);
    driver_wait(d, 1400, &record);
    d->epoch = id_of(55);
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
    while (driver_asks(d, IRX_OP_READ)) {
        driver_answer(d, IRX_RESULT_OK, &record);
    }
    driver_wait(d, 1500, &record);
    assert_false(driver_asks(d, IRX_OP_CLAIM));
    driver_wait(d, 20, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

/* A holder that is gone does not end the quarantine: another store may know a living one. */
static void gone_does_not_end_the_quarantine(void **state)
{
    (void)state;
    irx_record record = held(id_of(2), 7, 3);
    driver_join(d, &record);
    assert_true(irx_id_equal(d->watched, record.process));
    d->epoch = id_of(55);
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
    while (driver_asks(d, IRX_OP_READ)) {
        driver_answer(d, IRX_RESULT_OK, &record);
    }
    driver_gone(d, record.process);
    driver_wait(d, 1000, &record);
    assert_false(driver_asks(d, IRX_OP_CLAIM_IF_GONE));
    assert_false(driver_asks(d, IRX_OP_CLAIM));
}

/* A newer format is somebody else's to understand. */
static void a_newer_format_is_read_only(void **state)
{
    (void)state;
    irx_record record = vacant(7);
    record.format = IRX_FORMAT + 1;
    driver_join(d, &record);
    driver_wait(d, 4000, &record);
    assert_int_equal(d->op.id, 0);
}

/* A living leader with other settings stops the newcomer with an error; a dead one does not. */
static void other_settings_of_a_living_leader(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    driver_join(d, &record);
    driver_events(d);
    driver_do(d, IRX_IN_HINT);
    record.beat = 4;
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_true(driver_asks(d, IRX_OP_LEAVE));
    driver_ok(d);
    assert_string_equal(driver_events(d), "error MISMATCH, leader none, role stopped, stopped");
}

static void other_settings_of_a_dead_leader(void **state)
{
    (void)state;
    irx_record record = safe_record(held(id_of(2), 7, 3));
    driver_join(d, &record);
    driver_wait(d, 1520, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    assert_int_equal(d->op.takeover, IRX_TAKEOVER_FAST);
}

enum { REVISION_OF_0_8 = 7, REVISION_OF_0_10 = 8 };

static irx_record held_by_revision(unsigned revision)
{
    irx_record record = held(id_of(2), 7, 3);
    record.session.hi -= IRX__REVISION - revision;
    return record;
}

/* The events after the member has joined under this record, and has seen its holder renew. */
static const char *events_after_renewal(irx_record record)
{
    driver_join(d, &record);
    driver_events(d);
    driver_do(d, IRX_IN_HINT);
    record.beat++;
    driver_answer(d, IRX_RESULT_OK, &record);
    return driver_events(d);
}

static void a_living_leader_of_0_8_stops_the_newcomer(void **state)
{
    (void)state;
    assert_non_null(
        strstr(events_after_renewal(held_by_revision(REVISION_OF_0_8)), "error MISMATCH"));
    assert_true(driver_asks(d, IRX_OP_LEAVE));
}

static void a_living_leader_without_marks_stops_the_newcomer(void **state)
{
    (void)state;
    assert_non_null(strstr(events_after_renewal(held((irx_id){2, 2}, 7, 3)), "error MISMATCH"));
}

static void a_living_leader_of_0_10_is_followed(void **state)
{
    (void)state;
    assert_string_equal(events_after_renewal(held_by_revision(REVISION_OF_0_10)), "");
}

static void a_living_leader_of_another_library_is_followed(void **state)
{
    (void)state;
    assert_string_equal(events_after_renewal(held(irx__session_foreign((irx_id){2, 2}), 7, 3)), "");
}

static void a_dead_leader_of_0_8_is_replaced_although_its_record_changes(void **state)
{
    (void)state;
    irx_record record = held_by_revision(REVISION_OF_0_8);
    driver_join(d, &record);
    driver_do(d, IRX_IN_HINT);
    record.beat--; /* as from a replica that is behind */
    driver_answer(d, IRX_RESULT_OK, &record);
    assert_false(driver_asks(d, IRX_OP_LEAVE));
    driver_wait(d, 1520, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
}

static void under_the_kernel_a_row_shows_that_a_leader_of_0_8_lives(void **state)
{
    (void)state;
    irx_engine_options options = driver_options();
    options.kernel = true;
    const irx_record record = held_by_revision(REVISION_OF_0_8);
    for (int has_row = 0; has_row <= 1; has_row++) {
        driver_free(d);
        d = driver_new(&options);
        if (has_row) {
            driver_add_member(d, record.session, 1);
        }
        driver_join(d, &record);
        assert_int_equal(driver_asks(d, IRX_OP_LEAVE), has_row);
    }
}

/* A role that changes is in the snapshot before the event that tells of it: who is told and then asks
 * must not be answered from before. */
static void a_role_is_readable_before_it_is_told(void **state)
{
    (void)state;
    irx_record record = vacant(7);
    driver_join(d, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    assert_int_equal(d->snapshot.role, IRX_ROLE_CANDIDATE);
    bool readable = false;
    for (size_t i = 0; i < d->outputs.count; i++) {
        const irx_output *o = &d->outputs.list[i];
        if (o->kind == IRX_OUT_SNAPSHOT) {
            readable = o->snapshot.role == IRX_ROLE_CANDIDATE;
        }
        if (o->kind == IRX_OUT_EVENT && o->event.kind == IRX_ROLE) {
            assert_true(readable);
        }
    }
    assert_true(readable);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
#define SAFE(name) cmocka_unit_test_setup_teardown(name, setup_safe, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(vacant_is_claimed_at_once),
        TEST(a_role_is_readable_before_it_is_told),
        TEST(absent_is_created_first),
        TEST(first_term_is_above_every_term_known),
        SAFE(unchanged_for_a_hold),
        SAFE(a_renewal_is_a_new_sight),
        SAFE(the_same_again_is_no_sight),
        SAFE(the_largest_hold_seen_counts),
        SAFE(never_held_waits_under_safe),
        SAFE(never_held_counts_anew),
        TEST(never_held_is_claimed_at_once_under_fast),
        TEST(never_held_waits_after_life),
        TEST(quarantine),
        SAFE(a_new_epoch_counts_anew),
        TEST(gone_does_not_end_the_quarantine),
        TEST(a_newer_format_is_read_only),
        TEST(other_settings_of_a_living_leader),
        TEST(other_settings_of_a_dead_leader),
        TEST(a_living_leader_of_0_8_stops_the_newcomer),
        TEST(a_living_leader_without_marks_stops_the_newcomer),
        TEST(a_living_leader_of_0_10_is_followed),
        TEST(under_the_kernel_a_row_shows_that_a_leader_of_0_8_lives),
        TEST(a_living_leader_of_another_library_is_followed),
        TEST(a_dead_leader_of_0_8_is_replaced_although_its_record_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
