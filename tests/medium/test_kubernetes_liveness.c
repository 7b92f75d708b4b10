/* The rows and liveness Leases of a large election. These are pure functions; tests/kubernetes has them
 * meet a real API server. */
#include "cmocka_all.h"
#include "medium/kubernetes/liveness.h"

#define SECOND IRX__KUBE_SECOND_NS

enum { TIMEOUT_S = 10, DEAD_S = 61, STAMP_S = 1800000000 };

static const irx__kube_names names = {.lease = "billing", .label = "billing"};
static irx__kube_rows rows;

static int clear(void **state)
{
    (void)state;
    irx__kube_rows_free(&rows);
    return 0;
}

/* Adds the row that this member writes at time 0. */
static irx__kube_sight *join(uint64_t id, size_t members)
{
    const irx_member member = {.session = {id, 1}, .join = 1, .label = "web"};
    irx__table one = {0};
    assert_int_equal(irx__table_put(&one, &member, NULL, NULL), 0);
    char *text =
        irx__kube_row_print(&one, &names, &(irx__kube_pod){0}, members, TIMEOUT_S * SECOND, 0);
    yyjson_doc *written = yyjson_read(text, strlen(text), 0);
    free(text);
    irx__kube_draft draft = irx__kube_draft_of(yyjson_doc_get_root(written));
    irx__kube_put_text(&draft, IRX__KUBE_VERSION, "1");
    text = irx__kube_print(&draft);
    yyjson_doc *stored = yyjson_read(text, strlen(text), 0);
    irx__kube_rows_put(&rows, &one, yyjson_doc_get_root(stored), 0);
    free(text);
    yyjson_doc_free(stored);
    yyjson_doc_free(written);
    irx__table_free(&one);
    return irx__kube_rows_find(&rows, member.session);
}

/* A check at the time when it is due, which finds that version, written `age_s` earlier. */
static void check(irx__kube_sight *sight, int version, int age_s)
{
    char text[160];
    snprintf(text, sizeof text,
             "{\"metadata\":{\"resourceVersion\":\"%d\","
             "\"managedFields\":[{\"time\":\"2027-01-15T08:00:00Z\"}]}}",
             version);
    yyjson_doc *lease = yyjson_read(text, strlen(text), 0);
    irx__kube_liveness_take(sight, yyjson_doc_get_root(lease), STAMP_S + 1 + age_s,
                            sight->liveness.check_ns);
    yyjson_doc_free(lease);
}

static void a_small_election_renews_its_rows(void **state)
{
    (void)state;
    assert_int_equal(join(1, IRX__KUBE_FEW)->dead_ns, DEAD_S * SECOND);
    assert_null(irx__kube_liveness_next(&rows, (irx_id){2, 1}));
}

static void a_rows_duration_grows_with_the_members(void **state)
{
    (void)state;
    assert_int_equal(join(1, 100)->dead_ns, 400 * SECOND * DEAD_S);
    assert_int_equal(join(2, 1000)->dead_ns, 4000 * SECOND * DEAD_S);
    assert_int_equal(join(3, 10000000)->dead_ns, INT32_MAX * SECOND);
}

static void each_member_checks_the_next_that_has_a_liveness_lease(void **state)
{
    (void)state;
    join(30, 100);
    join(10, 100);
    join(20, 1);
    assert_int_equal(irx__kube_liveness_next(&rows, (irx_id){10, 1})->session.hi, 30);
    assert_int_equal(irx__kube_liveness_next(&rows, (irx_id){30, 1})->session.hi, 10);
    irx__kube_rows_remove(&rows, (irx_id){30, 1});
    assert_null(irx__kube_liveness_next(&rows, (irx_id){10, 1}));
}

static void an_unchanged_lease_is_dead_when_it_expires(void **state)
{
    (void)state;
    irx__kube_sight *sight = join(1, 100);
    assert_int_equal(sight->liveness.check_ns, DEAD_S * SECOND);
    check(sight, 7, 20);
    assert_true(sight->dead_ns > sight->liveness.check_ns);
    assert_int_equal(sight->liveness.check_ns, (2 * DEAD_S - 20) * SECOND);
    check(sight, 7, 0);
    assert_int_equal(sight->dead_ns, 0);
}

static void an_expired_or_missing_lease_is_dead_at_the_first_check(void **state)
{
    (void)state;
    irx__kube_sight *sight = join(1, 100);
    check(sight, 7, DEAD_S);
    assert_int_equal(sight->dead_ns, 0);
    sight = join(2, 100);
    irx__kube_liveness_take(sight, NULL, STAMP_S, DEAD_S * SECOND);
    assert_int_equal(sight->dead_ns, 0);
}

static void a_lease_that_was_deleted_has_time_to_come_back(void **state)
{
    (void)state;
    irx__kube_sight *sight = join(1, 100);
    check(sight, 7, 0);
    irx__kube_liveness_take(sight, NULL, STAMP_S, sight->liveness.check_ns);
    assert_true(sight->dead_ns > sight->liveness.check_ns);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_small_election_renews_its_rows, clear),
        cmocka_unit_test_teardown(a_rows_duration_grows_with_the_members, clear),
        cmocka_unit_test_teardown(each_member_checks_the_next_that_has_a_liveness_lease, clear),
        cmocka_unit_test_teardown(an_unchanged_lease_is_dead_when_it_expires, clear),
        cmocka_unit_test_teardown(an_expired_or_missing_lease_is_dead_at_the_first_check, clear),
        cmocka_unit_test_teardown(a_lease_that_was_deleted_has_time_to_come_back, clear),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
