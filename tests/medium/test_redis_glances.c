/* The first standby's read of each renewal is one plain command, and a whole READ whenever that
 * shows anything unexpected. Against a real server. */
#include "redis_pair.h"

#define KEY "interrex:{billing}"

/* A holds the record, and B has read it. */
static irx_record follow(void)
{
    rig_take(one, a, A, IRX_TAKEOVER_FAST);
    return read_as(two, b, B);
}

static const irx_result *glance(void)
{
    irx_op op = rig_op(two, IRX_OP_READ, B);
    op.glance = op.beat_only = true;
    return rig_do(two, b, &op);
}

static void a_glance_is_one_command(void **state)
{
    (void)state;
    irx_record held = follow();
    irx_op renew = rig_renew(one, &held, held.beat + 1);
    rig_do(one, a, &renew);
    long long before = stat_of("total_commands_processed");
    assert_int_equal(glance()->status, IRX_RESULT_OK);
    assert_int_equal(stat_of("total_commands_processed") - before, 2); /* with the first INFO */
    held.beat++;
    assert_memory_equal(&b->result.record, &held, sizeof held);
}

static void a_glance_without_a_copy_reads_the_record(void **state)
{
    (void)state;
    rig_take(one, a, A, IRX_TAKEOVER_FAST);
    assert_true(irx_id_equal(glance()->record.session, A));
}

static void a_glance_shows_another_leadership_whole(void **state)
{
    (void)state;
    irx_record held = follow();
    irx_op claim = rig_claim(one, IRX_OP_CLAIM, A, &held);
    rig_do(one, a, &claim);
    assert_int_equal(glance()->record.term, held.term + 1);
    redis_server_say(server, "HSET " KEY " session 00000000000000030000000000000003");
    assert_true(irx_id_equal(glance()->record.session, (irx_id){3, 3}));
}

static void a_glance_reports_what_a_read_would(void **state)
{
    (void)state;
    follow();
    redis_server_say(server, "HSET " KEY " beat many");
    assert_int_equal(glance()->error_code, IRX_EFOREIGN);
    redis_server_say(server, "SET " KEY " text");
    assert_int_equal(glance()->error_code, IRX_EFOREIGN);
    redis_server_say(server, "DEL " KEY);
    assert_int_equal(glance()->status, IRX_RESULT_ABSENT);
    follow();
    redis_server_say(server, "FLUSHALL");
    assert_int_equal(glance()->status, IRX_RESULT_EPOCH);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_glance_is_one_command),
        TEST(a_glance_without_a_copy_reads_the_record),
        TEST(a_glance_shows_another_leadership_whole),
        TEST(a_glance_reports_what_a_read_would),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
