/* Gives each request a connection. Decides which goes first where there are too many: renewals, then
 * whatever is due soonest. A request that has waited too long is refused here, because a time-out would
 * cost all elections their connections. It must never send anything twice. */
#include "base/clock.h"
#include "base/error.h"
#include "medium/kubernetes/internal.h"

#include <stdarg.h>

static void dispatch(irx_medium *medium);

void irx__kube_fail(irx_medium *medium, const irx_error *why)
{
    static const irx_error no_memory = {.code = IRX_ENOMEM, .text = "out of memory for a request"};
    medium->is_failing = true;
    irx__http_fail(medium->lanes[0].http, why ? why : &no_memory);
}

void irx__kube_cancel(irx_medium *medium, irx__kube_request *request)
{
    if (request->lane) {
        request->lane->request = NULL;
    } else if (request->answered) {
        IRX__QUEUE_REMOVE(&medium->waiting, request);
    }
    free(request->body);
    request->body = NULL;
    request->lane = NULL;
    request->answered = NULL;
}

/* ---- answers --------------------------------------------------------------------------------- */

static void tell(irx_medium *medium, irx__kube_request *request, irx__kube_answer *answer)
{
    irx__kube_answered *answered = request->answered;
    irx__kube_cancel(medium, request);
    answered(request->owner, answer);
}

/* Whoever is told may change the queue, so each search begins anew. */
static void refuse_late(irx_medium *medium)
{
    const int64_t now_ns = irx__clock_boot_ns();
    irx__kube_request *request = medium->waiting.first;
    while (request) {
        if (request->latest_ns >= now_ns) {
            request = request->next;
            continue;
        }
        irx__kube_answer answer = {.meaning = IRX_KUBE_REFUSED};
        irx__error_set(&answer.why, IRX_EUNAVAILABLE,
                       "%.160s: requests pile up; if that lasts, lengthen heartbeat and timeout",
                       medium->place);
        tell(medium, request, &answer);
        request = medium->waiting.first;
    }
}

static void finish(irx__kube_lane *lane, irx__kube_answer *answer)
{
    irx_medium *medium = lane->medium;
    lane->is_busy = false;
    if (answer->meaning == IRX_KUBE_UNCLEAR && !medium->is_failing) {
        irx__kube_lane_close(lane); /* the next connection may lead to another server */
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
    irx__kube_answer answer = irx__kube_answer_read(medium->place, status, body, length);
    if (status == 401) {
        irx__kube_fail(medium, &answer.why); /* the application is asked for credentials anew */
    } else {
        finish(((irx__kube_sent *)sent)->lane, &answer);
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

static void send_next(irx_medium *medium, irx__kube_lane *lane)
{
    irx__kube_request *next = medium->waiting.first;
    for (irx__kube_request *other = next->next; other; other = other->next) {
        next = goes_before(other, next) ? other : next;
    }
    IRX__QUEUE_REMOVE(&medium->waiting, next);
    next->lane = lane;
    lane->request = next;
    const irx__http_request how = {
        .answer = on_answer, .expire = on_silence, .deadline_ns = next->deadline_ns};
    irx__kube_lane_send(lane, &how, next->verb, next->path, next->body);
}

/* Uses the lanes that are free, and opens one for each request that is left. */
static void dispatch(irx_medium *medium)
{
    irx__kube_lane *const end = medium->lanes + IRX__KUBE_LANES;
    if (medium->is_failing) {
        return;
    }
    for (irx__kube_lane *lane = medium->lanes; lane < end && medium->waiting.first; lane++) {
        if (!lane->is_busy && irx__http_is_open(lane->http)) {
            send_next(medium, lane);
        }
    }
    const irx__kube_request *left = medium->waiting.first;
    for (irx__kube_lane *lane = medium->lanes; lane < end && left; lane++) {
        if (!lane->is_busy) {
            irx__kube_lane_open(lane);
        }
        left = irx__http_is_open(lane->http) ? left : left->next;
    }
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
    IRX__QUEUE_APPEND(&medium->waiting, request);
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
