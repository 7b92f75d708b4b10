/* The medium `etcd://host,host,host`: elections in an etcd cluster, 3.4 or newer, by its JSON
 * gateway. This file holds the object, its seats and its connections; what is said on them is in the
 * files beside it. It decides nothing: the rules are the ledger's, and the moment at which they are
 * applied is etcd's. */
#include "base/error.h"
#include "medium/etcd/internal.h"
#include "medium/etcd/target.h"

#include <stdlib.h>
#include <string.h>

void irx__etcd_key(const irx_medium *medium, const char *kind, const char *rest, char *key)
{
    snprintf(key, IRX__ETCD_KEY_MAX, "%s/%s%s", medium->server.config.namespace_name, kind, rest);
}

void irx__etcd_process_key(const irx_medium *medium, irx_id process, char *key)
{
    char digits[33];
    irx_id_print(process, digits);
    irx__etcd_key(medium, "news/process/", digits, key);
}

void irx__etcd_delete_election(const irx_medium *medium, const char *name, irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    static const char *const kinds[] = {"record/", "members/", "value/", "news/at/"};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        irx__etcd_key(medium, kinds[i], name, key);
        irx__etcd_delete(txn, key);
    }
}

/* ---- lanes ----------------------------------------------------------------------------------- */

static irx__etcd_lane *lane_of(irx_medium *medium, const irx__http *http)
{
    irx__etcd_lane *lane = medium->lanes;
    while (lane->http != http) {
        lane++;
    }
    return lane;
}

static void opened(void *owner, irx__http *http)
{
    irx_medium *medium = owner;
    if (http == medium->lanes[IRX_ETCD_METRICS].http) {
        irx__etcd_survey_opened(medium);
    } else {
        irx__etcd_greet(lane_of(medium, http));
    }
}

void irx__etcd_close_lane(irx__etcd_lane *lane)
{
    lane->is_ready = false;
    irx__resolver_free(lane->resolver);
    lane->resolver = NULL;
    irx__http_close(lane->http);
}

/* What was known and asked belongs to that connection. */
static void close_channel(irx_medium *medium, irx_channel channel)
{
    if (channel == IRX_CHANNEL_PRESENCE) {
        irx__etcd_vanish(medium);
        irx__etcd_close_lane(&medium->lanes[IRX_ETCD_LEASE]);
        irx__etcd_close_lane(&medium->lanes[IRX_ETCD_NEWS]);
        return;
    }
    medium->is_up = medium->is_looking = medium->is_timing = medium->sweep.is_asking = false;
    for (irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        irx__etcd_seat *mine = seat->data;
        irx__etcd_drop(medium, mine);
        irx__etcd_clear_table(mine->table);
    }
    irx__etcd_batch_end(medium);
    irx__etcd_markers_cut(medium);
    medium->survey.tell = NULL;
    irx__etcd_close_lane(&medium->lanes[IRX_ETCD_METRICS]);
    irx__etcd_close_lane(&medium->lanes[IRX_ETCD_COMMAND]);
}

/* The next attempt is another member's, unless another lane has seen to that. */
static void pass_over(irx_medium *medium, const irx__etcd_lane *lane)
{
    if (lane->member == medium->member) {
        medium->member++;
    }
}

static void failed(void *owner, irx__http *http, const irx_error *why)
{
    irx_medium *medium = owner;
    const irx__etcd_lane *lane = lane_of(medium, http);
    if (lane == &medium->lanes[IRX_ETCD_METRICS]) { /* no election depends on it */
        irx__etcd_survey_end(medium, NULL);
        return;
    }
    const irx_channel channel =
        lane == &medium->lanes[IRX_ETCD_COMMAND] ? IRX_CHANNEL_COMMAND : IRX_CHANNEL_PRESENCE;
    pass_over(medium, lane);
    close_channel(medium, channel);
    irx__server_down(medium, channel, why);
}

static const irx__http_hooks hooks = {
    .opened = opened, .failed = failed, .enter = irx__server_enter, .leave = irx__server_leave};

static void located(void *owner, const irx__addresses *addresses, const irx_error *why)
{
    irx__etcd_lane *lane = owner;
    irx_medium *medium = lane->medium;
    irx__server_enter(medium);
    if (addresses) {
        irx__http_connect(lane->http, addresses);
    } else {
        irx__http_fail(lane->http, why);
    }
    irx__server_leave(medium);
}

/* An IPv6 address needs brackets, and its zone means nothing to the server. */
static void name_host(irx__etcd_lane *lane)
{
    const char *host = lane->server.host;
    if (strchr(host, ':')) {
        snprintf(lane->named, sizeof lane->named, "[%.*s]:%u", (int)strcspn(host, "%"), host,
                 lane->server.port);
    } else {
        snprintf(lane->named, sizeof lane->named, "%s:%u", host, lane->server.port);
    }
}

void irx__etcd_open_lane(irx__etcd_lane *lane)
{
    irx_medium *medium = lane->medium;
    irx_error error;
    lane->member = medium->member;
    irx__etcd_member(medium->server.config.url, lane->member, &lane->server);
    name_host(lane);
    if (lane->tls) {
        irx__tls_client_aim(lane->tls, lane->server.host);
    }
    irx__http_open(lane->http, lane->named);
    lane->resolver = irx__resolver_new(medium->server.config.loop, lane->server.host,
                                       lane->server.port, located, lane);
    if (!lane->resolver) {
        irx__etcd_fail(lane, IRX_ENOMEM, "out of memory");
    } else if (irx__resolver_ask(lane->resolver, &error) != 0) {
        irx__http_fail(lane->http, &error);
    }
}

