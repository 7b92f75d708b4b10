/* Many members of one election in one process: they share statements and the member table. */
#include "postgres_peers.h"

enum { SEATS = 12 };

static peer *process;
static peer_seat *seats[SEATS];

static int sit(void **state)
{
    empty(state);
    process = open_peer("");
    for (int i = 0; i < SEATS; i++) {
        seats[i] = peer_sit(process, "billing", "a \"quoted\", \\ {label}");
    }
    return 0;
}

static int stand_up(void **state)
{
    (void)state;
    for (int i = 0; i < SEATS; i++) {
        peer_free(seats[i]);
    }
    peer_close(process);
    return 0;
}

static void submit_all(irx_op_kind kind, int from, int to)
{
    for (int i = from; i < to; i++) {
        const irx_op op = peer_op(seats[i], kind);
        peer_submit(seats[i], &op);
    }
}

static const char *count_rows(void)
{
    return postgres_server_say(server,
                               "SELECT count(*) FROM interrex_ledger, jsonb_object_keys(members)");
}

static void they_join_in_order_until_the_table_is_full(void **state)
{
    (void)state;
    submit_all(IRX_OP_JOIN, 0, SEATS);
    for (int i = 0; i < SEATS; i++) {
        const irx_result result = await_result(seats[i]);
        assert_int_equal(result.error_code, i < PEER_MEMBERS_MAX ? 0 : IRX_EFULL);
        assert_int_equal(result.join, i < PEER_MEMBERS_MAX ? i + 1 : 0);
    }
    /* The first one created the row. The others were written at once, so each sees all. */
    for (int i = 1; i < PEER_MEMBERS_MAX; i++) {
        const irx_seat *seat = &seats[i]->seat;
        assert_int_equal(seat->member_count, PEER_MEMBERS_MAX);
        assert_ptr_equal(seat->members, seats[1]->seat.members);
        assert_true(irx_id_equal(seat->members[i].session, seats[i]->session));
        assert_string_equal(seat->members[i].label, seat->label);
    }
}

static void those_that_return_keep_their_numbers(void **state)
{
    (void)state;
    assert_int_equal(peer_say(seats[0], IRX_OP_JOIN).join, 1);
    irx_op returns = peer_op(seats[2], IRX_OP_JOIN);
    returns.join = 40;
    seats[2]->seat.meta = "meta";
    seats[2]->seat.meta_length = 4;
    submit_all(IRX_OP_JOIN, 0, 2);
    peer_submit(seats[2], &returns);
    assert_int_equal(await_result(seats[0]).join, 1);
    assert_int_equal(await_result(seats[1]).join, 41);
    assert_int_equal(await_result(seats[2]).join, 40);
    const irx_seat *seat = &seats[0]->seat;
    assert_int_equal(seat->members[1].meta_length, 4);
    assert_memory_equal(seat->metas + seat->members[1].meta_at, "meta", 4);
    assert_int_equal(peer_say(seats[3], IRX_OP_JOIN).join, 42);
}

static void a_full_table_gives_up_a_row_without_a_presence(void **state)
{
    (void)state;
    irx_op absent = peer_op(seats[0], IRX_OP_JOIN);
    absent.process = (irx_id){0, 0};
    assert_int_equal(peer_do(seats[0], &absent).status, IRX_RESULT_OK);
    submit_all(IRX_OP_JOIN, 1, PEER_MEMBERS_MAX + 2);
    for (int i = 1; i < PEER_MEMBERS_MAX + 2; i++) {
        assert_int_equal(await_result(seats[i]).error_code, i <= PEER_MEMBERS_MAX ? 0 : IRX_EFULL);
    }
    assert_string_equal(count_rows(), "5");
}

static void they_join_after_the_row_was_deleted(void **state)
{
    (void)state;
    assert_int_equal(peer_say(seats[0], IRX_OP_JOIN).status, IRX_RESULT_OK);
    postgres_server_say(server, "DELETE FROM interrex_ledger");
    submit_all(IRX_OP_JOIN, 1, 4);
    for (int i = 1; i < 4; i++) {
        assert_int_equal(await_result(seats[i]).join, i);
    }
    assert_string_equal(count_rows(), "3");
}

