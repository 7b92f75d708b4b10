/* Markers, by which etcd tells that a steady lease has run out. A marker is a key on an etcd lease that
 * its process refreshes with its renewals. It must never be revoked, nor named in a record whose lease
 * could outlast it. A failure here only leaves records without one, so it ends no connection. */
#include "base/error.h"
#include "engine/session.h"
#include "medium/etcd/internal.h"
#include "os/clock.h"

#include <stdlib.h>

typedef void marker_step(irx_medium *medium, irx__etcd_marker *marker, yyjson_val *answer);

typedef struct marker_request {
    irx__http_request base;
    irx__etcd_marker *marker;
    marker_step *next;
} marker_request;

static void answered(void *owner, irx__http_request *request, unsigned status, const char *body,
                     size_t length)
{
    irx_medium *medium = owner;
    const marker_request *asked = (marker_request *)request;
    irx__etcd_answer answer;
    irx__etcd_meaning meaning;
    irx_error why;
    asked->marker->is_asking = false;
    if (irx__etcd_read_on(&medium->lanes[IRX_ETCD_COMMAND], status, body, length, &answer, &meaning,
                          &why) == 0) {
        asked->next(medium, asked->marker, answer.root);
        irx__etcd_answer_free(&answer);
    }
}

/* Takes the body. */
static void ask(irx_medium *medium, irx__etcd_marker *marker, const char *path, char *body,
                size_t length, marker_step *next)
{
    irx__etcd_lane *lane = &medium->lanes[IRX_ETCD_COMMAND];
    marker_request *request = lane->is_ready ? malloc(sizeof *request) : NULL;
    if (!request) {
        free(body);
        return;
    }
    *request = (marker_request){.base.answer = answered, .marker = marker, .next = next};
    marker->is_asking = true;
    irx__etcd_send(lane, &request->base, path, body, length);
}

static void confirmed(irx_medium *medium, irx__etcd_marker *marker, yyjson_val *answer)
{
    (void)medium;
    (void)answer;
    marker->until_ns = marker->asked_ns + marker->granted_s * IRX__ETCD_LEASE_SECOND_NS;
}

static void refreshed(irx_medium *medium, irx__etcd_marker *marker, yyjson_val *answer)
{
    if (irx__etcd_number(yyjson_obj_get(answer, "result"), "TTL") >= marker->ttl_s) {
        confirmed(medium, marker, answer);
    } else {
        marker->until_ns = 0;
    }
}

/* The key lies among the presences, so that one listing shows a claimant both. */
static void granted(irx_medium *medium, irx__etcd_marker *marker, yyjson_val *answer)
{
    char key[IRX__ETCD_KEY_MAX];
    irx__etcd_txn txn;
    marker->lease = irx__etcd_number(answer, "ID");
    marker->granted_s = irx__etcd_number(answer, "TTL");
    if (marker->lease == 0 || marker->granted_s < marker->ttl_s ||
        marker->granted_s > IRX__ETCD_STOPWATCH_S) {
        return;
    }
    if (irx_id_none(marker->id)) {
        confirmed(medium, marker, answer);
        return;
    }
    if (!irx__etcd_txn_begin(&txn)) {
        return;
    }
    irx__etcd_process_key(medium, marker->id, key);
    irx__etcd_put(&txn, key, (irx__etcd_bytes){"", 0}, marker->lease);
    char *body = irx__etcd_txn_end(&txn) ? txn.text : NULL;
    ask(medium, marker, "/v3/kv/txn", body, txn.length, confirmed);
}

static bool needs_marker(const irx_op *op)
{
    return (op->kind == IRX_OP_CLAIM || op->kind == IRX_OP_CLAIM_IF_GONE ||
            op->kind == IRX_OP_RENEW) &&
           op->takeover == IRX_TAKEOVER_FAST && irx__session_is_steady(op->session);
}

/* No renewal waits for a refresh, so the one from the heartbeat before has to cover it. */
static int64_t ttl_of(const irx_medium *medium, int64_t hold_ns)
{
    return (hold_ns + medium->server.config.heartbeat_ns * 3 / 2) / IRX__ETCD_LEASE_SECOND_NS + 1;
}

bool irx__etcd_outlasts(const irx_medium *medium, const irx__etcd_marker *marker, int64_t at_ns)
{
    return irx_id_equal(marker->epoch, medium->epoch) && marker->until_ns > at_ns;
}

/* The marker with this TTL, or else an unused one. Null if there is neither. */
static irx__etcd_marker *find_slot(irx_medium *medium, int64_t ttl_s, int64_t now_ns)
{
    irx__etcd_marker *unused = NULL;
    for (size_t i = 0; i < IRX__ETCD_MARKERS; i++) {
        irx__etcd_marker *marker = &medium->markers[i];
        if (marker->ttl_s == ttl_s) {
            return marker;
        }
        if (!marker->is_asking && !irx__etcd_outlasts(medium, marker, now_ns)) {
            unused = marker;
        }
    }
    return unused;
}

bool irx__etcd_marker_is_due(const irx_medium *medium, const irx__etcd_marker *marker,
                             int64_t now_ns)
{
    return !marker->is_asking &&
           now_ns - marker->asked_ns >= medium->server.config.heartbeat_ns / 4;
}

void irx__etcd_keep_marker(irx_medium *medium, irx__etcd_marker *marker, int64_t ttl_s,
                           bool has_key)
{
    const int64_t now_ns = irx__clock_boot_ns();
    size_t length = 0;
    if (irx__etcd_outlasts(medium, marker, now_ns)) {
        marker->asked_ns = now_ns;
        char *body = irx__etcd_lease_body("ID", marker->lease, &length);
        ask(medium, marker, "/v3/lease/keepalive", body, length, refreshed);
    } else {
        *marker = (irx__etcd_marker){.id = has_key ? irx__random_id() : (irx_id){0},
                                     .epoch = medium->epoch,
                                     .ttl_s = ttl_s,
                                     .asked_ns = now_ns};
        char *body = irx__etcd_lease_body("TTL", ttl_s, &length);
        ask(medium, marker, "/v3/lease/grant", body, length, granted);
    }
}

void irx__etcd_refresh_marker(irx_medium *medium, const irx_op *op)
{
    if (!needs_marker(op)) {
        return;
    }
    const int64_t now_ns = irx__clock_boot_ns(), ttl_s = ttl_of(medium, op->hold_ns);
    irx__etcd_marker *marker = find_slot(medium, ttl_s, now_ns);
    if (marker && irx__etcd_marker_is_due(medium, marker, now_ns)) {
        irx__etcd_keep_marker(medium, marker, ttl_s, true);
    }
}

irx_id irx__etcd_marker_for(const irx_medium *medium, const irx_op *op)
{
    for (size_t i = 0; i < IRX__ETCD_MARKERS && needs_marker(op); i++) {
        const irx__etcd_marker *marker = &medium->markers[i];
        if (marker->ttl_s == ttl_of(medium, op->hold_ns) &&
            irx__etcd_outlasts(medium, marker, irx__clock_boot_ns() + op->hold_ns)) {
            return marker->id;
        }
    }
    return (irx_id){0};
}

void irx__etcd_markers_cut(irx_medium *medium)
{
    for (size_t i = 0; i < IRX__ETCD_MARKERS; i++) {
        medium->markers[i].is_asking = false;
    }
    medium->beacon.is_asking = medium->stopwatch.is_asking = false;
}
