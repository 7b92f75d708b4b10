/* The presence of this process: a key under a lease, which etcd deletes when the lease is not renewed
 * in time. Before it is there the watch stands, so that nothing is missed from then on. Decides how
 * long a lease is, and gives it up before etcd can have ended it. That another's has ended is for
 * etcd to say. */
#include "base/error.h"
#include "medium/etcd/internal.h"
#include "os/clock.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    LEAST_S = 2,  /* etcd gives no shorter lease: it has to survive an election among its members */
    RENEWALS = 4, /* within the time of a holder's lease */
    STANDBY_S =
        4, /* no lease is lengthened beyond this, since a longer one costs few requests anyway */
    MARGIN = 100 /* one part in so many of it is not counted on, for etcd's clock may be faster */
};

static const int64_t SECOND_NS = 1000000000;

/* A whole timeout is left of it whenever its process stops, so no leadership outlasts it. */
static int64_t holders_lease_s(const irx_medium *medium)
{
    const int64_t needed_ns = medium->server.config.timeout_ns / (RENEWALS - 1) * RENEWALS;
    const int64_t seconds = (needed_ns + SECOND_NS - 1) / SECOND_NS;
    return seconds > LEAST_S ? seconds : LEAST_S;
}

/* No failover waits for the end of a standby's presence. It may last for 2.25 timeouts, as long as a silent
 * standby keeps its row on other backends. */
static int64_t lease_s(const irx_medium *medium)
{
    const int64_t held_ns = medium->lease.held_ns, least_s = holders_lease_s(medium);
    if (held_ns != 0 && irx__clock_boot_ns() - held_ns < STANDBY_S * SECOND_NS) {
        return least_s;
    }
    const int64_t silent_s = (medium->server.config.timeout_ns * 9 / 4 + SECOND_NS - 1) / SECOND_NS;
    const int64_t seconds = silent_s < STANDBY_S ? silent_s : STANDBY_S;
    return seconds > least_s ? seconds : least_s;
}

static irx__etcd_lane *lane_of(irx_medium *medium)
{
    return &medium->lanes[IRX_ETCD_LEASE];
}

char *irx__etcd_lease_body(const char *name, int64_t value, size_t *length)
{
    char *text = malloc(64);
    if (text) {
        *length = (size_t)snprintf(text, 64, "{\"%s\":\"%" PRId64 "\"}", name, value);
    }
    return text;
}

static void ask(irx__etcd_lane *lane, const char *path, const char *name, int64_t value,
                void (*answered)(irx_medium *medium, irx__etcd_question *question,
                                 const irx__etcd_answer *answer))
{
    size_t length = 0;
    irx__etcd_question *question = calloc(1, sizeof *question);
    if (question) {
        question->answered = answered;
        question->recurs = lane->medium->lease.is_up;
    }
    char *body = irx__etcd_lease_body(name, value, &length);
    irx__etcd_ask(lane, question, path, body, length);
}

/* ---- the lease ------------------------------------------------------------------------------- */

static int64_t end_of(const irx__etcd_lease *lease, int64_t ttl_s)
{
    return lease->asked_ns + ttl_s * SECOND_NS - ttl_s * SECOND_NS / MARGIN;
}

/* Both the lease's end and its next renewal count from the sending of what etcd has confirmed. A standby
 * may be elected at any moment, so as much is left of its lease as of a holder's. */
static void count_lease(irx_medium *medium)
{
    struct ev_loop *loop = medium->server.config.loop;
    irx__etcd_lease *lease = &medium->lease;
    const int64_t left_ns = holders_lease_s(medium) * SECOND_NS / RENEWALS * (RENEWALS - 1);
    const bool is_too_long = lease->ttl_s > lease_s(medium);
    const int64_t due_ns = lease->asked_ns + (is_too_long ? 0 : lease->ttl_s * SECOND_NS - left_ns);
    lease->until_ns = end_of(lease, lease->ttl_s);
    ev_timer_set(&lease->deadline, (double)(due_ns - irx__clock_boot_ns()) * 1e-9, 0.0);
    ev_timer_start(loop, &lease->deadline);
}

