/* What an observer makes of a group's cards. Ordinary members write them, so they can say anything. */
#include "base/json.h"
#include "cmocka_all.h"
#include "handles.h"

#include <stdio.h>
#include <string.h>

#define CARD(count, list, leads, rest)                                                             \
    "{\"partitions\":" #count ",\"list\":\"000000000000000" #list "\",\"weight\":2,\"life\":0,"    \
    "\"claims\":\"\",\"leads\":\"" leads "\"," rest "}"
#define NONE_DOWN "\"down\":[]" /* as in the cards of 0.9 */

static void set_meta(irx_election *e, const char *meta)
{
    uint64_t ticket;
    assert_int_equal(irx_election_set_meta(e, meta, strlen(meta), &ticket), 0);
    assert_int_equal(await_settled(e, ticket, NULL), 0);
}

static irx_election *join(const char *name, const char *label, const char *key, const char *value)
{
    irx_election *e = open_election("memory:ownership", name, "label", label, "heartbeat_ms", "20",
                                    "timeout_ms", "60000", key, value, NULL);
    irx_election_start(e);
    expect_event(e, IRX_STARTED);
    return e;
}

static void await_state(irx_election *e, const char *part)
{
    bool is_there = false;
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; !is_there; sleep_ms(1)) {
        char *json;
        assert_int_equal(irx_election_state_for(e, "", true, &json), 0);
        assert_true(irx__json_valid(json, strlen(json)));
        is_there = strstr(json, part);
        if (!is_there && now_ms() > until_ms) {
            fail_msg("%s is not in %s", part, json);
        }
        irx_text_free(json);
    }
}

static void an_observer_sees_ranges_and_other_lists(void **state)
{
    (void)state;
    irx_election *a = join("ranges", "a", NULL, NULL);
    await_leading(a);
    irx_election *b = join("ranges", "b", NULL, NULL);
    irx_election *observer = join("ranges", "observer", "hidden", "true");
    await_state(observer, "\"partitions\":null}");
    set_meta(a, CARD(10, 1, "17", NONE_DOWN));
    set_meta(b, CARD(10, 1, "80ff", NONE_DOWN)); /* with bits beyond the tenth */
    await_state(
        observer,
        "\"partitions\":{\"count\":10,\"named\":false,\"unownedCount\":3,"
        "\"unowned\":[\"3\",\"5-6\"],\"withoutWorkCount\":0,\"withoutWork\":[],\"members\":[{");
    await_state(observer, "\"label\":\"a\",\"weight\":2,\"down\":false,\"ownedCount\":4,"
                          "\"owned\":[\"0-2\",\"4\"]}");
    await_state(observer, "\"ownedCount\":3,\"owned\":[\"7-9\"]}]}");
    await_state(observer, "\"meta\":null}],\"successions\"");

    set_meta(b, CARD(10, 1, "80ff", "\"declines\":\"0001\""));
    await_state(observer, "\"withoutWorkCount\":1,\"withoutWork\":[\"8\"]");
    await_state(observer, "\"failedCount\":1,\"failed\":[\"8\"]}");
    set_meta(b, CARD(10, 1, "80ff", "\"idle\":true"));
    await_state(observer, "\"withoutWorkCount\":3,\"withoutWork\":[\"7-9\"]");

    set_meta(b, CARD(10, 2, "ff03", NONE_DOWN));
    await_state(observer, "\"owned\":[\"0-2\",\"4\"]}]}");
    await_state(observer, "\"unownedCount\":6");
    set_meta(a, "{\"partitions\":10}"); /* the leader has no card, so this is no group */
    await_state(observer, "\"partitions\":null}");
    irx_election_close(observer);
    irx_election_close(b);
    irx_election_close(a);
}

static void names_are_shown_only_if_complete_and_never_with_control_characters(void **state)
{
    static const char *const rows[][2] = {
        {CARD(2, 1, "01", NONE_DOWN ",\"names\":[\"e\\\"u\",\"\\u001b[2J\"]"),
         "\"named\":true,\"unownedCount\":1,\"unowned\":[\"?[2J\"]"},
        {CARD(2, 1, "01", NONE_DOWN ",\"names\":[\"eu\"]"), "\"unowned\":[\"1\"]"},
        {CARD(2, 1, "02", NONE_DOWN ",\"names\":[\"eu\",7]"), "\"unowned\":[\"0\"]"},
        {CARD(2, 1, "03", NONE_DOWN ",\"names\":[\"e\\\"u\",\"us\"]"), "[\"e\\\"u\",\"us\"]}]}"},
        {CARD(4097, 1, "03", NONE_DOWN), "\"partitions\":null}"},
    };
    (void)state;
    irx_election *e = join("names", "a", NULL, NULL);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        set_meta(e, rows[i][0]);
        await_state(e, rows[i][1]);
    }
    irx_election_close(e);
}

static void a_member_knows_its_group_before_it_starts(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:ownership", "unstarted", NULL);
    assert_int_equal(irx_election_divide(e, NULL, 4096, 1, NULL), 0);
    await_state(e, "\"unownedCount\":4096,\"unowned\":[\"0-4095\"],\"withoutWorkCount\":0,"
                   "\"withoutWork\":[],\"members\":[]}");
    irx_election_close(e);
}

static void a_priority_is_shown_unless_it_is_zero(void **state)
{
    (void)state;
    irx_election *a = join("priorities", "a", NULL, NULL);
    irx_election *b = join("priorities", "b", "priority", "-7");
    await_state(a, "\"label\":\"b\",\"priority\":-7,\"role\"");
    await_state(a, "\"label\":\"a\",\"role\"");
    irx_election_close(b);
    irx_election_close(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_observer_sees_ranges_and_other_lists),
        cmocka_unit_test(names_are_shown_only_if_complete_and_never_with_control_characters),
        cmocka_unit_test(a_member_knows_its_group_before_it_starts),
        cmocka_unit_test(a_priority_is_shown_unless_it_is_zero),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
