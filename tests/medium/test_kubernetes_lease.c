/* What a Lease means as a record, and what elections are called there. These are pure functions;
 * tests/kubernetes has them meet a real API server and client-go. */
#include "cmocka_all.h"
#include "engine/session.h"
#include "medium/kubernetes/answer.h"
#include "medium/kubernetes/lease.h"

#define SECOND IRX__KUBE_SECOND_NS
#define NOW_MS INT64_C(1800000000000)

static const irx_id US = {0x5be0c1a200000001, 2};
static yyjson_doc *document;
static irx__kube_lease lease;
static const irx_record *const record = &lease.ledger.record;

/* Takes the text. Returns why that Lease is refused, if it is. */
static const char *read_text(char *text)
{
    yyjson_doc_free(document);
    document = yyjson_read(text, strlen(text), 0);
    free(text);
    return irx__kube_lease_read(yyjson_doc_get_root(document), 0, &lease);
}

static const char *edit(const char *path, const char *text)
{
    irx__kube_draft draft = irx__kube_draft_of(yyjson_doc_get_root(document));
    irx__kube_put_text(&draft, path, text);
    return read_text(irx__kube_print(&draft));
}

static const char *edit_spec(const char *holder, int duration_s, int transitions)
{
    irx__kube_draft draft = irx__kube_draft_of(yyjson_doc_get_root(document));
    irx__kube_put_text(&draft, IRX__KUBE_HOLDER, holder);
    irx__kube_put_number(&draft, IRX__KUBE_DURATION, duration_s);
    irx__kube_put_number(&draft, "spec leaseTransitions", transitions);
    return read_text(irx__kube_print(&draft));
}

static void operate(irx_op_kind kind)
{
    const irx__ledger_facts facts = {.epoch = IRX__KUBE_EPOCH, .unix_ms = NOW_MS, .label = "web"};
    const irx__kube_names names = {.lease = "billing", .label = "billing"};
    const irx_op op = {
        .kind = kind,
        .epoch = IRX__KUBE_EPOCH,
        .session = US,
        .incarnation = record->incarnation,
        .term = record->term + (kind == IRX_OP_CLAIM),
        .beat = record->beat + 1,
        .hold_ns = 10 * SECOND,
        .expected = {record->incarnation, record->term, record->session, record->beat},
    };
    irx__ledger after;
    bool changed;
    assert_int_equal(irx__kube_lease_apply(&lease, &op, &facts, &after, &changed), IRX_RESULT_OK);
    assert_null(
        read_text(irx__kube_lease_print(&lease, &names, &op, &after.record, NOW_MS * 1000000)));
}

static bool is_trusted(void)
{
    return irx_id_equal(record->epoch, IRX__KUBE_EPOCH);
}

static int begin_empty(void **state)
{
    (void)state;
    assert_null(read_text(strdup("{\"metadata\":{\"uid\":\"u\",\"resourceVersion\":\"7\"}}")));
    return 0;
}

static int begin_leading(void **state)
{
    begin_empty(state);
    operate(IRX_OP_CLAIM);
    return 0;
}

static void an_empty_lease_may_have_replaced_a_held_one(void **state)
{
    (void)state;
    assert_false(is_trusted());
    edit_spec("", 1, 0);
    assert_true(is_trusted());
}

static void our_spec_is_one_that_client_go_goes_by(void **state)
{
    (void)state;
    assert_true(is_trusted() && irx_id_equal(record->session, US));
    assert_int_equal(record->term, NOW_MS);
    assert_string_equal(irx__kube_text(lease.object, IRX__KUBE_HOLDER).text, "web_5be0c1a2");
    assert_string_equal(irx__kube_text(lease.object, IRX__KUBE_RENEWED).text,
                        "2027-01-15T08:00:00.000000Z");
    assert_int_equal(irx__kube_number(lease.object, IRX__KUBE_DURATION), 12);
    operate(IRX_OP_RELEASE);
    assert_true(is_trusted() && irx_id_none(record->session));
    assert_string_equal(irx__kube_text(lease.object, IRX__KUBE_HOLDER).text, "");
}

static void the_former_holder_outlasts_the_next_claim(void **state)
{
    (void)state;
    assert_true(irx_id_none(irx__kube_lease_former(&lease).session));
    operate(IRX_OP_RELEASE);
    operate(IRX_OP_CLAIM);
    operate(IRX_OP_RENEW);
    assert_string_equal(irx__kube_lease_former(&lease).label, "web");
    assert_int_equal(irx__kube_lease_former(&lease).session.hi >> 32, US.hi >> 32);
    edit_spec("go_1", 15, 3);
    operate(IRX_OP_CLAIM);
    assert_string_equal(irx__kube_lease_former(&lease).label, "go_1");
    static const char *const damaged[] = {"", "_5be0c1a2", "web_5be0c1az"};
    for (size_t i = 0; i < sizeof damaged / sizeof *damaged; i++) {
        assert_null(edit(IRX__KUBE_NOTE("former-holder"), damaged[i]));
        assert_string_equal(irx__kube_lease_former(&lease).label, "");
    }
}

