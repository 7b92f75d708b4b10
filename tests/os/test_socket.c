/* Sockets, addresses, the listener, names on this host, and the file of authorities for libpq. */
#include "cmocka_all.h"
#include "os/file.h"
#include "os/listener.h"
#include "os/random.h"
#include "os/rendezvous.h"
#include "os/socket.h"
#include "os/trust.h"
#include "temp.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

enum { PATIENCE_MS = 60000 };

static void await(int fd, short events)
{
    assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = events}, 1, PATIENCE_MS), 1);
}

static int bind_loopback(irx__address *at)
{
    assert_true(irx__address_parse("127.0.0.1", 0, at));
    int fd = irx__socket_bind(at);
    assert_true(irx__socket_address(fd, at));
    return fd;
}

static int connect_to(const irx__address *at)
{
    int fd = irx__socket_connect(at, 1000);
    assert_true(fd >= 0);
    await(fd, POLLOUT);
    assert_int_equal(irx__socket_error(fd), 0);
    return fd;
}

static void addresses_are_read_and_written(void **state)
{
    (void)state;
    static const struct {
        const char *host;
        bool is_loopback;
    } cases[] = {{"127.3.0.1", true},  {"::1", true}, {"::ffff:127.0.0.1", true},
                 {"192.0.2.1", false}, {"::", false}, {"::ffff:192.0.2.1", false}};
    irx__address at;
    char host[IRX__ADDRESS_TEXT_MAX];
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_true(irx__address_parse(cases[i].host, 7000, &at));
        assert_true(irx__address_format(&at, host));
        assert_string_equal(host, cases[i].host);
        assert_int_equal(irx__address_port(&at), 7000);
        assert_int_equal(irx__address_is_loopback(&at), cases[i].is_loopback);
    }
    assert_false(irx__address_parse("localhost", 1, &at));
    assert_false(irx__address_parse("", 1, &at));
}

static void a_path_is_never_cut_short(void **state)
{
    (void)state;
    char path[256] = "";
    irx__address at;
    memset(path, '/', irx__address_path_max());
    assert_true(irx__address_of_path(path, &at));
    assert_false(irx__address_set_port(&at, 1));
    path[irx__address_path_max()] = 'x';
    assert_false(irx__address_of_path(path, &at));
    assert_int_equal(errno, ENAMETOOLONG);
}

static void sockets_neither_block_nor_raise_sigpipe(void **state)
{
    (void)state;
    irx__address at;
    char bytes[8];
    int server = irx__socket_listen(bind_loopback(&at));
    assert_int_equal(irx__socket_accept(server), -1);
    assert_int_equal(errno, EAGAIN);
    int client = connect_to(&at);
    await(server, POLLIN);
    int accepted = irx__socket_accept(server);
    assert_true(fcntl(client, F_GETFD) & fcntl(accepted, F_GETFD) & FD_CLOEXEC);
    assert_int_equal(irx__socket_receive(accepted, bytes, sizeof bytes), -1);
    assert_int_equal(errno, EAGAIN);
    assert_int_equal(irx__socket_send(client, "ping", 4), 4);
    await(accepted, POLLIN);
    assert_int_equal(irx__socket_receive(accepted, bytes, sizeof bytes), 4);
    irx__socket_shutdown(client, false);
    assert_int_equal(irx__socket_send(client, "ping", 4), -1);
    assert_int_equal(errno, EPIPE);
    assert_int_equal(irx__socket_listen(irx__socket_bind(&at)), -1);
    assert_int_equal(errno, EADDRINUSE);
    irx__socket_close(accepted);
    irx__socket_close(client);
    irx__socket_close(server);
}

