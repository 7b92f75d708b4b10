/* Calls under faults: first each rule by itself, then all of them under faults drawn from a seed. */
#include "calls_world.h"

#include <stdlib.h>

#define A (&w.members[0])
#define B (&w.members[1])
#define C (&w.members[2])

enum { LONG_MS = 30000 };

static void expect(const call *c, int code, int runs)
{
    assert_int_equal(c->code, code);
    assert_int_equal(c->runs, runs);
}

static void lose(irx__frame_kind kind, int ms)
{
    w.lost_kinds = 1u << kind;
    run(ms);
    w.lost_kinds = 0;
}

static void a_call_whose_leader_dies_ends_promptly_and_is_not_repeated(void **state)
{
    (void)state;
    const call *c = ask(B, LONG_MS, LONG_MS);
    run(50);
    A->is_dead = true;
    elect(C);
    run(300);
    expect(c, IRX_EUNKNOWN, 1);
}

static void a_lost_request_and_a_lost_reply_are_recovered(void **state)
{
    (void)state;
    const irx__frame_kind kinds[] = {IRX__FRAME_REQUEST, IRX__FRAME_REPLY};
    for (size_t i = 0; i < 2; i++) {
        const call *c = ask(B, 0, LONG_MS);
        lose(kinds[i], 100);
        expect(c, OPEN, (int)i);
        run(2000);
        expect(c, 0, 1);
    }
}

static void a_leader_that_has_reconnected_is_probed_at_once(void **state)
{
    (void)state;
    const call *c = ask(B, 0, LONG_MS);
    lose(IRX__FRAME_REPLY, 50);
    B->leader.address.process = (irx_id){8, 8};
    run(50);
    expect(c, 0, 1);
}

static void other_replies_do_not_delay_a_probe_for_a_steady_lease(void **state)
{
    (void)state;
    w.is_steady = true;
    const call *c = ask(B, 0, LONG_MS);
    lose(IRX__FRAME_REPLY, 5000);
    for (int i = 0; i < 7; i++) {
        ask(B, 0, LONG_MS);
        run(100);
    }
    expect(c, 0, 1);
}

static void a_request_that_comes_after_its_refusal_does_not_start(void **state)
{
    (void)state;
    w.delay_ms = 1000;
    const call *c = ask(B, 0, LONG_MS);
    run(TICK_MS);
    w.delay_ms = 10;
    while (B->caller.first->request.id != 0) {
        run(TICK_MS);
    }
    B->leader = (irx__call_target){0};
    run(2000);
    expect(c, OPEN, 0);
}

/* Other callers, which take the places of earlier ones in what the leader remembers. */
static void crowd_out(size_t count)
{
    const irx__call_facts facts = facts_of(A);
    unsigned char id[IRX__FRAME_ID_SIZE];
    irx__frame_put_id(id, 0, 1);
    for (size_t i = 0; i < count; i++) {
        irx__callee_receive(
            &A->callee, &facts, (irx__call_address){.session = {9, i}},
            &(irx__call_frame){.kind = IRX__FRAME_PROBE, .data = id, .length = sizeof id});
    }
}

static void a_forgotten_reply_is_an_unknown_outcome(void **state)
{
    (void)state;
    for (size_t callers = 0; callers <= IRX__CALLERS_MAX; callers += IRX__CALLERS_MAX) {
        const call *c = ask(B, 0, LONG_MS);
        lose(IRX__FRAME_REPLY, 100);
        crowd_out(callers);
        A->callee.replies.first->deadline_ns = w.now_ns;
        run(2000);
        expect(c, IRX_EUNKNOWN, 1);
    }
    const call *later = ask(B, 0, LONG_MS);
    run(100);
    expect(later, 0, 1);
}

static void a_call_that_a_blocked_leader_never_took_moves_on(void **state)
{
    (void)state;
    A->is_blocked = true;
    const call *c = ask(B, 0, LONG_MS);
    run(100);
    end_term(A);
    elect(C);
    run(100);
    expect(c, 0, 1);
    assert_ptr_equal(c->callee, C);
}

static void requests_that_cross_or_follow_a_leaders_exit_move_on(void **state)
{
    (void)state;
    const call *crossing = ask(B, 0, LONG_MS);
    run(TICK_MS);
    end_term(A);
    A->is_silent = true;
    run(50);
    const call *following = ask(B, 0, LONG_MS);
    run(50);
    elect(C);
    run(100);
    expect(crossing, 0, 1);
    expect(following, 0, 1);
}

static void a_close_says_nothing_of_a_caller_that_it_leaves_out(void **state)
{
    (void)state;
    const call *c = ask(B, 0, LONG_MS);
    lose(IRX__FRAME_REPLY, 100);
    crowd_out(LETTER_MAX / IRX__FRAME_ENTRY_SIZE);
    end_term(A);
    A->is_silent = true;
    elect(C);
    run(1000);
    expect(c, IRX_EUNKNOWN, 1);
}