static void they_leave_at_once_and_the_others_hear_of_it(void **state)
{
    (void)state;
    submit_all(IRX_OP_JOIN, 0, PEER_MEMBERS_MAX);
    await_result(seats[PEER_MEMBERS_MAX - 1]);
    const unsigned hints = seats[0]->hints;
    submit_all(IRX_OP_LEAVE, 1, PEER_MEMBERS_MAX);
    for (int i = 1; i < PEER_MEMBERS_MAX; i++) {
        assert_int_equal(await_result(seats[i]).status, IRX_RESULT_OK);
        assert_int_equal(seats[i]->seat.member_count, 1);
    }
    assert_string_equal(count_rows(), "1");
    assert_true(peer_wait(loop, &seats[0]->hints, hints + 1));
}

static void nothing_is_written_under_another_epoch(void **state)
{
    (void)state;
    assert_int_equal(peer_say(seats[0], IRX_OP_JOIN).status, IRX_RESULT_OK);
    const irx_op_kind kinds[] = {IRX_OP_JOIN, IRX_OP_LEAVE};
    for (int k = 0; k < 2; k++) {
        for (int i = 0; i < 3; i++) {
            irx_op op = peer_op(seats[i], kinds[k]);
            op.epoch.lo++;
            peer_submit(seats[i], &op);
        }
        for (int i = 0; i < 3; i++) {
            assert_int_equal(await_result(seats[i]).status, IRX_RESULT_EPOCH);
        }
        assert_string_equal(count_rows(), "1");
    }
}

static void readers_share_a_table_that_came_for_a_seat_that_has_left(void **state)
{
    (void)state;
    peer_seat *other = peer_sit(open_peer(""), "billing", "other");
    assert_int_equal(peer_say(seats[0], IRX_OP_READ).status, IRX_RESULT_ABSENT);
    assert_int_equal(peer_say(other, IRX_OP_JOIN).status, IRX_RESULT_OK);
    peer_run_ms(loop, 100); /* planning ends, so that the readings leave in the next iteration */
    submit_all(IRX_OP_READ, 0, SEATS);
    ev_invoke_pending(loop);
    peer_leave(seats[0]);
    for (int i = 1; i < SEATS; i++) {
        assert_int_equal(await_result(seats[i]).status, IRX_RESULT_ABSENT);
        assert_int_equal(seats[i]->seat.member_count, 1);
        assert_ptr_equal(seats[i]->seat.members, seats[1]->seat.members);
    }
    peer_end(other);
}

static void a_table_that_cannot_be_read_fails_every_reader(void **state)
{
    (void)state;
    assert_int_equal(peer_say(seats[0], IRX_OP_JOIN).status, IRX_RESULT_OK);
    postgres_server_say(server, "UPDATE interrex_ledger SET members = '{\"a\": \"b\"}',"
                                " members_version = members_version + 1");
    submit_all(IRX_OP_READ, 0, SEATS);
    for (int i = 0; i < SEATS; i++) {
        assert_int_equal(await_result(seats[i]).error_code, IRX_EFOREIGN);
    }
}

#define CROWD(name) cmocka_unit_test_setup_teardown(name, sit, stand_up)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CROWD(they_join_in_order_until_the_table_is_full),
        CROWD(those_that_return_keep_their_numbers),
        CROWD(a_full_table_gives_up_a_row_without_a_presence),
        CROWD(they_join_after_the_row_was_deleted),
        CROWD(they_leave_at_once_and_the_others_hear_of_it),
        CROWD(nothing_is_written_under_another_epoch),
        CROWD(readers_share_a_table_that_came_for_a_seat_that_has_left),
        CROWD(a_table_that_cannot_be_read_fails_every_reader),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
