/* Gives each request a connection. Decides which goes first where there are too many: renewals, then
 * whatever is due soonest. A request that has waited too long is refused here, because a time-out would
 * cost all elections their connections. Requests also wait here for a pause to end, or for a credential.
 * It must never send anything twice. */
#include "base/error.h"
#include "medium/kubernetes/internal.h"
#include "os/clock.h"

#include <stdarg.h>

static void dispatch(irx_medium *medium);

void irx__kube_fail(irx_medium *medium, const irx_error *why)
{
    static const irx_error no_memory = {.code = IRX_ENOMEM, .text = "out of memory for a request"};
    medium->is_failing = true;
    irx__http_fail(medium->lanes[0].http, why ? why : &no_memory);
}

static irx__kube_requests *queue_of(irx_medium *medium, const irx__kube_request *request)
{
    return request->is_late ? &medium->refused : &medium->waiting;
}

void irx__kube_cancel(irx_medium *medium, irx__kube_request *request)
{
    if (request->lane) {
        request->lane->request = NULL;
    } else if (request->answered) {
        IRX__QUEUE_REMOVE(queue_of(medium, request), request);
    }
    free(request->body);
    request->body = NULL;
    request->lane = NULL;
    request->answered = NULL;
}

/* ---- waiting --------------------------------------------------------------------------------- */

static const irx__kube_pause *pause_of(const irx_medium *medium, const irx__kube_request *request)
{
    return &medium->pauses[irx__kube_rank_of(request)];
}

static bool is_held(const irx_medium *medium, const irx__kube_request *request, int64_t now_ns)
{
    return pause_of(medium, request)->until_ns > now_ns ||
           !irx__kube_login_is_valid(medium, now_ns);
}

/* One that cannot outlast its pause is refused at once, and so delays neither a stop nor a renewal. */
static bool is_hopeless(const irx_medium *medium, const irx__kube_request *request, int64_t now_ns)
{
    return request->latest_ns < now_ns || request->latest_ns < pause_of(medium, request)->until_ns;
}

static void arm_deadline(irx_medium *medium, int64_t now_ns)
{
    struct ev_loop *loop = medium->server.config.loop;
    int64_t due_ns = IRX_NEVER;
    for (const irx__kube_request *each = medium->waiting.first; each; each = each->next) {
        const int64_t until_ns = pause_of(medium, each)->until_ns;
        const int64_t at_ns = is_hopeless(medium, each, now_ns) ? now_ns
                              : until_ns > now_ns               ? until_ns
                                                                : each->latest_ns;
        due_ns = is_held(medium, each, now_ns) && at_ns < due_ns ? at_ns : due_ns;
    }
    ev_timer_stop(loop, &medium->deadline);
    if (due_ns != IRX_NEVER) {
        ev_now_update(loop);
        ev_timer_set(&medium->deadline, (double)(due_ns - now_ns) * 1e-9, 0.0);
        ev_timer_start(loop, &medium->deadline);
    }
}

/* ---- answers --------------------------------------------------------------------------------- */

static void tell(irx_medium *medium, irx__kube_request *request, irx__kube_answer *answer)
{
    irx__kube_answered *answered = request->answered;
    irx__kube_cancel(medium, request);
    answered(request->owner, answer);
}

static irx__kube_request *find_late(const irx_medium *medium, int64_t now_ns)
{
    irx__kube_request *request = medium->waiting.first;
    while (request && !is_hopeless(medium, request, now_ns)) {
        request = request->next;
    }
    return request ? request : medium->refused.first;
}

/* Whoever is told may change the queues, so each search begins anew. */
static void refuse_late(irx_medium *medium)
{
    const int64_t now_ns = irx__clock_boot_ns();
    for (irx__kube_request *request; (request = find_late(medium, now_ns));) {
        irx__kube_answer answer = {.meaning = IRX_KUBE_REFUSED};
        if (pause_of(medium, request)->until_ns > now_ns) {
            answer.why = pause_of(medium, request)->why;
        } else if (medium->login.child && is_held(medium, request, now_ns)) {
            irx__kube_login_explain(medium, &answer.why);
        } else {
            irx__error_set(
                &answer.why, IRX_EUNAVAILABLE,
                "%.160s: requests are piling up; if this persists, increase heartbeat and timeout",
                medium->place);
        }
        tell(medium, request, &answer);
    }
}

static void finish(irx__kube_lane *lane, irx__kube_answer *answer)
{
    irx_medium *medium = lane->medium;
    lane->is_busy = false;
    const bool ails = answer->meaning == IRX_KUBE_UNCLEAR; /* another server may do better */
    if ((ails || irx__http_is_ending(lane->http)) && !medium->is_failing) {
        irx__kube_lane_close(lane);
    }
    if (lane->request) {
        tell(medium, lane->request, answer);
    }
    dispatch(medium);
    refuse_late(medium);
}

static void on_answer(void *owner, irx__http_request *sent, unsigned status, const char *body,
                      size_t length)
{
    irx_medium *medium = owner;
    const irx__kube_sent *asked = (irx__kube_sent *)sent;
    irx__kube_answer answer = irx__kube_answer_read(medium->place, status, body, length);
    answer.date_s = irx__http_date_s(asked->lane->http);
    irx__kube_pause_note(asked, status, &answer.why);
    if (status == 401) { /* the application or the plugin is asked for credentials anew */
        irx__kube_login_rejected(medium, asked->credential);
        irx__kube_fail(medium, &answer.why);
    } else {
        finish(asked->lane, &answer);
    }
    yyjson_doc_free(answer.document);
}

