/* Locks through the public calls, on a real Redis and with real processes. */
#include "cmocka_all.h"
#include "handles.h"
#include "postgres_server.h"
#include "proxy.h"
#include "redis_server.h"
#include "runtime/election.h"
#include "runtime/loop.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

static redis_server *redis;

static irx_election *join_with(const char *option, const char *value)
{
    irx_election *e = open_election(redis_server_url(redis), "billing", "candidate", "false",
                                    option, value, NULL);
    assert_int_equal(irx_election_start(e), 0);
    expect_event(e, IRX_STARTED);
    return e;
}

static irx_election *join(void)
{
    return join_with("timeout_ms", "5000");
}

static irx_lock ask(irx_election *e, const char *key, int64_t wait_ms)
{
    irx_lock lock;
    assert_int_equal(irx_election_lock(e, key, wait_ms, &lock, NULL), 0);
    return lock;
}

/* The term under which the lock was granted; 0: it stayed taken. */
static uint64_t answer(irx_election *e, irx_lock lock)
{
    irx_event *event = await_event(e, IRX_SETTLED);
    const uint64_t term = event->token.term;
    assert_int_equal(event->ticket, lock.taken);
    assert_int_equal(event->error.code, 0);
    irx_event_free(event);
    if (term == 0) {
        assert_int_equal(await_settled(e, lock.ended, NULL), 0);
    }
    return term;
}

static void release(irx_election *e, irx_lock lock)
{
    assert_int_equal(irx_election_unlock(e, lock), 0);
    assert_int_equal(irx_election_lock_remaining_ms(e, lock), 0);
    assert_int_equal(await_settled(e, lock.ended, NULL), 0);
}

/* Calls are refused while the lease of a silent holder lasts. */
static irx_lock try_until_granted(irx_election *e, const char *key)
{
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    irx_lock lock = ask(e, key, 0);
    while (answer(e, lock) == 0) {
        assert_true(now_ms() < until_ms);
        sleep_ms(100);
        lock = ask(e, key, 0);
    }
    return lock;
}

static void expect_no_lock_stored(void)
{
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    while (strstr(redis_server_say(redis, "KEYS *"), ".lock.") && now_ms() < until_ms) {
        sleep_ms(5);
    }
    assert_null(strstr(redis_server_say(redis, "KEYS *"), ".lock."));
}

/* A process that holds the key until it is killed. */
static pid_t holder(const char *key, const char *timeout_ms)
{
    int ready[2];
    char byte = 0;
    assert_int_equal(pipe(ready), 0);
    const pid_t child = fork();
    if (child == 0) {
        char self[] = "/proc/self/exe";
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        dup2(ready[1], STDOUT_FILENO);
        execl(self, self, redis_server_url(redis), key, timeout_ms, (char *)NULL);
        _exit(1);
    }
    close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    return child;
}

/* Without links, so that its death is only a silence. */
static int hold(char **arguments)
{
    irx_election *e = open_election(arguments[1], "billing", "candidate", "false", "timeout_ms",
                                    arguments[3], "links", "off", NULL);
    irx_election_start(e);
    if (answer(e, ask(e, arguments[2], -1)) > 0 && write(STDOUT_FILENO, "!", 1) == 1) {
        pause();
    }
    return 1;
}

static void end(pid_t child)
{
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
}

static void a_key_has_one_holder_and_each_a_higher_term(void **state)
{
    (void)state;
    irx_election *one = join(), *two = join();
    const irx_lock first = ask(one, "export:42", 0);
    const uint64_t term = answer(one, first);
    assert_true(term > 0 && irx_election_lock_remaining_ms(one, first) > 0);
    assert_int_equal(answer(one, ask(one, "export:42", 0)), 0);
    assert_int_equal(answer(two, ask(two, "export:42", 0)), 0);
    const irx_lock other = ask(two, "export:43", 0);
    assert_true(answer(two, other) > 0);
    release(two, other);

    const irx_lock second = ask(two, "export:42", -1);
    release(one, first);
    const uint64_t next = answer(two, second);
    assert_true(next > term);
    const irx_lock third = ask(two, "export:42", -1);
    release(two, second);
    assert_true(answer(two, third) > next);
    release(two, third);
    assert_int_equal(irx_election_unlock(two, third), IRX_ESTATE);
    expect_no_lock_stored();
    irx_election_close(one);
    irx_election_close(two);
}

