/* Options: what each takes, what is refused and how, and what they mean together. */
#include "cmocka_all.h"
#include "handles.h"
#include "medium/registry.h"
#include "runtime/options.h"

#include <stdio.h>
#include <string.h>

#define LONG_129                                                                                   \
    "0123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890"  \
    "12345678901234567890123456789012345678"

static const struct {
    const char *key, *value;
} goods[] = {
    {"name", "x"},
    {"name", "two words"},
    {"name", "\xc3\xa9lection"},
    {"namespace", "a"},
    {"label", "host:1"},
    {"protocol", "lease"},
    {"takeover", "fast"},
    {"takeover", "safe"},
    {"profile", "swift"},
    {"profile", "wide"},
    {"profile", "default"},
    {"heartbeat_ms", "10"},
    {"timeout_ms", "30"},
    {"heartbeat_ms", "60000"},
    {"timeout_ms", "600000"},
    {"probe_ms", "25"},
    {"links", "host"},
    {"links", "tcp"},
    {"links", "off"},
    {"links_port", "65535"},
    {"stall_limit_ms", "0"},
    {"drain_limit_ms", "0"},
    {"candidate", "true"},
    {"priority", "-1000000"},
    {"priority", "+7"},
    {"preempt", "true"},
    {"successor", "newest"},
    {"hidden", "true"},
    {"ephemeral", "true"},
    {"start_timeout_ms", "0"},
    {"drift", "0"},
    {"candidate", "false"},
    {"drift", "0.005"},
    {"drift", "0.1"},
    {"protocol", "lease"},
    {"protocol", "quorum"},
    {"meta", ""},
    {"meta", "{\"any\": \"bytes\",\n\xff}"},
    {"drift", "0.000001"},
    {"max_members", "1"},
    {"max_members", "65536"},
    {"create_table", "false"},
    {"pulse_on_call", "false"},
    {"tls", "true"},
    {"tls_ca", "/etc/ssl/cert.pem"},
    {"tls_ca", "-----BEGIN CERTIFICATE-----\n"},
    {"tls_verify", "false"},
};

static void good_values_are_taken(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof goods / sizeof goods[0]; i++) {
        irx_options *options = irx_options_new();
        if (irx_options_set(options, goods[i].key, goods[i].value)) {
            fail_msg("%s", irx_options_error(options)->text);
        }
        assert_null(irx_options_error(options));
        irx_options_free(options);
    }
}

