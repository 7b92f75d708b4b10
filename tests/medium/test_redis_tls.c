/* Redis by TLS: who is believed, and what is told where TLS fails. Against a real server, whose
 * certificates tests/support/certificates makes. */
#include "cmocka_all.h"
#include "handles.h"
#include "medium/registry.h"
#include "proxy.h"
#include "redis_rig.h"
#include "redis_server.h"

#include <ev.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static redis_server *server;

static int start(void **state)
{
    (void)state;
    server = redis_server_start_tls(NULL);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    redis_server_stop(server);
    return 0;
}

/* A file of the server's directory. */
static irx__shared_text *file(const char *name)
{
    irx__shared_text *text = NULL;
    char path[128];
    snprintf(path, sizeof path, "%s/%s", redis_server_directory(server), name);
    assert_true(irx__shared_text_set(&text, path));
    return text;
}

/* How a client is set up that believes the server. */
static irx__access believing(void)
{
    return (irx__access){.tls_verify = true, .tls_ca = file("ca.pem")};
}

static void show(const char *certificate)
{
    assert_string_equal(redis_server_say(server, "CONFIG SET tls-cert-file %s", certificate), "OK");
}

/* Both channels come up, and an operation is done. */
static void expect_up(const char *url, irx__access *access)
{
    rig *r = rig_open_by(url, "interrex", access);
    rig_seat *seat = rig_attach(r, "billing", "host:1");
    rig_up_both(r);
    irx_op op = rig_op(r, IRX_OP_JOIN, rig_id(1));
    assert_int_equal(rig_do(r, seat, &op)->status, IRX_RESULT_OK);
    assert_int_equal(r->warnings, access->tls_verify ? 0 : 1);
    rig_detach(r, seat);
    rig_close(r);
    irx__access_drop(access);
}

/* The server goes on while this loop stands still. */
static void nap(struct ev_loop *loop, ev_timer *watcher, int events)
{
    (void)loop;
    (void)watcher;
    (void)events;
    usleep(20000);
}

/* The connection is refused, by a sentence that says all of this; also where the loop is slow, and
 * finds the server's last words together with its hanging up. */
static void expect_refusal(const char *url, irx__access *access, int code, const char *says)
{
    rig *r = rig_open_by(url, "interrex", access);
    ev_timer slow;
    ev_timer_init(&slow, nap, 0., 0.001);
    ev_timer_start(r->loop, &slow);
    assert_false(rig_up(r, IRX_CHANNEL_COMMAND));
    ev_timer_stop(r->loop, &slow);
    const irx_error *why = &r->why[IRX_CHANNEL_COMMAND];
    if (why->code != code || !strstr(why->text, says) ||
        strncmp(why->text, url, strlen(url)) != 0) {
        fail_msg("%d \"%s\" is not %d \"%s: … %s\"", why->code, why->text, code, url, says);
    }
    rig_close(r);
    irx__access_drop(access);
}

static const char *by_name(void)
{
    static char url[64];
    snprintf(url, sizeof url, "rediss://localhost:%s",
             strrchr(redis_server_tls_url(server), ':') + 1);
    return url;
}

static void a_server_that_is_known(void **state)
{
    (void)state;
    irx__access access = believing();
    expect_up(redis_server_tls_url(server), &access);
    access = believing();
    expect_up(by_name(), &access);
}

static void certificates_that_will_not_do(void **state)
{
    (void)state;
    irx__access access = believing();
    show("expired.pem");
    expect_refusal(by_name(), &access, IRX_ETLS, "the server's certificate expired on ");
    show("elsewhere.pem");
    access = believing();
    expect_refusal(
        by_name(), &access, IRX_ETLS,
        "the server's certificate is not for localhost, but for DNS:redis.example.com: connect");
    access = believing();
    expect_refusal(
        redis_server_tls_url(server), &access, IRX_ETLS,
        "the server's certificate is not for 127.0.0.1, but for DNS:redis.example.com: connect");
    access = believing();
    strcpy(access.tls_server_name, "redis.example.com");
    expect_up(by_name(), &access);
    show("server.pem");
    access = (irx__access){.tls_verify = true}; /* the authorities of this machine */
    expect_refusal(by_name(), &access, IRX_ETLS, "signed by an unknown authority");
    access = (irx__access){0};
    expect_up(by_name(), &access);
}

static void a_server_that_asks_who_we_are(void **state)
{
    (void)state;
    irx__access access = believing();
    assert_string_equal(redis_server_say(server, "CONFIG SET tls-auth-clients yes"), "OK");
    expect_refusal(by_name(), &access, IRX_EAUTH, "the server requires a client certificate");
    access = believing();
    access.tls_cert = file("client.pem");
    access.tls_key = file("key.pem");
    expect_up(by_name(), &access);
    assert_string_equal(redis_server_say(server, "CONFIG SET tls-auth-clients no"), "OK");
}

