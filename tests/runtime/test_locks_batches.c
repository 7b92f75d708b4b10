/* When the requests of direct locks leave. The loop's clocks stand still, so no wait ends by itself. */
#include "cmocka_all.h"
#include "features/locks/lock_table.h"
#include "handles.h"
#include "redis_server.h"
#include "runtime/election.h"
#include "runtime/loop.h"

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static _Atomic bool stands_still;
static _Thread_local bool is_loop;
static struct timespec boot, wall;

/* In the place of the C library's. The test's own clocks run on, so that its patience ends. */
int clock_gettime(clockid_t clock, struct timespec *at)
{
    if (is_loop && stands_still && (clock == CLOCK_BOOTTIME || clock == CLOCK_REALTIME)) {
        *at = clock == CLOCK_BOOTTIME ? boot : wall;
        return 0;
    }
    return (int)syscall(SYS_clock_gettime, clock, at);
}

static int stop_clocks(void *unused)
{
    (void)unused;
    clock_gettime(CLOCK_BOOTTIME, &boot);
    clock_gettime(CLOCK_REALTIME, &wall);
    is_loop = true;
    stands_still = true;
    return 0;
}

static int pass_time(void *ns)
{
    boot.tv_nsec += *(long *)ns;
    wall.tv_nsec += *(long *)ns;
    return 0;
}

static const irx__lock_route *route_of(const irx_election *e)
{
    const irx__locks *locks = irx__feature_state(e, IRX__FEATURE_LOCKS);
    return locks->routes;
}

static int has_flights(void *election)
{
    return route_of(election)->flights.first ? 1 : 0;
}

static int takes_sent_after_a_turn(void *election)
{
    irx_election *e = election;
    irx__loop_poke(e->loop, e);
    irx__loop_empty_inbox(e->loop);
    return (int)route_of(e)->takes_sent;
}

/* Returns how many locks are then on their way. */
static int ask(irx_election *e, const char *key)
{
    irx_lock lock;
    assert_int_equal(irx_election_lock(e, key, PATIENCE_MS, &lock, NULL), 0);
    return irx__loop_call(e->loop, takes_sent_after_a_turn, e);
}

static void expect_grants(irx_election *e, int count)
{
    for (int i = 0; i < count; i++) {
        irx_event *event = await_event(e, IRX_SETTLED);
        assert_true(event->token.term > 0);
        irx_event_free(event);
    }
}

static void expect_batches(redis_server *redis, long round_trip_ns, int most)
{
    irx_election *e = open_election(redis_server_url(redis), "billing", "candidate", "false",
                                    "profile", "steady", NULL);
    assert_int_equal(irx_election_start(e), 0);
    expect_event(e, IRX_STARTED);
    irx__loop_call(e->loop, stop_clocks, NULL);
    assert_string_equal(redis_server_say(redis, "CLIENT PAUSE 600000 WRITE"), "OK");
    ask(e, "first"); /* it also sweeps */
    irx__loop_call(e->loop, pass_time, &round_trip_ns);
    assert_string_equal(redis_server_say(redis, "CLIENT UNPAUSE"), "OK");
    expect_grants(e, 1);
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    while (irx__loop_call(e->loop, has_flights, e)) {
        assert_true(now_ms() < until_ms);
        sleep_ms(5);
    }

    assert_string_equal(redis_server_say(redis, "CLIENT PAUSE 600000 WRITE"), "OK");
    for (int asked = 1; asked <= 6; asked++) {
        const char key[] = {(char)('0' + asked), 0};
        assert_int_equal(ask(e, key), asked < most ? asked : most);
    }
    assert_string_equal(redis_server_say(redis, "CLIENT UNPAUSE"), "OK");
    expect_grants(e, 6);

    stands_still = false;
    irx_election_close(e);
}

static void a_distant_store_gets_four_batches_at_once(void **state)
{
    expect_batches(*state, 700000, 4);
}

static void a_near_store_gets_one(void **state)
{
    expect_batches(*state, 100000, 1);
}

static int start(void **state)
{
    *state = redis_server_start(NULL);
    return 0;
}

static int stop(void **state)
{
    stands_still = false; /* after a failure too, because the exit waits by those clocks */
    redis_server_stop(*state);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_distant_store_gets_four_batches_at_once, start, stop),
        cmocka_unit_test_setup_teardown(a_near_store_gets_one, start, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