static void a_caller_that_does_not_wait_replaces_a_dead_holder(void **state)
{
    (void)state;
    irx_election *e = join_with("timeout_ms", "1500");
    end(holder("killed", "1500"));
    const irx_lock lock = try_until_granted(e, "killed");
    release(e, lock);
    expect_no_lock_stored();
    irx_election_close(e);
}

static void and_one_that_is_frozen_for_good(void **state)
{
    (void)state;
    irx_election *e = join_with("timeout_ms", "1500");
    const pid_t child = holder("frozen", "1500");
    kill(child, SIGSTOP);
    waitpid(child, NULL, WUNTRACED);
    const irx_lock lock = try_until_granted(e, "frozen");
    release(e, lock);
    /* Its row keeps the election in the store, until a later holder finds it dead. */
    end(child);
    const irx_lock later = ask(e, "frozen", 0);
    assert_true(answer(e, later) > 0);
    release(e, later);
    expect_no_lock_stored();
    irx_election_close(e);
}

/* The round trip is longer than the interval at which a waiter looks for the holder's renewals. */
static void and_does_so_through_a_distant_store(void **state)
{
    (void)state;
    char url[64];
    proxy *distance = proxy_start(redis_server_port(redis));
    snprintf(url, sizeof url, "redis://127.0.0.1:%d", proxy_port(distance));
    irx_election *e = open_election(url, "billing", "candidate", "false", NULL);
    assert_int_equal(irx_election_start(e), 0);
    expect_event(e, IRX_STARTED);
    end(holder("distant", "1500"));
    proxy_delay(distance, 60);
    const irx_lock lock = try_until_granted(e, "distant");
    proxy_delay(distance, 0);
    release(e, lock);
    irx_election_close(e);
    proxy_stop(distance);
    redis_server_say(redis, "FLUSHALL");
}

static void and_so_do_members_that_try_only_once(void **state)
{
    (void)state;
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    end(holder("once", "1000"));
    for (uint64_t term = 0; term == 0; sleep_ms(100)) {
        assert_true(now_ms() < until_ms);
        irx_election *e = join_with("timeout_ms", "1000");
        term = answer(e, ask(e, "once", 0));
        irx_election_close(e);
    }
    redis_server_say(redis, "FLUSHALL");
}

/* The lease is longer than the test. */
static void a_refusal_waits_for_no_renewal(void **state)
{
    (void)state;
    irx_election *e = join();
    end(holder("silent", "600000"));
    assert_int_equal(answer(e, ask(e, "silent", 0)), 0);
    irx_election_close(e);
    redis_server_say(redis, "FLUSHALL");
}

static void a_holder_that_is_cut_off_hears_of_its_loss(void **state)
{
    (void)state;
    irx_election *e = join_with("timeout_ms", "1500");
    const irx_lock lock = ask(e, "cut off", 0);
    assert_true(answer(e, lock) > 0);
    redis_server_signal(redis, SIGSTOP);
    assert_int_equal(await_settled(e, lock.ended, NULL), IRX_ENOTLEADER);
    assert_int_equal(irx_election_lock_remaining_ms(e, lock), 0);
    assert_int_equal(await_settled(e, ask(e, "unknown", 0).taken, NULL), IRX_ETIMEOUT);
    redis_server_signal(redis, SIGCONT);
    assert_int_equal(irx_election_unlock(e, lock), 0);
    irx_election_close(e);
    redis_server_say(redis, "FLUSHALL");
}