static void another_elector_holds_renews_and_releases(void **state)
{
    (void)state;
    edit_spec("go\n1", 15, 3);
    assert_true(irx__session_is_foreign(record->session));
    assert_string_equal(record->label, "go?1");
    assert_int_equal(record->term, NOW_MS + 2);
    assert_true(record->hold_ns > 22 * SECOND);
    const uint64_t beat = record->beat;
    edit(IRX__KUBE_VERSION, "8");
    assert_int_not_equal(record->beat, beat);
    edit_spec("go", 0, 3);
    assert_true(record->hold_ns > 22 * SECOND);
    edit_spec("", 1, 3);
    assert_true(is_trusted() && irx_id_none(record->session));
    operate(IRX_OP_CLAIM);
    assert_int_equal(record->term, NOW_MS + 3);
    assert_int_equal(irx__kube_number(lease.object, "spec leaseTransitions"), 4);
}

static void nobody_releases_or_shortens_what_another_holds(void **state)
{
    (void)state;
    edit_spec("", 1, 1);
    assert_false(is_trusted());
    assert_int_equal(record->hold_ns, 10 * SECOND);
    edit_spec("", 15, 2);
    assert_false(is_trusted());
    edit_spec("web_5be0c1a2", 12, 2);
    assert_false(irx_id_equal(record->session, US));
}

static void a_lease_that_went_back_is_doubted_until_a_claim(void **state)
{
    (void)state;
    irx__kube_lease_read(lease.object, NOW_MS, &lease);
    assert_true(is_trusted());
    irx__kube_lease_read(lease.object, NOW_MS + 1, &lease);
    assert_false(is_trusted());
    edit(IRX__KUBE_UID, "a copy");
    operate(IRX_OP_RENEW);
    assert_false(is_trusted());
    operate(IRX_OP_CLAIM);
    assert_true(is_trusted());
}

static void some_leases_are_left_alone(void **state)
{
    (void)state;
    assert_non_null(strstr(edit(IRX__KUBE_NOTE("record"), "{}"), "remove interrex/record"));
    assert_non_null(strstr(edit_spec("go", 3600, 2), "12 minutes"));
    assert_non_null(strstr(edit("spec strategy", "OldestEmulationVersion"), "strategy"));
    assert_non_null(strstr(edit(IRX__KUBE_VERSION, ""), "resourceVersion"));
}

/* Members of two versions that disagree here would have a Lease each. */
static void names_never_change(void **state)
{
    static const char *const cases[][3] = {
        {"interrex", "a1.example-2.com", "a1.example-2.com"},
        {"interrex", "Nightly: Billing", "nightly-billing-c97f9d5736c86062"},
        {"interrex", "a.-b", "a-b-07ff3571e95bce08"},
        {"interrex", "?", "79cbdf66e7013eb1"},
        {"shop", "billing", "shop-billing-7a22fcf3b7396bba"},
    };
    irx__kube_names names;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        irx__kube_name(cases[i][0], cases[i][1], &names);
        assert_string_equal(names.lease, cases[i][2]);
    }
}

static void what_is_no_api_servers_word_says_nothing_of_a_lease(void **state)
{
    (void)state;
    assert_int_equal(irx__kube_answer_read("x", 404, "gone", 4).meaning, IRX_KUBE_REFUSED);
    assert_int_equal(irx__kube_answer_read("x", 200, "fine", 4).meaning, IRX_KUBE_UNCLEAR);
    assert_int_equal(irx__kube_answer_read("x", 504, "late", 4).meaning, IRX_KUBE_UNCLEAR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(an_empty_lease_may_have_replaced_a_held_one, begin_empty),
        cmocka_unit_test_setup(our_spec_is_one_that_client_go_goes_by, begin_leading),
        cmocka_unit_test_setup(the_former_holder_outlasts_the_next_claim, begin_leading),
        cmocka_unit_test_setup(another_elector_holds_renews_and_releases, begin_leading),
        cmocka_unit_test_setup(nobody_releases_or_shortens_what_another_holds, begin_leading),
        cmocka_unit_test_setup(a_lease_that_went_back_is_doubted_until_a_claim, begin_leading),
        cmocka_unit_test_setup(some_leases_are_left_alone, begin_leading),
        cmocka_unit_test(names_never_change),
        cmocka_unit_test(what_is_no_api_servers_word_says_nothing_of_a_lease),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    yyjson_doc_free(document);
    return failed;
}
