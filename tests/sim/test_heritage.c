/* Stamps, and the cases of heritage.h that drawn plans do not reach. */
#include "cmocka_all.h"
#include "ledger/ledger.h"
#include "medium/majority/heritage.h"
#include "sim.h"

#define NUMBER_MAX ((UINT64_C(1) << 53) - 1) /* that the wire carries */

static uint64_t draw_number(uint64_t *random, uint64_t bits)
{
    return sim_draw(random, UINT64_C(1) << sim_draw(random, bits + 1));
}

static void a_stamp_lies_between_the_terms_and_keeps_the_version(void **state)
{
    (void)state;
    uint64_t random = 1;
    for (int i = 0; i < 20000; i++) {
        irx_version version = {1 + draw_number(&random, 42), draw_number(&random, 40)};
        uint64_t distance = draw_number(&random, 40), term = version.term + 1 + distance;
        irx_version stamp = irx__version_stamp(version, term), seen = irx__version_origin(stamp);
        assert_true(stamp.index <= NUMBER_MAX);
        assert_int_equal(irx__version_ballot(stamp), term);
        assert_true(irx__version_is_newer(stamp, (irx_version){term - 1, UINT64_C(1) << 51}));
        assert_true(irx__version_is_newer((irx_version){term, 1}, stamp));
        assert_true(irx__version_is_newer(irx__version_stamp(stamp, term + 1), stamp));
        bool fits = distance < UINT64_C(1) << 23 && version.index < UINT64_C(1) << 23;
        assert_true(irx__same_version(seen, version) ||
                    (!fits && irx__same_version(seen, (irx_version){term, 0})));
    }
}

static void no_value_stays_none(void **state)
{
    (void)state;
    irx_version stamp = irx__version_stamp((irx_version){0, 0}, 7);
    assert_true(irx__version_is_newer(stamp, (irx_version){6, 1}));
    assert_int_equal(irx__version_origin(irx__version_stamp(stamp, 9)).term, 0);
}

/* The leader of term 7, which holds these of three servers. */
static irx__majority leader_of(int count)
{
    irx__majority m = {.count = 3, .won_term = 7, .highest_term = 7, .is_grounded = true};
    m.op.session = (irx_id){0, 9};
    for (int i = 0; i < count; i++) {
        m.servers[i].has_record = true;
        m.servers[i].record = (irx_record){.term = 7, .session = m.op.session, .beat = 1};
    }
    return m;
}

static void a_store_that_was_replaced_stops_counting(void **state)
{
    (void)state;
    irx__majority m = leader_of(3);
    irx__majority_publish publish = irx__majority_number(&m, 7);
    assert_int_equal(irx__majority_progress(&m, &publish, 07), IRX_PROGRESS_SEND);
    m.servers[0] = (irx__majority_server){0}; /* which had it */
    m.servers[1].record.value = publish.version;
    publish.asked = irx__server_bit(2);
    assert_int_equal(irx__majority_progress(&m, &publish, 07), IRX_PROGRESS_WAITS);
    publish.asked = 0;
    assert_int_equal(irx__majority_progress(&m, &publish, 07), IRX_PROGRESS_UNKNOWN);
    m.servers[2].record.value = publish.version;
    assert_int_equal(irx__majority_progress(&m, &publish, 07), IRX_PROGRESS_DONE);
}

/* Does the leader go on after a renewal, to which the third server answers with this record? */
static bool leads_beside(irx_record third)
{
    irx__majority m = leader_of(2);
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    irx_op op = {.kind = IRX_OP_RENEW, .id = 1, .session = m.op.session, .term = 7, .beat = 2};
    irx_result result = {0}, answer = {.id = 1, .has_record = true, .record = third};
    irx__majority_ask(&m, &op, 0, asks);
    irx__majority_answer(&m, 2, &answer, 0, &result);
    answer.record = (irx_record){.term = 7, .session = op.session, .beat = 2};
    irx__majority_answer(&m, 0, &answer, 0, &result);
    assert_int_equal(irx__majority_answer(&m, 1, &answer, 0, &result), IRX_VERDICT_RESULT);
    return irx_id_equal(result.record.session, op.session);
}

