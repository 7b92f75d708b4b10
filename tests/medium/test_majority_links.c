/* Several stores as one, with stores that answer only when a test says so: a store that goes away during an
 * operation, how soon it is called again, the error for a missing majority, and catching up. */
#include "cmocka_all.h"
#include "medium/majority/internal.h"

#include <stdio.h>
#include <string.h>

enum { STORES = 3 };

static const irx_id LEADER = {7, 7};

static struct {
    irx_medium *medium;
    irx_seat seat;
    irx_op asked[STORES];
    int results;
    irx_result result;
    irx_error error;
} rig;

/* ---- the stores ------------------------------------------------------------------------------ */

static int store_open(const irx_medium_config *config, irx_medium **medium, irx_error *error)
{
    (void)error;
    *medium = config->sink.owner; /* its part */
    return 0;
}

static void store_connect(irx_medium *medium, irx_channel channel, uint64_t generation)
{
    (void)medium, (void)channel, (void)generation;
}

static void store_disconnect(irx_medium *medium, irx_channel channel)
{
    (void)medium, (void)channel;
}

static int store_attach(irx_medium *medium, irx_seat *seat, irx_error *error)
{
    (void)medium, (void)seat, (void)error;
    return 0;
}

static void store_detach(irx_medium *medium, irx_seat *seat)
{
    (void)medium, (void)seat;
}

static void store_submit(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    (void)seat;
    rig.asked[(irx__part *)medium - rig.medium->parts] = *op;
}

static void store_close(irx_medium *medium)
{
    (void)medium;
}

static int split_url(const irx_url *url, irx__part parts[IRX_MAJORITY_SERVERS_MAX])
{
    (void)url;
    for (int i = 0; i < STORES; i++) {
        assert_true(snprintf(parts[i].url.shown, sizeof parts[i].url.shown, "store %d", i) > 0);
    }
    parts[0].is_own = true;
    return STORES;
}

static irx_id epoch_of(int store)
{
    return (irx_id){1, (uint64_t)store};
}

static void answer(int store, irx_outcome status, irx_id holder, uint64_t value)
{
    const irx_result result = {
        .id = rig.asked[store].id,
        .status = status,
        .epoch = epoch_of(store),
        .has_record = true,
        .record = {.term = 5,
                   .beat = 2,
                   .session = holder,
                   .epoch = epoch_of(store),
                   .value = {value > 0 ? 5 : 0, value}},
    };
    irx__quorum_seat *mine = rig.seat.data;
    irx__quorum_answer(&rig.medium->parts[store], &mine->places[store], &result, NULL);
}

static void lose(int store)
{
    static const irx_error ended = {.code = IRX_EUNREACHABLE, .text = "it ended"};
    irx__quorum_down(&rig.medium->parts[store], IRX_CHANNEL_COMMAND, 0, &ended);
}

/* ---- the member ------------------------------------------------------------------------------ */

static void on_up(void *owner, irx_channel channel, uint64_t generation, irx_id id)
{
    (void)owner, (void)channel, (void)generation, (void)id;
}

static void on_down(void *owner, irx_channel channel, uint64_t generation, const irx_error *why)
{
    (void)owner, (void)channel, (void)generation;
    rig.error = *why;
}

static void on_result(void *owner, irx_seat *seat, const irx_result *result, const irx_error *why)
{
    (void)owner, (void)seat;
    rig.results++;
    rig.result = *result;
    rig.error = why ? *why : (irx_error){0};
}

static void on_hint(void *owner, irx_seat *seat)
{
    (void)owner, (void)seat;
}

static void ask(irx_op_kind kind)
{
    static uint64_t id;
    const irx_op op = {.kind = kind, .id = ++id, .session = {3, 3}, .term = 6, .hold_ns = 1 << 30};
    irx__quorum_submit(rig.medium, &rig.seat, &op);
}

static int begin(void **state)
{
    static const irx_medium_class store = {
        .open = store_open,
        .connect = store_connect,
        .disconnect = store_disconnect,
        .attach = store_attach,
        .detach = store_detach,
        .submit = store_submit,
        .close = store_close,
    };
    static const irx__majority_kind kind = {.class = &store, .split_url = split_url};
    const irx_medium_config config = {
        .loop = *state = ev_loop_new(0),
        .heartbeat_ns = 50000000,
        .sink = {.up = on_up, .down = on_down, .result = on_result, .hint = on_hint},
    };
    memset(&rig, 0, sizeof rig);
    assert_int_equal(irx__quorum_open(&config, &kind, &rig.medium, NULL), 0);
    assert_int_equal(irx__quorum_attach(rig.medium, &rig.seat, NULL), 0);
    irx__quorum_connect(rig.medium, IRX_CHANNEL_COMMAND, 1);
    for (int i = 0; i < STORES; i++) {
        irx__quorum_up(&rig.medium->parts[i], IRX_CHANNEL_COMMAND, 0, epoch_of(i));
    }
    return 0;
}

