/* What a Redis server refuses, and what it holds that is not ours: nothing of it is applied, and
 * each is told with what to do about it. */
#include "medium/registry.h"
#include "redis_lone.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

/* ---- the server refuses ---------------------------------------------------------------------- */

/* Nothing of a refused operation may be left behind, however many keys it would have written. */
static void without_memory_nothing_is_applied(void **state)
{
    (void)state;
    irx_record held = *lead();
    char before[4096];
    redis_server_say(server, "CONFIG SET maxmemory 1");
    strcpy(before, redis_server_say(server, "HGETALL interrex:{billing}"));
    renew(&held, 1);
    assert_told(IRX_RESULT_FAILED, IRX_EFULL, "maxmemory");
    irx_op op = rig_op(r, IRX_OP_JOIN, A);
    rig_do(r, seat, &op);
    assert_told(IRX_RESULT_FAILED, IRX_EFULL, "maxmemory");
    op = rig_claim(r, IRX_OP_CLAIM, A, &held);
    rig_do(r, seat, &op);
    assert_told(IRX_RESULT_FAILED, IRX_EFULL, "maxmemory");
    op = rig_renew(r, &held, 0);
    op.kind = IRX_OP_RELEASE;
    op.leave = true;
    rig_do(r, seat, &op);
    assert_told(IRX_RESULT_FAILED, IRX_EFULL, "maxmemory");
    publish(&held, "too much");
    assert_told(IRX_RESULT_FAILED, IRX_EFULL, "maxmemory");
    assert_null(seat->seat.value);
    assert_string_equal(redis_server_say(server, "HGETALL interrex:{billing}"), before);
    assert_string_equal(redis_server_say(server, "EXISTS interrex:{billing}:members"), "0");
    redis_server_say(server, "CONFIG SET maxmemory 0");
    assert_int_equal(renew(&held, 1), IRX_RESULT_OK);
}

static void a_policy_that_drops_our_keys_is_warned_of_once(void **state)
{
    (void)state;
    redis_server_say(server, "CONFIG SET maxmemory-policy allkeys-lru");
    assert_true(rig_up(r, IRX_CHANNEL_COMMAND)); /* without a limit nothing is dropped */
    assert_int_equal(r->warnings, 0);
    redis_server_say(server, "CONFIG SET maxmemory 100mb");
    assert_true(rig_up(r, IRX_CHANNEL_COMMAND));
    assert_int_equal(r->warnings, 1);
    assert_non_null(strstr(r->warning.text, "allkeys-lru"));
    assert_true(rig_up(r, IRX_CHANNEL_COMMAND));
    assert_int_equal(r->warnings, 1);
}

static void too_few_replicas_refuse_writes(void **state)
{
    (void)state;
    irx_record held = *lead();
    redis_server_say(server, "CONFIG SET min-replicas-to-write 1");
    renew(&held, 1);
    assert_told(IRX_RESULT_FAILED, IRX_EUNAVAILABLE, "min-replicas-to-write");
    redis_server_say(server, "CONFIG SET min-replicas-to-write 0");
    assert_int_equal(renew(&held, 1), IRX_RESULT_OK);
}

static void a_server_that_can_not_save_refuses_writes(void **state)
{
    (void)state;
    irx_record held = *lead();
    /* Saving into a directory that is gone. */
    char command[128];
    snprintf(command, sizeof command, "%s/gone", redis_server_directory(server));
    redis_server_say(server, "CONFIG SET save %s", "3600 1");
    snprintf(command, sizeof command, "mkdir %s/gone", redis_server_directory(server));
    assert_int_equal(system(command), 0);
    redis_server_say(server, "CONFIG SET dir %s/gone", redis_server_directory(server));
    snprintf(command, sizeof command, "rmdir %s/gone", redis_server_directory(server));
    assert_int_equal(system(command), 0);
    redis_server_say(server, "BGSAVE");
    for (int i = 0; i < 500 && !strstr(redis_server_say(server, "INFO persistence"),
                                       "rdb_last_bgsave_status:err");
         i++) {
        rig_run_ms(r, 10);
    }
    renew(&held, 1);
    assert_told(IRX_RESULT_FAILED, IRX_EUNAVAILABLE, "cannot save to disk");
    redis_server_say(server, "CONFIG SET save %s", "");
    assert_int_equal(renew(&held, 1), IRX_RESULT_OK);
}

