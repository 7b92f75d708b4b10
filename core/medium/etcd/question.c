/* How anything is asked: the headers, the answer read, and a lane ended that gives none. Decides
 * nothing about elections, and never asks twice. */
#include "base/error.h"
#include "medium/etcd/internal.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>

static const char *shown(const irx_medium *medium)
{
    return medium->server.config.url->shown;
}

void irx__etcd_fail_for(irx__etcd_lane *lane, const irx_error *why)
{
    lane->is_ready = false;
    irx__http_fail(lane->http, why);
}

void irx__etcd_fail(irx__etcd_lane *lane, int code, const char *what)
{
    irx_error error;
    irx__error_set(&error, code, "%.160s: %s", shown(lane->medium), what);
    irx__etcd_fail_for(lane, &error);
}

/* With client certificates, the gateway connects to its own node with the node's server certificate.
 * If that is refused, every request gets 503 and a transport error, which from etcd 3.4 is no more than
 * "connection closed". A node that merely shuts down says the same, but has served us before. */
static void blame_gateway(const irx__etcd_lane *lane, const char *body, irx_error *why)
{
    const irx__tls *tls = irx__http_tls(lane->http);
    if (!tls || !irx__tls_is_mutual(tls) || lane->medium->is_up || strstr(body, "etcdserver: ")) {
        return;
    }
    const char *cure =
        irx__tls_server_lacks_client_auth(tls)
            ? "lacks the extended key usage clientAuth: reissue it with serverAuth and clientAuth"
        : strstr(body, "remote error: tls: ")
            ? "is refused there: --trusted-ca-file must include its CA"
            : NULL;
    if (cure) {
        irx__error_set(why, IRX_ETLS,
                       "%.160s: etcd's JSON gateway connects to its own node with the server "
                       "certificate (--cert-file), which %s",
                       shown(lane->medium), cure);
    }
}

int irx__etcd_read_on(const irx__etcd_lane *lane, unsigned status, const char *body, size_t length,
                      irx__etcd_answer *answer, irx__etcd_meaning *meaning, irx_error *why)
{
    const int code =
        irx__etcd_read(shown(lane->medium), status, body, length, answer, meaning, why);
    if (code == 0) {
        return 0;
    }
    if (*meaning == IRX_ETCD_NAMELESS && lane->skips_login) {
        *meaning = IRX_ETCD_LOGIN; /* authentication has been turned on since */
        irx__error_set(why, code, "%.160s: authentication has been enabled; logging in",
                       shown(lane->medium));
    } else if (status == 503) {
        blame_gateway(lane, body, why);
    }
    return why->code;
}

void irx__etcd_suffer(irx__etcd_lane *lane, irx__etcd_meaning meaning, const irx_error *why)
{
    irx__etcd_batch *batch = &lane->medium->batch;
    if (meaning == IRX_ETCD_LOGIN && lane->is_ready) {
        irx__etcd_greet(lane);
    } else if (meaning == IRX_ETCD_TOO_MANY) {
        batch->items_max = (batch->items_max + 1) / 2;
    } else if (meaning == IRX_ETCD_AILING) {
        irx__etcd_fail_for(lane, why);
    }
}

static bool holds_lease(const irx__etcd_lane *lane)
{
    return lane == &lane->medium->lanes[IRX_ETCD_LEASE] && lane->medium->lease.is_up;
}

/* A lease outlasts an election among etcd's members, so its renewal waits for their next leader. */
static const char *headers_of(const irx__etcd_lane *lane)
{
    const irx__etcd_lane *lanes = lane->medium->lanes;
    const char *login = lane == &lanes[IRX_ETCD_NEWS] ? lanes[IRX_ETCD_LEASE].login : lane->login;
    const char *all = login ? login : IRX__ETCD_NEEDS_LEADER;
    return holds_lease(lane) ? all + strlen(IRX__ETCD_NEEDS_LEADER) : all;
}

void irx__etcd_send(irx__etcd_lane *lane, irx__http_request *request, const char *path, char *body,
                    size_t length)
{
    if (request && body) {
        irx__http_send(lane->http, request, "POST", path, headers_of(lane), body, length);
    } else {
        free(request);
        irx__etcd_fail(lane, IRX_ENOMEM, "out of memory");
    }
    free(body);
}

static void answered(void *owner, irx__http_request *request, unsigned status, const char *body,
                     size_t length)
{
    irx_medium *medium = owner;
    irx__etcd_question *question = (irx__etcd_question *)request;
    irx__etcd_answer answer;
    irx__etcd_meaning meaning;
    irx_error why;
    if (!question->answered) {
        return;
    }
    if (irx__etcd_read_on(question->lane, status, body, length, &answer, &meaning, &why) != 0) {
        if (meaning == IRX_ETCD_AUTH_OFF && !question->lane->is_ready) {
            irx__etcd_skip_login(question->lane);
            return;
        }
        irx__etcd_suffer(question->lane, meaning, &why);
        if (meaning != IRX_ETCD_LOGIN || !question->recurs) {
            irx__etcd_fail_for(question->lane, &why);
        }
        return;
    }
    question->answered(medium, question, &answer);
    irx__etcd_answer_free(&answer);
}

static void expire(void *owner, irx__http_request *request)
{
    (void)owner;
    irx__etcd_fail(((irx__etcd_question *)request)->lane, IRX_EUNREACHABLE,
                   "the server did not answer in time");
}

void irx__etcd_ask(irx__etcd_lane *lane, irx__etcd_question *question, const char *path, char *body,
                   size_t length)
{
    if (question) {
        question->lane = lane;
        question->base.answer = answered;
        question->base.expire = question->answered ? expire : NULL;
        if (holds_lease(lane)) {
            question->base.deadline_ns = lane->medium->lease.until_ns;
        } else if (question->base.deadline_ns == 0) {
            question->base.deadline_ns = irx__clock_boot_ns() + IRX_CONNECT_LIMIT_NS;
        }
    }
    irx__etcd_send(lane, question ? &question->base : NULL, path, body, length);
}

void irx__etcd_ask_txn(irx__etcd_lane *lane, irx__etcd_question *question, irx__etcd_txn *txn)
{
    char *body = irx__etcd_txn_end(txn) ? txn->text : NULL;
    irx__etcd_ask(lane, question, "/v3/kv/txn", body, txn->length);
}
