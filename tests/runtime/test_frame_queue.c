/* Which waiting frames share a message, and in what order they arrive. */
#include "calls/frame.h"
#include "cmocka_all.h"
#include "features/calls/frame_queue.h"

#include <ctype.h>
#include <stdlib.h>

enum { FRAME = 9, PART = 2 + FRAME, ROOM = 1000 };

/* A letter is a receiver, its capital the same after a reconnect, and a dot a request of the application. */
static irx__request *request_for(char receiver, uint64_t id)
{
    irx__request *request = malloc(sizeof *request + FRAME);
    assert_non_null(request);
    *request = (irx__request){.is_frame = receiver != '.',
                              .to = {0, (uint64_t)tolower(receiver)},
                              .process = {0, (uint64_t)receiver},
                              .length = FRAME};
    irx__frame_encode(&(irx__call_frame){.kind = IRX__FRAME_CANCEL, .id = id}, request->data);
    return request;
}

/* Requests are numbered from 1, and a space ends each message. */
static void expect_messages(const char *receivers, size_t room, const char *expected)
{
    irx__requests queue = {0};
    for (size_t i = 0; receivers[i]; i++) {
        irx__request *request = request_for(receivers[i], i + 1);
        IRX__QUEUE_APPEND(&queue, request);
    }
    char text[32] = "", *at = text;
    for (irx__request *next; (next = queue.first); irx__request_free(next)) {
        queue.first = next->next;
        *(queue.first ? &queue.first->previous : &queue.last) = NULL;
        next = next->is_frame ? irx__frame_queue_batch(&queue, next, room) : next;
        assert_true(next->length <= room);
        irx__call_frame frame;
        for (size_t offset = 0; irx__frame_next(next->data, next->length, &offset, &frame);) {
            *at++ = (char)('0' + frame.id);
        }
        *at++ = ' ';
    }
    assert_string_equal(text, expected);
}

static void each_receiver_gets_its_frames_in_order(void **state)
{
    (void)state;
    expect_messages("ababca", ROOM, "136 24 5 ");
    expect_messages("aaAa", ROOM, "12 3 4 ");
}

static void no_frame_passes_a_request_of_the_application(void **state)
{
    (void)state;
    expect_messages("aa.aa", ROOM, "12 3 45 ");
}

static void a_batch_fits_its_message(void **state)
{
    (void)state;
    expect_messages("aaaa", 1 + 3 * PART, "123 4 ");
    expect_messages("aaaa", 1 + 3 * PART - 1, "12 34 ");
    expect_messages("aa", FRAME, "1 2 ");
}

static bool is_repeat(const irx__requests *queue, char receiver, uint64_t id)
{
    irx__request *frame = request_for(receiver, id);
    const bool has = irx__frame_queue_has(queue, frame);
    irx__request_free(frame);
    return has;
}

static void a_repeat_has_the_same_bytes_and_route(void **state)
{
    (void)state;
    irx__request *waiting = request_for('a', 1);
    const irx__requests queue = {waiting, waiting};
    assert_true(is_repeat(&queue, 'a', 1));
    assert_false(is_repeat(&queue, 'a', 2));
    assert_false(is_repeat(&queue, 'A', 1));
    assert_false(is_repeat(&queue, 'b', 1));
    waiting->life++;
    assert_false(is_repeat(&queue, 'a', 1));
    irx__request_free(waiting);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_receiver_gets_its_frames_in_order),
        cmocka_unit_test(no_frame_passes_a_request_of_the_application),
        cmocka_unit_test(a_batch_fits_its_message),
        cmocka_unit_test(a_repeat_has_the_same_bytes_and_route),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