/* The port of the other kind, in both directions. */
static void the_wrong_port(void **state)
{
    (void)state;
    char url[64];
    irx__access access = believing();
    /* It says so to whoever is one too many, before it hears anything. */
    redis_server *plain = redis_server_start((const char *const[]){"--maxclients", "1", NULL});
    rig *only = rig_open(redis_server_url(plain), "interrex");
    assert_true(rig_up(only, IRX_CHANNEL_COMMAND));
    snprintf(url, sizeof url, "rediss://127.0.0.1:%d", redis_server_port(plain));
    expect_refusal(url, &access, IRX_ETLS, "does not use TLS on this port");
    rig_close(only);
    redis_server_stop(plain);
    access = (irx__access){.tls_verify = true};
    snprintf(url, sizeof url, "redis%s", redis_server_tls_url(server) + strlen("rediss"));
    expect_refusal(url, &access, IRX_EUNREACHABLE, "if this port uses TLS, write rediss://");
}

/* Nobody answers the first word of the handshake. */
static void a_handshake_that_never_ends(void **state)
{
    (void)state;
    char url[64];
    irx__access access = believing();
    proxy *silent = proxy_start(redis_server_port(server));
    proxy_silence(silent, true);
    snprintf(url, sizeof url, "rediss://127.0.0.1:%d", proxy_port(silent));
    expect_refusal(url, &access, IRX_EUNREACHABLE, "the TLS handshake did not complete");
    proxy_stop(silent);
}

/* What is connected stays so; what connects anew meets the new certificate, and no session of
 * before spares it that. */
static void a_certificate_that_is_replaced(void **state)
{
    (void)state;
    irx__access access = believing();
    rig *r = rig_open_by(by_name(), "interrex", &access);
    rig_seat *seat = rig_attach(r, "billing", "host:1");
    irx_op join;
    rig_up_both(r);
    show("expired.pem");
    join = rig_op(r, IRX_OP_JOIN, rig_id(1));
    assert_int_equal(rig_do(r, seat, &join)->status, IRX_RESULT_OK);
    assert_false(rig_up(r, IRX_CHANNEL_COMMAND));
    assert_non_null(strstr(r->why[IRX_CHANNEL_COMMAND].text, "expired"));
    show("server.pem");
    assert_true(rig_up(r, IRX_CHANNEL_COMMAND));
    rig_detach(r, seat);
    rig_close(r);
    irx__access_drop(&access);
}

/* By TLS to a sentinel, and to the primary that it names; each has to show who it is. */
static void a_primary_that_a_sentinel_names(void **state)
{
    (void)state;
    char certificate[128], key[128], authority[128], url[96];
    snprintf(certificate, sizeof certificate, "%s/server.pem", redis_server_directory(server));
    snprintf(key, sizeof key, "%s/key.pem", redis_server_directory(server));
    snprintf(authority, sizeof authority, "%s/ca.pem", redis_server_directory(server));
    redis_server *sentinel = redis_server_start_tls(
        (const char *const[]){"--sentinel", "--tls-cert-file", certificate, "--tls-key-file", key,
                              "--tls-ca-cert-file", authority, "--tls-replication", "yes", NULL});
    redis_server_say(sentinel, "SENTINEL MONITOR main 127.0.0.1 %s 1",
                     strrchr(redis_server_tls_url(server), ':') + 1);
    snprintf(url, sizeof url, "rediss+sentinel://localhost:%s/main",
             strrchr(redis_server_tls_url(sentinel), ':') + 1);
    irx__access access = believing();
    expect_up(url, &access);
    access = (irx__access){.tls_verify = true};
    expect_refusal(url, &access, IRX_ETLS, "signed by an unknown authority");
    access = believing();
    strcpy(access.tls_server_name, "redis.example.com");
    expect_refusal(url, &access, IRX_ETLS, "the server's certificate is not for redis.example.com");
    redis_server_stop(sentinel);
}

