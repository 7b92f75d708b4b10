/* The first standby reads just after each renewal, so a silent leader is replaced one takeover
 * delay after its last one. */
#include "cmocka_all.h"
#include "driver.h"
#include "engine/glances.h"
#include "engine/preference.h"

#define HOLD_NS INT64_C(1507500000)
#define SLOT_NS (50 * MS)

static driver *d;

/* A leader that renews at `next_ns` and every `every_ns`, and what the member has asked. */
static struct world {
    irx_record record;
    int64_t next_ns;
    int64_t every_ns;
    int64_t renewed_ns;
    uint64_t seen_beat;
    int64_t longest_lag_ns; /* from a renewal to the first read of it */
    int reads;
    int full_reads;
    irx_op last_read;
} w;

static void begin_with(void (*enable)(irx_engine *), irx_engine_options options, bool is_first,
                       int64_t phase_ms)
{
    d = driver_new(&options);
    enable(d->engine);
    w = (struct world){.record = held(id_of(2), 7, 5), .every_ns = 300 * MS, .seen_beat = 5};
    w.record.protocol = options.protocol;
    w.next_ns = d->now_ns + phase_ms * MS;
    driver_add_member(d, id_of(2), 1);
    if (!is_first) {
        driver_add_member(d, id_of(3), 2);
    }
    driver_join(d, &w.record);
}

static void begin(irx_engine_options options, bool is_first, int64_t phase_ms)
{
    begin_with(irx__engine_enable_glances, options, is_first, phase_ms);
}

static void answer(void)
{
    w.reads++;
    w.full_reads += d->op.beat_only ? 0 : 1;
    w.last_read = d->op;
    if (w.seen_beat != w.record.beat && d->now_ns - w.renewed_ns > w.longest_lag_ns) {
        w.longest_lag_ns = d->now_ns - w.renewed_ns;
    }
    w.seen_beat = w.record.beat;
    driver_answer(d, IRX_RESULT_OK, &w.record);
}

/* Counts anew, and ends early at any request but a READ. */
static void run(int64_t ms)
{
    w.reads = w.full_reads = 0;
    w.longest_lag_ns = 0;
    for (int64_t i = 0; i < ms && d->op.id == 0; i++) {
        driver_advance(d, 1);
        if (d->now_ns >= w.next_ns) {
            w.record.beat++;
            w.renewed_ns = d->now_ns;
            w.next_ns += w.every_ns;
        }
        while (driver_asks(d, IRX_OP_READ)) {
            answer();
        }
    }
}

/* Silences the leader, and returns the time from its last renewal to the claim. */
static int64_t fail_over(void)
{
    w.next_ns = IRX_NEVER;
    run(5000);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    assert_int_equal(d->op.expected.beat, w.record.beat);
    assert_false(w.last_read.glance);
    return d->now_ns - w.renewed_ns;
}

static void a_silent_leader_is_replaced_a_hold_after_its_last_renewal(void **state)
{
    (void)state;
    for (int64_t phase_ms = 1; phase_ms <= 300; phase_ms += 23) {
        begin(driver_options(), true, phase_ms);
        run(300 + 7 * phase_ms);
        assert_in_range(fail_over(), HOLD_NS, HOLD_NS + SLOT_NS + MS);
        driver_free(d);
    }
}

static void it_costs_little_more_than_a_read_per_heartbeat(void **state)
{
    (void)state;
    begin(driver_options(), true, 120);
    run(1500);
    run(30000);
    assert_in_range(w.longest_lag_ns, 0, SLOT_NS);
    assert_in_range(w.reads, 100, 118);
    assert_in_range(w.full_reads, 20, 25); /* the polls */
    driver_free(d);
}

static void it_follows_a_leader_whose_clock_drifts(void **state)
{
    (void)state;
    for (int64_t every_ms = 297; every_ms <= 303; every_ms += 6) {
        begin(driver_options(), true, 120);
        w.every_ns = every_ms * MS;
        run(60000);
        assert_in_range(w.longest_lag_ns, 0, 2 * SLOT_NS);
        assert_in_range(w.reads, 198, 240);
        driver_free(d);
    }
}

