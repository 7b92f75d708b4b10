/* A ledger that is full. Records on further pages are imitated by their count. */
#include "ledger/work_list.h"
#include "ticks_fixture.h"
#include "ticks_groups.h"

#define GIVEN_UP(name) "'" name "':{'outcome':'done','tick':1,'at':7,'term':3,'by':0"

static void fill(const char *page)
{
    set_page(page);
    f.ticks->placed = IRX_JOBS_MAX;
}

static void records_are_dropped_only_when_room_is_needed(void **state)
{
    (void)state;
    fill("{" GIVEN_UP("old") "}}");
    f.ticks->placed--;
    assert_true(has_started(ASK(.tick = 1), 1) && page_has("'old'") && f.reports == 0);
    assert_true(has_started(ASK(.job = "b", .tick = 1), 1) && !page_has("'old'"));
    assert_true(was_reported(1, "removed jobs are dropped, beginning with \"old\""));
    assert_null(f.ticks->unplaced.first);
    assert_true(has_failed(ASK(.job = "c", .tick = 1), IRX_EFULL, "no room for another job"));
}

static void only_unused_records_that_were_given_up_are_dropped(void **state)
{
    (void)state;
    irx__job_set listed = {0};
    irx__job_set_add(&listed, irx__work_digest("listed"));
    irx__ticks_note_listed(f.ticks, &listed);
    fill("{'left out':{'rule':'r','dueMs':9,'outcome':'done','tick':1,'term':3},"
         "'once':{'outcome':'done','tick':1,'term':3},'brief':{'dueMs':9},"
         "'removed':{'rule':'r','dueMs':9,'outcome':'done','tick':1,'term':3,'by':0},"
         "'recent':{'outcome':'done','tick':1,'at':1799999999000,'term':3,'by':0}," //
         GIVEN_UP("paused") ",'paused':5}," GIVEN_UP("listed") "}}");
    assert_true(has_failed(ASK(.tick = 1), IRX_EFULL, "no room for another job"));
    assert_int_equal(f.ticks->placed, IRX_JOBS_MAX);
}

static void the_oldest_are_dropped_first(void **state)
{
    (void)state;
    static char text[IRX_VALUE_MAX];
    size_t at = 0;
    for (int i = IRX__DROPS_MAX + 2; i > 0; i--) {
        at += (size_t)snprintf(text + at, sizeof text - at,
                               "%c'%d':{'outcome':'none','at':%d,'by':0}", at ? ',' : '{', i, i);
    }
    text[at] = '}';
    fill(text);
    assert_true(has_started(ASK(.tick = 1), 1) && was_reported(1, "beginning with \"1\""));
    assert_true(page_has("'202'") && page_has("'201'") && !page_has("'200'") && !page_has("'1'"));
}

static void new_jobs_wait_for_the_drop_and_through_its_refusal(void **state)
{
    (void)state;
    fill("{" GIVEN_UP("x") "}," GIVEN_UP("y") "}}");
    f.delays_writes = true;
    const request *first = ASK(.tick = 1), *second = ASK(.job = "b", .tick = 1);
    answer_write(IRX__WRITE_REFUSED);
    assert_true(first->is_open && second->is_open && page_has("'x'"));
    f.delays_writes = false;
    pass_time(100);
    assert_true(has_started(first, 1) && has_started(second, 1) && f.reports == 1);
}

static void a_member_that_remembers_a_dropped_record_does_not_restore_it(void **state)
{
    (void)state;
    static char dropped[sizeof f.pages[0].text];
    const char *before = "{" GIVEN_UP("old") "}}";
    fill(before);
    end_request(ASK(.tick = 1), IRX_JOB_DONE);
    memcpy(dropped, f.pages[0].text, sizeof dropped);
    replace_member();
    set_page(before);
    assert_true(is_declined(ASK(.job = "old", .tick = 1)));
    f.pages[0].breaks++;
    set_page(dropped);
    assert_true(page_has("'a'") && !page_has("'old'"));
}

static void a_lost_drop_is_repeated(void **state)
{
    (void)state;
    const char *before = "{" GIVEN_UP("old") "}}";
    fill(before);
    end_request(ASK(.tick = 1), IRX_JOB_DONE);
    f.pages[0].breaks++;
    set_page(before);
    assert_true(page_has("'a'") && !page_has("'old'"));
}

int run_room_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(records_are_dropped_only_when_room_is_needed),
        CASE(only_unused_records_that_were_given_up_are_dropped),
        CASE(the_oldest_are_dropped_first),
        CASE(new_jobs_wait_for_the_drop_and_through_its_refusal),
        CASE(a_member_that_remembers_a_dropped_record_does_not_restore_it),
        CASE(a_lost_drop_is_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
