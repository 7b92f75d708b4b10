/* A large member table travels as changes, and the copies still equal the stored table. Against a
 * real server. */
#include "redis_pair.h"

#include <hiredis/hiredis.h>
#include <stdio.h>

#define MEMBERS "interrex:{billing}:members"
#define LOG "interrex:{billing}:log"

enum { MOST = 200, SIBLINGS = 10 };

static redisContext *client;
static rig_seat *siblings[SIBLINGS]; /* further seats of rig `two` */
static uint64_t random_state;

static unsigned draw(unsigned below)
{
    random_state = random_state * 6364136223846793005U + 1442695040888963407U;
    return (unsigned)(random_state >> 33) % below;
}

static int open_all(void **state)
{
    rig_max_members = MOST;
    open_both(state);
    for (int i = 0; i < SIBLINGS; i++) {
        siblings[i] = rig_attach(two, "billing", "sibling");
    }
    client = redisConnect("127.0.0.1", redis_server_port(server));
    return client->err;
}

static int close_all(void **state)
{
    redisFree(client);
    for (int i = 0; i < SIBLINGS; i++) {
        rig_detach(two, siblings[i]);
    }
    return close_both(state);
}

static irx_outcome perform(rig *r, rig_seat *seat, irx_op_kind kind, uint64_t member)
{
    irx_op op = rig_op(r, kind, rig_id(member));
    return rig_do(r, seat, &op)->status;
}

static void fill(uint64_t first, uint64_t count)
{
    for (uint64_t member = first; member < first + count; member++) {
        assert_int_equal(perform(one, a, IRX_OP_JOIN, member), IRX_RESULT_OK);
    }
}

static long long calls_of(const char *command)
{
    char name[48];
    snprintf(name, sizeof name, "cmdstat_%s:calls=", command);
    redisReply *reply = redisCommand(client, "INFO commandstats");
    const char *found = strstr(reply->str, name);
    const long long calls = found ? strtoll(found + strlen(name), NULL, 10) : 0;
    freeReplyObject(reply);
    return calls;
}

static void assert_is_stored(const irx_seat *seat, const irx_member *row, const redisReply *table)
{
    char session[33], process[33] = "-", text[512];
    irx_id_print(row->session, session);
    if (!irx_id_none(row->process)) {
        irx_id_print(row->process, process);
    }
    snprintf(text, sizeof text, "%llu %s %d %s%s%.*s", (unsigned long long)row->join, process,
             row->candidate, row->label, row->meta_length > 0 ? "\n" : "", (int)row->meta_length,
             row->meta_length > 0 ? seat->metas + row->meta_at : "");
    for (size_t i = 0; i < table->elements; i += 2) {
        if (strcmp(table->element[i]->str, session) == 0) {
            assert_string_equal(table->element[i + 1]->str, text);
            return;
        }
    }
    fail_msg("%s is not stored", session);
}

static void assert_current(const rig_seat *of)
{
    const irx_seat *seat = &of->seat;
    redisReply *table = redisCommand(client, "HGETALL " MEMBERS);
    assert_int_equal(seat->member_count, table->elements > 0 ? table->elements / 2 - 2 : 0);
    for (size_t i = 0; i < seat->member_count; i++) {
        assert_true(i == 0 || seat->members[i - 1].join < seat->members[i].join);
        assert_is_stored(seat, &seat->members[i], table);
    }
    freeReplyObject(table);
}

/* Returns how many whole tables the server read for it. */
static long long catch_up(rig *r, rig_seat *seat)
{
    const long long before = calls_of("hgetall");
    assert_int_not_equal(perform(r, seat, IRX_OP_READ, 1), IRX_RESULT_FAILED);
    const long long whole = calls_of("hgetall") - before;
    assert_current(seat);
    return whole;
}

/* Writes or removes a row with a new version, and no entry in the log. */
static void write_as_old_release(uint64_t member, bool joins)
{
    static const char script[] =
        "local time = redis.call('TIME') "
        "local last = redis.call('HGET', KEYS[1], '#version') or 0 "
        "local version = string.format('%.0f', math.max(time[1] * 1e6 + time[2], last + 1)) "
        "local join = redis.call('HINCRBY', KEYS[1], '#joins', 1) "
        "if ARGV[2] == '1' then redis.call('HSET', KEYS[1], ARGV[1], join .. ' - 1 old') "
        "else redis.call('HDEL', KEYS[1], ARGV[1]) end "
        "return redis.call('HSET', KEYS[1], '#version', version)";
    char session[33];
    irx_id_print(rig_id(member), session);
    redisReply *reply = redisCommand(client, "EVAL %s 1 " MEMBERS " %s %d", script, session, joins);
    assert_int_equal(reply->type, REDIS_REPLY_INTEGER);
    freeReplyObject(reply);
}

static void reconnect(rig *r)
{
    assert_true(rig_up(r, IRX_CHANNEL_COMMAND));
}

