/* Reads what all URLs have in common: their characters and their scheme. It must never let a
 * credential into an error or a log: everything up to the last '@' is masked before a single part
 * is looked at. Which schemes there are is the registry's to say, what follows one its medium's. */
#include "base/url.h"

#include "base/error.h"
#include "base/url_shown.h"

#include <string.h>

enum {
    URL_LENGTH_MAX = 2048,
    SHOWN_MAX = 160 /* so that an error has room for the rule */
};

static int check_characters(const char *text, const irx_url *url, irx_error *error)
{
    for (const char *at = text; *at; at++) {
        unsigned char c = (unsigned char)*at;
        if (c <= ' ' || c == 0x7f) {
            return irx__error_set(error, IRX_ECONFIG,
                                  "url \"%s\": a %s must be percent-encoded (%%%02X)", url->shown,
                                  c == ' ' ? "space" : "control character", c);
        }
        if (c == '#') {
            return irx__error_set(error, IRX_ECONFIG,
                                  "url \"%s\": a '#' must be percent-encoded (%%23)", url->shown);
        }
    }
    return 0;
}

const char *irx__url_scheme(const char *text, char scheme[IRX_SCHEME_MAX + 1])
{
    const char *colon = text ? strchr(text, ':') : NULL;
    size_t length = colon ? (size_t)(colon - text) : 0;
    if (length > IRX_SCHEME_MAX) {
        length = 0;
    }
    for (size_t i = 0; i < length; i++) {
        scheme[i] = text[i] >= 'A' && text[i] <= 'Z' ? (char)(text[i] - 'A' + 'a') : text[i];
    }
    scheme[length] = '\0';
    return colon ? colon + 1 : text;
}

int irx__url_begin(const char *text, const irx__url_parameter *known, irx_url *url,
                   const char **rest, irx_error *error)
{
    memset(url, 0, sizeof *url);
    if (!text || *text == '\0') {
        return irx__error_set(
            error, IRX_ECONFIG,
            "url is empty: it must name a backend, such as redis://localhost or local:");
    }
    if (strnlen(text, URL_LENGTH_MAX + 1) > URL_LENGTH_MAX) {
        return irx__error_set(error, IRX_ECONFIG, "url is longer than %d characters",
                              URL_LENGTH_MAX);
    }
    url->doubtful = irx__url_show(text, known, url->shown, SHOWN_MAX + 1);
    int failed = check_characters(text, url, error);
    if (!failed) {
        *rest = irx__url_scheme(text, url->scheme);
    }
    return failed;
}