static void renewed(irx_medium *medium, irx__etcd_question *question,
                    const irx__etcd_answer *answer)
{
    if (irx__etcd_number(yyjson_obj_get(answer->root, "result"), "TTL") == 0) {
        irx__etcd_fail(question->lane, IRX_EUNAVAILABLE,
                       "this process's presence lease was not renewed in time; reconnecting");
    } else {
        count_lease(medium);
    }
}

static void grant(irx_medium *medium);

static void renew(irx_medium *medium)
{
    if (medium->lease.ttl_s != lease_s(medium) || medium->lease.next_id != 0) {
        grant(medium);
        return;
    }
    medium->lease.asked_ns = irx__clock_boot_ns();
    ask(lane_of(medium), "/v3/lease/keepalive", "ID", medium->lease.id, renewed);
}

/* While the timer is stopped, a request is under way, and its answer sees to the lease. */
void irx__etcd_note_holding(irx_medium *medium)
{
    irx__etcd_lease *lease = &medium->lease;
    lease->held_ns = irx__clock_boot_ns();
    if (ev_is_active(&lease->deadline) && lease->ttl_s > lease_s(medium)) {
        ev_timer_stop(medium->server.config.loop, &lease->deadline);
        count_lease(medium);
    }
}

static void on_deadline(struct ev_loop *loop, ev_timer *timer, int events)
{
    (void)loop;
    (void)events;
    renew(timer->data);
}

static void present(irx_medium *medium, irx__etcd_question *question,
                    const irx__etcd_answer *answer)
{
    irx__etcd_lease *lease = &medium->lease;
    const bool has_moved = lease->is_up;
    if (has_moved && !irx__etcd_succeeded(answer)) {
        irx__etcd_fail(question->lane, IRX_EUNAVAILABLE,
                       "this process's presence key was deleted; reconnecting");
        return;
    }
    lease->id = lease->next_id;
    lease->next_id = 0;
    lease->ttl_s = lease->asked_s;
    lease->is_up = true;
    count_lease(medium);
    if (has_moved) {
        return;
    }
    irx__etcd_look(medium);
    irx__server_up(medium, IRX_CHANNEL_PRESENCE, medium->process); /* which may close the medium */
    for (irx_seat *seat = irx__server_first(medium); seat && medium->is_up;
         seat = irx__server_next(medium)) {
        irx__server_hear(medium, seat, NULL, 0); /* what was said before was lost */
    }
}

static void granted(irx_medium *medium, irx__etcd_question *question,
                    const irx__etcd_answer *answer)
{
    const irx_id *given = medium->server.config.process;
    char key[IRX__ETCD_KEY_MAX];
    irx__etcd_txn txn;
    irx__etcd_lease *lease = &medium->lease;
    lease->next_id = irx__etcd_number(answer->root, "ID");
    if (lease->next_id == 0) { /* the key would stay for ever */
        irx__etcd_fail(question->lane, IRX_EPROTOCOL, "it granted no lease");
        return;
    }
    irx__etcd_question *next = calloc(1, sizeof *next);
    if (!lease->is_up) {
        medium->process = given ? *given : irx__random_id();
    }
    if (!next || !irx__etcd_txn_begin(&txn)) {
        free(next);
        irx__etcd_fail(question->lane, IRX_ENOMEM, "out of memory");
        return;
    }
    irx__etcd_process_key(medium, medium->process, key);
    if (lease->is_up) { /* a presence that has ended must never return */
        const int64_t end_ns = end_of(lease, lease->asked_s);
        lease->until_ns = end_ns < lease->until_ns ? end_ns : lease->until_ns;
        irx__etcd_if_exists(&txn, key, true);
    }
    irx__etcd_put(&txn, key, (irx__etcd_bytes){"", 0}, lease->next_id);
    next->answered = present;
    next->recurs = lease->is_up;
    irx__etcd_ask_txn(question->lane, next, &txn);
}

/* The key is created on the new lease, or moved to it. The former lease then runs out without a key. */
static void grant(irx_medium *medium)
{
    medium->lease.asked_ns = irx__clock_boot_ns();
    medium->lease.asked_s = lease_s(medium);
    ask(lane_of(medium), "/v3/lease/grant", "TTL", medium->lease.asked_s, granted);
}

/* ---- the watch ------------------------------------------------------------------------------- */