static const struct {
    const char *key, *value, *says;
} bads[] = {
    {"name", "", "option name has 0 bytes: it must have 1 to 128"},
    {"name", LONG_129, "option name has 129 bytes: it must have 1 to 128"},
    {"name", "a\nb", "control"},
    {"name", "a\x7f", "control"},
    {"name", "\xc2\x80", "control"},
    {"name", "\xff", "invalid UTF-8"},
    {"name", "\xc3", "invalid UTF-8"},
    {"name", "\xc0\xaf", "invalid UTF-8"},
    {"name", "\xed\xa0\x80", "invalid UTF-8"},
    {"name", "\xf4\x90\x80\x80", "invalid UTF-8"},
    {"name", NULL, "option name has no value"},
    {"namespace", "", "option namespace"},
    {"label", "", "option label"},
    {"protocol", "raft", "option protocol is \"raft\": it must be lease or quorum"},
    {"protocol", "", "option protocol is empty: it must be lease or quorum"},
    {"takeover", "Fast", "fast or safe"},
    {"profile", "slow", "it must be default, swift, wide, steady or fast"},
    {"heartbeat_ms", "9", "option heartbeat_ms is \"9\": it must be from 10 ms to 60 s"},
    {"heartbeat_ms", "60001", "it must be from 10 ms to 60 s"},
    {"heartbeat_ms", "300ms", "it must be a whole number of milliseconds, from 10 ms to 60 s"},
    {"heartbeat_ms", "-300", "it must be from 10 ms to 60 s"},
    {"heartbeat_ms", "3e2", "whole number"},
    {"heartbeat_ms", "", "whole number"},
    {"heartbeat_ms", "3 00", "whole number"},
    {"heartbeat_ms", "99999999999999999999999", "it must be from 10 ms to 60 s"},
    {"timeout_ms", "600001", "it must be from 30 ms to 10 min"},
    {"probe_ms", "4", "it must be from 5 ms to 60 s"},
    {"drain_limit_ms", "3600001", "it must be from 0 to 1 h"},
    {"start_timeout_ms", "86400001", "it must be from 0 to 24 h"},
    {"candidate", "yes", "true or false"},
    {"candidate", "1", "true or false"},
    {"priority", "1000001", "it must be a whole number from -1000000 to 1000000"},
    {"priority", "1.5", "whole number"},
    {"priority", "-", "whole number"},
    {"priority", "--1", "whole number"},
    {"priority", "-99999999999999999999999", "whole number"},
    {"successor", "youngest", "it must be oldest or newest"},
    {"drift", "0.2", "0 to 0.1"},
    {"drift", "1", "0 to 0.1"},
    {"drift", ".005", "0 to 0.1"},
    {"drift", "0.", "0 to 0.1"},
    {"drift", "0,005", "0 to 0.1"},
    {"drift", "0.0000001", "at most 6 decimals"},
    {"drift", "0.00a", "0 to 0.1"},
    {"max_members", "0", "it must be a whole number from 1 to 65536"},
    {"create_table", "no", "true or false"},
    {"pulse_on_call", "never", "true or false"},
    {"tls_key", "", "option tls_key has 0 bytes: it must be PEM text or the path of a file"},
    {"heartbeat", "300", "did you mean heartbeat_ms?"},
    {"hartbeat_ms", "300", "did you mean heartbeat_ms?"},
    {"timeoutMs", "300", "did you mean timeout_ms?"},
    {"Name", "x", "did you mean name?"},
    {"nmespace", "x", "did you mean namespace?"},
    {"completely_unrelated", "x", "unknown option \"completely_unrelated\""},
    {"", "x", "unknown option \"\""},
    {NULL, "x", "needs a key"},
};

static void bad_values_are_refused_by_name(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof bads / sizeof bads[0]; i++) {
        irx_options *options = irx_options_new();
        assert_int_equal(irx_options_set(options, bads[i].key, bads[i].value), IRX_ECONFIG);
        const irx_error *error = irx_options_error(options);
        assert_non_null(error);
        assert_int_equal(error->code, IRX_ECONFIG);
        if (!strstr(error->text, bads[i].says)) {
            fail_msg("\"%s\" does not say \"%s\"", error->text, bads[i].says);
        }
        irx_options_free(options);
    }
    assert_int_equal(irx_options_set(NULL, "name", "x"), IRX_ECONFIG);
    irx_options_free(NULL);
}

/* A binding that calls options otherwise says a refusal anew from its parts. */
static void a_refusal_has_parts(void **state)
{
    (void)state;
    static const struct {
        const char *key, *value, *told, *rule;
    } refusals[] = {
        {"heartbeat_ms", "9", "9", "it must be from 10 ms to 60 s"},
        {"protocol", "", "", "is empty: it must be lease or quorum"},
        {"label", "a\nb", "", "has a control character"},
        {"name", NULL, "", "has no value"},
    };
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        irx_options *options = irx_options_new();
        irx_options_set(options, refusals[i].key, refusals[i].value);
        const irx_error *error = irx_options_error(options);
        assert_string_equal(error->option, refusals[i].key);
        assert_string_equal(error->value, refusals[i].told);
        assert_ptr_equal(strstr(error->text, refusals[i].rule), error->text + error->rule);
        irx_options_free(options);
    }
    irx_options *options = options_of("x", "heartbeat_ms", "600", NULL);
    irx_engine_options engine;
    irx_error error;
    irx__options_resolve(&options->settings, &irx__medium_memory, &engine, &error);
    assert_string_equal(error.option, "timeout_ms");
    assert_string_equal(error.value, "1500");
    assert_string_equal(error.text + error.rule,
                        "it is unsafe: it must be at least three heartbeats");
    irx_options_free(options);
}