static int end(void **state)
{
    irx__quorum_detach(rig.medium, &rig.seat);
    irx__quorum_close(rig.medium);
    ev_loop_destroy(*state);
    return 0;
}

/* ---- tests ----------------------------------------------------------------------------------- */

/* Else it would end at its deadline, a third of the timeout later. */
static void a_claim_ends_when_the_store_that_it_waits_for_goes_away(void **state)
{
    (void)state;
    ask(IRX_OP_READ);
    for (int i = 0; i < STORES; i++) {
        answer(i, IRX_RESULT_OK, i == 1 ? LEADER : (irx_id){0}, 0);
    }
    ask(IRX_OP_CLAIM);
    answer(0, IRX_RESULT_OK, (irx_id){3, 3}, 0);
    answer(1, IRX_RESULT_OK, (irx_id){0}, 0);
    assert_int_equal(rig.results, 1);
    lose(2);
    assert_int_equal(rig.results, 2);
    assert_int_equal(rig.result.status, IRX_RESULT_CONFLICT);
}

static void a_missing_store_is_called_at_every_heartbeat(void **state)
{
    (void)state;
    assert_in_range((int)(rig.medium->attempt.repeat * 1000), 49, 50);
}

static void lost_connections_are_counted_and_named(void **state)
{
    (void)state;
    lose(1);
    lose(2);
    assert_string_equal(rig.error.text, "no majority: 1 of 3 reachable, but 2 of the 3 must "
                                        "respond; missing: store 1, store 2 (it ended)");
}

static void silent_stores_are_counted_and_named(void **state)
{
    (void)state;
    static const char expected[] = "no majority: 1 of 3 reachable, but 2 of the 3 must respond; "
                                   "missing: store 0, store 2";
    static const irx_error silent = {.code = IRX_EUNREACHABLE, .text = "no answer"};
    irx__quorum_seat *mine = rig.seat.data;
    irx_error why = {0};
    ask(IRX_OP_READ);
    answer(1, IRX_RESULT_OK, LEADER, 0);
    irx__quorum_explain_silence(rig.medium, &why);
    assert_string_equal(why.text, expected);
    for (int i = 0; i < STORES; i += 2) {
        const irx_result unknown = {
            .id = rig.asked[i].id, .status = IRX_RESULT_UNKNOWN, .error_code = silent.code};
        irx__quorum_answer(&rig.medium->parts[i], &mine->places[i], &unknown, &silent);
    }
    assert_string_equal(rig.error.text, expected);
}

/* One read, in which this member's store has `own` and the others have `theirs`. */
static irx__catching read_values(uint64_t own, uint64_t theirs)
{
    ask(IRX_OP_READ);
    for (int i = 0; i < STORES; i++) {
        answer(i, IRX_RESULT_OK, LEADER, i == 0 ? own : theirs);
    }
    return irx__quorum_catch_up(rig.medium, &rig.seat, 0);
}

static void a_voter_has_caught_up_only_while_its_store_keeps_up(void **state)
{
    (void)state;
    assert_int_equal(read_values(0, 1), IRX__BEHIND);
    assert_int_equal(read_values(1, 1), IRX__READ_AGAIN);
    assert_int_equal(read_values(1, 1), IRX__CAUGHT_UP);
    assert_int_equal(read_values(1, 2), IRX__CAUGHT_UP); /* a publish is under way */
    assert_int_equal(read_values(1, 2), IRX__BEHIND);
    assert_int_equal(read_values(2, 2), IRX__READ_AGAIN);
    lose(1);
    assert_int_equal(read_values(2, 2), IRX__CAUGHT_UP);
    assert_int_equal(irx__quorum_catch_up(rig.medium, &rig.seat, rig.result.id), IRX__BEHIND);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    static const struct CMUnitTest tests[] = {
        TEST(a_claim_ends_when_the_store_that_it_waits_for_goes_away),
        TEST(a_missing_store_is_called_at_every_heartbeat),
        TEST(lost_connections_are_counted_and_named),
        TEST(silent_stores_are_counted_and_named),
        TEST(a_voter_has_caught_up_only_while_its_store_keeps_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
