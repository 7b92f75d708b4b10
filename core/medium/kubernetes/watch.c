/* One watch for the Leases of all seats. Decides what is a reason to look: a Lease that has another
 * holder or value, and a holder that falls silent. Nothing that it hears reaches the engine as a record,
 * so a watch that is lost, late or refused costs time and never a leadership. */
#include "base/error.h"
#include "medium/kubernetes/internal.h"
#include "os/clock.h"
#include "os/libc.h"

#include <inttypes.h>

#define LIST_LIMIT_NS (10 * IRX__KUBE_SECOND_NS)

/* The server sends a bookmark every minute. */
#define DEAF_NS (90 * IRX__KUBE_SECOND_NS)

/* ---- what is heard --------------------------------------------------------------------------- */

/* A hold counts from the reading that shows the last renewal. Without this the next poll would be that
 * reading, up to a time-out later. */
static void on_silence(struct ev_loop *loop, ev_timer *watch, int events)
{
    irx_seat *seat = watch->data;
    irx_medium *medium = ((irx__kube_seat *)seat->data)->medium;
    (void)events;
    ev_timer_stop(loop, watch);
    irx__server_enter(medium);
    irx__server_hear(medium, seat, NULL, 0);
    irx__server_leave(medium);
}

static bool is_renewal(const irx__ledger *known, const irx_record *heard)
{
    return known->has_record && known->record.term == heard->term &&
           irx_id_equal(known->record.session, heard->session) &&
           !irx__version_is_newer(heard->value, known->record.value);
}

static void lease_heard(irx_seat *seat, yyjson_val *object, bool is_deleted)
{
    irx__kube_seat *mine = seat->data;
    irx__kube_lease heard;
    const bool skips_renewals = mine->medium->skips_renewals;
    /* A Lease leaves such a watch with its first renewal, which is told as a deletion. */
    if ((is_deleted && !skips_renewals) || irx__kube_lease_read(object, 0, &heard)) {
        irx__server_hear(mine->medium, seat, NULL, 0);
        return;
    }
    const irx_record *record = &heard.ledger.record;
    if (!irx_id_none(record->session) && irx_id_equal(record->session, mine->session)) {
        return; /* our own write */
    }
    if (!skips_renewals) {
        ev_timer_again(mine->medium->server.config.loop, &mine->watch);
    }
    if (!is_renewal(&mine->lease.ledger, record)) {
        irx__server_hear(mine->medium, seat, NULL, 0);
    }
}

static void tell_seats(irx_medium *medium, yyjson_val *object, bool is_deleted)
{
    const irx__span label = irx__kube_text(object, IRX__KUBE_LABEL);
    const irx__span name = irx__kube_text(object, IRX__KUBE_NAME);
    for (irx_seat *seat = irx__server_first(medium); seat && medium->news.is_busy;
         seat = irx__server_next(medium)) {
        const irx__kube_seat *mine = seat->data;
        if (strcmp(label.text, mine->names.label) != 0) {
            continue;
        }
        if (irx__span_is(name, mine->names.lease)) {
            lease_heard(seat, object, is_deleted);
        } else {
            irx__kube_member_heard(seat, object, is_deleted);
        }
    }
}

/* ---- its end --------------------------------------------------------------------------------- */

static void follow(irx_medium *medium);

static void begin(irx_medium *medium)
{
    medium->version = 0;
    medium->skips_renewals = false;
    medium->opened_ns = medium->heard_ns = irx__clock_boot_ns();
    irx__kube_lane_close(&medium->news);
    irx__kube_lane_open(&medium->news);
}

static bool may_ask(const irx_medium *medium)
{
    const int64_t now_ns = irx__clock_boot_ns();
    return medium->pauses[IRX_KUBE_WATCH].until_ns <= now_ns &&
           irx__kube_login_is_valid(medium, now_ns);
}

static bool has_rested(const irx_medium *medium)
{
    return irx__clock_boot_ns() - medium->opened_ns >= medium->server.config.heartbeat_ns &&
           may_ask(medium);
}

