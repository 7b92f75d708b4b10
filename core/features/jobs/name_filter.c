/* The browser supplies the other case of each letter, because the C library's would depend on the application's
 * locale. A masked name is searched as masked, or the filter could be used to guess its password. */
#include "features/jobs/name_filter.h"

#include "base/url_shown.h"
#include "base/utf8.h"

#include <stdlib.h>
#include <string.h>

static int lower(char letter)
{
    return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
}

static size_t character_length(const char *text)
{
    size_t length = *text != '\0';
    while (length > 0 && ((unsigned char)text[length] & 0xc0) == 0x80) {
        length++;
    }
    return length;
}

static bool is_same(const char *shown, const char *typed)
{
    const size_t length = character_length(shown);
    const unsigned char *at = (const unsigned char *)shown;
    if (*typed == '?' && length > 0 && irx__bidi_control(at, at + length) != 0) {
        return true;
    }
    return length > 0 && length == character_length(typed) &&
           (length == 1 ? lower(*shown) == lower(*typed) : memcmp(shown, typed, length) == 0);
}

static bool begins_with(const char *name, const char *part, const char *other_case)
{
    while (*part && (is_same(name, part) || is_same(name, other_case))) {
        name += character_length(name);
        part += character_length(part);
        other_case += character_length(other_case);
    }
    return !*part;
}

bool irx__name_matches(const char *name, const char *part, const char *other_case)
{
    if (!*part) {
        return true;
    }
    const bool is_masked = irx__url_occurs_in((irx__span){name, strlen(name)});
    char *masked = is_masked ? irx__url_masked_copy(name) : nullptr;
    const char *at = !is_masked ? name : masked ? masked : "";
    while (*at && !begins_with(at, part, other_case)) {
        at += character_length(at);
    }
    const bool is_found = *at;
    free(masked);
    return is_found;
}
