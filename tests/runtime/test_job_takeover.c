/* Leaders that lack a job, and runs that outlive a leadership, through the public calls: on Redis, and
 * under the kernel's lock of local:. */
#include "cmocka_all.h"
#include "handles.h"
#include "redis_server.h"
#include "runtime/state.h"

#include <stdio.h>
#include <string.h>

enum { PREEMPTED_BY_MS = 5500 }; /* a preferred member has to be stable for three timeouts */

static redis_server *redis;
static const char *url;
static char name[32];

static int name_election(void **state)
{
    static int count;
    (void)state;
    snprintf(name, sizeof name, "billing-%d", ++count);
    return 0;
}

static irx_election *join_at(const char *at, const char *label)
{
    irx_election *e = open_election(at, name, "label", label, "drain_limit_ms", "100", NULL);
    assert_int_equal(irx_election_start(e), 0);
    expect_event(e, IRX_STARTED);
    return e;
}

static irx_election *join(const char *label)
{
    return join_at(url, label);
}

static uint64_t ask(irx_election *e, const char *job, int64_t tick, irx_overlap overlap)
{
    uint64_t ticket;
    const irx_once once = {.job = job, .tick = tick};
    assert_int_equal(irx_election_once_begin_with(e, &once, overlap, &ticket, NULL), 0);
    return ticket;
}

/* The attempt that is to run here; 0: none. */
static uint32_t answer(irx_election *e, uint64_t ticket)
{
    irx_event *event = await_event(e, IRX_SETTLED);
    const uint32_t attempt = event->attempt;
    assert_int_equal(event->ticket, ticket);
    assert_int_equal(event->error.code, 0);
    irx_event_free(event);
    return attempt;
}

static void declare(irx_election *e, const char *job, irx_once_mode mode)
{
    uint64_t ticket;
    const irx_once once = {.job = job, .mode = mode, .schedule = "hourly", .next = IRX_TICK_MAX};
    assert_int_equal(irx_election_once_begin(e, &once, &ticket, NULL), 0);
    assert_int_equal(answer(e, ticket), 0);
}

static void await_jobs(irx_election *e, const char *part)
{
    bool is_there = false;
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; !is_there; sleep_ms(5)) {
        char *json;
        assert_int_equal(irx_election_jobs(e, &json), 0);
        is_there = strstr(json, part);
        if (!is_there && now_ms() > until_ms) {
            fail_msg("%s is not in %s", part, json);
        }
        irx_text_free(json);
    }
}

static void expect_text(irx_election *e, irx_event_kind kind, int code, const char *part)
{
    irx_event *event = await_event(e, kind);
    if (event->error.code != code || !strstr(event->error.text, part)) {
        fail_msg("%d, %s", event->error.code, event->error.text);
    }
    irx_event_free(event);
}

static bool history_has(irx_election *e, const char *part)
{
    char *history;
    assert_int_equal(irx_election_history(e, &history), 0);
    const bool is_there = strstr(history, part);
    irx_text_free(history);
    return is_there;
}

static void a_standby_takes_over_from_a_leader_without_jobs(void **state)
{
    (void)state;
    irx_election *api = join("api");
    await_leading(api);
    irx_election *idle = join("idle"), *worker = join("worker");
    assert_int_equal(answer(worker, ask(worker, "export", 1, IRX_OVERLAP_ALLOW)), 1);
    assert_true(irx_election_is_leader(worker));
    /* It was asked to yield. Preemption would have taken three more timeouts. */
    assert_true(history_has(api, "(transferred)"));
    assert_false(history_has(api, "a candidate of higher priority"));
    assert_true(history_has(worker, "replaced api, which handed over because it lacked a job"));
    irx_election_close(api);
    irx_election_close(idle);
    irx_election_close(worker);
}

static int32_t priority_of(irx_election *observer, irx_election *member)
{
    irx_status status;
    irx_election_status(member, &status);
    return irx__state_priority(observer, status.session);
}

static irx_election *join_preferred(const char *priority)
{
    irx_election *e = open_election(url, name, "priority", priority, "preempt", "true", NULL);
    assert_int_equal(irx_election_start(e), 0);
    expect_event(e, IRX_STARTED);
    return e;
}

