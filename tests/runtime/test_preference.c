/* Priorities, preemption and eligibility through the C API. The argument selects one backend; without
 * it, all of them run. */
#include "cmocka_all.h"
#include "etcd_server.h"
#include "handles.h"
#include "postgres_server.h"
#include "redis_several.h"
#include "unprivileged.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { MEMBERS = 3, ROOM = IRX_OWN_META_MAX, URL_BYTES = 160 };

static const char *backend, *protocol;
static char urls[MEMBERS][URL_BYTES], name[32];
static irx_election *member[MEMBERS];
static pid_t child;

static bool is_on(const char *which)
{
    return strcmp(backend, which) == 0;
}

static irx_election *open_member(int index, const char *priority, const char *key,
                                 const char *value)
{
    member[index] = open_election(urls[index], name, "protocol", protocol, "heartbeat_ms", "100",
                                  "timeout_ms", "600", "priority", priority, key, value, NULL);
    return member[index];
}

static irx_election *start_member(int index, const char *priority, const char *key,
                                  const char *value)
{
    assert_int_equal(irx_election_start(open_member(index, priority, key, value)), 0);
    expect_event(member[index], IRX_STARTED);
    return member[index];
}

static irx_id id_of(irx_election *election)
{
    irx_status status;
    assert_int_equal(irx_election_status(election, &status), 0);
    return status.session;
}

static void refresh(irx_election *election)
{
    uint64_t ticket;
    assert_int_equal(irx_election_refresh_members(election, &ticket), 0);
    assert_int_equal(await_settled(election, ticket, NULL), 0);
}

static void set_priority(irx_election *election, int32_t priority)
{
    uint64_t ticket;
    assert_int_equal(irx_election_set_priority(election, priority, &ticket), 0);
    assert_int_equal(await_settled(election, ticket, NULL), 0);
}

static void set_eligible(irx_election *election, bool is_eligible)
{
    uint64_t ticket;
    assert_int_equal(irx_election_set_eligible(election, is_eligible, &ticket), 0);
    assert_int_equal(await_settled(election, ticket, NULL), 0);
}

static void expect_row(irx_election *viewer, irx_election *of, bool is_candidate, const char *meta)
{
    irx_member_info *row;
    refresh(viewer);
    assert_int_equal(irx_election_member(viewer, id_of(of), &row), 0);
    assert_int_equal(row->candidate, is_candidate);
    assert_int_equal(row->meta_length, strlen(meta));
    assert_memory_equal(row->meta_length > 0 ? row->meta : "", meta, row->meta_length);
    irx_members_free(row);
}

static bool wins(irx_election *favourite, irx_election *rival)
{
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; !irx_election_is_leader(rival);
         sleep_ms(1)) {
        if (irx_election_is_leader(favourite)) {
            return true;
        }
        assert_true(now_ms() < until_ms);
    }
    return false;
}

static int fresh_name(void **state)
{
    (void)state;
    static unsigned count;
    snprintf(name, sizeof name, "preference-%u", count++);
    return 0;
}

static int close_all(void **state)
{
    (void)state;
    for (int i = 0; i < MEMBERS; i++) {
        irx_election_close(member[i]);
        member[i] = NULL;
    }
    if (child > 0) {
        kill(child, SIGKILL);
        waitpid(child, NULL, 0);
        child = 0;
    }
    return 0;
}

/* A busy machine can hold the favourite up for longer than a stagger. By age it would lose as regularly
 * as it wins here, so the verdict is that of the first to three wins. */
static void expect_mostly(bool (*round)(void))
{
    int won = 0;
    for (int lost = 0; won < 3 && lost < 3;) {
        const bool has_won = round();
        won += has_won;
        lost += !has_won;
        close_all(NULL);
        fresh_name(NULL);
    }
    assert_int_equal(won, 3);
}

static bool later_wins_after_a_stop(const char *priority, const char *successor)
{
    await_leading(start_member(0, "0", NULL, NULL));
    start_member(1, "0", "successor", successor);
    start_member(2, priority, "successor", successor);
    assert_int_equal(irx_election_stop(member[0]), 0);
    return wins(member[2], member[1]);
}

static bool higher_wins_after_a_stop(void)
{
    return later_wins_after_a_stop("1", "oldest");
}

static bool newest_wins_after_a_stop(void)
{
    return later_wins_after_a_stop("0", "newest");
}

static void a_stop_passes_leadership_in_the_preferred_order(void **state)
{
    (void)state;
    expect_mostly(higher_wins_after_a_stop);
    expect_mostly(newest_wins_after_a_stop);
}

