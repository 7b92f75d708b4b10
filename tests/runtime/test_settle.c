/* Elections that share a connection: whatever made one of them find that the medium did not answer
 * in time, the others hear before anything else happens that the connection was given up; and a
 * connection that nobody needs any more is closed, whatever was the last to need it. */
#include "bent.h"
#include "cmocka_all.h"
#include "handles.h"
#include "medium/inprocess/turn.h"
#include "os/clock.h"
#include "runtime/drive.h"

static irx_election *finder, *other; /* they share a connection; the other leads */

static const irx_sink *sink_of(irx_election *e)
{
    return &((const irx__turn *)(const void *)e->hub->medium)->config.sink; /* it begins with it */
}

/* What `work` makes happen has a turn of its own, as the medium's word has. */
typedef struct errand {
    irx_election *election;
    void (*work)(irx_election *e);
} errand;

static int run(void *argument)
{
    errand *one = argument;
    one->work(one->election);
    return 0;
}

static void between_turns(irx_election *e, void (*work)(irx_election *e))
{
    irx__loop_call(e->loop, run, &(errand){e, work});
}

/* ---- a connection that was given up ---------------------------------------------------------- */

static int64_t answer_until_ns; /* of the operation that gets no answer */

static void swallow(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    (void)medium, (void)seat;
    answer_until_ns = op->deadline_ns;
}

static const irx_id somebody = {11, 12};

static void by_an_up(irx_election *e)
{
    irx__hub_channel *at = &e->hub->channels[IRX_CHANNEL_PRESENCE];
    e->hub->class->disconnect(e->hub->medium, IRX_CHANNEL_PRESENCE);
    at->state = IRX__HUB_OPENING;
    at->generation++;
    sink_of(e)->up(e->hub, IRX_CHANNEL_PRESENCE, at->generation, somebody);
}

static void by_a_down(irx_election *e)
{
    static const irx_error why = {.code = IRX_EUNREACHABLE,
                                  .text = "the other connection was lost"};
    const irx__hub_channel *at = &e->hub->channels[IRX_CHANNEL_PRESENCE];
    e->hub->class->disconnect(e->hub->medium, IRX_CHANNEL_PRESENCE);
    sink_of(e)->down(e->hub, IRX_CHANNEL_PRESENCE, at->generation, &why);
}

static void by_a_result(irx_election *e)
{
    static const irx_result stale = {.id = 1, .status = IRX_RESULT_OK};
    sink_of(e)->result(e->hub, &e->seat, &stale, NULL);
}

static void by_a_hint(irx_election *e)
{
    sink_of(e)->hint(e->hub, &e->seat);
}

static void by_a_gone(irx_election *e)
{
    sink_of(e)->gone(e->hub, &e->seat, somebody);
}

static void by_a_message(irx_election *e)
{
    unsigned char bytes[256];
    irx_message beat = {
        .kind = IRX_MESSAGE_BEAT,
        .from = somebody,
        .presence = 7,
        .token = {1, {1, 1}},
        .beat = 1,
        .hold_ns = 1000000000,
    };
    size_t length = irx_message_encode(&beat, bytes, sizeof bytes);
    sink_of(e)->message(e->hub, &e->seat, bytes, length);
}

static void by_its_deadline(irx_election *e)
{
    irx__drive_due(&e->due);
}

static void by_a_wish(irx_election *e)
{
    atomic_store(&e->wake_asked, true);
    irx__drive_turn(e);
}

static void (*occasion)(irx_election *e);
static bool found;
static uint64_t heard; /* by the other: connections that were lost */

/* An operation gets no answer, and what happens next happens after its deadline. The background
 * thread is here all the while: nothing comes between. */
static void find_by_occasion(irx_election *e)
{
    irx__hub *hub = e->hub;
    const irx_medium_class *real = hub->class;
    irx_medium_class silent = *real;
    silent.submit = swallow;
    answer_until_ns = 0;
    hub->class = &silent;
    irx__hub_begin(hub);
    irx__drive_feed(e, &(irx_input){.kind = IRX_IN_HINT}); /* it reads, unless it does already */
    irx__hub_end(hub);
    hub->class = real;
    if (answer_until_ns == 0) {
        return;
    }
    while (irx__clock_boot_ns() <= answer_until_ns) {
        sleep_ms(1);
    }
    uint64_t before = atomic_load(&other->counters.reconnects);
    occasion(e);
    found = hub->channels[IRX_CHANNEL_COMMAND].state == IRX__HUB_CLOSED;
    heard = atomic_load(&other->counters.reconnects) - before;
}

/* Opens both, has the one find out by this occasion, and says what the other heard meanwhile. */
static uint64_t heard_where_one_finds_out(void (*by)(irx_election *e))
{
    other = open_election("memory:settle", "x", "heartbeat_ms", "100", "timeout_ms", "300", NULL);
    irx_election_start(other);
    await_leading(other);
    finder = open_election("memory:settle", "x", "heartbeat_ms", "100", "timeout_ms", "300",
                           "candidate", "false", NULL);
    irx_election_start(finder);
    expect_event(finder, IRX_STARTED);
    occasion = by;
    found = false;
    for (int64_t until_ms = now_ms() + PATIENCE_MS; !found; sleep_ms(1)) {
        assert_true(now_ms() < until_ms);
        between_turns(finder, find_by_occasion);
    }
    irx_election_close(finder);
    irx_election_close(other);
    return heard;
}

