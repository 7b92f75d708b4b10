/* The life of a handle: every order of calls is legal, every start is a new session, and a leader
 * that goes makes room for the next. */
#include "bent.h"
#include "cmocka_all.h"
#include "handles.h"
#include "runtime/drive.h"

#include <string.h>

static void open_and_close(void **state)
{
    (void)state;
    for (int i = 0; i < 20; i++) {
        irx_election *e = open_election("memory:life", "x", NULL);
        irx_event *event;
        assert_int_equal(irx_election_next_event(e, &event, 0), IRX_ETIMEOUT); /* no warning */
        irx_election_close(e);
    }
    irx_election_work_end(NULL);
    irx_election_close(NULL);
}

static void before_a_start_nothing_is_known(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:life", "x", NULL);
    irx_status status;
    assert_int_equal(irx_election_status(e, &status), 0);
    assert_int_equal(status.role, IRX_ROLE_STOPPED);
    assert_true(irx_id_none(status.session));
    assert_true(irx_id_none(status.leader.session));
    assert_false(status.connected);
    assert_int_equal(status.token.term, 0);
    assert_int_equal(status.remaining_ms, 0);
    assert_false(irx_election_is_leader(e));
    assert_false(irx_election_check(e, 0, NULL));
    assert_int_equal(irx_election_work_begin(e, NULL), IRX_ENOTLEADER);
    assert_int_equal(irx_election_resign(e), IRX_ENOTLEADER);
    assert_int_equal(irx_election_transfer(e, (irx_id){1, 1}), IRX_ENOTLEADER);
    irx_election_work_end(e); /* without a beginning: harmless */
    irx_member_info *members;
    size_t count = 7;
    assert_int_equal(irx_election_members(e, &members, &count), 0);
    assert_int_equal(count, 0);
    irx_members_free(members);
    char *history;
    assert_int_equal(irx_election_history(e, &history), 0);
    assert_string_equal(history, "");
    irx_text_free(history);
    irx_election_close(e);
}

static void a_single_member_leads(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:life", "x", "label", "me", NULL);
    assert_int_equal(irx_election_start(e), 0);
    assert_int_equal(irx_election_start(e), 0);
    expect_event(e, IRX_STARTED);
    irx_event *elected = await_event(e, IRX_ELECTED);
    await_leading(e);
    irx_token token = {0}, again = {0};
    assert_true(irx_election_check(e, 0, &token));
    assert_true(irx_election_leads(e, 0, &again));
    assert_int_equal(token.term, elected->token.term);
    assert_true(irx_id_equal(token.incarnation, elected->token.incarnation));
    assert_int_equal(again.term, token.term);
    irx_event_free(elected);
    irx_status status;
    assert_int_equal(irx_election_status(e, &status), 0);
    assert_int_equal(status.role, IRX_ROLE_LEADER);
    assert_true(!irx_id_none(status.leader.session) &&
                irx_id_equal(status.leader.session, status.session));
    assert_string_equal(status.leader.label, "me");
    assert_int_equal(status.leader.term, token.term);
    assert_true(status.remaining_ms > 0 && status.remaining_ms <= 1500);
    assert_true(status.connected);
    assert_int_equal(status.guarantee, IRX_GUARANTEE_EXCLUSIVE);
    assert_int_equal(irx_election_guarantee(e), IRX_GUARANTEE_EXCLUSIVE);
    assert_false(irx_election_check(e, 1501, NULL));
    assert_false(irx_election_check(e, INT64_MAX, NULL));
    irx_election_close(e);
}

/* draining, defeated, stopped: in this order, with the reason, and nothing after. */
static void a_stop_tells_its_whole_story(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:life", "x", NULL);
    irx_election_start(e);
    await_leading(e);
    irx_event *elected = await_event(e, IRX_ELECTED);
    assert_int_equal(irx_election_stop(e), 0);
    assert_false(irx_election_is_leader(e)); /* at once */
    assert_int_equal(irx_election_stop(e), 0);
    static const irx_event_kind order[] = {IRX_DRAINING, IRX_DEFEATED, IRX_STOPPED};
    size_t next = 0;
    while (next < 3) {
        irx_event *event;
        assert_int_equal(irx_election_next_event(e, &event, PATIENCE_MS), 0);
        if (event->kind == IRX_DRAINING || event->kind == IRX_DEFEATED ||
            event->kind == IRX_STOPPED) {
            assert_int_equal(event->kind, order[next++]);
            if (event->kind != IRX_STOPPED) {
                assert_int_equal(event->reason, IRX_REASON_STOPPED);
                assert_int_equal(event->token.term, elected->token.term);
            }
        }
        irx_event_free(event);
    }
    irx_event *event;
    assert_int_equal(irx_election_next_event(e, &event, 50), IRX_ETIMEOUT);
    irx_event_free(elected);
    irx_status status;
    irx_election_status(e, &status);
    assert_int_equal(status.role, IRX_ROLE_STOPPED);
    irx_election_close(e);
}