static bool higher_wins_after_a_kill(void)
{
    child = fork();
    if (child == 0) {
        execl("/proc/self/exe", "leader", urls[0], name, protocol, (char *)NULL);
        _exit(1);
    }
    assert_true(child > 0);
    set_eligible(open_member(1, "-1", NULL, NULL), false);
    assert_int_equal(irx_election_start(member[1]), 0);
    await_following(member[1]);
    set_eligible(member[1], true);
    start_member(2, "0", NULL, NULL);
    refresh(member[1]);
    if (is_on("etcd")) {
        /* Here the lease ends before the presence. The kill falls between the favourite's first two
         * polls, and the rival reads the last renewal before the second. */
        sleep_ms(800);
        kill(child, SIGKILL);
        sleep_ms(100);
        refresh(member[1]);
    } else {
        kill(child, SIGKILL);
    }
    return wins(member[2], member[1]);
}

static void a_kill_passes_leadership_in_the_preferred_order(void **state)
{
    (void)state;
    if (!is_on("memory")) { /* which has one process only */
        expect_mostly(higher_wins_after_a_kill);
    }
}

static void preemption_waits_for_the_drain(void **state)
{
    (void)state;
    irx_election *low = start_member(0, "0", NULL, NULL);
    irx_token token;
    await_leading(low);
    assert_int_equal(irx_election_work_begin(low, &token), 0);
    const int64_t joined_ms = now_ms();
    irx_election *high = start_member(1, "1", "preempt", "true");
    irx_event *draining = await_event(low, IRX_DRAINING);
    assert_int_equal(draining->reason, IRX_REASON_TRANSFERRED);
    irx_event_free(draining);
    assert_true(now_ms() - joined_ms >= 3 * 600 - 1);
    refresh(high);
    assert_false(irx_election_is_leader(high));
    assert_true(irx_election_check(low, 0, &token));
    irx_election_work_end(low);
    await_leading(high);

    set_priority(low, 2);
    await_leading(low);
}

static void an_ineligible_member_stays_out(void **state)
{
    (void)state;
    irx_election *high = open_member(0, "1", "preempt", "true");
    set_eligible(high, false);
    assert_int_equal(irx_election_start(high), 0);
    expect_event(high, IRX_STARTED);
    irx_election *low = start_member(1, "0", NULL, NULL);
    await_leading(low);
    assert_int_equal(irx_election_stop(high), 0);
    expect_event(high, IRX_STOPPED);
    assert_int_equal(irx_election_start(high), 0);
    expect_event(high, IRX_STARTED);
    expect_row(low, high, false, "");
    assert_int_equal(irx_election_transfer(low, id_of(high)), IRX_ENOMEMBER);

    set_eligible(high, true);
    expect_row(low, high, true, "");
    assert_int_equal(irx_election_set_eligible(low, false, NULL), 0);
    assert_false(irx_election_is_leader(low));
    await_leading(high);
}

/* Each withdrawal comes a little later after the claim has begun. */
static void a_withdrawal_amid_a_claim_leaves_no_leadership(void **state)
{
    (void)state;
    irx_election *wavering = start_member(0, "1", NULL, NULL);
    for (unsigned round = 0; round < 20; round++) {
        assert_int_equal(irx_election_set_eligible(wavering, true, NULL), 0);
        usleep(round * 100);
        set_eligible(wavering, false);
        assert_false(irx_election_is_leader(wavering));
    }
    await_leading(start_member(1, "0", NULL, NULL));
}

static void others_see_the_meta_unchanged(void **state)
{
    (void)state;
    char meta[ROOM + 2] = {0};
    irx_election *viewer = start_member(0, "0", NULL, NULL);
    irx_election *shown = start_member(1, "-7", "meta", "{\"zone\": \"a\"} ");
    expect_row(viewer, shown, true, "{\"zone\": \"a\"} ");
    set_priority(shown, 0);
    expect_row(viewer, shown, true, "{\"zone\": \"a\"} ");

    memset(meta, '1', ROOM + 1);
    assert_int_equal(irx_election_set_meta(shown, meta, ROOM, NULL), 0);
    set_priority(shown, IRX_PRIORITY_MAX);
    assert_int_equal(irx_election_set_meta(shown, meta, ROOM + 1, NULL), IRX_ETOOLARGE);
    assert_int_equal(irx_election_set_priority(shown, IRX_PRIORITY_MAX + 1, NULL), IRX_ECONFIG);
    meta[ROOM] = '\0';
    expect_row(viewer, shown, true, meta);
}

static uint32_t attempt_at(irx_election *election, int64_t tick)
{
    uint64_t ticket;
    const irx_once once = {.job = "report", .tick = tick};
    assert_int_equal(irx_election_once_begin(election, &once, &ticket, NULL), 0);
    irx_event *settled = await_event(election, IRX_SETTLED);
    const uint32_t attempt = settled->attempt;
    assert_int_equal(settled->ticket, ticket);
    assert_int_equal(settled->error.code, 0);
    irx_event_free(settled);
    if (attempt > 0) {
        assert_int_equal(irx_election_once_end(election, ticket, IRX_JOB_DONE), 0);
    }
    return attempt;
}

