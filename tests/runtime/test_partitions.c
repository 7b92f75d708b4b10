/* Groups of partitions through the C API, on backends without a server. */
#include "cmocka_all.h"
#include "handles.h"

#include <stdio.h>
#include <string.h>

enum { COUNT = 10 };

static irx_partitions *open_group(const char *name, size_t count, uint32_t weight)
{
    irx_options *options = irx_options_new();
    irx_partitions *group;
    irx_options_set(options, "name", name);
    irx_options_set(options, "heartbeat_ms", "50");
    assert_int_equal(irx_partitions_open(&group, "memory:", options, NULL, count, weight, NULL), 0);
    irx_options_free(options);
    assert_int_equal(irx_partitions_start(group), 0);
    return group;
}

static size_t owned_by(const irx_partitions *group)
{
    size_t owned = 0;
    for (size_t p = 0; p < COUNT; p++) {
        owned += irx_partitions_owns(group, p);
    }
    return owned;
}

static void await_owned(const irx_partitions *group, size_t wanted)
{
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; owned_by(group) != wanted; sleep_ms(1)) {
        assert_true(now_ms() < until_ms);
    }
}

/* The error before it, if any. */
static int await_stopped(irx_partitions *group)
{
    for (int code = 0;;) {
        irx_event *event;
        size_t partition;
        assert_int_equal(irx_partitions_next_event(group, &partition, &event, PATIENCE_MS), 0);
        const bool is_last = partition == IRX_GROUP && event->kind == IRX_STOPPED;
        code = event->kind == IRX_ERROR ? event->error.code : code;
        irx_event_free(event);
        if (is_last) {
            return code;
        }
    }
}

static void shares_follow_the_weights_through_joins_and_departures(void **state)
{
    (void)state;
    irx_partitions *first = open_group("weights", COUNT, 1);
    await_owned(first, COUNT);
    irx_partitions *second = open_group("weights", COUNT, 4);
    await_owned(second, 8);
    await_owned(first, 2);
    assert_int_equal(irx_partitions_stop(second), 0);
    assert_int_equal(owned_by(second), 0);
    assert_int_equal(await_stopped(second), 0);
    await_owned(first, COUNT);
    assert_int_equal(irx_partitions_start(second), 0);
    await_owned(second, 8);
    irx_partitions_close(first);
    await_owned(second, COUNT);
    irx_partitions_close(second);
}

static void another_list_is_a_mismatch(void **state)
{
    (void)state;
    irx_partitions *first = open_group("lists", COUNT, 1);
    await_owned(first, COUNT);
    irx_partitions *second = open_group("lists", COUNT + 1, 1);
    assert_int_equal(await_stopped(second), IRX_EMISMATCH);
    assert_int_equal(owned_by(first), COUNT);
    irx_partitions_close(second);
    irx_partitions_close(first);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shares_follow_the_weights_through_joins_and_departures),
        cmocka_unit_test(another_list_is_a_mismatch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
