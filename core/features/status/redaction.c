/* Copies JSON string by string. yyjson cannot read the whole, because metadata may hold an escaped lone
 * surrogate. */
#include "features/status/redaction.h"

#include "base/json.h"
#include "base/url_shown.h"

#include <stdlib.h>
#include <string.h>
#include <yyjson/yyjson.h>

/* The keys whose strings are ids, names of work, or the library's own words. A new field is private
 * until it is listed here. Problems and changes of leader are worded without private text. */
static const char *const PUBLIC_KEYS[] = {
    "bigint",   "cause", "checkCommand", "failed",  "guarantee",     "id",     "job",    "kind",
    "message",  "name",  "outcome",      "owned",   "predecessorId", "reason", "remedy", "role",
    "schedule", "state", "text",         "unowned", "withoutWork",   NULL};
/* No string within these is public, whatever its key. */
static const char *const ERROR_KEYS[] = {"lastError", "lastFailure", NULL};

static bool is_among(irx__span key, const char *const *keys)
{
    for (; *keys; keys++) {
        if (strlen(*keys) == key.length && memcmp(*keys, key.text, key.length) == 0) {
            return true;
        }
    }
    return false;
}

/* With its quotes. */
static irx__span string_at(const char *start)
{
    const char *end = start + 1;
    while (*end != '"') {
        end += *end == '\\' ? 2 : 1;
    }
    return (irx__span){start, (size_t)(end + 1 - start)};
}

static void write_masked(FILE *to, irx__span string)
{
    yyjson_doc *document = yyjson_read(string.text, string.length, 0);
    char *masked = irx__url_masked_copy(yyjson_get_str(yyjson_doc_get_root(document)));
    const char *shown = masked ? masked : "***";
    irx__json_text(to, shown, strlen(shown));
    free(masked);
    yyjson_doc_free(document);
}

void irx__redact(FILE *to, const char *json, bool details)
{
    irx__span key = {"", 0};
    size_t error_depth = 0;
    for (const char *at = json; *at;) {
        if (*at != '"') {
            error_depth += *at == '{' && (error_depth > 0 || is_among(key, ERROR_KEYS));
            error_depth -= *at == '}' && error_depth > 0;
            fputc(*at++, to);
            continue;
        }
        const irx__span string = string_at(at);
        at += string.length;
        const bool is_key = *at == ':';
        key = is_key ? (irx__span){string.text + 1, string.length - 2} : key;
        if (!details && !is_key && (error_depth > 0 || !is_among(key, PUBLIC_KEYS))) {
            fputs("null", to);
        } else if (irx__url_occurs_in(string)) {
            write_masked(to, string);
        } else {
            fwrite(string.text, 1, string.length, to);
        }
    }
}
