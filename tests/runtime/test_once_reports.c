/* Missed ticks through the public calls: what a new leader makes up, and which reports are heard. */
#include "cmocka_all.h"
#include "handles.h"

#include <stdio.h>
#include <string.h>

/* More reports than are queued at once while the election runs, and fewer than the queue holds. */
enum { JOBS = 7 };

static char directory[64], url[80];

static irx_election *join(void)
{
    irx_election *e = open_election(url, "billing", NULL);
    assert_int_equal(irx_election_start(e), 0);
    return e;
}

/* Ends the run at once, if there is one; returns its attempt. */
static uint32_t ask(irx_election *e, irx_once once)
{
    uint64_t ticket;
    assert_int_equal(irx_election_once_begin(e, &once, &ticket, NULL), 0);
    irx_event *event = await_event(e, IRX_SETTLED);
    const uint32_t attempt = event->attempt;
    assert_int_equal(event->error.code, 0);
    irx_event_free(event);
    if (attempt > 0) {
        assert_int_equal(irx_election_once_end(e, ticket, IRX_JOB_DONE), 0);
    }
    return attempt;
}

static void a_tick_is_made_up_after_a_leader_that_never_opened_the_ledger(void **state)
{
    (void)state;
    irx_once once = {.job = "job", .tick = 1, .next = 2, .schedule = "s", .trust_leader = true};
    irx_election *e = join();
    assert_int_equal(ask(e, once), 1);
    irx_election_close(e);

    irx_election *idle = join();
    await_leading(idle);
    e = join();
    await_following(e);
    ask(e, (irx_once){.mode = IRX_ONCE_READ});
    irx_election_close(idle);
    await_leading(e);
    once.tick++;
    once.next++;
    once.mode = IRX_ONCE_CATCH_UP;
    assert_int_equal(ask(e, once), 1);
    irx_election_close(e);
}

static bool has_announced_all(irx_election *e)
{
    char *json;
    int count = 0;
    assert_int_equal(irx_election_jobs(e, &json), 0);
    for (const char *at = json; (at = strstr(at, "\"next\":4")); at++) {
        count++;
    }
    irx_text_free(json);
    return count == JOBS;
}

static void reports_that_wait_for_room_come_before_the_stop(void **state)
{
    (void)state;
    char name[16];
    irx_election *e = join();
    await_leading(e);
    for (int i = 0; i < JOBS; i++) {
        snprintf(name, sizeof name, "job%d", i);
        assert_int_equal(ask(e, (irx_once){.job = name, .tick = 1, .next = 2}), 1);
    }
    for (int i = 0; i < JOBS; i++) {
        snprintf(name, sizeof name, "job%d", i);
        const irx_once late = {.job = name, .tick = 3, .next = 4, .mode = IRX_ONCE_ANNOUNCE};
        assert_int_equal(irx_election_once_begin(e, &late, NULL, NULL), 0);
    }
    for (const int64_t end_ms = now_ms() + PATIENCE_MS; !has_announced_all(e); sleep_ms(1)) {
        assert_true(now_ms() < end_ms);
    }
    assert_int_equal(irx_election_stop(e), 0);
    irx_status status;
    for (const int64_t end_ms = now_ms() + PATIENCE_MS;
         irx_election_status(e, &status), status.role != IRX_ROLE_STOPPED; sleep_ms(1)) {
        assert_true(now_ms() < end_ms);
    }

    int missed = 0;
    for (bool is_over = false; !is_over;) {
        irx_event *event;
        assert_int_equal(irx_election_next_event(e, &event, PATIENCE_MS), 0);
        missed += event->kind == IRX_WARNING && event->error.code == IRX_EMISSED;
        is_over = event->kind == IRX_STOPPED;
        irx_event_free(event);
    }
    assert_int_equal(missed, JOBS);
    irx_election_close(e);
}

static int set_up(void **state)
{
    (void)state;
    make_directory(directory, url);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    remove_directory(directory);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(a_tick_is_made_up_after_a_leader_that_never_opened_the_ledger),
        TEST(reports_that_wait_for_room_come_before_the_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