/* Many records of TLS in each direction, and more than a socket holds. */
static void large_values_in_both_directions(void **state)
{
    (void)state;
    static char value[IRX_VALUE_MAX];
    irx__access access = believing();
    rig *r = rig_open_by(by_name(), "interrex", &access);
    rig_seat *seat = rig_attach(r, "large", "host:1");
    rig_up_both(r);
    irx_record held = rig_take(r, seat, rig_id(1), IRX_TAKEOVER_FAST)->record;
    for (size_t i = 0; i < sizeof value; i++) {
        value[i] = (char)('a' + i % 23);
    }
    irx_op publish = rig_renew(r, &held, held.beat + 1);
    publish.kind = IRX_OP_PUBLISH;
    publish.data = value;
    publish.length = sizeof value;
    unsigned before = seat->results;
    for (int i = 0; i < 40; i++) { /* all at once */
        irx_op one = publish;
        one.beat += (uint64_t)i;
        rig_submit(r, seat, &one);
    }
    assert_true(rig_wait(r, &seat->results, before + 40));
    assert_int_equal(seat->result.status, IRX_RESULT_OK);
    seat->seat.value_version = (irx_version){0, 0};
    irx_op read = rig_op(r, IRX_OP_READ, rig_id(1));
    assert_int_equal(rig_do(r, seat, &read)->status, IRX_RESULT_OK);
    assert_int_equal(seat->seat.value_length, sizeof value);
    assert_memory_equal(seat->seat.value, value, sizeof value);
    rig_detach(r, seat);
    rig_close(r);
    irx__access_drop(&access);
}

/* A mistake in the options is told when the election is opened. */
static void options_that_will_not_do(void **state)
{
    (void)state;
    static const struct {
        const char *url, *ca, *certificate, *key, *says;
    } mistakes[] = {
        {"rediss://h", "/nowhere/ca.pem", NULL, NULL,
         "option tls_ca is \"/nowhere/ca.pem\": it must"},
        {"rediss://h", "key.pem", NULL, NULL, "option tls_ca has no certificate"},
        {"rediss://h", NULL, "client.pem", NULL, "option tls_key is missing"},
        {"rediss://h", NULL, NULL, "key.pem", "option tls_cert is missing"},
        {"rediss://h", NULL, "key.pem", "key.pem", "option tls_cert has no readable certificate"},
        {"rediss://h", NULL, "client.pem", "ca.pem", "option tls_key has no readable private key"},
        {"redis://h", "ca.pem", NULL, NULL, "option tls_ca needs TLS"},
        {"redis+socket:///s", "ca.pem", NULL, NULL, "option tls_ca does not apply"},
    };
    for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
        irx_url url;
        irx_medium *medium;
        irx_error error;
        irx__access access = {.tls_verify = true};
        assert_int_equal(irx__medium_read_url(mistakes[i].url, &url, NULL, &error), 0);
        if (mistakes[i].ca && mistakes[i].ca[0] == '/') {
            assert_true(irx__shared_text_set(&access.tls_ca, mistakes[i].ca));
        } else {
            access.tls_ca = mistakes[i].ca ? file(mistakes[i].ca) : NULL;
        }
        access.tls_cert = mistakes[i].certificate ? file(mistakes[i].certificate) : NULL;
        access.tls_key = mistakes[i].key ? file(mistakes[i].key) : NULL;
        const irx_medium_config config = {.url = &url, .access = &access, .namespace_name = "x"};
        assert_int_equal(irx__medium_redis.open(&config, &medium, &error), IRX_ECONFIG);
        if (!strstr(error.text, mistakes[i].says)) {
            fail_msg("\"%s\" does not say \"%s\"", error.text, mistakes[i].says);
        }
        irx__access_drop(&access);
    }
}

/* Elections share connections only if they are to reach the server in the same way. */
static void who_shares_a_connection(void **state)
{
    (void)state;
    char authority[128], copy[128];
    snprintf(authority, sizeof authority, "%s/ca.pem", redis_server_directory(server));
    snprintf(copy, sizeof copy, "%s/./ca.pem", redis_server_directory(server));
    const char *authorities[] = {authority, authority, copy};
    static const int connections[] = {2, 2, 4};
    irx_election *elections[3];
    for (int i = 0; i < 3; i++) {
        char name[] = {'a', (char)('0' + i), '\0'};
        elections[i] = open_election(by_name(), name, "tls_ca", authorities[i], NULL);
        irx_election_start(elections[i]);
        await_leading(elections[i]);
        const char *info = redis_server_say(server, "INFO clients");
        const char *count = strstr(info, "connected_clients:");
        assert_non_null(count); /* the one that asks is a client as well */
        assert_int_equal(atoi(count + strlen("connected_clients:")) - 1, connections[i]);
    }
    for (int i = 0; i < 3; i++) {
        irx_election_close(elections[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_server_that_is_known),
        cmocka_unit_test(certificates_that_will_not_do),
        cmocka_unit_test(a_server_that_asks_who_we_are),
        cmocka_unit_test(the_wrong_port),
        cmocka_unit_test(a_handshake_that_never_ends),
        cmocka_unit_test(a_certificate_that_is_replaced),
        cmocka_unit_test(a_primary_that_a_sentinel_names),
        cmocka_unit_test(large_values_in_both_directions),
        cmocka_unit_test(options_that_will_not_do),
        cmocka_unit_test(who_shares_a_connection),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
