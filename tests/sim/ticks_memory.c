/* A store that has lost data, and a member that remembers it. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

static void show_after_break(const char *text)
{
    f.pages[0].breaks++;
    set_page(text);
}

static void a_leader_restores_ticks_pauses_and_successes(void **state)
{
    (void)state;
    end_request(ASK(.tick = 1), IRX_JOB_DONE);
    end_request(ASK(.tick = 2), IRX_JOB_FAILED);
    ASK(.mode = IRX_ONCE_PAUSE);
    show_after_break("");
    assert_true(page_has("'paused'") && page_has("'failed','tick':2") && page_has("'ok':1"));
    assert_true(was_reported(1, "the store has lost data") && !f.needs.claims_pages);
}

static void a_standby_completes_the_ledger_of_a_leader_without_a_memory(void **state)
{
    (void)state;
    end_request(ASK(.tick = 1), IRX_JOB_DONE);
    ASK(.mode = IRX_ONCE_PAUSE);
    follow(9);
    show_after_break(
        "{'a':{'outcome':'running','tick':2,'term':9},'b':{'outcome':'done','tick':7}}");
    pass_time(200);
    assert_true(f.needs.claims_pages);
    f.page_term = 1;
    advance();
    assert_true(page_has("'paused'") && page_has("'running','tick':2") && page_has("'ok':1"));
    assert_true(page_has("'tick':7") && !f.needs.claims_pages);
}

static void ignore_release(void *owner, size_t page)
{
    (void)owner, (void)page;
}

static void lose_page(uint64_t term)
{
    f.page_term = term;
    advance();
    pass_time(100);
    f.page_term = 0;
    f.ticks->port.release = ignore_release;
    answer_write(IRX__WRITE_UNKNOWN);
}

/* Leaves the member with the page, after it has lost it twice and waited. */
static void check_backoff(void)
{
    f.delays_writes = true;
    lose_page(1);
    assert_true(f.needs.claims_pages);
    lose_page(3);
    pass_time(49);
    assert_false(f.needs.claims_pages);
    pass_time(101);
    assert_true(f.needs.claims_pages);
    f.delays_writes = false;
    f.page_term = 5;
    advance();
}

static void a_standby_that_keeps_losing_the_page_lets_its_rival_write(void **state)
{
    (void)state;
    end_request(ASK(.tick = 1), IRX_JOB_DONE);
    follow(0);
    show_after_break("");
    pass_time(200);
    check_backoff();
    assert_true(page_has("'done','tick':1") && !f.needs.claims_pages);
    follow(0);
    ASK(.mode = IRX_ONCE_PAUSE);
    check_backoff();
    assert_true(page_has("'paused'") && !f.needs.claims_pages);
}

static void a_resumption_is_not_undone(void **state)
{
    (void)state;
    end_request(ASK(.tick = 1), IRX_JOB_DONE);
    ASK(.mode = IRX_ONCE_PAUSE);
    show_after_break("{'a':{'outcome':'done','tick':1,'attempt':1,'paused':1800000000000,'resumed':"
                     "1800000000001}}");
    assert_int_equal(f.reports, 0);
    show_after_break("{'a':{'outcome':'done','tick':1,'attempt':1,'paused':1800000000000}}");
    assert_true(has_started(ASK(.tick = 2), 1));
}

static void a_reset_is_not_undone(void **state)
{
    (void)state;
    end_request(ASK(.tick = 9), IRX_JOB_DONE);
    set_page("{}"); /* as 0.5 resets */
    assert_int_equal(end_request(ASK(.tick = 8), IRX_JOB_DONE), 0);
    show_after_break("{'':{'reset':1800000000000}}");
    assert_int_equal(end_request(ASK(.tick = 7), IRX_JOB_DONE), 0);
    assert_int_equal(f.reports, 0);
    show_after_break("{'a':{'outcome':'done','tick':9,'at':5}}");
    assert_true(is_declined(ASK(.tick = 7)) && has_started(ASK(.tick = 8), 1));
}

static void a_reset_whose_time_an_older_release_dropped_prevents_no_restoration(void **state)
{
    (void)state;
    const char *snapshot = "{'a':{'outcome':'done','tick':1},'':{'reset':1700000000000}}";
    end_request(ASK(.tick = 1), IRX_JOB_DONE);
    set_page(snapshot);
    set_page("{'a':{'outcome':'done','tick':2}}");
    show_after_break(snapshot);
    assert_true(is_declined(ASK(.tick = 2)));
}

static void a_run_ends_in_the_restored_record(void **state)
{
    (void)state;
    const request *run = ASK(.tick = 1);
    show_after_break("");
    end_request(run, IRX_JOB_DONE);
    assert_true(page_has("'done','tick':1") && f.reports == 1);
}

static void a_member_that_was_stopped_restores_nothing(void **state)
{
    (void)state;
    end_request(ASK(.tick = 1), IRX_JOB_DONE);
    ASK(.mode = IRX_ONCE_PAUSE);
    f.facts.is_stopping = true;
    follow(0);
    f.facts.is_stopping = false;
    show_after_break("");
    lead(TERM + 1);
    assert_true(has_started(ASK(.tick = 2), 1));
}

int run_memory_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_leader_restores_ticks_pauses_and_successes),
        CASE(a_standby_completes_the_ledger_of_a_leader_without_a_memory),
        CASE(a_standby_that_keeps_losing_the_page_lets_its_rival_write),
        CASE(a_resumption_is_not_undone),
        CASE(a_reset_is_not_undone),
        CASE(a_reset_whose_time_an_older_release_dropped_prevents_no_restoration),
        CASE(a_run_ends_in_the_restored_record),
        CASE(a_member_that_was_stopped_restores_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
