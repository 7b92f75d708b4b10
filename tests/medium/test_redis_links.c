/* How the end of a watched process is noticed on Redis: by links between the processes of one host,
 * and by questions to the server, many with the same one. */
#include "cmocka_all.h"
#include "medium/registry.h"
#include "medium/server/server.h"
#include "redis_own.h"
#include "redis_rig.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Far longer than a test waits, so that only a link can tell. */
#define SELDOM_NS (1000000 * (int64_t)RIG_MS)
#define OFTEN_NS (20 * (int64_t)RIG_MS)

static irx_id process_of(const rig *r)
{
    return r->id[IRX_CHANNEL_PRESENCE];
}

static irx__line *line_of(const rig *r)
{
    return &((irx__server *)r->medium)->lines[0];
}

static rig *present_by(const irx__access *access)
{
    rig *r = rig_open_by(redis_server_url(server), "interrex", access);
    rig_up_both(r);
    return r;
}

static rig *present(void)
{
    return present_by(NULL);
}

static rig_seat *watch(rig *r, irx_id process, int64_t every_ns)
{
    rig_seat *seat = rig_attach(r, "billing", "host:1");
    irx__medium_redis.watch(r->medium, &seat->seat, process, every_ns);
    return seat;
}

/* Questions that the server is asked while this rig runs for `ms`. */
static int questions(rig *r, int ms)
{
    redis_server_say(server, "CONFIG RESETSTAT");
    rig_run_ms(r, ms);
    const char *asked = strstr(redis_server_say(server, "INFO commandstats"), "numsub:calls=");
    return asked ? atoi(asked + strlen("numsub:calls=")) : 0;
}

/* All watch the same two processes: one question per round, and each is told of its own. */
static void many_watches_are_one_question(void **state)
{
    (void)state;
    static rig_seat *seats[100];
    const irx__access alone = {.tls_verify = true, .links = IRX_LINKS_OFF};
    rig *r = present_by(&alone);
    rig *gone = present();
    rig *stays = present();
    for (int i = 0; i < 100; i++) {
        seats[i] = watch(r, process_of(i % 2 ? gone : stays), OFTEN_NS);
    }
    assert_in_range(questions(r, 400), 2, 25);
    assert_false(
        irx__link_open(&(struct ev_io){0}, r->loop, process_of(r))); /* off: nor is it called */
    rig_close(gone);
    for (int i = 1; i < 100; i += 2) {
        assert_true(rig_wait(r, &seats[i]->gones, 1));
    }
    for (int i = 0; i < 100; i++) {
        assert_int_equal(seats[i]->gones, i % 2);
        rig_detach(r, seats[i]);
    }
    rig_close(stays);
    rig_close(r);
}

static void a_link_saves_most_questions(void **state)
{
    (void)state;
    rig *r = present();
    rig *leader = present();
    rig_seat *seat = watch(r, process_of(leader), OFTEN_NS);
    assert_in_range(questions(r, 400), 1, 2);

    /* Those that are left find out, too, as where the network swallows the end of a link. */
    const char *second = strstr(redis_server_say(server, "CLIENT LIST TYPE pubsub"), "\nid=");
    redis_server_say(server, "CLIENT KILL ID %d", atoi(second + strlen("\nid=")));
    assert_true(rig_wait(r, &seat->gones, 1));
    rig_detach(r, seat);
    rig_close(leader);
    rig_close(r);
}

static void the_end_of_a_link_has_the_server_asked(void **state)
{
    (void)state;
    rig *r = present();
    rig *leader = present();
    rig_seat *seat = watch(r, process_of(leader), SELDOM_NS);
    rig_run_ms(r, 100);
    assert_int_equal(seat->gones, 0);
    rig_close(leader);
    assert_true(rig_wait(r, &seat->gones, 1));
    rig_detach(r, seat);
    rig_close(r);
}

/* The server decides. It is asked a few times, in case it hears of the end later than we do, and then
 * as often as without a link. */
static void a_link_that_ends_proves_nothing(void **state)
{
    (void)state;
    rig *r = present();
    rig *leader = present();
    rig_seat *seat = watch(r, process_of(leader), SELDOM_NS);
    rig_run_ms(r, 50);
    irx__line_close(line_of(leader), leader->loop);
    assert_in_range(questions(r, 300), 8, 20);
    assert_int_equal(questions(r, 100), 0);
    assert_int_equal(seat->gones, 0);
    irx__medium_redis.watch(r->medium, &seat->seat, process_of(leader), OFTEN_NS);
    assert_in_range(questions(r, 400), 5, 25);

    /* Once it can be called again it is. */
    irx__line_open(line_of(leader), leader->loop, process_of(leader));
    rig_run_ms(r, 1000);
    assert_in_range(questions(r, 400), 0, 2);
    rig_detach(r, seat);
    rig_close(leader);
    rig_close(r);
}

static int callers(const rig *r)
{
    int count = 0;
    for (int i = 0; i < IRX__CALLERS; i++) {
        count += ev_is_active(&line_of(r)->callers[i].heard) ? 1 : 0;
    }
    return count;
}