static void look_later(irx__kube_seat *mine)
{
    if (!ev_is_active(&mine->watch)) {
        ev_timer_again(mine->medium->server.config.loop, &mine->watch);
    }
}

/* A watch that stood is followed by the next at once. The end of any other is a silence: the seats
 * will look, and that begins one. */
static void end(irx_medium *medium)
{
    irx__kube_lane_close(&medium->news);
    for (irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        look_later(seat->data);
    }
    if (medium->heard_ns != medium->opened_ns && has_rested(medium)) {
        begin(medium);
    }
}

static void ended(void *owner, irx__http_request *sent, unsigned status, const char *body,
                  size_t length)
{
    irx_medium *medium = owner;
    const irx_sink *sink = &medium->server.config.sink;
    const irx__kube_answer answer =
        irx__kube_answer_read("without a watch, handovers are slow", status, body, length);
    irx__kube_pause_note((irx__kube_sent *)sent, status, &answer.why);
    yyjson_doc_free(answer.document);
    end(medium);
    if (status == 403 && !medium->has_warned) {
        medium->has_warned = true;
        sink->warning(sink->owner, &answer.why);
    }
}

static void failed(void *medium, irx__http *http, const irx_error *why)
{
    (void)http;
    (void)why; /* operations meet the same trouble, and tell it */
    end(medium);
}

/* ---- a list, and all that follows it --------------------------------------------------------- */

static bool note_version(irx_medium *medium, yyjson_val *object)
{
    const bool has_one =
        irx__read_number(irx__kube_text(object, IRX__KUBE_VERSION), UINT64_MAX, &medium->version);
    medium->version = has_one ? medium->version : 0;
    return has_one;
}

/* Another selector takes another connection, on which the watch continues without a list. */
static void skip_renewals_if_unneeded(irx_medium *medium)
{
    if (!medium->skips_renewals && medium->version > 0 && irx__http_is_open(medium->news.http) &&
        has_rested(medium) && irx__kube_may_skip_renewals(medium)) {
        medium->skips_renewals = true;
        medium->opened_ns = irx__clock_boot_ns();
        irx__kube_lane_close(&medium->news);
        irx__kube_lane_open(&medium->news);
    }
}

/* Bookmarks have no label. An error (410 Gone) has no version either, and the watch ends after it. */
static void heard(void *owner, irx__http_request *sent, const char *line, size_t length)
{
    irx_medium *medium = owner;
    yyjson_doc *document = yyjson_read(line, length, 0);
    yyjson_val *event = yyjson_doc_get_root(document);
    (void)sent;
    medium->heard_ns = irx__clock_boot_ns();
    medium->has_warned = false;
    note_version(medium, yyjson_obj_get(event, "object"));
    tell_seats(medium, yyjson_obj_get(event, "object"),
               irx__span_is(irx__kube_text(event, "type"), "DELETED"));
    if (irx__kube_text(yyjson_obj_get(event, "object"), IRX__KUBE_RENEWAL_LABEL).length > 0) {
        skip_renewals_if_unneeded(medium);
    }
    yyjson_doc_free(document);
}

static void tell_list(irx_medium *medium, yyjson_val *list)
{
    const int64_t asked_ns = medium->opened_ns;
    yyjson_arr_iter items = yyjson_arr_iter_with(yyjson_obj_get(list, "items"));
    for (yyjson_val *object; (object = yyjson_arr_iter_next(&items));) {
        tell_seats(medium, object, false);
    }
    for (irx_seat *seat = irx__server_first(medium); seat && medium->news.is_busy;
         seat = irx__server_next(medium)) {
        if (((irx__kube_seat *)seat->data)->is_watched) {
            irx__kube_members_heard(seat, asked_ns);
        }
    }
}

/* The server ends every watch within an hour. The next continues from there, because a list for each
 * member would cost the square of the members. */
static void ran_out(void *owner, irx__http_request *sent, unsigned status, const char *body,
                    size_t length)
{
    irx_medium *medium = owner;
    if (status == 200 && medium->version > 0 && has_rested(medium) &&
        !irx__http_is_ending(medium->news.http)) {
        medium->opened_ns = irx__clock_boot_ns();
        follow(medium);
    } else {
        ended(medium, sent, status, body, length);
    }
}

