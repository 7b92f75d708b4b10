/* The ticks that fall into a leader's long drain. The job is due every ten seconds, with a grace period of 25. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

#define PERIOD_MS INT64_C(10000)
#define GRACE_MS INT64_C(25000)
#define RECORD "'a':{'rule':'r','dueMs':1800000000000,'outcome':'none','by':9}"
#define DRAINING "{" RECORD ",'':{'drain':{'term':9,'from':1800000000000,'until':1800000000000}}}"
#define DRAINED "{" RECORD ",'':{'drain':{'term':9,'from':1800000000000,'until':1800000090000}}}"

static const request *ask(irx_once_mode mode, int64_t tick, irx_overlap overlap)
{
    const irx_once once = {.mode = mode,
                           .tick = tick,
                           .next = tick + PERIOD_MS,
                           .schedule = "r",
                           .grace_ms = GRACE_MS};
    return submit(once, overlap);
}

static void begin_drain(void)
{
    f.facts.leads = false;
    advance();
}

static void follow_drain(void)
{
    follow(9);
    set_page(DRAINING);
}

static void a_leader_notes_a_long_drain_and_renews_the_note(void **state)
{
    (void)state;
    const request *run = ASK(.job = "b", .tick = NOW);
    begin_drain();
    pass_time(5000);
    assert_true(page_has("'drain':{'term':5,'from':1800000000000,'until':1800000004250}"));
    end_request(run, IRX_JOB_DONE);
    assert_false(f.needs.is_busy);
}

static void so_does_one_that_waits_for_other_work(void **state)
{
    (void)state;
    ask(IRX_ONCE_SCHEDULE, NOW - PERIOD_MS, IRX_OVERLAP_ALLOW);
    f.facts.has_other_work = true;
    const int writes = f.writes;
    begin_drain();
    pass_time(200);
    assert_true(!f.needs.is_busy && f.writes == writes);
    pass_time(100);
    assert_true(f.needs.is_busy && page_has("'drain'"));
    f.facts.has_other_work = false;
    advance();
    assert_false(f.needs.is_busy);
}

static void a_slow_store_gets_no_note_just_before_the_drain_limit(void **state)
{
    (void)state;
    ASK(.job = "b", .tick = NOW);
    f.facts.drain_limit_ms = 5000;
    f.delays_writes = true;
    begin_drain();
    pass_time(2000);
    const int writes = f.writes;
    answer_write(IRX__WRITE_CONFIRMED);
    pass_time(2900);
    assert_int_equal(f.writes, writes);
}

static void a_run_that_ends_during_a_write_keeps_its_page_beyond_the_drain(void **state)
{
    (void)state;
    const request *run = ASK(.job = "b", .tick = NOW);
    f.delays_writes = f.facts.is_stopping = true;
    begin_drain();
    pass_time(500);
    end_request(run, IRX_JOB_DONE);
    f.facts.holds = false;
    advance();
    assert_true(f.needs.claims_pages);
    f.delays_writes = false;
    answer_write(IRX__WRITE_CONFIRMED);
    assert_true(page_has("'outcome':'done'") && !f.needs.claims_pages);
}

static void the_latest_tick_outlasts_a_drain(void **state)
{
    (void)state;
    follow_drain();
    const request *tick = ask(IRX_ONCE_RUN, NOW, IRX_OVERLAP_ALLOW);
    pass_time(10 * GRACE_MS);
    lead(10);
    assert_true(has_started(tick, 1));
}

static void also_on_a_leader_that_resigns(void **state)
{
    (void)state;
    begin_drain();
    const request *tick = ask(IRX_ONCE_RUN, NOW, IRX_OVERLAP_ALLOW);
    pass_time(10 * GRACE_MS);
    assert_true(tick->is_open);
}

static void and_on_a_standby_that_is_frozen_meanwhile(void **state)
{
    (void)state;
    follow_drain();
    const request *tick = ask(IRX_ONCE_RUN, NOW, IRX_OVERLAP_ALLOW);
    f.facts.now_ms += 2 * GRACE_MS;
    f.facts.wall_ms += 2 * GRACE_MS;
    advance();
    lead(10);
    assert_true(has_started(tick, 1));
}

static void its_grace_runs_again_after_the_drain(void **state)
{
    (void)state;
    follow_drain();
    const request *tick = ask(IRX_ONCE_RUN, NOW, IRX_OVERLAP_ALLOW);
    pass_time(10 * GRACE_MS);
    follow(0);
    pass_time(GRACE_MS - 1);
    assert_true(tick->is_open);
    pass_time(1001);
    assert_true(has_failed(tick, IRX_ETIMEOUT, "there is no leader"));
}

static void an_outage_during_a_drain_counts(void **state)
{
    (void)state;
    follow_drain();
    f.facts.trouble = "connection refused";
    const request *tick = ask(IRX_ONCE_RUN, NOW, IRX_OVERLAP_ALLOW);
    pass_time(GRACE_MS);
    assert_true(has_failed(tick, IRX_ETIMEOUT, "connection refused"));
}

/* Returns the first of these requests, which follow each other. */
static const request *ask_through_drain(int count, irx_overlap overlap)
{
    follow_drain();
    for (int i = 0; i < count; i++) {
        pass_time(i > 0 ? PERIOD_MS : 0);
        ask(IRX_ONCE_RUN, NOW + i * PERIOD_MS, overlap);
    }
    return f.requests;
}

