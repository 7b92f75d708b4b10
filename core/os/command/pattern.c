/* Shell patterns. Windows has no fnmatch; the portable build shares its replacement, which lets the
 * tests compare it with the C library's. It lacks collating symbols and equivalence classes. */
#include "os/pattern.h"

#include "os/platform.h"

#ifdef IRX_OS_LINUX
#include <fnmatch.h>

bool irx__pattern_matches(const char *pattern, const char *text)
{
    return fnmatch(pattern, text, 0) == 0;
}

#else
#include <stdio.h>
#include <string.h>
#include <wctype.h>

/* Takes one character, which a backslash may precede. Never passes the final zero. */
static unsigned char take_literal(const char **at)
{
    *at += **at == '\\';
    return **at ? (unsigned char)*(*at)++ : 0;
}

/* Takes one item of a bracket expression: a class such as [:digit:], a range, or a character. */
static bool take_item(const char **at, unsigned char letter)
{
    const char *end = strncmp(*at, "[:", 2) == 0 ? strstr(*at + 2, ":]") : NULL;
    if (end) {
        char name[16];
        snprintf(name, sizeof name, "%.*s", (int)(end - *at - 2), *at + 2);
        *at = end + 2;
        const wctype_t class = wctype(name);
        return class && letter < 0x80 && iswctype(letter, class);
    }
    const unsigned char first = take_literal(at);
    unsigned char last = first;
    if ((*at)[0] == '-' && (*at)[1] != ']') {
        (*at)++;
        last = take_literal(at);
    }
    return first <= letter && letter <= last;
}

/* Takes the part of the pattern that stands for one character. */
static bool take_one(const char **pattern, unsigned char letter)
{
    if (**pattern == '?') {
        (*pattern)++;
        return true;
    }
    if (**pattern == '[') {
        const char *at = *pattern + 1;
        const bool is_negated = *at == '!' || *at == '^';
        bool is_listed = false;
        at += is_negated;
        for (const char *first = at; *at && (at == first || *at != ']');) {
            is_listed = take_item(&at, letter) || is_listed;
        }
        if (*at) { /* without its end, the bracket is an ordinary character */
            *pattern = at + 1;
            return is_listed != is_negated;
        }
    }
    return take_literal(pattern) == letter;
}

bool irx__pattern_matches(const char *pattern, const char *text)
{
    const char *after_star = NULL, *starred = NULL; /* the last star, and the end of its match */
    while (*text) {
        if (*pattern == '*') {
            after_star = ++pattern;
            starred = text;
        } else if (take_one(&pattern, (unsigned char)*text)) {
            text++;
        } else if (after_star) {
            pattern = after_star;
            text = ++starred;
        } else {
            return false;
        }
    }
    return pattern[strspn(pattern, "*")] == '\0';
}

#endif
