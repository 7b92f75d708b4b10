/* The library's own waits: they cost a tick no grace, and a leader no takeover. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

enum { GRACE_MS = 1000, LEASE_MS = 15000 };

static void await_lease(int64_t ms)
{
    f.facts.lease_wait_ends_ms = ms > 0 ? f.facts.now_ms + ms : 0;
    advance();
}

static void a_quarantine_after_an_outage_costs_no_grace(void **state)
{
    (void)state;
    follow(0);
    const request *r = ASK(.tick = NOW, .grace_ms = GRACE_MS);
    pass_time(GRACE_MS - 1);
    await_lease(LEASE_MS);
    pass_time(LEASE_MS);
    lead(TERM + 1);
    assert_true(has_started(r, 1));
}

static void the_rest_of_the_grace_follows_a_wait_that_ends_early(void **state)
{
    (void)state;
    follow(0);
    const request *r = ASK(.tick = NOW, .grace_ms = GRACE_MS);
    pass_time(400);
    await_lease(LEASE_MS);
    pass_time(5000);
    await_lease(0);
    pass_time(599);
    assert_true(r->is_open);
    pass_time(1);
    assert_true(has_failed(r, IRX_ETIMEOUT, "there is no leader"));
}

static void a_freeze_beyond_the_wait_counts(void **state)
{
    (void)state;
    follow(0);
    const request *r = ASK(.tick = NOW, .grace_ms = GRACE_MS);
    await_lease(LEASE_MS);
    f.facts.now_ms += LEASE_MS + GRACE_MS;
    await_lease(LEASE_MS);
    assert_true(has_failed(r, IRX_ETIMEOUT, "there is no leader"));
}

static void a_quarantined_lock_costs_no_grace_and_shows_in_the_record(void **state)
{
    (void)state;
    f.lock = IRX__LOCK_PENDING;
    f.facts.lock_wait_ends_ms = f.facts.now_ms + LEASE_MS;
    const request *r = ASK(.tick = NOW, .grace_ms = GRACE_MS, .retry = true);
    assert_true(page_has("'blocked':true"));
    pass_time(LEASE_MS);
    set_lock(IRX__LOCK_HELD);
    assert_true(has_started(r, 1));
}

static void only_a_tick_that_is_kept_waiting_has_the_leader_read(void **state)
{
    (void)state;
    f.facts.read_every_ms = 500;
    follow(TERM + 1);
    const request *r = ASK(.tick = NOW);
    assert_false(f.needs.reads_leader);
    pass_time(500);
    assert_true(f.needs.reads_leader);
    end_request(r, IRX_JOB_INTERRUPTED);
    pass_time(500);
    assert_false(f.needs.reads_leader);
}

static void follow_unheard_leader(void)
{
    f.facts.leader_is_unheard = true;
    f.facts.unheard_limit_ms = 10 * PATIENCE_MS;
    follow(TERM + 1);
    ASK(.tick = NOW);
    pass_time(3 * PATIENCE_MS + 100);
    assert_false(f.plan.insists);
}

static void a_leader_has_its_whole_patience_after_an_outage(void **state)
{
    (void)state;
    follow_unheard_leader();
    f.facts.leader_is_unheard = false;
    advance();
    pass_time(PATIENCE_MS - 1);
    assert_false(f.plan.insists);
    pass_time(1);
    assert_true(f.plan.insists);
}

static void a_leader_that_renews_rarely_is_asked_in_the_end(void **state)
{
    (void)state;
    follow_unheard_leader();
    pass_time(8 * PATIENCE_MS);
    assert_true(f.plan.insists);
}

static void a_new_leadership_ends_the_backoff_after_a_refused_write(void **state)
{
    (void)state;
    f.delays_writes = true;
    const request *run = ASK(.tick = 1);
    f.delays_writes = false;
    answer_write(IRX__WRITE_REFUSED);
    assert_true(run->is_open);
    follow(0);
    lead(TERM + 1);
    assert_true(has_started(run, 1));
}

int run_wait_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_quarantine_after_an_outage_costs_no_grace),
        CASE(the_rest_of_the_grace_follows_a_wait_that_ends_early),
        CASE(a_new_leadership_ends_the_backoff_after_a_refused_write),
        CASE(a_freeze_beyond_the_wait_counts),
        CASE(a_quarantined_lock_costs_no_grace_and_shows_in_the_record),
        CASE(only_a_tick_that_is_kept_waiting_has_the_leader_read),
        CASE(a_leader_has_its_whole_patience_after_an_outage),
        CASE(a_leader_that_renews_rarely_is_asked_in_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
