/* Operations that many elections of one process submit at once. A medium may send them together, and
 * each still has its own outcome, in its election's order. */
#include "contract.h"

#include <stdio.h>
#include <string.h>

enum { COUNT = 5, DEPOSED = 1, UNKNOWN_NAME = 3 };

typedef struct several {
    peer_seat *seats[COUNT];
    irx_record held[COUNT];
} several;

/* Two of the records in `held` are not the store's. */
static several lead_several(contract *c)
{
    several all;
    peer *p = peer_open(c->kind->class, c->loop, c->kind->url(c->store), c->namespace_name);
    for (int i = 0; i < COUNT; i++) {
        char name[16];
        snprintf(name, sizeof name, "e%d", i);
        all.seats[i] = peer_sit(p, name, "a");
        all.held[i] = i == UNKNOWN_NAME ? all.held[0] : peer_lead(all.seats[i]);
    }
    all.held[DEPOSED].term++;
    return all;
}

static void end_several(const several *all)
{
    for (int i = 1; i < COUNT; i++) {
        peer_leave(all->seats[i]);
        peer_free(all->seats[i]);
    }
    peer_end(all->seats[0]);
}

static irx_outcome expected(int i)
{
    return i == DEPOSED ? IRX_RESULT_STALE : i == UNKNOWN_NAME ? IRX_RESULT_ABSENT : IRX_RESULT_OK;
}

static const irx_result *result_before_last(peer_seat *s, unsigned back)
{
    assert_true(peer_wait(s->peer->loop, &s->results, s->submitted));
    return &s->log[(s->results - back) % PEER_LOG_MAX];
}

static void renewals_at_once_have_an_outcome_each(contract *c)
{
    const several all = lead_several(c);
    for (uint64_t round = 1; round <= 2; round++) {
        for (int i = 0; i < COUNT; i++) {
            irx_op renew = peer_renew(all.seats[i], &all.held[i], 100 * round + (uint64_t)i);
            peer_submit(all.seats[i], &renew);
        }
        for (int i = 0; i < COUNT; i++) {
            const irx_result told = *result_before_last(all.seats[i], 0);
            assert_int_equal(told.status, expected(i));
            if (i != UNKNOWN_NAME) {
                const irx_record stored = peer_read(all.seats[i]);
                assert_record_equal(&told.record, &stored);
                assert_int_equal(stored.beat,
                                 i == DEPOSED ? all.held[i].beat : 100 * round + (uint64_t)i);
            }
        }
    }
    end_several(&all);
}

static void a_release_does_not_overtake_renewals_at_once(contract *c)
{
    const several all = lead_several(c);
    for (int i = 0; i < COUNT; i++) {
        irx_op renew = peer_renew(all.seats[i], &all.held[i], 100);
        peer_submit(all.seats[i], &renew);
    }
    irx_op release = peer_release(all.seats[2], &all.held[2]);
    const uint64_t id = peer_submit(all.seats[2], &release);
    assert_int_equal(result_before_last(all.seats[2], 1)->status, IRX_RESULT_OK);
    assert_int_equal(result_before_last(all.seats[2], 0)->id, id);
    assert_int_equal(result_before_last(all.seats[2], 0)->record.beat, 100);
    end_several(&all);
}

static void publishes_at_once_have_an_outcome_each(contract *c)
{
    static const char values[2][COUNT][4] = {{"a0", "a1", "a2", "a3", "a4"},
                                             {"\"\\,", "{}", "\0\xff", "b3", ""}};
    static const size_t lengths[COUNT] = {3, 2, 2, 2, 0};
    const several all = lead_several(c);
    for (int i = 0; i < COUNT; i++) {
        for (int round = 0; round < 2; round++) {
            irx_op publish = peer_publish(all.seats[i], &all.held[i], values[round][i], lengths[i]);
            peer_submit(all.seats[i], &publish);
        }
    }
    for (int i = 0; i < COUNT; i++) {
        for (unsigned back = 0; back < 2; back++) {
            const irx_result *told = result_before_last(all.seats[i], back);
            assert_int_equal(told->status, expected(i));
            assert_int_equal(told->record.value.index, expected(i) == IRX_RESULT_OK ? 2 - back : 0);
        }
        if (expected(i) == IRX_RESULT_OK) {
            peer_seat *reader = contract_member(c, all.seats[i]->seat.name, "b");
            peer_read(reader);
            assert_int_equal(reader->seat.value_length, lengths[i]);
            assert_true(lengths[i] == 0 ||
                        memcmp(reader->seat.value, values[1][i], lengths[i]) == 0);
            peer_end(reader);
        }
    }
    end_several(&all);
}

static const contract_case CASES[] = {
    CASE(renewals_at_once_have_an_outcome_each, NOT_IN_KERNEL),
    CASE(a_release_does_not_overtake_renewals_at_once, NOT_IN_KERNEL),
    CASE(publishes_at_once_have_an_outcome_each, NOT_IN_KERNEL),
};
const contract_topic CONTRACT_BATCHES = TOPIC(CASES);