static void only_changed_rows_travel_also_after_a_reconnect(void **state)
{
    (void)state;
    fill(1, 40);
    assert_int_equal(catch_up(two, b), 1);
    fill(41, 100); /* several pages of the log */
    perform(one, a, IRX_OP_LEAVE, 7);
    assert_int_equal(catch_up(two, b), 0);
    perform(one, a, IRX_OP_LEAVE, 8);
    reconnect(two);
    assert_int_equal(catch_up(two, b), 0);
    assert_int_equal(catch_up(two, siblings[0]), 0);
    assert_ptr_equal(siblings[0]->seat.members, b->seat.members);
}

static void every_kind_of_removal_is_logged(void **state)
{
    (void)state;
    fill(1, 20);
    for (uint64_t member = 21; member <= 40; member++) {
        perform(two, b, IRX_OP_JOIN, member);
    }
    irx_record held = rig_take(one, a, rig_id(1), IRX_TAKEOVER_FAST)->record;
    irx_op op = rig_renew(one, &held, 0);
    op.kind = IRX_OP_RELEASE;
    op.leave = true;
    rig_do(one, a, &op);
    assert_int_equal(catch_up(two, b), 0);
    assert_int_equal(b->seat.member_count, 39);

    held = rig_take(one, a, rig_id(2), IRX_TAKEOVER_FAST)->record;
    rig_vanish(one, server);
    op = rig_claim(two, IRX_OP_CLAIM_IF_GONE, rig_id(21), &held);
    rig_do(two, b, &op);
    assert_int_equal(catch_up(two, b), 0);
    assert_int_equal(b->seat.member_count, 38);

    perform(one, a, IRX_OP_STRIKE, 21);
    assert_int_equal(catch_up(two, b), 0);
    assert_int_equal(b->seat.member_count, 20);
}

static void pipelined_requests_fetch_each_row_once(void **state)
{
    (void)state;
    fill(1, 100);
    const long long whole = calls_of("hgetall");
    for (int i = 0; i < SIBLINGS; i++) {
        irx_op op = rig_op(two, IRX_OP_JOIN, rig_id(101 + (uint64_t)i));
        rig_submit(two, siblings[i], &op);
    }
    assert_true(rig_wait(two, &siblings[SIBLINGS - 1]->results, 1));
    assert_int_equal(calls_of("hgetall") - whole, 1);
    for (int i = 0; i < SIBLINGS; i++) {
        assert_int_equal(siblings[i]->seat.member_count, 101 + i);
    }
}

/* Each subscription would make all of them read. */
static void the_seats_of_an_election_share_one_subscription(void **state)
{
    (void)state;
    for (unsigned round = 1; round <= 2; round++) {
        rig_say(one, a, 0, "behind every confirmation");
        assert_true(rig_wait(one, &a->messages, round));
        assert_true(rig_wait(two, &siblings[0]->messages, round));
        assert_int_equal(b->hints, round);
        assert_true(rig_up(two, IRX_CHANNEL_PRESENCE));
    }
}

static void a_change_by_an_old_release_brings_the_whole_table(void **state)
{
    (void)state;
    fill(1, 20);
    catch_up(two, b);
    fill(21, 1);
    write_as_old_release(22, true);
    fill(23, 1);
    assert_int_equal(catch_up(two, b), 1);
    fill(24, 1);
    assert_int_equal(catch_up(two, b), 0);
}

static void the_log_is_bounded_and_a_reader_behind_it_gets_the_whole_table(void **state)
{
    (void)state;
    fill(1, 20);
    catch_up(two, b);
    perform(one, a, IRX_OP_LEAVE, 1);
    for (int i = 0; i < 1200; i++) {
        irx_op op = rig_op(one, IRX_OP_JOIN, rig_id(2));
        op.candidate = i % 2 == 1;
        rig_do(one, a, &op);
    }
    assert_int_equal(catch_up(two, b), 1);
    assert_string_equal(redis_server_say(server, "HLEN " LOG), "34"); /* pages, head, a reader */
}

static void the_log_goes_with_the_large_table(void **state)
{
    (void)state;
    fill(1, 15);
    catch_up(two, b);
    perform(one, a, IRX_OP_STRIKE, 1);
    assert_string_equal(redis_server_say(server, "EXISTS " LOG), "0");
    fill(16, 60);
    catch_up(two, b);
    perform(one, a, IRX_OP_STRIKE, 1);
    for (uint64_t member = 16; member < 76; member++) {
        assert_string_equal(redis_server_say(server, "EXISTS " LOG), "1");
        perform(one, a, IRX_OP_LEAVE, member);
    }
    assert_string_equal(redis_server_say(server, "EXISTS " LOG), "0");

    fill(16, 1);
    for (uint64_t member = 1; member <= 16; member++) {
        write_as_old_release(member, false);
    }
    perform(one, a, IRX_OP_FORGET, 1);
    assert_string_equal(redis_server_say(server, "KEYS *"), "interrex:store");
}

static void a_foreign_key_in_place_of_the_log_is_left_alone(void **state)
{
    (void)state;
    redis_server_say(server, "SET " LOG " theirs");
    fill(1, 20);
    assert_int_equal(perform(one, a, IRX_OP_STRIKE, 1), IRX_RESULT_OK);
    assert_int_equal(catch_up(two, b), 1);
    assert_string_equal(redis_server_say(server, "GET " LOG), "theirs");
}