/* What is told of an option is what it takes: its default, its bounds, its words, and no more. */
static void the_list_tells_what_is_taken(void **state)
{
    (void)state;
    size_t count = 0;
    for (const irx_option *option; (option = irx_option_at(count)); count++) {
        irx_options *options = irx_options_new();
        bool time = option->kind == IRX_OPTION_MILLISECONDS;
        char text[32];
        assert_true(strlen(option->meaning) > 10);
        assert_int_equal(strncmp(option->key, option->name, strlen(option->name)), 0);
        assert_string_equal(option->key + strlen(option->name), time ? "_ms" : "");
        if (option->default_value) {
            assert_int_equal(irx_options_set(options, option->key, option->default_value), 0);
        }
        for (size_t i = 0; irx_option_word(option, i); i++) {
            assert_int_equal(option->kind, IRX_OPTION_WORD);
            assert_int_equal(irx_options_set(options, option->key, irx_option_word(option, i)), 0);
        }
        if (time || option->kind == IRX_OPTION_COUNT) {
            for (int beyond = -1; beyond <= 1; beyond++) {
                int64_t bound = beyond < 0 ? option->least : option->most;
                snprintf(text, sizeof text, "%lld", (long long)(bound + beyond));
                assert_int_equal(irx_options_set(options, option->key, text),
                                 beyond == 0 ? 0 : IRX_ECONFIG);
            }
        }
        irx_options_free(options);
    }
    assert_int_equal(count, 33);
}

static void a_name_is_known_in_any_spelling(void **state)
{
    (void)state;
    static const char *const known[] = {"name", "stallLimit", "timeout", "startTimeout"};
    static const struct {
        const char *word;
        size_t nearest;
    } words[] = {
        {"nmae", 0},
        {"Name", 0},
        {"stall_limit_ms", 1},
        {"stalLimit", 1},
        {"timeoutMillis", 2},
        {"start-timeout", 3},
        {"timeuot", 2},
        {"", 4},
        {"ms", 4},
        {"limit", 4},
        {"nom", 4},
        {LONG_129, 4},
    };
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        assert_int_equal(irx_nearest_name(words[i].word, known, 4), words[i].nearest);
    }
    assert_int_equal(irx_nearest_name("name", known, 0), 0);
}

static void an_unrelated_key_gets_no_suggestion(void **state)
{
    (void)state;
    irx_options *options = irx_options_new();
    irx_options_set(options, "zzzzzzzzzz", "x");
    assert_null(strstr(irx_options_error(options)->text, "did you mean"));
    irx_options_free(options);
}

static void expect_times(const char *first, const char *first_value, const char *second,
                         const char *second_value, int64_t heartbeat_ms, int64_t timeout_ms)
{
    irx_options *options = options_of("x", first, first_value, NULL);
    if (second) {
        assert_int_equal(irx_options_set(options, second, second_value), 0);
    }
    irx_engine_options engine;
    irx_error error;
    if (irx__options_resolve(&options->settings, &irx__medium_memory, &engine, &error)) {
        fail_msg("%s", error.text);
    }
    assert_int_equal(engine.heartbeat_ns, heartbeat_ms * 1000000);
    assert_int_equal(engine.timeout_ns, timeout_ms * 1000000);
    irx_options_free(options);
}

