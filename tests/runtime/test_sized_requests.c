/* Requests for jobs and locks from programs that were built with another header. */
#include "base/sized.h"
#include "cmocka_all.h"
#include "handles.h"

#include <string.h>

static void a_newer_job_request_may_set_only_known_fields(void **state)
{
    struct {
        irx_once_request known;
        int64_t added;
    } newer = {{.once = {.job = "job", .tick = 1}}, INT64_MIN};
    uint64_t ticket;
    irx_error error;
    assert_int_equal(irx_election_once_request(*state, NULL, &ticket, NULL), IRX_ECONFIG);
    assert_int_equal(irx_election_once_request(*state, &newer.known, &ticket, NULL), IRX_ECONFIG);
    newer.known.size = sizeof newer;
    assert_int_equal(irx_election_once_request(*state, &newer.known, &ticket, &error),
                     IRX_EUNSUPPORTED);
    assert_non_null(strstr(error.text, "upgrade the library"));
    newer.added = 0;
    assert_int_equal(irx_election_once_request(*state, &newer.known, &ticket, NULL), 0);
    irx_event *event = await_event(*state, IRX_SETTLED);
    assert_int_equal(event->attempt, 1);
    irx_event_free(event);
    (void)irx_election_once_end(*state, ticket, IRX_JOB_DONE);
}

/* A program that was compiled with the header of 0.9 can still send both. */
static void the_reserved_field_and_mode_are_refused(void **state)
{
    irx_once_request request = {.size = sizeof request, .once.job = "job", .reserved = 5000};
    uint64_t ticket;
    irx_error error;
    assert_int_equal(irx_election_once_request(*state, &request, &ticket, &error),
                     IRX_EUNSUPPORTED);
    assert_non_null(strstr(error.text, "recovery_ms"));
    request.reserved = 0;
    request.once.mode = IRX_ONCE_ABORT + 1;
    assert_int_equal(irx_election_once_request(*state, &request, &ticket, &error),
                     IRX_EUNSUPPORTED);
    assert_non_null(strstr(error.text, "IRX_ONCE_RECOVERED"));
}

static void a_newer_lock_request_may_set_only_known_fields(void **state)
{
    struct {
        irx_lock_request known;
        int64_t added;
    } newer = {{.size = SIZE_MAX, .key = "key", .options.wait_ms = -1}, 1};
    irx_lock lock;
    assert_int_equal(irx_election_lock_request(*state, NULL, &lock, NULL), IRX_ECONFIG);
    assert_int_equal(irx_election_lock_request(*state, &newer.known, &lock, NULL), IRX_ECONFIG);
    newer.known.size = sizeof newer;
    assert_int_equal(irx_election_lock_request(*state, &newer.known, &lock, NULL),
                     IRX_EUNSUPPORTED);
    newer.added = 0;
    assert_int_equal(irx_election_lock_request(*state, &newer.known, &lock, NULL), 0);
    irx_event *event = await_event(*state, IRX_SETTLED);
    assert_true(event->token.term > 0);
    irx_event_free(event);
    (void)irx_election_unlock(*state, lock);
}

static void an_older_request_gets_the_defaults(void **state)
{
    (void)state;
    const size_t older[2] = {sizeof older, 7};
    size_t copy[3] = {1, 1, 1};
    assert_int_equal(irx__sized_read(copy, sizeof copy, sizeof older, older, NULL), 0);
    assert_int_equal(copy[1], 7);
    assert_int_equal(copy[2], 0);
}

static int set_up(void **state)
{
    *state = open_election("memory:", "billing", NULL);
    return irx_election_start(*state);
}

static int tear_down(void **state)
{
    irx_election_close(*state);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(a_newer_job_request_may_set_only_known_fields),
        TEST(the_reserved_field_and_mode_are_refused),
        TEST(a_newer_lock_request_may_set_only_known_fields),
        cmocka_unit_test(an_older_request_gets_the_defaults),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
