/* Options, URLs and PEM text as env files and mounted secrets deliver them. */
#include "base/pem.h"
#include "cmocka_all.h"
#include "handles.h"
#include "medium/registry.h"
#include "runtime/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof(array)[0])
#define BOM "\xef\xbb\xbf"
#define LINE "MIIBn/rtMIIBn/rtMIIBn/rtMIIBn/rtMIIBn/rtMIIBn/rtMIIBn/rtMIIBn/rt"
#define PEM(gap) "-----BEGIN X509 CRL-----" gap LINE gap "nQ==" gap "-----END X509 CRL-----" gap

static const struct {
    const char *before, *after;
} wrappings[] = {{"", "\n"},   {BOM, "\r\n"}, {" \t", " "},
                 {"\"", "\""}, {"'", "'"},    {BOM "\" ", "\\n\"\r"}};

static const char *wrap(size_t i, const char *value)
{
    static char text[256];
    snprintf(text, sizeof text, "%s%s%s", wrappings[i].before, value, wrappings[i].after);
    return text;
}

static void every_option_with_a_default_is_read_inside_its_wrapping(void **state)
{
    (void)state;
    const irx_option *option;
    for (size_t row = 0; (option = irx_option_at(row)); row++) {
        if (!option->default_value || option->kind == IRX_OPTION_TEXT) {
            continue;
        }
        bool is_true = strcmp(option->default_value, "true") == 0;
        const char *value = option->kind != IRX_OPTION_FLAG ? option->default_value
                            : is_true                       ? "False"
                                                            : "TRUE";
        for (size_t i = 0; i < COUNT(wrappings); i++) {
            irx_options *plain = irx_options_new(), *wrapped = irx_options_new();
            assert_int_equal(irx_options_set(plain, option->key, value), 0);
            assert_int_equal(irx_options_set(wrapped, option->key, wrap(i, value)), 0);
            assert_memory_equal(&plain->settings, &wrapped->settings, sizeof plain->settings);
            irx_options_free(plain);
            irx_options_free(wrapped);
        }
    }
}

static void names_lose_line_breaks_alone(void **state)
{
    (void)state;
    irx_options *options =
        options_of("\"billing\" \r\n", "tls_server_name", "'db'\n", "candidate", "False\n", NULL);
    assert_string_equal(options->settings.name, "\"billing\" ");
    assert_string_equal(options->settings.access.tls_server_name, "db");
    assert_false(options->settings.candidate);
    irx_options_free(options);
}

static void a_refusal_shows_no_url_and_no_key(void **state)
{
    (void)state;
    static const char *const keys[] = {"timeout_ms", "candidate", "protocol", "drift"};
    for (size_t i = 0; i < 2 * COUNT(keys); i++) {
        irx_options *options = irx_options_new();
        const char *value = i % 2 ? PEM("\n") : "redis://:MIIB@db";
        assert_int_equal(irx_options_set(options, keys[i / 2], value), IRX_ECONFIG);
        assert_null(strstr(irx_options_error(options)->text, "MIIB"));
        irx_options_free(options);
    }
}

static void urls_are_read_inside_their_wrapping(void **state)
{
    (void)state;
    static const char *const urls[] = {"redis://u:p@db:7/1", "postgres://u:p@db/app", "etcd://a,b",
                                       "local:///run/x", "host:a,b,c?self=a"};
    static irx_url plain, wrapped;
    for (size_t u = 0; u < COUNT(urls); u++) {
        assert_int_equal(irx__medium_read_url(urls[u], &plain, NULL, NULL), 0);
        for (size_t i = 0; i < COUNT(wrappings); i++) {
            assert_int_equal(irx__medium_read_url(wrap(i, urls[u]), &wrapped, NULL, NULL), 0);
            assert_memory_equal(&plain, &wrapped, sizeof plain);
        }
    }
}

static void a_damaged_url_is_refused_by_cause(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"\"redis://:s3cret@db", "wrongly quoted"},
        {"`redis://:s3cret@db`", "wrongly quoted"},
        {"\\\"redis://:s3cret@db\\\"", "wrongly quoted"},
        {"'\"redis://:s3cret@db\"'", "wrongly quoted"},
        {"\"redis://:s3cret@db\" # staging", "followed by a comment"},
        {"redis://:s3cret@db # staging", "followed by a comment"},
        {"redis://:s3cret #1@db", "percent-encoded"},
        {"${REDIS_URL}", "not expanded"},
        {"REDIS_URL=redis://:s3cret@db", "name of a variable"},
        {"\"\"\n", "is empty"},
    };
    static irx_url url;
    for (size_t i = 0; i < COUNT(cases); i++) {
        irx_error error;
        assert_int_equal(irx__medium_read_url(cases[i][0], &url, NULL, &error), IRX_ECONFIG);
        if (!strstr(error.text, cases[i][1]) || strstr(error.text, "s3cret")) {
            fail_msg("%s", error.text);
        }
    }
}

static void pem_gets_its_lines_back(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {PEM("\n"), PEM("\n")},
        {BOM PEM("\r\n"), PEM("\n")},
        {"\"" PEM("\\n") "\"", PEM("\n")},
        {PEM("\\\\r\\\\n"), PEM("\n")},
        {PEM("\\\n"), PEM("\n")},
        {"  " PEM("\n  "), PEM("\n")},
        {PEM(" ") PEM(""), PEM("\n") PEM("\n")},
        {"# one\\n" PEM("\\n") "# two\n" PEM("\n"), PEM("\n") PEM("\n")},
        {"# " PEM("\n") PEM("\n"), PEM("\n")},
        {PEM("\n") "-----BEGIN X509 CRL-----\n" LINE, PEM("\n")},
        {"-----BEGIN A-----\nDEK-Info: x\n\nMIIB\n-----END A-----",
         "-----BEGIN A-----\nDEK-Info: x\n\nMIIB\n-----END A-----\n"},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        char *text = strdup(cases[i][0]);
        assert_int_equal(irx__pem_restore("tls_ca", &text, NULL), 0);
        assert_string_equal(text, cases[i][1]);
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_option_with_a_default_is_read_inside_its_wrapping),
        cmocka_unit_test(names_lose_line_breaks_alone),
        cmocka_unit_test(a_refusal_shows_no_url_and_no_key),
        cmocka_unit_test(urls_are_read_inside_their_wrapping),
        cmocka_unit_test(a_damaged_url_is_refused_by_cause),
        cmocka_unit_test(pem_gets_its_lines_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