static void different_jobs_are_one_error_on_each_side_until_they_agree(void **state)
{
    (void)state;
    irx_election *leader = join("leader");
    await_leading(leader);
    declare(leader, "mail", IRX_ONCE_ANNOUNCE);
    irx_election *standby = join("standby");
    declare(standby, "export", IRX_ONCE_ANNOUNCE);
    const uint64_t ticket = ask(standby, "export", 1, IRX_OVERLAP_ALLOW);
    const char *text = "the leader lacks \"export\", which cannot run, and the standby standby "
                       "lacks \"mail\". Move the work that differs to another election";
    expect_text(standby, IRX_ERROR, IRX_ECONFLICT, text);
    expect_text(leader, IRX_ERROR, IRX_ECONFLICT, text);
    assert_true(irx_election_job_conflict(leader, NULL) && irx_election_is_leader(leader));
    assert_true(irx_election_job_conflict(standby, NULL));

    declare(leader, "mail", IRX_ONCE_WITHDRAW);
    assert_int_equal(answer(standby, ticket), 1);
    assert_false(irx_election_job_conflict(leader, NULL));
    assert_false(irx_election_job_conflict(standby, NULL));
    assert_true(no_event_waits(leader, IRX_ERROR));
    irx_election_close(leader);
    irx_election_close(standby);
}

static void a_conflict_ends_with_the_standby(void **state)
{
    (void)state;
    irx_election *leader = join("leader");
    await_leading(leader);
    declare(leader, "mail", IRX_ONCE_ANNOUNCE);
    irx_election *standby = join("standby");
    declare(standby, "export", IRX_ONCE_ANNOUNCE);
    ask(standby, "export", 1, IRX_OVERLAP_ALLOW);
    expect_text(leader, IRX_ERROR, IRX_ECONFLICT, "export");
    irx_election_close(standby);
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    while (irx_election_job_conflict(leader, NULL) && now_ms() < until_ms) {
        sleep_ms(5);
    }
    assert_false(irx_election_job_conflict(leader, NULL));
    irx_election_close(leader);
}

static void a_run_that_outlives_its_leadership_keeps_the_successor_out(void **state)
{
    (void)state;
    irx_election *old = join("old");
    const uint64_t first = ask(old, "export", 1, IRX_OVERLAP_SKIP);
    assert_int_equal(answer(old, first), 1);
    assert_int_equal(answer(old, ask(old, "export", 2, IRX_OVERLAP_SKIP)), 0);
    await_jobs(old, "\"tick\":1,\"outcome\":\"running\"");
    irx_election *next = join("next");
    irx_election_stop(old);
    await_leading(next);
    assert_int_equal(answer(next, ask(next, "export", 3, IRX_OVERLAP_SKIP)), 0);
    await_jobs(next, "\"skippedTick\":3,\"skips\":2");

    const uint64_t queued = ask(next, "export", 4, IRX_OVERLAP_WAIT);
    assert_int_equal(answer(next, ask(next, "other", 1, IRX_OVERLAP_WAIT)), 1);
    assert_int_equal(irx_election_once_end(old, first, IRX_JOB_DONE), IRX_ENOTLEADER);
    assert_int_equal(answer(next, queued), 1);
    irx_election_close(old);
    irx_election_close(next);
}

static uint64_t ask_with_retry(irx_election *e)
{
    uint64_t ticket;
    const irx_once once = {.job = "export", .tick = 1, .retry = true};
    assert_int_equal(irx_election_once_begin_with(e, &once, IRX_OVERLAP_SKIP, &ticket, NULL), 0);
    return ticket;
}

static void finish_beside_successor(bool disconnects)
{
    irx_election *old = join("old");
    const uint64_t run = ask_with_retry(old);
    assert_int_equal(answer(old, run), 1);
    irx_election *next = join("next");
    const uint64_t again = ask_with_retry(next);
    if (disconnects) {
        for (int i = 0; i < 20; i++) {
            redis_server_say(redis, "CLIENT KILL TYPE pubsub");
            redis_server_say(redis, "CLIENT KILL TYPE normal");
            sleep_ms(10);
        }
        expect_event(old, IRX_DEFEATED);
    }
    irx_election_stop(old);
    await_leading(next);
    assert_int_equal(answer(next, ask(next, "export", 2, IRX_OVERLAP_SKIP)), 0);
    assert_int_equal(irx_election_once_complete(old, run), 0);
    assert_int_equal(answer(next, again), 0);
    await_jobs(next, "\"tick\":1,\"outcome\":\"done\"");
    irx_election_close(old);
    irx_election_close(next);
}