/* The one that finds no place waits, which costs the leader nothing. */
static void members_without_a_place_wait_for_one(void **state)
{
    (void)state;
    enum { MANY = IRX__CALLERS + 1 };
    struct ev_io links[MANY];
    rig *leader = present();
    irx_id process = process_of(leader);
    for (int i = 0; i < MANY; i++) {
        ev_init(&links[i], NULL);
        assert_true(irx__link_open(&links[i], leader->loop, process));
        assert_true(irx__link_begin(&links[i], leader->loop, process));
        ev_io_stop(leader->loop, &links[i]);
        rig_run_ms(leader, 2);
    }
    assert_int_equal(callers(leader), IRX__CALLERS);
    assert_false(ev_is_active(&line_of(leader)->listener.ready));
    close(links[0].fd);
    rig_run_ms(leader, 20);
    assert_int_equal(callers(leader), IRX__CALLERS);
    assert_true(ev_is_active(&line_of(leader)->listener.ready));
    for (int i = 1; i < MANY; i++) {
        close(links[i].fd);
    }
    rig_close(leader);
}

static void strangers_keep_nobody_from_hearing_the_end(void **state)
{
    (void)state;
    enum { STRANGERS = 300 };
    static struct ev_io strangers[STRANGERS];
    rig *r = present();
    rig *leader = present();
    for (int i = 0; i < STRANGERS; i++) {
        assert_true(irx__link_open(&strangers[i], r->loop, process_of(leader)));
        /* The last is silent, or the count would depend on the order of a loop's events. */
        if (i % 2 == 0) {
            assert_int_equal(send(strangers[i].fd, "hello", 5, 0), 5);
        }
        ev_io_stop(r->loop, &strangers[i]);
    }
    rig_run_ms(leader, 50);
    rig_seat *seat = watch(r, process_of(leader), SELDOM_NS);
    rig_run_ms(r, 50);
    rig_run_ms(leader, 50);
    assert_int_equal(callers(leader), IRX__CALLERS);
    rig_close(leader);
    assert_true(rig_wait(r, &seat->gones, 1));
    for (int i = 0; i < STRANGERS; i++) {
        close(strangers[i].fd);
    }
    rig_detach(r, seat);
    rig_close(r);
}

/* ---- by TCP ---------------------------------------------------------------------------------- */

static const irx__access by_tcp = {.tls_verify = true, .links = IRX_LINKS_TCP};

/* One that can't be reached as those on one host reach each other. */
static rig *present_elsewhere(void)
{
    rig *r = present_by(&by_tcp);
    irx__line_close(line_of(r), r->loop);
    return r;
}

static bool is_linked(const rig *r)
{
    const irx__server *mine = (const irx__server *)r->medium;
    return mine->watched_count == 1 && mine->watched[0].link &&
           irx__link_stands(mine->watched[0].link);
}

/* Both loops in turn, for as long as it may take. */
static bool links_up(rig *r, rig *leader)
{
    for (int i = 0; i < 200 && !is_linked(r); i++) {
        rig_run_ms(r, 5);
        rig_run_ms(leader, 5);
    }
    return is_linked(r);
}

static void a_process_elsewhere_is_called_by_tcp(void **state)
{
    (void)state;
    rig *r = present_by(&by_tcp);
    rig *leader = present_elsewhere();
    rig_seat *seat = watch(r, process_of(leader), SELDOM_NS);
    assert_true(links_up(r, leader));
    rig_run_ms(leader, 20);
    assert_int_equal(seat->gones, 0);
    assert_int_equal(r->messages + leader->messages, 0); /* the members hear nothing of it */
    rig_close(leader);
    assert_true(rig_wait(r, &seat->gones, 1));
    rig_detach(r, seat);
    rig_close(r);
}

/* Whoever else could not be called: no end may fall between the first call and the first look. */
static void a_new_leader_is_called_at_once(void **state)
{
    (void)state;
    rig *r = present();
    rig *far = present_elsewhere();
    rig *near = present();
    rig_seat *seat = watch(r, process_of(far), OFTEN_NS);
    rig_run_ms(r, 100);
    assert_false(is_linked(r));
    irx__medium_redis.watch(r->medium, &seat->seat, process_of(near), SELDOM_NS);
    rig_run_ms(r, 20);
    assert_true(is_linked(r));
    for (int i = 0; i < 3; i++) { /* each looks anew */
        irx__medium_redis.watch(r->medium, &seat->seat, process_of(near), SELDOM_NS);
        rig_run_ms(r, 10);
    }
    rig_run_ms(near, 20);
    assert_int_equal(callers(near), 1);
    irx__medium_redis.unwatch(r->medium, &seat->seat);
    rig_run_ms(near, 20);
    assert_int_equal(callers(near), 0);
    rig_detach(r, seat);
    rig_close(r);
    rig_close(far);
    rig_close(near);
}

