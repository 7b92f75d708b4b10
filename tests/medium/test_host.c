/* host: where the application carries what members say to each other. */
#include "host_network.h"
#include "medium/majority/internal.h"

static void the_application_is_the_network(void **state)
{
    (void)state;
    network n = {0};
    begin(&n);
    int first = find_leader(&n);
    assert_int_equal(irx_election_guarantee(n.members[first]), IRX_GUARANTEE_MAJORITY);
    run(&n, 700);
    assert_int_equal(irx_election_stop(n.members[first]), 0);
    run(&n, 50);
    int second = find_leader(&n);
    assert_int_not_equal(first, second);
    n.cut[second] = true;
    run(&n, 600);
    assert_false(irx_election_is_leader(n.members[second]));
    end(&n);
}

static void a_bad_network_costs_no_leadership(void **state)
{
    (void)state;
    network n = {.lost = 3, .doubled = 20, .shuffled = true};
    begin(&n);
    int leader = find_leader(&n);
    irx_token before, after;
    assert_true(irx_election_check(n.members[leader], 0, &before));
    for (int i = 0; i < 300; i++) {
        run(&n, 10);
        assert_true(count_leaders(&n) <= 1);
    }
    assert_true(irx_election_check(n.members[leader], 0, &after));
    assert_int_equal(before.term, after.term);
    end(&n);
}

static void leadership_is_transferred(void **state)
{
    (void)state;
    network n = {0};
    begin(&n);
    transfer_to_each(&n);
    end(&n);
}

static void one_voter_leads_alone(void **state)
{
    (void)state;
    network n = {.members = {join("host:a?self=a")}};
    assert_int_equal(find_leader(&n), 0);
    end(&n);
}

/* Packets name no election: each has to be told its own. */
static void each_election_has_its_own(void **state)
{
    (void)state;
    irx_election *both[2];
    for (int i = 0; i < 2; i++) {
        both[i] = open_election("host:a,b?self=a", i == 0 ? "billing" : "shipping", NULL);
    }
    assert_int_equal(irx_election_start(both[0]) + irx_election_start(both[1]), 0);
    for (int i = 0; i < 2; i++) {
        irx_event *event = await_event(both[i], IRX_PACKET);
        assert_string_equal(event->to, "b");
        irx_event_free(event);
        irx_election_close(both[i]);
    }
}

/* It loses no leadership by them, and a majority of them all is needed from then on. */
static void voters_come_and_go(void **state)
{
    (void)state;
    network n = {.members = {join("host:a?self=a")}};
    irx_token before, after;
    irx_error error;
    assert_int_equal(find_leader(&n), 0);
    assert_true(irx_election_check(n.members[0], 0, &before));
    static const char *const lists[] = {"a,b", "a,b,c", "a,b,c,d"};
    static const char *const urls[] = {"host:a,b?self=b", "host:a,b,c?self=c",
                                       "host:a,b,c,d?self=d"};
    for (int i = 0; i < 3; i++) {
        for (int k = 0; k <= i; k++) {
            assert_int_equal(irx_election_set_voters(n.members[k], lists[i], &error), 0);
        }
        n.members[i + 1] = join(urls[i]);
        run(&n, i == 1 ? 900 : 100);
        assert_true(irx_election_check(n.members[0], 0, &after));
        assert_int_equal(before.term, after.term);
    }
    run(&n, 700);
    n.cut[2] = n.cut[3] = true;
    run(&n, 700);
    assert_int_equal(count_leaders(&n), 0); /* two of four */
    assert_int_equal(irx_election_set_voters(n.members[0], "a,b,c", &error), 0);
    assert_int_equal(irx_election_set_voters(n.members[1], "a,b,c", &error), 0);
    find_leader(&n);
    assert_int_equal(irx_election_set_voters(n.members[0], "a,,b", &error), IRX_ECONFIG);
    end(&n);
}

static size_t count_members(const network *n, int who)
{
    irx_member_info *members;
    size_t count;
    assert_int_equal(irx_election_members(n->members[who], &members, &count), 0);
    irx_members_free(members);
    return count;
}

/* Who left without a word is struck, and must not be written again when it comes back. */
static void a_session_that_ended_stays_away(void **state)
{
    (void)state;
    network n = {0};
    begin(&n);
    int leader = find_leader(&n);
    int other = leader == 3 ? 0 : 3;
    run(&n, 200);
    n.cut[other] = true;
    run(&n, 1500); /* it has noticed, and can't say goodbye */
    irx_election_stop(n.members[other]);
    for (int64_t since_ms = now_ms(); count_members(&n, leader) > 3; run(&n, 20)) {
        assert_true(now_ms() - since_ms < PATIENCE_MS);
    }
    n.cut[other] = false;
    assert_int_equal(irx_election_start(n.members[other]), 0);
    for (int i = 0; i < 100; i++) {
        run(&n, 10);
        assert_true(count_members(&n, leader) <= 4);
        assert_true(count_members(&n, other) <= 4);
    }
    for (int64_t since_ms = now_ms(); count_members(&n, leader) < 4; run(&n, 20)) {
        assert_true(now_ms() - since_ms < PATIENCE_MS);
    }
    end(&n);
}