static void a_row_deleted_by_hand_is_noticed_at_the_next_change(void **state)
{
    (void)state;
    char session[33];
    fill(1, 20);
    catch_up(two, b);
    irx_id_print(rig_id(3), session);
    redis_server_say(server, "HDEL " MEMBERS " %s", session);
    perform(one, a, IRX_OP_LEAVE, 4);
    assert_int_equal(perform(two, b, IRX_OP_READ, 1), IRX_RESULT_FAILED);
    rig_assert_says(&b->why, IRX_EPROTOCOL, "read again");
    assert_int_equal(catch_up(two, b), 1);
}

static void a_full_table_is_scanned_once_for_all_refusals(void **state)
{
    (void)state;
    fill(1, MOST);
    catch_up(two, b);
    const long long whole = calls_of("hgetall");
    for (uint64_t member = 1000; member < 1010; member++) {
        assert_int_equal(perform(two, b, IRX_OP_JOIN, member), IRX_RESULT_FAILED);
        assert_int_equal(b->why.code, IRX_EFULL);
        assert_int_equal(perform(two, b, IRX_OP_STRIKE, member), IRX_RESULT_OK);
    }
    assert_int_equal(calls_of("hgetall") - whole, 1);

    write_as_old_release(5, true); /* now without a process, so it is given up */
    catch_up(one, a);
    assert_int_equal(perform(two, b, IRX_OP_JOIN, 1000), IRX_RESULT_OK);
    assert_int_equal(catch_up(one, a), 0);

    perform(two, b, IRX_OP_STRIKE, 1000);
    rig_vanish(one, server); /* which changes no version */
    perform(two, b, IRX_OP_STRIKE, 1000);
    assert_int_equal(b->seat.member_count, 1);
}

static void submit_at_random(rig *r, rig_seat *seat, unsigned members)
{
    static const char *const metas[] = {"", "{}", "two\nlines ;1: ab"};
    static const irx_op_kind kinds[] = {IRX_OP_JOIN,  IRX_OP_JOIN, IRX_OP_JOIN,
                                        IRX_OP_LEAVE, IRX_OP_READ, IRX_OP_STRIKE};
    irx_op op = rig_op(r, kinds[draw(6)], rig_id(1 + draw(members)));
    op.candidate = draw(2) == 1;
    op.process = draw(8) == 0 ? rig_id(77) : op.process; /* nobody's, so a STRIKE removes it */
    seat->seat.meta = metas[draw(3)];
    seat->seat.meta_length = strlen(seat->seat.meta);
    rig_submit(r, seat, &op);
}

static void pipeline_at_random(unsigned members)
{
    const unsigned count = 1 + draw(SIBLINGS), before = siblings[count - 1]->results;
    for (unsigned i = 0; i < count; i++) {
        submit_at_random(two, siblings[i], members);
    }
    if (draw(10) == 0) {
        rig_run_ms(two, 0);
        reconnect(two); /* replies may be lost */
        return;
    }
    assert_true(rig_wait(two, &siblings[count - 1]->results, before + 1));
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(siblings[i]->why.code, 0);
    }
}

/* The smaller elections keep crossing the size at which the log begins. */
static void copies_equal_the_stored_table_whatever_happens(void **state)
{
    (void)state;
    unsigned by_changes = 0;
    for (unsigned seed = 1; seed <= 4; seed++) {
        const unsigned members = 12 + 12 * seed;
        random_state = seed;
        for (int step = 0; step < 300; step++) {
            const unsigned what = draw(40);
            if (what < 14) {
                submit_at_random(one, a, members);
                assert_true(rig_wait(one, &a->results, a->results + 1));
                assert_int_equal(a->why.code, 0);
            } else if (what < 24) {
                pipeline_at_random(members);
            } else if (what < 26) {
                write_as_old_release(1 + draw(members), draw(2) == 1);
            } else if (what < 27) {
                redis_server_say(server, "DEL %s", draw(8) == 0 ? MEMBERS : LOG);
            } else if (what < 33) {
                by_changes += catch_up(one, a) == 0;
            } else {
                by_changes += catch_up(two, siblings[draw(SIBLINGS)]) == 0;
            }
        }
    }
    assert_true(by_changes > 100);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, open_all, close_all)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(only_changed_rows_travel_also_after_a_reconnect),
        CASE(every_kind_of_removal_is_logged),
        CASE(pipelined_requests_fetch_each_row_once),
        CASE(the_seats_of_an_election_share_one_subscription),
        CASE(a_change_by_an_old_release_brings_the_whole_table),
        CASE(the_log_is_bounded_and_a_reader_behind_it_gets_the_whole_table),
        CASE(the_log_goes_with_the_large_table),
        CASE(a_foreign_key_in_place_of_the_log_is_left_alone),
        CASE(a_row_deleted_by_hand_is_noticed_at_the_next_change),
        CASE(a_full_table_is_scanned_once_for_all_refusals),
        CASE(copies_equal_the_stored_table_whatever_happens),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