static void the_job_ledger_follows_the_leader_whatever_its_priority(void **state)
{
    (void)state;
    if (is_on("redis+quorum")) {
        return; /* it has no ledger */
    }
    irx_election *high = start_member(0, "5", "successor", "newest");
    await_leading(high);
    irx_election *low = start_member(1, "-5", NULL, NULL);
    assert_int_equal(attempt_at(high, 1), 1);
    set_eligible(high, false);
    await_leading(low);
    assert_int_equal(attempt_at(low, 1), 0);
    assert_int_equal(attempt_at(low, 2), 1);
    assert_int_equal(attempt_at(high, 2), 0);
}

static void peers_follow_the_priorities(void **state)
{
    (void)state;
    for (int i = 0; i < MEMBERS; i++) {
        open_member(i, i == 2 ? "1" : "0", "preempt", "true");
        assert_int_equal(irx_election_start(member[i]), 0);
    }
    await_leading(member[2]);
    set_priority(member[1], 2);
    await_leading(member[1]);
    set_eligible(member[1], false);
    await_leading(member[2]);
    expect_row(member[0], member[1], false, "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fresh_name, close_all)

static int run_at(const char *url)
{
    const struct CMUnitTest tests[] = {
        TEST(a_stop_passes_leadership_in_the_preferred_order),
        TEST(a_kill_passes_leadership_in_the_preferred_order),
        TEST(preemption_waits_for_the_drain),
        TEST(an_ineligible_member_stays_out),
        TEST(a_withdrawal_amid_a_claim_leaves_no_leadership),
        TEST(others_see_the_meta_unchanged),
        TEST(the_job_ledger_follows_the_leader_whatever_its_priority),
    };
    for (int i = 0; i < MEMBERS; i++) {
        snprintf(urls[i], URL_BYTES, "%s", url);
    }
    return cmocka_run_group_tests_name(backend, tests, NULL, NULL);
}

static int run_on_peers(void)
{
    const struct CMUnitTest tests[] = {TEST(peers_follow_the_priorities)};
    const int ports[MEMBERS] = {unprivileged_free_port(), unprivileged_free_port(),
                                unprivileged_free_port()};
    for (int i = 0; i < MEMBERS; i++) {
        snprintf(urls[i], URL_BYTES,
                 "peers://127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d?self=127.0.0.1:%d", ports[0],
                 ports[1], ports[2], ports[i]);
    }
    return cmocka_run_group_tests_name(backend, tests, NULL, NULL);
}

static int run_on(const char *which)
{
    int failed;
    backend = which;
    protocol = is_on("redis-votes") ? "quorum" : "lease";
    print_message("on %s\n", which);
    if (is_on("local")) {
        char path[64], url[80];
        make_directory(path, url);
        failed = run_at(url);
        remove_directory(path);
    } else if (is_on("redis") || is_on("redis-votes")) {
        redis_server *server = redis_server_start(NULL);
        failed = run_at(redis_server_url(server));
        redis_server_stop(server);
    } else if (is_on("redis+quorum")) {
        start_servers();
        failed = run_at(servers_url);
        stop_servers();
    } else if (is_on("postgres")) {
        postgres_server *server = postgres_server_start(NULL);
        failed = run_at(postgres_server_url(server));
        postgres_server_stop(server);
    } else if (is_on("etcd")) {
        etcd_server *server = etcd_server_start(NULL);
        failed = run_at(etcd_server_url(server));
        etcd_server_stop(server);
    } else {
        failed = is_on("peers") ? run_on_peers() : run_at("memory:");
    }
    return failed;
}

static int lead_until_killed(char **words)
{
    snprintf(urls[0], URL_BYTES, "%s", words[1]);
    snprintf(name, sizeof name, "%s", words[2]);
    protocol = words[3];
    start_member(0, "0", NULL, NULL);
    sleep_ms(2 * PATIENCE_MS);
    return 1;
}

int main(int count, char **words)
{
    static const char *const BACKENDS[] = {"memory",      "redis",        "peers",    "local",
                                           "redis-votes", "redis+quorum", "postgres", "etcd"};
    if (count > 1) {
        return count == 4 ? lead_until_killed(words) : run_on(words[1]);
    }
    int failed = 0;
    for (size_t i = 0; i < sizeof BACKENDS / sizeof BACKENDS[0]; i++) {
        failed += run_on(BACKENDS[i]);
    }
    return failed;
}
