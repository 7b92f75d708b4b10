/* What doctor says of several stores that are one: of each what it says of one, and then whether a majority
 * is there. */
#include "cli/doctor/doctor.h"
#include "medium/peers/peer.h"
#include "medium/peers/peers.h"
#include "medium/redis/several.h"
#include "medium/registry.h"

static bool look_at_peer(doctor *d, const irx_url *url)
{
    d->server = url->shown;
    irx_medium *medium = doctor_open(d, &irx__medium_peer, url, "interrex");
    bool reached = doctor_reached(d);
    if (reached) {
        doctor_tell(d, "reached", DOCTOR_OK, NULL, "it responds as a peer");
    }
    if (medium) {
        doctor_close(d, &irx__medium_peer, medium);
    }
    d->server = NULL;
    return reached;
}

static void tell_majority(doctor *d, const irx_medium_class *class, int reached, int count)
{
    bool enough = 2 * reached > count;
    doctor_tell(d, "majority", enough ? DOCTOR_OK : DOCTOR_PROBLEM,
                enough ? NULL
                       : "restore the missing ones: no leader can be elected without a majority",
                "%d of %d %s are reachable, %d are needed", reached, count,
                d->is_peer ? "peers" : "servers", count / 2 + 1);
    if (reached == 0) {
        d->exit_status = CLI_UNAVAILABLE;
    }
    d->safe = class->guarantee_safe;
    doctor_tell_guarantee(d, class, NULL);
}

void doctor_redis_quorum(doctor *d, const irx_url *url)
{
    irx__part parts[IRX_MAJORITY_SERVERS_MAX];
    int count = irx__redis_split_url(url, parts), reached = 0;
    for (int i = 0; i < count; i++) {
        reached += doctor_redis_part(d, &parts[i].url);
    }
    tell_majority(d, &irx__medium_redis_quorum, reached, count);
}

void doctor_peers(doctor *d, const irx_url *url)
{
    irx__part parts[IRX_MAJORITY_SERVERS_MAX];
    int count = irx__peers_split_url(url, parts), reached = 0;
    d->is_peer = true;
    for (int i = 0; i < count; i++) {
        reached += look_at_peer(d, &parts[i].url);
    }
    tell_majority(d, &irx__medium_peers, reached, count);
}
