/* What the status page shows, as JSON. That it is JSON, and what its values are, is read by the tests of
 * the page in Node and Python, and of the command; here stands what they don't meet. */
#include "base/json.h"
#include "cmocka_all.h"
#include "handles.h"

#include <stdlib.h>
#include <string.h>

static char *state_of(irx_election *e)
{
    char *json;
    assert_int_equal(irx_election_state_for(e, "", true, &json), 0);
    assert_true(irx__json_valid(json, strlen(json)));
    assert_null(strpbrk(json, "\r\n"));
    return json;
}

static bool tells(irx_election *e, const char *part)
{
    char *json = state_of(e);
    bool there = strstr(json, part);
    irx_text_free(json);
    return there;
}

static void expect(irx_election *e, const char *part)
{
    char *json = state_of(e);
    if (!strstr(json, part)) {
        fail_msg("%s is not in %s", part, json);
    }
    irx_text_free(json);
}

static void an_election_tells_its_state_from_before_its_start_to_after_its_stop(void **state)
{
    (void)state;
    irx_election *e =
        open_election("memory:state", "a \"b\"", "label", "one", "timeout_ms", "60000", NULL);
    expect(e, "{\"name\":\"a \\\"b\\\"\",\"id\":null,\"leader\":null,\"connected\":false,");
    expect(
        e,
        "\"remainingMs\":null,\"memberCount\":0,\"members\":[],\"successions\":[],\"history\":[");
    irx_election_start(e);
    await_leading(e);
    expect(e, ",\"meta\":null},\"connected\":true,\"guarantee\":\"exclusive\",");
    expect(e, "\"remainingMs\":5");
    expect(e, "\"role\":\"leader\",\"candidate\":true,\"lastSeenMs\":0,\"meta\":null}],");
    expect(e, "leads term ");
    irx_election_stop(e);
    expect_event(e, IRX_STOPPED);
    expect(e, "\"leader\":null,\"connected\":false,");
    irx_election_close(e);
}

static void what_a_member_says_of_itself_is_a_value_or_a_text(void **state)
{
    static const char *const rows[][2] = {
        {"{\"a\":\n[1, 2]}", "\"meta\":{\"a\": [1, 2]}}"},
        {"version 4", "\"meta\":\"version 4\"}"},
        {"{\"a\":", "\"meta\":\"{\\\"a\\\":\"}"},
        {"\xff\x01", "\"meta\":\"\xef\xbf\xbd\\u0001\"}"},
    };
    (void)state;
    irx_election *e = open_election("memory:state", "meta", "timeout_ms", "60000", NULL);
    irx_election_start(e);
    await_leading(e);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t ticket;
        assert_int_equal(irx_election_set_meta(e, rows[i][0], strlen(rows[i][0]), &ticket), 0);
        assert_int_equal(await_settled(e, ticket, NULL), 0);
        int64_t until_ms = now_ms() + PATIENCE_MS;
        while (!tells(e, rows[i][1])) {
            assert_true(now_ms() < until_ms);
            sleep_ms(1);
        }
    }
    irx_election_close(e);
}

static void the_member_list_shows_the_own_leadership_at_once(void **state)
{
    (void)state;
    for (int round = 0; round < 100; round++) {
        irx_election *e = open_election("memory:state", "at once", "timeout_ms", "60000", NULL);
        const int64_t until_ms = now_ms() + PATIENCE_MS;
        irx_election_start(e);
        while (!irx_election_is_leader(e)) { /* no pause, so as to look within the step */
            assert_true(now_ms() < until_ms);
        }
        expect(e, "\"role\":\"leader\"");
        irx_election_close(e);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_election_tells_its_state_from_before_its_start_to_after_its_stop),
        cmocka_unit_test(what_a_member_says_of_itself_is_a_value_or_a_text),
        cmocka_unit_test(the_member_list_shows_the_own_leadership_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
