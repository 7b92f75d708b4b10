/* Who may connect to a PostgreSQL server, and by which way: against real servers, and where there
 * is none. */
#include "postgres_client.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Would break: that anybody gets in at all, by either kind of socket. */
static void by_tcp_and_by_a_unix_socket(void **state)
{
    (void)state;
    const char *ways[] = {postgres_server_url(server), postgres_server_socket_url(server)};
    for (int i = 0; i < 2; i++) {
        client *k = client_up(ways[i]);
        assert_string_equal(
            client_do(k, 1, "SELECT $1 || current_setting('application_name')", "I am "),
            "I am interrex");
        assert_true(k->c.server_version >= 120000);
        client_do(k, 2, "SELECT pg_backend_pid()", NULL);
        assert_int_equal(atoi(k->cell), k->c.backend);
        client_free(k);
    }
}

/* Would break: that a name needs no numeric address, and that one address which refuses (::1 here)
 * leads to the next. */
static void a_name_is_looked_up(void **state)
{
    (void)state;
    client *k = client_up(client_uri("localhost:%d", ""));
    assert_string_equal(client_say(k, "SELECT 1"), "1");
    client_free(k);
}

/* Would break: an error that says what is wrong and what helps, and never the password. */
static void refusals_say_what_helps(void **state)
{
    (void)state;
    char text[256];
    snprintf(text, sizeof text, "postgres://postgres@127.0.0.1:%d/nowhere",
             postgres_server_port(server));
    client_refused(text, IRX_ECONFIG, "create it");
    snprintf(text, sizeof text, "postgres://nobody:s3cret@127.0.0.1:%d/postgres",
             postgres_server_port(server));
    client_refused(text, IRX_EAUTH, "the user does not exist");
    fake f = {0};
    fake_listen(&f);
    close(f.fd);
    client_refused(fake_uri(&f), IRX_EUNREACHABLE, "refused");
    client_refused("postgres://u:s3cret@no-such-host.invalid/d", IRX_EUNREACHABLE,
                   "no-such-host.invalid");
    client_refused("postgres://u:s3cret@/d?host=/no/such/directory", IRX_EUNREACHABLE, "directory");
    client_refused(client_uri("127.0.0.1:%d", "?sslmode=require"), IRX_EUNREACHABLE, "SSL");
    static const char *const options[] = {"-c%20no_such_setting%3D1", "-c%20statement_timeout%3Dx",
                                          "-Q"};
    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
        snprintf(text, sizeof text, "?options=%s", options[i]);
        client_refused(client_uri("127.0.0.1:%d", text), IRX_ECONFIG, "options=");
    }
}

/* Would break: that a URI which libpq can't read is refused when it is opened, without a word of
 * what it quotes. */
static void a_bad_uri_is_a_bad_option(void **state)
{
    (void)state;
    const char *bad[] = {"postgres://u:s3cret@h/d?s3cret=1",
                         "postgres://u:s3cret@[::1/d",
                         "postgres://u:s3cret%zz@h/d",
                         "postgres://u:s3cret@h:99999/d",
                         "postgres://u:s3cret@h,g/d?hostaddr=::1",
                         "postgres://u:s3cret@h:s3cret/d",
                         "postgres://u:s3cret@h/d?s3cret"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        client k;
        irx_error error = {0};
        assert_int_equal(client_place(&k, bad[i], &error), IRX_ECONFIG);
        assert_int_equal(error.code, IRX_ECONFIG);
        const char *rule = strstr(error.text, ": ");
        assert_non_null(rule);
        if (strstr(rule, "s3cret") || strstr(error.text, "u:s3cret")) {
            fail_msg("%s", error.text);
        }
    }
}

