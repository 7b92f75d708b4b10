/* The medium `kubernetes:`: an election is a Lease of coordination.k8s.io/v1. This file holds the
 * object, its seats and its one channel. An API server vouches for no process, so there is no presence,
 * and it is no place for messages. */
#include "base/error.h"
#include "medium/kubernetes/internal.h"
#include "os/clock.h"

#define API "/apis/coordination.k8s.io/v1"

/* For a pause or a credential plugin. The plugin runs on after that, for the next attempt. */
#define GREETING_WAIT_NS (8 * IRX__KUBE_SECOND_NS)

/* ---- the channel ----------------------------------------------------------------------------- */

/* All that is under way for this seat is told to nobody. What it knows stays. */
static void quieten(irx_medium *medium, irx__kube_seat *mine)
{
    irx__calls_drop(&mine->calls, NULL);
    irx__kube_cancel(medium, &mine->request);
    irx__kube_cancel(medium, &mine->chore);
    irx__kube_sweep_drop(mine);
    ev_timer_stop(medium->server.config.loop, &mine->watch);
}

static void kube_disconnect(irx_medium *medium, irx_channel channel)
{
    (void)channel;
    for (irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        quieten(medium, seat->data);
    }
    irx__kube_cancel(medium, &medium->greeting);
    ev_timer_stop(medium->server.config.loop, &medium->deadline);
    for (size_t i = 0; i < IRX__KUBE_LANES; i++) {
        irx__kube_lane_close(&medium->lanes[i]);
    }
    irx__kube_lane_close(&medium->news);
    medium->opened_ns = 0;
    medium->is_failing = false;
}

static void failed(void *medium, irx__http *http, const irx_error *why)
{
    if (irx__kube_pool_suffers(medium, http)) {
        kube_disconnect(medium, IRX_CHANNEL_COMMAND);
        irx__server_down(medium, IRX_CHANNEL_COMMAND, why);
    }
}

static const irx__http_hooks hooks = {.opened = irx__kube_pool_opened,
                                      .failed = failed,
                                      .enter = irx__server_enter,
                                      .leave = irx__server_leave};

static void greeted(void *medium, irx__kube_answer *answer)
{
    if (answer->meaning == IRX_KUBE_DONE) {
        irx__server_up(medium, IRX_CHANNEL_COMMAND, IRX__KUBE_EPOCH);
        return;
    }
    if (answer->why.code == IRX_ETIMEOUT) {
        answer->why.code = IRX_EUNREACHABLE;
    }
    irx__kube_fail(medium, &answer->why);
}

/* Whoever is logged in may ask what the API has. */
static void kube_connect(irx_medium *medium, irx_channel channel, uint64_t generation)
{
    medium->server.generation[channel] = generation;
    irx__kube_cancel(medium, &medium->greeting); /* `interrex doctor` may not have waited for it */
    medium->greeting.owner = medium;
    medium->greeting.latest_ns = irx__clock_boot_ns() + GREETING_WAIT_NS;
    irx__kube_ask(medium, &medium->greeting, greeted, IRX_KUBE_GET, NULL, API);
}

/* ---- life ------------------------------------------------------------------------------------ */

static void release(irx_medium *medium)
{
    for (size_t i = 0; i < IRX__KUBE_LANES; i++) {
        irx__http_free(medium->lanes[i].http);
    }
    irx__http_free(medium->news.http);
    irx__tls_client_close(medium->tls);
    irx__kube_cluster_drop(&medium->cluster);
    free(medium);
}

static int prepare(irx_medium *medium, irx_error *error)
{
    const irx_medium_config *config = &medium->server.config;
    const irx__kube_cluster *cluster = &medium->cluster;
    int code = irx__kube_cluster_read(config->url, config->access, &medium->cluster, error);
    if (code == 0 && cluster->access.tls) {
        code = irx__tls_client_open(&cluster->access, cluster->server.host, &medium->tls, error);
    }
    if (code != 0) {
        return code;
    }
    snprintf(medium->place, sizeof medium->place, "kubernetes://%s at %s", cluster->namespace_name,
             cluster->authority);
    snprintf(medium->leases, sizeof medium->leases, API "/namespaces/%s/leases",
             cluster->namespace_name);
    bool whole = irx__kube_lane_init(&medium->news, medium, &irx__kube_watch_hooks);
    for (size_t i = 0; whole && i < IRX__KUBE_LANES; i++) {
        whole = irx__kube_lane_init(&medium->lanes[i], medium, &hooks);
    }
    return whole ? 0 : irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
}

static int kube_open(const irx_medium_config *config, irx_medium **to, irx_error *error)
{
    *to = calloc(1, sizeof **to);
    if (!*to) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    (*to)->server = (irx__server){.config = *config, .release = release};
    irx__kube_pool_init(*to);
    const int code = prepare(*to, error);
    if (code != 0) {
        release(*to);
        *to = NULL;
    }
    return code;
}

static void kube_close(irx_medium *medium)
{
    kube_disconnect(medium, IRX_CHANNEL_COMMAND);
    irx__kube_login_stop(medium);
    irx__server_close(medium);
}

static void kube_forked(irx_medium *medium)
{
    for (size_t i = 0; i < IRX__KUBE_LANES; i++) {
        irx__http_forked(medium->lanes[i].http);
    }
    irx__http_forked(medium->news.http);
    irx__kube_child_forked(medium->login.child);
}

/* ---- seats ----------------------------------------------------------------------------------- */

static int kube_attach(irx_medium *medium, irx_seat *seat, irx_error *error)
{
    irx__kube_seat *mine = irx__server_attach(medium, seat, sizeof *mine, error);
    if (!mine) {
        return IRX_ENOMEM;
    }
    mine->medium = medium;
    mine->request.owner = mine->chore.owner = seat;
    irx__kube_name(medium->server.config.namespace_name, seat->name, &mine->names);
    irx__kube_watch_init(seat);
    return 0;
}

static void kube_detach(irx_medium *medium, irx_seat *seat)
{
    irx__kube_seat *mine = seat->data;
    quieten(medium, mine);
    irx__kube_rows_free(&mine->rows);
    yyjson_doc_free(mine->document);
    irx__server_detach(medium, seat);
}

const irx_medium_class irx__medium_kubernetes = {
    .schemes = irx__kube_schemes,
    .forms = irx__kube_forms,
    .parameters = irx__kube_parameters,
    .read_url = irx__kube_read_url,
    .has_value = true,
    .forgets = true,
    .has_tls = true,
    .has_login = true,
    .guarantee_fast = IRX_GUARANTEE_EXCLUSIVE,
    .guarantee_safe = IRX_GUARANTEE_EXCLUSIVE,
    /* As client-go's RetryPeriod and RenewDeadline, which API servers are sized for. */
    .heartbeat_ms = 2000,
    .timeout_ms = 10000,
    .open = kube_open,
    .connect = kube_connect,
    .disconnect = kube_disconnect,
    .rest = irx__kube_login_stop,
    .attach = kube_attach,
    .detach = kube_detach,
    .submit = irx__kube_submit,
    .close = kube_close,
    .forked = kube_forked,
};
