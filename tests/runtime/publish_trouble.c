/* What is known of a value whose writing was answered late, badly or not at all. */
#include "bent.h"
#include "publish.h"
#include "runtime/drive.h"

#include <signal.h>
#include <string.h>

static irx_op swallowed;
static const irx_medium_class *real;

static void swallow_publish(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    if (op->kind == IRX_OP_PUBLISH) {
        swallowed = *op;
    } else {
        real->submit(medium, seat, op);
    }
}

static void publish_of_another_term(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx_op other = *op;
    if (op->kind == IRX_OP_PUBLISH) {
        other.term++;
    }
    real->submit(medium, seat, &other);
}

static void publish_of_another_epoch(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx_op other = *op;
    if (op->kind == IRX_OP_PUBLISH) {
        other.epoch.lo++;
    }
    real->submit(medium, seat, &other);
}

static irx_election *bent_leader(const char *name, irx_medium_class *with,
                                 void (*submit)(irx_medium *, irx_seat *, const irx_op *))
{
    irx_election *leader = started(name);
    await_leading(leader);
    real = leader->class;
    *with = *real;
    with->submit = submit;
    bend(leader, with);
    return leader;
}

/* The store is the judge: it knows of a successor before the old leader does. */
void the_store_refuses_who_no_longer_leads(void **state)
{
    (void)state;
    irx_medium_class with;
    uint64_t ticket;
    irx_election *leader = bent_leader("refused", &with, publish_of_another_term);
    assert_int_equal(publish_text(leader, "x", &ticket), 0);
    assert_int_equal(await_settled(leader, ticket, NULL), IRX_ENOTLEADER);
    with.submit = publish_of_another_epoch;
    assert_int_equal(publish_text(leader, "x", &ticket), 0);
    assert_int_equal(await_settled(leader, ticket, NULL), IRX_ENOTLEADER);
    irx_value *value;
    assert_int_equal(irx_election_value(leader, &value), 0);
    assert_int_equal(value->version.term, 0);
    irx_value_free(value);
    bend(leader, real);
    irx_election_close(leader);
}

/* What was asked for before has been submitted when the background thread comes to this. */
static void await_swallowed(irx_election *e)
{
    on_loop(e, irx__outbox_take);
    assert_true(swallowed.id >> 63);
}

static irx_event *await_settling(irx_election *e)
{
    irx_event *event = await_event(e, IRX_SETTLED);
    assert_non_null(strstr(event->error.text, "may have been written"));
    return event;
}

void a_lost_connection_leaves_it_open(void **state)
{
    (void)state;
    irx_medium_class with;
    swallowed.id = 0;
    irx_election *leader = bent_leader("lost", &with, swallow_publish);
    assert_int_equal(publish_text(leader, "x", (uint64_t[1]){0}), 0);
    await_swallowed(leader);
    cut(leader);
    irx_event *event = await_settling(leader);
    assert_int_equal(event->error.code, IRX_EUNREACHABLE);
    irx_event_free(event);
    bend(leader, real);
    irx_election_close(leader);
}

static irx_outcome answer_status;
static int answer_code;

static void answer_swallowed(irx_election *e)
{
    irx_result result = {
        .id = swallowed.id,
        .generation = swallowed.generation,
        .status = answer_status,
        .error_code = answer_code,
    };
    e->in_flight--;
    e->hub->in_flight--;
    irx__drive_trouble(e, &(irx_error){.code = answer_code, .text = "the medium's own words"});
    irx__drive_result(e, &result);
}

