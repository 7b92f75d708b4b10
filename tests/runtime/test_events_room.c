/* What is kept when nobody takes events: the newest of each kind, and whole leaderships. */
#include "cmocka_all.h"
#include "runtime/events.h"

#include <string.h>

static irx__events queue;

static int setup(void **state)
{
    (void)state;
    return irx__events_init(&queue);
}

static int teardown(void **state)
{
    (void)state;
    irx__events_free(&queue);
    return 0;
}

static bool push(irx_event_kind kind)
{
    return irx__events_push(&queue, &(irx_event){.kind = kind});
}

static void push_term(irx_event_kind kind, uint64_t term)
{
    irx__events_push(&queue, &(irx_event){.kind = kind, .token.term = term});
}

static void push_role(irx_role previous, irx_role role)
{
    irx__events_push(&queue, &(irx_event){.kind = IRX_ROLE, .previous = previous, .role = role});
}

static irx_event take(void)
{
    irx_event *event;
    assert_int_equal(irx__events_take(&queue, &event, 0), 0);
    irx_event copy = *event;
    copy.data = NULL; /* gone with the event */
    irx_event_free(event);
    return copy;
}

static void expect_empty(void)
{
    irx_event *event = (irx_event *)1;
    assert_int_equal(irx__events_take(&queue, &event, 0), IRX_ETIMEOUT);
    assert_null(event);
}

/* Checks the grammar of what is left: elected before defeated, one defeated for each. */
static size_t expect_whole_leaderships(uint64_t *newest)
{
    irx_event *event;
    uint64_t open_term = 0;
    size_t count = 0;
    while (irx__events_take(&queue, &event, 0) == 0) {
        if (event->kind == IRX_ELECTED) {
            assert_int_equal(open_term, 0);
            open_term = event->token.term;
            assert_true(open_term > *newest);
            *newest = open_term;
            count++;
        } else if (event->kind == IRX_DRAINING || event->kind == IRX_DEFEATED) {
            assert_int_equal(event->token.term, open_term);
            if (event->kind == IRX_DEFEATED) {
                open_term = 0;
            }
        }
        irx_event_free(event);
    }
    return count;
}

/* The newest stay, the oldest of the same kind go; one warning tells how many, before anything
 * else. */
static void each_kind_keeps_its_newest(void **state)
{
    (void)state;
    push(IRX_STARTED);
    for (uint64_t i = 0; i < 100; i++) {
        irx_event event = {.kind = IRX_LEADER, .leader.term = i};
        irx__events_push(&queue, &event);
    }
    irx_event warning = take();
    assert_int_equal(warning.kind, IRX_WARNING);
    assert_int_equal(warning.error.code, IRX_EOVERFLOW);
    assert_non_null(strstr(warning.error.text, "92 events"));
    assert_int_equal(take().kind, IRX_STARTED);
    for (uint64_t i = 100 - IRX__EVENTS_KIND; i < 100; i++) {
        assert_int_equal(take().leader.term, i);
    }
    expect_empty();
    assert_int_equal(irx__events_dropped(&queue), 92);
}

/* It comes and goes: what it is now is told last. */
static void the_connection_keeps_its_newest(void **state)
{
    (void)state;
    for (int i = 0; i <= 100; i++) {
        irx_event event = {.kind = IRX_CONNECTED, .connected = i % 2 == 0};
        irx__events_push(&queue, &event);
    }
    assert_int_equal(take().kind, IRX_WARNING);
    for (int i = IRX__EVENTS_KIND; i > 0; i--) {
        irx_event event = take();
        assert_int_equal(event.kind, IRX_CONNECTED);
        assert_int_equal(event.connected, i % 2 == 1); /* the last: true */
    }
    expect_empty();
}

/* role(previous) of what is left still makes a chain. */
static void a_dropped_role_leaves_no_gap(void **state)
{
    (void)state;
    push_role(IRX_ROLE_STOPPED, IRX_ROLE_FOLLOWER);
    for (int i = 0; i < 50; i++) {
        push_role(IRX_ROLE_FOLLOWER, IRX_ROLE_CANDIDATE);
        push_role(IRX_ROLE_CANDIDATE, IRX_ROLE_FOLLOWER);
    }
    assert_int_equal(take().kind, IRX_WARNING);
    irx_role role = IRX_ROLE_STOPPED;
    for (int i = 0; i < IRX__EVENTS_KIND; i++) {
        irx_event event = take();
        assert_int_equal(event.previous, role);
        role = event.role;
    }
    assert_int_equal(role, IRX_ROLE_FOLLOWER);
    expect_empty();
}

static void an_unseen_leadership_is_dropped_whole(void **state)
{
    (void)state;
    push(IRX_STARTED);
    for (uint64_t term = 1; term <= 1000; term++) {
        push_term(IRX_ELECTED, term);
        if (term % 3 == 0) {
            push_term(IRX_DRAINING, term);
        }
        if (term < 1000) {
            push_term(IRX_DEFEATED, term);
        }
    }
    uint64_t newest = 0;
    size_t kept = expect_whole_leaderships(&newest);
    assert_true(kept >= 8);
    assert_int_equal(newest, 1000);
    assert_true(irx__events_dropped(&queue) > 1900);
}