static void only_a_closed_socket_is_abandoned(void **state)
{
    (void)state;
    char directory[TEMP_PATH_MAX], path[TEMP_PATH_MAX + 8];
    irx__address at;
    temp_make(directory);
    snprintf(path, sizeof path, "%s/socket", directory);
    assert_true(irx__address_of_path(path, &at));
    assert_false(irx__socket_is_abandoned(&at));
    int fd = irx__socket_bind(&at);
    assert_int_equal(irx__socket_listen(fd), fd);
    assert_false(irx__socket_is_abandoned(&at));
    irx__socket_close(fd);
    assert_true(irx__socket_is_abandoned(&at));
    temp_shell("rm %s && touch %s", path, path);
    assert_false(irx__socket_is_abandoned(&at));
    temp_remove(directory);
}

typedef struct door {
    irx__listener listener;
    int room, asked, accepted;
} door;

static bool has_room(void *owner)
{
    door *d = owner;
    d->asked++;
    return d->accepted < d->room;
}

static void on_accepted(void *owner, int fd)
{
    ((door *)owner)->accepted++;
    irx__socket_close(fd);
}

static void a_listener_without_room_pauses_until_it_is_resumed(void **state)
{
    (void)state;
    static const irx__listener_hooks hooks = {on_accepted, has_room};
    struct ev_loop *loop = ev_loop_new(EVFLAG_NOENV);
    irx__address at;
    door d = {0};
    assert_int_equal(irx__listener_socket(&d.listener), -1);
    irx__listener_open(&d.listener, loop, irx__socket_listen(bind_loopback(&at)), &hooks, &d);
    int client = connect_to(&at);
    ev_run(loop, 0); /* returns once nothing is watched */
    assert_int_equal(d.asked, 1);
    assert_int_equal(d.accepted, 0);
    d.room = 1;
    irx__listener_resume(&d.listener);
    while (d.accepted == 0) {
        ev_run(loop, EVRUN_ONCE);
    }
    irx__listener_close(&d.listener);
    assert_int_equal(irx__listener_socket(&d.listener), -1);
    irx__socket_close(client);
    ev_loop_destroy(loop);
}

static void a_name_is_held_for_as_long_as_its_socket(void **state)
{
    (void)state;
    char name[32];
    unsigned long long number;
    irx__random(&number, sizeof number);
    snprintf(name, sizeof name, "test%llx", number);
    assert_int_equal(irx__rendezvous_connect(name), -1);
    for (int i = 0; i < 2; i++) { /* the first owner is as if killed: it does not release it */
        int server = irx__rendezvous_listen(name);
        int client = irx__rendezvous_connect(name);
        assert_true(server >= 0 && client >= 0);
        assert_int_equal(irx__rendezvous_listen(name), -1);
        irx__socket_close(server);
        await(client, POLLIN);
        irx__socket_close(client);
        assert_int_equal(irx__rendezvous_connect(name), -1);
    }
    irx__rendezvous_release(name);
}

static void a_file_of_authorities_is_read_by_its_path(void **state)
{
    (void)state;
    irx__trust_file file;
    assert_int_equal(irx__trust_file_open(&file), 0);
    assert_int_equal(irx__file_write(file.fd, "PEM", 3), 0);
    struct stat about;
    assert_int_equal(fstat(file.fd, &about), 0);
    assert_int_equal(about.st_nlink, 0);
    assert_int_equal(fcntl(file.fd, F_GETFD), FD_CLOEXEC);
    for (int i = 0; i < 2; i++) {
        char text[8] = "";
        irx__trust_file_rewind(&file);
        FILE *stream = fopen(file.path, "r");
        assert_non_null(stream);
        assert_int_equal(fread(text, 1, sizeof text, stream), 3);
        assert_string_equal(text, "PEM");
        fclose(stream);
    }
    irx__trust_file_close(&file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_are_read_and_written),
        cmocka_unit_test(a_path_is_never_cut_short),
        cmocka_unit_test(sockets_neither_block_nor_raise_sigpipe),
        cmocka_unit_test(only_a_closed_socket_is_abandoned),
        cmocka_unit_test(a_listener_without_room_pauses_until_it_is_resumed),
        cmocka_unit_test(a_name_is_held_for_as_long_as_its_socket),
        cmocka_unit_test(a_file_of_authorities_is_read_by_its_path),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