static void a_call_to_a_dead_leader_waits_for_the_next(void **state)
{
    (void)state;
    A->is_dead = true;
    const call *c = ask(B, 0, LONG_MS);
    run(1500);
    while (B->caller.first->request.id != 0) {
        run(TICK_MS);
    }
    elect(C);
    run(100);
    expect(c, 0, 1);
}

static void a_request_that_another_server_delivers_does_not_start(void **state)
{
    (void)state;
    w.miscounts = true;
    B->epoch = C->epoch = 1;
    const call *c = ask(B, 0, LONG_MS);
    run(100);
    end_term(A);
    elect(C);
    run(100);
    expect(c, 0, 1);
}

static void an_abort_and_a_timeout_reach_the_handler(void **state)
{
    (void)state;
    const call *cancelled = ask(B, LONG_MS, LONG_MS), *late = ask(C, LONG_MS, 500);
    run(50);
    C->is_dead = true;
    assert_true(irx__caller_cancel(&B->caller, cancelled->ticket));
    run(50);
    expect(cancelled, IRX_ECANCELLED, 1);
    assert_int_equal(cancelled->aborted, IRX_ECANCELLED);
    assert_int_equal(late->aborted, 0);
    run(500);
    assert_int_equal(late->aborted, IRX_ETIMEOUT);
}

/* ---- flow control ---------------------------------------------------------------------------- */

enum { BURST = 40, IN_WINDOW = 6 }; /* large frames */

static void burst(member *m, int duration_ms, int timeout_ms)
{
    for (int i = 0; i < BURST; i++) {
        ask(m, duration_ms, timeout_ms);
    }
}

static void expect_all(int code, int runs)
{
    for (const call *c = w.calls; c < w.calls + w.call_count; c++) {
        expect(c, code, runs);
    }
}

static void hold_replies(int timeout_ms)
{
    w.reply_length = LARGE;
    burst(B, 0, timeout_ms);
    lose(IRX__FRAME_PROBE, 100);
    assert_int_equal(A->callee.held_count, BURST - IN_WINDOW);
}

static void large_requests_wait_for_the_leaders_link_but_not_for_its_handlers(void **state)
{
    (void)state;
    w.request_length = LARGE;
    w.window = irx__window_size(16) / SCALE;
    A->read_ms = 20;
    burst(B, LONG_MS, LONG_MS);
    burst(C, LONG_MS, LONG_MS);
    run(3000);
    expect_all(OPEN, 1);
    assert_int_equal(A->backlog_max, 2 * IRX__MARKS);
}

static void large_replies_wait_for_a_caller_however_slow(void **state)
{
    (void)state;
    w.reply_length = LARGE;
    B->read_ms = 2000;
    burst(B, 0, LONG_MS);
    run(5000);
    assert_int_equal(A->callee.held_count, BURST - IN_WINDOW);
}

static void a_lost_mark_is_repeated(void **state)
{
    (void)state;
    hold_replies(LONG_MS);
    run(1000);
    expect_all(0, 1);
    assert_int_equal(B->backlog_max, IN_WINDOW);
}

static void held_requests_go_to_the_successor(void **state)
{
    (void)state;
    w.request_length = LARGE;
    A->is_silent = true;
    burst(B, 0, LONG_MS);
    run(100);
    elect(C);
    run(1000);
    expect(w.calls, IRX_EUNKNOWN, 0);
    expect(&w.calls[IN_WINDOW], 0, 1);
}

static void requests_that_the_store_refuses_do_not_fill_the_window(void **state)
{
    (void)state;
    w.request_length = LARGE;
    for (int i = 0; i < BURST; i++) {
        ask(B, 0, LONG_MS);
        w.loss_percent = 100;
        run(TICK_MS);
        const irx__call_facts facts = facts_of(B);
        assert_int_not_equal(B->caller.first->request.id, 0);
        irx__caller_unsent(&B->caller, &facts, B->caller.first->request.id, IRX_EAUTH);
    }
    expect_all(IRX_EAUTH, 0);
}

static void a_dead_caller_does_not_hold_up_a_handover(void **state)
{
    (void)state;
    hold_replies(LONG_MS);
    B->is_dead = true;
    run(3100);
    assert_int_equal(A->callee.open_count, 0);
    run(7000);
    assert_null(A->caller.windows.first);
}

static void held_replies_end_with_their_calls(void **state)
{
    (void)state;
    hold_replies(200);
    run(150);
    assert_int_equal(A->callee.open_count + A->callee.held_count, 0);
    assert_int_equal(B->backlog_max, IN_WINDOW);
}

static void held_replies_are_sent_when_a_term_ends_or_an_owner_leaves(void **state)
{
    for (int is_group = 0; is_group < 2; is_group++) {
        begin_world(state);
        A->term = is_group ? 0 : A->term;
        learn(B, A);
        hold_replies(LONG_MS);
        end_term(A);
        A->is_silent = true;
        run(100);
        expect_all(0, 1);
    }
}

