/* Which ends of a connection between peers count as the other side's, which releases its leaderships.
 * The kernel gives a socket's error to one call only, here to a send. The linker takes this copy of
 * stream.c in place of the library's. */
#include "cmocka_all.h"
#include "os/socket.h"

#include <errno.h>
#include <unistd.h>

static int send_error;

static ssize_t failing_send(int fd, const void *bytes, size_t length)
{
    (void)fd;
    (void)bytes;
    (void)length;
    errno = send_error;
    return -1;
}

#define irx__socket_send failing_send
#include "medium/peers/stream.c" /* NOLINT(bugprone-suspicious-include) */

static void note_end(irx__peer_stream *stream, const irx_error *why)
{
    *(bool *)stream->owner = !why;
}

static bool counts_as_closed_by_the_peer(int error)
{
    int ends[2];
    bool by_peer = false;
    irx__peer_stream stream = {
        .loop = ev_loop_new(EVFLAG_NOENV), .owner = &by_peer, .ended = note_end};
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    close(ends[1]);
    send_error = error;
    irx__peer_stream_accept(&stream, ends[0]); /* which sends a greeting */
    ev_run(stream.loop, 0);
    ev_loop_destroy(stream.loop);
    return by_peer;
}

static void a_connection_that_timed_out_says_nothing_of_the_peer(void **state)
{
    (void)state;
    assert_false(counts_as_closed_by_the_peer(ETIMEDOUT));
    assert_false(counts_as_closed_by_the_peer(EHOSTUNREACH));
    assert_true(counts_as_closed_by_the_peer(ECONNRESET));
    assert_true(counts_as_closed_by_the_peer(EPIPE));
    assert_true(counts_as_closed_by_the_peer(EAGAIN));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_connection_that_timed_out_says_nothing_of_the_peer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
