/* Messages on Redis beyond what the contract asks of every medium: on which channels and in which
 * order. Against a real server. */
#include "redis_pair.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void a_broadcast_reaches_every_seat_of_that_election(void **state)
{
    (void)state;
    rig_seat *second = rig_attach(two, "billing", "host:2b");
    rig_seat *other = rig_attach(two, "other", "host:2c");
    assert_true(rig_wait(two, &other->hints, 1));
    rig_say(one, a, 0, "hello");
    assert_true(rig_wait(one, &a->messages, 1)); /* its sender's own, too */
    assert_true(rig_wait(two, &b->messages, 1));
    assert_true(rig_wait(two, &second->messages, 1));
    assert_int_equal(b->heard[1].length, 5);
    assert_string_equal((const char *)second->heard[1].bytes, "hello");
    rig_run_ms(two, 20);
    assert_int_equal(other->messages, 0);
    assert_int_equal(two->messages, 0);
    assert_int_equal(a->sents, 0); /* nobody asked */
    rig_detach(two, second);
    rig_detach(two, other);
}

static void a_direct_message_reaches_that_process_alone(void **state)
{
    (void)state;
    rig_say_to(one, a, two->id[IRX_CHANNEL_PRESENCE], 5, "psst\0!", 6);
    assert_true(rig_wait(one, &a->sents, 1));
    assert_int_equal(a->sent[1].ticket, 5);
    assert_int_equal(a->sent[1].code, 0);
    assert_true(rig_wait(two, &two->messages, 1));
    assert_int_equal(two->heard[1].length, 6); /* bytes are bytes */
    assert_memory_equal(two->heard[1].bytes, "psst\0!", 6);
    rig_run_ms(two, 20);
    assert_int_equal(b->messages + a->messages + one->messages, 0);
}

static void nobody_there_is_no_member(void **state)
{
    (void)state;
    irx_id process = two->id[IRX_CHANNEL_PRESENCE];
    rig_say_to(one, a, rig_id(77), 1, "to nobody", 9);
    rig_say_to(one, a, process, 2, "to somebody", 11);
    assert_true(rig_wait(one, &a->sents, 2));
    assert_int_equal(a->sent[1].code, IRX_ENOMEMBER);
    assert_int_equal(a->sent[2].code, 0);
    rig_vanish(two, server);
    unsigned sents = a->sents;
    rig_say_to(one, a, process, 3, "to somebody", 11);
    assert_true(rig_wait(one, &a->sents, ++sents));
    assert_int_equal(a->sent[sents % RIG_LOG_MAX].code, IRX_ENOMEMBER);
    /* A member that is there without presence can not be reached at all. */
    irx__medium_redis.send(one->medium, &a->seat, B, (irx_id){0, 0}, 4, "x", 1);
    assert_true(rig_wait(one, &a->sents, ++sents));
    assert_int_equal(a->sent[sents % RIG_LOG_MAX].code, IRX_ENOMEMBER);
    /* Everybody is whoever is there, and if that is nobody. */
    rig_vanish(one, server);
    assert_string_equal(redis_server_say(server, "PUBSUB NUMSUB interrex:{billing}:changed:0"),
                        "interrex:{billing}:changed:0 0");
    rig_say(one, a, 6, "anybody?");
    assert_true(rig_wait(one, &a->sents, ++sents));
    assert_int_equal(a->sent[sents % RIG_LOG_MAX].code, 0);
}

/* Sends and operations leave in the order of the calls: what a reader sees in the store is never
 * older than what it was told before. */
static void sends_and_operations_keep_their_order(void **state)
{
    (void)state;
    irx_record held = rig_take(one, a, A, IRX_TAKEOVER_FAST)->record;
    assert_true(rig_wait(two, &b->hints, 2));
    for (unsigned i = 1; i <= 20; i++) {
        char text[8];
        irx_op renew = rig_renew(one, &held, held.beat + i);
        snprintf(text, sizeof text, "%u", i);
        rig_submit(one, a, &renew);
        if (i % 2 == 0) {
            rig_say(one, a, i, text);
        } else {
            rig_say_to(one, a, two->id[IRX_CHANNEL_PRESENCE], i, text, strlen(text));
        }
    }
    assert_true(rig_wait(one, &a->sents, 20));
    for (unsigned i = 1; i <= 20; i++) {
        assert_int_equal(a->sent[i].ticket, i);
    }
    assert_true(rig_wait(two, &b->messages, 10));
    assert_true(rig_wait(two, &two->messages, 10));
    for (unsigned i = 1; i <= 10; i++) {
        assert_int_equal(atoi((const char *)b->heard[i].bytes), 2 * i);
        assert_int_equal(atoi((const char *)two->heard[i].bytes), 2 * i - 1);
    }
    read_as(two, b, B);
    assert_int_equal(b->result.record.beat, held.beat + 20);
}

static rig_seat *leaving;

static void leave_now(rig *r)
{
    if (leaving) {
        rig_seat *seat = leaving;
        leaving = NULL;
        rig_detach(r, seat);
    }
}