static void a_late_renewal_shifts_it_by_one_slot(void **state)
{
    (void)state;
    begin(driver_options(), true, 120);
    run(3000);
    w.next_ns += 200 * MS;
    run(400);
    assert_in_range(w.longest_lag_ns, 0, SLOT_NS);
    w.next_ns -= 200 * MS;
    run(3000);
    assert_in_range(w.longest_lag_ns, 0, 2 * SLOT_NS);
    run(3000);
    assert_in_range(w.longest_lag_ns, 0, SLOT_NS);
    driver_free(d);
}

static void it_pauses_until_a_poll_shows_a_renewal(void **state)
{
    (void)state;
    begin(driver_options(), true, 120);
    run(2900);
    w.next_ns += 900 * MS;
    run(1100);
    assert_in_range(w.reads, 7, 8); /* each slot of one heartbeat, and perhaps a poll */
    run(1500);
    run(3000);
    assert_int_equal(d->op.id, 0);
    assert_in_range(w.longest_lag_ns, 0, SLOT_NS);
    driver_free(d);
}

static void a_new_leader_is_followed_at_once(void **state)
{
    (void)state;
    begin(driver_options(), true, 120);
    run(3000);
    w.record.term++;
    w.next_ns = d->now_ns + 10 * MS;
    driver_do(d, IRX_IN_HINT);
    assert_false(d->op.beat_only);
    answer();
    run(3000);
    assert_in_range(w.longest_lag_ns, 0, SLOT_NS);
    driver_free(d);
}

/* The first standby may be hung as well. */
static void the_second_standby_polls_and_takes_over(void **state)
{
    (void)state;
    begin(driver_options(), false, 120);
    run(30000);
    assert_in_range(w.reads, 18, 23);
    assert_int_equal(w.full_reads, w.reads);
    assert_in_range(fail_over(), HOLD_NS, HOLD_NS + 1670 * MS);
    driver_free(d);
}

static void observers_and_members_that_hear_beats_only_poll(void **state)
{
    (void)state;
    irx_engine_options options[] = {driver_options(), driver_options()};
    options[0].candidate = false;
    options[1].protocol = IRX_PROTOCOL_QUORUM;
    for (size_t i = 0; i < 2; i++) {
        begin(options[i], true, 120);
        run(1300);
        assert_int_equal(w.reads, 0);
        driver_free(d);
    }
}

/* A backend may answer a routine READ with less work, which is wasted if more than the beat changed. */
static void only_a_read_that_expects_a_renewal_is_routine(void **state)
{
    (void)state;
    begin(driver_options(), false, 120);
    run(3400);
    assert_true(w.reads > 0);
    assert_true(w.last_read.routine);
    driver_do(d, IRX_IN_HINT);
    assert_true(driver_asks(d, IRX_OP_READ));
    assert_false(d->op.routine);
    driver_free(d);
}

static void where_reads_are_costly_it_takes_a_preference(void **state)
{
    (void)state;
    for (int is_own = 0; is_own <= 1; is_own++) {
        char metas[64];
        begin_with(irx__engine_enable_glances_for_preferences, driver_options(), true, 100);
        driver_add_member(d, id_of(3), 1000);
        run(15000);
        assert_in_range(w.reads, 9, 12);
        if (is_own) {
            irx__engine_prefer(d->engine, (irx__preference){.priority = 1}, true);
        }
        irx_member *row = &d->members[d->member_count - (is_own ? 2 : 1)];
        const irx__preference preference = {.priority = is_own ? 1 : -1};
        row->meta_length = (uint32_t)irx__preference_append(preference, metas, 0);
        irx__engine_note_metas(d->engine, metas);
        run(3000);
        run(3000);
        assert_in_range(w.reads, 10, 13);
        assert_in_range(fail_over(), HOLD_NS, HOLD_NS + SLOT_NS + MS);
        driver_free(d);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_silent_leader_is_replaced_a_hold_after_its_last_renewal),
        cmocka_unit_test(it_costs_little_more_than_a_read_per_heartbeat),
        cmocka_unit_test(it_follows_a_leader_whose_clock_drifts),
        cmocka_unit_test(a_late_renewal_shifts_it_by_one_slot),
        cmocka_unit_test(it_pauses_until_a_poll_shows_a_renewal),
        cmocka_unit_test(a_new_leader_is_followed_at_once),
        cmocka_unit_test(only_a_read_that_expects_a_renewal_is_routine),
        cmocka_unit_test(the_second_standby_polls_and_takes_over),
        cmocka_unit_test(observers_and_members_that_hear_beats_only_poll),
        cmocka_unit_test(where_reads_are_costly_it_takes_a_preference),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