static void the_others_hear_of_it_at_an_up(void **state)
{
    (void)state;
    assert_int_equal(heard_where_one_finds_out(by_an_up), 1);
}

static void the_others_hear_of_it_at_a_down(void **state)
{
    (void)state;
    assert_int_equal(heard_where_one_finds_out(by_a_down), 2); /* of that one too */
}

static void the_others_hear_of_it_at_a_result(void **state)
{
    (void)state;
    assert_int_equal(heard_where_one_finds_out(by_a_result), 1);
}

static void the_others_hear_of_it_at_a_hint(void **state)
{
    (void)state;
    assert_int_equal(heard_where_one_finds_out(by_a_hint), 1);
}

static void the_others_hear_of_it_at_an_end_of_a_presence(void **state)
{
    (void)state;
    assert_int_equal(heard_where_one_finds_out(by_a_gone), 1);
}

static void the_others_hear_of_it_at_a_message(void **state)
{
    (void)state;
    assert_int_equal(heard_where_one_finds_out(by_a_message), 1);
}

static void the_others_hear_of_it_at_the_deadline(void **state)
{
    (void)state;
    assert_int_equal(heard_where_one_finds_out(by_its_deadline), 1);
}

static void the_others_hear_of_it_at_a_wish_of_the_application(void **state)
{
    (void)state;
    assert_int_equal(heard_where_one_finds_out(by_a_wish), 1);
}

/* ---- a connection that nobody needs ---------------------------------------------------------- */

static void send_nothing(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process,
                         uint64_t ticket, const void *bytes, size_t length)
{
    (void)medium, (void)seat, (void)to, (void)process, (void)ticket, (void)bytes, (void)length;
}

static uint64_t ticket;

static bool open_before, open_after;

static bool is_open(const irx_election *e)
{
    return e->hub->channels[IRX_CHANNEL_COMMAND].state == IRX__HUB_UP &&
           e->hub->channels[IRX_CHANNEL_PRESENCE].state == IRX__HUB_UP;
}

static void tell_sent(irx_election *e)
{
    open_before = is_open(e);
    sink_of(e)->sent(e->hub, &e->seat, ticket, 0);
    open_after = is_open(e);
}

/* A stop does not wait for a message that is on its way; the connection does. */
static void the_last_message_on_its_way_keeps_the_connection(void **state)
{
    (void)state;
    irx_election *e = open_election("memory:settle", "x", NULL);
    irx_election_start(e);
    await_leading(e);
    const irx_medium_class *real = e->class;
    irx_medium_class slow = *real;
    slow.send = send_nothing;
    bend(e, &slow);
    assert_int_equal(irx_election_send(e, IRX_TO_ALL, (irx_id){0, 0}, "x", 1, &ticket), 0);
    irx_election_stop(e);
    expect_event(e, IRX_STOPPED);
    between_turns(e, tell_sent);
    assert_true(open_before);
    assert_false(open_after);
    bend(e, real);
    irx_election_close(e);
}

/* ---- what the store promises ----------------------------------------------------------------- */

static void tell_promise(irx_election *e)
{
    sink_of(e)->promise(e->hub, IRX_GUARANTEE_KERNEL); /* which its class never says */
}

/* The medium looks once per connection; who comes to it later is told the same, under the takeover
 * that it is about. */
static void who_comes_later_knows_the_promise(void **state)
{
    (void)state;
    irx_election *first = open_election("memory:settle", "p", "takeover", "safe", NULL);
    on_loop(first, tell_promise);
    irx_election *later = open_election("memory:settle", "p", "takeover", "safe", NULL);
    irx_election *fast = open_election("memory:settle", "p", "takeover", "fast", NULL);
    assert_int_equal(irx_election_guarantee(first), IRX_GUARANTEE_KERNEL);
    assert_int_equal(irx_election_guarantee(later), IRX_GUARANTEE_KERNEL);
    assert_int_equal(irx_election_guarantee(fast), IRX_GUARANTEE_EXCLUSIVE);
    irx_election_close(fast);
    irx_election_close(later);
    irx_election_close(first);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_others_hear_of_it_at_an_up),
        cmocka_unit_test(the_others_hear_of_it_at_a_down),
        cmocka_unit_test(the_others_hear_of_it_at_a_result),
        cmocka_unit_test(the_others_hear_of_it_at_a_hint),
        cmocka_unit_test(the_others_hear_of_it_at_an_end_of_a_presence),
        cmocka_unit_test(the_others_hear_of_it_at_a_message),
        cmocka_unit_test(the_others_hear_of_it_at_the_deadline),
        cmocka_unit_test(the_others_hear_of_it_at_a_wish_of_the_application),
        cmocka_unit_test(the_last_message_on_its_way_keeps_the_connection),
        cmocka_unit_test(who_comes_later_knows_the_promise),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
