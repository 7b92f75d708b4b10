/* An election without a profile, on the stores that have steady leases. */
#include "cmocka_all.h"
#include "handles.h"
#include "medium/registry.h"
#include "redis_server.h"
#include "runtime/options.h"

enum { STORE_COUNT = 3 };
static const irx_medium_class *const STORES[STORE_COUNT] = {
    &irx__medium_redis, &irx__medium_postgres, &irx__medium_etcd};

#define COUNT(array) (sizeof(array) / sizeof *(array))

static void expect_pace(const irx_medium_class *medium, const char *key, const char *value,
                        int64_t heartbeat_ms, int64_t timeout_ms)
{
    irx_options *options = irx_options_new();
    assert_int_equal(irx_options_set(options, key, value), 0);
    const irx__pace pace = irx__pace_of(&options->settings, medium);
    assert_int_equal(pace.heartbeat_ms, heartbeat_ms);
    assert_int_equal(pace.timeout_ms, timeout_ms);
    irx_options_free(options);
}

static void the_store_and_the_options_choose_the_profile(void **state)
{
    (void)state;
    for (size_t i = 0; i < STORE_COUNT; i++) {
        expect_pace(STORES[i], "name", "x", 1000, 15000);
        expect_pace(STORES[i], "profile", "default", 1000, 15000);
        expect_pace(STORES[i], "protocol", "lease", 1000, 15000);
        expect_pace(STORES[i], "timeout_ms", "1000", 200, 1000);
        expect_pace(STORES[i], "stall_limit_ms", "500", 300, 15000);
        expect_pace(STORES[i], "profile", "fast", 300, 1500);
        expect_pace(STORES[i], "takeover", "fast", 300, 1500);
        expect_pace(STORES[i], "takeover", "safe", 300, 1500);
        expect_pace(STORES[i], "protocol", "quorum", 300, 1500);
    }
    expect_pace(&irx__medium_peers, "name", "x", 300, 1500);
    expect_pace(&irx__medium_redis_quorum, "name", "x", 300, 1500);
    expect_pace(&irx__medium_kubernetes, "name", "x", 2000, 10000);
    expect_pace(&irx__medium_kubernetes, "profile", "fast", 2000, 10000);
}

/* The protocol and the takeover are what members have to agree on. */
static void what_fast_accepts_is_accepted_and_mixes_with_it(void **state)
{
    (void)state;
    const int64_t times_ms[] = {0, 10, 30, 299, 300, 500, 900, 999, 1500, 3000, 60000};
    const size_t n = COUNT(times_ms);
    int accepted = 0;
    for (size_t i = 0; i < STORE_COUNT * n * n * n * 3 * 2; i++) {
        irx__settings settings;
        irx__settings_init(&settings);
        settings.name[0] = 'x';
        settings.heartbeat_ms = times_ms[i % n];
        settings.timeout_ms = times_ms[i / n % n];
        settings.stall_limit_ms = times_ms[i / n / n % n];
        const size_t rest = i / n / n / n;
        settings.takeover = (int)(rest % 3);
        settings.protocol = rest / 3 % 2 ? IRX_PROTOCOL_QUORUM : IRX_PROTOCOL_LEASE;
        irx_engine_options usual, fast;
        const int failed = irx__options_resolve(&settings, STORES[rest / 6], &usual, NULL);
        settings.profile = IRX__PROFILE_FAST;
        if (irx__options_resolve(&settings, STORES[rest / 6], &fast, NULL) == 0) {
            assert_int_equal(failed, 0);
            assert_int_equal(usual.protocol, fast.protocol);
            assert_int_equal(usual.takeover, fast.takeover);
            accepted++;
        }
    }
    assert_true(accepted > 1000);
}

static void a_leader_outlasts_its_connections(void **state)
{
    (void)state;
    redis_server *redis = redis_server_start(NULL);
    irx_election *e =
        open_election(redis_server_url(redis), "x", "profile", "default", "links", "off", NULL);
    assert_int_equal(irx_election_start(e), 0);
    await_leading(e);
    expect_claim(e, "never held");
    redis_server_say(redis, "CLIENT KILL TYPE pubsub");
    redis_server_say(redis, "CLIENT KILL TYPE normal");
    sleep_ms(2000); /* longer than a fast lease */
    assert_true(no_event_waits(e, IRX_DEFEATED));
    irx_status status;
    irx_election_status(e, &status);
    assert_true(status.remaining_ms > 1500);
    irx_election_close(e);
    redis_server_stop(redis);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_store_and_the_options_choose_the_profile),
        cmocka_unit_test(what_fast_accepts_is_accepted_and_mixes_with_it),
        cmocka_unit_test(a_leader_outlasts_its_connections),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