static void a_stop_fails_the_waiters_and_a_close_releases(void **state)
{
    (void)state;
    irx_election *e = join();
    const irx_lock held = ask(e, "key", 0);
    assert_true(answer(e, held) > 0);
    const irx_lock withdrawn = ask(e, "key", -1);
    assert_int_equal(irx_election_unlock(e, withdrawn), 0);
    assert_int_equal(answer(e, withdrawn), 0);
    const irx_lock waiting = ask(e, "key", -1);
    irx_election_stop(e);
    assert_int_equal(await_settled(e, waiting.taken, NULL), IRX_ESTOPPED);
    assert_true(irx_election_lock_remaining_ms(e, held) > 0);
    assert_int_equal(irx_election_lock(e, "key", 0, &(irx_lock){0}, NULL), IRX_ESTOPPED);
    irx_election_close(e);
    expect_no_lock_stored();
}

static void kept_locks_need_no_membership(void **state)
{
    (void)state;
    irx_election *one = open_election(redis_server_url(redis), "billing", NULL), *two = join();
    assert_int_equal(irx_election_keep_locks(one, true), 0);
    assert_int_equal(irx_election_keep_locks(two, true), 0);
    const irx_lock before_start = ask(one, "kept", 0);
    assert_true(answer(one, before_start) > 0);

    const irx_lock through_stop = ask(two, "kept", -1);
    irx_election_stop(two);
    irx_event_free(await_event(two, IRX_STOPPED));
    release(one, before_start);
    assert_true(answer(two, through_stop) > 0);

    irx_lock ended = ask(one, "kept", -1);
    assert_int_equal(irx_election_keep_locks(one, false), 0);
    assert_int_equal(await_settled(one, ended.taken, NULL), IRX_ESTOPPED);
    assert_int_equal(irx_election_lock(one, "kept", 0, &ended, NULL), IRX_ESTOPPED);
    irx_election_close(one);
    release(two, through_stop);
    irx_election_close(two);
}

static void keys_of_any_shape_stay_apart(void **state)
{
    (void)state;
    enum { KEYS = 4 };
    char keys[KEYS][IRX_JOB_NAME_MAX + 1] = {"größe {1} *", "größe {2} *"};
    memset(keys[2], 'k', IRX_JOB_NAME_MAX);
    memset(keys[3], 'k', IRX_JOB_NAME_MAX - 1);
    irx_election *e = join_with("takeover", "safe");
    for (size_t i = 0; i < KEYS; i++) {
        assert_true(answer(e, ask(e, keys[i], 0)) > 0);
    }
    irx_election_close(e);
    expect_no_lock_stored();
}

/* A lock's record is new every time, and the takeover delay is longer than the test. */
static void a_free_key_is_taken_at_once_under_safe_takeover(void **state)
{
    (void)state;
    irx_election *e = open_election(redis_server_url(redis), "billing", "candidate", "false",
                                    "takeover", "safe", "timeout_ms", "60000", NULL);
    assert_int_equal(irx_election_start(e), 0);
    const irx_lock lock = ask(e, "free", 0);
    assert_true(answer(e, lock) > 0);
    release(e, lock);
    irx_election_close(e);
}

static irx_leader named_by(irx_election *e, uint64_t ticket)
{
    irx_event *event = await_event(e, IRX_SETTLED);
    const irx_leader named = event->leader;
    assert_int_equal(event->ticket, ticket);
    assert_int_equal(event->error.code, 0);
    irx_event_free(event);
    return named;
}

static irx_leader holder_of(irx_election *e, const char *key)
{
    uint64_t ticket;
    assert_int_equal(irx_election_lock_holder(e, key, &ticket, NULL), 0);
    return named_by(e, ticket);
}

