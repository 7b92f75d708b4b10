/* Reads the query of a URL by its medium's table. Decides which parameters are refused whatever
 * they mean: unknown ones, empty ones and those that stand twice. It must never show what may be a
 * piece of a credential: where an '@' follows, what looks like a parameter may be one. */
#include "base/url_query.h"

#include "base/error.h"
#include "base/url_parts.h"
#include "interrex.h"

#include <string.h>

enum { NAME_MAX_SHOWN = 64, KNOWN_MAX = 128 };

static irx__span name_of(irx__span parameter)
{
    const char *equals = memchr(parameter.text, '=', parameter.length);
    return (irx__span){parameter.text,
                       equals ? (size_t)(equals - parameter.text) : parameter.length};
}

const irx__url_parameter *irx__url_parameter_of(const irx__url_parameter *known, irx__span name)
{
    for (; known && known->name; known++) {
        if (irx__span_is(name, known->name)) {
            return known;
        }
    }
    return NULL;
}

int irx__url_refuse(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                    void *target, irx_error *error)
{
    (void)value;
    (void)target;
    return irx__error_set(error, IRX_ECONFIG, "url \"%s\": the query parameter %s %s", url->shown,
                          parameter->name, parameter->detail);
}

static int refuse_unknown(const irx_url *url, irx__span name, const irx__url_parameter *known,
                          irx_error *error)
{
    const char *names[KNOWN_MAX] = {NULL};
    char word[NAME_MAX_SHOWN + 1];
    size_t count = 0;
    size_t length = name.length < NAME_MAX_SHOWN ? name.length : NAME_MAX_SHOWN;
    memcpy(word, name.text, length);
    word[length] = '\0';
    for (; known && known->name && count < KNOWN_MAX; known++) {
        names[count++] = known->name;
    }
    size_t nearest = irx_nearest_name(word, names, count);
    if (url->doubtful) {
        memcpy(word, "***", sizeof "***");
    }
    if (nearest < count) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": unknown query parameter \"%s\"; did you mean %s?",
                              url->shown, word, names[nearest]);
    }
    return irx__error_set(error, IRX_ECONFIG,
                          "url \"%s\": unknown query parameter \"%s\"; settings are given as "
                          "options%s",
                          url->shown, word,
                          count > 0 ? ", and docs/reference/urls.md lists the parameters of URLs"
                                    : "");
}

/* The secret parameter that precedes `name`, of whose value `name` may be a piece; or null. */
static const irx__url_parameter *secret_before(const char *query, irx__span name,
                                               const irx__url_parameter *known)
{
    const irx__url_parameter *found = NULL;
    for (const char *at = query + 1; at < name.text; at += strcspn(at, "&") + 1) {
        irx__span other = {at, strcspn(at, "&")};
        found = irx__url_holds_secret(other) ? irx__url_parameter_of(known, name_of(other)) : found;
    }
    return found;
}

static bool stands_before(const char *query, irx__span name)
{
    for (const char *at = query; at < name.text;) {
        at++; /* the '?' or '&' */
        size_t length = strcspn(at, "&");
        irx__span other = name_of((irx__span){at, length});
        if (at < name.text && other.length == name.length &&
            memcmp(other.text, name.text, name.length) == 0) {
            return true;
        }
        at += length;
    }
    return false;
}

static int read_parameter(const irx_url *url, const char *query, irx__span parameter,
                          const irx__url_parameter *known, void *target, irx_error *error)
{
    irx__span name = name_of(parameter);
    const irx__url_parameter *row = irx__url_parameter_of(known, name);
    bool holds_anything = row && row->take && !row->plain;
    if (!holds_anything &&
        memchr(parameter.text, '@', row ? parameter.length : strlen(parameter.text))) {
        return irx__url_misplaced_at(url, error);
    }
    const irx__url_parameter *secret = row ? NULL : secret_before(query, name, known);
    if (secret) {
        return irx__error_set(
            error, IRX_ECONFIG,
            "url \"%s\": an unknown query parameter follows %s: correct its name, "
            "or write %%26 for an '&' in the %s",
            url->shown, secret->name, secret->name);
    }
    if (!row) {
        return refuse_unknown(url, name, known, error);
    }
    if (!row->take) {
        return 0;
    }
    if (parameter.length <= name.length + 1 || stands_before(query, name)) {
        return irx__error_set(error, IRX_ECONFIG, "url \"%s\": the query parameter %s %s",
                              url->shown, row->name,
                              parameter.length <= name.length + 1 ? "is empty" : "is given twice");
    }
    irx__span value = {name.text + name.length + 1, parameter.length - name.length - 1};
    const char *mark = row->plain ? memchr(value.text, '?', value.length) : NULL;
    if (mark && mark[strcspn(mark, "=&")] == '=') {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": a second '?' follows %s: join parameters with '&'",
                              url->shown, row->name);
    }
    return row->take(url, row, value, target, error);
}

int irx__url_read_query(const irx_url *url, const char *query, const irx__url_parameter *known,
                        void *target, irx_error *error)
{
    int failed = 0;
    for (const char *at = query; *at && !failed;) {
        at++; /* the '?' or '&' */
        size_t length = strcspn(at, "&");
        if (length > 0) {
            failed = read_parameter(url, query, (irx__span){at, length}, known, target, error);
        }
        at += length;
    }
    return failed;
}

bool irx__url_query_has(const char *query, const char *name)
{
    irx__span rest = {query + (*query == '?'), strlen(query) - (*query == '?')}, parameter;
    while (rest.length > 0) {
        irx__span_cut(&rest, '&', &parameter);
        if (irx__span_is(name_of(parameter), name) && parameter.length > strlen(name) + 1) {
            return true;
        }
    }
    return false;
}

int irx__url_split_query(const irx_url *url, const char *rest, irx__span *before,
                         const irx__url_parameter *known, void *target, irx_error *error)
{
    size_t length = strcspn(rest, "?");
    *before = (irx__span){rest, length};
    if (strchr(rest + length, '@')) {
        return irx__url_misplaced_at(url, error);
    }
    return irx__url_read_query(url, rest + length, known, target, error);
}
