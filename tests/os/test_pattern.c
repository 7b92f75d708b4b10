/* The replacement for fnmatch agrees with the C library's. */
#ifndef IRX_PORTABLE
#define IRX_PORTABLE
#endif
#include "cmocka_all.h"
#include "os/command/pattern.c" // NOLINT(bugprone-suspicious-include): it is in no library

#include <fnmatch.h>

static void compare(const char *pattern)
{
    static const char *const texts[] = {"",  "a",  "b",  "c",   "-",   "]",    "[",       "7",
                                        "*", "ab", "[a", "aab", "a-7", "abab", "\xc3\xa9"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (irx__pattern_matches(pattern, texts[i]) != (fnmatch(pattern, texts[i], 0) == 0)) {
            fail_msg("the pattern \"%s\" differs on \"%s\"", pattern, texts[i]);
        }
    }
}

static void every_pattern_of_four_parts_matches_alike(void **state)
{
    static const char *const parts[] = {
        "",     "a",    "b",    "-",    "*",    "?",     "\\*",   "\\a",         "[ab]",
        "[!a]", "[^a]", "[]a]", "[a-]", "[-a]", "[a-c]", "[\\]]", "[[:digit:]]", "[![:alpha:]-]",
    };
    const size_t count = sizeof parts / sizeof parts[0];
    (void)state;
    for (size_t i = 0; i < count * count * count * count; i++) {
        char pattern[64];
        snprintf(pattern, sizeof pattern, "%s%s%s%s", parts[i % count], parts[i / count % count],
                 parts[i / count / count % count], parts[i / count / count / count]);
        compare(pattern);
    }
}

static void an_unfinished_pattern_matches_alike(void **state)
{
    static const char *const patterns[] = {"[", "[a", "[!", "[]", "[a-", "a\\", "[\\", "[[:x:]]"};
    (void)state;
    for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
        compare(patterns[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_pattern_of_four_parts_matches_alike),
        cmocka_unit_test(an_unfinished_pattern_matches_alike),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