static void who_does_not_want_it_is_not_called_by_tcp(void **state)
{
    (void)state;
    rig *r = present();
    rig *leader = present_elsewhere();
    rig_seat *seat = watch(r, process_of(leader), OFTEN_NS);
    assert_false(links_up(r, leader));
    char address[IRX__LINE_ADDRESS_MAX];
    assert_true(irx__line_address(&((irx__server *)leader->medium)->lines[1], address));
    irx__server_call(r->medium, process_of(leader), address); /* as if somebody had answered */
    assert_false(links_up(r, leader));
    rig_detach(r, seat);
    rig_close(leader);
    rig_close(r);
}

/* A filter, say, drops what comes: here the few who may wait are there already. */
static void a_call_that_nobody_answers_saves_no_question(void **state)
{
    (void)state;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    struct ev_io waiting[2] = {{0}};
    char text[IRX__LINE_ADDRESS_MAX];
    int silent = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(silent, (struct sockaddr *)&address, length), 0);
    assert_int_equal(listen(silent, 0), 0);
    assert_int_equal(getsockname(silent, (struct sockaddr *)&address, &length), 0);
    snprintf(text, sizeof text, "127.0.0.1 %u", ntohs(address.sin_port));
    rig *r = present_by(&by_tcp);
    rig *leader = present_elsewhere();
    for (int i = 0; i < 2; i++) {
        assert_true(irx__link_open_tcp(&waiting[i], r->loop, text));
        ev_io_stop(r->loop, &waiting[i]);
    }
    rig_seat *seat = watch(r, process_of(leader), OFTEN_NS);
    rig_run_ms(r, 10);
    irx__server_call(r->medium, process_of(leader), text);
    assert_in_range(questions(r, 400), 5, 25);
    assert_false(is_linked(r));
    rig_detach(r, seat);
    close(waiting[0].fd);
    close(waiting[1].fd);
    close(silent);
    rig_close(leader);
    rig_close(r);
}

static void nonsense_about_lines_does_no_harm(void **state)
{
    (void)state;
    static const char *const said[] = {"line",
                                       "line: %s",
                                       "line: %s ",
                                       "line: %s 127.0.0.1",
                                       "line: %s nowhere 1",
                                       "line: %s 127.0.0.1 99999999",
                                       "line? %s and more",
                                       "line: zzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzz"};
    rig *r = present_by(&by_tcp);
    rig *leader = present_elsewhere();
    rig_seat *seat = watch(r, process_of(leader), SELDOM_NS);
    char us[33], them[33], text[128];
    irx_id_print(process_of(r), us);
    irx_id_print(process_of(leader), them);
    rig_run_ms(r, 20);
    for (size_t i = 0; i < sizeof said / sizeof said[0]; i++) {
        snprintf(text, sizeof text, said[i], them);
        const char *heard = redis_server_say(server, "PUBLISH interrex:presence:%s %s", us, text);
        assert_string_equal(heard, "1");
        rig_run_ms(r, 10);
        assert_false(is_linked(r));
    }
    assert_int_equal(r->downs[0] + r->downs[1], 0);
    assert_int_equal(r->messages, 2); /* the first and the last are not about lines */
    rig_detach(r, seat);
    rig_close(leader);
    rig_close(r);
}

/* Another process may have the port by now. */
static void whoever_means_another_process_is_hung_up_on(void **state)
{
    (void)state;
    rig *r = present_by(&by_tcp);
    rig *leader = present_elsewhere();
    rig *stranger = present_elsewhere();
    char address[IRX__LINE_ADDRESS_MAX];
    assert_true(irx__line_address(&((irx__server *)stranger->medium)->lines[1], address));
    rig_seat *seat = watch(r, process_of(leader), SELDOM_NS);
    rig_run_ms(r, 20); /* the leader does not answer, as its loop rests */
    irx__server_call(r->medium, process_of(leader), address);
    rig_run_ms(r, 20);
    assert_true(is_linked(r));
    rig_run_ms(stranger, 20);
    rig_run_ms(r, 20);
    assert_false(is_linked(r));
    assert_int_equal(seat->gones, 0);
    rig_detach(r, seat);
    rig_close(r);
    rig_close(stranger);
    rig_close(leader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_watches_are_one_question),
        cmocka_unit_test(a_link_saves_most_questions),
        cmocka_unit_test(the_end_of_a_link_has_the_server_asked),
        cmocka_unit_test(a_link_that_ends_proves_nothing),
        cmocka_unit_test(members_without_a_place_wait_for_one),
        cmocka_unit_test(strangers_keep_nobody_from_hearing_the_end),
        cmocka_unit_test(a_process_elsewhere_is_called_by_tcp),
        cmocka_unit_test(a_new_leader_is_called_at_once),
        cmocka_unit_test(who_does_not_want_it_is_not_called_by_tcp),
        cmocka_unit_test(a_call_that_nobody_answers_saves_no_question),
        cmocka_unit_test(nonsense_about_lines_does_no_harm),
        cmocka_unit_test(whoever_means_another_process_is_hung_up_on),
    };
    return cmocka_run_group_tests(tests, start_server, stop_server);
}
