/* Calls to a key's owner through the public C functions, and the routes that they follow. */
#include "bent.h"
#include "cmocka_all.h"
#include "handles.h"
#include "partitions/routes.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

static irx_election *election_of(const irx_partitions *group)
{
    return irx_partitions_election(group, IRX_GROUP);
}

/* The one partition stays with the member that joins first. */
static irx_partitions *join(const char *label)
{
    irx_options *options = options_of("owners", "heartbeat_ms", "50", "timeout_ms", "3000",
                                      "drain_limit_ms", "60000", "label", label, NULL);
    irx_partitions *group;
    assert_int_equal(irx_partitions_open(&group, "memory:", options, NULL, 1, 1, NULL), 0);
    irx_options_free(options);
    assert_int_equal(irx_election_handle(election_of(group), "send", NULL), 0);
    assert_int_equal(irx_partitions_start(group), 0);
    return group;
}

static irx_event *await_in_group(irx_partitions *group, irx_event_kind kind)
{
    for (;;) {
        irx_event *event;
        size_t partition;
        assert_int_equal(irx_partitions_next_event(group, &partition, &event, PATIENCE_MS), 0);
        if (partition == IRX_GROUP && event->kind == kind) {
            return event;
        }
        irx_event_free(event);
    }
}

static void await_owner(const irx_partitions *group, const char *label)
{
    for (const int64_t until_ms = now_ms() + PATIENCE_MS;; sleep_ms(1)) {
        irx_member_info *owner;
        const bool is_known = irx_election_owner(election_of(group), "acme", 4, &owner) == 0 &&
                              strcmp(owner->label, label) == 0;
        irx_members_free(owner);
        if (is_known) {
            return;
        }
        assert_true(now_ms() < until_ms);
    }
}

static uint64_t take_call(irx_partitions *group)
{
    irx_event *call = await_in_group(group, IRX_CALL);
    const uint64_t ticket = call->ticket;
    assert_string_equal(irx_event_key(call), "acme");
    irx_event_free(call);
    return ticket;
}

static void expect_answer(irx_partitions *group, const char *text)
{
    irx_event *answer = await_in_group(group, IRX_ANSWERED);
    assert_int_equal(answer->error.code, 0);
    assert_int_equal(answer->length, 1);
    assert_memory_equal(answer->data, text, 1);
    irx_event_free(answer);
}

static void a_stopping_owner_answers_its_call_and_leaves_new_ones_to_the_next(void **state)
{
    (void)state;
    irx_partitions *first = join("a");
    await_owner(first, "a");
    irx_partitions *second = join("b");
    await_owner(second, "a");
    const irx_call call = {.name = "send", .key = "acme"};
    assert_int_equal(irx_election_ask(election_of(second), &(irx_call){.name = "send"}, NULL, NULL),
                     IRX_ECONFIG);
    assert_int_equal(irx_election_ask(election_of(second), &call, NULL, NULL), 0);
    const uint64_t running = take_call(first);
    assert_int_equal(irx_partitions_stop(first), 0);
    assert_int_equal(irx_election_ask(election_of(second), &call, NULL, NULL), 0);
    assert_int_equal(
        irx_election_answer(election_of(second), take_call(second), IRX_CALL_DONE, "b", 1), 0);
    expect_answer(second, "b");
    assert_int_equal(irx_election_answer(election_of(first), running, IRX_CALL_DONE, "a", 1), 0);
    expect_answer(second, "a");
    irx_event_free(await_in_group(first, IRX_STOPPED));
    await_owner(second, "b");
    irx_partitions_close(first);
    irx_partitions_close(second);
}

static const irx_medium_class *real;
static const irx_seat *muted;
static atomic_int lost;

static void send_unless_muted(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                              uint64_t ticket, const void *bytes, size_t length)
{
    if (seat == muted) {
        atomic_fetch_add(&lost, 1);
    } else {
        real->send(medium, seat, to, process, ticket, bytes, length);
    }
}

/* Neither the request nor a probe arrives, so only the owner's CLOSE shows that the call has not run. */
static void a_request_that_crosses_the_owners_stop_goes_to_the_next(void **state)
{
    static irx_medium_class lossy;
    (void)state;
    irx_partitions *first = join("a");
    await_owner(first, "a");
    irx_partitions *second = join("b");
    await_owner(second, "a");
    irx_election *caller = election_of(second);
    real = caller->class;
    muted = &caller->seat;
    lossy = *real;
    lossy.send = send_unless_muted;
    bend(caller, &lossy);
    const irx_call call = {.name = "send", .key = "acme"};
    assert_int_equal(irx_election_ask(caller, &call, NULL, NULL), 0);
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; atomic_load(&lost) == 0; sleep_ms(1)) {
        assert_true(now_ms() < until_ms);
    }
    assert_int_equal(irx_partitions_stop(first), 0);
    irx_event_free(await_in_group(first, IRX_STOPPED));
    assert_int_equal(irx_election_answer(caller, take_call(second), IRX_CALL_DONE, "b", 1), 0);
    expect_answer(second, "b");
    bend(caller, real);
    irx_partitions_close(first);
    irx_partitions_close(second);
}

enum { LEADS = 1, CLAIMS = 2, DECLINES = 4, OTHER_LIST = 8 };

static void a_call_follows_a_claim_and_the_owner_is_who_leads(void **state)
{
    static const struct {
        int cards[2];
        uint64_t owner, target;
    } cases[] = {
        {{0, 0}, 0, 0},
        {{LEADS | CLAIMS, 0}, 1, 1},
        {{LEADS, CLAIMS}, 1, 2},
        {{CLAIMS, 0}, 0, 1},
        {{LEADS | CLAIMS, LEADS}, 1, 1},
        {{LEADS | CLAIMS, CLAIMS}, 1, 1},
        {{LEADS, CLAIMS | DECLINES}, 1, 1},
        {{LEADS, LEADS | CLAIMS | OTHER_LIST}, 1, 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        irx__routes *routes = irx__routes_new(1, 0);
        for (uint64_t member = 0; member < 2; member++) {
            const int flags = cases[i].cards[member];
            irx__card card = {.count = 1, .digest = flags & OTHER_LIST};
            irx__set_put(&card.leads, 0, flags & LEADS);
            irx__set_put(&card.claims, 0, flags & CLAIMS);
            irx__set_put(&card.declines, 0, flags & DECLINES);
            irx__routes_add(routes, (irx_id){0, member + 1}, &card);
        }
        assert_int_equal(routes->of[0].owner.lo, cases[i].owner);
        assert_int_equal(routes->of[0].target.lo, cases[i].target);
        free(routes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stopping_owner_answers_its_call_and_leaves_new_ones_to_the_next),
        cmocka_unit_test(a_request_that_crosses_the_owners_stop_goes_to_the_next),
        cmocka_unit_test(a_call_follows_a_claim_and_the_owner_is_who_leads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
