/* What it takes to open an election: a URL, given or of the environment, and options that hold. */
#include "cmocka_all.h"
#include "handles.h"

#include <stdlib.h>
#include <string.h>

static void expect_refusal(const char *url, irx_options *options, int code, const char *says)
{
    irx_election *election = (irx_election *)1;
    irx_error error;
    assert_int_equal(irx_election_open(&election, url, options, &error), code);
    assert_null(election);
    assert_int_equal(error.code, code);
    if (!strstr(error.text, says)) {
        fail_msg("\"%s\" does not say \"%s\"", error.text, says);
    }
    assert_int_equal(irx_election_open(&election, url, options, NULL), code);
    irx_options_free(options);
}

/* open is the one place where a program needs to check. */
static void open_refuses_what_is_wrong(void **state)
{
    (void)state;
    expect_refusal("memory:", NULL, IRX_ECONFIG, "options");
    expect_refusal("memory:", irx_options_new(), IRX_ECONFIG, "option name is missing");
    expect_refusal("", options_of("x", NULL), IRX_ECONFIG, "url");
    expect_refusal("redis://u:secret@h:x", options_of("x", NULL), IRX_ECONFIG, "redis://***@h:x");
    expect_refusal("host:", options_of("x", NULL), IRX_ECONFIG, "host:a,b,c?self=a");
    expect_refusal("redis+cluster://h", options_of("x", "namespace", "a{}", NULL), IRX_ECONFIG,
                   "namespace \"a{}\"");
    expect_refusal("memory:", options_of("x", "heartbeat_ms", "600", NULL), IRX_ECONFIG,
                   "three heartbeats");
    expect_refusal("local:", options_of("x", "protocol", "quorum", NULL), IRX_ECONFIG,
                   "option protocol");
    expect_refusal("memory:", options_of("x", "tls_ca", "/ca.pem", NULL), IRX_ECONFIG,
                   "option tls_ca does not apply to");
    expect_refusal("redis://h", options_of("x", "tls_verify", "false", NULL), IRX_ECONFIG,
                   "option tls_verify needs TLS");
    irx_options *options = options_of("x", NULL);
    irx_options_set(options, "nme", "y");
    irx_options_set(options, "label", "");
    irx_options_set(options, "name", "good again");
    expect_refusal("memory:", options, IRX_ECONFIG, "did you mean name?");
    irx_error error;
    options = options_of("x", NULL);
    assert_int_equal(irx_election_open(NULL, "memory:", options, &error), IRX_ECONFIG);
    irx_options_free(options);
}

/* No URL: the environment's; an empty one there is an error, as is none at all. */
static void the_environment_names_the_url(void **state)
{
    (void)state;
    setenv("INTERREX_URL", "memory:environment", 1);
    irx_election *election = open_election(NULL, "x", NULL);
    irx_event *event;
    assert_int_equal(irx_election_next_event(election, &event, 0), IRX_ETIMEOUT);
    assert_null(event);
    irx_election_close(election);
    setenv("INTERREX_URL", "", 1);
    expect_refusal(NULL, options_of("x", NULL), IRX_ECONFIG, "INTERREX_URL is set but empty");
    setenv("INTERREX_URL", "redis://:secret@h:x", 1);
    expect_refusal(NULL, options_of("x", NULL), IRX_ECONFIG, "port");
    unsetenv("INTERREX_URL");
    expect_refusal(NULL, options_of("x", NULL), IRX_ECONFIG, "INTERREX_URL is not set");
}

static void the_options_are_copied(void **state)
{
    (void)state;
    irx_options *options = options_of("copied", "label", "first", NULL);
    irx_election *election;
    irx_error error;
    assert_int_equal(irx_election_open(&election, "memory:copy", options, &error), 0);
    irx_options_set(options, "label", "second");
    irx_options_free(options);
    assert_int_equal(irx_election_start(election), 0);
    await_leading(election);
    irx_status status;
    assert_int_equal(irx_election_status(election, &status), 0);
    assert_string_equal(status.leader.label, "first");
    irx_election_close(election);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(open_refuses_what_is_wrong),
        cmocka_unit_test(the_environment_names_the_url),
        cmocka_unit_test(the_options_are_copied),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
