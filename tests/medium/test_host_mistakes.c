/* host: among processes that disagree about who they are, and with answers that get lost. */
#include "host_network.h"
#include "medium/peers/packet.h"

/* The fourth member is a copy of b. For a, "b" is the original; for c it is the copy. */
static bool split_b(network *n, int from, const irx_event *event)
{
    if (event->kind != IRX_PACKET) {
        return false;
    }
    irx__packet head;
    irx__wire body;
    assert_true(irx__packet_read("", event->data, event->length, &head, &body));
    bool asks = head.word == IRX__WORD_ENTER || head.word == IRX__WORD_ASK;
    for (int to = 0; to < MEMBERS; to++) {
        bool is_other_b = asks && to == (from == 0 ? 3 : 1);
        if (n->members[to] && event->to[0] == "abcb"[to] && !is_other_b) {
            irx_election_receive(n->members[to], names[from == 3 ? 1 : from], event->data,
                                 event->length);
        }
    }
    return true;
}

static void two_with_one_name_say_so_and_neither_leads(void **state)
{
    (void)state;
    network n = {.members = {join("host:a,b,c?self=a"), join("host:a,b,c?self=b"),
                             join("host:a,b,c?self=c"), join("host:a,b,c?self=b")},
                 .intercept = split_b};
    RUN_UNTIL(&n, strstr(n.said[1], "same self") && strstr(n.said[3], "same self"));
    RUN_UNTIL(&n, find_leader(&n) % 2 == 0);
    irx_election_close(n.members[0]); /* c and the copy would be a majority */
    n.members[0] = NULL;
    RUN_UNTIL(&n, count_leaders(&n) == 0);
    for (int i = 0; i < 40; i++) {
        run(&n, 50);
        assert_int_equal(count_leaders(&n), 0);
    }
    irx_election_close(n.members[1]);
    n.members[1] = NULL;
    find_leader(&n);
    end(&n);
}

static void a_change_that_one_was_not_told_of_is_named(void **state)
{
    (void)state;
    network n = {.members = {join("host:a,b,c?self=a"), join("host:c,b,a?self=b"),
                             join("host:a,b,c?self=c")}};
    find_leader(&n);
    assert_int_equal(irx_election_add_voter(n.members[0], "d", NULL), 0);
    RUN_UNTIL(&n, strstr(n.said[0], "list of voters") && strstr(n.said[1], "list of voters"));
    assert_int_equal(irx_election_add_voter(n.members[0], "e,f", NULL), IRX_ECONFIG);
    for (int i = 1; i < MEMBERS; i++) {
        irx_election_close(n.members[i]);
        n.members[i] = NULL;
        assert_int_equal(irx_election_remove_voter(n.members[0], names[i], NULL), 0);
    }
    assert_int_equal(irx_election_remove_voter(n.members[0], "a", NULL), IRX_ECONFIG);
    RUN_UNTIL(&n, publish(&n, find_leader(&n), "alone", 5) == 0);
    end(&n);
}

/* A follower asks once per time-out, however short the heartbeat is. */
static void a_follower_that_asks_seldom_stays_a_member(void **state)
{
    (void)state;
    network n = {0};
    size_t before = 0, count;
    for (int i = 0; i < MEMBERS; i++) {
        char url[32];
        snprintf(url, sizeof url, "host:a?self=%s", names[i]);
        n.members[i] =
            open_election(url, "billing", "heartbeat_ms", "10", "timeout_ms", "2000", NULL);
        assert_int_equal(irx_election_start(n.members[i]), 0);
    }
    int leader = find_leader(&n);
    for (int64_t since_ms = now_ms(); now_ms() - since_ms < 2500; run(&n, 1), before = count) {
        irx_member_info *members;
        assert_int_equal(irx_election_members(n.members[leader], &members, &count), 0);
        irx_members_free(members);
        assert_true(count >= before);
    }
    end(&n);
}

static unsigned char recorded[1024];
static size_t recorded_length;

static bool record_a_question(network *n, int from, const irx_event *event)
{
    irx__packet head;
    irx__wire body;
    (void)n;
    if (from == 1 && event->kind == IRX_PACKET &&
        irx__packet_read("", event->data, event->length, &head, &body) &&
        head.word == IRX__WORD_ASK) {
        memcpy(recorded, event->data, recorded_length = event->length);
    }
    return false;
}

static void a_restart_and_replayed_packets_make_no_twin(void **state)
{
    (void)state;
    network n = {.members = {join("host:a,b?self=a"), join("host:a,b?self=b")},
                 .intercept = record_a_question};
    RUN_UNTIL(&n, recorded_length > 0);
    n.intercept = NULL;
    irx_election_close(n.members[1]);
    n.members[1] = join("host:a,b?self=b");
    for (int i = 0; i < 50; i++) {
        irx_election_receive(n.members[0], "b", recorded, recorded_length);
        run(&n, 20);
    }
    assert_null(strstr(n.said[1], "same self"));
    end(&n);
}

static irx_version lost_versions[2];

static bool lose_publishes(network *n, int from, const irx_event *event)
{
    irx__packet head;
    irx__wire body;
    irx__ask ask;
    (void)n;
    (void)from;
    if (event->kind != IRX_PACKET ||
        !irx__packet_read("", event->data, event->length, &head, &body) ||
        head.word != IRX__WORD_ASK) {
        return false;
    }
    irx__wire_ask(&body, &ask);
    bool is_value = ask.op.kind == IRX_OP_PUBLISH && ask.op.version.term == ask.op.term;
    if (is_value) { /* and no stamp */
        lost_versions[ask.op.length - 1] = ask.op.version;
    }
    return is_value;
}

/* The first may still arrive somewhere, and that store would take it for the second. */
static void two_values_never_share_a_version(void **state)
{
    (void)state;
    network n = {.members = {open_election("host:a?self=a", "billing", "candidate", "false", NULL),
                             join("host:a?self=b")},
                 .intercept = lose_publishes};
    assert_int_equal(irx_election_start(n.members[0]), 0);
    for (size_t i = 0; i < 2; i++) {
        RUN_UNTIL(&n, publish(&n, find_leader(&n), "xy", i + 1) != 0 && lost_versions[i].term > 0);
    }
    assert_memory_not_equal(&lost_versions[0], &lost_versions[1], sizeof(irx_version));
    end(&n);
}

/* It would be a part of the name, and no packet would be sealed. */
static void a_secret_behind_a_second_question_mark_is_refused_and_not_shown(void **state)
{
    (void)state;
    irx_election *e;
    irx_error error;
    irx_options *options = options_of("billing", NULL);
    assert_int_equal(irx_election_open(&e, "host:a?self=a?secret=hush", options, &error),
                     IRX_ECONFIG);
    assert_null(strstr(error.text, "hush"));
    irx_options_free(options);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_with_one_name_say_so_and_neither_leads),
        cmocka_unit_test(a_change_that_one_was_not_told_of_is_named),
        cmocka_unit_test(a_restart_and_replayed_packets_make_no_twin),
        cmocka_unit_test(a_follower_that_asks_seldom_stays_a_member),
        cmocka_unit_test(two_values_never_share_a_version),
        cmocka_unit_test(a_secret_behind_a_second_question_mark_is_refused_and_not_shown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