void answers_are_told_as_what_they_are(void **state)
{
    (void)state;
    static const struct {
        irx_outcome status;
        int code, told;
        const char *says;
    } cases[] = {
        {IRX_RESULT_UNKNOWN, IRX_ETIMEOUT, IRX_ETIMEOUT, "may have been written"},
        {IRX_RESULT_UNKNOWN, IRX_EPROTOCOL, IRX_EUNREACHABLE, "may have been written"},
        {IRX_RESULT_FAILED, IRX_EFULL, IRX_EFULL, "the medium's own words"},
        {IRX_RESULT_STALE, 0, IRX_ENOTLEADER, "is not the leader"},
        {IRX_RESULT_ABSENT, 0, IRX_ENOTLEADER, "is not the leader"},
        {IRX_RESULT_EPOCH, 0, IRX_ENOTLEADER, "is not the leader"},
    };
    irx_medium_class with;
    irx_election *leader = bent_leader("answers", &with, swallow_publish);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint64_t ticket;
        swallowed.id = 0;
        assert_int_equal(publish_text(leader, "x", &ticket), 0);
        await_swallowed(leader);
        answer_status = cases[i].status;
        answer_code = cases[i].code;
        on_loop(leader, answer_swallowed);
        irx_event *event = await_event(leader, IRX_SETTLED);
        assert_int_equal(event->ticket, ticket);
        assert_int_equal(event->error.code, cases[i].told);
        assert_non_null(strstr(event->error.text, cases[i].says));
        irx_event_free(event);
    }
    await_leading(leader); /* none of it was the engine's business */
    assert_true(no_event_waits(leader, IRX_DEFEATED));
    bend(leader, real);
    irx_election_close(leader);
}

/* The stop does not wait for the answer; the bytes stay readable until it comes. */
void a_stop_settles_a_value_under_way(void **state)
{
    (void)state;
    irx_medium_class with;
    swallowed.id = 0;
    irx_election *leader = bent_leader("stopped", &with, swallow_publish);
    irx_election *other = started("stopped"); /* keeps the connection open */
    assert_int_equal(publish_text(leader, "still here", (uint64_t[1]){0}), 0);
    await_swallowed(leader);
    irx_election_stop(leader);
    irx_event *event = await_settling(leader);
    assert_int_equal(event->error.code, IRX_ESTOPPED);
    irx_event_free(event);
    expect_event(leader, IRX_STOPPED);
    assert_memory_equal(swallowed.data, "still here", swallowed.length);
    answer_status = IRX_RESULT_STALE;
    answer_code = 0;
    on_loop(leader, answer_swallowed);
    assert_true(no_event_waits(leader, IRX_SETTLED)); /* twice would be once too often */
    bend(leader, real);
    irx_election_close(other);
    irx_election_close(leader);
}

/* ---- trouble with a real server -------------------------------------------------------------- */

static irx_version newest_of(irx_election *e)
{
    irx_value *value;
    assert_int_equal(irx_election_value(e, &value), 0);
    irx_version version = value->version;
    irx_value_free(value);
    return version;
}

/* The value that was under way when the server went silent settles, and what became of it is what
 * every member then has. */
void a_silent_server_leaves_it_open(void **state)
{
    (void)state;
    irx_election *leader = open_election(url, "silent", "profile", "swift", NULL);
    irx_election_start(leader);
    await_leading(leader);
    irx_version first = publish(leader, "first");
    redis_server_signal(server, SIGSTOP);
    uint64_t ticket;
    assert_int_equal(publish_text(leader, "second", &ticket), 0);
    irx_event *event = await_settling(leader);
    assert_int_equal(event->ticket, ticket);
    assert_true(event->error.code == IRX_ETIMEOUT || event->error.code == IRX_EUNREACHABLE);
    irx_event_free(event);
    redis_server_signal(server, SIGCONT);
    await_leading(leader);
    irx_election *other = started("silent");
    expect_event(other, IRX_STARTED);
    irx_version known = newest_of(other);
    assert_true(known.term == first.term && known.index >= first.index);
    expect_published(other, known, known.index == 1 ? "first" : "second");
    int64_t until_ms = now_ms() + PATIENCE_MS;
    while (newest_of(leader).index != known.index) {
        assert_true(now_ms() < until_ms);
        sleep_ms(1);
    }
    irx_election_close(other);
    irx_election_close(leader);
}

/* A store that lost everything has no value; who was there goes on knowing the last one until
 * there is a newer, or until it starts anew. */
void what_the_store_lost_is_forgotten_at_a_new_start(void **state)
{
    (void)state;
    irx_election *leader = started("wiped");
    await_leading(leader);
    irx_election *other = started("wiped");
    expect_event(other, IRX_STARTED);
    irx_version old = publish(leader, "old");
    await_value(other, old, "old");
    irx_election_stop(leader);
    expect_event(leader, IRX_STOPPED);
    irx_election_stop(other);
    expect_event(other, IRX_STOPPED);
    expect_published(other, old, "old");
    redis_server_say(server, "FLUSHALL");
    irx_election_start(other);
    expect_event(other, IRX_STARTED);
    assert_int_equal(newest_of(other).term, 0);
    await_leading(other);
    irx_version new = publish(other, "new");
    assert_true(new.term > old.term);
    irx_election_start(leader);
    await_value(leader, new, "new");
    irx_election_close(other);
    irx_election_close(leader);
}

