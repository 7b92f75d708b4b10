/* peers://: which addresses a member listens at, and what it says where that can't work. */
#include "cmocka_all.h"
#include "handles.h"
#include "unprivileged.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PEERS = 3 };

static irx_election *join(const char *url)
{
    irx_election *e =
        open_election(url, "billing", "heartbeat_ms", "100", "timeout_ms", "1000", NULL);
    assert_int_equal(irx_election_start(e), 0);
    return e;
}

/* The machine's other loopback addresses are as good as its first, and may share a port. */
static void each_listens_at_its_own_address(void **state)
{
    (void)state;
    irx_election *members[PEERS];
    int port = unprivileged_free_port();
    char url[256];
    for (int i = 0; i < PEERS; i++) {
        snprintf(url, sizeof url,
                 "peers://127.0.0.1:%d,127.0.0.2:%d,127.0.0.3:%d?self=127.0.0.%d:%d", port, port,
                 port, i + 1, port);
        members[i] = join(url);
    }
    for (int i = 0; i < PEERS; i++) {
        expect_event(members[i], IRX_STARTED);
    }
    for (int i = 0; i < PEERS; i++) {
        irx_election_close(members[i]);
    }
}

static void a_port_in_use_is_named(void **state)
{
    (void)state;
    struct sockaddr_in at = {.sin_family = AF_INET};
    socklen_t size = sizeof at;
    char url[256], expected[128];
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int other = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(other, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(other, 1), 0);
    assert_int_equal(getsockname(other, (struct sockaddr *)&at, &size), 0);
    int port = ntohs(at.sin_port);
    snprintf(url, sizeof url, "peers://127.0.0.1:%d,127.0.0.2:%d,127.0.0.3:%d?self=127.0.0.1:%d",
             port, port, port, port);
    snprintf(expected, sizeof expected, "cannot listen at 127.0.0.1:%d: Address already in use",
             port);
    irx_election *member = join(url);
    irx_event *event = await_event(member, IRX_WARNING);
    assert_non_null(strstr(event->error.text, expected));
    irx_event_free(event);
    sleep_ms(1200);
    assert_true(no_event_waits(member, IRX_WARNING)); /* once */
    irx_election_close(member);
    close(other);
}

static void who_is_none_of_them_is_told(void **state)
{
    (void)state;
    char url[256];
    int port = unprivileged_free_port();
    snprintf(url, sizeof url, "peers://127.0.0.1:%d,127.0.0.2:%d,127.0.0.3:%d", port, port, port);
    irx_election *member = join(url);
    irx_event *event = await_event(member, IRX_ERROR);
    assert_non_null(strstr(event->error.text, "its URL has no self="));
    assert_non_null(strstr(event->error.text, "2 of the 3 must respond"));
    irx_event_free(event);
    irx_election_close(member);
}

static void a_peer_is_named_once(void **state)
{
    (void)state;
    irx_election *member;
    irx_error error;
    irx_options *options = options_of("billing", NULL);
    assert_int_equal(
        irx_election_open(&member, "peers://127.0.0.1:1,127.0.0.1:2,127.0.0.1:2", options, &error),
        IRX_ECONFIG);
    assert_non_null(strstr(error.text, "it names 127.0.0.1:2 twice"));
    irx_options_free(options);
}

static void namespaces_keep_elections_apart(void **state)
{
    (void)state;
    irx_election *members[2];
    int port = unprivileged_free_port();
    for (int i = 0; i < 2; i++) {
        char url[160];
        snprintf(url, sizeof url,
                 "peers://127.0.0.1:%d,127.0.0.2:%d,127.0.0.3:%d?self=127.0.0.%d:%d", port, port,
                 port, i + 1, port);
        members[i] = open_election(url, "billing", "namespace", i == 0 ? "shop" : "staging",
                                   "heartbeat_ms", "50", "timeout_ms", "500", NULL);
        assert_int_equal(irx_election_start(members[i]), 0);
    }
    await_leading(members[0]);
    await_leading(members[1]);
    irx_election_close(members[0]);
    irx_election_close(members[1]);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(namespaces_keep_elections_apart),
        cmocka_unit_test(each_listens_at_its_own_address),
        cmocka_unit_test(a_port_in_use_is_named),
        cmocka_unit_test(who_is_none_of_them_is_told),
        cmocka_unit_test(a_peer_is_named_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