static void only_a_term_that_was_led_deposes(void **state)
{
    (void)state;
    const irx_id rival = {0, 4};
    assert_true(leads_beside((irx_record){.term = 8, .session = rival, .beat = 1}));
    assert_true(leads_beside((irx_record){.term = 7, .session = rival, .beat = 1}));
    assert_false(leads_beside((irx_record){.term = 8, .session = rival, .beat = 2}));
    assert_false(leads_beside((irx_record){.term = 8, .value = {8, 1}}));
    assert_false(leads_beside((irx_record){.term = 7, .session = rival, .value = {7, 1}}));
    assert_false(leads_beside((irx_record){.term = 7, .value = {7, 1}}));
}

/* Or two claimants with one server each keep each other waiting for a hold. */
static void a_missing_server_does_not_keep_a_lost_claim(void **state)
{
    (void)state;
    irx__majority m = leader_of(2);
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    m.led.term = 7;
    m.servers[0].missed = 5;
    m.servers[1].record.term = 9;
    m.op.id = m.servers[1].answered = 1;
    irx__majority_ask(&m, &(irx_op){.kind = IRX_OP_READ, .id = 2, .session = m.op.session}, 0,
                      asks);
    assert_int_equal(asks[1].kind, IRX_OP_RELEASE);
}

/* The leader died after its first publish, which one of the other two has. Is a claim sent to them? */
static bool claims_after(bool restart)
{
    irx__majority m = {.count = 3};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    irx_op op = {.kind = IRX_OP_READ, .session = {0, 9}, .hold_ns = 1000};
    irx_result result, answers[2] = {{.has_record = true}, {.has_record = true}};
    for (op.id = 1; op.id <= 2; op.id++) {
        irx__majority_ask(&m, &op, 0, asks);
        for (int i = 0; i < 2; i++) {
            answers[i].id = op.id;
            irx__majority_answer(&m, i, &answers[i], 0, &result);
        }
        answers[0].record = (irx_record){.term = 7, .value = {7, 1}};
        answers[1].epoch.lo = restart ? 1 : 0;
    }
    op.kind = IRX_OP_CLAIM;
    irx__majority_ask(&m, &op, 2000, asks);
    return asks[0].kind == IRX_OP_CLAIM;
}

static void a_store_that_only_missed_the_value_is_a_witness(void **state)
{
    (void)state;
    assert_true(claims_after(false));
    assert_false(claims_after(true));
}

static void a_leader_writes_as_itself_during_an_eviction(void **state)
{
    (void)state;
    irx__majority m = leader_of(3);
    const irx_id leader = m.op.session;
    const irx_op eviction = {.id = 1, .kind = IRX_OP_LEAVE, .session = {0, 4}};
    irx_op asks[IRX_MAJORITY_SERVERS_MAX];
    irx__majority_ask(&m, &eviction, 0, asks);
    m.writes = (irx_version){7, 1};
    for (int i = 0; i < m.count; i++) {
        assert_true(irx_id_equal(asks[i].session, eviction.session));
        assert_true(irx_id_equal(irx__majority_write(&m, i, m.writes).session, leader));
    }
    assert_int_equal(irx__majority_spread(&m), 07);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stamp_lies_between_the_terms_and_keeps_the_version),
        cmocka_unit_test(no_value_stays_none),
        cmocka_unit_test(a_store_that_was_replaced_stops_counting),
        cmocka_unit_test(only_a_term_that_was_led_deposes),
        cmocka_unit_test(a_missing_server_does_not_keep_a_lost_claim),
        cmocka_unit_test(a_store_that_only_missed_the_value_is_a_witness),
        cmocka_unit_test(a_leader_writes_as_itself_during_an_eviction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
