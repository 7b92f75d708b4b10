/* The way to a primary that sentinels name. Against real ones, which fail over. */
#include "cmocka_all.h"
#include "medium/registry.h"
#include "redis_rig.h"
#include "redis_sentinels.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

static const irx_id A = {1, 1};

/* ---- three servers, three sentinels ---------------------------------------------------------- */

static watched_redis *all;
static rig *r;
static rig_seat *seat;

static int start_all(void **state)
{
    (void)state;
    all = watched_redis_start();
    r = rig_open(all->url, "interrex");
    seat = rig_attach(r, "billing", "host:1");
    return 0;
}

static int stop_all(void **state)
{
    (void)state;
    rig_detach(r, seat);
    rig_close(r);
    watched_redis_stop(all);
    return 0;
}

/* Attempts, as an engine makes them, until both connections are up at this server. */
static void come_to(int server)
{
    char digits[33], here[96];
    for (int channel = 0; channel < 2; channel++) {
        for (int i = 0; !rig_up(r, (irx_channel)channel); i++) {
            assert_true(i < 300);
            rig_run_ms(r, 20);
        }
    }
    assert_int_equal(rig_take(r, seat, A, IRX_TAKEOVER_FAST)->status, IRX_RESULT_OK);
    assert_string_equal(redis_server_say(all->servers[server], "EXISTS interrex:{billing}"), "1");
    irx_id_print(r->id[IRX_CHANNEL_PRESENCE], digits);
    snprintf(here, sizeof here, "interrex:presence:%s 1", digits);
    assert_string_equal(
        redis_server_say(all->servers[server], "PUBSUB NUMSUB interrex:presence:%s", digits), here);
}

static void a_replaced_primary_is_left_at_once(void **state)
{
    (void)state;
    come_to(0);
    irx_id epoch = r->id[IRX_CHANNEL_COMMAND];
    for (int i = 0;
         strcmp(redis_server_say(all->sentinels[1], "SENTINEL FAILOVER main"), "OK") != 0;
         i++) { /* it wants to have heard of a replica lately */
        assert_true(i < 300);
        rig_run_ms(r, 20);
    }
    for (int channel = 0; channel < 2; channel++) {
        assert_true(rig_wait(r, &r->downs[channel], 1));
        rig_assert_says(&r->why[channel], IRX_EUNAVAILABLE, "there was a failover");
    }
    come_to(watched_redis_await_failover(all, 0));
    assert_false(irx_id_equal(r->id[IRX_CHANNEL_COMMAND], epoch));
    assert_int_equal(r->warnings, 0);
}

static void a_dead_primary_is_followed_by_another(void **state)
{
    (void)state;
    come_to(0);
    redis_server_kill(all->servers[0]);
    assert_true(rig_wait(r, &r->downs[IRX_CHANNEL_COMMAND], 1));
    assert_false(rig_up(r, IRX_CHANNEL_COMMAND)); /* the sentinels do not know yet */
    rig_assert_says(&r->why[IRX_CHANNEL_COMMAND], IRX_EUNREACHABLE,
                    "the primary of redis+sentinel:");
    come_to(watched_redis_await_failover(all, 0));
}

/* It was cut off from the others, and names the server of before. */
static void a_sentinel_that_names_a_dead_primary_is_outvoted(void **state)
{
    static const char *const as_sentinel[] = {"--sentinel", NULL};
    (void)state;
    char url[160];
    redis_server_kill(all->servers[0]);
    int primary = watched_redis_await_failover(all, 0);
    redis_server *alone = redis_server_start(as_sentinel);
    redis_server_say(alone, "SENTINEL MONITOR main 127.0.0.1 %d 1",
                     redis_server_port(all->servers[0]));
    snprintf(url, sizeof url, "redis+sentinel://127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d/main",
             redis_server_port(alone), redis_server_port(all->sentinels[0]),
             redis_server_port(all->sentinels[1]));
    rig *other = rig_open(url, "interrex");
    rig_up_both(other);
    rig_close(other);

    /* It answers first, and alone makes half of two. */
    snprintf(url, sizeof url, "redis+sentinel://127.0.0.1:%d,127.0.0.1:%d/main",
             redis_server_port(alone), redis_server_port(all->sentinels[0]));
    redis_server_signal(all->sentinels[0], SIGSTOP);
    other = rig_open(url, "interrex");
    assert_false(rig_up(other, IRX_CHANNEL_COMMAND));
    redis_server_signal(all->sentinels[0], SIGCONT);
    rig_run_ms(other, 200);
    rig_up_both(other);
    rig_close(other);
    redis_server_stop(alone);
    come_to(primary);
}

