/* The stored format: what earlier releases wrote, and what fits on a page. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

/* Every field that 532043b writes, in its order. */
#define RECORD_OF_532043B                                                                          \
    "'old':{'rule':'0 3 * * * UTC','dueMs':1800068400000,'outcome':'failed','tick':1799982000000," \
    "'prev':1799895600000,'jump':1799809200000,'at':1799982000004,'ms':12,'term':4,'attempt':2,"   \
    "'steps':[86400000,2,7,1],'runner':'web-1:7'}"
#define OPEN_RECORD_OF_532043B                                                                     \
    "'old':{'outcome':'running','tick':3,'prev':2,'at':7,'term':4,'attempt':1,'open':2,'runner':'" \
    "b'}"
#define LARGEST "9007199254740991"

static void keep(void *argument, const char *job, const irx__tick_record *record)
{
    if (strcmp(job, "old") == 0) {
        *(irx__tick_record *)argument = *record;
    }
}

static irx__tick_record old_record(void)
{
    irx__tick_record record = {0};
    irx__ticks_each(f.ticks, keep, &record);
    return record;
}

static void a_page_of_532043b_loads_whole_and_is_written_back_unchanged(void **state)
{
    (void)state;
    set_page("{" RECORD_OF_532043B ",'':{'more':true}}");
    const irx__tick_record record = old_record();
    assert_true(record.tick == 1799982000000 && record.previous == 1799895600000 &&
                record.next == 1800068400000);
    assert_true(record.skipped == IRX__NO_TICK && record.skips == 0 && !record.is_blocked &&
                record.by == -1);
    assert_int_equal(f.needs.pages, 2);
    assert_true(has_started(ASK(.tick = 1), 1));
    assert_true(page_has("{" RECORD_OF_532043B ",'a':") && page_has(",'':{'more':true}}"));
    assert_true(is_declined(ASK(.job = "old", .tick = 1799982000000)));
}

static void the_open_runs_of_532043b_are_reported(void **state)
{
    (void)state;
    set_page("{" OPEN_RECORD_OF_532043B "}");
    assert_true(was_reported(2, "tick 3 was interrupted: b stopped") && !page_has("'open'"));
}

static void the_fields_of_overlap_and_takeover_are_kept(void **state)
{
    (void)state;
    const char *record =
        "'old':{'outcome':'done','tick':1,'term':3,'by':4,'skipped':8,'skips':7,'blocked':true}";
    char text[200];
    snprintf(text, sizeof text, "{%s}", record);
    set_page(text);
    assert_true(has_started(ASK(.tick = 1), 1) && page_has(record));
}

static void a_waiting_tick_does_not_uncover_the_ticks_of_a_brief_record(void **state)
{
    (void)state;
    set_page("{'a':{'rule':'r','dueMs':200}}");
    f.lock = IRX__LOCK_BUSY;
    assert_true(ASK_AS(WAIT, .tick = 200, .next = 300, .schedule = "r")->is_open);
    replace_member();
    assert_true(is_declined(ASK(.tick = 100, .next = 200, .schedule = "r")));
}

/* As many records as every release puts on a page, each as long as it can be. */
static int store_worst_page(const char *schedule)
{
    enum { NAME_BYTES = 3, RESERVED_BYTES = 328 };
    static char text[2 * IRX_VALUE_MAX];
    const int count = IRX_VALUE_MAX / (RESERVED_BYTES + NAME_BYTES + (schedule ? 1 : 0));
    size_t at = 0;
    for (int i = 0; i < count; i++) {
        at += (size_t)snprintf(
            text + at, sizeof text - at,
            "%c'%03d':{%s'dueMs':" LARGEST
            ",'outcome':'interrupted','tick':9007199254740980,'prev':" LARGEST ",'jump':" LARGEST
            ",'at':" LARGEST ",'ms':" LARGEST ",'term':" LARGEST ",'attempt':2147483647,"
            "'open':" LARGEST ",'by':9007199254740990,'skipped':9007199254740990,'skips':" LARGEST
            ",'blocked':true,'steps':[" LARGEST "," LARGEST "],'runner':'%064d'}",
            i == 0 ? '{' : ',', i, schedule ? "'rule':'r'," : "", 0);
    }
    snprintf(text + at, sizeof text - at, ",'':{'more':true}}");
    set_page(text);
    return count;
}

/* A standby's write leaves `open` in the records. The fixture fails a write that is too long. */
static void check_worst_page(const char *schedule)
{
    follow(9);
    const int count = store_worst_page(schedule);
    f.page_term = 1;
    assert_true(is_declined(ASK(.job = "000", .mode = IRX_ONCE_RESET)) && f.writes == 1);
    /* The record that has gone would have fitted too. */
    assert_true(strlen(f.pages[0].text) / (size_t)(count - 1) * (size_t)count < IRX_VALUE_MAX);
    replace_member();
    lead(10);
    char job[16];
    for (int i = 1; i < count; i += 20) {
        snprintf(job, sizeof job, "%03d", i);
        assert_true(is_declined(ASK(.job = job, .tick = 9007199254740980, .schedule = schedule)));
        assert_true(is_declined(ASK(.job = job, .tick = 9007199254740990, .schedule = schedule)));
    }
    assert_true(has_started(ASK(.job = "001", .tick = IRX_TICK_MAX, .schedule = schedule), 1));
}

static void a_page_of_the_longest_records_fits_and_covers_their_ticks(void **state)
{
    (void)state;
    check_worst_page(NULL);
}

static void so_does_one_whose_records_have_schedules(void **state)
{
    (void)state;
    check_worst_page("r");
}

static void a_page_has_the_same_room_as_in_532043b(void **state)
{
    (void)state;
    char job[16];
    for (int i = 0; i <= IRX_VALUE_MAX / (328 + 4 + 3); i++) {
        assert_string_equal(f.pages[1].text, "");
        snprintf(job, sizeof job, "\"%02x", i);
        assert_true(is_declined(ASK(.job = job, .schedule = "r\\", .mode = IRX_ONCE_ANNOUNCE)));
    }
    assert_non_null(strstr(f.pages[1].text, job));
}

static void a_job_counts_once_however_often_its_page_is_read(void **state)
{
    (void)state;
    enum { COUNT = 3000 };
    static char text[IRX_VALUE_MAX];
    size_t at = 0;
    for (int i = 0; i < COUNT; i++) {
        at += (size_t)snprintf(text + at, sizeof text - at, "%c'%d':{'dueMs':1}", i ? ',' : '{', i);
    }
    text[at] = '}';
    for (int reads = 0; reads <= IRX_JOBS_MAX / COUNT; reads++) {
        set_page(text);
    }
    assert_true(has_started(ASK(.tick = 1), 1));
    assert_int_equal(f.ticks->placed, COUNT + 1);
}

int run_page_cases(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_page_of_532043b_loads_whole_and_is_written_back_unchanged),
        CASE(the_open_runs_of_532043b_are_reported),
        CASE(the_fields_of_overlap_and_takeover_are_kept),
        CASE(a_waiting_tick_does_not_uncover_the_ticks_of_a_brief_record),
        CASE(a_page_of_the_longest_records_fits_and_covers_their_ticks),
        CASE(so_does_one_whose_records_have_schedules),
        CASE(a_page_has_the_same_room_as_in_532043b),
        CASE(a_job_counts_once_however_often_its_page_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