static void a_slow_caller_does_not_lock_out_the_others(void **state)
{
    (void)state;
    w.reply_length = LARGE;
    B->read_ms = 2000;
    for (int i = 0; i < IRX_CALLS_MAX; i++) {
        ask(B, 0, LONG_MS);
    }
    run(50);
    burst(C, 0, LONG_MS);
    run(250);
    expect(&w.calls[w.call_count - 1], 0, 1);
}

/* ---- faults from a seed ---------------------------------------------------------------------- */

static void ask_for(int ms)
{
    for (; ms > 0; ms -= 20) {
        member *m = &w.members[draw(MEMBERS)];
        if (!m->is_dead && !m->is_silent && w.call_count < CALLS) {
            ask(m, (int)draw(draw(4) ? 20 : 600), 3000);
        }
        run(20);
    }
}

/* Members learn of the successor one by one. */
static member *succeed(const member *old)
{
    member *next = &w.members[(size_t)(old - w.members + 1) % MEMBERS];
    next->term = ++w.term;
    next->is_draining = next->is_dead = next->is_silent = next->is_blocked = false;
    learn(next, next);
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        ask_for((int)draw(60));
        learn(m, next);
    }
    return next;
}

static uint64_t seeds(void)
{
    const char *all = getenv("INTERREX_TESTS");
    return all && strcmp(all, "all") == 0 ? 2000 : 40;
}

/* The second half of the seeds has large frames, which fill the windows. */
static void take_seed(uint64_t seed)
{
    w.random = seed;
    if (seed > seeds()) {
        w.window = w.request_length = w.reply_length = LARGE;
    }
}

static void handovers_fail_no_call(void **state)
{
    for (uint64_t seed = 1; seed <= 2 * seeds(); seed++) {
        begin_world(state);
        take_seed(seed);
        w.delay_ms = (int)draw(50);
        member *leader = A;
        for (int round = 0; round < 4; round++) {
            ask_for((int)draw(400));
            leader->is_draining = true;
            while (leader->callee.open_count > 0) {
                ask_for(20);
            }
            end_term(leader);
            leader = succeed(leader);
        }
        run(3000);
        for (const call *c = w.calls; c < w.calls + w.call_count; c++) {
            expect(c, 0, 1);
        }
    }
}

static void no_fault_repeats_a_call_or_leaves_it_open(void **state)
{
    size_t answered = 0, unknown = 0;
    for (uint64_t seed = 1; seed <= 2 * seeds(); seed++) {
        begin_world(state);
        take_seed(seed);
        member *leader = A;
        for (int round = 0; round < 6; round++) {
            member *cut = &w.members[draw(MEMBERS)];
            const uint64_t connection = cut->connection;
            cut->connection = draw(2) ? 0 : connection;
            w.loss_percent = (unsigned)draw(30);
            w.late_percent = (unsigned)draw(10);
            const uint64_t fault = draw(5);
            leader->is_dead = fault == 0;
            leader->is_silent = fault == 1;
            leader->is_blocked = fault == 2;
            ask_for((int)draw(600));
            cut->connection = connection + 1;
            if (fault < 2) {
                leader->term = 0;
            } else if (fault < 4) {
                end_term(leader);
            }
            leader = fault < 4 ? succeed(leader) : leader;
        }
        run(3100);
        for (const call *c = w.calls; c < w.calls + w.call_count; c++) {
            assert_true(c->code != OPEN || c->caller->is_dead || c->caller->is_silent);
            answered += c->code == 0;
            unknown += c->code == IRX_EUNKNOWN;
        }
    }
    assert_true(unknown > 0 && answered > unknown);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_world, end_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_call_whose_leader_dies_ends_promptly_and_is_not_repeated),
        TEST(a_lost_request_and_a_lost_reply_are_recovered),
        TEST(a_leader_that_has_reconnected_is_probed_at_once),
        TEST(other_replies_do_not_delay_a_probe_for_a_steady_lease),
        TEST(a_request_that_comes_after_its_refusal_does_not_start),
        TEST(a_forgotten_reply_is_an_unknown_outcome),
        TEST(a_call_that_a_blocked_leader_never_took_moves_on),
        TEST(requests_that_cross_or_follow_a_leaders_exit_move_on),
        TEST(a_close_says_nothing_of_a_caller_that_it_leaves_out),
        TEST(a_call_to_a_dead_leader_waits_for_the_next),
        TEST(a_request_that_another_server_delivers_does_not_start),
        TEST(an_abort_and_a_timeout_reach_the_handler),
        TEST(large_requests_wait_for_the_leaders_link_but_not_for_its_handlers),
        TEST(large_replies_wait_for_a_caller_however_slow),
        TEST(a_lost_mark_is_repeated),
        TEST(held_requests_go_to_the_successor),
        TEST(requests_that_the_store_refuses_do_not_fill_the_window),
        TEST(a_dead_caller_does_not_hold_up_a_handover),
        TEST(held_replies_end_with_their_calls),
        TEST(held_replies_are_sent_when_a_term_ends_or_an_owner_leaves),
        TEST(a_slow_caller_does_not_lock_out_the_others),
        TEST(handovers_fail_no_call),
        TEST(no_fault_repeats_a_call_or_leaves_it_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