/* Each is away for a while, as when they are restarted one by one; then all are. */
static void without_sentinels_all_goes_on_and_a_warning_says_so(void **state)
{
    (void)state;
    come_to(0);
    rig_run_ms(r, 1100); /* so that the subscriptions have lasted */
    redis_server_kill(all->sentinels[0]);
    rig_run_ms(r, 50);
    redis_server_restart(all->sentinels[0], true);
    redis_server_kill(all->sentinels[1]);
    redis_server_kill(all->sentinels[2]);
    rig_run_ms(r, 50);
    assert_int_equal(r->warnings, 0);
    come_to(0);
    assert_int_equal(r->downs[IRX_CHANNEL_COMMAND], 0);

    redis_server_kill(all->sentinels[0]);
    assert_true(rig_wait(r, &r->warnings, 1));
    rig_assert_says(&r->warning, IRX_EUNREACHABLE, "no sentinel answers");
    irx_op read = rig_op(r, IRX_OP_READ, A);
    assert_int_equal(rig_do(r, seat, &read)->status, IRX_RESULT_OK);
    assert_int_equal(r->downs[IRX_CHANNEL_COMMAND] + r->downs[IRX_CHANNEL_PRESENCE], 0);

    assert_false(rig_up(r, IRX_CHANNEL_COMMAND));
    rig_assert_says(&r->why[IRX_CHANNEL_COMMAND], IRX_EUNREACHABLE,
                    "no sentinel reports the primary's address");
    redis_server_restart(all->sentinels[2], true);
    come_to(0);
}

/* ---- one server, one sentinel ---------------------------------------------------------------- */

static redis_server *server;
static redis_server *sentinel;

static int start_one(void **state)
{
    static const char *const as_sentinel[] = {"--sentinel", NULL};
    (void)state;
    server = redis_server_start(NULL);
    sentinel = redis_server_start(as_sentinel);
    redis_server_say(sentinel, "SENTINEL MONITOR main 127.0.0.1 %d 1", redis_server_port(server));
    return 0;
}

static int stop_one(void **state)
{
    (void)state;
    redis_server_stop(sentinel);
    redis_server_stop(server);
    return 0;
}

static rig *open_at(const char *user, const char *rest)
{
    char url[200];
    snprintf(url, sizeof url, "redis+sentinel://%s127.0.0.1:%d/%s", user,
             redis_server_port(sentinel), rest);
    return rig_open(url, "interrex");
}

static void assert_refused(const char *user, const char *rest, int code, const char *words)
{
    rig *far = open_at(user, rest);
    assert_false(rig_up(far, IRX_CHANNEL_COMMAND));
    rig_assert_says(&far->why[IRX_CHANNEL_COMMAND], code, words);
    assert_null(strstr(far->why[IRX_CHANNEL_COMMAND].text, "s3cret"));
    rig_close(far);
}

static void server_and_sentinel_have_credentials_of_their_own(void **state)
{
    (void)state;
    redis_server_say(server, "ACL SETUSER worker on >inner ~* &* +@all");
    redis_server_say(sentinel, "ACL SETUSER asker on >s3cret resetchannels &+switch-master -@all "
                               "+sentinel|master +sentinel|get-master-addr-by-name +subscribe");
    redis_server_say(sentinel, "ACL SETUSER default >s3cret2");
    rig *near = open_at("worker:inner@", "main/3?sentinel_username=asker&sentinel_password=s3cret");
    rig_up_both(near);
    assert_string_not_equal(redis_server_say(server, "CLIENT LIST"), "");
    assert_non_null(strstr(redis_server_say(server, "CLIENT LIST"), "db=3"));
    rig_close(near);
    near = open_at("worker:inner@", "main?sentinel_password=s3cret2");
    rig_up_both(near);
    rig_close(near);
    assert_refused("worker:inner@", "main", IRX_EAUTH, "sentinel_password");
    assert_refused("worker:inner@", "main?sentinel_password=s3cret", IRX_EAUTH, "WRONGPASS");
    assert_refused("worker:s3cret@", "main?sentinel_password=s3cret2", IRX_EAUTH, "is wrong");
}

static void a_name_that_no_sentinel_knows_is_told(void **state)
{
    (void)state;
    assert_refused("", "mian", IRX_ECONFIG, "no primary named \"mian\"");
}

/* A way that swallows all: the answer has a limit, which leaves time for another one. */

#define ALL(name) cmocka_unit_test_setup_teardown(name, start_all, stop_all)
#define ONE(name) cmocka_unit_test_setup_teardown(name, start_one, stop_one)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ALL(a_replaced_primary_is_left_at_once),
        ALL(a_dead_primary_is_followed_by_another),
        ALL(a_sentinel_that_names_a_dead_primary_is_outvoted),
        ALL(without_sentinels_all_goes_on_and_a_warning_says_so),
        ONE(server_and_sentinel_have_credentials_of_their_own),
        ONE(a_name_that_no_sentinel_knows_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