static void follow(irx_medium *medium)
{
    static const irx__http_request how = {.answer = ran_out, .line = heard};
    char path[IRX__KUBE_WATCH_PATH_MAX];
    snprintf(path, sizeof path, "%s?%s%s&watch=1&allowWatchBookmarks=true&resourceVersion=%" PRIu64,
             medium->leases, medium->selector,
             medium->skips_renewals ? ",%21" IRX__KUBE_RENEWAL : "", medium->version);
    irx__kube_lane_send(&medium->news, &how, IRX_KUBE_GET, path, NULL);
}

/* A watch without a version would tell the same, but Kubernetes 1.34 refuses that on older etcds. */
static void listed(void *owner, irx__http_request *sent, unsigned status, const char *body,
                   size_t length)
{
    irx_medium *medium = owner;
    yyjson_doc *document = yyjson_read(body, length, 0);
    yyjson_val *list = yyjson_doc_get_root(document);
    if (note_version(medium, list)) {
        follow(medium);
        tell_list(medium, list);
    } else {
        ended(medium, sent, status, body, length);
    }
    yyjson_doc_free(document);
}

static void unlisted(void *medium, irx__http_request *sent)
{
    (void)sent;
    end(medium);
}

static void select_seats(irx_medium *medium)
{
    char *const names = stpcpy(medium->selector, "labelSelector=" IRX__KUBE_ELECTION);
    char *at = names;
    size_t count = 0;
    for (irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        irx__kube_seat *mine = seat->data;
        mine->is_watched = true;
        if (++count <= IRX__KUBE_NAMED_MAX) {
            at = stpcpy(stpcpy(at, count == 1 ? "+in+(" : ","), mine->names.label);
        }
    }
    strcpy(at, ")");
    medium->watches_all = count > IRX__KUBE_NAMED_MAX;
    if (medium->watches_all) {
        *names = '\0';
    }
}

static void opened(void *owner, irx__http *http)
{
    const irx__http_request how = {
        .answer = listed, .expire = unlisted, .deadline_ns = irx__clock_boot_ns() + LIST_LIMIT_NS};
    irx_medium *medium = owner;
    char path[IRX__KUBE_WATCH_PATH_MAX];
    (void)http;
    medium->skips_renewals = medium->skips_renewals && irx__kube_may_skip_renewals(medium);
    if (medium->skips_renewals) {
        follow(medium);
        return;
    }
    select_seats(medium);
    snprintf(path, sizeof path, "%s?%s&resourceVersion=0", medium->leases, medium->selector);
    irx__kube_lane_send(&medium->news, &how, IRX_KUBE_GET, path, NULL);
}

const irx__http_hooks irx__kube_watch_hooks = {
    .opened = opened, .failed = failed, .enter = irx__server_enter, .leave = irx__server_leave};

void irx__kube_watch_keep(irx_seat *seat)
{
    const irx__kube_seat *mine = seat->data;
    irx_medium *medium = mine->medium;
    const bool will_do = (mine->is_watched || medium->watches_all) &&
                         !(medium->skips_renewals && irx__kube_needs_renewals(mine)) &&
                         irx__clock_boot_ns() - medium->heard_ns < DEAF_NS;
    if (irx__http_is_open(medium->news.http) ? !will_do && may_ask(medium)
                                             : !medium->news.is_busy && has_rested(medium)) {
        begin(medium);
    } else if (!medium->news.is_busy || (!will_do && !may_ask(medium))) {
        look_later(seat->data);
    }
}

void irx__kube_watch_init(irx_seat *seat)
{
    irx__kube_seat *mine = seat->data;
    const double heartbeat_s = (double)mine->medium->server.config.heartbeat_ns * 1e-9;
    ev_timer_init(&mine->watch, on_silence, 0.0, 1.25 * heartbeat_s);
    mine->watch.data = seat;
}