static void a_refusal_and_a_query_name_the_holder(void **state)
{
    (void)state;
    irx_election *both[] = {join_with("label", "web-4"), join()};
    const irx_lock held = ask(both[0], "tenant/7", 0);
    const uint64_t term = answer(both[0], held);
    for (size_t i = 0; i < 2; i++) {
        const irx_lock refused = ask(both[i], "tenant/7", 0);
        const irx_leader named = named_by(both[i], refused.taken);
        assert_string_equal(named.label, "web-4");
        assert_int_equal(named.term, term);
        assert_int_equal(await_settled(both[i], refused.ended, NULL), 0);
        assert_true(irx_id_equal(holder_of(both[i], "tenant/7").session, named.session));
    }
    release(both[0], held);
    assert_true(irx_id_none(holder_of(both[1], "tenant/7").session));
    uint64_t unanswered;
    assert_int_equal(irx_election_lock_holder(both[1], "other", &unanswered, NULL), 0);
    irx_election_close(both[1]);
    irx_election_close(both[0]);
    expect_no_lock_stored();
}

static void a_request_does_not_inherit_the_lease_of_the_one_before(void **state)
{
    (void)state;
    irx_election *one = join(), *two = join();
    const irx_lock held = ask(one, "key", 0);
    assert_true(answer(one, held) > 0);
    irx_lock hasty, patient;
    const irx_lock_options fast = {.wait_ms = 50, .fast_takeover = true};
    const irx_lock_options lasting = {.wait_ms = -1, .lease_ms = 600000};
    assert_int_equal(irx_election_lock_with(two, "key", fast, &hasty, NULL), 0);
    assert_int_equal(irx_election_lock_with(two, "key", lasting, &patient, NULL), 0);
    const irx_lock plain = ask(two, "key", -1);
    assert_int_equal(answer(two, hasty), 0);
    release(one, held);
    assert_true(answer(two, patient) > 0);
    assert_true(irx_election_lock_remaining_ms(two, patient) > 60000);
    release(two, patient);
    assert_true(answer(two, plain) > 0);
    assert_in_range(irx_election_lock_remaining_ms(two, plain), 1, 5000);
    release(two, plain);
    irx_election_close(one);
    irx_election_close(two);
}

static void bad_requests_are_refused_by_name(void **state)
{
    (void)state;
    irx_lock lock;
    irx_error error;
    irx_election *e = join();
    assert_int_equal(irx_election_lock(e, "", 0, &lock, &error), IRX_ECONFIG);
    assert_string_equal(error.text, "the lock's key is empty");
    assert_int_equal(irx_election_lock(e, "a\nb", 0, &lock, &error), IRX_ECONFIG);
    assert_int_equal(irx_election_lock(e, "key", 0, NULL, &error), IRX_ECONFIG);
    for (int i = 0; i < IRX_LOCKS_MAX; i++) {
        ask(e, "key", -1);
    }
    assert_int_equal(irx_election_lock(e, "key", -1, &lock, &error), IRX_EFULL);
    irx_election_close(e);

    e = open_election("host:a?self=a", "billing", NULL);
    irx_election_start(e);
    assert_int_equal(irx_election_lock(e, "key", 0, &lock, &error), IRX_EUNSUPPORTED);
    assert_non_null(strstr(error.text, "host: does not support locks"));
    irx_election_close(e);
}

static void a_store_that_forbids_the_key_refuses_at_once(void **state)
{
    (void)state;
    char url[96];
    redis_server_say(redis,
                     "ACL SETUSER narrow on >secret +@all &* ~interrex:{billing}* ~interrex:[^{]*");
    snprintf(url, sizeof url, "redis://narrow:secret@127.0.0.1:%d", redis_server_port(redis));
    irx_election *e = open_election(url, "billing", NULL);
    irx_election_start(e);
    await_leading(e);
    assert_int_equal(await_settled(e, ask(e, "key", -1).taken, NULL), IRX_EAUTH);
    assert_true(irx_election_is_leader(e));
    assert_true(no_event_waits(e, IRX_DEFEATED));
    irx_election_close(e);
}