/* An explicit number wins over the profile, whichever was said first. */
static void profile_fills_what_is_not_said(void **state)
{
    (void)state;
    expect_times("candidate", "true", NULL, NULL, 300, 1500);
    expect_times("profile", "swift", NULL, NULL, 50, 250);
    expect_times("profile", "wide", NULL, NULL, 1000, 6000);
    expect_times("profile", "swift", "timeout_ms", "400", 50, 400);
    expect_times("timeout_ms", "400", "profile", "swift", 50, 400);
    expect_times("heartbeat_ms", "70", "profile", "swift", 70, 250);
}

static void the_medium_chooses_the_takeover(void **state)
{
    (void)state;
    irx_options *options = options_of("x", NULL);
    irx_engine_options engine;
    irx_error error;
    assert_int_equal(irx__options_resolve(&options->settings, &irx__medium_memory, &engine, &error),
                     0);
    assert_int_equal(engine.takeover, IRX_TAKEOVER_FAST);
    assert_true(engine.has_presence);
    irx_medium_class blind = irx__medium_memory;
    blind.has_presence = false;
    assert_int_equal(irx__options_resolve(&options->settings, &blind, &engine, &error), 0);
    assert_int_equal(engine.takeover, IRX_TAKEOVER_SAFE);
    assert_int_equal(irx_options_set(options, "takeover", "fast"), 0);
    assert_int_equal(irx__options_resolve(&options->settings, &blind, &engine, &error),
                     IRX_ECONFIG);
    assert_non_null(strstr(error.text, "option takeover"));
    irx_options_free(options);
}

/* Quorum is asked for, never fallen back from. */
static void quorum_needs_a_medium_that_has_it(void **state)
{
    (void)state;
    irx_options *options = options_of("x", NULL);
    irx_engine_options engine;
    irx_error error;
    irx_medium_class plain = irx__medium_memory, able = irx__medium_memory;
    plain.has_quorum = false;
    able.has_quorum = true;
    assert_int_equal(irx__options_resolve(&options->settings, &able, &engine, &error), 0);
    assert_int_equal(engine.protocol, IRX_PROTOCOL_LEASE);
    assert_int_equal(irx_options_set(options, "protocol", "quorum"), 0);
    assert_int_equal(irx__options_resolve(&options->settings, &plain, &engine, &error),
                     IRX_ECONFIG);
    assert_non_null(strstr(error.text, "option protocol is \"quorum\""));
    assert_non_null(strstr(error.text, "memory:"));
    assert_int_equal(irx__options_resolve(&options->settings, &able, &engine, &error), 0);
    assert_int_equal(engine.protocol, IRX_PROTOCOL_QUORUM);
    irx_options_free(options);
}

static void meta_is_bounded(void **state)
{
    (void)state;
    char meta[IRX_OWN_META_MAX + 2];
    memset(meta, 'm', sizeof meta);
    meta[IRX_OWN_META_MAX + 1] = '\0';
    irx_options *options = options_of("x", NULL);
    assert_int_equal(irx_options_set(options, "meta", meta), IRX_ECONFIG);
    assert_non_null(strstr(irx_options_error(options)->text,
                           "option meta has 3073 bytes: it must have 0 to 3072"));
    irx_options_free(options);
    meta[IRX_OWN_META_MAX] = '\0';
    options = options_of("x", "meta", meta, NULL);
    assert_string_equal(options->settings.meta, meta);
    irx_options_free(options);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(good_values_are_taken),
        cmocka_unit_test(bad_values_are_refused_by_name),
        cmocka_unit_test(a_refusal_has_parts),
        cmocka_unit_test(the_list_tells_what_is_taken),
        cmocka_unit_test(a_name_is_known_in_any_spelling),
        cmocka_unit_test(an_unrelated_key_gets_no_suggestion),
        cmocka_unit_test(profile_fills_what_is_not_said),
        cmocka_unit_test(the_medium_chooses_the_takeover),
        cmocka_unit_test(quorum_needs_a_medium_that_has_it),
        cmocka_unit_test(meta_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
