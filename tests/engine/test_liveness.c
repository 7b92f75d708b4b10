/* How the delay of a member's own signs changes when it finds another silent. */
#include "cmocka_all.h"
#include "engine/session.h"
#include "liveness/liveness.h"

#define MS INT64_C(1000000)

enum { HEARTBEAT_MS = 300, TIMEOUT_MS = 1500, START_MS = 100000, LONG_MS = 20 * TIMEOUT_MS };

static bool everybody(const void *argument, irx_id session)
{
    (void)argument;
    (void)session;
    return true;
}

/* Milliseconds until a member that never gives a sign is found silent; LONG_MS: it is not. */
static int64_t silent_after_ms(int64_t round_trip_ms)
{
    const irx_member rows[] = {
        {.session = irx__session_marked((irx_id){0, 0}), .process = {0, 1}},
        {.session = irx__session_marked((irx_id){UINT64_MAX, 0}), .process = {0, 2}}};
    irx__liveness liveness = {0};
    irx__liveness_view view = {.heartbeat_ns = HEARTBEAT_MS * MS,
                               .timeout_ns = TIMEOUT_MS * MS,
                               .session = rows[0].session,
                               .process = rows[0].process,
                               .rows = rows,
                               .row_count = 2,
                               .broadcasts = everybody};
    int64_t ms = 0;
    for (; ms < LONG_MS; ms += HEARTBEAT_MS) {
        view.now_ns = (START_MS + ms) * MS;
        const irx_message own = {.beat = (uint64_t)(view.now_ns - round_trip_ms * MS),
                                 .hold_ns = view.timeout_ns};
        irx__liveness_hear_own(&liveness, &own, view.now_ns);
        if (irx__liveness_check(&liveness, &view).silent_count > 0) {
            break;
        }
    }
    irx__liveness_free(&liveness);
    return ms;
}

static void a_quick_store_allows_one_timeout(void **state)
{
    (void)state;
    assert_int_equal(silent_after_ms(0), TIMEOUT_MS);
}

static void a_store_that_stays_slow_allows_two(void **state)
{
    (void)state;
    assert_int_equal(silent_after_ms(600), 2 * TIMEOUT_MS + 600);
}

static void a_store_that_holds_signs_for_a_timeout_evicts_nobody(void **state)
{
    (void)state;
    assert_int_equal(silent_after_ms(TIMEOUT_MS + 1), LONG_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_quick_store_allows_one_timeout),
        cmocka_unit_test(a_store_that_stays_slow_allows_two),
        cmocka_unit_test(a_store_that_holds_signs_for_a_timeout_evicts_nobody),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