static void a_store_that_forbids_deleting_is_reported(void **state)
{
    (void)state;
    char url[96];
    postgres_server *server = postgres_server_start(NULL);
    irx_election *owner = open_election(postgres_server_url(server), "creates the table", NULL);
    irx_election_start(owner);
    await_leading(owner);
    irx_election_close(owner);
    postgres_server_say(
        server,
        "CREATE ROLE narrow LOGIN; GRANT SELECT, INSERT, UPDATE ON interrex_ledger TO narrow");
    snprintf(url, sizeof url, "postgres://narrow@127.0.0.1:%d/postgres",
             postgres_server_port(server));
    irx_election *e = open_election(url, "billing", NULL);
    irx_election_start(e);
    const irx_lock lock = ask(e, "key", 0);
    assert_true(answer(e, lock) > 0);
    irx_election_unlock(e, lock);
    irx_event *warning = await_event(e, IRX_WARNING);
    assert_non_null(strstr(warning->error.text, "released locks stay in the store"));
    assert_non_null(strstr(warning->error.text, "DELETE"));
    irx_event_free(warning);
    irx_election_close(e);
    postgres_server_stop(server);
}

typedef struct footprint {
    const irx_election *owner;
    bool has_own_url;
    bool has_history;
    bool is_shrunk;
    size_t slots;
} footprint;

/* On the loop thread. Returns 0 until a key's election has started. */
static int measure_key(void *argument)
{
    footprint *found = argument;
    const irx_election *key = found->owner->children.first;
    if (!key || !key->started) {
        return 0;
    }
    found->has_own_url = key->url != found->owner->url;
    found->has_history = key->recorder.lines;
    found->is_shrunk = key->events.is_shrunk;
    found->slots = key->events.fresh;
    return 1;
}

/* A leader has such an election for each of its thousands of running jobs. */
static void a_lasting_lock_keeps_nothing_that_is_never_read(void **state)
{
    (void)state;
    irx_election *e = join();
    const irx_lock lock = try_until_granted(e, "lasting");
    footprint found = {.owner = e};
    const int64_t until_ms = now_ms() + PATIENCE_MS;
    while (!irx__loop_call(e->loop, measure_key, &found)) {
        assert_true(now_ms() < until_ms);
        sleep_ms(5);
    }
    assert_false(found.has_own_url);
    assert_false(found.has_history);
    assert_true(found.is_shrunk);
    assert_int_equal(found.slots, 1); /* for IRX_ELECTED */
    release(e, lock);
    irx_election_close(e);
}

int main(int count, char **arguments)
{
    if (count == 4) {
        return hold(arguments);
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_has_one_holder_and_each_a_higher_term),
        cmocka_unit_test(a_lasting_lock_keeps_nothing_that_is_never_read),
        cmocka_unit_test(a_caller_that_does_not_wait_replaces_a_dead_holder),
        cmocka_unit_test(and_one_that_is_frozen_for_good),
        cmocka_unit_test(and_does_so_through_a_distant_store),
        cmocka_unit_test(and_so_do_members_that_try_only_once),
        cmocka_unit_test(a_refusal_waits_for_no_renewal),
        cmocka_unit_test(a_holder_that_is_cut_off_hears_of_its_loss),
        cmocka_unit_test(a_stop_fails_the_waiters_and_a_close_releases),
        cmocka_unit_test(kept_locks_need_no_membership),
        cmocka_unit_test(keys_of_any_shape_stay_apart),
        cmocka_unit_test(a_free_key_is_taken_at_once_under_safe_takeover),
        cmocka_unit_test(a_refusal_and_a_query_name_the_holder),
        cmocka_unit_test(a_request_does_not_inherit_the_lease_of_the_one_before),
        cmocka_unit_test(bad_requests_are_refused_by_name),
        cmocka_unit_test(a_store_that_forbids_the_key_refuses_at_once),
        cmocka_unit_test(a_store_that_forbids_deleting_is_reported),
    };
    redis = redis_server_start(NULL);
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    redis_server_stop(redis);
    return failed;
}
