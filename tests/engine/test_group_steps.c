/* Steps of a group's member in situations that last too briefly for the simulator to meet them. */
#include "cmocka_all.h"
#include "partitions/group.h"

#define SECOND INT64_C(1000000000)

static void a_member_that_returns_beside_a_pending_rival_keeps_looking(void **state)
{
    (void)state;
    irx__peer peers[] = {
        {.session = {0, 1}, .has_card = true, .agrees = true, .is_present = true},
        {.session = {0, 2}, .has_card = true, .is_rival = true, .is_present = true},
    };
    peers[1].card.is_pending = true;
    irx__group group = {.peers = peers, .peer_count = 2, .is_admitted = true};
    irx__group_facts facts = {
        .now_ns = 100 * SECOND, .timeout_ns = SECOND, .session = {0, 1}, .is_connected = true};
    for (int step = 0; step < 3; step++) {
        irx__group_admit(&group, &facts);
        assert_true(group.is_admitted);
        group.last = facts;
        facts.read_ns = facts.now_ns += SECOND / 10;
    }
    peers[1].card.is_pending = false;
    irx__group_admit(&group, &facts);
    assert_false(group.is_admitted);
}

static void a_pending_rival_that_leads_does_not_stop_a_member_whose_row_is_not_back(void **state)
{
    (void)state;
    irx__peer rival = {.session = {0, 2}, .has_card = true, .is_rival = true, .is_present = true};
    rival.card.is_pending = true;
    irx__group group = {.peers = &rival, .peer_count = 1, .is_admitted = true};
    const irx__group_facts facts = {.now_ns = 100 * SECOND,
                                    .timeout_ns = SECOND,
                                    .session = {0, 1},
                                    .holder = rival.session,
                                    .is_holder_alive = true,
                                    .is_connected = true};
    irx__group_admit(&group, &facts);
    assert_true(group.is_admitted);
    rival.card.is_pending = false;
    irx__group_admit(&group, &facts);
    assert_false(group.is_admitted);
}

static void a_long_timeout_does_not_hide_a_handler_that_fails_slowly(void **state)
{
    (void)state;
    irx__set one = {0};
    irx__set_put(&one, 0, true);
    irx__group group = {.share = one};
    irx__group_facts facts = {.timeout_ns = 6 * SECOND, .leads = &one, .failing = &one};
    for (int second = 0; second <= 3; second++) {
        assert_false(irx__set_has(&group.card.declines, 0));
        facts.now_ns = (100 + second) * SECOND;
        irx__group_note_failures(&group, &facts);
    }
    assert_true(irx__set_has(&group.card.declines, 0));
}

static void a_steady_timeout_does_not_lengthen_the_waits_that_protect_no_lease(void **state)
{
    (void)state;
    const irx__set none = {0};
    irx__group group = {.is_admitted = true, .prefers_newest = true, .card.waits = true};
    irx__group_facts facts = {.heartbeat_ns = SECOND,
                              .timeout_ns = 15 * SECOND,
                              .reconnect_ns = SECOND,
                              .is_connected = true,
                              .leads = &none,
                              .failing = &none};
    group.asked_ns = 100 * SECOND;
    for (int second = 0; second <= 30; second++) {
        assert_true(group.card.waits);
        facts.now_ns = (100 + second) * SECOND;
        irx__group_advance(&group, &facts);
        assert_int_equal(group.card.is_busy, second >= 1);
    }
    assert_false(group.card.waits);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_that_returns_beside_a_pending_rival_keeps_looking),
        cmocka_unit_test(a_pending_rival_that_leads_does_not_stop_a_member_whose_row_is_not_back),
        cmocka_unit_test(a_long_timeout_does_not_hide_a_handler_that_fails_slowly),
        cmocka_unit_test(a_steady_timeout_does_not_lengthen_the_waits_that_protect_no_lease),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