/* The server waits 1 ms before each key that it loads, so that there is time to ask. */
static void a_server_that_is_loading_is_unavailable(void **state)
{
    (void)state;
    const char *const slow[] = {"--key-load-delay", "1000",
                                "--loading-process-events-interval-bytes", "1024", NULL};
    redis_server_stop(server);
    server = redis_server_start(slow);
    rig *other = rig_open(redis_server_url(server), "interrex");
    redis_server_say(server, "DEBUG POPULATE 2000 x 10");
    redis_server_say(server, "SAVE");
    redis_server_kill(server);
    redis_server_restart(server, false);
    assert_false(rig_up(other, IRX_CHANNEL_COMMAND));
    assert_int_equal(other->why[IRX_CHANNEL_COMMAND].code, IRX_EUNAVAILABLE);
    assert_non_null(strstr(other->why[IRX_CHANNEL_COMMAND].text, "loading its data"));
    for (int i = 0; i < 1000 && !rig_up(other, IRX_CHANNEL_COMMAND); i++) {
        rig_run_ms(other, 10);
    }
    assert_true(other->up[IRX_CHANNEL_COMMAND]);
    rig_close(other);
}

static void somebody_elses_endless_script_is_unavailable(void **state)
{
    (void)state;
    irx_record held = *lead();
    redis_server_say(server, "CONFIG SET busy-reply-threshold 1");
    pid_t child = fork();
    if (child == 0) {
        redis_server_say(server, "EVAL %s 0", "while true do end");
        _exit(0);
    }
    for (int i = 0; i < 500; i++) {
        if (strstr(redis_server_say(server, "PING"), "-BUSY")) {
            break;
        }
        rig_run_ms(r, 10);
    }
    renew(&held, 1);
    assert_told(IRX_RESULT_FAILED, IRX_EUNAVAILABLE, "SCRIPT KILL");
    assert_false(rig_up(r, IRX_CHANNEL_COMMAND));
    assert_down(IRX_CHANNEL_COMMAND, IRX_EUNAVAILABLE, "SCRIPT KILL");
    redis_server_say(server, "SCRIPT KILL");
    assert_int_equal(waitpid(child, NULL, 0), child);
    assert_true(rig_up(r, IRX_CHANNEL_COMMAND));
    assert_int_equal(renew(&held, 1), IRX_RESULT_OK);
}

/* ---- foreign shapes -------------------------------------------------------------------------- */

static void assert_foreign(const char *words)
{
    static const irx_op_kind kinds[] = {IRX_OP_READ,   IRX_OP_JOIN,    IRX_OP_RENEW, IRX_OP_CLAIM,
                                        IRX_OP_STRIKE, IRX_OP_PUBLISH, IRX_OP_FORGET};
    irx_record nothing;
    memset(&nothing, 0, sizeof nothing);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        irx_op op = rig_claim(r, kinds[i], A, &nothing);
        rig_do(r, seat, &op);
        assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, words);
    }
}

static void a_record_of_another_type_is_foreign_and_left_alone(void **state)
{
    (void)state;
    rig_up_both(r);
    redis_server_say(server, "SET interrex:{billing} theirs");
    assert_foreign("\"interrex:{billing}\" is not an Interrex key: it is not a hash");
    assert_string_equal(redis_server_say(server, "GET interrex:{billing}"), "theirs");
    redis_server_say(server, "DEL interrex:{billing}");
    redis_server_say(server, "HSET interrex:{billing} theirs 1");
    assert_foreign("it has no field \"format\"");
    assert_string_equal(redis_server_say(server, "HGETALL interrex:{billing}"), "theirs 1");
}

static void a_field_that_makes_no_sense_is_foreign_and_named(void **state)
{
    (void)state;
    static const char *const bad[][2] = {
        {"format", "0"},          {"incarnation", "xyz"}, {"term", "9007199254740992"},
        {"term", "-1"},           {"session", "12"},      {"process", "zz"},
        {"beat", "1e3"},          {"hold", "soon"},       {"protocol", "raft"},
        {"takeover", "hostile"},  {"epoch", ""},          {"successor", "me"},
        {"presence_seen", "yes"}, {"value_term", "old"},  {"value_index", "new"},
        {"list", "long"},         {"voters", "all"},
    };
    irx_record held = *lead();
    assert_int_equal(publish(&held, "value"), IRX_RESULT_OK);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        char good[128];
        char words[64];
        strcpy(good, redis_server_say(server, "HGET interrex:{billing} %s", bad[i][0]));
        redis_server_say(server, "HSET interrex:{billing} %s %s", bad[i][0], bad[i][1]);
        snprintf(words, sizeof words, "field \"%s\" is \"%s\"", bad[i][0], bad[i][1]);
        irx__medium_redis.disconnect(r->medium, IRX_CHANNEL_COMMAND); /* nothing known any more */
        assert_true(rig_up(r, IRX_CHANNEL_COMMAND));
        read_record();
        assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, words);
        if (good[0] == '\0') { /* which %s would leave out */
            redis_server_say(server, "HSET interrex:{billing} %s %b", bad[i][0], "", (size_t)0);
        } else {
            redis_server_say(server, "HSET interrex:{billing} %s %s", bad[i][0], good);
        }
    }
    redis_server_say(server, "HDEL interrex:{billing} hold");
    read_record();
    assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, "it has no field \"hold\"");
    assert_int_equal(renew(&held, 1), IRX_RESULT_OK); /* which writes it anew */
}