static void earlier_ticks_wait_only_for_their_grace_if_runs_may_overlap(void **state)
{
    (void)state;
    const request *ticks = ask_through_drain(9, IRX_OVERLAP_ALLOW);
    assert_true(has_failed(&ticks[5], IRX_ETIMEOUT, "the leader is draining"));
    assert_true(ticks[6].is_open);
}

static void otherwise_a_full_backlog_waits(void **state)
{
    (void)state;
    const request *ticks = ask_through_drain(IRX_BACKLOG_MAX + 1, IRX_OVERLAP_WAIT);
    assert_true(has_failed(&ticks[0], IRX_ETIMEOUT, "the leader is draining"));
    lead(10);
    assert_true(has_started(&ticks[1], 1));
}

/* Returns from when a member owes ticks that starts this long after the drain began. */
static int64_t owed_after(const char *page, int64_t ms, irx_overlap overlap)
{
    irx_owed owed = {0};
    replace_member();
    f.facts.wall_ms = NOW + ms;
    follow(9);
    set_page(page);
    if (strcmp(page, DRAINED) == 0) {
        lead(10);
    }
    const request *plan = ask(IRX_ONCE_SCHEDULE, NOW + ms / PERIOD_MS * PERIOD_MS, overlap);
    assert_true(irx__ticks_owed(f.ticks, plan->ticket, &owed));
    return owed.from - NOW;
}

static void a_member_that_starts_during_the_drain_owes_its_ticks(void **state)
{
    (void)state;
    assert_int_equal(owed_after(DRAINING, 90000, IRX_OVERLAP_WAIT), 0);
    assert_int_equal(owed_after(DRAINING, 90000, IRX_OVERLAP_ALLOW), 90000 - GRACE_MS);
}

static void so_does_one_that_starts_within_the_grace_after_it(void **state)
{
    (void)state;
    assert_int_equal(owed_after(DRAINED, 90000 + GRACE_MS, IRX_OVERLAP_WAIT), 0);
    assert_int_equal(owed_after(DRAINED, 90001 + GRACE_MS, IRX_OVERLAP_WAIT), 90001);
}

static void it_also_owes_the_ticks_that_were_queued_when_the_drain_began(void **state)
{
    (void)state;
    static const char page[] =
        "{'a':{'rule':'r','dueMs':1799999900000,'outcome':'none','by':9,'queued':1799999900000,"
        "'queuedUntil':1800000020000},"
        "'':{'drain':{'term':9,'from':1800000000000,'until':1800000000000}}}";
    assert_int_equal(owed_after(page, 90000, IRX_OVERLAP_WAIT), -100000);
}

static void drain_after_another(int64_t pause_ms)
{
    f.facts.wall_ms = NOW + 90000 + pause_ms;
    set_page("{'':{'drain':{'term':4,'from':1800000000000,'until':1800000090000}}}");
    ASK(.job = "b", .tick = NOW + 90000);
    begin_drain();
    pass_time(5000);
}

static void a_drain_includes_the_length_of_one_just_before_it(void **state)
{
    (void)state;
    drain_after_another(1000);
    assert_true(page_has("'drain':{'term':5,'from':1800000001000,"));
}

static void but_not_that_of_an_earlier_one(void **state)
{
    (void)state;
    drain_after_another(IRX_GRACE_DEFAULT_MS + 1000);
    assert_true(page_has("'drain':{'term':5,'from':1800000151000,"));
}

static void the_report_of_the_earlier_ticks_names_the_drain(void **state)
{
    (void)state;
    f.facts.wall_ms = NOW + 90000;
    set_page(DRAINED);
    ask(IRX_ONCE_RUN, NOW + 90000, IRX_OVERLAP_ALLOW);
    assert_true(was_reported(1, "the last leader was draining"));
}

static void a_rare_job_without_options_owes_its_tick_too(void **state)
{
    (void)state;
    irx_owed owed = {0};
    f.facts.wall_ms = NOW + 90000;
    follow_drain();
    const request *plan =
        ASK(.mode = IRX_ONCE_SCHEDULE, .tick = NOW, .next = NOW + 86400000, .schedule = "r");
    assert_true(irx__ticks_owed(f.ticks, plan->ticket, &owed));
    assert_int_equal(owed.from, NOW);
}

int run_drain_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_leader_notes_a_long_drain_and_renews_the_note),
        CASE(so_does_one_that_waits_for_other_work),
        CASE(a_slow_store_gets_no_note_just_before_the_drain_limit),
        CASE(a_run_that_ends_during_a_write_keeps_its_page_beyond_the_drain),
        CASE(the_latest_tick_outlasts_a_drain),
        CASE(also_on_a_leader_that_resigns),
        CASE(and_on_a_standby_that_is_frozen_meanwhile),
        CASE(its_grace_runs_again_after_the_drain),
        CASE(an_outage_during_a_drain_counts),
        CASE(earlier_ticks_wait_only_for_their_grace_if_runs_may_overlap),
        CASE(otherwise_a_full_backlog_waits),
        CASE(a_member_that_starts_during_the_drain_owes_its_ticks),
        CASE(so_does_one_that_starts_within_the_grace_after_it),
        CASE(it_also_owes_the_ticks_that_were_queued_when_the_drain_began),
        CASE(a_drain_includes_the_length_of_one_just_before_it),
        CASE(but_not_that_of_an_earlier_one),
        CASE(the_report_of_the_earlier_ticks_names_the_drain),
        CASE(a_rare_job_without_options_owes_its_tick_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
