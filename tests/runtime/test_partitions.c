/* Groups of partitions through the C API, on each kind of backend. */
#include "cmocka_all.h"
#include "etcd_server.h"
#include "handles.h"
#include "postgres_server.h"
#include "redis_server.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { COUNT = 10 };

static char url[200] = "memory:";

static irx_partitions *open_group(const char *name, size_t count, uint32_t weight)
{
    irx_options *options = options_of(name, "heartbeat_ms", "50", "timeout_ms", "900", NULL);
    irx_partitions *group;
    assert_int_equal(irx_partitions_open(&group, url, options, NULL, count, weight, NULL), 0);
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

static void follow_the_weights(void)
{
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

static void refuse_another_list(void)
{
    irx_partitions *first = open_group("lists", COUNT, 1);
    await_owned(first, COUNT);
    irx_partitions *second = open_group("lists", COUNT + 1, 1);
    assert_int_equal(await_stopped(second), IRX_EMISMATCH);
    await_owned(first, COUNT);
    irx_partitions_close(second);
    irx_partitions_close(first);
}

/* The other member is this program again: see main. */
static void replace_a_member(const char *program, int signal)
{
    irx_partitions *group = open_group("faults", COUNT, 1);
    await_owned(group, COUNT);
    const pid_t other = fork();
    if (other == 0) {
        execl(program, program, url, (char *)NULL);
        _exit(1);
    }
    await_owned(group, COUNT / 2);
    sleep_ms(200); /* until it has written that it leads */
    kill(other, signal);
    await_owned(group, COUNT);
    kill(other, SIGKILL);
    waitpid(other, NULL, 0);
    irx_partitions_close(group);
}

static const char *self;

static void try_backend(const char *address, int signal)
{
    snprintf(url, sizeof url, "%s", address);
    follow_the_weights();
    refuse_another_list();
    if (signal != 0) {
        replace_a_member(self, signal);
    }
    snprintf(url, sizeof url, "memory:");
}

static void in_memory(void **state)
{
    (void)state;
    try_backend("memory:", 0);
}

static void in_a_directory(void **state)
{
    char path[64], address[80];
    (void)state;
    make_directory(path, address);
    try_backend(address, SIGKILL);
    remove_directory(path);
}

static void on_redis(void **state)
{
    redis_server *server = redis_server_start(NULL);
    (void)state;
    try_backend(redis_server_url(server), SIGSTOP);
    redis_server_stop(server);
}

static void on_a_redis_cluster(void **state)
{
    char address[80];
    redis_server *server = redis_server_start((const char *[]){"--cluster-enabled", "yes", NULL});
    (void)state;
    redis_server_say(server, "CLUSTER ADDSLOTSRANGE 0 16383");
    while (!strstr(redis_server_say(server, "CLUSTER INFO"), "cluster_state:ok")) {
        sleep_ms(10);
    }
    snprintf(address, sizeof address, "redis+cluster://127.0.0.1:%d", redis_server_port(server));
    try_backend(address, SIGKILL);
    redis_server_stop(server);
}

static void on_three_redis_servers(void **state)
{
    char address[120];
    redis_server *servers[] = {redis_server_start(NULL), redis_server_start(NULL),
                               redis_server_start(NULL)};
    (void)state;
    snprintf(address, sizeof address, "redis+quorum://127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d",
             redis_server_port(servers[0]), redis_server_port(servers[1]),
             redis_server_port(servers[2]));
    try_backend(address, SIGKILL);
    for (int i = 0; i < 3; i++) {
        redis_server_stop(servers[i]);
    }
}

static void on_postgresql(void **state)
{
    postgres_server *server = postgres_server_start(&(postgres_options){.no_fsync = true});
    (void)state;
    try_backend(postgres_server_url(server), SIGKILL);
    postgres_server_stop(server);
}

static void on_etcd(void **state)
{
    etcd_server *server = etcd_server_start(NULL);
    (void)state;
    try_backend(etcd_server_url(server), SIGKILL);
    etcd_server_stop(server);
}

static void a_drain_ends_before_the_next_owner_begins_at_the_checkpoint(void **state)
{
    (void)state;
    irx_partitions *first = open_group("drains", COUNT, 1);
    await_owned(first, COUNT);
    irx_partitions *second = open_group("drains", COUNT, 1);
    await_owned(second, COUNT / 2);
    irx_election *from = irx_partitions_election(first, 0),
                 *to = irx_partitions_election(second, 0);
    irx_token token, next;
    assert_int_equal(irx_election_work_begin(from, &token), 0);
    assert_int_equal(
        irx_election_set_eligible(irx_partitions_election(first, IRX_GROUP), false, NULL), 0);
    await_owned(second, COUNT - 1);
    assert_int_equal(irx_election_publish(from, "41", 2, NULL), 0);
    irx_election_work_end(from);
    await_owned(second, COUNT);
    irx_value *value;
    assert_int_equal(irx_election_value(to, &value), 0);
    assert_memory_equal(value->data, "41", 2);
    assert_true(irx_election_check(to, 0, &next) && next.term > token.term);
    irx_value_free(value);
    irx_partitions_close(first);
    irx_partitions_close(second);
}

static void an_ineligible_member_defends_its_list(void **state)
{
    (void)state;
    irx_partitions *first = open_group("idle", COUNT, 1);
    await_owned(first, COUNT);
    irx_election_set_eligible(irx_partitions_election(first, IRX_GROUP), false, NULL);
    await_owned(first, 0);
    irx_partitions *second = open_group("idle", COUNT + 1, 1);
    assert_int_equal(await_stopped(second), IRX_EMISMATCH);
    irx_partitions_close(second);
    irx_partitions_close(first);
}

static void expect_refusal(const char *address, const char *key, const char *const *names,
                           size_t count, uint32_t weight, const char *words)
{
    irx_options *options = options_of("bad", key, "true", NULL);
    irx_partitions *group;
    irx_error error;
    const int code = irx_partitions_open(&group, address, options, names, count, weight, &error);
    assert_int_equal(code, strcmp(address, "memory:") == 0 ? IRX_ECONFIG : IRX_EUNSUPPORTED);
    assert_null(group);
    assert_non_null(strstr(error.text, words));
    irx_options_free(options);
}

static void bad_groups_are_refused_by_name(void **state)
{
    char longest[IRX_NAME_MAX] = {0};
    (void)state;
    memset(longest, 'x', IRX_NAME_MAX - 3);
    expect_refusal("memory:", NULL, NULL, 0, 1, "1 to 4096");
    expect_refusal("memory:", NULL, NULL, IRX_PARTITIONS_MAX + 1, 1, "1 to 4096");
    expect_refusal("memory:", NULL, (const char *[]){"eu", "us", "eu"}, 3, 1, "\"eu\" twice");
    expect_refusal("memory:", NULL, (const char *[]){"eu", ""}, 2, 1, "index 1");
    expect_refusal("memory:", NULL, (const char *[]){"e\nu"}, 1, 1, "printable");
    expect_refusal("memory:", NULL, (const char *[]){longest}, 1, 1, "too long");
    expect_refusal("memory:", NULL, NULL, 1, 0, "weight");
    expect_refusal("memory:", "ephemeral", NULL, 1, 1, "ephemeral");
    expect_refusal("kubernetes:?server=http://127.0.0.1:1", NULL, NULL, 1, 1, "kubernetes:");
}

static void a_key_has_the_partition_of_its_crc32(void **state)
{
    (void)state;
    assert_int_equal(irx_partition_of("123456789", 9, 4093), 0xcbf43926U % 4093);
    assert_int_equal(irx_partition_of("", 0, 7), 0);
}

static void a_refused_partition_is_started_again(void **state)
{
    (void)state;
    irx_options *options = options_of("refused/1", "takeover", "safe", "heartbeat_ms", "50", NULL);
    irx_election *other;
    assert_int_equal(irx_election_open(&other, url, options, NULL), 0);
    irx_options_free(options);
    assert_int_equal(irx_election_start(other), 0);
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; !irx_election_is_leader(other);
         sleep_ms(1)) {
        assert_true(now_ms() < until_ms);
    }
    irx_partitions *group = open_group("refused", COUNT, 1);
    for (bool has_stopped = false; !has_stopped;) {
        irx_event *event;
        size_t partition;
        assert_int_equal(irx_partitions_next_event(group, &partition, &event, PATIENCE_MS), 0);
        has_stopped = partition == 1 && event->kind == IRX_STOPPED;
        irx_event_free(event);
    }
    irx_election_close(other);
    await_owned(group, COUNT);
    irx_partitions_close(group);
}

static size_t await_overdue(irx_partitions *group)
{
    for (;;) {
        irx_event *event;
        size_t partition;
        assert_int_equal(irx_partitions_next_event(group, &partition, &event, PATIENCE_MS), 0);
        const bool is_overdue = event->kind == IRX_OVERDUE;
        irx_event_free(event);
        if (is_overdue) {
            return partition;
        }
    }
}

static void rebalancing_waits_for_overdue_work_until_the_group_stops(void **state)
{
    (void)state;
    snprintf(url, sizeof url, "memory:");
    irx_options *options = options_of("moves", "heartbeat_ms", "50", "timeout_ms", "900",
                                      "drain_limit_ms", "20", NULL);
    irx_partitions *first;
    assert_int_equal(irx_partitions_open(&first, url, options, NULL, COUNT, 1, NULL), 0);
    irx_options_free(options);
    assert_int_equal(irx_partitions_start(first), 0);
    await_owned(first, COUNT);
    for (size_t p = 0; p < COUNT; p++) {
        assert_int_equal(irx_election_work_begin(irx_partitions_election(first, p), NULL), 0);
    }
    irx_partitions *second = open_group("moves", COUNT, 1);
    irx_election *moving = irx_partitions_election(first, await_overdue(first));
    assert_false(irx_election_check(moving, 0, NULL));
    sleep_ms(200);
    assert_int_equal(owned_by(second), 0);
    irx_election_work_end(moving);
    await_owned(second, 1);
    assert_int_equal(irx_partitions_stop(first), 0);
    await_owned(second, COUNT);
    irx_partitions_close(first);
    irx_partitions_close(second);
}

int main(int count, char **arguments)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(in_memory),
        cmocka_unit_test(in_a_directory),
        cmocka_unit_test(on_redis),
        cmocka_unit_test(on_a_redis_cluster),
        cmocka_unit_test(on_three_redis_servers),
        cmocka_unit_test(on_postgresql),
        cmocka_unit_test(on_etcd),
        cmocka_unit_test(a_drain_ends_before_the_next_owner_begins_at_the_checkpoint),
        cmocka_unit_test(rebalancing_waits_for_overdue_work_until_the_group_stops),
        cmocka_unit_test(an_ineligible_member_defends_its_list),
        cmocka_unit_test(a_refused_partition_is_started_again),
        cmocka_unit_test(bad_groups_are_refused_by_name),
        cmocka_unit_test(a_key_has_the_partition_of_its_crc32),
    };
    self = arguments[0];
    if (count > 1) {
        snprintf(url, sizeof url, "%s", arguments[1]);
        open_group("faults", COUNT, 1);
        sleep_ms(2 * PATIENCE_MS);
        _exit(0);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