static void endless_restarts_are_bounded(void **state)
{
    (void)state;
    for (int i = 0; i < 1000; i++) {
        push(IRX_STARTED);
        push(IRX_STOPPED);
    }
    for (int i = 0; i < 1000; i++) {
        push(IRX_STOPPED); /* starts that timed out */
    }
    push(IRX_STARTED);
    irx_event_kind last = IRX_STOPPED;
    irx_event *event;
    size_t count = 0;
    while (irx__events_take(&queue, &event, 0) == 0) {
        last = event->kind;
        count++;
        irx_event_free(event);
    }
    assert_int_equal(last, IRX_STARTED);
    assert_true(count <= IRX__EVENTS_LIFE + 1);
}

/* Room for one more event of life costs one leadership, else one life, else one start that timed
 * out. */
static void no_more_is_dropped_than_has_to_be(void **state)
{
    (void)state;
    push(IRX_STARTED);
    push(IRX_STOPPED);
    for (uint64_t term = 1; term <= IRX__EVENTS_LIFE / 2 - 1; term++) {
        push_term(IRX_ELECTED, term);
        push_term(IRX_DEFEATED, term);
    }
    assert_int_equal(irx__events_dropped(&queue), 0);
    push(IRX_STARTED);
    assert_int_equal(irx__events_dropped(&queue), 2);
    assert_int_equal(irx__events_count(&queue, IRX_STARTED), 2);
    while (irx__events_waiting(&queue)) {
        take();
    }
    uint64_t before = irx__events_dropped(&queue);
    for (int i = 0; i < IRX__EVENTS_LIFE / 2; i++) {
        push(IRX_STARTED);
        push(IRX_STOPPED);
    }
    push(IRX_STARTED);
    assert_int_equal(irx__events_dropped(&queue), before + 2);
    while (irx__events_waiting(&queue)) {
        take();
    }
    before = irx__events_dropped(&queue);
    for (int i = 0; i < IRX__EVENTS_LIFE + 1; i++) {
        push(IRX_STOPPED);
    }
    assert_int_equal(irx__events_dropped(&queue), before + 1);
}

/* One warning until the queue was empty, however much more is lost meanwhile. */
static void one_warning_per_overflow(void **state)
{
    (void)state;
    int warnings = 0;
    for (int round = 0; round < 3; round++) {
        for (int i = 0; i < 20; i++) {
            push(IRX_LEADER);
        }
        warnings += take().kind == IRX_WARNING;
    }
    assert_int_equal(warnings, 1);
    irx_event *event;
    while (irx__events_take(&queue, &event, 0) == 0) {
        irx_event_free(event);
    }
    for (int i = 0; i < 20; i++) {
        push(IRX_LEADER);
    }
    assert_int_equal(take().kind, IRX_WARNING);
}

static void a_shrunk_queue_keeps_the_same_events(void **state)
{
    (void)state;
    const irx_event_kind kinds[] = {IRX_ELECTED, IRX_ERROR, IRX_LOGIN, IRX_DEFEATED};
    irx__events whole, shrunk;
    assert_int_equal(irx__events_init(&whole), 0);
    assert_int_equal(irx__events_init(&shrunk), 0);
    irx__events_shrink(&shrunk);
    for (uint64_t count = 1; count < IRX__EVENTS_SLOTS; count++) {
        for (uint64_t i = 0; i < count; i++) {
            const irx_event event = {.kind = kinds[i % 4], .token.term = i};
            assert_int_equal(irx__events_push(&shrunk, &event), irx__events_push(&whole, &event));
        }
        for (irx_event *expected, *found; irx__events_take(&whole, &expected, 0) == 0;) {
            assert_int_equal(irx__events_take(&shrunk, &found, 0), 0);
            assert_int_equal(found->kind, expected->kind);
            assert_int_equal(found->token.term, expected->token.term);
            irx_event_free(expected);
            irx_event_free(found);
        }
        assert_false(irx__events_waiting(&shrunk));
    }
    assert_int_equal(shrunk.fresh, IRX__EVENTS_FEW);
    irx__events_free(&whole);
    irx__events_free(&shrunk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_shrunk_queue_keeps_the_same_events),
        cmocka_unit_test_setup_teardown(each_kind_keeps_its_newest, setup, teardown),
        cmocka_unit_test_setup_teardown(the_connection_keeps_its_newest, setup, teardown),
        cmocka_unit_test_setup_teardown(a_dropped_role_leaves_no_gap, setup, teardown),
        cmocka_unit_test_setup_teardown(an_unseen_leadership_is_dropped_whole, setup, teardown),
        cmocka_unit_test_setup_teardown(endless_restarts_are_bounded, setup, teardown),
        cmocka_unit_test_setup_teardown(no_more_is_dropped_than_has_to_be, setup, teardown),
        cmocka_unit_test_setup_teardown(one_warning_per_overflow, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