static void heard(void *owner, irx__http_request *request, const char *line, size_t length)
{
    irx_medium *medium = owner;
    irx__etcd_lane *lane = &medium->lanes[IRX_ETCD_NEWS];
    yyjson_doc *document = yyjson_read(line, length, 0);
    yyjson_val *result = yyjson_obj_get(yyjson_doc_get_root(document), "result");
    yyjson_val *event;
    size_t i, count;
    if (!result || yyjson_get_bool(yyjson_obj_get(result, "canceled"))) {
        const char *reason = yyjson_get_str(yyjson_obj_get(result, "cancel_reason"));
        irx__etcd_fail(lane, IRX_EUNAVAILABLE,
                       reason ? reason : "the watch stopped delivering changes");
    } else if (request->expire && yyjson_get_bool(yyjson_obj_get(result, "created")) &&
               ++medium->watches == IRX__ETCD_WATCHES) {
        request->expire = NULL; /* it may be silent from now on */
        grant(medium);
    }
    yyjson_arr_foreach(yyjson_obj_get(result, "events"), i, count, event)
    {
        if (lane->is_ready) { /* whoever heard the one before may have closed it */
            irx__etcd_heard(medium, event);
        }
    }
    yyjson_doc_free(document);
}

/* A watch has no end but a failure. */
static void ended(void *owner, irx__http_request *request, unsigned status, const char *body,
                  size_t length)
{
    irx_medium *medium = owner;
    irx__etcd_lane *lane = &medium->lanes[IRX_ETCD_NEWS];
    irx__etcd_answer answer = {0};
    irx__etcd_meaning meaning;
    irx_error why;
    (void)request;
    if (length > 0 && irx__etcd_read_on(lane, status, body, length, &answer, &meaning, &why) != 0) {
        irx__etcd_fail_for(lane, &why);
        return;
    }
    irx__etcd_answer_free(&answer);
    irx__etcd_fail(lane, IRX_EUNAVAILABLE, "the server ended the watch");
}

static void never_began(void *owner, irx__http_request *request)
{
    irx_medium *medium = owner;
    (void)request;
    irx__etcd_fail(&medium->lanes[IRX_ETCD_NEWS], IRX_EUNREACHABLE,
                   "the server did not answer in time");
}

/* Nobody needs to hear of a new presence, and in a mass start each would be told to all. */
static void begin_watch(irx_medium *medium)
{
    char notes[IRX__ETCD_KEY_MAX], presences[IRX__ETCD_KEY_MAX];
    char *body;
    size_t length;
    irx__http_request *request = calloc(1, sizeof *request);
    medium->watches = 0;
    irx__etcd_key(medium, "news/at/", "", notes);
    irx__etcd_key(medium, "news/process/", "", presences);
    if (!irx__etcd_watch_body(notes, presences, &body, &length)) {
        body = NULL;
    }
    if (request) {
        request->answer = ended;
        request->line = heard;
        request->expire = never_began;
        request->deadline_ns = irx__clock_boot_ns() + IRX_CONNECT_LIMIT_NS;
    }
    irx__etcd_send(&medium->lanes[IRX_ETCD_NEWS], request, "/v3/watch", body, length);
}

/* ---- from lanes to a presence ---------------------------------------------------------------- */

void irx__etcd_appear(irx_medium *medium)
{
    if (medium->lease.is_up) {
        renew(medium); /* its token was refused, and it has a new one */
    } else if (lane_of(medium)->is_ready && medium->lanes[IRX_ETCD_NEWS].is_ready) {
        begin_watch(medium);
    }
}

void irx__etcd_vanish(irx_medium *medium)
{
    ev_timer_stop(medium->server.config.loop, &medium->lease.deadline);
    const int64_t ids[] = {medium->lease.id, medium->lease.next_id};
    for (size_t i = 0; i < sizeof ids / sizeof *ids; i++) {
        if (ids[i] != 0 && medium->is_up) {
            /* By the connection that stays: nobody has to wait for the lease's end. */
            ask(&medium->lanes[IRX_ETCD_COMMAND], "/v3/lease/revoke", "ID", ids[i], NULL);
        }
    }
    medium->lease.id = medium->lease.next_id = 0;
    medium->lease.is_up = false;
    medium->process = (irx_id){0, 0};
}

void irx__etcd_presence_init(irx_medium *medium)
{
    ev_init(&medium->lease.deadline, on_deadline);
    medium->lease.deadline.data = medium;
}