/* ---- what is true by the time of an event ---------------------------------------------------- */

static irx_result late;

static void start_before_a_late_reply(irx_election *e)
{
    late.id = e->last_op.id;
    irx_election_start(e);
    irx__drive_turn(e);
    irx__drive_result(e, &late);
}

/* A stop abandons a read, which Redis may answer after the LEAVE, and so after the next start. */
void a_reply_to_an_earlier_start_confirms_no_value(void **state)
{
    (void)state;
    irx_election *e = started("late");
    await_leading(e);
    late = (irx_result){
        .status = IRX_RESULT_OK, .has_record = true, .record.value = publish(e, "old")};
    irx_election_stop(e);
    expect_event(e, IRX_STOPPED);
    redis_server_say(server, "FLUSHALL");
    on_loop(e, start_before_a_late_reply);
    expect_event(e, IRX_STARTED);
    assert_int_equal(newest_of(e).term, 0);
    irx_election_close(e);
}

/* Lets the held loop run only until it queues its next event. */
static bool holds_before_the_next_event(irx_election *e, bool (*condition)(irx_election *))
{
    bool holds = false;
    pthread_mutex_lock(&e->events.lock);
    let_loop(e);
    for (const int64_t until_ms = now_ms() + PATIENCE_MS; !holds && now_ms() < until_ms;) {
        sleep_ms(1);
        holds = condition(e);
    }
    pthread_mutex_unlock(&e->events.lock);
    return holds;
}

/* Several attempts tell the blocked loop from one that holds the lock in passing. */
static bool keeps_requests_out(irx_election *e)
{
    for (int attempt = 0; attempt < 20; attempt++) {
        if (pthread_mutex_trylock(&e->lock) == 0) {
            pthread_mutex_unlock(&e->lock);
            return false;
        }
        sleep_ms(1);
    }
    return true;
}

static bool can_be_started(irx_election *e)
{
    if (pthread_mutex_trylock(&e->lock) != 0) { /* waiting would invert the lock order */
        return false;
    }
    const bool is_wanted = e->wanted;
    pthread_mutex_unlock(&e->lock);
    return !is_wanted;
}

static void swallow_all(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    (void)medium;
    (void)seat;
    (void)op;
}

/* It is connected and its JOIN is never answered, so it emits no events by itself. */
static irx_election *joining(const char *name, irx_medium_class *with)
{
    irx_election *e = open_election(url, name, "timeout_ms", "600000", NULL);
    real = e->class;
    *with = *real;
    with->submit = swallow_all;
    bend(e, with);
    irx_election_start(e);
    expect_event(e, IRX_CONNECTED);
    return e;
}

static void close_joining(irx_election *e)
{
    bend(e, real);
    irx_election_close(e);
}

/* An application at the limit makes its next request as soon as one has settled. */
void a_request_has_left_the_limit_when_it_settles(void **state)
{
    (void)state;
    irx_medium_class with;
    irx_election *e = joining("limit", &with);
    hold_loop(e);
    const int failed = irx_election_send(e, IRX_TO_ALL, (irx_id){0, 0}, "x", 1, (uint64_t[1]){0});
    const bool is_atomic = holds_before_the_next_event(e, keeps_requests_out);
    close_joining(e);
    assert_true(!failed && is_atomic);
}

/* An application may react to the error by starting again. */
void a_start_has_ended_when_its_timeout_is_reported(void **state)
{
    (void)state;
    irx_medium_class with;
    irx_election *e = joining("timeout", &with);
    hold_loop(e);
    e->start_deadline_ns = 1;
    atomic_store(&e->wake_asked, true);
    irx__loop_poke(e->loop, e);
    const bool has_ended = holds_before_the_next_event(e, can_be_started);
    close_joining(e);
    assert_true(has_ended);
}
