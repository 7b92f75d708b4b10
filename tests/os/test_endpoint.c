/* Endpoints, in a directory whose path is too long for a Unix socket's address. */
#include "cmocka_all.h"
#include "os/endpoint.h"
#include "os/file.h"
#include "os/socket.h"
#include "os/thread.h"
#include "temp.h"

#include <errno.h>
#include <string.h>

static char base[TEMP_PATH_MAX], path[TEMP_PATH_MAX + 160];
static irx__endpoint_place place = {.path = path, .name = "~0123456789abcdef0123456789abcdef"};
static irx__endpoint endpoint;
static int listening;

static int enter(void **state)
{
    (void)state;
    temp_make(base);
    snprintf(path, sizeof path, "%s/%0150d", base, 0);
    irx__file_make_directory(IRX__FILE_CWD, path);
    place.directory = irx__file_open(IRX__FILE_CWD, path, IRX__FILE_READ | IRX__FILE_DIRECTORY);
    listening = irx__endpoint_listen(&endpoint, &place);
    return listening < 0;
}

static int leave(void **state)
{
    (void)state;
    irx__file_close(place.directory);
    temp_remove(base);
    return 0;
}

static bool is_named(void)
{
    irx__file_info info;
    return irx__file_stat_at(place.directory, place.name, 0, &info) == 0;
}

static void expect_nobody(int number)
{
    const int fd = irx__endpoint_connect(&place), found = errno;
    assert_int_equal(fd, -1);
    assert_int_equal(found, number);
}

static void a_caller_sends_the_secret_first(void **state)
{
    unsigned char bytes[IRX__ENDPOINT_SECRET_MAX + 1] = {0};
    const int caller = irx__endpoint_connect(&place);
    int called;
    (void)state;
    assert_int_equal(irx__socket_send(caller, "!", 1), 1);
    while ((called = irx__socket_accept(listening)) < 0 && errno == EAGAIN) {
        irx__thread_pause(1);
    }
    for (size_t count = 0; count <= endpoint.secret_length; irx__thread_pause(1)) {
        const ssize_t got = irx__socket_receive(called, bytes + count, sizeof bytes - count);
        assert_true(got > 0 || (got < 0 && errno == EAGAIN));
        count += got > 0 ? (size_t)got : 0;
    }
    assert_true(irx__endpoint_admits(&endpoint, bytes));
    assert_int_equal(bytes[endpoint.secret_length], '!');
    irx__socket_close(caller);
    irx__socket_close(called);
    irx__endpoint_remove(&endpoint, &place);
    irx__socket_close(listening);
    expect_nobody(ENOENT);
}

static void only_the_name_of_an_ended_listener_is_swept(void **state)
{
    (void)state;
    irx__endpoint_sweep(&place);
    assert_true(is_named());
    irx__socket_close(listening); /* what the end of its process does */
    irx__file_unlock(endpoint.file);
    irx__file_close(endpoint.file);
    expect_nobody(ECONNREFUSED);
    irx__endpoint_sweep(&place);
    assert_false(is_named());
}

#ifdef IRX_OS_PORTABLE
/* A listener that is shut down refuses on Linux, as one with a full backlog does on macOS. */
static void a_listener_that_refuses_keeps_its_name(void **state)
{
    (void)state;
    irx__socket_shutdown(listening, true);
    expect_nobody(EAGAIN);
    irx__endpoint_sweep(&place);
    assert_true(is_named());
    irx__socket_close(listening);
}
#endif

#define TEST(name) cmocka_unit_test_setup_teardown(name, enter, leave)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_caller_sends_the_secret_first),
        TEST(only_the_name_of_an_ended_listener_is_swept),
#ifdef IRX_OS_PORTABLE
        TEST(a_listener_that_refuses_keeps_its_name),
#endif
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
