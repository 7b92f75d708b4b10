/* Where the node is that holds the medium's slot. A greeting tells: a node that does not hold the slot
 * names the one that does, and the attempt to connect goes on there. Nothing else is asked; beside the
 * URL's nodes those are kept that the cluster has, so that an election outlives the URL's.
 *
 * While a slot is on its way to another node, operations are refused (ASK, TRYAGAIN) and tried again:
 * nobody is sent after a record of which only a part has arrived. */
#include "medium/redis/cluster.h"

#include "base/error.h"
#include "medium/redis/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Of one attempt. A node may have heard late of where the slot is now. */
enum { HOPS_MAX = 3, NODES_MAX = 64, DEFAULT_PORT = 6379 };

struct irx__cluster {
    irx__place owner; /* of the slot, as a node said last; port 0: not known */
    bool sent_on[2];  /* the attempt is to go on at the owner, by irx_channel */
    bool arrived[2];
    unsigned hops[2];
    size_t next; /* whom to ask where the owner is not known */
    size_t seeds;
    size_t count;
    irx__place nodes[NODES_MAX]; /* the URL's, then others */
};

/* ---- which part of the elections ------------------------------------------------------------- */

unsigned irx__cluster_part(const irx_url *url, const char *name)
{
    return irx__redis_target_of(url)->cluster
               ? (unsigned)(irx__fnv1a(IRX__FNV1A, name, strlen(name)) % IRX_CLUSTER_PARTS)
               : 0;
}

/* ---- what nodes say -------------------------------------------------------------------------- */

bool irx__cluster_sends_on(irx_medium *medium, irx_channel channel, const redisReply *reply)
{
    irx__cluster *cluster = medium->cluster;
    irx_error why;

    if (!cluster || !irx__place_moved(reply, &medium->place, &cluster->owner)) {
        return false;
    }
    cluster->sent_on[channel] = cluster->hops[channel]++ < HOPS_MAX;
    irx__error_set(
        &why, IRX_EUNAVAILABLE, "%.160s: too many cluster redirections, the last to %.180s:%u",
        medium->server.config.url->shown, cluster->owner.host, (unsigned)cluster->owner.port);
    irx__stream_fail(&medium->connections[channel].stream, &why);
    return true;
}

bool irx__cluster_moved(irx_medium *medium, const redisReply *reply, irx_error *why)
{
    irx__cluster *cluster = medium->cluster;

    if (!cluster || !irx__place_moved(reply, &medium->place, &cluster->owner)) {
        return false;
    }
    irx__error_set(why, IRX_EUNAVAILABLE, "%.160s: the cluster moved this election to %.180s:%u",
                   medium->server.config.url->shown, cluster->owner.host,
                   (unsigned)cluster->owner.port);
    return true;
}

/* ---- attempts -------------------------------------------------------------------------------- */

void irx__cluster_ask(irx_medium *medium)
{
    irx__cluster *cluster = medium->cluster;
    if (cluster->owner.port != 0) {
        irx__redis_lead(medium, &cluster->owner, "the node for this election");
    } else {
        irx__redis_lead(medium, &cluster->nodes[cluster->next++ % cluster->count], "a node");
    }
}

bool irx__cluster_left(irx_medium *medium, irx_channel channel)
{
    irx__cluster *cluster = medium->cluster;
    if (!cluster) {
        return false;
    }
    bool goes_on = cluster->sent_on[channel];
    if (!goes_on) {
        if (!cluster->arrived[channel]) {
            cluster->owner.port = 0; /* whom its followers have elected by now another one knows */
        }
        cluster->hops[channel] = 0;
    }
    cluster->sent_on[channel] = cluster->arrived[channel] = false;
    return goes_on;
}

/* ---- the other nodes ------------------------------------------------------------------------- */

static void add(void *argument, const irx__place *node)
{
    irx__cluster *cluster = argument;
    for (size_t i = 0; i < cluster->count; i++) {
        if (irx__place_equal(&cluster->nodes[i], node)) {
            return;
        }
    }
    if (cluster->count < NODES_MAX) {
        cluster->nodes[cluster->count++] = *node;
    }
}

/* The list is made anew. A user without this right does with the nodes of the URL. */
static bool told_nodes(void *owner, irx__redis_request *request, const redisReply *reply)
{
    irx__cluster *cluster = ((irx_medium *)owner)->cluster;
    size_t known = cluster->count;
    (void)request;
    cluster->count = cluster->seeds;
    if (!irx__place_nodes(reply, add, cluster)) {
        cluster->count = known;
    }
    return false;
}

void irx__cluster_arrived(irx_medium *medium, irx_channel channel)
{
    irx__cluster *cluster = medium->cluster;
    if (!cluster) {
        return;
    }
    cluster->arrived[channel] = true;
    cluster->hops[channel] = 0;
    cluster->owner = medium->place;
    irx__redis_request *request =
        channel == IRX_CHANNEL_COMMAND ? calloc(1, sizeof *request) : NULL;
    if (request) { /* else the next one may have the memory */
        request->reply = told_nodes;
        irx__redis_say(irx__redis_command(medium), request,
                       (const char *const[]){"CLUSTER", "SLOTS", NULL});
    }
}

/* ---- life ------------------------------------------------------------------------------------ */

int irx__cluster_open(irx_medium *medium, irx_error *error)
{
    const irx_url *url = medium->server.config.url;
    const char *hosts = irx__redis_target_of(url)->hosts;
    irx__span rest = {hosts, strlen(hosts)};
    irx__url_server server;

    if (strstr(medium->server.config.namespace_name, "{}")) {
        return irx__error_set(error, IRX_ECONFIG,
                              "namespace \"%.64s\": on Redis Cluster it cannot contain {}, which "
                              "would spread an election's keys over slots",
                              medium->server.config.namespace_name);
    }
    irx__cluster *cluster = medium->cluster = calloc(1, sizeof *cluster);
    if (!cluster) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    while (rest.length > 0) {
        int failed = irx__redis_next_host(url, &rest, &server, error);
        if (failed) {
            return failed;
        }
        irx__place node = {.port = server.port != 0 ? server.port : DEFAULT_PORT};
        snprintf(node.host, sizeof node.host, "%s", server.host);
        add(cluster, &node);
    }
    cluster->seeds = cluster->count;
    return 0;
}
