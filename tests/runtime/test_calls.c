/* Calls through the public C functions. The Node.js tests cover the backends and their faults. */
#include "cmocka_all.h"
#include "handles.h"

#include <string.h>

static irx_election *leader, *standby;

static int open_both(void **state)
{
    (void)state;
    leader = open_election("memory:", "calls", "timeout_ms", "60000", NULL);
    standby = open_election("memory:", "calls", "timeout_ms", "60000", NULL);
    assert_int_equal(irx_election_handle(leader, "echo", NULL), 0);
    assert_int_equal(irx_election_start(leader), 0);
    await_leading(leader);
    assert_int_equal(irx_election_start(standby), 0);
    return 0;
}

static int close_both(void **state)
{
    (void)state;
    irx_election_close(standby);
    irx_election_close(leader);
    return 0;
}

static uint64_t ask(const char *name, const void *data, size_t length)
{
    uint64_t ticket;
    const irx_call call = {.name = name, .data = data, .length = length};
    assert_int_equal(irx_election_ask(standby, &call, &ticket, NULL), 0);
    return ticket;
}

static uint64_t take_call(void)
{
    irx_event *event = await_event(leader, IRX_CALL);
    const uint64_t ticket = event->ticket;
    irx_event_free(event);
    return ticket;
}

static void expect_answer(uint64_t ticket, int code, const void *data, size_t length)
{
    irx_event *event = await_event(standby, IRX_ANSWERED);
    assert_int_equal(event->ticket, ticket);
    assert_int_equal(event->error.code, code);
    assert_int_equal(event->length, length);
    assert_memory_equal(length > 0 ? event->data : "", data, length);
    irx_event_free(event);
}

static void any_bytes_go_there_and_back(void **state)
{
    (void)state;
    const uint64_t ticket = ask("echo", "a\0b", 3);
    irx_event *call = await_event(leader, IRX_CALL);
    assert_string_equal(call->to, "echo");
    assert_string_equal(irx_event_key(call), "");
    assert_true(call->token.term > 0);
    assert_int_equal(
        irx_election_answer(leader, call->ticket, IRX_CALL_DONE, call->data, call->length), 0);
    assert_int_equal(irx_election_answer(leader, call->ticket, IRX_CALL_DONE, NULL, 0), IRX_ESTATE);
    irx_event_free(call);
    expect_answer(ticket, 0, "a\0b", 3);
}

static void a_declined_call_comes_again_and_a_failed_one_does_not(void **state)
{
    (void)state;
    const uint64_t ticket = ask("echo", NULL, 0);
    assert_int_equal(irx_election_answer(leader, take_call(), IRX_CALL_DECLINED, NULL, 0), 0);
    assert_int_equal(irx_election_answer(leader, take_call(), IRX_CALL_FAILED, "why", 3), 0);
    expect_answer(ticket, IRX_EHANDLER, "why", 3);
}

static void a_cancelled_call_is_leader_work_until_it_is_answered(void **state)
{
    (void)state;
    const uint64_t ticket = ask("echo", NULL, 0), running = take_call();
    assert_int_equal(irx_election_cancel(standby, ticket), 0);
    expect_answer(ticket, IRX_ECANCELLED, "", 0);
    assert_int_equal(irx_election_cancel(standby, ticket), IRX_ESTATE);
    expect_event(leader, IRX_ABORTED);
    assert_int_equal(irx_election_resign(leader), 0);
    expect_event(leader, IRX_DRAINING);
    uint64_t refreshed;
    assert_int_equal(irx_election_refresh_members(leader, &refreshed), 0);
    assert_int_equal(await_settled(leader, refreshed, NULL), 0);
    assert_true(irx_election_check(leader, 0, NULL));
    assert_int_equal(irx_election_answer(leader, running, IRX_CALL_DONE, NULL, 0), 0);
    expect_event(leader, IRX_DEFEATED);
}

static void handlers_are_found_by_their_whole_name(void **state)
{
    (void)state;
    static const char *const names[] = {"z", "ec", "echo2", "a"};
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(irx_election_handle(leader, names[i], NULL), 0);
    }
    assert_int_equal(irx_election_unhandle(leader, "echo"), 0);
    assert_int_equal(irx_election_unhandle(leader, "echo"), IRX_ESTATE);
    expect_answer(ask("echo", NULL, 0), IRX_ENOHANDLER, "", 0);
    for (size_t i = 0; i < 4; i++) {
        const uint64_t ticket = ask(names[i], NULL, 0);
        assert_int_equal(irx_election_answer(leader, take_call(), IRX_CALL_DONE, NULL, 0), 0);
        expect_answer(ticket, 0, "", 0);
    }
}

static void bad_calls_are_refused_and_open_ones_are_freed_by_a_close(void **state)
{
    (void)state;
    static char large[IRX_MESSAGE_MAX];
    const irx_call bad[] = {{0}, {.name = "a", .timeout_ms = -1}, {.name = "a", .length = 1}};
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(irx_election_ask(standby, &bad[i], NULL, NULL), IRX_ECONFIG);
    }
    const irx_call call = {
        .name = "echo", .data = large, .length = irx_election_call_max(standby) - 3};
    assert_int_equal(irx_election_ask(standby, &call, NULL, NULL), IRX_ETOOLARGE);
    ask("echo", large, call.length - 1);
    assert_int_equal(irx_election_answer(leader, take_call(), (irx_call_outcome)9, NULL, 0),
                     IRX_ECONFIG);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_both, close_both)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(any_bytes_go_there_and_back),
        TEST(a_declined_call_comes_again_and_a_failed_one_does_not),
        TEST(a_cancelled_call_is_leader_work_until_it_is_answered),
        TEST(handlers_are_found_by_their_whole_name),
        TEST(bad_calls_are_refused_and_open_ones_are_freed_by_a_close),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