static void a_role_is_told_with_the_one_before(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:life", "x", NULL);
    irx_election_start(e);
    await_leading(e);
    irx_election_stop(e);
    irx_role last = IRX_ROLE_STOPPED;
    do {
        irx_event *event = await_event(e, IRX_ROLE);
        assert_int_equal(event->previous, last);
        assert_int_not_equal(event->role, last);
        last = event->role;
        irx_event_free(event);
    } while (last != IRX_ROLE_STOPPED);
    irx_election_close(e);
}

static void a_stop_without_a_start_says_nothing(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:life", "x", NULL);
    assert_int_equal(irx_election_stop(e), 0);
    irx_event *event;
    assert_int_equal(irx_election_next_event(e, &event, 30), IRX_ETIMEOUT);
    irx_election_close(e);
}

/* Each start is somebody new, and every start that was asked for ends with its own STOPPED. */
static void a_restart_is_a_new_session(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:life", "x", NULL);
    irx_id before = {0, 0};
    uint64_t term = 0;
    for (int i = 0; i < 5; i++) {
        irx_election_start(e);
        await_leading(e);
        irx_status status;
        irx_election_status(e, &status);
        assert_false(irx_id_equal(status.session, before));
        assert_true(status.token.term > term);
        before = status.session;
        term = status.token.term;
        irx_election_stop(e);
        expect_event(e, IRX_STOPPED);
    }
    irx_election_close(e);
}

static void starts_and_stops_in_a_row_are_all_obeyed(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:life", "x", NULL);
    for (int i = 0; i < 10; i++) {
        irx_election_start(e);
        irx_election_stop(e);
    }
    int stopped = 0;
    while (stopped < 10) {
        expect_event(e, IRX_STOPPED);
        stopped++;
    }
    irx_election_start(e); /* the last word counts */
    await_leading(e);
    for (int i = 0; i < 1001; i++) {
        irx_election_stop(e);
        irx_election_start(e);
    }
    irx_election_stop(e);
    irx_status status;
    int64_t until_ms = now_ms() + PATIENCE_MS;
    do {
        sleep_ms(1);
        irx_election_status(e, &status);
    } while (status.role != IRX_ROLE_STOPPED && now_ms() < until_ms);
    sleep_ms(20);
    irx_election_status(e, &status);
    assert_int_equal(status.role, IRX_ROLE_STOPPED);
    assert_false(irx_election_is_leader(e));
    irx_election_close(e);
}

static void two_in_one_process_take_turns(void **state)
{
    (void)state;
    irx_election *a = open_election("memory:life", "x", "label", "a", NULL);
    irx_election *b = open_election("memory:life", "x", "label", "b", NULL);
    irx_election_start(a);
    await_leading(a);
    irx_election_start(b);
    await_following(b);
    assert_false(irx_election_is_leader(b));
    irx_status status;
    irx_election_status(b, &status);
    assert_string_equal(status.leader.label, "a");
    irx_election_stop(a);
    expect_event(a, IRX_STOPPED);
    await_leading(b);
    irx_election_start(a);
    await_following(a);
    irx_election_close(b); /* while leading */
    await_leading(a);
    irx_election_close(a);
}

/* A name, a namespace, a place: other elections where one of them differs. */
static void names_keep_elections_apart(void **state)
{
    (void)state;
    irx_election *list[] = {
        open_election("memory:life", "x", NULL),
        open_election("memory:life", "y", NULL),
        open_election("memory:other", "x", NULL),
        open_election("memory:life", "x", "namespace", "n", NULL),
    };
    for (int i = 0; i < 4; i++) {
        irx_election_start(list[i]);
    }
    for (int i = 0; i < 4; i++) {
        await_leading(list[i]);
    }
    for (int i = 0; i < 4; i++) {
        irx_election_close(list[i]);
    }
}