static void a_run_that_completes_under_its_lock_is_done_whoever_leads(void **state)
{
    (void)state;
    finish_beside_successor(false);
}

/* ---- Redis alone ----------------------------------------------------------------------------- */

static void a_preferred_member_without_the_job_does_not_get_the_leadership_back(void **state)
{
    (void)state;
    irx_election *api = join_preferred("1");
    await_leading(api);
    irx_election *worker = join("worker");
    const uint64_t first = ask(worker, "export", 1, IRX_OVERLAP_ALLOW);
    assert_int_equal(answer(worker, first), 1);
    assert_int_equal(irx_election_once_end(worker, first, IRX_JOB_DONE), 0);
    irx_event *event;
    while (irx_election_next_event(worker, &event, PREEMPTED_BY_MS) == 0) {
        assert_int_not_equal(event->kind, IRX_DRAINING);
        irx_event_free(event);
    }
    assert_int_equal(answer(worker, ask(worker, "export", 2, IRX_OVERLAP_ALLOW)), 1);
    assert_int_equal(priority_of(worker, worker), IRX_PRIORITY_MAX);

    irx_election *better = join_preferred("2");
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    while (priority_of(worker, worker) != 0 && now_ms() < until_ms) {
        sleep_ms(5);
    }
    assert_int_equal(priority_of(worker, worker), 0);
    irx_election_close(api);
    irx_election_close(better);
    irx_election_close(worker);
}

static void a_disconnect_neither_doubles_nor_repeats_a_run(void **state)
{
    (void)state;
    finish_beside_successor(true);
}

static void a_run_that_loses_its_lock_loses_its_leadership(void **state)
{
    (void)state;
    irx_election *e = join("leader");
    const uint64_t ticket = ask(e, "export", 1, IRX_OVERLAP_SKIP);
    assert_int_equal(answer(e, ticket), 1);
    redis_server_say(redis, "DEL interrex:{%s.lock.export}", name);
    expect_event(e, IRX_DEFEATED);
    assert_true(history_has(e, "a running job has lost its lock"));
    assert_int_equal(irx_election_once_end(e, ticket, IRX_JOB_DONE), IRX_ENOTLEADER);
    assert_int_equal(answer(e, ask(e, "export", 2, IRX_OVERLAP_WAIT)), 1);
    irx_election_close(e);
}

static void a_lock_by_hand_excludes_the_job_of_that_name(void **state)
{
    (void)state;
    irx_lock lock;
    irx_election *leader = join("leader");
    await_leading(leader);
    irx_election *standby = join("standby");
    assert_int_equal(irx_election_lock(standby, "export", -1, &lock, NULL), 0);
    assert_int_equal(await_settled(standby, lock.taken, NULL), 0);
    assert_int_equal(answer(leader, ask(leader, "export", 1, IRX_OVERLAP_SKIP)), 0);
    const uint64_t queued = ask(leader, "export", 2, IRX_OVERLAP_WAIT);
    irx_election_unlock(standby, lock);
    assert_int_equal(answer(leader, queued), 1);
    irx_election_close(leader);
    irx_election_close(standby);
}

static void without_the_permission_a_preference_warns_once_and_a_demand_fails(void **state)
{
    (void)state;
    char narrow[96];
    redis_server_say(redis,
                     "ACL SETUSER narrow on >secret +@all &* ~interrex:[^{]* "
                     "~interrex:{%s}* ~interrex:{%s.cron}*",
                     name, name);
    snprintf(narrow, sizeof narrow, "redis://narrow:secret@127.0.0.1:%d", redis_server_port(redis));
    irx_election *e = join_at(narrow, "narrow");
    const uint64_t first = ask(e, "export", 1, IRX_OVERLAP_PREFER_SKIP);
    int warnings = 0;
    for (bool is_settled = false; !is_settled || warnings == 0;) {
        irx_event *event;
        assert_int_equal(irx_election_next_event(e, &event, PATIENCE_MS), 0);
        warnings += event->kind == IRX_WARNING && strstr(event->error.text, "without a lock");
        is_settled = is_settled || (event->ticket == first && event->attempt == 1);
        irx_event_free(event);
    }
    assert_int_equal(answer(e, ask(e, "mail", 1, IRX_OVERLAP_PREFER_SKIP)), 1);
    assert_true(no_event_waits(e, IRX_WARNING));
    assert_int_equal(answer(e, ask(e, "export", 2, IRX_OVERLAP_PREFER_SKIP)), 0);
    assert_int_equal(await_settled(e, ask(e, "strict", 1, IRX_OVERLAP_SKIP), NULL), IRX_EAUTH);
    irx_election_close(e);
}