/* Would break: a setting that no server will ever mend, tried again for ever. */
static void a_bad_setting_is_refused_before_any_attempt(void **state)
{
    static const char *const bad[][2] = {
        {"sslmode=loud", "invalid sslmode value: \"loud\""},
        {"sslmode=verify-full&sslrootcert=/no/such.pem", "sslrootcert /no/such.pem: No such file"},
        {"target_session_attrs=any-at-all", "target_session_attrs"},
        {"channel_binding=maybe", "channel_binding"},
        {"gssencmode=maybe", "gssencmode"},
        {"ssl_min_protocol_version=TLSv9", "ssl_min_protocol_version"},
        {"ssl_min_protocol_version=TLSv1.3&ssl_max_protocol_version=TLSv1.2", "range"},
        {"hostaddr=localhost", "hostaddr must be a numeric address"},
        {"service=nobodys", "\"nobodys\" not found"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        char text[256];
        client k;
        irx_error error = {0};
        snprintf(text, sizeof text, "postgres://u:s3cret@h/d?%s", bad[i][0]);
        assert_int_equal(client_place(&k, text, &error), IRX_ECONFIG);
        if (!strstr(error.text, bad[i][1]) || strstr(error.text, "s3cret")) {
            fail_msg("%s: \"%s\" does not say \"%s\"", bad[i][0], error.text, bad[i][1]);
        }
    }
}

/* What a newer libpq knows, and this one does not, is named. */
static void a_parameter_that_libpq_is_too_old_for(void **state)
{
    client k;
    irx_error error = {0};
    (void)state;
    if (atoi(irx__libpq_version()) >= 17) {
        skip();
    }
    assert_int_equal(
        client_place(&k, "postgres://h/d?sslmode=require&sslnegotiation=direct", &error),
        IRX_ECONFIG);
    assert_non_null(strstr(error.text, "is too old for sslnegotiation"));
}

/* What libpq is told of a keyword. */
static const char *told(const irx__pg_parameters *parameters, const char *keyword)
{
    const char *value = NULL;
    for (size_t i = 0; i < parameters->count; i++) {
        if (strcmp(parameters->keywords[i], keyword) == 0) {
            value = parameters->values[i];
        }
    }
    return value;
}

/* Would break: an answer that libpq has decrypted already, and that no event of the loop tells of:
 * encryption by GSS is never used, and whoever asks for nothing else is told so. */
static void encryption_by_gss_is_not_used(void **state)
{
    static const struct {
        const char *in_url;
        const char *in_environment;
        const char *told; /* null: refused */
    } cases[] = {
        {"", NULL, "disable"},
        {"?gssencmode=prefer", NULL, "disable"},
        {"", "prefer", "disable"},
        {"?gssencmode=disable", "require", "disable"},
        {"?gssencmode=require", NULL, NULL},
        {"", "require", NULL},
        {"?service=any", "require", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        client k;
        irx_error error = {0};
        irx__pg_parameters parameters;
        char url[128];
        if (cases[i].in_environment) {
            setenv("PGGSSENCMODE", cases[i].in_environment, 1);
        }
        snprintf(url, sizeof url, "postgres://u@127.0.0.1/d%s", cases[i].in_url);
        int code = client_place(&k, url, &error);
        unsetenv("PGGSSENCMODE");
        if (code != (cases[i].told ? 0 : IRX_ECONFIG)) {
            fail_msg("case %zu: %s", i, error.text);
        }
        if (code != 0) {
            assert_non_null(strstr(error.text, "gssencmode"));
            continue;
        }
        assert_int_equal(irx__pg_place_parameters(k.place, &parameters, &error), 0);
        assert_string_equal(told(&parameters, "gssencmode"), cases[i].told);
        irx__pg_parameters_free(&parameters);
        irx__pg_place_close(k.place);
    }
}

/* Would break: that of several hosts one suffices, whether the others refuse, have no address, or
 * take no writes. */
static void of_several_hosts_one_will_do(void **state)
{
    (void)state;
    fake f = {0};
    char hosts[128];
    fake_listen(&f);
    close(f.fd);
    snprintf(hosts, sizeof hosts, "127.0.0.1:%d,no-such-host.invalid:1,127.0.0.1:%%d", f.port);
    client *k = client_up(client_uri(hosts, "?target_session_attrs=read-write"));
    assert_true(irx__pg_place_is_plural(k->place));
    client_free(k);
    k = client_new(client_uri("127.0.0.1:%d", ""));
    assert_false(irx__pg_place_is_plural(k->place));
    client_free(k);
    client_refused(client_uri("127.0.0.1:%d",
                              "?target_session_attrs=read-write&options=-c%20default_"
                              "transaction_read_only%3Don"),
                   IRX_EUNAVAILABLE, "target_session_attrs");
}

/* Would break: that a first host which never answers keeps the second one from being tried for
 * ever, also where two connections run out of time together. */
static void a_host_that_hangs_comes_last_next_time(void **state)
{
    (void)state;
    fake f = {0};
    char hosts[128];
    fake_listen(&f); /* the system takes connections, nobody ever answers */
    snprintf(hosts, sizeof hosts, "127.0.0.1:%d,127.0.0.1:%%d", f.port);
    client *k = client_new(client_uri(hosts, ""));
    client other = {.place = k->place};
    irx__pg_connection_init(&other.c, loop, &client_hooks, &other, k->place);
    irx__pg_open(&other.c);
    assert_false(client_comes_up(k));
    assert_int_equal(k->why.code, IRX_EUNREACHABLE);
    snprintf(hosts, sizeof hosts, "the login did not complete within 2 s (host 127.0.0.1, port %d)",
             f.port);
    assert_non_null(strstr(k->why.text, hosts));
    assert_true(peer_wait(loop, &other.failed, 1));
    client_open(k);
    irx__pg_close(&other.c);
    client_free(k);
    close(f.fd);
}

/* Would break: that a stopped server ends an attempt in time, with the phase, and that the next
 * attempt is not hurt by it. */
static void a_server_that_is_stopped(void **state)
{
    (void)state;
    client *k = client_new(postgres_server_url(server));
    postgres_server_signal(server, SIGSTOP);
    bool is_up = client_comes_up(k);
    postgres_server_signal(server, SIGCONT);
    assert_false(is_up);
    assert_non_null(strstr(k->why.text, "within 2 s"));
    client_open(k);
    client_free(k);
}

/* Would break: TLS with its certificate checked for the host's name although libpq is given the
 * address; and passwords: a wrong one, and none, are told apart. */
static void tls_and_passwords(void **state)
{
    (void)state;
    const postgres_options options = {.secure = true};
    postgres_server *secure = postgres_server_start(&options);
    char text[512];
    char *at;
    client_free(client_up(postgres_server_url(secure)));
    snprintf(text, sizeof text, "%s", postgres_server_url(secure));
    at = strstr(text, ":secret@");
    assert_non_null(at);
    memcpy(at, ":s3cret@", 8);
    client_refused(text, IRX_EAUTH, "password is wrong");
    memmove(at, at + 7, strlen(at + 7) + 1);
    client_refused(text, IRX_EAUTH, "a password is required");
    postgres_server_stop(secure);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(by_tcp_and_by_a_unix_socket),
        cmocka_unit_test(a_name_is_looked_up),
        cmocka_unit_test(refusals_say_what_helps),
        cmocka_unit_test(a_bad_uri_is_a_bad_option),
        cmocka_unit_test(a_bad_setting_is_refused_before_any_attempt),
        cmocka_unit_test(a_parameter_that_libpq_is_too_old_for),
        cmocka_unit_test(encryption_by_gss_is_not_used),
        cmocka_unit_test(of_several_hosts_one_will_do),
        cmocka_unit_test(a_host_that_hangs_comes_last_next_time),
        cmocka_unit_test(a_server_that_is_stopped),
        cmocka_unit_test(tls_and_passwords),
    };
    return cmocka_run_group_tests(tests, client_group_begin, client_group_end);
}