static void etcd_disconnect(irx_medium *medium, irx_channel channel)
{
    if (channel == IRX_CHANNEL_COMMAND && medium->batch.is_sent) { /* it owes us an answer */
        pass_over(medium, &medium->lanes[IRX_ETCD_COMMAND]);
    }
    close_channel(medium, channel);
}

static void etcd_connect(irx_medium *medium, irx_channel channel, uint64_t generation)
{
    close_channel(medium, channel);
    medium->server.generation[channel] = generation;
    if (channel == IRX_CHANNEL_COMMAND) {
        irx__etcd_open_lane(&medium->lanes[IRX_ETCD_COMMAND]);
    } else {
        irx__etcd_open_lane(&medium->lanes[IRX_ETCD_LEASE]);
        irx__etcd_open_lane(&medium->lanes[IRX_ETCD_NEWS]);
    }
}

/* ---- life ------------------------------------------------------------------------------------ */

static void release(irx_medium *medium)
{
    for (size_t i = 0; i < IRX_ETCD_LANES; i++) {
        irx__etcd_lane *lane = &medium->lanes[i];
        irx__resolver_free(lane->resolver);
        irx__http_free(lane->http);
        irx__tls_client_close(lane->tls);
        free(lane->login);
    }
    free(medium);
}

/* Settings for TLS that would do nothing are refused: whoever gave them believes that the connection
 * is sealed. */
static int make_lane(irx_medium *medium, irx__etcd_lane *lane, irx_error *error)
{
    static const irx__access as_the_url_says = {.tls_verify = true};
    const irx_medium_config *config = &medium->server.config;
    const irx__access *access = config->access ? config->access : &as_the_url_says;
    const char *key = irx__access_tls_option(access);
    const bool tls = irx__etcd_target_of(config->url)->tls || access->tls;
    int code = 0;
    lane->medium = medium;
    if (key && !tls) {
        return irx__error_option(error, key, NULL,
                                 "needs TLS, which etcd:// does not use: write etcds://");
    }
    irx__etcd_member(config->url, 0, &lane->server);
    if (tls) {
        code = irx__tls_client_open(access, lane->server.host, &lane->tls, error);
    }
    if (code == 0) {
        lane->http = irx__http_new(config->loop, &hooks, medium, config->url->shown,
                                   irx__user_timeout_ms(config->heartbeat_ns), lane->tls);
        code = lane->http ? 0 : irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    return code;
}

static int etcd_open(const irx_medium_config *config, irx_medium **to, irx_error *error)
{
    irx_medium *medium = calloc(1, sizeof *medium);
    int code = 0;
    *to = NULL;
    if (!medium) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    medium->server = (irx__server){.config = *config, .release = release};
    for (size_t i = 0; i < IRX_ETCD_LANES && code == 0; i++) {
        code = make_lane(medium, &medium->lanes[i], error);
    }
    if (code != 0) {
        release(medium);
        return code;
    }
    irx__etcd_operations_init(medium);
    irx__etcd_batch_init(medium);
    irx__etcd_presence_init(medium);
    irx__etcd_watch_init(medium);
    *to = medium;
    return 0;
}

static void etcd_close(irx_medium *medium)
{
    close_channel(medium, IRX_CHANNEL_PRESENCE);
    close_channel(medium, IRX_CHANNEL_COMMAND);
    ev_timer_stop(medium->server.config.loop, &medium->watch);
    ev_timer_stop(medium->server.config.loop, &medium->deadline);
    irx__server_close(medium);
}

static void etcd_forked(irx_medium *medium)
{
    for (size_t i = 0; i < IRX_ETCD_LANES; i++) {
        irx__http_forked(medium->lanes[i].http);
    }
    irx__server_forked(medium);
}

/* ---- seats ----------------------------------------------------------------------------------- */

static int etcd_attach(irx_medium *medium, irx_seat *seat, irx_error *error)
{
    irx__etcd_seat *mine = irx__server_attach(medium, seat, sizeof *mine, error);
    if (!mine) {
        return IRX_ENOMEM;
    }
    mine->seat = seat;
    mine->id = irx__random_id();
    if (!irx__etcd_share_table(medium, mine)) {
        irx__server_detach(medium, seat);
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a member table");
    }
    return 0;
}

static void etcd_detach(irx_medium *medium, irx_seat *seat)
{
    irx__etcd_drop(medium, seat->data);
    irx__etcd_leave_beacon(medium, seat->data);
    irx__etcd_leave_table(seat->data);
    irx__server_detach(medium, seat);
}

const irx_medium_class irx__medium_etcd = {
    .schemes = irx__etcd_schemes,
    .forms = irx__etcd_forms,
    .read_url = irx__etcd_read_url,
    .has_presence = true,
    .has_steady = true,
    .times_steady = true,
    .leases_presence = true,
    .has_value = true,
    .writes_messages = true,
    .forgets = true,
    .glances_for_preferences = true,
    .has_quorum = true,
    .has_tls = true,
    .has_login = true,
    .guarantee_fast = IRX_GUARANTEE_TERM,
    .guarantee_safe = IRX_GUARANTEE_EXCLUSIVE,
    .open = etcd_open,
    .connect = etcd_connect,
    .disconnect = etcd_disconnect,
    .attach = etcd_attach,
    .detach = etcd_detach,
    .submit = irx__etcd_submit,
    .watch = irx__etcd_watch,
    .unwatch = irx__etcd_unwatch,
    .send = irx__etcd_send_message,
    .send_sign = irx__etcd_send_sign,
    .close = etcd_close,
    .forked = etcd_forked,
};
