/* Decides what surrounds a setting and what belongs to it. `docker run --env-file` keeps quotes and
 * trailing spaces, a mounted secret ends with a line break, and Windows editors add a byte order mark.
 * Its diagnoses must never quote the text, which may be a secret. */
#include "base/setting.h"

#include "interrex.h"

#include <string.h>

enum { PASSWORD_MAX = 2048 };

static const char BOM[] = "\xef\xbb\xbf";
static const char *const SPACES[] = {" ", "\t", "\r", "\n", "\v", "\f", NULL};
static const char *const BREAKS[] = {"\r", "\n", NULL};
static const char *const ESCAPED_BREAKS[] = {"\\r", "\\n", NULL};
static const char *const QUOTES[] = {"\"", "'", NULL};

static bool begins(irx__span text, const char *part)
{
    return text.length >= strlen(part) && memcmp(text.text, part, strlen(part)) == 0;
}

static bool take_first(irx__span *text, const char *part)
{
    bool there = begins(*text, part);
    if (there) {
        *text = (irx__span){text->text + strlen(part), text->length - strlen(part)};
    }
    return there;
}

static bool take_last(irx__span *text, const char *part)
{
    size_t length = strlen(part);
    bool there =
        text->length >= length && memcmp(text->text + text->length - length, part, length) == 0;
    text->length -= there ? length : 0;
    return there;
}

/* Takes one of `parts` off either end. */
static bool take_any(irx__span *text, const char *const *parts)
{
    for (; *parts; parts++) {
        if (take_first(text, *parts) || take_last(text, *parts)) {
            return true;
        }
    }
    return false;
}

static bool take_quotes(irx__span *text)
{
    for (const char *const *quote = QUOTES; *quote; quote++) {
        irx__span inner = *text;
        if (take_first(&inner, *quote) && take_last(&inner, *quote)) {
            *text = inner;
            return true;
        }
    }
    return false;
}

/* Outside quotes, a backslash and an n may end a path or a password. */
static irx__span unspaced(irx__span text, bool is_quoted)
{
    while (take_first(&text, BOM) || take_any(&text, SPACES) ||
           (is_quoted && take_any(&text, ESCAPED_BREAKS))) {
        continue;
    }
    return text;
}

irx__span irx__setting_value(const char *text)
{
    const irx__span value = unspaced((irx__span){text, strlen(text)}, false);
    irx__span inner = value;
    if (!take_quotes(&inner)) {
        return value;
    }
    inner = unspaced(inner, true);
    /* Nested quotes all stay, or a binding and then the core would each take a pair. */
    return take_quotes(&inner) ? value : inner;
}

irx__span irx__setting_line(const char *text)
{
    irx__span line = {text, strlen(text)};
    while (take_any(&line, BREAKS)) {
        continue;
    }
    return line;
}

const char *irx_setting_trim(const char *text, bool is_name, size_t *length)
{
    irx__span trimmed = is_name ? irx__setting_line(text) : irx__setting_value(text);
    *length = trimmed.length;
    return trimmed.text;
}

static bool is_variable(irx__span text)
{
    return (begins(text, "${") && take_last(&text, "}")) ||
           (begins(text, "$(") && take_last(&text, ")"));
}

const char *irx__setting_oddity(irx__span text)
{
    return begins(text, BOM)         ? "begins with a byte order mark"
           : take_any(&text, BREAKS) ? "begins or ends with a line break"
           : take_any(&text, SPACES) ? "begins or ends with whitespace"
           : take_quotes(&text)      ? "is enclosed in quotes"
           : is_variable(text)       ? "looks like a variable that was not expanded"
                                     : NULL;
}

const char *irx__setting_password_oddity(const char *url)
{
    const char *slashes = strstr(url, "://"), *end = strrchr(url, '@');
    const char *colon = slashes ? strchr(slashes + 3, ':') : NULL;
    if (!colon || !end) {
        return NULL;
    }
    char password[PASSWORD_MAX];
    size_t length = 0;
    for (const char *at = colon + 1; at < end && length < sizeof password; at++) {
        int byte = *at == '%' ? irx__hex_byte(at + 1) : -1;
        password[length++] = (char)(byte < 0 ? *at : byte);
        at += byte < 0 ? 0 : 2;
    }
    return irx__setting_oddity((irx__span){password, length});
}

const char *irx__setting_damage(const char *value)
{
    const char *comment = strstr(value, " #");
    size_t name = strspn(value, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
    if (comment && !strchr(comment, '@')) { /* else it may be part of a password */
        return "is followed by a comment: put the comment on a line of its own";
    }
    if (*value && strchr("\"'`\\", *value)) {
        return "is wrongly quoted: use no quotes, or one pair of single or double quotes";
    }
    if (*value == '$') {
        return "is a variable that was not expanded";
    }
    if (name > 0 && value[name] == '=') {
        return "begins with the name of a variable and '=': give the value alone";
    }
    return NULL;
}
