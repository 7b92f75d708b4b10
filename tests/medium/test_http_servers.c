/* A connection that speaks HTTP to a real server, Python's: plain and by TLS. */
#include "cmocka_all.h"
#include "handles.h"
#include "http_client.h"
#include "source_dir.h"
#include "unprivileged.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LARGE = 3 << 20 };

typedef struct server {
    int port;
    pid_t pid;
} server;

static char directory[TEMP_PATH_MAX];
static server plain, sealed, elsewhere;
static irx__access trust;
static irx__tls_client *tls_client;

/* ---- servers --------------------------------------------------------------------------------- */

static server start(const char *certificate)
{
    static char script[] = INTERREX_SOURCE_DIR "/tests/support/http_server.py";
    char port[16], name[64], interpreter[] = "python3", key[] = "key.pem";
    server s = {.port = unprivileged_free_port()};
    snprintf(port, sizeof port, "%d", s.port);
    snprintf(name, sizeof name, "%s", certificate ? certificate : "");
    char *argv[] = {interpreter, script, port, certificate ? name : NULL, key, NULL};
    s.pid = unprivileged_start(directory, argv, SIGKILL);
    return s;
}

static void stop(server *s)
{
    kill(s->pid, SIGKILL);
    unprivileged_reap(&s->pid);
}

static int begin(void **state)
{
    (void)state;
    unprivileged_directory(directory, "http");
    temp_shell("%s/tests/support/certificates %s && chmod 644 %s/*", INTERREX_SOURCE_DIR, directory,
               directory);
    plain = start(NULL);
    sealed = start("server.pem");
    elsewhere = start("elsewhere.pem");
    char authority[TEMP_PATH_MAX + 16];
    snprintf(authority, sizeof authority, "%s/ca.pem", directory);
    trust.tls_verify = true;
    irx_error error;
    return irx__shared_text_set(&trust.tls_ca, authority)
               ? irx__tls_client_open(&trust, "localhost", &tls_client, &error)
               : -1;
}

static int end(void **state)
{
    (void)state;
    stop(&plain);
    stop(&sealed);
    stop(&elsewhere);
    irx__tls_client_close(tls_client);
    irx__access_drop(&trust);
    temp_remove(directory);
    return 0;
}

/* ---- cases ----------------------------------------------------------------------------------- */

/* Waits until the server listens. */
static http_client *meet(const server *s, irx__tls_client *by)
{
    http_client *c = http_client_new(by);
    for (int64_t since_ms = now_ms(); now_ms() - since_ms < PATIENCE_MS; sleep_ms(20)) {
        http_client_open(c, s->port, 0);
        while (c->told_length == 0) {
            ev_run(c->loop, EVRUN_ONCE);
        }
        if (strcmp(c->told, "failed.") != 0 || !strstr(c->why.text, "refused")) {
            return c;
        }
        c->told_length = 0;
    }
    fail_msg("the server does not listen; see %s/log", directory);
    return c;
}

static void talk(const server *s, irx__tls_client *by)
{
    static char body[LARGE + 1], told[LARGE + 32];
    http_client *c = meet(s, by);
    http_client_expect(c, "opened.");
    http_client_get(c, 1, "/404", false, 60000);
    http_client_get(c, 2, "/lines/3", true, 0);
    http_client_post(c, 3, "/", "{}", 2);
    http_client_expect(c, "1 404 so it is.2: line 0.2: line 1.2: line 2.2 200 .3 200 {}.");

    memset(body, 'x', LARGE);
    snprintf(told, sizeof told, "4 200 %s.", body);
    http_client_post(c, 4, "/", body, LARGE);
    http_client_expect(c, told);
    snprintf(told, sizeof told, "5 200 %s.", body);
    snprintf(body, sizeof body, "/large/%d", LARGE);
    http_client_get(c, 5, body, false, 0);
    http_client_expect(c, told);
    http_client_free(c);
}

static void a_real_server_is_understood(void **state)
{
    (void)state;
    talk(&plain, NULL);
}

static void so_is_one_by_tls(void **state)
{
    (void)state;
    talk(&sealed, tls_client);
    talk(&sealed, tls_client); /* the session is resumed */
}

static void another_certificate_is_refused(void **state)
{
    (void)state;
    http_client *c = meet(&elsewhere, tls_client);
    http_client_expect(c, "failed.");
    assert_int_equal(c->why.code, IRX_ETLS);
    assert_non_null(strstr(c->why.text, "http://test: "));
    http_client_free(c);
}

static void tls_and_plain_do_not_mix(void **state)
{
    (void)state;
    http_client *c = meet(&plain, tls_client);
    http_client_expect(c, "failed.");
    assert_int_equal(c->why.code, IRX_ETLS);
    http_client_free(c);
    c = meet(&sealed, NULL);
    http_client_expect(c, "opened.");
    http_client_get(c, 1, "/404", false, 0);
    http_client_expect_failure(
        c, "failed.", IRX_EUNREACHABLE,
        "http://test: the server closed the connection (does it require TLS?)");
    http_client_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_real_server_is_understood),
        cmocka_unit_test(so_is_one_by_tls),
        cmocka_unit_test(another_certificate_is_refused),
        cmocka_unit_test(tls_and_plain_do_not_mix),
    };
    return cmocka_run_group_tests(tests, begin, end);
}