static void disconnect_now(rig *r)
{
    irx__medium_redis.disconnect(r->medium, IRX_CHANNEL_PRESENCE);
}

static void a_message_may_end_what_it_came_over(void **state)
{
    (void)state;
    /* Seats that are attached later are told first. */
    leaving = rig_attach(two, "billing", "host:2b");
    two->on_message = leave_now;
    rig_say(one, a, 0, "leave");
    assert_true(rig_wait(one, &a->messages, 1));
    assert_true(rig_wait(two, &b->messages, 1));
    rig_seat *second = rig_attach(two, "billing", "host:2b"); /* it shares b's subscription */
    unsigned told = b->messages;
    two->on_message = disconnect_now;
    rig_say(one, a, 0, "now");
    rig_say(one, a, 0, "and not after that");
    assert_true(rig_wait(one, &a->messages, 3));
    assert_true(rig_wait(two, &second->messages, 1));
    rig_run_ms(two, 30);
    assert_int_equal(second->messages, 1);
    assert_int_equal(b->messages, told);
    rig_detach(two, second);
}

/* Whatever somebody publishes on our channels: bounded, and otherwise for the runtime to judge. */
static void what_others_say_is_handed_up_unless_it_is_too_long(void **state)
{
    (void)state;
    const size_t most = IRX_MESSAGE_HEADER_MAX + IRX_MESSAGE_MAX;
    char *long_text = malloc(most + 1);
    char presence[96];
    char digits[33];
    memset(long_text, 'x', most + 1);
    irx_id_print(two->id[IRX_CHANNEL_PRESENCE], digits);
    snprintf(presence, sizeof presence, "interrex:presence:%s", digits);
    redis_server_say(server, "PUBLISH interrex:{billing}:changed:0 %b", long_text, most + 1);
    redis_server_say(server, "PUBLISH %s %b", presence, long_text, most + 1);
    redis_server_say(server, "PUBLISH %s %s", presence, "");
    redis_server_say(server, "PUBLISH interrex:{billing}:changed:0 %b", long_text, most);
    redis_server_say(server, "PUBLISH %s nonsense", presence);
    assert_true(rig_wait(two, &b->messages, 1));
    assert_true(rig_wait(two, &two->messages, 1));
    assert_int_equal(b->messages, 1);
    assert_int_equal(b->heard[1].length, most);
    assert_int_equal(two->messages, 1);
    assert_string_equal((const char *)two->heard[1].bytes, "nonsense");
    assert_true(two->up[IRX_CHANNEL_PRESENCE]);
    free(long_text);
}

/* A server that takes nothing: what waits is bounded, and the connection is not given up for it. */
static void too_much_talk_is_refused_and_costs_no_connection(void **state)
{
    (void)state;
    char *text = malloc(IRX_MESSAGE_MAX);
    irx_record held = rig_take(one, a, A, IRX_TAKEOVER_FAST)->record;
    unsigned results = a->results;
    memset(text, 'x', IRX_MESSAGE_MAX);
    for (unsigned i = 1; i <= 200; i++) {
        rig_say_to(one, a, rig_id(77), i, text, IRX_MESSAGE_MAX);
    }
    irx_op publish = rig_renew(one, &held, 0);
    publish.kind = IRX_OP_PUBLISH;
    publish.data = text;
    publish.length = IRX_VALUE_MAX;
    irx_op renew = rig_renew(one, &held, held.beat + 1);
    rig_submit(one, a, &renew);
    rig_submit(one, a, &publish);
    assert_true(rig_wait(one, &a->results, results + 2));
    assert_int_equal(a->result.status, IRX_RESULT_FAILED); /* surely not applied */
    assert_int_equal(a->result.error_code, IRX_EFULL);
    assert_int_equal(a->sents, 200);
    assert_int_equal(a->sent[200 % RIG_LOG_MAX].code, IRX_EFULL);
    assert_int_equal(a->sent[200 % RIG_LOG_MAX].ticket, 200);
    read_as(one, a, A);
    assert_int_equal(a->result.record.beat, held.beat + 1);
    assert_int_equal(a->result.record.value.term, 0);
    assert_int_equal(one->downs[IRX_CHANNEL_COMMAND], 0);
    rig_say_to(one, a, rig_id(77), 201, text, IRX_MESSAGE_MAX); /* there is room again */
    assert_true(rig_wait(one, &a->sents, 201));
    assert_int_equal(a->sent[201 % RIG_LOG_MAX].code, IRX_ENOMEMBER);
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_broadcast_reaches_every_seat_of_that_election),
        TEST(a_direct_message_reaches_that_process_alone),
        TEST(nobody_there_is_no_member),
        TEST(sends_and_operations_keep_their_order),
        TEST(a_message_may_end_what_it_came_over),
        TEST(what_others_say_is_handed_up_unless_it_is_too_long),
        TEST(too_much_talk_is_refused_and_costs_no_connection),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