/* Another heartbeat is another connection to the same election, as another process would be. */
static void other_settings_still_contend(void **state)
{
    (void)state;
    irx_election *a = open_election("memory:life", "x", "heartbeat_ms", "50", NULL);
    irx_election *b = open_election("memory:life", "x", "heartbeat_ms", "60", NULL);
    irx_election_start(a);
    await_leading(a);
    irx_election_start(b);
    await_following(b);
    irx_election_close(a);
    await_leading(b);
    irx_election_close(b);
}

static void closing_in_any_state_is_legal(void **state)
{
    (void)state;
    irx_election *other = open_election("memory:life", "x", NULL);
    irx_election_start(other);
    await_leading(other);
    for (int i = 0; i < 30; i++) {
        irx_election *e = open_election("memory:life", i % 2 ? "x" : "y", NULL);
        irx_election_start(e);
        if (i % 3 == 0) {
            irx_election_stop(e);
        }
        if (i % 5 == 0) {
            sleep_ms(i % 7);
        }
        if (i % 4 == 0) {
            irx_election_start(e);
        }
        irx_election_close(e);
    }
    assert_true(irx_election_is_leader(other));
    irx_election_close(other);
}

static void an_observer_never_leads(void **state)
{
    (void)state;
    irx_election *observer = open_election("memory:life", "x", "candidate", "false", NULL);
    irx_election_start(observer);
    expect_event(observer, IRX_STARTED);
    irx_election *e = open_election("memory:life", "x", NULL);
    irx_election_start(e);
    await_leading(e);
    await_following(observer);
    irx_election_close(e);
    expect_event(observer, IRX_LEADER); /* nobody any more */
    sleep_ms(50);
    assert_false(irx_election_is_leader(observer));
    assert_true(no_event_waits(observer, IRX_ELECTED));
    irx_election_close(observer);
}

static void what_was_stays_readable(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:life", "x", "heartbeat_ms", "50", "timeout_ms", "5000",
                                    NULL); /* which a busy machine does not miss */
    irx_election_start(e);
    await_leading(e);
    irx_metrics metrics;
    int64_t until_ms = now_ms() + PATIENCE_MS;
    do {
        sleep_ms(5);
        assert_int_equal(irx_election_metrics(e, &metrics), 0);
    } while (metrics.renewals < 3 && now_ms() < until_ms);
    assert_true(metrics.renewals >= 3);
    irx_election_stop(e);
    expect_event(e, IRX_STOPPED);
    assert_int_equal(irx_election_metrics(e, &metrics), 0);
    assert_int_equal(metrics.elected, 1);
    assert_int_equal(metrics.defeated, 1);
    assert_int_equal(metrics.defeated_by[IRX_REASON_STOPPED], 1);
    assert_true(metrics.operations > metrics.renewals);
    assert_true(metrics.last_round_trip_ns > 0);
    assert_int_equal(metrics.failures, 0);
    char *history;
    assert_int_equal(irx_election_history(e, &history), 0);
    assert_non_null(strstr(history, "leads term"));
    irx_text_free(history);
    irx_election_close(e);
}

static void be_asked_to_close(irx_election *e)
{
    pthread_mutex_lock(&e->lock);
    e->close_asked = true;
    pthread_mutex_unlock(&e->lock);
    irx__drive_turn(e);
}

/* Its close need not wait until the limit for what is not under way. */
static void who_never_started_is_quiet_at_once(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:life", "x", NULL);
    on_loop(e, be_asked_to_close);
    assert_true(e->quiet);
    irx_election_close(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(open_and_close),
        cmocka_unit_test(before_a_start_nothing_is_known),
        cmocka_unit_test(a_single_member_leads),
        cmocka_unit_test(a_stop_tells_its_whole_story),
        cmocka_unit_test(a_role_is_told_with_the_one_before),
        cmocka_unit_test(a_stop_without_a_start_says_nothing),
        cmocka_unit_test(a_restart_is_a_new_session),
        cmocka_unit_test(starts_and_stops_in_a_row_are_all_obeyed),
        cmocka_unit_test(two_in_one_process_take_turns),
        cmocka_unit_test(names_keep_elections_apart),
        cmocka_unit_test(other_settings_still_contend),
        cmocka_unit_test(closing_in_any_state_is_legal),
        cmocka_unit_test(who_never_started_is_quiet_at_once),
        cmocka_unit_test(an_observer_never_leads),
        cmocka_unit_test(what_was_stays_readable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
