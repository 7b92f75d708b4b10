/* JSON that is valid by RFC 8259, although yyjson's defaults or a plain count of brackets refuse it. */
#include "base/json.h"
#include "cmocka_all.h"

#include <string.h>

static bool is_valid(const char *text, int depth_max)
{
    return irx__json_valid_within(text, strlen(text), depth_max);
}

static void an_escaped_lone_surrogate_is_valid(void **state)
{
    (void)state;
    assert_true(is_valid("[\"\\ud83d\", \"\\uDE00x\", \"\\ud83d\\ude00\"]", 1));
    assert_false(is_valid("\"\\ud83\"", 1));
    assert_false(is_valid("\"\\u", 1));
    assert_false(is_valid("\"\\", 1));
}

static void a_number_may_have_any_size(void **state)
{
    (void)state;
    assert_true(is_valid("[1e999, -123456789012345678901234567890]", 1));
}

static void brackets_in_strings_have_no_depth(void **state)
{
    (void)state;
    assert_true(is_valid("[\"[{\\\"[\"]", 1));
    assert_false(is_valid("[\"]\\\\\", []]", 1));
    assert_true(is_valid("[\"]\\\\\", []]", 2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_escaped_lone_surrogate_is_valid),
        cmocka_unit_test(a_number_may_have_any_size),
        cmocka_unit_test(brackets_in_strings_have_no_depth),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
