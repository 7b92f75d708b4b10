/* A standby's routine READ runs no script while the leader only renews, and still reports everything
 * that a script would. Against a real server. */
#include "redis_pair.h"

#define KEY "interrex:{billing}"

static irx_record held;

static void renew(void)
{
    irx_op op = rig_renew(one, &held, held.beat + 1);
    assert_int_equal(rig_do(one, a, &op)->status, IRX_RESULT_OK);
    held = a->result.record;
}

/* A leads and has renewed since B last read. */
static void follow(void)
{
    irx_op join = rig_op(one, IRX_OP_JOIN, A);
    rig_do(one, a, &join);
    held = rig_take(one, a, A, IRX_TAKEOVER_FAST)->record;
    assert_true(rig_wait(two, &b->hints, 2)); /* of the subscription, and of the claim */
    read_as(two, b, B);
    renew();
}

static const irx_result *read_once(bool routine)
{
    irx_op op = rig_op(two, IRX_OP_READ, B);
    op.routine = routine;
    return rig_do(two, b, &op);
}

static const irx_result *poll_once(void)
{
    return read_once(true);
}

static long long commands_of_a_read(bool routine)
{
    const long long before = stat_of("total_commands_processed");
    assert_int_equal(read_once(routine)->status, IRX_RESULT_OK);
    return stat_of("total_commands_processed") - before - 1; /* the first INFO */
}

static void a_poll_that_finds_a_renewal_is_two_commands(void **state)
{
    (void)state;
    follow();
    assert_int_equal(commands_of_a_read(true), 2);
    assert_memory_equal(&b->result.record, &held, sizeof held);
}

/* A handover must not wait for a poll that is bound to fail. */
static void any_other_read_is_the_script_alone(void **state)
{
    (void)state;
    follow();
    assert_int_equal(commands_of_a_read(false), 5);
}

static void a_poll_shows_each_change_that_came_without_a_hint(void **state)
{
    static const char *const changes[] = {
        "HSET " KEY " presence_seen 0",
        "HSET " KEY " process 00000000000000030000000000000003",
        "HSET " KEY " list 2",
        "HSET " KEY " hold 42",
        "HSET " KEY " value_term 1 value_index 1 value first",
        "HSET " KEY " value_index 2 value second",
        "HSET " KEY " value_term 2 value third",
        "HINCRBY " KEY " term 1",
        "HSET " KEY " session 00000000000000030000000000000003",
    };
    (void)state;
    follow();
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        redis_server_say(server, changes[i]);
        redis_server_say(server, "HINCRBY " KEY " beat 1");
        const irx_record stored = read_as(one, a, A), seen = poll_once()->record;
        assert_memory_equal(&seen, &stored, sizeof seen);
    }
    irx_op join = rig_op(one, IRX_OP_JOIN, rig_id(7));
    rig_do(one, a, &join);
    redis_server_say(server, "HINCRBY " KEY " beat 1");
    poll_once();
    assert_int_equal(b->seat.member_count, 2);
}

static void without_a_renewal_the_epoch_is_checked(void **state)
{
    (void)state;
    follow();
    read_as(two, b, B);
    redis_server_say(server, "DEL interrex:store");
    assert_int_equal(poll_once()->status, IRX_RESULT_EPOCH);
}

static void without_a_renewal_a_replica_is_refused(void **state)
{
    (void)state;
    follow();
    read_as(two, b, B);
    redis_server_say(server, "REPLICAOF 127.0.0.1 1");
    const int code = poll_once()->error_code;
    redis_server_say(server, "REPLICAOF NO ONE");
    assert_int_equal(code, IRX_EUNAVAILABLE);
}

static void a_foreign_key_is_reported(void **state)
{
    (void)state;
    follow();
    redis_server_say(server, "SET " KEY ":members text");
    assert_int_equal(poll_once()->error_code, IRX_EFOREIGN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_poll_that_finds_a_renewal_is_two_commands),
        TEST(any_other_read_is_the_script_alone),
        TEST(a_poll_shows_each_change_that_came_without_a_hint),
        TEST(without_a_renewal_the_epoch_is_checked),
        TEST(without_a_renewal_a_replica_is_refused),
        TEST(a_foreign_key_is_reported),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
