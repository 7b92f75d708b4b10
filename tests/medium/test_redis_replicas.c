/* Operations that count once enough replicas have what they did. Against a real primary and its
 * replica, which stands still at times, as behind a network that is cut. */
#include "cmocka_all.h"
#include "medium/registry.h"
#include "redis_rig.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

static const irx_id A = {1, 1}, B = {2, 2};
static const char *const QUICK[] = {"--repl-diskless-sync-delay", "0", NULL};

static redis_server *primary;
static redis_server *replica;
static rig *r;
static rig_seat *seat;

static rig *open_as(const char *user, unsigned replicas)
{
    char url[120];
    snprintf(url, sizeof url, "redis://%s127.0.0.1:%d?replicas=%u", user,
             redis_server_port(primary), replicas);
    return rig_open(url, "interrex");
}

static int start(void **state)
{
    (void)state;
    primary = redis_server_start(QUICK);
    replica = redis_server_start(QUICK);
    redis_server_say(replica, "REPLICAOF 127.0.0.1 %d", redis_server_port(primary));
    r = open_as("", 1);
    for (int i = 0; !strstr(redis_server_say(primary, "INFO replication"), "state=online"); i++) {
        assert_true(i < 1000);
        rig_run_ms(r, 10);
    }
    seat = rig_attach(r, "billing", "host:1");
    rig_up_both(r);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    rig_detach(r, seat);
    rig_close(r);
    redis_server_stop(replica);
    redis_server_stop(primary);
    return 0;
}

/* An operation whose deadline is near. */
static void assert_unheard(const irx_op *op, irx_outcome outcome)
{
    irx_op hurried = *op;
    hurried.deadline_ns -= (RIG_WAIT_MS / 2 - 1000) * (int64_t)RIG_MS;
    assert_int_equal(rig_do(r, seat, &hurried)->status, outcome);
    rig_assert_says(&seat->why, IRX_EUNAVAILABLE, "0 replicas acknowledged the write, not 1");
}

static void what_no_replica_has_does_not_count(void **state)
{
    (void)state;
    const irx_result *taken = rig_take(r, seat, A, IRX_TAKEOVER_SAFE);
    assert_int_equal(taken->status, IRX_RESULT_OK);
    irx_record held = taken->record;
    irx_op renew = rig_renew(r, &held, held.beat + 1);

    redis_server_signal(replica, SIGSTOP);
    assert_unheard(&renew, IRX_RESULT_UNKNOWN);
    irx_op read = rig_op(r, IRX_OP_READ, A);
    assert_unheard(&read, IRX_RESULT_FAILED); /* it would confirm what may be lost */
    redis_server_signal(replica, SIGCONT);

    const irx_result *found = rig_do(r, seat, &read);
    assert_int_equal(found->status, IRX_RESULT_OK);
    assert_int_equal(found->record.beat, held.beat + 1);
}

/* Nor does a new connection vouch for what was done on an earlier one. */
static void nor_does_it_on_another_connection(void **state)
{
    (void)state;
    irx_op read = rig_op(r, IRX_OP_READ, A);
    redis_server_signal(replica, SIGSTOP);
    redis_server_say(primary, "SET other 1");
    assert_unheard(&read, IRX_RESULT_FAILED);
    redis_server_signal(replica, SIGCONT);
    assert_int_equal(rig_do(r, seat, &read)->status, IRX_RESULT_OK);
}

static void a_script_that_was_forgotten_is_loaded_all_the_same(void **state)
{
    (void)state;
    assert_string_equal(redis_server_say(primary, "SCRIPT FLUSH"), "OK");
    assert_int_equal(rig_take(r, seat, B, IRX_TAKEOVER_SAFE)->status, IRX_RESULT_OK);
    assert_int_equal(r->downs[IRX_CHANNEL_COMMAND], 0);
}

static void the_right_to_wait_is_missed_at_once(void **state)
{
    (void)state;
    rig_grant(primary, "");
    rig *other = open_as("interrex:password@", 1);
    assert_false(rig_up(other, IRX_CHANNEL_COMMAND));
    rig_assert_says(&other->why[IRX_CHANNEL_COMMAND], IRX_EAUTH, "'wait'");
    redis_server_say(primary, "ACL SETUSER interrex +wait");
    rig_up_both(other);
    rig_seat *theirs = rig_attach(other, "billing", "host:2");
    redis_server_say(primary, "ACL SETUSER interrex -wait");
    irx_op read = rig_op(other, IRX_OP_READ, A);
    assert_int_equal(rig_do(other, theirs, &read)->status, IRX_RESULT_FAILED);
    assert_int_equal(theirs->why.code, IRX_EAUTH);
    rig_detach(other, theirs);
    rig_close(other);
    other = open_as("interrex:password@", 0);
    rig_up_both(other);
    rig_close(other);
}

/* To Redis no time at all means for ever, and the connection would be of no use any more. */
static void a_deadline_that_is_near_blocks_nobody(void **state)
{
    (void)state;
    irx_op late = rig_op(r, IRX_OP_READ, A);
    late.deadline_ns -= (RIG_WAIT_MS / 2 - 1) * (int64_t)RIG_MS;
    redis_server_signal(replica, SIGSTOP);
    rig_do(r, seat, &late);
    irx_op read = rig_op(r, IRX_OP_READ, A);
    assert_unheard(&read, IRX_RESULT_FAILED);
    redis_server_signal(replica, SIGCONT);
}

/* For the sanitizers: the operation's own answer is here by then, and waits for the other one. */
static void a_connection_may_end_between_the_two_answers(void **state)
{
    (void)state;
    irx_op read = rig_op(r, IRX_OP_READ, A);
    redis_server_signal(replica, SIGSTOP);
    redis_server_say(primary, "SET other 2");
    rig_submit(r, seat, &read);
    rig_run_ms(r, 50);
    irx__medium_redis.disconnect(r->medium, IRX_CHANNEL_COMMAND);
    redis_server_signal(replica, SIGCONT);
    assert_true(rig_up(r, IRX_CHANNEL_COMMAND));
    read = rig_op(r, IRX_OP_READ, A);
    assert_int_equal(rig_do(r, seat, &read)->status, IRX_RESULT_OK);
}

static void a_replica_says_that_it_is_one(void **state)
{
    (void)state;
    char url[80];
    snprintf(url, sizeof url, "%s?replicas=1", redis_server_url(replica));
    rig *other = rig_open(url, "interrex");
    assert_false(rig_up(other, IRX_CHANNEL_COMMAND));
    rig_assert_says(&other->why[IRX_CHANNEL_COMMAND], IRX_EUNAVAILABLE, "the server is a replica");
    rig_close(other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_no_replica_has_does_not_count),
        cmocka_unit_test(nor_does_it_on_another_connection),
        cmocka_unit_test(a_script_that_was_forgotten_is_loaded_all_the_same),
        cmocka_unit_test(a_deadline_that_is_near_blocks_nobody),
        cmocka_unit_test(a_connection_may_end_between_the_two_answers),
        cmocka_unit_test(the_right_to_wait_is_missed_at_once),
        cmocka_unit_test(a_replica_says_that_it_is_one),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