/* Its own store has it, and that is not enough. */
static void what_a_minority_has_is_not_published(void **state)
{
    (void)state;
    network n = {0};
    begin(&n);
    int leader = find_leader(&n);
    irx_value *value;
    uint64_t ticket;
    run(&n, 200); /* its own store is among those that it has */
    assert_int_equal(irx_election_publish(n.members[leader], "one", 3, &ticket), 0);
    n.cut[leader] = true;
    run(&n, 900);
    assert_int_equal(n.settled, IRX_EUNREACHABLE);
    n.cut[leader] = false;
    n.cut[(leader + 1) % 3] = n.cut[(leader + 2) % 3] = true;
    run(&n, 300);
    assert_int_equal(irx_election_value(n.members[leader], &value), 0);
    assert_int_equal(value->length, 0);
    irx_value_free(value);
    end(&n);
}

/* A value that one of three has may still be lost: nobody shows it until a majority has it. */
static void a_value_shows_once_it_lasts(void **state)
{
    (void)state;
    irx__quorum_seat mine = {.majority.count = 3};
    irx_seat seat = {.data = &mine};
    for (int i = 0; i < 3; i++) {
        irx_version version = {4, i == 0 ? 2 : 1};
        mine.majority.servers[i] =
            (irx__majority_server){.has_record = true, .record.value = version};
        mine.places[i].value = (void *)(i == 0 ? "new" : "old");
        mine.places[i].value_length = 3;
        mine.places[i].value_version = version;
    }
    assert_int_equal(irx__quorum_take_value(&seat).index, 1);
    assert_memory_equal(seat.value, "old", 3);
    mine.majority.servers[1].record.value = mine.places[0].value_version;
    assert_int_equal(irx__quorum_take_value(&seat).index, 2);
    assert_memory_equal(seat.value, "new", 3);
    free(seat.value);
}

/* Bytes of anybody: noise, pieces, one's own, sent back, and a member with another secret. */
static void strangers_are_ignored(void **state)
{
    (void)state;
    network n = {.members = {join("host:a,b,c?self=a&secret=sesame"),
                             join("host:a,b,c?self=b&secret=sesame"),
                             join("host:a,b,c?self=c&secret=open")}};
    int leader = find_leader(&n);
    irx_event *event;
    irx_status status;
    for (int i = 0; i < 200; i++) {
        unsigned char noise[64];
        for (size_t k = 0; k < sizeof noise; k++) {
            noise[k] = (unsigned char)rand();
        }
        assert_int_equal(irx_election_receive(n.members[leader], "c", noise, (size_t)i % 64), 0);
        if (irx_election_next_event(n.members[leader], &event, 50) == 0) {
            if (event->kind == IRX_PACKET) {
                irx_election_receive(n.members[leader], event->to, event->data, event->length);
                irx_election_receive(n.members[leader], event->to, event->data, event->length / 2);
            }
            take(&n, leader, event);
        }
        run(&n, 5);
    }
    assert_true(irx_election_is_leader(n.members[leader]));
    assert_int_equal(irx_election_status(n.members[2], &status), 0);
    assert_false(status.connected);
    end(&n);
}

static void what_can_not_be_is_refused(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:", "billing", NULL);
    assert_int_equal(irx_election_receive(e, "a", "", 0), IRX_EUNSUPPORTED);
    irx_election_close(e);
    e = open_election("host:a,b,c?self=a", "billing", NULL);
    void *largest = calloc(1, IRX_PACKET_MAX);
    assert_int_equal(irx_election_receive(e, "b", largest, IRX_PACKET_MAX), 0);
    free(largest);
    assert_int_equal(irx_election_receive(e, "b", "", IRX_PACKET_MAX + (size_t)1), IRX_ETOOLARGE);
    irx_election_close(e);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_application_is_the_network),
        cmocka_unit_test(a_bad_network_costs_no_leadership),
        cmocka_unit_test(leadership_is_transferred),
        cmocka_unit_test(one_voter_leads_alone),
        cmocka_unit_test(each_election_has_its_own),
        cmocka_unit_test(voters_come_and_go),
        cmocka_unit_test(what_a_minority_has_is_not_published),
        cmocka_unit_test(a_session_that_ended_stays_away),
        cmocka_unit_test(a_value_shows_once_it_lasts),
        cmocka_unit_test(strangers_are_ignored),
        cmocka_unit_test(what_can_not_be_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