static void a_need_that_no_lease_can_meet_warns_once(void **state)
{
    (void)state;
    irx_election *e = join("leader");
    await_leading(e);
    assert_true(irx_election_leads(e, 1, NULL));
    assert_false(irx_election_leads(e, 2000, NULL));
    expect_text(e, IRX_WARNING, IRX_ECONFIG, "needs 2000 ms, but a lease lasts only 14");
    assert_false(irx_election_check(e, 3000, NULL));
    assert_int_equal(answer(e, ask(e, "later", 1, IRX_OVERLAP_ALLOW)), 1);
    assert_true(no_event_waits(e, IRX_WARNING));
    irx_election_close(e);
}

static void a_standby_warns_of_another_schedule(void **state)
{
    (void)state;
    irx_election *leader = join("leader");
    await_leading(leader);
    declare(leader, "mail", IRX_ONCE_ANNOUNCE);
    irx_election *standby = join("standby");
    const irx_once once = {.job = "mail", .mode = IRX_ONCE_ANNOUNCE, .schedule = "daily"};
    assert_int_equal(irx_election_once_begin(standby, &once, NULL, NULL), 0);
    expect_text(standby, IRX_WARNING, IRX_ECONFIG, "\"daily\" here, \"hourly\" on the leader");
    irx_election_close(standby);
    irx_election_close(leader);
}

static void a_job_is_unscheduled_while_no_member_has_it(void **state)
{
    (void)state;
    irx_election *old = join("old");
    await_leading(old);
    declare(old, "mail", IRX_ONCE_ANNOUNCE);
    irx_election_close(old);
    irx_election *api = join("api");
    await_leading(api);
    declare(api, NULL, IRX_ONCE_READ);
    sleep_ms(10000); /* nothing is concluded earlier in a leadership */
    await_jobs(api, "\"unscheduled\":true");
    irx_election *worker = join("worker");
    declare(worker, "mail", IRX_ONCE_ANNOUNCE);
    await_jobs(api, "\"unscheduled\":false");
    irx_election_close(worker);
    await_jobs(api, "\"unscheduled\":true");
    irx_election_close(api);
}

#define TEST(function) cmocka_unit_test_setup(function, name_election)

int main(void)
{
    const struct CMUnitTest anywhere[] = {
        TEST(a_standby_takes_over_from_a_leader_without_jobs),
        TEST(different_jobs_are_one_error_on_each_side_until_they_agree),
        TEST(a_conflict_ends_with_the_standby),
        TEST(a_run_that_outlives_its_leadership_keeps_the_successor_out),
        TEST(a_run_that_completes_under_its_lock_is_done_whoever_leads),
    };
    const struct CMUnitTest on_redis[] = {
        TEST(a_preferred_member_without_the_job_does_not_get_the_leadership_back),
        TEST(a_standby_warns_of_another_schedule),
        TEST(a_job_is_unscheduled_while_no_member_has_it),
        TEST(a_run_that_loses_its_lock_loses_its_leadership),
        TEST(a_disconnect_neither_doubles_nor_repeats_a_run),
        TEST(a_lock_by_hand_excludes_the_job_of_that_name),
        TEST(without_the_permission_a_preference_warns_once_and_a_demand_fails),
        TEST(a_need_that_no_lease_can_meet_warns_once),
    };
    char directory[64], local[80];
    make_directory(directory, local);
    url = local;
    int failed = cmocka_run_group_tests_name("local", anywhere, NULL, NULL);
    remove_directory(directory);
    redis = redis_server_start(NULL);
    url = redis_server_url(redis);
    failed += cmocka_run_group_tests_name("redis", anywhere, NULL, NULL);
    failed += cmocka_run_group_tests(on_redis, NULL, NULL);
    redis_server_stop(redis);
    return failed;
}