static void on_silence(void *owner, irx__http_request *sent)
{
    const irx_medium *medium = owner;
    irx__kube_answer answer = {.meaning = IRX_KUBE_UNCLEAR};
    irx__error_set(&answer.why, IRX_ETIMEOUT, "%.160s did not answer in time", medium->place);
    finish(((irx__kube_sent *)sent)->lane, &answer);
}

/* ---- requests -------------------------------------------------------------------------------- */

static bool goes_before(const irx__kube_request *one, const irx__kube_request *other)
{
    return one->is_urgent != other->is_urgent ? one->is_urgent
                                              : one->deadline_ns < other->deadline_ns;
}

/* Null if all are held. */
static irx__kube_request *choose(const irx_medium *medium, int64_t now_ns)
{
    irx__kube_request *next = NULL;
    for (irx__kube_request *each = medium->waiting.first; each; each = each->next) {
        next = !is_held(medium, each, now_ns) && (!next || goes_before(each, next)) ? each : next;
    }
    return next;
}

static void send_next(irx_medium *medium, irx__kube_lane *lane, int64_t now_ns)
{
    irx__kube_request *next = choose(medium, now_ns);
    if (!next) {
        return;
    }
    IRX__QUEUE_REMOVE(&medium->waiting, next);
    next->lane = lane;
    lane->request = next;
    const irx__http_request how = {
        .answer = on_answer,
        .expire = on_silence,
        .deadline_ns = next->deadline_ns ? next->deadline_ns : now_ns + 2 * IRX_CONNECT_LIMIT_NS};
    irx__kube_lane_send(lane, &how, next->verb, next->path, next->body);
}

/* Uses the lanes that are free, and opens one for each request that is left and not held. */
static void dispatch(irx_medium *medium)
{
    irx__kube_lane *const end = medium->lanes + IRX__KUBE_LANES;
    const int64_t now_ns = irx__clock_boot_ns();
    irx_error why;
    if (medium->waiting.first && !irx__kube_login_keep(medium, now_ns, &why)) {
        irx__kube_fail(medium, &why);
    }
    if (medium->is_failing) {
        return;
    }
    for (irx__kube_lane *lane = medium->lanes; lane < end && medium->waiting.first; lane++) {
        if (lane->is_busy || !irx__http_is_open(lane->http)) {
            continue;
        }
        if (lane->certificate == medium->login.certificates) {
            send_next(medium, lane, now_ns);
        } else {
            irx__kube_lane_close(lane);
        }
    }
    size_t left = 0;
    for (const irx__kube_request *each = medium->waiting.first; each; each = each->next) {
        left += !is_held(medium, each, now_ns);
    }
    for (irx__kube_lane *lane = medium->lanes; lane < end && left > 0; lane++) {
        if (!lane->is_busy) {
            irx__kube_lane_open(lane);
        }
        left -= !irx__http_is_open(lane->http);
    }
    arm_deadline(medium, now_ns);
}

static void on_deadline(struct ev_loop *loop, ev_timer *deadline, int events)
{
    irx_medium *medium = deadline->data;
    (void)loop;
    (void)events;
    irx__server_enter(medium);
    dispatch(medium);
    refuse_late(medium);
    irx__server_leave(medium);
}

/* While the old credential is valid, a failure to renew it stops nothing. */
static void on_login(irx_medium *medium, const irx_error *failure)
{
    const irx_sink *sink = &medium->server.config.sink;
    if (!failure) {
        dispatch(medium);
    } else if (irx__kube_login_is_valid(medium, irx__clock_boot_ns())) {
        sink->warning(sink->owner, failure);
    } else {
        irx__kube_fail(medium, failure);
    }
}

void irx__kube_pool_init(irx_medium *medium)
{
    ev_init(&medium->deadline, on_deadline);
    medium->deadline.data = medium;
    medium->login.ended = on_login;
}

void irx__kube_ask(irx_medium *medium, irx__kube_request *request, irx__kube_answered *answered,
                   irx__kube_verb verb, char *body, const char *path_format, ...)
{
    va_list arguments;
    va_start(arguments, path_format);
    vsnprintf(request->path, sizeof request->path, path_format, arguments);
    va_end(arguments);
    request->answered = answered;
    request->verb = verb;
    request->body = body;
    IRX__QUEUE_APPEND(queue_of(medium, request), request);
    if (!body && verb != IRX_KUBE_GET) {
        irx__kube_fail(medium, NULL);
    }
    dispatch(medium);
}

/* ---- lanes ----------------------------------------------------------------------------------- */

static irx__kube_lane *lane_of(irx_medium *medium, const irx__http *http)
{
    irx__kube_lane *lane = medium->lanes;
    while (lane->http != http) {
        lane++;
    }
    return lane;
}

void irx__kube_pool_opened(void *medium, irx__http *http)
{
    lane_of(medium, http)->is_busy = false;
    dispatch(medium);
}

/* Servers and gateways close idle connections. That is no trouble. */
bool irx__kube_pool_suffers(irx_medium *medium, irx__http *http)
{
    irx__kube_lane *lane = lane_of(medium, http);
    const bool was_busy = lane->is_busy;
    irx__kube_lane_close(lane);
    return was_busy || medium->is_failing;
}
