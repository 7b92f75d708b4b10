/* A peer whose process has no descriptor left for a connection that is waiting. */
#include "cmocka_all.h"
#include "medium/registry.h"
#include "os/socket.h"
#include "temp.h"

#include <ev.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

static void on_over(struct ev_loop *loop, struct ev_timer *timer, int events)
{
    (void)timer;
    (void)events;
    ev_break(loop, EVBREAK_ONE);
}

/* How often the loop wakes in a quarter of a second. A busy machine only lowers that. */
static unsigned wake_ups(struct ev_loop *loop)
{
    struct ev_timer over;
    const unsigned before = ev_iteration(loop);
    ev_now_update(loop);
    ev_timer_init(&over, on_over, 0.25, 0.);
    ev_timer_start(loop, &over);
    ev_run(loop, 0);
    return ev_iteration(loop) - before;
}

static void it_rests_and_accepts_once_there_is_one(void **state)
{
    (void)state;
    char directory[TEMP_PATH_MAX], self[TEMP_PATH_MAX + 2], text[512], greeting;
    irx_url url;
    irx_medium *medium;
    irx_error error;
    irx__address at;
    struct ev_loop *loop = ev_loop_new(EVFLAG_NOENV);
    temp_make(directory);
    snprintf(self, sizeof self, "%s/a", directory);
    snprintf(text, sizeof text, "peers+unix://%s,%s2,%s3?self=%s", self, self, self, self);
    assert_int_equal(irx__medium_read_url(text, &url, NULL, &error), 0);
    const irx_medium_config config = {.url = &url,
                                      .access = &(irx__access){.tls_verify = true},
                                      .namespace_name = "interrex",
                                      .heartbeat_ns = 1000000000,
                                      .loop = loop};
    assert_int_equal(irx__medium_peers.open(&config, &medium, &error), 0);
    assert_true(irx__address_of_path(self, &at));
    const int client = irx__socket_connect(&at, 0);
    assert_true(client >= 0);

    struct rlimit usual;
    const int lowest_free = dup(client);
    close(lowest_free);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
    const struct rlimit exhausted = {(rlim_t)lowest_free, usual.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &exhausted), 0);
    const unsigned count = wake_ups(loop);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
    assert_in_range(count, 1, 30);
    assert_int_equal(irx__socket_receive(client, &greeting, 1), -1);

    ssize_t length;
    while ((length = irx__socket_receive(client, &greeting, 1)) < 0) {
        ev_run(loop, EVRUN_ONCE);
    }
    assert_int_equal(length, 1);
    irx__socket_close(client);
    irx__medium_peers.close(medium);
    ev_loop_destroy(loop);
    temp_remove(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(it_rests_and_accepts_once_there_is_one)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