/* As of before there was a value: nothing that writes may take it for its own. */
static void a_record_that_lacks_a_field_is_not_ours(void **state)
{
    (void)state;
    static const char *const fields[] = {"value_term", "value_index", "list", "voters"};
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        char words[64];
        char before[2048];
        redis_server_say(server, "FLUSHALL");
        irx_record held = *lead();
        snprintf(words, sizeof words, "it has no field \"%s\"", fields[i]);
        redis_server_say(server, "HDEL interrex:{billing} %s", fields[i]);
        strcpy(before, redis_server_say(server, "HGETALL interrex:{billing}"));
        read_record();
        assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, words);
        if (strcmp(fields[i], "voters") != 0) { /* which a renewal does not look at */
            renew(&held, 1);
            assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, words);
        }
        publish(&held, "value");
        assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, words);
        irx_op op = rig_claim(r, IRX_OP_CLAIM, A, &held);
        rig_do(r, seat, &op);
        assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, words);
        op = rig_renew(r, &held, 0);
        op.kind = IRX_OP_RELEASE;
        rig_do(r, seat, &op);
        assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, words);
        assert_string_equal(redis_server_say(server, "HGETALL interrex:{billing}"), before);
    }
}

/* A version that promises a value, and bytes that are none. */
static void a_value_that_is_not_there_is_foreign(void **state)
{
    (void)state;
    irx_record held = *lead();
    redis_server_say(server, "HSET interrex:{billing} value_term 9 value_index 1");
    read_record();
    assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, "it has no field \"value\"");
    char *large = malloc(IRX_VALUE_MAX + 1);
    memset(large, 'x', IRX_VALUE_MAX + 1);
    redis_server_say(server, "HSET interrex:{billing} value %b", large, (size_t)IRX_VALUE_MAX + 1);
    read_record();
    assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, "field \"value\" is \"xxxx");
    free(large);
    assert_null(seat->seat.value);
    assert_int_equal(publish(&held, "ours"), IRX_RESULT_OK); /* which writes it anew */
    assert_int_equal(read_record(), IRX_RESULT_OK);
}

static void a_member_table_of_another_shape_is_foreign(void **state)
{
    (void)state;
    rig_up_both(r);
    redis_server_say(server, "HSET interrex:{billing}:members nobody 1 #version 7");
    read_record();
    assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, "interrex:{billing}:members");
    redis_server_say(server, "DEL interrex:{billing}:members");
    redis_server_say(server, "HSET interrex:{billing}:members %s %s #version 8",
                     "00000000000000010000000000000001", "1\xc2\xa0- 1 label");
    read_record();
    assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, "interrex:{billing}:members");
    redis_server_say(server, "DEL interrex:{billing}:members");
    redis_server_say(server, "SET interrex:{billing}:members theirs");
    read_record();
    assert_told(IRX_RESULT_FAILED, IRX_EFOREIGN, "it is not a hash");
}

static void an_identity_of_another_shape_refuses_the_connection(void **state)
{
    (void)state;
    redis_server_say(server, "SET interrex:store theirs");
    assert_false(rig_up(r, IRX_CHANNEL_COMMAND));
    assert_down(IRX_CHANNEL_COMMAND, IRX_EFOREIGN, "\"interrex:store\"");
    assert_string_equal(redis_server_say(server, "GET interrex:store"), "theirs");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(without_memory_nothing_is_applied),
        TEST(a_policy_that_drops_our_keys_is_warned_of_once),
        TEST(too_few_replicas_refuse_writes),
        TEST(a_server_that_can_not_save_refuses_writes),
        TEST(a_server_that_is_loading_is_unavailable),
        TEST(somebody_elses_endless_script_is_unavailable),
        TEST(a_record_of_another_type_is_foreign_and_left_alone),
        TEST(a_field_that_makes_no_sense_is_foreign_and_named),
        TEST(a_record_that_lacks_a_field_is_not_ours),
        TEST(a_value_that_is_not_there_is_foreign),
        TEST(a_member_table_of_another_shape_is_foreign),
        TEST(an_identity_of_another_shape_refuses_the_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
