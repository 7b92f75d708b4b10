/* Decides what is a character of UTF-8. It must never read at `end`, where a text may be over. */
#include "base/utf8.h"

#include <stdbool.h>
#include <string.h>

size_t irx__utf8_length(const unsigned char *at, const unsigned char *end)
{
    if (at[0] < 0x80) {
        return 1;
    }
    size_t length = at[0] >= 0xf0 ? 4 : at[0] >= 0xe0 ? 3 : 2;
    if (at[0] < 0xc2 || at[0] > 0xf4 || (size_t)(end - at) < length) {
        return 0;
    }
    for (size_t i = 1; i < length; i++) {
        if ((at[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    bool overlong = (at[0] == 0xe0 && at[1] < 0xa0) || (at[0] == 0xf0 && at[1] < 0x90);
    bool surrogate = at[0] == 0xed && at[1] > 0x9f;
    bool beyond = at[0] == 0xf4 && at[1] > 0x8f;
    return overlong || surrogate || beyond ? 0 : length;
}

size_t irx__printable_length(const unsigned char *at, const unsigned char *end)
{
    const size_t length = irx__utf8_length(at, end);
    const bool control =
        at[0] < ' ' || at[0] == 0x7f || (length == 2 && at[0] == 0xc2 && at[1] < 0xa0);
    return control ? 0 : length;
}

unsigned irx__bidi_control(const unsigned char *at, const unsigned char *end)
{
    if (at[0] != 0xe2 || irx__utf8_length(at, end) == 0) {
        return 0;
    }
    const unsigned code = 0x2000U | (at[1] & 0x3fU) << 6 | (at[2] & 0x3fU);
    return (code >= 0x202a && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069) ? code : 0;
}

bool irx__is_printable(const char *text, size_t length)
{
    const unsigned char *at = (const unsigned char *)text, *end = at + length;
    for (size_t taken = 1; at < end && taken > 0; at += taken) {
        taken = irx__printable_length(at, end);
    }
    return at == end;
}

void irx__make_printable(char *text)
{
    unsigned char *at = (unsigned char *)text, *end = at + strlen(text);
    while (at < end) {
        const size_t length = irx__printable_length(at, end);
        if (length == 0) {
            *at++ = '?';
        }
        at += length;
    }
}
